//! The scripts and agents of the standalone packages (`src/scripts`), beside Debian's where programs depend on them.

use core_xml::{Document, Limits};
use std::process::Stdio;
use testkit::{
    host::Host,
    pacemaker::{self, shell},
};

const SCRIPTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../src/scripts");
const AGENTS: &str = "/usr/lib/ocf/resource.d/pacemaker";

/// Stands in for `ssh`: the node n2 is a folder, and others are down.
const SSH: &str = include_str!("scripts/scripts-ssh.sh");

/// Stands in for the tools that need a cluster, whose members are in `/run/members`.
const CRM_NODE: &str = "#!/bin/sh\nif [ $1 = --name ]; then echo n1; else cat /run/members; fi";

const CIB: &str = include_str!("scripts/scripts-cib.sh");

fn host() -> Option<Host> {
    let host = pacemaker::host("scripts", &["/usr/sbin/fence_legacy", "/usr/sbin/cibadmin"], &[])?;
    pacemaker::prepare(&host, "mkdir /run/bin").expect("a folder");
    for (name, text) in [("ssh", SSH), ("crm_node", CRM_NODE)] {
        host.write(&format!("/run/bin/{name}"), text).expect("a file");
    }
    pacemaker::prepare(&host, "chmod +x /run/bin/*").expect("the files");
    Some(host)
}

/// Returns a host with Systole's `cibadmin`, whose executable has the filters of `crm_report`.
fn report_host() -> Option<Host> {
    let host = host()?;
    pacemaker::prepare(&host, &format!("ln -s '{}' /run/bin/cibadmin", testkit::library::path_of("pacemaker-tools")))
        .expect("a link");
    Some(host)
}

/// Returns what programs read in an agent's description: its elements without their texts.
fn structure(text: &str) -> Vec<String> {
    let document = Document::parse(text, Limits::default()).expect("a description");
    let line = |node| {
        let attributes = document.attributes(node).filter(|attribute| attribute.name() != "shortdesc");
        let attributes: Vec<_> = attributes.map(|attribute| (attribute.name(), attribute.value())).collect();
        Some(format!("{} {attributes:?}", document.name(node).filter(|name| *name != "vendor-url")?))
    };
    let mut lines: Vec<String> = document.walk(document.root()).nodes().filter_map(line).collect();
    lines.sort();
    lines
}

#[test]
fn agents_have_the_parameters_and_actions_of_debians() {
    // Releases after Debian's have added a parameter to controld, and an interval to the monitor of remote.
    const LATER_CHANGES: &str = r#"/<parameter name="allow_fencing_disabled"/,/<.parameter>/d
        s,name="monitor" *timeout="30s" */>,name="monitor" timeout="30s" interval="30s"/>,"#;

    let Some(host) = host() else { return };
    for (folder, name, request) in [
        ("/usr/sbin", "fence_legacy", "echo action=metadata | AGENT"),
        ("/usr/sbin", "fence_watchdog", "echo action=metadata | AGENT"),
        (AGENTS, "remote", "AGENT meta-data"),
        (AGENTS, "controld", "AGENT meta-data"),
    ] {
        let [expected, found] = [folder, SCRIPTS].map(|folder| {
            let request = request.replace("AGENT", &format!("OCF_ROOT=/usr/lib/ocf {folder}/{name}"));
            let request = format!("{request} | sed '{LATER_CHANGES}'");
            structure(&shell(&host, &request).stdout)
        });
        assert!(expected.len() > 10);
        assert_eq!(expected, found, "{name}");
    }
    assert!(!shell(&host, &format!("echo action=reboot | {SCRIPTS}/fence_watchdog")).success());
}

#[test]
fn dlm_needs_fencing_under_both_names_of_the_option() {
    let Some(host) = host() else { return };
    let tools = testkit::library::path_of("pacemaker-tools");
    // A start that passes the check of fencing finds no DLM in this host's empty configfs.
    let stubs = "for name in modprobe mountpoint pgrep; do ln -s /bin/false /run/bin/$name; done; ln -s /bin/true /run/bin/mount";
    let setup =
        format!("mount -t tmpfs tmpfs /sys; {stubs}; ln -s {tools} /run/bin/crm_mon; cibadmin --empty > /run/empty");
    pacemaker::prepare(&host, &setup).expect("the stubs");

    let (configured, installed) = ("6", "5");
    for (release, option, parameter, expected) in [
        ("2.1.5", "stonith-enabled", "unused", configured),
        ("2.1.5", "fencing-enabled", "unused", installed),
        ("2.1.5", "stonith-enabled", "allow_stonith_disabled", installed),
        ("3.0.3", "stonith-enabled", "unused", configured),
        ("3.0.3", "fencing-enabled", "unused", configured),
        ("3.0.3", "fencing-enabled", "allow_fencing_disabled", installed),
        ("3.0.3", "maintenance-mode", "unused", installed),
    ] {
        let script = format!(
            "export CIB_file=/run/cib.xml {variable}={release}; cp /run/empty $CIB_file; crm_attribute -n {option} -v false
             PATH=/run/bin:$PATH OCF_RESOURCE_INSTANCE=dlm OCF_RESKEY_{parameter}=true {SCRIPTS}/controld start; echo $?",
            variable = pacemaker::RELEASE_VARIABLE
        );
        let output = shell(&host, &script);
        assert_eq!(output.stdout.trim(), expected, "{release} {option} {parameter}: {}", output.stderr);
    }
}

#[test]
fn plugins_get_the_same_requests_and_only_their_success_counts() {
    let Some(host) = host() else { return };
    host.write("/run/bin/stonith", "#!/bin/sh\necho \"$* [$login] [$node] [$nodename] [$agent]\"; exit $code")
        .expect("a file");
    let script = r#"chmod +x /run/bin/stonith; export PATH=/run/bin:$PATH PYTHONUNBUFFERED=1
        for action in reboot off on monitor status list poweroff OFF; do for code in 0 3; do for target in nodename=n2 '# none'; do
          printf 'plugin=external/x\n agent=y\naction=%s\r\n\nlogin = a "b" $c=`d`\\\nnode=z\n%s\ncode=%s' $action "$target" $code | $0
          echo "= $?"
        done; done; done
        echo nonsense | $0 2> /dev/null; echo "= $?""#;
    let [expected, found] = ["/usr/sbin", SCRIPTS].map(|folder| {
        let output = host
            .command("sh")
            .args(["-c", script, &format!("{folder}/fence_legacy")])
            .stderr(Stdio::inherit())
            .output();
        String::from_utf8(output.expect("a shell").stdout).expect("text")
    });
    assert!(
        expected.contains("-t external/x -E -T reset n2 [a \"b\" $c=`d`\\] [z] [n2] []\nsuccess: n2 0\n= 0"),
        "{expected}"
    );
    assert_eq!(expected, found);
}

#[test]
fn secrets_reach_all_members_before_the_cib_changes() {
    let Some(host) = host() else { return };
    let script = "
        stored() { crm_resource -r db -g passwd 2> /dev/null | grep .; cat /run/n2/lrm/secrets/db/passwd* 2> /dev/null; }
        echo n1 n2 n3 > /run/members; run $0 stash db passwd; crm_resource -r db -g passwd
        echo n1 n2 > /run/members; run $0 stash db passwd; grep -c 'n3 is down' /run/errors; stored
        stat -c %a /run/n2/lrm/secrets/db/passwd
        run $0 stash db passwd; run $0 get db passwd; run $0 get db ../x; run $0 get web passwd
        echo '-n x' | run $0 set db passwd; run $0 get db passwd
        touch /run/n2/lrm/secrets/db/old; run $0 sync; ls /run/n2/lrm/secrets/db
        echo y > /var/lib/pacemaker/lrm/secrets/db/passwd; run $0 check db passwd
        run $0 unstash db passwd; stored; run $0 set db passwd z; run $0 delete db passwd; stored";
    let expected = "= 1\nvery secret\n= 0\n1\nlrm://\nvery secret\nDIGEST\n600\n= 108\nvery secret\n= 0\n= 64\n= 105\n= 0\n-n x\n= 0\n\
                    = 0\npasswd\npasswd.sign\n= 104\n= 0\ny\n= 78\n= 0\n";
    let digest = shell(&host, "printf 'very secret' | md5sum | cut -c -32").stdout;
    let found = shell(&host, &format!("{CIB}{}", script.replace("$0", &format!("{SCRIPTS}/cibsecret"))));
    assert_eq!(found.stdout, expected.replace("DIGEST\n", &digest), "{}", found.stderr);
}

#[test]
fn a_node_that_has_missed_a_new_secret_neither_uses_nor_spreads_the_old_one() {
    let Some(host) = host() else { return };
    let found = shell(&host, &format!("{CIB}scripts={SCRIPTS}\n{}", include_str!("scripts/scripts-stale.sh")));
    let expected = "= 0\nn3\n= 0\nn2 n3\n= 103\n= 103\n= 103\n= 0\nn3\nnew\n= 0\n= 1\n= 64\n= 64\n= 0\n\n";
    assert_eq!(found.stdout, expected, "{}", found.stderr);
}

#[test]
fn setting_the_current_value_bans_no_node_unless_the_first_attempt_was_cut_short() {
    let Some(host) = host() else { return };
    let found = shell(&host, &format!("{CIB}scripts={SCRIPTS}\n{}", include_str!("scripts/scripts-same.sh")));
    assert_eq!(found.stdout, "= 0\n= 0\nn3\n= 1\nn3\n= 0\nn2 n3\n= 0\nn2 n3\n", "{}", found.stderr);
}

#[test]
fn a_secret_stays_in_the_cib_if_an_active_remote_node_cannot_get_it() {
    let Some(host) = host() else { return };
    let script = r#"
        cibadmin -C -o resources -X '<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>'
        cibadmin -C -o status -X '<node_state id="far" uname="far" remote_node="true"/>'
        try() { # whether the node is connected, and the result of a ping
          cibadmin -M -o status -X "<node_state id='far' in_ccm='$1'/>"
          ln -sf /bin/$2 /run/bin/ping
          crm_resource -r db -p passwd -v plain > /dev/null
          run $0 stash db passwd; crm_resource -r db -g passwd
        }
        try true true; try false true; try true false
        started() { # resource, agent
          echo "<lrm id='$1'><lrm_resources><lrm_resource id='$1' class='ocf' provider='pacemaker' type='$2'><lrm_rsc_op id='$1_last_0'
            operation='start' interval='0' call-id='1' rc-code='0' op-status='0' transition-key='1:1:0:u'/></lrm_resource></lrm_resources></lrm>"
        }
        cibadmin -C -o status -X "<node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member'>$(started far remote)</node_state>"
        cibadmin -M -o status -X "<node_state id='far'>$(started db Dummy)</node_state>"
        crm_resource -r db -WQ; try true false"#;
    let found = shell(&host, &format!("{CIB}{}", script.replace("$0", &format!("{SCRIPTS}/cibsecret"))));
    assert_eq!(found.stdout, "= 1\nplain\n= 0\nlrm://\n= 0\nlrm://\nfar\n= 1\nplain\n", "{}", found.stderr);
}

#[test]
fn a_report_has_the_period_of_each_node_and_no_password() {
    let Some(host) = report_host() else { return };
    let script = r#"cd /run
        for age in 90 30; do date -d "$age minutes ago" "+%b %d %T.000 n1 $age minutes <nvpair name=\"password\" value=\"very secret\"/>"; done \
          > /var/log/pacemaker/pacemaker.log
        for age in 90 30; do
          bzip2 < cib.xml > /var/lib/pacemaker/pengine/pe-input-$age.bz2; touch -d "$age minutes ago" /var/lib/pacemaker/pengine/pe-input-$age.bz2
        done
        run $0 -f '1 hour ago' report | tail -n 1; grep -c 'no data from n3' errors
        tar -xf report.tar.bz2; bunzip2 report/n1/pengine/*; ls report/n1/pengine report/n2/cib.xml
        grep -o '[39]0 minutes' report/n1/pacemaker.log; grep -rl 'very secret' report; grep -c '"passwd" value="\*\*\*\*"' report/n1/cib.xml
        run $0 -f '1 hour ago' report; run $0 -f nonsense; run $0"#;
    let found = shell(&host, &format!("{CIB}{}", script.replace("$0", &format!("{SCRIPTS}/crm_report"))));
    let expected = "= 0\n1\nreport/n2/cib.xml\n\nreport/n1/pengine:\npe-input-30\n30 minutes\n1\n= 1\n= 64\n= 64\n";
    assert_eq!(found.stdout, expected, "{}", found.stderr);
}

#[test]
fn a_report_takes_upstreams_options_and_finds_configured_logs() {
    let Some(host) = report_host() else { return };
    let found =
        shell(&host, &format!("{CIB}report={SCRIPTS}/crm_report\n{}", include_str!("scripts/scripts-report.sh")));
    let expected = "n1\ncorosync-30 pacemaker-30\npacemaker-30\n1\n\
                    corosync-90 pacemaker-90\ncorosync-30 pacemaker-30\ncorosync-30 corosync-90 pacemaker-30 pacemaker-90\n= 1\n1\n";
    assert_eq!(found.stdout, expected, "{}", found.stderr);
}

#[test]
fn a_report_and_scrubbed_files_lose_secrets_that_nothing_marks() {
    let Some(host) = report_host() else { return };
    let script = "cd /run; mkdir -p /var/lib/pacemaker/lrm/secrets/db; echo stored-word > /var/lib/pacemaker/lrm/secrets/db/login
        echo 'agent: very secret and stored-word were refused' > agent.log
        $0 -S -d -M -l agent.log -f '1 hour ago' report > said; cat report/n1/agent.log
        gzip -k agent.log; $0 --scrub agent.log.gz && echo 'a compressed file has kept its secrets'
        $0 --scrub agent.log; cat agent.log";
    let found = shell(&host, &format!("{CIB}{}", script.replace("$0", &format!("{SCRIPTS}/crm_report"))));
    assert_eq!(found.stdout, "agent: **** and **** were refused\n".repeat(2), "{}", found.stderr);
}

#[test]
fn a_report_has_compressed_logs_and_names_a_damaged_one() {
    let Some(host) = report_host() else { return };
    let found =
        shell(&host, &format!("{CIB}report={SCRIPTS}/crm_report\n{}", include_str!("scripts/scripts-rotated.sh")));
    assert_eq!(found.stdout, "1\ncat gzip bzip2 xz lzma today\n", "{}", found.stderr);
}

#[test]
fn the_advised_command_brings_a_node_its_missing_secrets() {
    let Some(host) = host() else { return };
    let follow = include_str!("../../../system/src/status/advice/follow.sh");
    let found = shell(&host, &format!("{CIB}{follow}scripts={SCRIPTS}\n{}", include_str!("scripts/scripts-advice.sh")));
    assert_eq!(found.stdout, "= 0\n= 0\nnew\n= 0\n", "{}", found.stderr);
}

//! Runs Debian's tools and Systole's with the same command lines, on virtual hosts with Debian 12 and 13.

use std::{
    fs,
    path::Path,
    process::{Command, Stdio},
    thread,
};
use testkit::{
    host::{Host, System},
    library, needs,
    node::Node,
    pacemaker::{self, prepare},
    tools::session,
};

const REFERENCE: &str = "/usr/sbin";
/// The folder with the links to Systole's tools.
const LINKS: &str = "/run/systole";
const TEMPORARY: &str = env!("CARGO_TARGET_TMPDIR");
const DAEMONS: [&str; 4] = ["pacemaker-attrd", "pacemaker-based", "pacemaker-controld", "pacemaker-fenced"];
const TOOLS: &str = "attrd_updater cibadmin crm_attribute crm_diff crm_error crm_failcount crm_master crm_mon \
    crm_node crm_resource crm_rule crm_shadow crm_standby crm_ticket crm_verify crmadmin iso8601 stonith_admin";

/// Starts a host with this release of Debian and with the links. Returns `None` if the test is skipped.
fn boot(debian: u8) -> Option<Host> {
    let shared = Path::new(TEMPORARY).parent().expect("the target folder").to_owned();
    let system = (debian == 13).then(|| System { root: shared.join("debian-13"), shared });
    let root = system.as_ref().map_or_default(|system| system.root.display().to_string());
    needs::has_namespaces_and(
        &[&format!("{root}/usr/sbin/pacemakerd"), &format!("{root}/bin/ip")],
        "pacemaker iproute2",
    )
    .then_some(())?;
    let host = pacemaker::boot_system(system.as_ref(), &[]).expect("a host");
    let program = testkit::library::path_of("pacemaker-tools");
    prepare(&host, &format!("mkdir {LINKS}; for tool in {TOOLS}; do ln -s {program} {LINKS}/$tool; done"))
        .expect("links");
    Some(host)
}

fn printed(host: &Host, folder: &str, script: &str) -> String {
    session(
        host,
        folder,
        &[include_str!("../session.sh"), include_str!("../admin.sh"), include_str!("../improvements.sh"), script]
            .concat(),
    )
}

/// Asserts that both tools have printed the same, and that this contains a text.
fn assert_same(test: &str, expected: &str, printed: &str, text: &str) {
    let files = [("reference", expected), ("systole", printed)].map(|(tools, text)| {
        let file = format!("{TEMPORARY}/tools-{test}-{tools}");
        fs::write(&file, text).expect("a file");
        file
    });
    assert!(expected.contains(text) && !expected.contains("never: "), "{expected}");
    let difference = Command::new("diff").arg("-U2").args(files).output().expect("diff runs");
    assert!(difference.status.success(), "{}", String::from_utf8_lossy(&difference.stdout));
}

fn compare_without_cluster(debian: u8) {
    let Some(host) = boot(debian) else { return };
    let [expected, printed] =
        [REFERENCE, LINKS].map(|folder| printed(&host, folder, "no_cluster; alone | timeless; files"));
    assert_same(&format!("files-{debian}"), &expected, &printed, r#"name="master-db" value="7""#);
}

#[test]
fn patterns_options_and_modes_of_files_are_those_of_both_releases() {
    for (debian, script) in [(12, "meanings; older_meanings"), (13, "meanings")] {
        let Some(host) = boot(debian) else { continue };
        let [expected, printed] = [REFERENCE, LINKS].map(|folder| printed(&host, folder, script));
        assert!(expected.contains("640 /run/made/verified") && expected.contains("/run/bad:"), "{expected}");
        assert_same(&format!("meanings-{debian}"), &expected, &printed, "web\\d bans webd\n");
    }
}

/// Runs a script in a new cluster, in which these daemons are Systole's.
fn printed_in_cluster(debian: u8, daemons: &[&str], folder: &str, script: &str) -> Option<String> {
    let host = boot(debian)?;
    for name in daemons {
        pacemaker::replace(&host, &format!("/usr/lib/pacemaker/{name}"), &library::program(name))
            .expect("a bind mount");
    }
    Some(printed(&Node::start_on(host, "pacemaker").host, folder, script))
}

fn compare_in_cluster(debian: u8, daemons: &[&str], script: &str) {
    let script = &format!("{{ resources; tickets; }} | timeless; {script}; fencing | timeless");
    let outputs = thread::scope(|scope| {
        [REFERENCE, LINKS]
            .map(|folder| scope.spawn(move || printed_in_cluster(debian, daemons, folder, script)))
            .map(|session| session.join().expect("the session ends"))
    });
    let [Some(expected), Some(printed)] = outputs else { return };
    assert_same(&format!("cluster-{debian}-{}", daemons.len()), &expected, &printed, "name=t-e value=7");
}

#[test]
fn files_change_as_with_debian_12() {
    compare_without_cluster(12);
}

#[test]
fn files_change_as_with_debian_13() {
    compare_without_cluster(13);
}

#[test]
fn a_cluster_changes_as_with_debian_12() {
    compare_in_cluster(12, &[], "cluster");
}

#[test]
fn a_cluster_changes_as_with_debian_13() {
    compare_in_cluster(13, &[], "cluster; newer");
}

#[test]
fn a_cluster_of_systoles_daemons_changes_as_with_debians_tools() {
    compare_in_cluster(12, &DAEMONS, "cluster");
}

#[test]
fn a_remote_cib_changes_as_with_the_reference_and_needs_no_attribute_daemon() {
    let Some(host) = boot(12) else { return };
    pacemaker::enable_remote_cib_login(&host).expect("ports and a password");
    let _corosync = pacemaker::corosync(&host, "/usr/sbin/corosync").expect("corosync");
    let manager = library::program("pacemaker-based");
    let _manager = pacemaker::cib_manager(&host, &manager.to_string_lossy(), Stdio::null()).expect("a CIB manager");
    pacemaker::await_changes(&host).expect("the CIB can be changed");
    let node =
        r#"cibadmin -Mc -o nodes -X '<node id="1" uname="n1"/>' && cibadmin -Mc -o status -X '<node_state id="1"/>'"#;
    prepare(&host, node).expect("a node");
    let script = |port| {
        format!(
            "export CIB_server=127.0.0.1 CIB_passwd=secret {port}
             for command in '-v 1' -G -D; do run crm_attribute -N n1 -l reboot -n a $command; done
             status env CIB_port=1 crm_attribute -n a"
        )
    };
    let ports = ["CIB_port=1234 CIB_encrypted=false", "CIB_port=1235"];
    let expected = printed(&host, REFERENCE, &script(ports[0]));
    for port in ports {
        assert_same("remote", &expected, &printed(&host, LINKS, &script(port)), "name=a value=1");
    }
}

#[test]
fn faults_of_the_reference_are_not_copied() {
    let script = r#"
        for value in $(seq 20); do attrd_updater -n a -U $value -W local; attrd_updater -n a | grep -v "\"$value\""; done
        attrd_updater -n a -D -W local; attrd_updater -n a
        status attrd_updater -n a -U value++ -W local
        attrd_updater -n soon -U 1 -d 1h; settle; status crm_attribute -l reboot -n soon
        SYSTOLE_PACEMAKER_RELEASE=2.1.7 attrd_updater -n late -U 1 -d 1h; settle; status crm_attribute -l reboot -n late
        status attrd_updater -P '(' -D
        # the reference may disconnect before the attribute daemon has read the removal
        attrd_updater -n gone -U 5 -p -N n3 -W local; crm_node -f -R n3; settle; attrd_updater -n gone -A 2>&1 | grep n3
        new_file
        crm_attribute -n a -v 1; crm_attribute -n a -s other -v 2; status crm_attribute -n a -D
        crm_attribute -s other --attr-name a --delete-attr
        status crm_attribute -n "x' or @name='a"
        SYSTOLE_PACEMAKER_RELEASE=2.1.6 crm_attribute -P a -v Köln; crm_attribute -n a -q; status crm_attribute -P b
        crm_attribute -n a 2>&1 > /dev/full
        sed 's/$/\r/' $CIB_file | iconv -t UTF-16 > /run/saved; CIB_file=/run/saved crm_attribute -n a -q
        crm_standby -v on; mount --bind -o ro $CIB_file $CIB_file; run crm_standby -Dq"#;
    let expected = r#"name="a" host="n1" value=""
+ attrd_updater -n a -U value++ -W local = 64
+ crm_attribute -l reboot -n soon = 0
+ crm_attribute -l reboot -n late = 105
+ attrd_updater -P ( -D = 64
+ crm_attribute -n a -D = 109
Deleted crm_config option: id=other-a set=other name=a
+ crm_attribute -n x' or @name='a = 105
Köln
+ crm_attribute -P b = 105
crm_attribute: Could not write the output: No space left on device (os error 28)
Köln
+ crm_standby -Dq
= 74
! crm_attribute: Could not write /run/cib.xml: Read-only file system (os error 30)
"#;
    let Some(printed) = printed_in_cluster(12, &[], LINKS, script) else { return };
    assert_same("faults", expected, &printed, "");
}

#[test]
fn bad_input_changes_nothing_and_waiting_tools_follow_the_cluster() {
    let Some(printed) = printed_in_cluster(12, &DAEMONS, LINKS, "{ bad_input; waits; monitors; } 2>&1; echo end")
    else {
        return;
    };
    assert_same("improvements", "end\n", &printed, "");
}

#[test]
fn commands_do_their_whole_job_or_leave_the_configuration_as_it_was() {
    let script = "{ clearing; restarts; failed_moves; daemons; consoles; delays; refusals; } 2>&1; echo end";
    let Some(printed) = printed_in_cluster(12, &DAEMONS, LINKS, script) else { return };
    assert_same("jobs", "end\n", &printed, "");
}

#[test]
fn large_replies_reach_both_sets_of_tools() {
    let Some(printed) = printed_in_cluster(12, &["pacemaker-based"], LINKS, "large_replies 2>&1; echo end") else {
        return;
    };
    assert_same("large", "end\n", &printed, "");
}

#[test]
fn options_follow_the_release_and_names_stay_text() {
    let Some(host) = boot(12) else { return };
    let script = &format!(
        "{{ retired_options; odd_names {}; later_releases; }} 2>&1; echo end",
        library::path_of("crm_simulate")
    );
    assert_same("releases", "end\n", &printed(&host, LINKS, script), "");
}

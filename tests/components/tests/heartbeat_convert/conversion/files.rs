//! Converts configurations, and checks the results with pacemaker's tools.

use std::{fs, process::Command};
use testkit::{host::Outcome, library::Folder, needs};

const PAIR: &str = "node ash elm\nbcast eth0\n";
const ADDRESSES: &str = "--address ash:eth0=192.0.2.1 --address ELM:eth0=192.0.2.2";

/// A folder like `/etc/ha.d`.
struct Pair(Folder);

impl Pair {
    /// Creates it with Debian's scripts and some own ones. Returns `None` if the test is skipped.
    fn new() -> Option<Pair> {
        let files = ["/etc/ha.d/resource.d/IPaddr", "/usr/sbin/stonith", "/usr/sbin/crm_verify"];
        needs::has_files(&files, "heartbeat pacemaker-cli-utils").then(|| {
            let pair = Pair(Folder::new("convert"));
            let own = "drbddisk ldirectord LVSSyncDaemonSwap killnfsd nfs-server database db2";
            pair.output(&format!(
                "cp -rL /etc/ha.d/resource.d . && for s in {own}; do install /dev/null resource.d/$s; done"
            ));
            pair
        })
    }

    /// Runs a shell script in the folder. `$0` is the program, and pacemaker's tools use the new CIB.
    fn run(&self, script: &str) -> Outcome {
        let mut shell = Command::new("sh");
        shell.args(["-c", script, testkit::library::path_of("heartbeat-convert")]).current_dir(&self.0.0).env_clear();
        Outcome::of(&shell.env("PATH", "/usr/sbin:/usr/bin").env("CIB_file", "new/cib.xml").output().unwrap())
    }

    fn output(&self, script: &str) -> String {
        let outcome = self.run(script);
        assert!(outcome.success(), "{script}: {}{}", outcome.stdout, outcome.stderr);
        outcome.stdout
    }

    fn try_convert(&self, ha_cf: &str, haresources: &[u8], options: &str) -> Outcome {
        fs::write(self.0.0.join("ha.cf"), ha_cf).unwrap();
        fs::write(self.0.0.join("haresources"), haresources).unwrap();
        self.run(&format!("rm -rf new && \"$0\" --from . {options} new"))
    }

    /// Converts, verifies the CIB, and returns the notes.
    fn convert(&self, ha_cf: &str, haresources: &str, options: &str) -> String {
        let outcome = self.try_convert(ha_cf, haresources.as_bytes(), options);
        assert!(outcome.success(), "{}", outcome.stderr);
        self.output("crm_verify -V -x new/cib.xml && cat new/notes.txt")
    }

    /// Returns a line for each resource in the CIB, with its id, agent and parameters.
    fn resources(&self) -> String {
        let describe = |line: &str| match line.trim().split('"').collect::<Vec<_>>()[..] {
            ["<primitive id=", id, .., agent, _] => format!("\n{id} {agent}"),
            ["<nvpair id=", id, _, name, _, value, _] if id.contains("-parameters") => format!(" {name}={value}"),
            _ => String::new(),
        };
        self.output("cat new/cib.xml").lines().map(describe).collect()
    }

    /// Lets the released cluster settle with these scores for pings on ash and elm. Returns the first group's node.
    fn settle(&self, [ash, elm]: [u32; 2]) -> String {
        let set = "crm_attribute -t nodes -n pingd -N";
        let simulate = "crm_simulate -SQ -X -x new/cib.xml --quorum true -u ash -u elm >/dev/null";
        let script = format!("{set} ash -v {ash} && {set} elm -v {elm} && {simulate} && crm_resource -QW -r database");
        self.output(&script).trim().into()
    }
}

#[test]
fn samples_become_the_expected_resources_and_notes() {
    let Some(pair) = Pair::new() else { return };
    let mut report = String::new();
    for (name, domain, interfaces) in [
        ("balancer", ".example.org", "eth0"),
        ("database", "", "bond0 bond1"),
        ("files", "", "enp1s0"),
        ("mirror", "", "bond0 eth3"),
        ("web", "", "eth1"),
    ] {
        let folder = format!("{}/../../src/core/heartbeat/engine/tests/samples/{name}", env!("CARGO_MANIFEST_DIR"));
        let read = |file| fs::read_to_string(format!("{folder}/{file}")).unwrap();
        let link = |(n, on)| format!(" --address ash{domain}:{on}=10.0.{n}.1 --address elm{domain}:{on}=10.0.{n}.2");
        let options: String = interfaces.split(' ').enumerate().map(link).collect();
        let notes = pair.convert(&read("ha.cf"), &read("haresources"), &options);
        report += &format!("== {name}{}\n{notes}", pair.resources());
    }
    assert!(report == include_str!("samples.txt"), "this differs from samples.txt:\n{report}");
}

#[test]
fn groups_follow_pings_and_return_only_with_failback() {
    let Some(pair) = Pair::new() else { return };
    for (failback, at_last) in [("on", "ash"), ("off", "elm")] {
        let ha_cf = format!("{PAIR}auto_failback {failback}\nping 192.0.2.9\nrespawn root /lib/ipfail");
        pair.convert(&ha_cf, "ash drbddisk 192.0.2.7 database", ADDRESSES);
        pair.output("crm_attribute -n maintenance-mode -D && sed -i /rsc-options-is-managed/d new/cib.xml");
        pair.output(r#"for n in ash elm; do cibadmin -C -o nodes -X "<node id='$n' uname='$n'/>"; done"#);
        let one = pair.output("crm_resource -r ping-nodes -g multiplier").trim().parse().unwrap();
        assert_eq!([[0, 0], [0, one], [one, one]].map(|scores| pair.settle(scores)), ["ash", "elm", at_last]);
    }
}

#[test]
fn lines_of_one_node_start_in_order_and_move_together() {
    let Some(pair) = Pair::new() else { return };
    let notes = pair.convert(PAIR, "ash drbddisk\nelm nfs-server\nASH 192.0.2.7\nash database", ADDRESSES);
    pair.output("crm_attribute -n maintenance-mode -D && sed -i /rsc-options-is-managed/d new/cib.xml");
    pair.output(r#"for n in ash elm; do cibadmin -C -o nodes -X "<node id='$n' uname='$n'/>"; done"#);
    let starts = || {
        let simulate = "crm_simulate -S -x new/cib.xml --quorum true -u ash -u elm";
        pair.output(&format!("{simulate} | awk '/Resource action.* start / && !/nfs/ {{ print $4, $7 }}'"))
    };
    assert_eq!(starts(), "drbddisk ash\nIPaddr_192.0.2.7 ash\ndatabase ash\n");
    pair.output("crm_resource --ban -r database -N ash");
    assert_eq!(starts(), "drbddisk elm\nIPaddr_192.0.2.7 elm\ndatabase elm\n");
    assert!(notes.contains("haresources:3: this line continues group-1"), "{notes}");
}

#[test]
fn own_scripts_and_unknown_arguments_keep_their_script() {
    let Some(pair) = Pair::new() else { return };
    let options = format!("{ADDRESSES} --keep-script LVM --no-status killnfsd");
    pair.convert(PAIR, "ash db2::<a> db2::&a\" LVM::v IPaddr::www killnfsd", &options);
    let expected = "\ndb2__a_ haresource script=db2 arguments=&lt;a&gt;\
        \ndb2__a_-no2 haresource script=db2 arguments=&amp;a&quot;\
        \nLVM_v haresource script=LVM arguments=v\
        \nIPaddr_www haresource script=IPaddr arguments=www\
        \nkillnfsd haresource script=killnfsd marker=/run/haresource-killnfsd";
    assert_eq!(pair.resources(), expected);
}

#[test]
fn password_is_only_in_the_private_cib_which_is_never_overwritten() {
    let Some(pair) = Pair::new() else { return };
    pair.output("printf '# switch\\r\\n192.0.2.8\\tadmin  hush <hush>\\r\\n' > switch");
    pair.convert(&format!("{PAIR}stonith apcmaster switch"), "", ADDRESSES);
    assert!(pair.run(&format!("\"$0\" --from . {ADDRESSES} new")).stderr.contains("File exists"));
    assert_eq!(pair.output("crm_resource -r fence-1 -g password"), "hush <hush>\n");
    assert_eq!(pair.output("stat -c '%n %a' new $(grep -rl hush new)"), "new 700\nnew/cib.xml 600\n");
}

#[test]
fn incomplete_conversion_is_refused_and_writes_nothing() {
    let Some(pair) = Pair::new() else { return };
    let cases: [(&str, &[u8], &str, &str); 10] = [
        ("bcast eth1", b"", "", "add --address ash:eth1=ADDRESS --address elm:eth1=ADDRESS"),
        ("bcast a b c d e f g h", b"", "", "9 interfaces"),
        ("", b"", "--address elm:eth0=192.0.2.1", "cannot form a link"),
        ("", b"ash 192.0.2.1/24", "", "moves with a group"),
        ("", b"\nash no-such-script", "", "haresources:2: no-such-script: no executable"),
        ("", b"ash LVM::f\xfcr", "", "haresources:1: LVM: a value is not text"),
        ("", b"ash killnfsd", "--no-status killnfs", "no resource has"),
        ("stonith_host * apcmaster hush", b"", "", "ha.cf:3: too few values"),
        ("stonith_host * external/none hush", b"", "", "ha.cf:3: unknown fence plugin"),
        ("crm on", b"", "", "ha.cf:3: this cluster does not use haresources"),
    ];
    for (line, haresources, options, cause) in cases {
        let outcome = pair.try_convert(&format!("{PAIR}{line}"), haresources, &format!("{ADDRESSES} {options}"));
        assert!(outcome.stderr.contains(cause) && !outcome.stderr.contains("hush"), "{cause}: {}", outcome.stderr);
        assert!(!outcome.success() && !pair.0.0.join("new").exists());
    }
}

#[test]
fn file_one_byte_beyond_16_mib_is_refused_and_writes_nothing() {
    let Some(pair) = Pair::new() else { return };
    let outcome = pair.try_convert(PAIR, &vec![b'#'; (16 << 20) + 1], ADDRESSES);
    assert!(outcome.stderr.contains("haresources has more than 16777216 bytes"), "{}", outcome.stderr);
    assert!(!outcome.success());
    assert!(!pair.0.0.join("new").exists());
}

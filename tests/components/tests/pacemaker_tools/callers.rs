//! Runs crmsh and pcs with Debian's `crm_simulate` and with Systole's in its place. Skipped without root or Debian's packages.

use testkit::pacemaker::{self, shell};

const REFERENCE: &str = "/usr/sbin/crm_simulate";
fn our_program() -> &'static str {
    testkit::library::path_of("crm_simulate")
}

const SCRIPT: &str = include_str!("callers.sh");
const CIBS: [&str; 2] = [
    include_str!("../golden/cases/small-preferences.xml"),
    include_str!("../golden/cases/missing-node-attributes-match.xml"),
];

#[test]
fn crmsh_and_pcs_accept_the_program() {
    let needed = [REFERENCE, "/usr/sbin/crm", "/usr/sbin/pcs"];
    let Some(host) = pacemaker::host("callers of crm_simulate", &needed, &[]) else { return };
    host.write("/run/callers.sh", SCRIPT).expect("a file of the host");
    let release = format!("{}={}", pacemaker::RELEASE_VARIABLE, pacemaker::exact_release());
    let run = || {
        CIBS.map(|cib| {
            host.write("/run/cib.xml", cib).expect("a file of the host");
            let output = shell(&host, &format!("{release} bash /run/callers.sh /run/cib.xml")).stdout;
            // crmsh requests log lines, of which Systole has the important ones only
            output.lines().filter(|line| !line.starts_with('(')).collect::<Vec<_>>().join("\n")
        })
    };
    let expected = run();
    assert!(shell(&host, &format!("mount --bind {ours} {REFERENCE}", ours = our_program())).success());
    let found = run();
    for (expected, found) in expected.iter().zip(&found) {
        assert!(expected.contains("SimulationOperation") && expected.contains("Revised Cluster Status"), "{expected}");
        assert!(expected == found, "expected {expected}\n\nfound {found}");
    }
}

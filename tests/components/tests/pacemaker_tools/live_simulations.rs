//! Reads the CIB of a running CIB manager, and what the environment names instead. Debian's program must print the same. Skipped
//! without root or Debian's packages.

use std::process::Stdio;
use testkit::{
    host::Host,
    library,
    pacemaker::{self, Running, shell},
};

const REFERENCE: &str = "/usr/sbin/crm_simulate";
fn our_program() -> &'static str {
    testkit::library::path_of("crm_simulate")
}

const MANAGER: &str = "/usr/lib/pacemaker/pacemaker-based";
const COROSYNC: &str = "/usr/sbin/corosync";
const CIB: &str = include_str!("../golden/cases/small-preferences.xml");
const OTHER: &str = include_str!("../golden/cases/important-node-waits.xml");

/// Runs both programs. Returns what Systole's printed, and how it ended.
fn compare(host: &Host, environment: &str, arguments: &str) -> (String, String) {
    let run = |program: &str| {
        let release = format!("export {}={};", pacemaker::RELEASE_VARIABLE, pacemaker::exact_release());
        let outcome = shell(host, &format!("{release} {environment} {program} {arguments}"));
        (outcome.stdout.replace(program, "crm_simulate"), outcome.status)
    };
    let (expected, found) = (run(REFERENCE), run(our_program()));
    assert_eq!(expected, found, "{environment} {arguments}");
    found
}

#[test]
fn live_cib_is_that_of_the_manager_or_the_environment() {
    let Some(host) = pacemaker::host("live CIB", &[REFERENCE, MANAGER], &[]) else { return };
    let (output, code) = compare(&host, "", "-L");
    assert_eq!(output.as_str(), "", "without a manager");
    assert_eq!(code.as_str(), "exit 66", "without a manager");
    for (path, content) in [("/var/lib/pacemaker/cib/cib.xml", CIB), ("/run/other.xml", OTHER)] {
        host.write(path, content).expect("a file of the host");
    }
    assert!(shell(&host, "chown hacluster:haclient /var/lib/pacemaker/cib/cib.xml").success());
    let mut manager = Running::start(&host, MANAGER, &["--stand-alone"]);
    manager.await_socket(&host, "cib_ro");
    for arguments in ["-L", "-LS", "-Ls", "-LS --output-as=xml", "-LX"] {
        assert!(compare(&host, "", arguments).0.contains("node3"), "{arguments}");
    }
    let of_file = compare(&host, "CIB_file=/run/other.xml", "-L").0;
    assert!(!of_file.contains("node3"), "{of_file}");
    assert!(shell(&host, "mkdir /run/shadow && cp /run/other.xml /run/shadow/shadow.test").success());
    assert_eq!(compare(&host, "CIB_shadow=test CIB_shadow_dir=/run/shadow", "-L").0, of_file);
}

/// Not compared with Debian's: without TLS, its library and manager lose messages.
#[test]
fn the_cib_of_another_host_is_read() {
    let Some(host) = pacemaker::host("remote CIB", &[MANAGER, COROSYNC, "/usr/sbin/cibadmin"], &[]) else { return };
    pacemaker::enable_remote_cib_login(&host).expect("ports and a password");
    let _corosync = pacemaker::corosync(&host, COROSYNC).expect("corosync starts");
    let manager = library::program("pacemaker-based");
    let _manager = pacemaker::cib_manager(&host, &manager.to_string_lossy(), Stdio::null()).expect("a CIB manager");
    pacemaker::await_changes(&host).expect("the CIB can be changed");
    assert!(shell(&host, "cibadmin -C -o nodes -X '<node id=\"1\" uname=\"node3\"/>'").success());
    let environment = "CIB_port=1234 CIB_encrypted=false CIB_server=127.0.0.1 CIB_user=hacluster";
    let found = shell(&host, &format!("{environment} CIB_passwd=secret {ours} -L", ours = our_program()));
    assert!(found.success() && found.stdout.contains("node3"), "{found:?}");
    let refused = shell(&host, &format!("{environment} CIB_passwd=wrong {ours} -L", ours = our_program()));
    assert!(
        refused.status == "exit 66" && refused.stderr.contains("login of hacluster was not accepted"),
        "{refused:?}"
    );
}

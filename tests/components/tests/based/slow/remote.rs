//! Compares remote clients of Systole's daemon and the reference's: replies to valid ones, and log messages about invalid ones.
//! Skipped without root or Debian's packages.

use std::process::Stdio;
use testkit::pacemaker::{self, shell};

fn our_program() -> &'static str {
    testkit::library::path_of("pacemaker-based")
}

const REFERENCE: &str = "/usr/lib/pacemaker/pacemaker-based";
const COROSYNC: &str = "/usr/sbin/corosync";
const CLIENTS: &str = include_str!("../remote.py");
/// Log messages of both daemons about valid and invalid clients.
const LOG_MESSAGES: [&str; 10] = [
    "Starting TLS listener on port 1235",
    "Starting plain-text listener on port 1234",
    "Remote CIB client connection accepted",
    "Wrong tag: a",
    "Wrong operation: register",
    "missing auth credentials",
    "Authentication failed for hacluster: Authentication failure (7)",
    "PAM auth failed",
    "No user named 'no-such-user' exists!",
    "User is not a member of the required group",
];

/// Runs the clients. Returns their output and the daemon's log; `None` if there can be no virtual host.
fn run(manager: &str, more: &str) -> Option<(String, String)> {
    let required = ["/usr/sbin/cibadmin", "/usr/bin/python3", COROSYNC, REFERENCE];
    let host = pacemaker::host("remote clients", &required, &[])?;
    pacemaker::enable_remote_cib_login(&host).expect("a CIB with ports");
    host.write("/run/remote.py", CLIENTS).expect("a file of the host");
    let _corosync = pacemaker::corosync(&host, COROSYNC).expect("corosync");
    let log = std::fs::File::create(host.path("/run/manager.log")).expect("a file of the host");
    let mut daemon = pacemaker::cib_manager(&host, manager, Stdio::from(log)).expect("a CIB manager");
    pacemaker::await_changes(&host).expect("a CIB manager that accepts changes");
    let clients = shell(&host, &format!("python3 /run/remote.py {more} 2>&1"));
    let log_text = std::fs::read_to_string(host.path("/run/manager.log")).expect("a log");
    assert!(clients.success() && daemon.is_running(), "{clients:?} {log_text}");
    Some((clients.stdout, log_text))
}

#[test]
fn valid_and_invalid_clients_get_the_same_replies_as_from_the_reference() {
    if !sys_tls::has_anonymous_dh("NORMAL") {
        return testkit::library::forbidden_here(testkit::pacemaker::NO_ANONYMOUS_DH);
    }
    let Some((reference, reference_log)) = run(REFERENCE, "") else { return };
    let Some((systole, systole_log)) = run(our_program(), "") else { return };
    testkit::library::assert_same_lines(&reference, &systole);
    assert!(reference.lines().count() > 40, "{reference}");
    for text in LOG_MESSAGES {
        assert!(reference_log.contains(text), "{text}: {reference_log}");
        assert_eq!(systole_log.matches(text).count(), reference_log.matches(text).count(), "{text}: {systole_log}");
    }
    for password in ["secret", "guessed"] {
        assert!(!systole_log.contains(password), "{systole_log}");
    }
}

#[test]
fn silent_clients_and_false_lengths_block_no_other_client() {
    let Some((systole, log)) = run(our_program(), "more") else { return };
    assert!(systole.contains("late <cib_result ") && systole.ends_with("silent {'closed'}\nall gone\n"), "{systole}");
    assert!(log.contains("the header claims 1073741864 bytes"), "{log}");
    assert!(log.contains("Remote client authentication timed out"), "{log}");
}

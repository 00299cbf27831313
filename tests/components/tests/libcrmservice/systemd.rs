//! Runs a program and Debian's crm_resource on a host with a bus and a small systemd, with the reference's library and with
//! Systole's. Both must print the same, leave the same files and send systemd the same calls. The test is skipped, with a
//! message, without root or if a needed package isn't installed.

use crate::common;
use testkit::library::{Folder, assert_same_lines, compile};

const CALLS: &str = include_str!("calls_systemd.c");
const SESSION: &str = include_str!("session_systemd.sh");
/// The environment variable that makes this program act as systemd. Its value is the file for the received calls.
const SYSTEMD: &str = "SYSTOLE_TEST_SYSTEMD";

/// Acts as systemd for the session script.
#[test]
#[ignore = "child program"]
fn serve_as_systemd() {
    system_components::systemd::serve(&std::env::var(SYSTEMD).expect("a test starts this program"));
}

/// Returns the wanted lines of a text, and the rest.
fn take_lines(text: &str, is_wanted: impl Fn(&&str) -> bool) -> (String, String) {
    let (found, rest): (Vec<&str>, Vec<&str>) = text.lines().partition(is_wanted);
    (found.concat(), rest.join("\n"))
}

/// Returns whether a line is the result of a start or restart whose job fails. Upstream's library reports a success.
fn is_failed_start(line: &&str) -> bool {
    ["failing", "needy"].iter().any(|agent| line.contains(&format!("start class=systemd agent={agent} ")))
}

#[test]
fn units_are_the_same_on_both_libraries() {
    let needed = ["/usr/include/pacemaker/crm/services.h", "/usr/sbin/crm_resource", "/usr/bin/dbus-daemon"];
    let Some(library) = common::library(&needed) else { return };
    let folder = Folder::new("crmservice-systemd");
    let program = compile(&folder.0, CALLS, &["libcrmservice.so.28", "libcrmcommon.so.34"]);
    let this = std::env::current_exe().expect("this program");
    let (program, this) = (program.display().to_string(), this.display().to_string());
    let (reference, systole) = common::both(SESSION, &[&program, &this, system_components::systemd::BUS], &library);
    assert!(reference.lines().count() > 300, "{reference}");

    let (reference_failures, reference) = take_lines(&reference, is_failed_start);
    let (systole_failures, systole) = take_lines(&systole, is_failed_start);
    assert_eq!(reference_failures.matches(" rc=0 ").count(), 3, "{reference_failures}");
    assert_eq!(systole_failures.matches(" rc=1 ").count(), 4, "{systole_failures}");

    let (awaited, systole) = take_lines(&systole, |line| line.starts_with("awaited: "));
    assert_eq!(awaited.matches(" agent=queued rc=0 ").count(), 2, "{awaited}");

    // a start of a unit that waits for another one: in the reference, it ends before the job begins
    let is_state = |line: &&str| line.contains(" agent=queued ") && !line.contains(" action=start ");
    let (reference_state, reference) = take_lines(&reference, is_state);
    let (systole_state, systole) = take_lines(&systole, is_state);
    assert!(
        reference_state.contains(" rc=7 ") && systole_state.contains(" rc=0 "),
        "{reference_state}, {systole_state}"
    );
    assert_same_lines(&reference, &systole);
}

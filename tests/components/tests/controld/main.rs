//! Runs Systole's controller below Debian's pacemakerd, with Debian's other daemons and tools, on a virtual host. Skipped without
//! root or Debian's packages.

use std::thread;
use testkit::{node::Node, pacemaker::shell};

fn our_program() -> &'static str {
    testkit::library::path_of("pacemaker-controld")
}

const REFERENCE: &str = "/usr/lib/pacemaker/pacemaker-controld";
const SESSION: &str = include_str!("session.sh");
/// Terminates the controller, which stops the resource first. Prints what is left when pacemakerd has started the next one.
const TERMINATE: &str = include_str!("scripts/controld-terminate.sh");

#[test]
fn tools_and_histories_are_the_same_as_with_the_reference() {
    let session = |program| {
        let node = Node::start("controld: a session", REFERENCE, program)?;
        Some((shell(&node.host, SESSION).stdout, node.log()))
    };
    let (systole, reference) = thread::scope(|scope| {
        let reference = scope.spawn(|| session(REFERENCE));
        (session(our_program()), reference.join().expect("no panic"))
    });
    let (Some((printed, log)), Some((expected, _))) = (systole, reference) else { return };
    // the reference may count a failure twice
    let expected = expected
        .replace("name=\"fail-count-r#asyncmon_0\" value=\"2\"", "name=\"fail-count-r#asyncmon_0\" value=\"1\"");
    // it also records a probe that finds its resource as a failure
    let is_finding = |line: &&str| {
        line.contains("_last_failure_0\" operation_key=\"r_monitor_0\"") && line.contains(" rc-code=\"0\"")
    };
    let expected: String = expected.split_inclusive('\n').filter(|line| !is_finding(line)).collect();
    assert!(expected.contains("r_last_failure_0") && expected.contains("CRM_alert_task=start"), "{expected}");
    if printed != expected {
        let differing = printed.lines().zip(expected.lines()).find(|(printed, expected)| printed != expected);
        panic!("{differing:?}\n{printed}\n{log}");
    }
}

#[test]
fn a_controller_that_was_terminated_alone_runs_resources_again() {
    let Some(node) = Node::start("controld: SIGTERM", REFERENCE, our_program()) else { return };
    let printed = shell(&node.host, TERMINATE).stdout;
    assert_eq!(printed, "the resource runs\nname=\"shutdown\" host=\"n1\" value=\"\"\n", "{}", node.log());
}

/// Adds a remote node whose port accepts connections but never answers. Prints the entry of the failed start.
const SILENT_REMOTE: &str = include_str!("scripts/controld-silent-remote.sh");

#[test]
fn a_remote_node_without_a_handshake_causes_a_timeout_and_not_a_wrong_key() {
    let needed = [REFERENCE, "/usr/sbin/corosync", "/usr/sbin/crm_mon", "/usr/bin/python3"];
    let Some(host) = testkit::pacemaker::host("controld: handshake", &needed, &["/etc/pacemaker"]) else { return };
    testkit::pacemaker::replace(&host, REFERENCE, std::path::Path::new(our_program())).expect("a bind mount");
    let node = Node::start_on(host, "pacemaker-controld");
    let (entry, log) = (shell(&node.host, SILENT_REMOTE).stdout, node.log());
    assert!(entry.contains("rc-code=\"1\"") && entry.contains("op-status=\"2\""), "{entry}\n{log}");
    assert!(log.contains("Timed Out after 15s (no answer"), "{log}");
}

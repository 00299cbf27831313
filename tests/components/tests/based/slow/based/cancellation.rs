//! Cancels calls of the async clients at random, while Systole's CIB manager or upstream's is paused.

use super::{COROSYNC, REFERENCE, START, host, our_program, put};
use std::process::Stdio;
use testkit::pacemaker::{self, await_changes, shell};

const PROGRAM: &str = env!("CARGO_BIN_EXE_cancel-calls");

fn cancel_calls(manager: &str) {
    ["cib", "cluster"].into_iter().for_each(|client| cancel_calls_of(client, manager));
}

fn cancel_calls_of(client: &str, manager: &str) {
    let Some(host) = host("cancelled calls", &[]) else { return };
    put(&host, "cib.xml", START);
    let _corosync = pacemaker::corosync(&host, COROSYNC).expect("corosync");

    // The log of so many changes would fill a pipe, and block the manager.
    let daemon = pacemaker::cib_manager(&host, manager, Stdio::null()).expect("a CIB manager");
    await_changes(&host).expect("a CIB manager that accepts changes");

    let outcome = shell(&host, &format!("timeout 120 {PROGRAM} {client} $(pidof -s pacemaker-based)"));
    daemon.resume();
    assert!(outcome.success(), "{outcome:?}");
}

#[test]
fn cancelled_calls_to_systole_keep_their_order_hold_no_thread_and_let_the_program_exit() {
    cancel_calls(our_program());
}

#[test]
fn cancelled_calls_to_upstream_keep_their_order_hold_no_thread_and_let_the_program_exit() {
    cancel_calls(REFERENCE);
}

//! Compares sessions, messages and the tables of nodes with the reference's.

use crate::common;
use common::{Compiled, Side, assert_contains, compile, host, start_corosync};
use testkit::{generation::Generation, host::Host, library::assert_same_lines};

/// Returns the generation in which messages and nodes are public.
fn older() -> impl Iterator<Item = Generation> {
    Generation::all().into_iter().filter(|generation| !generation.is_3())
}

impl Compiled {
    /// Runs the program on each side. Both must end with `code` and print the same. Returns that.
    #[track_caller]
    fn assert_same(&self, host: &Host, variables: &[&str], arguments: &[&str], code: i32) -> String {
        let [expected, found] =
            [Side::Reference, Side::Systole].map(|side| self.start(host, side, variables, arguments).end(code));
        assert_same_lines(&expected, &found);
        found
    }
}

#[test]
fn programs_on_the_two_libraries_read_each_others_messages() {
    let Some(host) = host() else { return };
    let _corosync = start_corosync(&host);
    for compiled in compile("talker.c", older(), &[]) {
        let talkers = [Side::Reference, Side::Systole].map(|side| compiled.start(&host, side, &[], &[]));
        let [from_systole, from_reference] = talkers.map(|talker| talker.end(0));
        assert_same_lines(&from_reference, &from_systole);
        let packed = "packed 1, to 0 local 0 kind 3, from kind 5, 200000 bytes";
        assert_contains(
            &from_systole,
            &["n1 in attrd: class 0", "<request origin=\"1\"/>", "not for this node: other id", packed],
        );
    }
}

#[test]
fn the_tables_of_nodes_change_in_the_same_way() {
    let Some(host) = host() else { return };
    let _corosync = start_corosync(&host);
    for compiled in compile("nodes.c", older(), &["stonithd", "crmservice"]) {
        let output = compiled.assert_same(&host, &[], &[], 0);
        assert_contains(
            &output,
            &["merged: 5/five/5/", "0/far/far/lost", "joined, 3 active", "destroy 1", "terminate -"],
        );
    }
}

#[test]
fn sessions_are_the_same_with_and_without_corosync() {
    let Some(host) = host() else { return };
    let all = compile("session.c", Generation::all(), &[]);
    for compiled in &all {
        assert_contains(&compiled.assert_same(&host, &[], &["test"], 0), &["found 1\n"]);
        assert_contains(&compiled.assert_same(&host, &["HA_cluster_type=Corosync"], &["test"], 0), &["found 32\n"]);
        assert!(!compiled.assert_same(&host, &["PCMK_cluster_type=cman"], &["test"], 100).contains("found"));
    }
    let _corosync = start_corosync(&host);
    for compiled in &all {
        for (program, group) in [("pacemaker-based", "cib of length 4"), (&"x".repeat(200), "x of length 128")] {
            assert_contains(
                &compiled.assert_same(&host, &[], &[program], 0),
                &[group, "message hello of 6 bytes", "destroy"],
            );
        }
    }
}

/// The reference reads beyond such a message.
#[test]
fn a_message_that_is_shorter_than_a_header_is_refused() {
    let Some(host) = host() else { return };
    let _corosync = start_corosync(&host);
    for compiled in compile("session.c", older(), &[]) {
        let output = compiled.start(&host, Side::Systole, &["DECODE_SHORT_MESSAGES=1"], &["test"]).end(0);
        assert_contains(&output, &["decoded (null)"]);
    }
}

/// The reference keeps such messages until the next one is sent, and leaves a source on the closed descriptor.
#[test]
fn messages_wait_for_a_connection_that_a_callback_has_replaced() {
    let Some(host) = host() else { return };
    let _corosync = start_corosync(&host);
    for compiled in compile("again.c", older(), &[]) {
        assert_eq!(compiled.start(&host, Side::Systole, &[], &[]).end(0), "first\nagain 1\nsecond\n");
    }
}

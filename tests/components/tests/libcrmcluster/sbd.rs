//! Uses the library as sbd does, while corosync starts, stops and crashes.

use crate::common;
use common::{Side, assert_contains, compile, host, start_corosync};
use std::io::BufRead;
use testkit::{
    generation::Generation,
    library::{assert_same_lines, folder_with_library},
    pacemaker,
};

impl common::Process {
    /// Reads lines until one of them contains a text.
    #[track_caller]
    fn await_line(&mut self, text: &str) {
        while !self.seen.contains(text) {
            assert!(self.output.read_line(&mut self.seen).expect("text") > 0, "{text} is missing in {}", self.seen);
        }
    }
}

#[test]
fn sbd_on_either_library_finds_corosync_and_the_other_sbd_after_each_start() {
    let Some(host) = host() else { return };
    let cpg = folder_with_library("cpg", 4);
    let own_cpg = format!("LD_PRELOAD={}/libcpg.so.4", cpg.0.display());
    for compiled in compile("watcher.c", Generation::all(), &[]) {
        let mut watchers = [(Side::Reference, &[][..]), (Side::Systole, &[]), (Side::Systole, &[own_cpg.as_str()])]
            .map(|(side, variables)| compiled.start(&host, side, variables, &["3"]));
        for watcher in &mut watchers {
            watcher.await_line("layer unknown, connected 0");
        }
        for (signal, line) in [("TERM", "sent 1 in round 1"), ("KILL", "sent 1 in round 2"), ("TERM", "threads")] {
            let corosync = start_corosync(&host);
            for watcher in &mut watchers {
                watcher.await_line(line);
            }
            assert!(pacemaker::shell(&host, &format!("kill -{signal} $(pidof corosync)")).success());
            let _outcome = corosync.end();
        }
        let [expected, found, on_own_cpg] = watchers.map(|watcher| watcher.end(0));
        assert_same_lines(&expected, &found);
        assert_same_lines(&expected, &on_own_cpg);
        assert_contains(
            &found,
            &["lost 1, layer corosync\nconnection 3", "sbd:cluster of length 12 has 3 members", "threads 1"],
        );
    }
}

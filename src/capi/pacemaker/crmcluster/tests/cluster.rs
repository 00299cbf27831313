//! Runs C programs on a virtual host with Debian's corosync, on the reference's libraries and on Systole's.

use std::{
    io::{BufRead, BufReader, Read},
    path::Path,
    process::{Child, ChildStdout, Stdio},
};
use testkit::{
    generation::{Generation, Program},
    host::Host,
    library::{assert_same_lines, build_library},
    pacemaker::{self, Running},
};

const COROSYNC: &str = "/usr/sbin/corosync";
const VALGRIND: [&str; 6] =
    ["valgrind", "-q", "--vgdb=no", "--error-exitcode=99", "--leak-check=full", "--errors-for-leak-kinds=definite"];

/// The libraries that a program runs on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Side {
    Reference,
    /// Under valgrind, if that knows the generation's loader.
    Systole,
}

fn host() -> Option<Host> {
    pacemaker::host("crmcluster", &[COROSYNC, "/usr/include/corosync/cpg.h", "/usr/bin/valgrind"], &[])
}

fn start_corosync(host: &Host) -> Running {
    pacemaker::corosync(host, COROSYNC).expect("corosync starts")
}

/// A program for one generation.
struct Compiled {
    program: Program,
    is_3: bool,
}

/// Compiles a program for each generation.
fn compile(name: &str, generations: impl IntoIterator<Item = Generation>, more: &[&str]) -> Vec<Compiled> {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/programs").join(name);
    let libraries = [&["crmcluster", "crmcommon"], more].concat();
    let compile =
        |generation: Generation| Compiled { program: generation.compile(&source, &libraries), is_3: generation.is_3() };
    generations.into_iter().map(compile).collect()
}

/// Returns the generation in which messages and nodes are public.
fn older() -> impl Iterator<Item = Generation> {
    Generation::all().into_iter().filter(|generation| !generation.is_3())
}

impl Compiled {
    fn start(&self, host: &Host, side: Side, variables: &[&str], arguments: &[&str]) -> Process {
        let mut words = self.program.words(side == Side::Systole);
        if side == Side::Systole && !self.is_3 {
            words.splice(words.len() - 1..words.len() - 1, VALGRIND.map(str::to_owned));
        }
        let mut command = host.command("timeout");
        command.args(["300", "env"]).args(variables).args(words).args(arguments).stdout(Stdio::piped());
        let mut child = command.spawn().expect("nsenter runs");
        Process { output: BufReader::new(child.stdout.take().expect("a pipe")), child, seen: String::new() }
    }

    /// Runs the program on each side. Both must end with `code` and print the same. Returns that.
    #[track_caller]
    fn assert_same(&self, host: &Host, variables: &[&str], arguments: &[&str], code: i32) -> String {
        let [expected, found] =
            [Side::Reference, Side::Systole].map(|side| self.start(host, side, variables, arguments).end(code));
        assert_same_lines(&expected, &found);
        found
    }
}

/// A running program.
struct Process {
    child: Child,
    output: BufReader<ChildStdout>,
    seen: String,
}

impl Process {
    /// Reads lines until one of them contains a text.
    #[track_caller]
    fn await_line(&mut self, text: &str) {
        while !self.seen.contains(text) {
            assert!(self.output.read_line(&mut self.seen).expect("text") > 0, "{text} is missing in {}", self.seen);
        }
    }

    /// Waits until the program ends with `code`. Returns all that it has printed.
    #[track_caller]
    fn end(mut self, code: i32) -> String {
        let mut rest = Vec::new();
        self.output.read_to_end(&mut rest).expect("a pipe");
        self.seen += &String::from_utf8_lossy(&rest);
        assert_eq!(self.child.wait().expect("it ends").code(), Some(code), "{}", self.seen);
        self.seen
    }
}

#[track_caller]
fn assert_contains(output: &str, expected: &[&str]) {
    for text in expected {
        assert!(output.contains(text), "{text} is missing in {output}");
    }
}

#[test]
fn sbd_on_either_library_finds_corosync_and_the_other_sbd_after_each_start() {
    let Some(host) = host() else { return };
    let cpg = build_library("cpg", 4);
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

#[test]
fn programs_on_the_two_libraries_read_each_others_messages() {
    let Some(host) = host() else { return };
    let _corosync = start_corosync(&host);
    for compiled in compile("talker.c", older(), &[]) {
        let talkers = [Side::Reference, Side::Systole].map(|side| compiled.start(&host, side, &[], &[]));
        let [from_systole, from_reference] = talkers.map(|talker| talker.end(0));
        assert_same_lines(&from_reference, &from_systole);
        let packed = "packed 1, to 0 local 0 kind 3, from kind 5, 400000 bytes";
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

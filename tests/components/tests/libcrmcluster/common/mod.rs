//! Runs C programs on a virtual host with Debian's corosync, on the reference's libraries and on Systole's.

use std::{
    io::{BufReader, Read},
    path::Path,
    process::{Child, ChildStdout, Stdio},
};
use testkit::{
    generation::{Generation, Program},
    host::Host,
    pacemaker::{self, Running},
};

const COROSYNC: &str = "/usr/sbin/corosync";

/// The libraries that a program runs on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    Reference,
    /// Under valgrind, if that knows the generation's loader.
    Systole,
}

pub(crate) fn host() -> Option<Host> {
    pacemaker::host("crmcluster", &[COROSYNC, "/usr/include/corosync/cpg.h", "/usr/bin/valgrind"], &[])
}

pub(crate) fn start_corosync(host: &Host) -> Running {
    pacemaker::corosync(host, COROSYNC).expect("corosync starts")
}

/// A program for one generation.
pub(crate) struct Compiled {
    program: Program,
}

/// Compiles a program for each generation.
pub(crate) fn compile(name: &str, generations: impl IntoIterator<Item = Generation>, more: &[&str]) -> Vec<Compiled> {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../capi-tests/crmcluster").join(name);
    let libraries = [&["crmcluster", "crmcommon"], more].concat();
    let compile = |generation: Generation| Compiled { program: generation.compile(&source, &libraries) };
    generations.into_iter().map(compile).collect()
}

impl Compiled {
    pub(crate) fn start(&self, host: &Host, side: Side, variables: &[&str], arguments: &[&str]) -> Process {
        let checked = self.program.valgrind_words().filter(|_| side == Side::Systole);
        let words = checked.unwrap_or_else(|| self.program.words(side == Side::Systole));
        let mut command = host.command("timeout");
        command.args(["300", "env"]).args(variables).args(words).args(arguments).stdout(Stdio::piped());
        let mut child = command.spawn().expect("nsenter runs");
        Process { output: BufReader::new(child.stdout.take().expect("a pipe")), child, seen: String::new() }
    }
}

/// A running program.
pub(crate) struct Process {
    child: Child,
    pub(crate) output: BufReader<ChildStdout>,
    /// What has been read from `output`.
    pub(crate) seen: String,
}

impl Process {
    /// Waits until the program ends with `code`. Returns all that it has printed.
    #[track_caller]
    pub(crate) fn end(mut self, code: i32) -> String {
        let mut rest = Vec::new();
        self.output.read_to_end(&mut rest).expect("a pipe");
        self.seen += &String::from_utf8_lossy(&rest);
        assert_eq!(self.child.wait().expect("it ends").code(), Some(code), "{}", self.seen);
        self.seen
    }
}

#[track_caller]
pub(crate) fn assert_contains(output: &str, expected: &[&str]) {
    for text in expected {
        assert!(output.contains(text), "{text} is missing in {output}");
    }
}

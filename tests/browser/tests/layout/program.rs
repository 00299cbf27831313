//! Child programs that a test talks to in lines of text.

use std::{
    io::{BufRead, BufReader, Lines, Write},
    process::{Child, ChildStdout, Command, Stdio},
};

/// A running program, which is killed when this is dropped.
pub(crate) struct Program {
    child: Child,
    output: Lines<BufReader<ChildStdout>>,
}

impl Program {
    pub(crate) fn start(command: &mut Command) -> Program {
        let child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let mut child = child.unwrap_or_else(|error| panic!("{command:?}: {error}"));
        let output = BufReader::new(child.stdout.take().unwrap()).lines();
        Program { child, output }
    }

    pub(crate) fn write_line(&self, line: &str) {
        writeln!(self.child.stdin.as_ref().unwrap(), "{line}").unwrap();
    }

    /// Waits for a line that contains `marker`, and returns the rest of that line.
    pub(crate) fn read_after(&mut self, marker: &str) -> String {
        let rest = self.output.find_map(|line| Some(line.unwrap().split_once(marker)?.1.to_owned()));
        rest.unwrap_or_else(|| panic!("the program exited before it printed `{marker}`"))
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        let _ignored = self.child.kill().and_then(|()| self.child.wait()); // it may have exited
    }
}

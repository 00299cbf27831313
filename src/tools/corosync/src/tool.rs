//! What all tools share: reading the command line, the output, and the exit status.

use clap::Parser;
use core_types::{
    CsError,
    text::{escape_c1, to_bytes},
};
use std::{
    fmt::{Display, Write as _},
    io::{self, ErrorKind, IsTerminal, Write},
};

/// The options of a tool, and what it does with them.
pub(crate) trait Tool: Parser {
    /// Does the work.
    fn run(self, output: &mut Output) -> Outcome;
}

/// How a tool, or a step of it, ends.
pub(crate) type Outcome<T = ()> = Result<T, Failure>;

/// An exit status other than 0, and its reason for standard error.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Failure {
    status: u8,
    reason: String,
}

impl Failure {
    /// Returns a failure with the status 1.
    pub(crate) fn new(reason: impl Display) -> Failure {
        Failure { status: 1, reason: reason.to_string() }
    }

    /// Returns a status that needs no explanation.
    pub(crate) fn silent(status: u8) -> Failure {
        Failure { status, reason: String::new() }
    }

    /// Replaces the status.
    pub(crate) fn with_status(self, status: u8) -> Failure {
        Failure { status, ..self }
    }

    /// Puts the place of the failure before its reason.
    pub(crate) fn at(self, place: impl Display) -> Failure {
        Failure { reason: format!("{place}: {}", self.reason), ..self }
    }

    /// Prints the reason, for a tool that goes on.
    pub(crate) fn warn(&self) {
        if !self.reason.is_empty() {
            let _ignored = write_text(io::stderr(), &format!("{}\n", self.reason)); // nowhere else to say it
        }
    }
}

/// Turns corosync's errors into the messages that scripts know.
pub(crate) trait Explain<T> {
    /// Fails with a text that the error's name follows, such as `CS_ERR_NOT_EXIST`.
    fn or_named(self, text: impl Display) -> Outcome<T>;
    /// Fails with a text that the error's number follows.
    fn or_numbered(self, text: impl Display) -> Outcome<T>;
}

impl<T> Explain<T> for Result<T, CsError> {
    fn or_named(self, text: impl Display) -> Outcome<T> {
        self.map_err(|error| Failure::new(format_args!("{text} {}", error.name())))
    }

    fn or_numbered(self, text: impl Display) -> Outcome<T> {
        self.map_err(|error| Failure::new(format_args!("{text} {}", error as i32)))
    }
}

/// Standard output. It is collected, so that a slow reader does not delay the requests to corosync.
#[derive(Debug, Default)]
pub(crate) struct Output(String);

impl Output {
    /// Appends a line.
    pub(crate) fn line(&mut self, text: impl Display) {
        let _infallible = writeln!(self.0, "{text}");
    }

    /// Writes what was collected. A reader that is gone ends the tool as SIGPIPE would.
    pub(crate) fn flush(&mut self) -> Outcome {
        write_text(io::stdout().lock(), &std::mem::take(&mut self.0)).map_err(|error| match error.kind() {
            ErrorKind::BrokenPipe => Failure::silent(141),
            _ => Failure::new(format_args!("Could not write the output: {error}")),
        })
    }
}

/// Writes a text, with C1 control characters escaped for a terminal.
fn write_text(mut to: impl Write + IsTerminal, text: &str) -> io::Result<()> {
    let shown = if to.is_terminal() { escape_c1(text) } else { text.into() };
    to.write_all(&to_bytes(&shown))?;
    to.flush()
}

/// Returns bytes as text, with `\\` for a backslash and `\xNN` for all but printable ASCII.
pub(crate) fn escaped(bytes: &[u8]) -> String {
    let escape = |byte: &u8| match byte {
        b'\\' => "\\\\".to_owned(),
        b' '..=b'~' => char::from(*byte).to_string(),
        _ => format!("\\x{byte:02X}"),
    };
    bytes.iter().map(escape).collect()
}

/// Runs a tool with a command line, and returns its exit status.
pub(crate) fn run<T: Tool>(words: &[String]) -> u8 {
    let mut output = Output::default();
    let outcome = match T::try_parse_from(words) {
        Ok(tool) => tool.run(&mut output),
        Err(error) if error.use_stderr() => Err(Failure::new(error.to_string().trim_end())),
        Err(help) => {
            output.line(help.to_string().trim_end());
            Ok(())
        }
    };
    let written = output.flush();
    outcome.and(written).inspect_err(Failure::warn).map_or_else(|failure| failure.status, |()| 0)
}

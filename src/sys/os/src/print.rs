//! Prints text for the user, and asks for passwords.
//!
//! `print!` and `eprint!` panic when the reader of a pipe is gone, as in `corosync -v | head -1`. Daemons print with these
//! functions instead, and clippy rejects the macros there.

use core_types::text::escape_c1;
use std::fmt::Display;
use std::io::{self, IsTerminal, Write};

/// Writes text to standard output. A closed pipe or a full disk is ignored.
pub fn print(text: impl Display) {
    let mut output = io::stdout().lock();
    let _ignored = write!(output, "{text}").and_then(|()| output.flush()); // closed pipe or full disk
}

/// Writes text to standard error, with C1 control characters escaped for a terminal. A closed pipe or a full disk is ignored.
pub fn print_error(text: impl Display) {
    let text = text.to_string();
    let shown = if io::stderr().is_terminal() { escape_c1(&text) } else { text.as_str().into() };
    let _ignored = io::stderr().write_all(shown.as_bytes()); // closed pipe or full disk
}

/// Prompts on standard error, reads a line without echo, and returns its first word (`pcmk__text_prompt()`). Returns
/// `None` for an empty line, or if standard input is not a terminal.
#[must_use]
pub fn prompt_secret(question: &str) -> Option<String> {
    // SAFETY: numbers and arrays of numbers, for which any value is valid
    let mut settings: libc::termios = unsafe { std::mem::zeroed() };
    // SAFETY: tcgetattr(3): a valid pointer
    if unsafe { libc::tcgetattr(libc::STDIN_FILENO, &mut settings) } != 0 {
        return None;
    }
    let silent = libc::termios { c_lflag: settings.c_lflag & !libc::ECHO, ..settings };
    // SAFETY: tcsetattr(3): settings that were read
    if unsafe { libc::tcsetattr(libc::STDIN_FILENO, libc::TCSANOW, &silent) } != 0 {
        return None;
    }
    print_error(format_args!("{question}: "));
    let mut line = String::new();
    let read = io::stdin().read_line(&mut line);
    print_error("\n");
    // SAFETY: the same
    unsafe { libc::tcsetattr(libc::STDIN_FILENO, libc::TCSANOW, &settings) };
    read.ok()?;
    line.split_whitespace().next().map(str::to_owned)
}

//! Patterns: POSIX's extended regular expressions, as regcomp(3) of glibc reads them in the locale `C`.
//!
//! The reference uses that function for resources, fencing levels and attributes. So `\d` is the letter d, a backslash in brackets
//! is itself, back references work, and the longest match counts. Libraries with Perl's dialect differ in each of these, and
//! glibc's own cost has no limit. Here, a pattern has a maximum size, and a [`Matcher`] a maximum number of steps.

mod matcher;
mod parse;

pub use matcher::Matcher;

use std::{fmt, str::FromStr};

/// Maximum number of instructions, of which a character needs one. Repetitions such as `{3}` are written out.
const SIZE_MAX: usize = 100_000;
/// Maximum depth of parentheses.
const DEPTH_MAX: usize = 100;
/// Number of groups that rules and back references can name, including the whole match.
const GROUPS: usize = 10;

/// The reason why a pattern cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PatternError {
    /// The syntax is wrong.
    #[error("{0}")]
    Invalid(&'static str),
    /// The pattern exceeds a limit.
    #[error(
        "it exceeds the limit of {SIZE_MAX} characters, with repetitions written out, or of {DEPTH_MAX} nested parentheses"
    )]
    TooLarge,
    /// A search exceeds the limit of steps.
    #[error("it needs too many steps; use fewer repetitions and back references")]
    TooCostly,
}

/// A valid pattern. `Display` writes its text.
#[derive(Clone, Debug)]
pub struct Pattern {
    text: String,
    program: Vec<Instruction>,
    /// The sets of bytes that [`Instruction::Set`] refers to.
    sets: Vec<[bool; 256]>,
    /// The groups that back references name.
    referenced: Vec<usize>,
}

/// A step of a search. Distances are relative to the instruction, so a part of a program can be repeated as it is.
#[derive(Clone, Copy, Debug)]
enum Instruction {
    Byte(u8),
    Any,
    Set(usize),
    Anchor(Anchor),
    /// Records the position as the start (even) or the end (odd) of a group.
    Mark(usize),
    /// Matches what a group has matched.
    Reference(usize),
    /// Tries the next instruction, and later the one at this distance.
    Fork(isize),
    Jump(isize),
}

/// A condition for a position between two bytes.
#[derive(Clone, Copy, Debug)]
enum Anchor {
    Start,
    End,
    WordStart,
    WordEnd,
    WordEdge,
    NoWordEdge,
}

fn is_in_word(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_'
}

impl Pattern {
    /// Returns a matcher, whose searches share one limit of steps.
    #[must_use]
    pub fn matcher(&self) -> Matcher<'_> {
        Matcher::new(self)
    }
}

impl FromStr for Pattern {
    type Err = PatternError;

    fn from_str(text: &str) -> Result<Pattern, PatternError> {
        parse::compile(text)
    }
}

impl fmt::Display for Pattern {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str(&self.text)
    }
}

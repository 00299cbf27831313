//! Patterns for the events in a real run's timeline.

use crate::{
    names::Host,
    syntax::{Result, Syntax, Words},
};

/// The kinds of events that a pattern can name. A misspelt one would satisfy every `expect-none`.
const KINDS: &[&str] = &[
    "call", "done", "held", "monitor", "found", "notify", "role", "attempt", "fenced", "unfence", "reset", "down",
    "ended", "alert",
];

/// The first words of an event, such as `n2 call web start`. `*` stands for any word, and `|` separates alternatives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pattern(&'static str);

impl Pattern {
    /// Returns its words.
    #[must_use]
    pub fn text(self) -> &'static str {
        self.0
    }

    /// Returns whether an event on a node matches.
    #[must_use]
    pub fn matches(self, node: &str, event: &str) -> bool {
        self.0.split('|').any(|choice| {
            let mut words = [node].into_iter().chain(event.split(' '));
            choice.split_whitespace().all(|wanted| words.next().is_some_and(|word| [word, "*"].contains(&wanted)))
        })
    }
}

impl Syntax for Pattern {
    fn read(words: &mut Words) -> Result<Self> {
        let text = words.take_until("an event such as `n2 call web start`", |letter| letter == ',')?;
        for mut choice in text.split('|').map(Words::new) {
            if !choice.skip("*") {
                words.names.push(Host::read(&mut choice)?.name());
            }
            choice.choose(KINDS)?;
        }
        Ok(Pattern(text))
    }

    fn write(&self) -> String {
        self.0.to_owned()
    }
}

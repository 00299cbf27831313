//! Text in nested lists, as pacemaker's tools print it (`lib/common/output_text.c`).

use std::fmt::{self, Display, Write as _};

/// Text in nested lists.
#[derive(Clone, Debug, Default)]
pub struct Outline {
    text: String,
    depth: usize,
    is_plain: bool,
}

impl Outline {
    /// Creates an empty text.
    #[must_use]
    pub fn new() -> Outline {
        Outline::default()
    }

    /// Creates an empty text that leaves out titles, indentation and labels. Tools print scores this way.
    #[must_use]
    pub fn plain() -> Outline {
        Outline { is_plain: true, ..Outline::default() }
    }

    /// Begins a list with a title.
    pub fn begin(&mut self, title: impl Display) {
        if !self.is_plain {
            self.write_line(format_args!("{title}:"));
        }
        self.indent();
    }

    /// Begins a list without a title.
    pub fn indent(&mut self) {
        self.depth += 1;
    }

    /// Ends the innermost list.
    pub fn end(&mut self) {
        self.depth = self.depth.saturating_sub(1);
    }

    /// Adds an item to the innermost list.
    pub fn item(&mut self, text: impl Display) {
        self.write_line(format_args!("{text}"));
    }

    /// Adds an item that begins with a label.
    pub fn labelled_item(&mut self, label: &str, text: impl Display) {
        if self.is_plain {
            self.item(text);
        } else {
            self.item(format_args!("{label}: {text}"));
        }
    }

    /// Adds a line that belongs to no list.
    pub fn line(&mut self, text: impl Display) {
        self.write(format_args!("{text}\n"));
    }

    /// Adds an empty line.
    pub fn blank(&mut self) {
        self.line("");
    }

    /// Returns the text.
    #[must_use]
    pub fn into_text(self) -> String {
        self.text
    }

    /// Appends a line. Inside a list, indents it and adds a bullet, unless the text is plain.
    fn write_line(&mut self, text: fmt::Arguments<'_>) {
        if self.is_plain || self.depth == 0 {
            self.write(format_args!("{text}\n"));
        } else {
            self.write(format_args!("{:width$}* {text}\n", "", width = self.depth * 2));
        }
    }

    /// Appends formatted text without indentation or a line break.
    fn write(&mut self, text: fmt::Arguments<'_>) {
        self.text.write_fmt(text).expect("writing to a string cannot fail");
    }
}

/// Replaces control characters, with which a text of an agent or a user could change a terminal.
#[must_use]
pub fn printable(text: &str) -> String {
    text.chars().map(|character| if character.is_control() { '\u{fffd}' } else { character }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn example(mut outline: Outline) -> String {
        outline.begin("Nodes");
        outline.labelled_item("Online", "[ node1 ]");
        outline.begin("Node node2");
        outline.item("standby");
        outline.end();
        outline.end();
        outline.blank();
        outline.begin("Resources");
        outline.into_text()
    }

    #[test]
    fn lists_are_indented() {
        let text = "Nodes:\n  * Online: [ node1 ]\n  * Node node2:\n    * standby\n\nResources:\n";
        assert_eq!(example(Outline::new()), text);
    }

    #[test]
    fn plain_text_has_neither_titles_nor_labels() {
        assert_eq!(example(Outline::plain()), "[ node1 ]\nstandby\n\n");
    }
}

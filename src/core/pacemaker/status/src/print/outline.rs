//! Text in nested lists, as pacemaker's tools print it (`lib/common/output_text.c`).

use core_xml::escape_output_text;
use std::fmt::{self, Display, Write as _};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Style {
    #[default]
    Bullets,
    Plain,
    Html,
}

/// A list that has not ended, by the places in the text at which it and its content begin.
#[derive(Clone, Copy, Debug, Default)]
struct List {
    start: usize,
    content: usize,
}

/// Text in nested lists.
#[derive(Clone, Debug, Default)]
pub struct Outline {
    text: String,
    open: Vec<List>,
    style: Style,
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
        Outline { style: Style::Plain, ..Outline::default() }
    }

    /// Creates the empty body of a web page.
    #[must_use]
    pub fn html() -> Outline {
        Outline { style: Style::Html, ..Outline::default() }
    }

    /// Begins a list with a title.
    pub fn begin(&mut self, title: impl Display) {
        self.begin_after("", title);
    }

    /// Begins a list, after an empty line unless it is the first thing in its place.
    pub fn section(&mut self, title: impl Display) {
        self.begin_after(if self.is_list_empty() { "" } else { "\n" }, title);
    }

    fn begin_after(&mut self, gap: &str, title: impl Display) {
        let start = self.text.len();
        self.text.push_str(gap);
        match self.style {
            Style::Bullets => self.item(format_args!("{title}:")),
            Style::Plain => {}
            Style::Html if self.open.is_empty() => self.write_html("<h2>", title, "</h2>\n<ul>"),
            Style::Html => self.write_html("<li>", title, "\n<ul>"),
        }
        self.open.push(List { start, content: self.text.len() });
    }

    /// Begins a list without a title.
    pub fn indent(&mut self) {
        match self.style {
            Style::Html => self.begin(""),
            _ => self.open.push(List { start: self.text.len(), content: self.text.len() }),
        }
    }

    /// Returns whether the innermost list has nothing yet.
    #[must_use]
    pub fn is_list_empty(&self) -> bool {
        self.text.len() == self.open.last().map_or(0, |list| list.content)
    }

    /// Ends the innermost list.
    pub fn end(&mut self) {
        if self.open.pop().is_some() && self.style == Style::Html {
            self.text.push_str(if self.open.is_empty() { "</ul>\n" } else { "</ul></li>\n" });
        }
    }

    /// Ends the innermost list, or removes it if it is empty.
    pub fn end_or_remove(&mut self) {
        if self.is_list_empty() {
            self.text.truncate(self.open.pop().unwrap_or_default().start);
        } else {
            self.end();
        }
    }

    /// Adds an item to the innermost list.
    pub fn item(&mut self, text: impl Display) {
        self.styled_item("", text);
    }

    /// Adds an item that has a class on a web page.
    pub fn styled_item(&mut self, class: &'static str, text: impl Display) {
        match (self.style, self.open.len() * 2) {
            (Style::Plain, _) | (_, 0) => self.line(text),
            (Style::Bullets, width) => self.write(format_args!("{:width$}* {text}\n", "")),
            (Style::Html, _) if class.is_empty() => self.write_html("<li>", text, "</li>"),
            (Style::Html, _) => self.write_html(&format!("<li class=\"{class}\">"), text, "</li>"),
        }
    }

    /// Adds an item that begins with a label.
    pub fn labelled_item(&mut self, class: &'static str, label: &str, text: impl Display) {
        if self.style == Style::Plain {
            self.item(text);
        } else {
            self.styled_item(class, format_args!("{label}: {text}"));
        }
    }

    /// Adds a line that belongs to no list.
    pub fn line(&mut self, text: impl Display) {
        match self.style {
            Style::Html => self.write_html("<p>", text, "</p>"),
            _ => self.write(format_args!("{text}\n")),
        }
    }

    /// Adds an empty line.
    pub fn blank(&mut self) {
        self.text.push('\n');
    }

    /// Returns the text.
    #[must_use]
    pub fn into_text(self) -> String {
        self.text
    }

    fn write_html(&mut self, before: &str, text: impl Display, after: &str) {
        self.text.push_str(before);
        escape_output_text(&text.to_string(), &mut self.text);
        self.text.extend([after, "\n"]);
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
        outline.labelled_item("", "Online", "[ node1 ]");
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

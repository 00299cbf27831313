//! XML as pacemaker's tools print it (`lib/common/output_xml.c`, 2.1.5).

use core_messages::exit;
use core_types::Release;
use core_xml::{Document, Element, Kind, escape_output_attribute, escape_output_text};
use std::{ffi::OsString, fmt::Display};

const SYSTOLE_VERSION: &str = env!("CARGO_PKG_VERSION");

/// Returns a tool's version as text. Agents read the second word.
#[must_use]
pub fn version_line(release: Release) -> String {
    format!("Pacemaker {} (Systole {SYSTOLE_VERSION})", release.version())
}

/// Returns a command line as a shell accepts it (`pcmk__quote_cmdline()`).
pub fn command_line(arguments: impl Iterator<Item = OsString>) -> String {
    let quoted = arguments.map(|argument| {
        let argument = argument.to_string_lossy();
        if argument.contains(' ') { format!("'{}'", argument.replace('\'', "\\'")) } else { argument.into_owned() }
    });
    quoted.collect::<Vec<String>>().join(" ")
}

/// XML that is written from top to bottom, with one line for each element.
#[derive(Clone, Debug, Default)]
pub struct Markup {
    text: String,
    /// Names of the elements that have not ended.
    open: Vec<String>,
    /// Whether the newest element can still get attributes.
    is_in_tag: bool,
}

impl Markup {
    /// Creates an empty text.
    #[must_use]
    pub fn new() -> Markup {
        Markup::default()
    }

    /// Begins the output of a tool. `request` is its [`command_line`].
    #[must_use]
    pub fn for_result(release: Release, request: &str) -> Markup {
        let mut markup = Markup::new();
        markup
            .begin("pacemaker-result")
            .attribute("api-version", release.output_schema())
            .attribute("request", request);
        markup
    }

    /// Begins the element with a tool's version.
    pub fn begin_version(&mut self, release: Release) -> &mut Markup {
        self.begin("version").attribute("program", "Pacemaker").attribute("version", release.version());
        self.attribute("author", "Systole").attribute("build", SYSTOLE_VERSION).attribute("features", "")
    }

    /// Ends the output of a tool with its exit code and its errors, and returns the text.
    #[must_use]
    pub fn into_result(mut self, code: u8, errors: &[String]) -> String {
        self.begin("status").attribute("code", code).attribute("message", exit::describe(code));
        if !errors.is_empty() {
            self.begin("errors");
            errors.iter().for_each(|error| self.text_element("error", error));
        }
        self.into_text()
    }

    /// Begins an element. Its attributes follow, and then its content.
    pub fn begin(&mut self, name: &str) -> &mut Markup {
        self.begin_line();
        self.text.extend(["<", name]);
        self.open.push(name.to_owned());
        self.is_in_tag = true;
        self
    }

    /// Adds an attribute to the element that was begun last.
    pub fn attribute(&mut self, name: &str, value: impl Display) -> &mut Markup {
        self.text.extend([" ", name, "=\""]);
        escape_output_attribute(&value.to_string(), &mut self.text);
        self.text.push('"');
        self
    }

    /// Adds an attribute if it has a value.
    pub fn optional(&mut self, name: &str, value: Option<impl Display>) -> &mut Markup {
        match value {
            Some(value) => self.attribute(name, value),
            None => self,
        }
    }

    /// Ends the innermost element.
    pub fn end(&mut self) {
        let Some(name) = self.open.pop() else { return };
        if self.is_in_tag {
            self.text.push_str("/>\n");
            self.is_in_tag = false;
        } else {
            self.begin_line();
            self.text.extend(["</", &name, ">\n"]);
        }
    }

    /// Adds an element with something for each item, unless there are no items.
    pub fn list<T>(&mut self, name: &str, items: impl IntoIterator<Item = T>, mut write: impl FnMut(&mut Markup, T)) {
        let mut items = items.into_iter().peekable();
        if items.peek().is_some() {
            self.begin(name);
            items.for_each(|item| write(self, item));
            self.end();
        }
    }

    /// Adds a copy of an element with all that it contains.
    pub fn copy(&mut self, from: &Document, element: Element) {
        self.begin(from.name(element).unwrap_or_default()).attributes_of(from, element);
        let texts = from.children(element).filter_map(|child| match from.kind(child) {
            Kind::Text(text) | Kind::Cdata(text) => Some(text),
            _ => None,
        });
        match (from.child(element, None), texts.collect::<String>()) {
            (None, text) if !text.is_empty() => self.end_with_text(text),
            _ => {
                from.elements(element).for_each(|child| self.copy(from, child));
                self.end();
            }
        }
    }

    /// Adds the attributes of another document's element to the element that was begun last.
    pub fn attributes_of(&mut self, from: &Document, element: Element) -> &mut Markup {
        from.attributes(element).fold(self, |markup, attribute| markup.attribute(attribute.name(), attribute.value()))
    }

    /// Adds an element that contains text without escapes.
    pub fn verbatim_element(&mut self, name: &str, content: &str) {
        self.begin_line();
        self.text.extend(["<", name, "><![CDATA[", &content.replace("]]>", "]]]]><![CDATA[>"), "]]></", name, ">\n"]);
    }

    /// Adds an element that only contains text.
    pub fn text_element(&mut self, name: &str, content: impl Display) {
        self.begin(name).end_with_text(content);
    }

    /// Ends the element that was begun last, with text as its only content.
    pub fn end_with_text(&mut self, content: impl Display) {
        let Some(name) = self.open.pop() else { return };
        self.text.push('>');
        escape_output_text(&content.to_string(), &mut self.text);
        self.text.extend(["</", &name, ">\n"]);
        self.is_in_tag = false;
    }

    /// Ends all elements and returns the text.
    #[must_use]
    pub fn into_text(mut self) -> String {
        while !self.open.is_empty() {
            self.end();
        }
        self.text
    }

    /// Closes an unfinished start tag, and indents the next line by the number of open elements.
    fn begin_line(&mut self) {
        if self.is_in_tag {
            self.text.push_str(">\n");
            self.is_in_tag = false;
        }
        self.text.extend(std::iter::repeat_n("  ", self.open.len()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn elements_are_nested_and_values_escaped() {
        let mut markup = Markup::new();
        markup.begin("nodes");
        markup.begin("node").attribute("name", "a\"<ü\n").attribute("online", true).optional("dc", None::<&str>);
        markup.end();
        markup.begin("node").optional("score", Some(5));
        markup.text_element("memory", 1024);
        let text = markup.into_text();
        let expected = "<nodes>\n  <node name=\"a&quot;&lt;&#xFC;&#10;\" online=\"true\"/>\n  <node score=\"5\">\n    \
                        <memory>1024</memory>\n  </node>\n</nodes>\n";
        assert_eq!(text, expected);
    }
}

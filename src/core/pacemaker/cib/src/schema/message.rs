//! Messages about the validation and transformation of documents, from libxml2, the stylesheets and this crate.

use core_types::Level;
use std::fmt;

/// Maximum number of messages that are kept. Later ones are dropped until the caller takes the messages.
pub const MESSAGES_MAX: usize = 1000;

/// Function name in the log for messages of the validator and the stylesheets.
pub(crate) const DOCUMENT_LOG: &str = "xml_log";

/// The severity of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// Something failed.
    Error,
    /// Something may be wrong.
    Warning,
    /// Normal progress.
    Info,
    /// Details for developers.
    Debug,
    /// Details for troubleshooting.
    Trace,
}

impl Severity {
    /// Returns the level at which such a message is logged.
    #[must_use]
    pub fn level(self) -> Level {
        match self {
            Severity::Error => Level::Error,
            Severity::Warning => Level::Warning,
            Severity::Info => Level::Info,
            Severity::Debug => Level::Debug,
            Severity::Trace => Level::Trace,
        }
    }
}

/// The location of an error that the validator reports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    /// Type of the violated rule in libxml2's words: `Relax-NG validity`, or `validity` for references to ids.
    pub rules: &'static str,
    /// File name, if the document was read from a file.
    pub file: Option<String>,
    /// Line number, counted from 1; 0 if unknown.
    pub line: u32,
    /// Name of the element.
    pub element: Option<String>,
}

/// A readable message. `Display` formats it as tools print it: `a.xml:3: element op: Relax-NG validity error : ...`. Logs only
/// contain the text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// Severity of the message.
    pub severity: Severity,
    /// Location, for messages of the validator.
    pub place: Option<Place>,
    /// Text of the message without a newline at its end.
    pub text: String,
}

/// A message with the reference's function that logs it, by which traces are selected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// Name of the function.
    pub function: &'static str,
    /// The message.
    pub message: Message,
}

impl Line {
    /// Returns whether the message comes from a stylesheet or the validator, and not from an upgrade's steps.
    #[must_use]
    pub fn is_of_stylesheet(&self) -> bool {
        self.function == DOCUMENT_LOG
    }

    /// Returns whether the message only traces an upgrade.
    pub(crate) fn is_step(&self) -> bool {
        !self.is_of_stylesheet() && self.message.severity >= Severity::Debug
    }
}

impl Message {
    /// Creates a message without a location.
    #[must_use]
    pub fn new(severity: Severity, text: impl Into<String>) -> Message {
        Message { severity, place: None, text: text.into() }
    }

    /// Creates a message from a stylesheet's text. A prefix sets its severity; the default is `WARNING: ` (`cib_upgrade_err()`).
    #[must_use]
    pub fn of_stylesheet(text: &str) -> Message {
        let marks = [("WARNING: ", Severity::Warning), ("INFO: ", Severity::Info), ("DEBUG: ", Severity::Debug)];
        marks
            .into_iter()
            .find_map(|(mark, severity)| text.strip_prefix(mark).map(|text| Message::new(severity, text)))
            .unwrap_or_else(|| Message::new(Severity::Warning, text))
    }
}

impl fmt::Display for Message {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(place) = &self.place else { return to.write_str(&self.text) };
        match (&place.file, place.line) {
            (Some(file), line) => write!(to, "{file}:{line}: ")?,
            (None, 0) => {}
            (None, line) => write!(to, "Entity: line {line}: ")?,
        }
        if let Some(element) = &place.element {
            write!(to, "element {element}: ")?;
        }
        let level = if self.severity == Severity::Error { "error" } else { "warning" };
        write!(to, "{} {level} : {}", place.rules, self.text)
    }
}

/// Adds line numbers to a text, as tools show an invalid CIB (`validate_xml_verbose()`).
#[must_use]
pub fn numbered(text: &str) -> String {
    text.split('\n').zip(1..).map(|(line, number)| format!("{number:4} {line}\n")).collect()
}

#[cfg(test)]
mod tests {
    use super::{Message, Place, Severity, numbered};

    #[test]
    fn messages_are_formatted_like_libxml2_s() {
        let place = |file: Option<&str>, line| Place {
            rules: "Relax-NG validity",
            file: file.map(str::to_owned),
            line,
            element: Some("primitive".to_owned()),
        };
        let text = "Element primitive failed to validate content";
        let message =
            |place| Message { severity: Severity::Error, place: Some(place), text: text.to_owned() }.to_string();
        let end = format!("element primitive: Relax-NG validity error : {text}");
        assert_eq!(message(place(Some("bad.xml"), 3)), format!("bad.xml:3: {end}"));
        assert_eq!(message(place(None, 3)), format!("Entity: line 3: {end}"));
        assert_eq!(message(place(None, 0)), end);
        assert_eq!(Message::new(Severity::Info, "x").to_string(), "x");
    }

    #[test]
    fn prefixes_of_stylesheet_messages_set_the_severity() {
        assert_eq!(Message::of_stylesheet("INFO: well"), Message::new(Severity::Info, "well"));
        assert_eq!(Message::of_stylesheet("INFO well"), Message::new(Severity::Warning, "INFO well"));
    }

    #[test]
    fn lines_are_numbered_including_the_empty_last_one() {
        assert_eq!(numbered("<a>\n</a>\n"), "   1 <a>\n   2 </a>\n   3 \n");
    }
}

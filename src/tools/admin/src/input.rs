//! XML that a user passes to a tool.

use core_admin::slips::invisible_in_tags;
use core_cib::schema::{Message, Schemas};
use core_types::text::{from_bytes, to_bytes, to_path};
use core_xml::{Document, Limits, ParseError};
use std::{borrow::Cow, path::Path};
use sys_cib::FileError;
use sys_xml::Folder;

/// The place of a document.
#[derive(Clone, Copy)]
pub enum Xml<'a> {
    /// A file; `-` is standard input.
    File(&'a str),
    /// The command line.
    Text(&'a str),
}

impl<'a> Xml<'a> {
    /// Returns the first place that is given.
    pub fn first(file: Option<&'a str>, text: Option<&'a str>, is_piped: bool) -> Option<Xml<'a>> {
        file.map(Xml::File).or(text.map(Xml::Text)).or(is_piped.then_some(Xml::File("-")))
    }

    /// Reads the document without its text, which a CIB does not have. An error names the place and the cause.
    pub fn read(self) -> Result<Document, String> {
        self.read_with_origin().map(|(document, _)| document)
    }

    /// Does the same, and keeps what the user has written.
    pub fn read_with_origin(self) -> Result<(Document, Origin), String> {
        let (place, parsed) = match self {
            Xml::File(path) => (if path == "-" { "STDIN" } else { path }, Origin::read(&to_path(path))),
            Xml::Text(text) => ("input string", Origin { file: None, content: to_bytes(text).into_owned() }.parse()),
        };
        let (mut document, origin) = parsed.map_err(|cause| format!("Couldn't parse input from {place}: {cause}"))?;
        document.strip_text(document.root());
        Ok((document, origin))
    }
}

/// What a document was read from. The default stands for a document without a text.
#[derive(Default)]
pub struct Origin {
    file: Option<String>,
    content: Vec<u8>,
}

impl Origin {
    /// Reads a file; `-` is standard input.
    pub fn read(path: &Path) -> Result<(Document, Origin), FileError> {
        let file = (path != Path::new("-")).then(|| path.display().to_string());
        Origin { file, content: sys_cib::read_content(path)? }.parse()
    }

    fn parse(self) -> Result<(Document, Origin), FileError> {
        let document = Document::parse_file(self.content.clone(), Limits::default());
        Ok((document.map_err(|error| self.add_hidden_cause(error))?, self))
    }

    /// Adds to an error what an editor may not show of its line.
    fn add_hidden_cause(&self, mut error: ParseError) -> ParseError {
        if let Some((_, character)) = invisible_in_tags(&self.text()).iter().find(|(line, _)| *line == error.line) {
            error.reason += &format!(". The line contains {character}");
        }
        error
    }

    /// Returns the text. In encodings such as UTF-16, no search finds anything in it.
    pub(crate) fn text(&self) -> Cow<'_, str> {
        from_bytes(&self.content)
    }

    /// Returns `FILE:LINE`, or `line LINE` without a file.
    pub(crate) fn place(&self, line: usize) -> String {
        self.file.as_ref().map_or_else(|| format!("line {line}"), |file| format!("{file}:{line}"))
    }

    /// Validates a CIB from this origin. The reasons of a failure name the file and the line, if the text has the same faults.
    /// It may not, after an upgrade or in an encoding such as UTF-16.
    pub fn validate(&self, cib: &Document, schemas: &Schemas<Folder>) -> Result<(), Vec<Message>> {
        let is_valid = schemas.is_valid(cib);
        let plain = schemas.take_messages();
        if is_valid {
            return Ok(());
        }
        let is_text_valid = schemas.is_text_valid(cib, "", &self.text());
        let mut located = schemas.take_messages();
        if is_text_valid || !located.iter().map(|fault| &fault.text).eq(plain.iter().map(|fault| &fault.text)) {
            return Err(plain);
        }
        located.iter_mut().filter_map(|fault| fault.place.as_mut()).for_each(|place| place.file.clone_from(&self.file));
        Err(located)
    }
}

//! XML that a user passes to a tool.

use core_types::text::{to_bytes, to_path};
use core_xml::{Document, Limits};

/// The place of a document.
#[derive(Clone, Copy)]
pub(crate) enum Xml<'a> {
    /// A file; `-` is standard input.
    File(&'a str),
    /// The command line.
    Text(&'a str),
}

impl<'a> Xml<'a> {
    /// Returns the first place that is given.
    pub(crate) fn first(file: Option<&'a str>, text: Option<&'a str>, is_piped: bool) -> Option<Xml<'a>> {
        file.map(Xml::File).or(text.map(Xml::Text)).or(is_piped.then_some(Xml::File("-")))
    }

    /// Reads the document without its text, which a CIB does not have. An error names the place and the cause.
    pub(crate) fn read(self) -> Result<Document, String> {
        let (place, parsed) = match self {
            Xml::File(path) => (if path == "-" { "STDIN" } else { path }, sys_cib::read_plain(&to_path(path))),
            Xml::Text(text) => (
                "input string",
                Document::parse_file(to_bytes(text).into_owned(), Limits::default()).map_err(Into::into),
            ),
        };
        let mut document = parsed.map_err(|cause| format!("Couldn't parse input from {place}: {cause}"))?;
        document.strip_text(document.root());
        Ok(document)
    }
}

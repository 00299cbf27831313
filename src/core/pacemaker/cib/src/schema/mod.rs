//! The CIB's schemas: the list of schemas, validation, and upgrades from one schema to the next.
//!
//! Replaces `lib/common/schemas.c` (2.1.5). This module makes the decisions. An [`Engine`] validates documents and runs
//! stylesheets. The caller passes the list of files to [`Catalogue::from_files`].
//!
//! Left to others: libxml2 and libxslt (sys/xml), logging (see [`Schemas::take_messages`]).

mod accept;
mod catalogue;
mod grammars;
mod message;
mod newer;
mod parts;
mod remembered;
mod schemas;
mod simplified;
mod update;
mod values;

pub use accept::{Acceptance, Refusal};
pub use catalogue::{Catalogue, NONE, Schema, Upgrade};
pub use message::{Line, MESSAGES_MAX, Message, Place, Severity, numbered};
pub use newer::files_in;
pub use schemas::Schemas;
pub use simplified::{simplified, simplified_for};
pub use update::{Update, UpgradeMode};

use core_xml::Document;

/// An engine that validates and transforms documents with the schemas and stylesheets of a folder.
pub trait Engine {
    /// Validates a document against a schema. No document is valid under a schema that is missing or broken.
    fn validate(&self, subject: Subject<'_>, schema: &str) -> Verdict;

    /// Returns the text of a file that belongs to a schema; `None` if it is missing.
    fn source(&self, schema: &str, file: &str) -> Option<String>;

    /// Transforms a document with a stylesheet. Returns `None` instead of a document if this fails.
    fn transform(&self, document: &Document, stylesheet: &str) -> (Option<Document>, Vec<Message>);
}

/// The document to validate.
#[derive(Clone, Copy, Debug)]
pub enum Subject<'a> {
    /// A tree. Messages contain no line numbers.
    Tree(&'a Document),
    /// The text of a file. Messages contain its name and line numbers.
    Text {
        /// Name of the file.
        name: &'a str,
        /// Content of the file.
        text: &'a str,
    },
}

/// The result of a validation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verdict {
    /// Whether the document is valid.
    pub valid: bool,
    /// Messages of the validator.
    pub messages: Vec<Message>,
}

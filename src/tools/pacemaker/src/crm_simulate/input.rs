//! Reads CIBs, and upgrades them to a schema that the scheduler knows.

use crate::base::Origin;
use core_cib::schema::{Acceptance, Refusal, Schemas};
use core_messages::exit;
use core_types::{Change, Release};
use core_xml::Document;
use pacemaker_client::{
    RequestError,
    cib::{Client, Section},
};
use std::{
    io,
    path::{Path, PathBuf},
};
use sys_cib::{FileError, selected_file};
use sys_xml::Folder;

/// Where the CIB comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// A file.
    File(PathBuf),
    /// Standard input.
    Pipe,
    /// The CIB manager, or what stands for it in the environment.
    Live,
}

/// Why a CIB cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum InputError {
    /// The file cannot be read, or is not XML.
    #[error("Could not read {0}: {1}")]
    File(String, FileError),
    /// The CIB manager did not send the CIB.
    #[error("CIB query failed: {0}")]
    Live(#[from] RequestError),
    /// The document is no CIB. Contains the name of its outermost element.
    #[error("The input is no CIB: it begins with the element {0}")]
    NoCib(String),
    /// The CIB's schema is too old, and the CIB cannot be upgraded.
    #[error("{0}")]
    Schema(#[from] Refusal),
    /// The CIB does not match the schema that it names. Contains the reasons.
    #[error("Invalid configuration{0}")]
    Invalid(String),
}

impl InputError {
    /// Returns the program's exit code.
    #[must_use]
    pub fn code(&self) -> u8 {
        match self {
            InputError::File(_, FileError::Io(_)) | InputError::Live(_) | InputError::NoCib(_) => exit::NO_INPUT,
            InputError::File(_, FileError::Xml(_)) => exit::DATA,
            InputError::Schema(_) | InputError::Invalid(_) => exit::CONFIGURATION,
        }
    }
}

/// Reads CIBs. Schemas are only read once.
#[derive(Debug)]
pub struct Reader {
    schemas: Schemas<Folder>,
    /// Whether a CIB must name its schema.
    needs_schema: bool,
}

impl Reader {
    /// Opens the schemas in a folder.
    ///
    /// # Errors
    /// The folder cannot be read.
    pub fn open(schemas: &Path) -> io::Result<Reader> {
        Ok(Reader { schemas: Folder::open(schemas)?, needs_schema: false })
    }

    /// Makes the reader refuse a CIB that names no schema, if the release does.
    #[must_use]
    pub fn for_release(self, release: Release) -> Reader {
        Reader { needs_schema: release.has(Change::SchemaIsRequired), ..self }
    }

    /// Reads a CIB from a source, upgrades it if its schema is old, and validates it.
    ///
    /// # Errors
    /// See [`InputError`].
    pub fn read(&self, source: &Source) -> Result<Document, InputError> {
        let (mut cib, origin) = match source {
            Source::File(path) => read_file(path)?,
            Source::Pipe => read_file(Path::new("-"))?,
            Source::Live => read_live()?,
        };
        if let Some(name) = cib.name(cib.root()).filter(|name| *name != "cib") {
            return Err(InputError::NoCib(name.to_owned()));
        }
        if self.needs_schema && cib.attribute(cib.root(), "validate-with").is_none() {
            return Err(InputError::Invalid("\nthe element cib needs the attribute validate-with".to_owned()));
        }
        cib.strip_text(cib.root());
        let cib = match self.schemas.accept(&cib)? {
            Acceptance::Upgraded(upgraded) => upgraded,
            Acceptance::AsItIs | Acceptance::Unchecked => cib,
        };
        self.schemas.take_messages();
        let reasons = |faults: Vec<_>| faults.iter().map(|fault| format!("\n{fault}")).collect::<Vec<_>>().concat();
        origin.validate(&cib, &self.schemas).map(|()| cib).map_err(|faults| InputError::Invalid(reasons(faults)))
    }
}

/// Reads an XML file, or standard input for `-`. The error names the source.
fn read_file(path: &Path) -> Result<(Document, Origin), InputError> {
    let name = if path == Path::new("-") { "standard input".to_owned() } else { path.display().to_string() };
    Origin::read(path).map_err(|error| InputError::File(name, error))
}

/// Returns the CIB that the environment selects: a shadow CIB, a file, or by default that of a running cluster.
fn read_live() -> Result<(Document, Origin), InputError> {
    if let Some(path) = selected_file(&mut Vec::new()).filter(pacemaker_client::settings::is_set) {
        return read_file(&path);
    }
    let cib = Client::from_environment("crm_simulate", drop).and_then(|mut client| client.query(Section::All));
    Ok((cib.map_err(RequestError::from)?, Origin::default()))
}

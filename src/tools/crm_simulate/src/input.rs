//! Reads CIBs, and upgrades them to a schema that the scheduler knows.

use crate::{Source, exit};
use core_schema::{Acceptance, Refusal, Schemas};
use core_types::paths;
use core_xml::{Document, Limits};
use std::{
    env, io,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};
use sys_cib::{FileError, read_plain, shadow_file};
use sys_pcmk_client::{QueryError, query_cib};
use sys_xml::Folder;

/// Why a CIB cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum InputError {
    /// The file cannot be read, or is not XML.
    #[error("Could not read {0}: {1}")]
    File(String, FileError),
    /// The CIB manager did not send the CIB.
    #[error("CIB query failed: {0}")]
    Live(#[from] QueryError),
    /// The CIB manager of another host did not send the CIB. Contains the reason.
    #[error("CIB query failed: {0}")]
    Remote(String),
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
            InputError::File(_, FileError::Io(_))
            | InputError::Live(_)
            | InputError::Remote(_)
            | InputError::NoCib(_) => exit::NO_INPUT,
            InputError::File(_, FileError::Xml(_)) => exit::DATA,
            InputError::Schema(_) | InputError::Invalid(_) => exit::CONFIGURATION,
        }
    }
}

/// Reads CIBs. Schemas are only read once.
#[derive(Debug)]
pub struct Reader {
    schemas: Schemas<Folder>,
}

impl Reader {
    /// Opens the schemas in a folder.
    ///
    /// # Errors
    /// The folder cannot be read.
    pub fn open(schemas: &Path) -> io::Result<Reader> {
        Ok(Reader { schemas: Folder::open(schemas)? })
    }

    /// Reads a CIB from a source, upgrades it if its schema is old, and validates it.
    ///
    /// # Errors
    /// See [`InputError`].
    pub fn read(&self, source: &Source) -> Result<Document, InputError> {
        let mut cib = match source {
            Source::File(path) => read_file(path)?,
            Source::Pipe => read_file(Path::new("-"))?,
            Source::Live => read_live()?,
        };
        if let Some(name) = cib.name(cib.root()).filter(|name| *name != "cib") {
            return Err(InputError::NoCib(name.to_owned()));
        }
        cib.strip_text(cib.root());
        let cib = match self.schemas.accept(&cib)? {
            Acceptance::Upgraded(upgraded) => upgraded,
            Acceptance::AsItIs | Acceptance::Unchecked => cib,
        };
        self.schemas.take_messages();
        if self.schemas.is_valid(&cib) {
            return Ok(cib);
        }
        let reasons = self.schemas.take_messages().into_iter().map(|message| format!("\n{message}"));
        Err(InputError::Invalid(reasons.collect()))
    }
}

/// Reads an XML file, or standard input for `-`. The error names the source.
fn read_file(path: &Path) -> Result<Document, InputError> {
    let name = if path == Path::new("-") { "standard input".to_owned() } else { path.display().to_string() };
    read_plain(path).map_err(|error| InputError::File(name, error))
}

/// Returns the file of the shadow CIB that the environment selects, if any. It stands in for the running cluster.
#[must_use]
pub fn active_shadow() -> Option<PathBuf> {
    let name = env::var_os("CIB_shadow").filter(|name| !name.is_empty())?;
    Some(shadow_file(&name, Path::new(paths::CIB), &mut Vec::new()))
}

/// Returns the CIB that the environment selects: a shadow CIB, a file, or by default that of the running cluster (`cib_new()`).
fn read_live() -> Result<Document, InputError> {
    if let Some(path) = active_shadow() {
        return read_file(&path);
    }
    match env::var_os("CIB_file") {
        Some(path) => read_file(&PathBuf::from(path)),
        None if env::var_os("CIB_port").is_some() => read_remote(),
        None => Ok(query_cib("crm_simulate")?),
    }
}

/// Returns the CIB of another host. `cibadmin` logs in there as the environment says, and may ask for the password.
fn read_remote() -> Result<Document, InputError> {
    let query = Command::new("cibadmin").arg("--query").stdin(Stdio::inherit()).stderr(Stdio::inherit()).output();
    let output = query.map_err(|error| InputError::Remote(format!("cibadmin: {error}")))?;
    if !output.status.success() {
        return Err(InputError::Remote(format!("cibadmin ended with {}", output.status)));
    }
    Document::parse_file(output.stdout, Limits::default())
        .map_err(|error| InputError::Remote(format!("cibadmin: {error}")))
}

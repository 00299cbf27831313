//! The CIB that the environment selects: a shadow CIB, a file, another host's, or by default this host's.

use crate::base::{Explain, Failure, Outcome, Output};
use core_cib::attribute::Store;
use core_messages::{
    cib::{CibError, Command},
    exit,
    results::Code,
};
use core_schema::Schemas;
use core_types::Release;
use core_xml::Document;
use std::{io::ErrorKind, path::Path};
use sys_cib::{CibFile, FileError};
use sys_pcmk_client::{CibManager, RequestError};
use sys_xml::Folder;

/// An open CIB.
pub(crate) enum Cib {
    Live(CibManager),
    File(Box<CibFile>, Box<Schemas<Folder>>),
}

impl Cib {
    /// Does the work of the tool `name` with the CIB. A file changes only if all of it succeeds.
    pub(crate) fn with(
        name: &str,
        output: &mut Output,
        release: Release,
        work: impl FnOnce(&mut Cib, &mut Output) -> Outcome,
    ) -> Outcome {
        let opened = match sys_cib::selected_file(&mut Vec::new()) {
            Some(path) => open_file(&path, release),
            None => CibManager::connect(name, output.log()).map(Cib::Live),
        };
        let mut cib = opened.or_fail("Could not connect to the CIB")?;
        let outcome = work(&mut cib, output);
        let Cib::File(file, schemas) = cib else { return outcome };
        outcome.inspect_err(|_| schemas.take_messages().iter().for_each(|message| output.error(message)))?;
        let saved = file.save(release, &mut Vec::new()).map(drop);
        saved
            .map_err(|error| Failure::new(exit::IO, format_args!("Could not write {}: {error}", file.path().display())))
    }

    /// Returns whether this is the CIB of a running cluster.
    pub(crate) fn is_live(&self) -> bool {
        matches!(self, Cib::Live(_))
    }
}

impl Store for Cib {
    fn perform(&mut self, command: Command) -> Result<Option<Document>, Code> {
        let command = Command { user: sys_os::variable("CIB_user"), ..command };
        match self {
            Cib::Live(manager) => manager.perform(&command).map_err(|error| error.code),
            Cib::File(file, schemas) => match file.perform(&command, &**schemas, |_| ()) {
                Ok(sys_cib::Outcome::Found(found)) => Ok(Some(found)),
                Ok(sys_cib::Outcome::Changed(_)) => Ok(None),
                Err(failure) => Err(failure.error.into()),
            },
        }
    }
}

/// Reads and validates a file. An error names the file and the cause.
fn open_file(path: &Path, release: Release) -> Result<Cib, RequestError> {
    let refuse = |error: CibError, cause: String| {
        RequestError::because(Code::from(error), format!("{}: {cause}", path.display()))
    };
    let document = CibFile::read(path).map_err(|error| match &error {
        FileError::Io(cause) if cause.kind() == ErrorKind::NotFound => refuse(CibError::NotFound, error.to_string()),
        _ => refuse(CibError::Schema, error.to_string()),
    })?;
    let folder = sys_xml::schema_folder();
    let schemas = Folder::open(&folder).unwrap_or_else(|_| Folder::empty(&folder)).for_release(release);
    let file = CibFile::new(path, document);
    if file.cib().lacks_schema(release) {
        return Err(refuse(CibError::Schema, "the element cib needs the attribute validate-with".to_owned()));
    }
    let is_valid = schemas.is_valid(file.cib().document());
    let reasons: Vec<String> = schemas.take_messages().iter().map(ToString::to_string).collect();
    if is_valid {
        Ok(Cib::File(Box::new(file), Box::new(schemas)))
    } else {
        Err(refuse(CibError::Schema, reasons.join("\n")))
    }
}

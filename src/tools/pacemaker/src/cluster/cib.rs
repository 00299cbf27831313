//! The CIB that the environment selects: a shadow CIB, a file, another host's, or by default this host's.

use crate::base::{Explain, Failure, Origin, Outcome, Output};
use core_cib::attribute::Store;
use core_messages::{
    cib::{CallOptions, CibError, Command, Operation},
    exit,
    results::Code,
};
use core_schema::{Acceptance, Schemas};
use core_status::{Input, Status};
use core_types::{Change, Release};
use core_xml::Document;
use std::{
    io::ErrorKind,
    path::{Path, PathBuf},
};
use sys_cib::{CibFile, FileError};
use sys_pacemaker_client::{CibManager, Log, RequestError};
use sys_xml::Folder;

/// What a failure to open the CIB begins with.
pub(crate) const NO_CIB: &str = "Could not connect to the CIB";
/// The reason why a command needs `--force`, if it has no better one.
pub(crate) const DANGEROUS: &str = "The supplied command is considered dangerous.";

/// An open CIB.
pub(crate) enum Cib {
    Live(CibManager),
    File(Box<CibFile>, Box<Schemas<Folder>>),
}

/// Returns the file that the environment selects in place of a cluster.
pub(crate) fn selected_file() -> Option<PathBuf> {
    sys_cib::selected_file(&mut Vec::new()).filter(sys_pacemaker_client::settings::is_set)
}

impl Cib {
    /// Opens a file, or else connects to the cluster as the tool `name`.
    pub(crate) fn open(file: Option<PathBuf>, name: &str, log: Log, release: Release) -> Result<Cib, RequestError> {
        file.map_or_else(|| CibManager::connect(name, log).map(Cib::Live), |path| open_file(&path, release))
    }

    /// Does the work of the tool `name` with the CIB. A file changes only if all of it succeeds.
    pub(crate) fn with(
        name: &str,
        output: &mut Output,
        release: Release,
        work: impl FnOnce(&mut Cib, &mut Output) -> Outcome,
    ) -> Outcome {
        let mut cib = Cib::open(selected_file(), name, output.log(), release).or_fail(NO_CIB)?;
        let outcome = work(&mut cib, output);
        if let (Err(_), Cib::File(_, schemas)) = (&outcome, &cib) {
            schemas.take_messages().iter().for_each(|message| output.error(message));
        }
        outcome.and_then(|()| cib.save(release))
    }

    /// Writes a file if it has changed.
    pub(crate) fn save(self, release: Release) -> Outcome {
        let Cib::File(file, _) = self else { return Ok(()) };
        let saved = file.save(release, &mut Vec::new()).map(drop);
        saved
            .map_err(|error| Failure::new(exit::IO, format_args!("Could not write {}: {error}", file.path().display())))
    }

    /// Returns whether this is the CIB of a running cluster.
    pub(crate) fn is_live(&self) -> bool {
        matches!(self, Cib::Live(_))
    }

    /// Returns whether this host's daemons belong to this CIB.
    pub(crate) fn is_local(&self) -> bool {
        matches!(self, Cib::Live(manager) if manager.is_local())
    }

    /// Carries out a request. Returns the reason if it fails, and its output, which a refusal may have, too.
    pub(crate) fn call(&mut self, mut command: Command) -> (Option<Code>, Option<Document>) {
        command.user = command.user.or_else(|| sys_os::variable("CIB_user"));
        match self {
            Cib::Live(manager) => manager.call(&command).unwrap_or_else(|error| (Some(error.code), None)),
            Cib::File(file, schemas) => match file.perform(&command, &**schemas, |_| ()) {
                Ok(sys_cib::Outcome::Found(found)) => (None, Some(found)),
                Ok(sys_cib::Outcome::Changed(_)) => (None, None),
                Err(failure) => (Some(failure.error.into()), failure.rejected.or(failure.answer).map(|output| *output)),
            },
        }
    }

    /// Returns a section, what an XPath finds, or by default everything.
    pub(crate) fn query(&mut self, part: Option<&str>) -> Result<Document, Code> {
        let mut options = CallOptions::SYNC_CALL | CallOptions::SCOPE_LOCAL;
        options.set(CallOptions::XPATH, part.is_some_and(|part| part.starts_with('/')));
        let found =
            self.perform(Command { section: part.map(str::to_owned), ..Command::new(Operation::Query, options) })?;
        found.ok_or(CibError::NoMessage.into())
    }

    /// Changes a section with data.
    pub(crate) fn change(&mut self, operation: Operation, section: &str, data: Document) -> Result<(), Code> {
        let command = Command::new(operation, CallOptions::SYNC_CALL);
        self.perform(Command { section: Some(section.to_owned()), data: Some(data), ..command }).map(drop)
    }

    /// Returns everything, and ends the connection. A file's content is not copied for that.
    pub(crate) fn into_whole(mut self) -> Result<Document, Code> {
        match self {
            Cib::File(file, _) if sys_os::variable("CIB_user").is_none() => Ok(file.into_cib().into_document()),
            _ => self.query(None),
        }
    }
}

impl Store for Cib {
    fn perform(&mut self, command: Command) -> Result<Option<Document>, Code> {
        let (refusal, output) = self.call(command);
        refusal.map_or(Ok(output), Err)
    }
}

/// Returns the whole CIB that the environment selects. The reason of a failure begins with `label`.
pub(crate) fn read(name: &str, label: &str, output: &Output, release: Release) -> Outcome<Document> {
    let whole = Cib::open(selected_file(), name, output.log(), release).and_then(|cib| Ok(cib.into_whole()?));
    whole.or_fail(label).map_err(|failure| {
        if release.has(Change::UnreadCibHasItsCause) { failure } else { Failure { code: exit::NO_INPUT, ..failure } }
    })
}

/// Returns the host's schemas. Each one is read when it is needed.
pub(crate) fn schemas(release: Release) -> Schemas<Folder> {
    Folder::of_host(drop).for_release(release)
}

/// Returns a CIB without nodes and resources, by default for the newest schema.
pub(crate) fn empty(schema: Option<&str>, epoch: i32, release: Release) -> Document {
    core_cib::Cib::empty(schema.unwrap_or(schemas(release).catalogue().latest_name()), epoch, release).into_document()
}

/// Reads the cluster's current state from a CIB, which is upgraded if its schema is old.
pub(crate) fn status_of(cib: Document, release: Release) -> Outcome<Status> {
    let cib = match schemas(release).accept(&cib).map_err(|refusal| Failure::new(exit::CONFIGURATION, refusal))? {
        Acceptance::Upgraded(upgraded) => upgraded,
        Acceptance::AsItIs | Acceptance::Unchecked => cib,
    };
    Ok(Status::read(Input::new(cib, sys_cib::now(), release)))
}

/// Returns the word before the errors of `cibadmin` or `crm_shadow`.
pub(crate) fn error_prefix(name: &'static str, release: Release) -> &'static str {
    if release.has(Change::CibToolsNameThemselves) { name } else { "" }
}

/// Returns the sentence that demands `--force`.
pub(crate) fn force_hint(victim: &str) -> String {
    format!("To prevent accidental destruction of the {victim}, the --force flag is required in order to proceed.")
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
    let schemas = schemas(release);
    let file = CibFile::new(path, document);
    if file.cib().lacks_schema(release) {
        return Err(refuse(CibError::Schema, "the element cib needs the attribute validate-with".to_owned()));
    }
    if Origin::default().validate(file.cib().document(), &schemas).is_ok() {
        return Ok(Cib::File(Box::new(file), Box::new(schemas)));
    }
    // a pipe cannot be read again
    let origin =
        path.is_file().then(|| Origin::read(path).ok()).flatten().map(|(_, origin)| origin).unwrap_or_default();
    let faults = origin.validate(file.cib().document(), &schemas).err().unwrap_or_default();
    Err(refuse(CibError::Schema, faults.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")))
}

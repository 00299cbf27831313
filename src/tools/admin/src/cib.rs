//! The CIB that the environment selects: a shadow CIB, a file, another host's, or by default this host's.

use crate::input::Origin;
use core_admin::store;
use core_cib::Checks;
use core_cib::attribute::Store;
use core_cib::schema::Schemas;
use core_messages::{
    cib::{CallOptions, CibError, Command, Operation},
    results::Code,
};
use core_types::{Change, Release};
use core_xml::Document;
use pacemaker_client::{
    Error, Log, RequestError,
    cib::{self, Client},
};
use std::{
    io::ErrorKind,
    path::{Path, PathBuf},
};
use sys_cib::{CibFile, FileError};
use sys_xml::Folder;

pub use cluster_client::shared::cib::{schemas, status_of, upgrade};

/// What a failure to open the CIB begins with.
pub const NO_CIB: &str = "Could not connect to the CIB";

/// Maximum number of attempts of a change that others keep overtaking.
const ATTEMPTS_MAX: usize = 100;

/// An open CIB.
pub enum Cib {
    /// That of a running cluster.
    Live(Box<Client>),
    /// A file, and the schemas that its changes must fit.
    File(Box<CibFile>, Box<Schemas<Folder>>),
}

/// Returns the file that the environment selects in place of a cluster.
pub fn selected_file() -> Option<PathBuf> {
    sys_cib::selected_file(&mut Vec::new()).filter(pacemaker_client::settings::is_set)
}

impl Cib {
    /// Opens a file, or else connects to the cluster as the tool `name`.
    pub fn open(file: Option<PathBuf>, name: &str, log: Log, release: Release) -> Result<Cib, RequestError> {
        match file {
            Some(path) => open_file(&path, release),
            None => Ok(Cib::Live(Box::new(Client::from_environment(name, log)?))),
        }
    }

    /// Writes a file if it has changed. An error names the file and the cause.
    pub fn save(self, release: Release) -> Result<(), String> {
        let Cib::File(file, _) = self else { return Ok(()) };
        let saved = file.save(release, &mut Vec::new()).map(drop);
        saved.map_err(|error| format!("Could not write {}: {error}", file.path().display()))
    }

    /// Returns whether this is the CIB of a running cluster.
    pub fn is_live(&self) -> bool {
        matches!(self, Cib::Live(_))
    }

    /// Returns whether this host's daemons belong to this CIB.
    pub fn is_local(&self) -> bool {
        matches!(self, Cib::Live(manager) if manager.is_local())
    }

    /// Carries out a request. Returns the reason if it fails, and its output, which a refusal may have, too.
    pub fn call(&mut self, mut command: Command) -> (Option<Code>, Option<Document>) {
        command.user = command.user.or_else(|| sys_os::variable("CIB_user"));
        let (refusal, output) = match self {
            Cib::Live(manager) => match manager.call(command) {
                Ok(reply) => (reply.check().err().map(|error| RequestError::from(error).code), reply.output()),
                Err(cib::Error::Connection(Error::TimedOut)) if !manager.is_local() => {
                    (Some(CibError::TimedOut.into()), None)
                }
                Err(error) => (Some(RequestError::from(error).code), None),
            },
            Cib::File(file, schemas) => match file.perform(&command, &**schemas, |_| ()) {
                Ok(sys_cib::Outcome::Found(found)) => (None, Some(found)),
                Ok(sys_cib::Outcome::Changed(_)) => (None, None),
                Err(failure) => (Some(failure.error.into()), failure.rejected.or(failure.answer).map(|output| *output)),
            },
        };

        // The code only says "Invalid argument", and most callers drop the output.
        if let Some(reason) = refusal.and(output.as_ref()).and_then(core_cib::refusal_reason) {
            sys_os::print_error(format_args!("Refused: {reason}\n"));
            return (refusal, None);
        }
        (refusal, output)
    }

    /// Returns a section, what an XPath finds, or by default everything.
    pub fn query(&mut self, part: Option<&str>) -> Result<Document, Code> {
        store::query(self, part)
    }

    /// Changes a section with data.
    pub fn change(&mut self, operation: Operation, section: &str, data: Document) -> Result<(), Code> {
        store::change(self, operation, section, data)
    }

    /// Removes an attribute from a resource's own element. No request does just that, so this sends a patch for the epoch that it
    /// has read, and starts again if the configuration has changed meanwhile.
    pub fn remove_resource_attribute(&mut self, id: &str, name: &str, release: Release) -> Result<(), Code> {
        repeat_after(CibError::OldData, || {
            let old = self.query(None)?;
            let mut new = old.clone();
            let section = core_cib::find_section(&new, Some("resources")).ok_or(CibError::NotFound)?;
            let resource =
                new.walk(section).nodes().find(|node| new.id(*node) == Some(id)).ok_or(CibError::NotFound)?;
            new.remove_attribute(resource, name);
            let Some(mut patch) = core_cib::difference(&old, new, Checks::None, release) else { return Ok(()) };

            // Without `num_updates`, changes of the status are no conflict. But upstream's later releases refuse such a patch.
            let count = if release.has(Change::PatchVersionsAreStrict) { 3 } else { 2 };
            let parts = ["admin_epoch", "epoch", "num_updates"].into_iter().take(count);
            let source = parts.filter_map(|name| Some((name, old.attribute(old.root(), name)?)));
            let version = patch.append_element(patch.root(), "version");
            patch.append_element_with(version, "source", source);
            let command = Command::new(Operation::ApplyPatch, CallOptions::SYNC_CALL);
            self.perform(Command { data: Some(patch), ..command }).map(drop)
        })
    }

    /// Removes a resource whose element has the name `kind`. Succeeds if there is none.
    pub fn delete_resource(&mut self, kind: &str, id: &str) -> Result<(), Code> {
        self.change(Operation::Delete, "resources", core_admin::element(kind, &[("id", id)]))
    }

    /// Returns everything, and ends the connection. A file's content is not copied for that.
    pub fn into_whole(mut self) -> Result<Document, Code> {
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

/// Runs a conditional change again while it fails with `conflict`, at most [`ATTEMPTS_MAX`] times.
pub(crate) fn repeat_after(conflict: CibError, mut change: impl FnMut() -> Result<(), Code>) -> Result<(), Code> {
    let mut results = (0..ATTEMPTS_MAX).map(|_| change());
    results.find(|result| !result.is_err_and(|code| code == conflict)).unwrap_or(Err(conflict.into()))
}

/// Returns a CIB without nodes and resources, by default for the newest schema.
pub fn empty(schema: Option<&str>, epoch: i32, release: Release) -> Document {
    core_cib::Cib::empty(schema.unwrap_or(schemas(release).catalogue().latest_name()), epoch, release).into_document()
}

/// Reads and validates a file. An error names the file and the cause.
fn open_file(path: &Path, release: Release) -> Result<Cib, RequestError> {
    let refuse = |error: CibError, cause: String| {
        RequestError::because(Code::from(error), format!("{}: {cause}", path.display()))
    };
    let (document, original) = CibFile::read(path).map_err(|error| match &error {
        FileError::Io(cause) if cause.kind() == ErrorKind::NotFound => refuse(CibError::NotFound, error.to_string()),
        _ => refuse(CibError::Schema, error.to_string()),
    })?;
    let schemas = schemas(release);
    let mut file = CibFile::new(path, document, original);
    if file.cib().lacks_schema(release) {
        return Err(refuse(CibError::Schema, "the element cib needs the attribute validate-with".to_owned()));
    }
    let is_valid = file.validate(&schemas);
    // The reasons for a refusal are collected below, with their line numbers.
    schemas.take_messages();
    if is_valid {
        return Ok(Cib::File(Box::new(file), Box::new(schemas)));
    }
    // a pipe cannot be read again
    let origin = path.is_file().then(|| Origin::read(path).ok()).flatten().map_or_default(|(_, origin)| origin);
    let faults = origin.validate(file.cib().document(), &schemas).err().unwrap_or_default();
    Err(refuse(CibError::Schema, faults.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")))
}

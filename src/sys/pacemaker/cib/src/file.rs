//! Answers requests from a CIB in a file, without a CIB manager. The file is read once, and written only after a change.

use crate::{
    clock::now,
    plain::{FileError, read_content, write_plain},
    write::{Failed, Owner, write},
};
use core_cib::{
    Access, Answer, CallOptions, Cib, CibError, Failure, Operation, Options, Origin, Request, Schemas, Versioning,
    part_of, stored,
};
use core_messages::{DAEMON_USER, cib::Command};
use core_types::{LogLine, Release, paths};
use core_xml::{Document, Escapes, Limits};
use nix::{
    fcntl::{FcntlArg, fcntl},
    libc,
    unistd::{User, geteuid},
};
use std::{
    fs::File,
    hash::{DefaultHasher, Hasher},
    io,
    path::{Path, PathBuf},
};

/// The name of the cluster's own file, which has a digest and backups.
const CLUSTER_FILE: &str = "cib.xml";

/// A CIB from a file.
#[derive(Clone, Debug)]
pub struct CibFile {
    path: PathBuf,
    cib: Cib,
    original: Fingerprint,
    is_changed: bool,
}

/// A checksum of what a file held when it was read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fingerprint(u64);

impl Fingerprint {
    fn of(content: &[u8]) -> Fingerprint {
        let mut hasher = DefaultHasher::new();
        hasher.write(content);
        Fingerprint(hasher.finish())
    }
}

/// What a request has done.
#[derive(Debug)]
pub enum Outcome {
    /// A query has found this.
    Found(Document),
    /// A change has succeeded. It has a patchset if the CIB is different now.
    Changed(Option<Document>),
}

/// The reason why a CIB was not written.
#[derive(Debug, thiserror::Error)]
pub enum SaveError {
    /// The file can't be written.
    #[error("{0}")]
    Io(#[from] io::Error),
    /// Writing would undo another program's change.
    #[error("another program has changed it meanwhile; repeat the command")]
    Overtaken,
    /// This user may not write the cluster's own file.
    #[error("Must be root or {DAEMON_USER} to modify live CIB")]
    Unprivileged,
    /// The cluster's own file can't be replaced.
    #[error("{}", core_messages::results::describe(.0.code()))]
    Cluster(Failed),
}

impl CibFile {
    /// Reads a file, and adds a missing status section.
    ///
    /// # Errors
    /// See [`FileError`].
    pub fn read(path: &Path) -> Result<(Document, Fingerprint), FileError> {
        let content = read_content(path)?;
        let fingerprint = Fingerprint::of(&content);
        let mut document = Document::parse_file(content, Limits::default())?;
        if document.child(document.root(), Some("status")).is_none() {
            document.append_element(document.root(), "status");
        }
        Ok((document, fingerprint))
    }

    /// Takes what [`CibFile::read`] has returned, which the caller must validate.
    #[must_use]
    pub fn new(path: &Path, document: Document, original: Fingerprint) -> CibFile {
        CibFile { path: path.to_owned(), cib: Cib::with_any_root(document), original, is_changed: false }
    }

    /// Returns whether the CIB matches its schema. See [`Cib::validate`].
    pub fn validate(&mut self, schemas: &dyn Schemas) -> bool {
        self.cib.validate(schemas)
    }

    /// Returns the file's path.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the CIB with all changes so far.
    #[must_use]
    pub fn cib(&self) -> &Cib {
        &self.cib
    }

    /// Returns the CIB, and leaves the file as it is.
    #[must_use]
    pub fn into_cib(self) -> Cib {
        self.cib
    }

    /// Returns a request's operation, or `None` if it is unknown or needs a CIB manager.
    #[must_use]
    pub fn operation_of(command: &Command) -> Option<Operation> {
        Operation::named(&command.operation.to_ascii_lowercase()).filter(|operation| {
            operation.is_transactional() || matches!(operation, Operation::Query | Operation::CommitTransaction)
        })
    }

    /// Carries out a request in memory, within its user's access rules. After a change, `trace` gets these rules with their
    /// decisions.
    ///
    /// # Errors
    /// See [`Failure`].
    pub fn perform(
        &mut self,
        command: &Command,
        schemas: &dyn Schemas,
        trace: impl FnOnce(Option<&Access>),
    ) -> Result<Outcome, Failure> {
        let operation = CibFile::operation_of(command).ok_or(CibError::Unsupported)?;
        if operation == Operation::Query {
            return Ok(Outcome::Found(self.find(command, schemas.release())?));
        }
        let access = command.user.as_deref().and_then(|user| self.access(user));
        let section = command.section.as_deref();
        let request = Request {
            operation,
            section,
            options: command.options
                | CallOptions::NO_MTIME
                | CallOptions::INHIBIT_BROADCAST
                | CallOptions::SCOPE_LOCAL,
            data: command.data.as_ref().and_then(|data| Some((data, part_of(data, data.root(), section)?))),
            digest: None,
            origin: Origin::default(),
            access: access.as_ref(),
            newest_schema: None,
        };
        self.cib.admit(&request, schemas.release())?;
        let change = match operation {
            Operation::CommitTransaction => {
                let result = self.try_transaction(command.data.as_ref().ok_or(CibError::Invalid)?, schemas)?;
                self.cib.apply_result(result.document(), &request, Versioning::Managed, schemas)
            }
            _ => self.cib.change(&request, Versioning::Managed, schemas),
        };
        trace(access.as_ref());
        self.is_changed |= change.is_ok();
        Ok(Outcome::Changed(change?.patch))
    }

    /// Returns the CIB after all requests of a transaction, or the first error. Leaves this CIB as it is.
    fn try_transaction(&self, transaction: &Document, schemas: &dyn Schemas) -> Result<Cib, CibError> {
        let mut copy = self.clone();
        for command in Command::all_in(transaction) {
            if !CibFile::operation_of(&command).is_some_and(Operation::is_transactional) {
                return Err(CibError::Unsupported);
            }
            copy.perform(&command, schemas, |_| {}).map_err(|failure| failure.error)?;
        }
        Ok(copy.cib)
    }

    /// Returns a user's access rules, or `None` if none apply.
    fn access(&self, user: &str) -> Option<Access> {
        let cib = self.cib.document();
        let applies = Access::is_needed_by(user) && Options::of(cib, &now()).access_rules;
        applies.then(|| Access::of(cib, user, &|group| sys_os::is_listed_in_group(user, group)))
    }

    /// Returns a copy of the queried part, as far as the access rules allow.
    ///
    /// # Errors
    /// See [`Failure`].
    pub fn find(&self, command: &Command, release: Release) -> Result<Document, Failure> {
        let access = command.user.as_deref().and_then(|user| self.access(user));
        let readable = access.map(|access| self.cib.readable_by(&access)?.ok_or(CibError::Denied)).transpose()?;
        let cib = readable.as_ref().unwrap_or(&self.cib);
        let section = command.section.as_deref().filter(|section| !section.eq_ignore_ascii_case("all"));
        Ok(match cib.query(section, command.options, release)? {
            Answer::Element(element) => cib.document().extract(element),
            Answer::Made(made) => made,
        })
    }

    /// Locks the file against other writers, and fails if it no longer holds what was read. Returns `None` for what is no regular
    /// file that this user can write.
    fn lock_if_unchanged(&self) -> Result<Option<File>, SaveError> {
        if !self.path.is_file() {
            return Ok(None);
        }
        let Ok(file) = File::options().write(true).open(&self.path) else { return Ok(None) };

        // Not flock(2): a script may hold that lock around this very program.
        let (l_type, l_whence) = (libc::F_WRLCK as libc::c_short, libc::SEEK_SET as libc::c_short);
        let whole = libc::flock { l_type, l_whence, l_start: 0, l_len: 0, l_pid: 0 };
        let _ignored = fcntl(&file, FcntlArg::F_OFD_SETLKW(&whole)); // some file systems have no locks

        if Fingerprint::of(&read_content(&self.path)?) != self.original {
            return Err(SaveError::Overtaken);
        }
        Ok(Some(file))
    }

    /// Writes the CIB if it has changed, and returns whether it has. Adds details to `lines`.
    ///
    /// # Errors
    /// See [`SaveError`].
    pub fn save(&self, release: Release, lines: &mut Vec<LogLine>) -> Result<bool, SaveError> {
        if !self.is_changed {
            return Ok(false);
        }
        let _lock = self.lock_if_unchanged()?;

        let folder = Path::new(paths::CIB);
        let cluster_file = folder.join(CLUSTER_FILE).canonicalize();
        if !cluster_file.is_ok_and(|file| self.path.canonicalize().is_ok_and(|path| path == file)) {
            write_plain(&self.path, self.cib.document())?;
            return Ok(true);
        }
        let daemon = User::from_name(DAEMON_USER).ok().flatten();
        let daemon = daemon.ok_or_else(|| io::Error::other(format!("there is no user {DAEMON_USER}")))?;
        let owner = match geteuid() {
            user if user.is_root() => Some(Owner { user: daemon.uid.as_raw(), group: daemon.gid.as_raw() }),
            user if user == daemon.uid => None,
            _ => return Err(SaveError::Unprivileged),
        };
        let stored = stored::store(&self.cib, &sys_os::local_time().text(), Escapes::of_release(release));
        write((folder, CLUSTER_FILE), &stored, owner, &mut None, lines).map_err(SaveError::Cluster)?;
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_another_program_has_changed_is_not_overwritten() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), "<cib epoch='1'/>").unwrap();
        let [first, second] = [(); 2].map(|()| {
            let (document, original) = CibFile::read(file.path()).unwrap();
            CibFile { is_changed: true, ..CibFile::new(file.path(), document, original) }
        });

        assert!(matches!(first.save(Release::OLDEST, &mut Vec::new()), Ok(true)));
        assert!(matches!(second.save(Release::OLDEST, &mut Vec::new()), Err(SaveError::Overtaken)));
    }
}

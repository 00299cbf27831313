//! Selects the CIB that a node starts with: `cib.xml`, its newest valid backup, or an empty CIB.
//!
//! What must hold:
//! - The node starts with the newest configuration that is known to be intact.
//! - An unusable `cib.xml` is never overwritten: it may be the only copy of an administrator's changes.
//! - The log shows each file that was tried, in the lines that administrators know from the reference.
//!
//! The daemon reads the files and archives unusable ones.

use core_cib::stored::{self, LIVE, LoadError};
use core_cib::{Cib, CibError};
use core_types::{Level, Release};
use core_xml::Document;
use std::path::Path;

/// A folder of CIB files. Errors are logged by its functions.
pub trait Folder {
    /// Returns the folder's path, for the log.
    fn path(&self) -> &Path;
    /// Reads a CIB file and compares it with its digest. Returns `None` if it cannot be read.
    fn read(&mut self, name: &str) -> Option<Result<Document, LoadError>>;
    /// Returns the names of all files with the times of their last change.
    fn list(&self) -> Vec<((i64, i64), String)>;
    /// Returns the content of `cib.last`; `None` if it cannot be read.
    fn read_counter(&self) -> Option<String>;
    /// Renames `cib.xml` and its digest, so that they are not overwritten. Returns whether this succeeded.
    fn archive(&mut self) -> bool;
    /// Logs a line under the name of the reference's function.
    fn log(&mut self, level: Level, function: &'static str, text: String);
}

/// Selects the CIB that a node starts with. An empty CIB gets the schema name `latest`.
///
/// # Errors
/// [`CibError::Invalid`] if the selected file is not a CIB.
pub fn select_cib(
    folder: &mut impl Folder,
    discard_status: bool,
    latest: &str,
    release: Release,
) -> Result<Cib, CibError> {
    let mut search = Search { folder };
    let found = search.read(Source::Live).or_else(|| search.read_newest_backup());
    let mut document = found.unwrap_or_else(|| {
        search.report(Finding::NothingUsable);
        Cib::empty(latest, 0, release).into_document()
    });
    if prepare_for_start(&mut document, discard_status) {
        search.report(Finding::NoAdminEpoch);
    }
    Cib::new(document).inspect_err(|_| search.report(Finding::NoCib))
}

/// A file that may have the CIB.
#[derive(Clone, Copy)]
enum Source<'a> {
    Live,
    Backup(&'a str),
}

impl<'a> Source<'a> {
    fn name(self) -> &'a str {
        match self {
            Source::Live => LIVE,
            Source::Backup(name) => name,
        }
    }
}

/// The search for a usable file.
struct Search<'a, F> {
    folder: &'a mut F,
}

impl<F: Folder> Search<'_, F> {
    /// Returns the content of a file if it is usable. Moves an unusable `cib.xml` out of the way.
    fn read(&mut self, source: Source<'_>) -> Option<Document> {
        self.report(Finding::Trying(source));
        match (self.folder.read(source.name()), source) {
            (Some(Ok(document)), Source::Live) => return Some(document),
            (Some(Ok(document)), Source::Backup(name)) => {
                self.report(Finding::UsableBackup(name));
                return Some(document);
            }
            (Some(Err(reason)), Source::Live) => self.protect_live_file(reason),
            (None, Source::Live) => {}
            (_, Source::Backup(_)) => self.report(Finding::Unusable(source)),
        }
        None
    }

    /// Archives an unusable `cib.xml`. If that fails, each write tries it again, and none replaces the file.
    fn protect_live_file(&mut self, reason: LoadError) {
        self.report(Finding::Unusable(Source::Live));
        if !self.folder.archive() {
            self.report(Finding::NotArchived(reason));
        }
    }

    /// Returns the newest usable backup, or `None` if there is none.
    fn read_newest_backup(&mut self) -> Option<Document> {
        self.report(Finding::NoLiveFile);
        list_backups(self.folder).iter().find_map(|name| self.read(Source::Backup(name)))
    }

    fn report(&mut self, finding: Finding<'_>) {
        let function = finding.function();
        let (level, line) = finding.into_line(self.folder.path());
        self.folder.log(level, function, line);
    }
}

/// What the search logs.
enum Finding<'a> {
    Trying(Source<'a>),
    Unusable(Source<'a>),
    NotArchived(LoadError),
    NoLiveFile,
    UsableBackup(&'a str),
    NothingUsable,
    NoAdminEpoch,
    NoCib,
}

impl Finding<'_> {
    /// Returns the function's name that the log has before the finding.
    fn function(&self) -> &'static str {
        match self {
            Finding::Trying(Source::Live) | Finding::Unusable(Source::Live) => "retrieveCib",
            Finding::NotArchived(_) => "cib_rename",
            _ => "readCibXmlFile",
        }
    }

    /// Returns the level and the line for the log.
    fn into_line(self, folder: &Path) -> (Level, String) {
        let path = |name: &str| folder.join(name).display().to_string();
        match self {
            Finding::Trying(source) => (Level::Info, format!("Checking {0} against {0}.sig", path(source.name()))),
            Finding::Unusable(source) => {
                (Level::Warning, format!("Skipping {}, which is not usable", path(source.name())))
            }
            Finding::NotArchived(reason) => {
                (Level::Error, format!("The CIB cannot be saved yet: {} {reason}", path(LIVE)))
            }
            Finding::NoLiveFile => (Level::Warning, format!("Looking for a backup of the CIB in {}", folder.display())),
            Finding::UsableBackup(name) => (Level::Notice, format!("Starting from the backup {}", path(name))),
            Finding::NothingUsable => {
                (Level::Warning, "Starting with an empty CIB, because no file is usable".to_owned())
            }
            Finding::NoAdminEpoch => {
                let advice = "another node's CIB may replace it; check it with crm_verify";
                (Level::Warning, format!("The CIB has no admin_epoch, which counts as 0: {advice}"))
            }
            Finding::NoCib => (Level::Error, format!("Invalid CIB in {}: the root element is not <cib>", path(LIVE))),
        }
    }
}

/// Returns the names of the backups, newest first. The clock may have been set back, so numbered backups are in the order
/// of their numbers. Other files have the places that their times give them.
fn list_backups(folder: &impl Folder) -> Vec<String> {
    let mut files = folder.list();
    files.sort();
    let names: Vec<String> =
        files.into_iter().rev().map(|(_, name)| name).filter(|name| stored::is_backup(name)).collect();
    let counter = folder.read_counter().unwrap_or_default();
    let age = |name: &str| stored::backup_age(name, &counter);
    let mut numbered: Vec<&String> = names.iter().filter(|name| age(name).is_some()).collect();
    numbered.sort_by_key(|name| age(name));
    let mut numbered = numbered.into_iter();
    names.iter().filter_map(|name| if age(name).is_some() { numbered.next() } else { Some(name) }).cloned().collect()
}

/// Prepares a CIB from disk for a start: adds a missing status and missing parts of the version, and removes `dc-uuid`.
/// Empties the status if `discard_status` is set. Returns whether `admin_epoch` was missing.
pub fn prepare_for_start(document: &mut Document, discard_status: bool) -> bool {
    let root = document.root();
    let status = document.child(root, Some("status"));
    if let Some(status) = status.filter(|_| discard_status) {
        document.remove(status);
    }
    if discard_status || status.is_none() {
        document.append_element(root, "status");
    }
    let incomplete = document.attribute(root, "admin_epoch").is_none();
    for name in ["admin_epoch", "epoch", "num_updates"] {
        if document.attribute(root, name).is_none() {
            document.set_attribute(root, name, "0");
        }
    }
    document.remove_attribute(root, "dc-uuid");
    incomplete
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    /// A folder in memory. Files with the content "modified" do not match their digest.
    #[derive(Default)]
    struct Files {
        files: Vec<(&'static str, String)>,
        is_read_only: bool,
        archived: bool,
        log: Vec<String>,
    }

    impl Folder for Files {
        fn path(&self) -> &Path {
            Path::new("/cib")
        }

        fn read(&mut self, name: &str) -> Option<Result<Document, LoadError>> {
            let (_, content) = self.files.iter().find(|(file, _)| *file == name)?;
            Some(match content.as_str() {
                "modified" => Err(LoadError::Modified),
                content => Document::parse(content, Limits::default()).map_err(|_| LoadError::Xml),
            })
        }

        fn list(&self) -> Vec<((i64, i64), String)> {
            (0..).zip(&self.files).map(|(time, (name, _))| ((time, 0), (*name).to_owned())).collect()
        }

        fn read_counter(&self) -> Option<String> {
            self.files.iter().find(|(name, _)| *name == stored::LAST).map(|(_, content)| content.clone())
        }

        fn archive(&mut self) -> bool {
            self.archived = !self.is_read_only;
            self.archived
        }

        fn log(&mut self, _: Level, _: &'static str, text: String) {
            self.log.push(text);
        }
    }

    fn cib(epoch: u32) -> String {
        format!("<cib admin_epoch=\"0\" epoch=\"{epoch}\" num_updates=\"0\"/>")
    }

    fn epoch(selected: &Cib) -> Option<&str> {
        let document = selected.document();
        document.attribute(document.root(), "epoch")
    }

    #[test]
    fn the_live_file_is_preferred_to_newer_backups() {
        let files = vec![(LIVE, cib(5)), ("cib-1.raw", cib(9))];
        let mut folder = Files { files, ..Files::default() };
        let selected = select_cib(&mut folder, true, "none", Release::OLDEST).unwrap();
        assert_eq!(epoch(&selected), Some("5"));
        assert!(!folder.archived);
    }

    #[test]
    fn the_newest_valid_backup_replaces_an_edited_file() {
        let files = vec![
            ("cib-1.raw", cib(1)),
            ("cib-0.raw", cib(2)),
            ("cib-2.raw", "modified".to_owned()),
            ("cib-2.raw.sig", cib(8)),
            ("other", cib(9)),
            (LIVE, "modified".to_owned()),
        ];
        let mut folder = Files { files, ..Files::default() };
        let selected = select_cib(&mut folder, true, "none", Release::OLDEST).unwrap();
        assert_eq!(epoch(&selected), Some("2"));
        assert!(folder.archived);
        assert!(folder.log.iter().any(|text| text == "Skipping /cib/cib-2.raw, which is not usable"));
    }

    #[test]
    fn the_newest_backup_is_found_after_the_clock_was_set_back() {
        let files =
            vec![("cib-0.raw", cib(3)), ("cib-98.raw", cib(1)), ("cib-99.raw", cib(2)), (stored::LAST, "1".to_owned())];
        let mut folder = Files { files, ..Files::default() };
        assert_eq!(epoch(&select_cib(&mut folder, true, "none", Release::OLDEST).unwrap()), Some("3"));
        folder.files.push(("cib-restored.raw", cib(7)));
        assert_eq!(epoch(&select_cib(&mut folder, true, "none", Release::OLDEST).unwrap()), Some("7"));
    }

    #[test]
    fn an_unusable_file_that_was_not_archived_is_reported() {
        let files = vec![(LIVE, "modified".to_owned())];
        let mut folder = Files { files, is_read_only: true, ..Files::default() };
        select_cib(&mut folder, true, "none", Release::OLDEST).unwrap();
        let text = "The CIB cannot be saved yet: /cib/cib.xml does not match its digest";
        assert!(folder.log.iter().any(|line| line == text), "{:?}", folder.log);
    }

    #[test]
    fn the_log_shows_each_file_that_was_tried() {
        let files = vec![("cib-0.raw", cib(1)), ("cib-1.raw", "<".to_owned()), (LIVE, "modified".to_owned())];
        let mut folder = Files { files, ..Files::default() };
        select_cib(&mut folder, true, "none", Release::OLDEST).unwrap();
        let expected = [
            "Checking /cib/cib.xml against /cib/cib.xml.sig",
            "Skipping /cib/cib.xml, which is not usable",
            "Looking for a backup of the CIB in /cib",
            "Checking /cib/cib-1.raw against /cib/cib-1.raw.sig",
            "Skipping /cib/cib-1.raw, which is not usable",
            "Checking /cib/cib-0.raw against /cib/cib-0.raw.sig",
            "Starting from the backup /cib/cib-0.raw",
        ];
        assert_eq!(folder.log, expected);
    }

    #[test]
    fn without_files_the_cib_is_empty() {
        let selected = select_cib(&mut Files::default(), true, "pacemaker-3.9", Release::OLDEST).unwrap();
        let document = selected.document();
        assert_eq!(document.attribute(document.root(), "validate-with"), Some("pacemaker-3.9"));
        let mut folder = Files { files: vec![(LIVE, "<a/>".to_owned())], ..Files::default() };
        assert_eq!(select_cib(&mut folder, true, "none", Release::OLDEST).map(|_| ()), Err(CibError::Invalid));
    }

    #[test]
    fn completed_cibs_have_a_status_and_a_version() {
        let mut read =
            Document::parse("<cib epoch=\"2\" dc-uuid=\"1\"><status><a/></status></cib>", core_xml::Limits::default())
                .unwrap();
        assert!(prepare_for_start(&mut read, true));
        let text = read.text(read.root(), core_xml::Form::Compact);
        assert_eq!(text, "<cib epoch=\"2\" admin_epoch=\"0\" num_updates=\"0\"><status/></cib>");
        assert!(!prepare_for_start(&mut read, false));
    }
}

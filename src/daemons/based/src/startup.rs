//! Reads the CIB from disk and creates the daemon (`main()`, `startCib()`, `readCibXmlFile()`).

use crate::arguments::Options;
use crate::daemon::Daemon;
use crate::disk::Disk;
use crate::files;
use crate::schemas::ThisHost;
use core_cib::stored::{self, LoadError};
use core_cib::{CibError, Schemas};
use core_cib_manager::startup::{Folder, select_cib};
use core_cib_manager::{Manager, Setup};
use core_messages::cib::{self, socket};
use core_peers::Kind;
use core_types::{Level, LogLine, paths};
use core_xml::{Document, Escapes};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::rc::Rc;
use sys_cib::{ReadError, digest_path, read_and_verify};
use sys_pacemaker_daemon::{Cluster, Environment, Logger, USER, exit};

/// Name of a node without a cluster.
const HOST: &str = "localhost";

/// Reads the CIB and creates a daemon for it. Returns the exit code if this fails.
pub(crate) fn start(options: Options, environment: &Environment, logger: Rc<Logger>) -> Result<Daemon, u8> {
    if sys_qb::Client::connect(socket::QUERIES, environment.buffer as usize).is_ok() {
        logger.log(Level::Error, "main", "pacemaker-based is already active, aborting startup");
        return Err(exit::OK);
    }
    let root = options.root.clone().unwrap_or_else(|| paths::CIB.into());
    if options.root.is_some() {
        logger.log(Level::Notice, "main", &format!("Using custom config location: {}", root.display()));
    }
    let mut files = Files { path: &root, logger: &logger };
    if !files.log_lines_of(|lines| sys_pacemaker_daemon::can_write(&root, None, lines)) {
        logger.log(Level::Error, "main", &format!("Terminating due to bad permissions on {}", root.display()));
        let root = root.display();
        sys_os::print_error(format_args!("ERROR: Bad permissions on {root} (see logs for details)\n"));
        return Err(exit::FATAL);
    }
    let release = sys_pacemaker_daemon::release();
    let host = ThisHost::new(release, &logger);
    let is_writable = |name| files.log_lines_of(|lines| sys_pacemaker_daemon::can_write(&root, Some(name), lines));
    let selected = match [stored::LIVE, stored::DIGEST].map(is_writable).contains(&false) {
        true => None,
        false => select_cib(&mut files, !options.stand_alone, host.latest(), release).ok(),
    };
    let Some(cib) = selected else {
        logger.log(Level::Critical, "cib_init", "Cannot start CIB... terminating");
        return Err(exit::NO_INPUT);
    };
    if let Some(newer) = cib.feature_set_above(release) {
        let (folder, version, own) = (root.display(), release.version(), release.feature_set());
        let text = format!(
            "The CIB in {folder} has feature set {newer}, but Systole runs as pacemaker {version} with feature set {own}; \
             see pacemaker-based(8)"
        );
        logger.log(Level::Critical, "cib_init", &text);
        sys_os::print_error(format_args!("ERROR: {text}\n"));
        return Err(exit::FATAL);
    }
    let is_valid = !cib.lacks_schema(release) && host.is_valid(cib.document());
    host.log_messages(&logger);
    let broken = (!is_valid).then_some(CibError::Schema);
    let cluster = match options.stand_alone {
        true => None,
        false => Some(Cluster::join(cib::NAME, Kind::Cib, logger.clone()).ok_or_else(|| {
            logger.log(Level::Critical, "cib_init", "Cannot sign in to the cluster... terminating");
            exit::FATAL
        })?),
    };
    let user = sys_os::user_name(sys_os::effective_user()).ok().flatten().unwrap_or_else(|| USER.to_owned());
    let name = cluster.as_ref().map_or_else(|| HOST.to_owned(), Cluster::own_name);
    let setup = Setup { host: name.into(), alone: options.stand_alone, user, release };
    let manager = Manager::new(cib, broken, setup, &sys_cib::now().for_release(sys_pacemaker_daemon::release()));
    let disk = Disk::new(root, Escapes::of_release(release), options.writes, logger.clone());
    Ok(Daemon::new(manager, host, cluster, logger, disk, environment.clone()))
}

/// A folder of CIB files on this host.
struct Files<'a> {
    path: &'a Path,
    logger: &'a Logger,
}

impl Files<'_> {
    /// Calls a function with an empty list of log lines, writes the lines that it adds, and returns its result.
    fn log_lines_of<T>(&self, call: impl FnOnce(&mut Vec<LogLine>) -> T) -> T {
        let mut lines = Vec::new();
        let result = call(&mut lines);
        self.logger.log_all(&lines);
        result
    }
}

impl Folder for Files<'_> {
    fn path(&self) -> &Path {
        self.path
    }

    fn read(&mut self, name: &str) -> Option<Result<Document, LoadError>> {
        let path = self.path.join(name);
        match self.log_lines_of(|lines| read_and_verify(&path, &digest_path(&path), lines)) {
            Ok(document) => Some(Ok(document)),
            Err(ReadError::Content(reason)) => Some(Err(reason)),
            Err(ReadError::Io(_)) => None,
        }
    }

    fn list(&self) -> Vec<((i64, i64), String)> {
        let entries = fs::read_dir(self.path).into_iter().flatten().flatten();
        let changed = |entry: fs::DirEntry| {
            let metadata = entry.metadata().ok().filter(fs::Metadata::is_file)?;
            Some(((metadata.ctime(), metadata.ctime_nsec()), entry.file_name().into_string().ok()?))
        };
        entries.filter_map(changed).collect()
    }

    fn read_counter(&self) -> Option<String> {
        fs::read_to_string(self.path.join(stored::LAST)).ok()
    }

    fn archive(&mut self) -> bool {
        self.log_lines_of(|lines| files::archive(self.path, lines))
    }

    fn log(&mut self, level: Level, function: &'static str, text: String) {
        self.logger.log(level, function, &text);
    }
}

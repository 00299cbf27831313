//! Folders that the daemons and agents need.

use core_types::{Level, paths};
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use std::{
    fs::DirBuilder,
    io,
    os::unix::fs::{DirBuilderExt, chown},
};
use sys_pacemaker_daemon::{Logger, USER};

const FOLDERS: [&str; 6] =
    [paths::RUNTIME, paths::STATE, paths::CORES, paths::BLACKBOXES, paths::SCHEDULER_INPUTS, paths::CIB];
const MODE: u32 = 0o750;

/// Creates missing folders and makes the cluster's user their owner. Allows core dumps. Fails if that user does not
/// exist; other errors are only logged.
pub(crate) fn create(logger: &Logger) -> Result<(), String> {
    let (user, group) = sys_os::user_ids(USER)
        .ok()
        .flatten()
        .ok_or_else(|| format!("Cluster user {USER} does not exist, aborting Pacemaker startup"))?;
    for folder in FOLDERS {
        let made = match DirBuilder::new().mode(MODE).create(folder) {
            Err(error) if error.kind() != io::ErrorKind::AlreadyExists => Err(error),
            _ => chown(folder, Some(user), Some(group)),
        };
        if let Err(error) = made {
            logger.log(Level::Warning, "create_pcmk_dirs", &format!("Could not create directory {folder}: {error}"));
        }
    }
    let limit = getrlimit(Resource::RLIMIT_CORE).and_then(|(_, hard)| {
        let limit = if hard == 0 { nix::libc::RLIM_INFINITY } else { hard };
        setrlimit(Resource::RLIMIT_CORE, limit, limit)
    });
    if let Err(error) = limit {
        let text = format!("Unable to raise system limit on core file size (consider doing so manually): {error}");
        logger.log(Level::Notice, "remove_core_file_limit", &text);
    }
    Ok(())
}

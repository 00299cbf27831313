//! Finds shadow CIBs: copies of the CIB that users change without consequences (`get_shadow_file()`).

use core_types::{Level, LogLine, paths};
use nix::unistd::{User, geteuid};
use std::{
    env,
    ffi::OsStr,
    fs::DirBuilder,
    io::ErrorKind,
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
};

const FUNCTION: &str = "get_shadow_file";
/// Users whose shadow CIBs are beside the cluster's CIB.
const PRIVILEGED: [&str; 2] = ["root", core_messages::DAEMON_USER];

/// Returns the shadow CIB that `CIB_shadow` selects. Adds problems to `lines`.
pub fn selected_shadow(lines: &mut Vec<LogLine>) -> Option<PathBuf> {
    let name = env::var_os("CIB_shadow").filter(|name| !name.is_empty())?;
    Some(shadow_file(&name, Path::new(paths::CIB), lines))
}

/// Returns the file that stands in for the running cluster: a shadow CIB, or else `CIB_file`. Adds problems to `lines`.
pub fn selected_file(lines: &mut Vec<LogLine>) -> Option<PathBuf> {
    selected_shadow(lines).or_else(|| env::var_os("CIB_file").map(PathBuf::from))
}

/// Returns the path of a shadow CIB. `folder` is the folder of the cluster's own CIB. Adds problems to `lines`.
pub fn shadow_file(name: &OsStr, folder: &Path, lines: &mut Vec<LogLine>) -> PathBuf {
    let folder = env::var_os("CIB_shadow_dir").map_or_else(|| shadow_folder(folder, lines), PathBuf::from);
    let mut path = folder.into_os_string();
    path.push("/shadow.");
    path.push(name);
    path.into()
}

/// Returns the folder of this user's shadow CIBs: `cluster_folder` for root and the cluster's user, else `~/.cib`,
/// which is created. Falls back to the folder for temporary files. Adds problems to `lines`.
fn shadow_folder(cluster_folder: &Path, lines: &mut Vec<LogLine>) -> PathBuf {
    let id = geteuid();
    let account = User::from_uid(id).ok().flatten();
    let user = account.as_ref().map(|account| account.name.clone()).or_else(|| {
        let user = env::var_os("USER").map(|user| user.to_string_lossy().into_owned());
        let assumed = user.as_deref().unwrap_or("unprivileged user");
        let text = format!("Assuming {assumed} because cannot get user details for user ID {id}");
        lines.push(LogLine::new(Level::Error, FUNCTION, text));
        user
    });
    if user.is_some_and(|user| PRIVILEGED.iter().any(|known| user.eq_ignore_ascii_case(known))) {
        return cluster_folder.to_owned();
    }
    let home = env::var_os("HOME").map(PathBuf::from).or_else(|| account.map(|account| account.dir));
    if let Some(home) = home.filter(|home| home.is_absolute()) {
        let own = home.join(".cib");
        match DirBuilder::new().mode(0o700).create(&own) {
            Err(error) if error.kind() != ErrorKind::AlreadyExists => {
                let text = format!("Couldn't create user-specific shadow directory: {}: {error}", own.display());
                lines.push(LogLine::new(Level::Error, FUNCTION, text));
            }
            _ => return own,
        }
    }
    temporary_folder()
}

/// Returns the folder for temporary files (`pcmk__get_tmpdir()`).
#[must_use]
pub fn temporary_folder() -> PathBuf {
    let named = env::var_os("TMPDIR").map(PathBuf::from).filter(|named| named.is_absolute());
    named.unwrap_or_else(|| "/tmp".into())
}

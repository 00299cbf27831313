//! Reads the sources of the release of Corosync that Systole behaves as on this host.

use core_types::paths::{COROSYNC_KEEP_UNENCRYPTED, COROSYNC_RECORD};
use core_types::{CorosyncRelease, UnknownCorosync};
use std::{env, fs, io::ErrorKind, path::Path};

/// Returns the host's release. The error is the message for the user.
pub fn find_release() -> Result<CorosyncRelease, String> {
    let variable = env::var_os(CorosyncRelease::VARIABLE).map(|text| text.to_string_lossy().into_owned());

    // Without the record, a node might stop encrypting. So only a missing one leads to the default.
    let record = match fs::read(COROSYNC_RECORD) {
        Ok(bytes) => Some(String::from_utf8_lossy(&bytes).into_owned()),
        Err(error) if error.kind() == ErrorKind::NotFound || variable.is_some() => None,
        Err(error) => return Err(format!("Can't read file {COROSYNC_RECORD}: {error}")),
    };

    let is_kept_off = Path::new(COROSYNC_KEEP_UNENCRYPTED).exists();
    let explain = |reason: UnknownCorosync| format!("{reason} (read from {})", CorosyncRelease::VARIABLE);
    CorosyncRelease::select(variable.as_deref(), record.as_deref(), is_kept_off).map_err(explain)
}

/// Returns the host's release for a tool, or the oldest one if [`find_release`] fails.
#[must_use]
pub fn nearest_release() -> CorosyncRelease {
    find_release().unwrap_or(CorosyncRelease::OLDEST)
}

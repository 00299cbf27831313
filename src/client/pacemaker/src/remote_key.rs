//! The key that a cluster shares with its remote nodes (`lrmd__init_remote_key()`, 2.1.5).

use core_types::paths;
use std::io;
use zeroize::Zeroizing;

/// A file that may have the key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyLocation {
    /// The file.
    pub path: String,
    /// `default` or `fallback`; `None` if the user has set it (`PCMK_authkey_location`).
    pub kind: Option<&'static str>,
}

/// Returns the files that may have the key, in their order. `configured` is the user's setting.
#[must_use]
pub fn key_locations(configured: Option<&str>) -> Vec<KeyLocation> {
    let own = configured.map(|path| KeyLocation { path: path.to_owned(), kind: None });
    let others = [(paths::REMOTE_KEY, "default"), (paths::COROSYNC_KEY, "fallback")];
    let others = others.into_iter().filter(|(path, _)| Some(*path) != configured);
    own.into_iter().chain(others.map(|(path, kind)| KeyLocation { path: path.to_owned(), kind: Some(kind) })).collect()
}

/// Reads a key.
///
/// # Errors
/// The file cannot be read, or is empty.
pub fn read_key(path: &str) -> io::Result<Zeroizing<Vec<u8>>> {
    let key = Zeroizing::new(std::fs::read(path)?);
    if key.is_empty() { Err(io::Error::from_raw_os_error(nix::errno::Errno::ENOKEY as i32)) } else { Ok(key) }
}

/// Returns the key from the first location that has one.
///
/// # Errors
/// The reason for the first location, with its path.
pub fn find_key() -> Result<Zeroizing<Vec<u8>>, String> {
    let configured = std::env::var("PCMK_authkey_location").ok();
    let mut reason = None;
    for location in key_locations(configured.as_deref()) {
        match read_key(&location.path) {
            Ok(key) => return Ok(key),
            Err(error) => {
                reason.get_or_insert_with(|| {
                    format!("Could not read Pacemaker Remote key from {}: {error}", location.path)
                });
            }
        }
    }
    Err(reason.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_configured_location_comes_first_and_only_once() {
        let paths = |configured| key_locations(configured).into_iter().map(|found| found.path).collect::<Vec<_>>();
        assert_eq!(paths(None), [paths::REMOTE_KEY, paths::COROSYNC_KEY]);
        assert_eq!(paths(Some("/etc/key")), ["/etc/key", paths::REMOTE_KEY, paths::COROSYNC_KEY]);
        assert_eq!(paths(Some(paths::REMOTE_KEY)), [paths::REMOTE_KEY, paths::COROSYNC_KEY]);
    }
}

//! Chooses how the port for TLS recognises its clients: by certificates, by pre-shared keys, or not at all.

use crate::daemon::Daemon;
use core_types::{Change, Level, paths::CIB_CLIENT_KEYS};
use std::{fs, io, os::unix::fs::MetadataExt};
use sys_pacemaker_daemon::Service;
use sys_tls::{Certificates, Server};

/// Returns the settings of the port. Returns an error if configured files can't be used, because anonymous sessions would admit
/// more clients than the administrator wants.
pub(super) fn create_server(daemon: &Daemon) -> Result<Server, String> {
    let (release, priorities) = (sys_pacemaker_daemon::release(), sys_tls::priorities());
    if let Some(files) = Certificates::from_environment().filter(|_| release.has(Change::Certificates)) {
        return Server::with_certificate(&priorities, &files).map_err(|error| error.to_string());
    }
    if release.has(Change::KeysForCibClients) && has_keys(CIB_CLIENT_KEYS)? {
        return Server::with_keys(&priorities, CIB_CLIENT_KEYS).map_err(|error| error.to_string());
    }
    if !sys_tls::has_anonymous_dh(&priorities) {
        let text = "Pacemaker's own clients cannot connect over TLS: this system's settings for GnuTLS forbid ANON-DH";
        daemon.log(Level::Warning, "init_remote_listener", text);
    }
    let least = sys_tls::min_prime_bits().max(sys_tls::default_prime_bits());
    Server::new(&priorities, least).map_err(|error| {
        format!("Could not initialize Diffie-Hellman parameters for TLS: {error} | rc={} bits={least}", error.0)
    })
}

/// Returns whether a file with keys exists. Returns an error if other users can read or change it.
fn has_keys(path: &str) -> Result<bool, String> {
    match fs::metadata(path) {
        Ok(file) if file.uid() == nix::unistd::geteuid().as_raw() && file.mode() & 0o077 == 0 => Ok(true),
        Ok(_) => Err(format!("{path} must belong to the CIB manager's user and have the mode 600")),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(format!("{path}: {error}")),
    }
}

#[cfg(test)]
mod tests {
    use super::has_keys;
    use std::{fs, os::unix::fs::PermissionsExt};

    #[test]
    fn keys_that_others_can_read_are_an_error() {
        let temporary = tempfile::tempdir().expect("a temporary directory");
        let path = temporary.path().join("keys").display().to_string();
        fs::write(&path, "").expect("a file");
        for (mode, is_private) in [(0o600, true), (0o640, false)] {
            fs::set_permissions(&path, fs::Permissions::from_mode(mode)).expect("the test's file");
            assert_eq!(has_keys(&path).ok(), is_private.then_some(true));
        }
        fs::remove_file(&path).expect("the test's file");
        assert_eq!(has_keys(&path), Ok(false));
    }
}

//! Addresses of services: abstract sockets, or files if the administrator selects them.

use nix::sys::socket::UnixAddr;
use std::path::Path;

/// If this file exists, libqb uses sockets in the file system (its build-time `FORCESOCKETSFILE`).
const FORCE_FILES: &str = "/etc/libqb/force-filesystem-sockets";
/// The folder of these sockets (`SOCKETDIR`, as Debian builds libqb).
const SOCKET_DIR: &str = "/tmp";
/// Length of a socket address's path, in bytes. libqb pads abstract names with NULs to this length.
const PATH_LEN: usize = 108;

/// Returns whether sockets are files on this host.
pub(crate) fn uses_files() -> bool {
    Path::new(FORCE_FILES).exists()
}

/// Returns the path of a service's socket file.
pub(crate) fn file(service: &str) -> String {
    format!("{SOCKET_DIR}/{service}")
}

/// Returns the address of a service's socket.
pub(crate) fn of_service(service: &str) -> nix::Result<UnixAddr> {
    if uses_files() { UnixAddr::new(file(service).as_str()) } else { abstract_name(service) }
}

/// Returns the address of a datagram socket. It is always abstract, because its name is a path already.
pub(crate) fn of_datagrams(base: &str, name: &str) -> nix::Result<UnixAddr> {
    abstract_name(&format!("{base}-{name}"))
}

/// Returns the abstract address with this name, padded with NULs as in libqb. `ENAMETOOLONG` if it does not fit.
fn abstract_name(name: &str) -> nix::Result<UnixAddr> {
    let mut padded = [0; PATH_LEN - 1];
    let room = padded.get_mut(..name.len()).ok_or(nix::errno::Errno::ENAMETOOLONG)?;
    room.copy_from_slice(name.as_bytes());
    UnixAddr::new_abstract(&padded)
}

//! Readiness for systemd (`sd_notify(3)`), without its library.

use std::io::{self, ErrorKind};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::time::Duration;
use std::{env, thread};

/// Time for which a notification waits for room. By default, systemd gives a start 90 s.
const SEND_TIMEOUT: Duration = Duration::from_secs(3600);

/// Notifies the service manager, if there is one, that the daemon is ready. Ignores errors: nothing can be done about them.
pub fn notify_ready() {
    if let Some(name) = env::var_os("NOTIFY_SOCKET") {
        let _ignored = send_ready(name.as_bytes());
    }
}

/// Sends `READY=1` to the datagram socket with this path, without waiting. A name that starts with `@` is abstract.
fn send_ready(name: &[u8]) -> io::Result<()> {
    let address = match name {
        [b'@', name @ ..] => SocketAddr::from_abstract_name(name)?,
        name => SocketAddr::from_pathname(std::ffi::OsStr::from_bytes(name))?,
    };
    let socket = UnixDatagram::unbound()?;
    socket.set_nonblocking(true)?;
    let send = move |socket: &UnixDatagram| socket.send_to_addr(b"READY=1", &address).map(drop);
    match send(&socket) {
        Err(error) if error.kind() == ErrorKind::WouldBlock => {}
        result => return result,
    }

    // systemd is busy, and would kill a daemon that never reports. A thread waits, so that the daemon serves meanwhile.
    socket.set_nonblocking(false)?;
    socket.set_write_timeout(Some(SEND_TIMEOUT))?;
    let wait = move || while send(&socket).is_err_and(|error| error.kind() == ErrorKind::Interrupted) {};
    thread::Builder::new().spawn(wait).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notifications_reach_an_abstract_socket() {
        let name = format!("@systole-ready-{}", std::process::id());
        let address = SocketAddr::from_abstract_name(&name.as_bytes()[1..]).unwrap();
        let socket = UnixDatagram::bind_addr(&address).unwrap();
        send_ready(name.as_bytes()).unwrap();
        let mut text = [0; 16];
        let length = socket.recv(&mut text).unwrap();
        assert_eq!(&text[..length], b"READY=1");
    }

    #[test]
    fn a_notification_waits_for_room_in_a_full_queue() {
        let name = format!("@systole-full-{}", std::process::id());
        let address = SocketAddr::from_abstract_name(&name.as_bytes()[1..]).unwrap();
        let socket = UnixDatagram::bind_addr(&address).unwrap();
        let fill = || {
            let other = UnixDatagram::unbound().unwrap();
            other.set_nonblocking(true).unwrap();
            other.send_to_addr(b"x", &address)
        };
        while fill().is_ok() {}

        send_ready(name.as_bytes()).unwrap();
        socket.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        let mut text = [0; 7];
        while &text != b"READY=1" {
            socket.recv(&mut text).unwrap();
        }
    }
}

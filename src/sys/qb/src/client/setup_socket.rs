//! The stream socket of the handshake. It stays open and shows whether the server is connected.

use super::socket::Socket;
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::socket::{MsgFlags, Shutdown, recv, send, shutdown};
use std::os::fd::{AsFd, AsRawFd, OwnedFd, RawFd};
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

/// Returns whether an error means that the connection is lost (`qb_ipc_us_sock_error_is_disconnected`).
pub(super) fn is_lost(errno: Errno) -> bool {
    use Errno::{EAGAIN, EINTR, EINVAL, EMSGSIZE, ENOMSG, ETIMEDOUT};
    !matches!(errno, EAGAIN | ETIMEDOUT | EINTR | EMSGSIZE | ENOMSG | EINVAL)
}

/// Maximum time to spin before blocking: about the cost of blocking and waking up.
pub(super) const SPIN_TIME: Duration = Duration::from_micros(50);

/// Maximum number of requests sent between two checks of the socket, and maximum time: one tick of the kernel's clock.
/// A check costs as much as a request that needs no system call.
const UNCHECKED_MAX: u32 = 64;

/// The socket, and whether an error showed that the connection is lost.
#[derive(Debug)]
pub(super) struct SetupSocket {
    socket: Socket,
    lost: AtomicBool,
    /// The clock tick of the last check, and the number of requests sent since.
    checked: AtomicU64,
    unchecked: AtomicU32,
}

/// Returns the time of the kernel's last clock tick, in nanoseconds. Needs no system call.
fn coarse_time() -> u64 {
    let time = nix::time::clock_gettime(nix::time::ClockId::CLOCK_MONOTONIC_COARSE);
    time.map_or(0, |time| Duration::from(time).as_nanos() as u64)
}

impl SetupSocket {
    pub(super) fn new(socket: OwnedFd) -> SetupSocket {
        SetupSocket {
            socket: socket.into(),
            lost: AtomicBool::new(false),
            checked: AtomicU64::new(0),
            unchecked: AtomicU32::new(0),
        }
    }

    /// Returns `ENOTCONN` if the server closed the connection or died, and `EBADF` if the program closed the socket.
    pub(super) fn check(&self) -> Result<(), Errno> {
        let mut polled = [PollFd::new(self.socket.as_fd(), PollFlags::empty())];
        let _ignored = poll(&mut polled, PollTimeout::ZERO); // after an error, the socket counts as open

        match polled[0].revents() {
            Some(PollFlags::POLLNVAL) => Err(self.record_error(Errno::EBADF)),
            Some(events) if events.is_empty() && !self.is_lost() => Ok(()),
            _ => Err(self.record_error(Errno::ENOTCONN)),
        }
    }

    /// Like [`SetupSocket::check`], but polls the socket only once per clock tick or [`UNCHECKED_MAX`] calls.
    pub(super) fn check_periodically(&self) -> Result<(), Errno> {
        let now = coarse_time();
        let unchecked = self.unchecked.fetch_add(1, Ordering::Relaxed);
        if !self.is_lost() && unchecked < UNCHECKED_MAX && self.checked.load(Ordering::Relaxed) == now {
            return Ok(());
        }
        self.unchecked.store(0, Ordering::Relaxed);
        self.checked.store(now, Ordering::Relaxed);
        self.check()
    }

    pub(super) fn fd(&self) -> RawFd {
        self.socket.as_raw_fd()
    }

    /// Ends the connection now. A forked child may have the socket, too, and the server must not wait for it.
    pub(super) fn shut_down(&self) {
        let _ignored = shutdown(self.socket.as_raw_fd(), Shutdown::Both); // it may have ended already
    }

    /// Ends the connection and returns `ENOTCONN` if the caller is a job whose worker was dropped. Call this before a wait for a
    /// reply. The connection cannot stay, because its next call would get that reply.
    pub(super) fn end_if_orphaned(&self) -> Result<(), Errno> {
        if !crate::worker::is_job_orphaned() {
            return Ok(());
        }

        self.shut_down();
        Err(self.record_error(Errno::ENOTCONN))
    }

    /// Returns whether an earlier error showed that the connection is lost. Does not poll the socket.
    pub(super) fn is_lost(&self) -> bool {
        self.lost.load(Ordering::Relaxed)
    }

    /// Records whether an error means that the connection is lost. Returns the error.
    pub(super) fn record_error(&self, errno: Errno) -> Errno {
        if is_lost(errno) {
            self.lost.store(true, Ordering::Relaxed);
        }
        errno
    }

    /// Waits until the socket has one of `events` (`qb_ipc_us_ready`). `EAGAIN` after `timeout` milliseconds or a
    /// signal, `ENOTCONN` if the connection is lost.
    pub(super) fn wait_until_ready(&self, timeout: i32, events: PollFlags) -> Result<(), Errno> {
        self.poll_first(&mut [PollFd::new(self.socket.as_fd(), events)], timeout)
    }

    /// Like [`SetupSocket::wait_until_ready`], until `other` is readable. Still checks this socket for the server's
    /// end.
    pub(super) fn wait_until_readable(&self, other: &OwnedFd, timeout: i32) -> Result<(), Errno> {
        let polled = [other, &*self.socket].map(|fd| PollFd::new(fd.as_fd(), PollFlags::POLLIN));
        self.poll_first(&mut { polled }, timeout)
    }

    /// Waits until the first descriptor is ready. `EAGAIN` after `timeout` milliseconds or a signal. `ENOTCONN`, which
    /// is recorded, if any descriptor is closed or only another one is ready.
    fn poll_first(&self, polled: &mut [PollFd<'_>], timeout: i32) -> Result<(), Errno> {
        let timeout = PollTimeout::try_from(timeout).unwrap_or(PollTimeout::MAX);
        match poll(polled, timeout) {
            Ok(0) | Err(Errno::EINTR) => return Err(Errno::EAGAIN),
            Ok(_) => {}
            Err(errno) => return Err(errno),
        }
        let gone = PollFlags::POLLERR | PollFlags::POLLHUP | PollFlags::POLLNVAL;
        let is_gone = |fd: &PollFd<'_>| fd.revents().is_none_or(|revents| revents.intersects(gone));
        if polled.iter().any(is_gone) || polled[0].revents() == Some(PollFlags::empty()) {
            return Err(self.record_error(Errno::ENOTCONN));
        }
        Ok(())
    }

    /// Wakes the server with one byte.
    pub(super) fn notify(&self) -> Result<(), Errno> {
        loop {
            match send(self.fd(), &[0], MsgFlags::MSG_NOSIGNAL) {
                Ok(_) => return Ok(()),
                Err(Errno::EINTR) => {}
                // The request is on its way, so a signal must not make the caller repeat it.
                Err(Errno::EAGAIN) => match self.wait_until_ready(-1, PollFlags::POLLOUT) {
                    Ok(()) | Err(Errno::EAGAIN) => {}
                    Err(errno) => return Err(errno),
                },
                Err(Errno::EPIPE | Errno::ECONNRESET) => return Err(self.record_error(Errno::ENOTCONN)),
                Err(errno) => return Err(self.record_error(errno)),
            }
        }
    }

    /// Reads up to `count` notification bytes and subtracts them from it. Waits for those that have not arrived yet if
    /// `wait` is set. `ENOTCONN` if the connection is lost.
    pub(super) fn read_notifications(&self, count: &mut usize, wait: bool) -> Result<(), Errno> {
        let mut bytes = [0; 256];
        while *count > 0 {
            let wanted = bytes.len().min(*count);
            let mut receive = || recv(self.fd(), &mut bytes[..wanted], MsgFlags::empty());
            let mut received = receive();
            // the server writes an event first and its byte soon after
            if wait && received == Err(Errno::EAGAIN) {
                crate::spin::spin_until(SPIN_TIME, || {
                    received = receive();
                    received != Err(Errno::EAGAIN)
                });
            }
            match received {
                Ok(0) | Err(Errno::ECONNRESET | Errno::EPIPE) => return Err(self.record_error(Errno::ENOTCONN)),
                Ok(taken) => *count -= taken,
                Err(Errno::EINTR) => {}
                Err(Errno::EAGAIN) if !wait => return Ok(()),
                Err(Errno::EAGAIN) => match self.wait_until_ready(-1, PollFlags::POLLIN) {
                    Err(errno) if is_lost(errno) => return Err(errno),
                    _ => {}
                },
                Err(errno) => return Err(self.record_error(errno)),
            }
        }
        Ok(())
    }
}

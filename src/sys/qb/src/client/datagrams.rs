//! The client's end of datagram sockets.

use super::POLL_INTERVAL;
use super::setup_socket::{SPIN_TIME, SetupSocket};
use super::socket::Socket;
use crate::address;
use crate::datagram::{self, Control};
use crate::spin::SeriesSpin;
use core_qb::control::{Channel, EVENT, EVENT_TX, REQUEST, RESPONSE};
use nix::errno::Errno;
use nix::sys::socket::{MsgFlags, bind, connect, recv};
use std::fs::OpenOptions;
use std::os::fd::{AsRawFd, OwnedFd, RawFd};
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use sys_lock::{Turn, Turns};

/// The sockets and the control file. Calls of several threads run one after another. As with libqb, a call in a signal handler
/// gets the next reply, even if that is for the call which it has interrupted.
#[derive(Debug)]
pub(super) struct Datagrams {
    callers: Turns,
    calls: Socket,
    events: Socket,
    control: Control,
    control_path: PathBuf,
    spin: SeriesSpin,
}

impl Datagrams {
    /// Opens the control file and the sockets that the handshake named.
    pub(super) fn open(control_path: &str, base: &str, max_message: usize) -> Result<Datagrams, Errno> {
        let errno = |error: std::io::Error| Errno::from_raw(error.raw_os_error().unwrap_or(libc::EINVAL));
        let file = OpenOptions::new().read(true).write(true).open(control_path).map_err(errno)?;
        Ok(Datagrams {
            callers: Turns::new(),
            calls: open_socket(base, RESPONSE, REQUEST, max_message)?,
            events: open_socket(base, EVENT, EVENT_TX, max_message)?,
            control: Control::open(&file).map_err(errno)?,
            control_path: control_path.into(),
            spin: SeriesSpin::new(),
        })
    }

    /// Returns the descriptor that is readable when an event waits.
    pub(super) fn fd(&self) -> RawFd {
        self.events.as_raw_fd()
    }

    /// Waits for the calls of other threads, and keeps later ones waiting.
    pub(super) fn take_turn(&self) -> Turn<'_> {
        self.callers.take()
    }

    /// Sends a request. `EAGAIN` if there is no room or the server's flow control level is from 1 to `limit`.
    pub(super) fn send(&self, setup: &SetupSocket, parts: &[&[u8]], limit: i32) -> Result<(), Errno> {
        if (1..=limit).contains(&self.control.flow_control().load(Ordering::Acquire)) {
            return Err(Errno::EAGAIN);
        }
        datagram::send(&self.calls, parts).map_err(|errno| setup.record_error(errno))?;
        self.control.count_sent(Channel::Request);
        Ok(())
    }

    /// Waits for a reply, copies it into `reply` and returns its length. `ETIMEDOUT` after `timeout` milliseconds (-1:
    /// no limit), `ENOTCONN` if the connection is lost.
    pub(super) fn receive(&self, setup: &SetupSocket, reply: &mut [u8], timeout: i32) -> Result<usize, Errno> {
        let until = u64::try_from(timeout).ok().map(|timeout| Instant::now() + Duration::from_millis(timeout));
        if timeout != 0 {
            self.spin.spin_until(SPIN_TIME, || self.control.has_message(Channel::Response));
        }

        loop {
            match self.try_receive(&self.calls, Channel::Response, reply) {
                Err(Errno::EAGAIN) => {}
                result => return result.map_err(|errno| setup.record_error(errno)),
            }
            let left = until.map_or(POLL_INTERVAL, |until| until.saturating_duration_since(Instant::now()));
            if left.is_zero() {
                setup
                    .wait_until_readable(&self.calls, 0)
                    .or_else(|errno| if errno == Errno::EAGAIN { Ok(()) } else { Err(errno) })?;
                return Err(Errno::ETIMEDOUT);
            }
            setup.end_if_orphaned()?;
            let wait = left.min(POLL_INTERVAL).as_millis().max(1) as i32;
            match setup.wait_until_readable(&self.calls, wait) {
                Ok(()) | Err(Errno::EAGAIN) => {}
                // the server may have sent a last reply since
                Err(errno) => return self.try_receive(&self.calls, Channel::Response, reply).map_err(|_| errno),
            }
        }
    }

    /// Waits for an event, copies it into `event` and returns its length. `EAGAIN` after `timeout` milliseconds (-1: no
    /// limit) or a signal.
    pub(super) fn receive_event(&self, setup: &SetupSocket, event: &mut [u8], timeout: i32) -> Result<usize, Errno> {
        self.wait_for_event(setup, timeout)?;
        self.try_receive(&self.events, Channel::Event, event).map_err(|errno| setup.record_error(errno))
    }

    /// Waits as [`Datagrams::receive_event`] does, but leaves the event on its socket.
    pub(super) fn wait_for_event(&self, setup: &SetupSocket, timeout: i32) -> Result<(), Errno> {
        if timeout != 0 {
            self.spin_for_event();
        }
        setup.wait_until_readable(&self.events, timeout)
    }

    /// Spins briefly for an event, if that is likely to pay. Only the socket shows whether there is one.
    pub(super) fn spin_for_event(&self) {
        let has_event = || self.control.has_message(Channel::Event);
        if !has_event() {
            self.spin.spin_until(SPIN_TIME, has_event);
        }
    }

    /// Receives the next message without waiting, and returns its length. `EAGAIN` if there is none. If it is too long
    /// for `out`, it is lost, and the error is `ENOBUFS`.
    fn try_receive(&self, socket: &OwnedFd, channel: Channel, out: &mut [u8]) -> Result<usize, Errno> {
        let length = loop {
            match recv(socket.as_raw_fd(), out, MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_TRUNC) {
                Err(Errno::EINTR) => {}
                received => break received?,
            }
        };

        self.control.count_received(channel);
        if length > out.len() { Err(Errno::ENOBUFS) } else { Ok(length) }
    }

    /// Removes the control file, as libqb's clients do even if the server is alive.
    pub(super) fn close(&self) {
        let _ignored = std::fs::remove_file(&self.control_path); // the server may have removed it
        if let Some(directory) = Path::new(&self.control_path).parent() {
            let _ignored = std::fs::remove_dir(directory); // it may have other files
        }
    }
}

/// Opens a socket with the name `client` that is connected to the server's socket `server`. It gets its name last, so that no
/// other process can ever send to it.
fn open_socket(base: &str, client: &str, server: &str, max_message: usize) -> Result<Socket, Errno> {
    let socket = datagram::new(max_message)?;
    connect(socket.as_raw_fd(), &address::of_datagrams(base, server)?)?;
    bind(socket.as_raw_fd(), &address::of_datagrams(base, client)?)?;
    Ok(socket.into())
}

//! `crm_ipc_t`: a connection to any daemon, with the last message that it has received.

use crate::runtime::{fail_with, log};
use capi_ffi::pacemaker::{HEADER_SIZE, Ipc, c_text, entry, log, parse};
use capi_ffi::{Out, Text, write_optional, write_with};
use core_ipc::{Flags, Message};
use core_types::text::to_bytes;
use core_xml::Document;
use libc::{gid_t, pid_t, uid_t};
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::socket::getsockopt;
use nix::sys::socket::sockopt::PeerCredentials;
use pacemaker_client::{default_buffer_size, is_trusted, message_text};
use std::borrow::Cow;
use std::cell::{Cell, RefCell};
use std::ffi::{CStr, CString, c_char, c_int, c_long, c_uint};
use std::os::fd::{BorrowedFd, RawFd};
use std::ptr::{NonNull, null, null_mut};
use std::rc::Rc;
use std::time::Duration;
use sys_xml::live::Node;
use sys_xml::node::{self, XmlNode};

/// The time for a request if the caller names none.
pub(super) const DEFAULT_TIMEOUT: Duration = Duration::from_secs(5);

/// `crm_ipc_t`. It may be closed and connected again.
pub(crate) struct Connection {
    name: CString,
    /// Minimum size of its buffers in bytes.
    least: usize,
    /// A call keeps a reference, so that a signal handler may close the connection meanwhile.
    ipc: RefCell<Option<Rc<Ipc>>>,
    /// The last event or reply. A function that gets it keeps a reference, so that it may make requests.
    text: RefCell<Rc<CString>>,
    flags: Cell<Flags>,
}

/// What came of a request.
pub(super) struct Sent {
    /// Size of the reply in bytes, or else of the request.
    size: usize,
    pub(super) reply: Option<Document>,
}

impl Connection {
    pub(crate) fn new(name: CString, least: usize) -> Connection {
        Connection { name, least, ipc: RefCell::new(None), text: RefCell::default(), flags: Cell::default() }
    }

    /// Returns the name of the daemon's socket.
    pub(crate) fn name(&self) -> Cow<'_, str> {
        self.name.to_string_lossy()
    }

    pub(crate) fn connect(&self) -> Result<(), Errno> {
        self.close();
        self.ipc.replace(Some(Rc::new(Ipc::connect(&self.name(), self.least)?)));
        Ok(())
    }

    pub(crate) fn close(&self) {
        self.ipc.take();
    }

    fn ipc(&self) -> Option<Rc<Ipc>> {
        self.ipc.borrow().clone()
    }

    pub(crate) fn is_connected(&self) -> bool {
        self.ipc().is_some_and(|ipc| ipc.is_connected())
    }

    pub(crate) fn fd(&self) -> Option<RawFd> {
        self.ipc().map(|ipc| ipc.fd())
    }

    /// Returns the text of the last event or reply.
    pub(crate) fn text(&self) -> Rc<CString> {
        self.text.borrow().clone()
    }

    /// Makes a message the last one, and returns the length of its text with the NUL.
    fn keep(&self, message: &Message) -> usize {
        self.text.replace(Rc::new(c_text(&message.text)));
        self.flags.set(message.flags);
        self.text().as_bytes_with_nul().len()
    }

    /// Waits for an event or for the end of the connection. `EAGAIN` after the timeout; a negative one never expires.
    pub(super) fn wait(&self, milliseconds: c_int) -> Result<(), Errno> {
        // SAFETY: the connection keeps its descriptor open meanwhile
        let fd = unsafe { BorrowedFd::borrow_raw(self.fd().ok_or(Errno::ENOTCONN)?) };
        let timeout = PollTimeout::try_from(milliseconds).unwrap_or(PollTimeout::NONE);
        if poll(&mut [PollFd::new(fd, PollFlags::POLLIN)], timeout)? > 0 { Ok(()) } else { Err(Errno::EAGAIN) }
    }

    /// Receives an event, and returns its length with the NUL. `EAGAIN` if none waits, `ENOMSG` if the connection is lost.
    pub(crate) fn read(&self) -> Result<usize, Errno> {
        let ipc = self.ipc().ok_or(Errno::ENOMSG)?;
        let event = ipc.next_message();
        let _ignored = ipc.drain_notifications(); // the next call finds that the connection is lost
        match event {
            Ok(event) => event.map(|event| self.keep(&event)).ok_or(Errno::EAGAIN),
            Err(Errno::EBADMSG) => Err(Errno::EBADMSG),
            Err(_) => {
                log!(Error, c"crm_ipc_read", "Connection to {} IPC failed", self.name());
                Err(Errno::ENOMSG)
            }
        }
    }

    /// Sends a request, and waits for its reply if the flags say so. Without a timeout, a reply may take forever.
    pub(super) fn send(&self, request: &Document, flags: Flags, timeout: Option<Duration>) -> Result<Sent, Errno> {
        let Some(ipc) = self.ipc().filter(|ipc| ipc.is_connected()) else {
            log!(Notice, c"crm_ipc_send", "Can't send {} IPC requests: Connection closed", self.name());
            return Err(Errno::ENOTCONN);
        };
        let text = message_text(request);
        let text = to_bytes(&text);
        if !flags.contains(Flags::CLIENT_RESPONSE) || flags.contains(Flags::PROXIED) {
            ipc.send_with(&text, flags, Some(timeout.unwrap_or_default()))?;
            return Ok(Sent { size: HEADER_SIZE + text.len() + 1, reply: None });
        }
        let reply = ipc.call_with(&text, flags, timeout).inspect_err(|errno| {
            if *errno == Errno::ETIMEDOUT {
                log::store_blackbox(0, None);
            }
        })?;
        Ok(Sent { size: HEADER_SIZE + self.keep(&reply), reply: parse(&reply.text) })
    }
}

/// Returns an errno as a negative result.
fn negative(errno: Errno) -> c_int {
    -(errno as c_int)
}

// The functions that take a connection take null or one that has not been freed.

/// Returns the size of a connection's buffers in bytes.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_ipc_default_buffer_size() -> c_uint {
    default_buffer_size()
}

/// Creates an object that is not connected yet. It has no buffer until then.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_ipc_new(name: Text, least: usize) -> *mut Connection {
    name.to_c_string().map_or(null_mut(), |name| Box::into_raw(Box::new(Connection::new(name, least))))
}

/// Connects, or sets errno.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_ipc_connect(connection: Option<&Connection>) -> bool {
    connection.map_or(Err(Errno::ENOTCONN), Connection::connect).map_or_else(|errno| fail_with(errno, false), |()| true)
}

/// Disconnects.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_ipc_close(connection: Option<&Connection>) {
    if let Some(connection) = connection {
        connection.close();
    }
}

/// Disconnects, and frees the object.
///
/// # Safety
/// `connection` is null, or of `crm_ipc_new()` and not used again.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_ipc_destroy(connection: Option<Box<Connection>>) {
    drop(connection);
}

/// Returns the name of the daemon's socket.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_ipc_name(connection: Option<&Connection>) -> *const c_char {
    connection.map_or(null(), |connection| connection.name.as_ptr())
}

/// Returns whether the daemon is there.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_ipc_connected(connection: Option<&Connection>) -> bool {
    connection.is_some_and(Connection::is_connected)
}

/// Returns the descriptor that is readable when an event waits, or `-EINVAL`.
#[entry(on_panic = -libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_ipc_get_fd(connection: Option<&Connection>) -> c_int {
    connection.and_then(Connection::fd).unwrap_or_else(|| {
        let name = connection.map_or("unspecified".into(), Connection::name);
        log!(Error, c"crm_ipc_get_fd", "Could not obtain file descriptor for {name} IPC");
        fail_with(Errno::EINVAL, -libc::EINVAL)
    })
}

/// Returns 1 if an event waits, 0 if none does, or a negative errno.
#[entry(on_panic = -libc::ENOTCONN)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_ipc_ready(connection: Option<&Connection>) -> c_int {
    let Some(connection) = connection else { return -libc::ENOTCONN };
    connection.ipc().map_or(Err(Errno::ENOTCONN), |ipc| ipc.has_event()).map_or_else(negative, c_int::from)
}

/// Receives an event. Returns its length with the NUL, or a negative errno.
#[entry(on_panic = (-libc::ENOMSG).into())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_ipc_read(connection: Option<&Connection>) -> c_long {
    let length = connection.map_or(Err(Errno::ENOMSG), Connection::read);
    length.map_or_else(|errno| negative(errno).into(), |length| length as c_long)
}

/// Returns the text of the last event or reply. It stays until the next one.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_ipc_buffer(connection: Option<&Connection>) -> *const c_char {
    connection.map_or(null(), |connection| connection.text.borrow().as_ptr())
}

/// Returns the flags of the last event or reply.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_ipc_buffer_flags(connection: Option<&Connection>) -> u32 {
    connection.map_or(0, |connection| connection.flags.get().bits())
}

/// Sends a request. Returns the size of its reply, or else its own, or a negative errno.
#[entry(on_panic = -libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_ipc_send(
    connection: Option<&Connection>,
    request: Option<Node>,
    flags: c_uint,
    milliseconds: i32,
    reply: Out<*mut XmlNode>,
) -> c_int {
    const FUNCTION: &CStr = c"crm_ipc_send";
    let Some(connection) = connection else {
        log!(Notice, FUNCTION, "Can't send IPC request without connection (bug?)");
        return -libc::ENOTCONN;
    };
    let Some(request) = request.and_then(Node::read) else {
        return if connection.is_connected() { -libc::EINVAL } else { -libc::ENOTCONN };
    };
    let timeout = u64::try_from(milliseconds).ok().map(Duration::from_millis);
    let timeout = timeout.map(|timeout| if timeout.is_zero() { DEFAULT_TIMEOUT } else { timeout });
    let flags = Flags::from_bits_retain(flags);
    connection.send(&request, flags, timeout).map_or_else(negative, |sent| {
        if flags & (Flags::CLIENT_RESPONSE | Flags::PROXIED) == Flags::CLIENT_RESPONSE {
            write_with(reply, || sent.reply.as_ref().and_then(node::create).map_or(null_mut(), NonNull::as_ptr));
        }
        sent.size.try_into().unwrap_or(c_int::MAX)
    })
}

/// Returns 1 if a socket's peer is root or has one of these ids, 0 if not, or a negative errno.
#[entry(on_panic = -libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_ipc_is_authentic_process(
    socket: c_int,
    user: uid_t,
    group: gid_t,
    found_process: Out<pid_t>,
    found_user: Out<uid_t>,
    found_group: Out<gid_t>,
) -> c_int {
    if socket < 0 {
        return -libc::EBADF;
    }

    // SAFETY: not -1, and the caller keeps its descriptor open during this one system call
    let socket = unsafe { BorrowedFd::borrow_raw(socket) };
    getsockopt(&socket, PeerCredentials).map_or_else(negative, |peer| {
        write_optional(found_process, peer.pid());
        write_optional(found_user, peer.uid());
        write_optional(found_group, peer.gid());
        is_trusted((peer.uid(), peer.gid()), (user, group)).into()
    })
}

/// Frees an array with a message's header and text, and both of them.
///
/// # Safety
/// `event` is null, or it and both parts are from malloc(3).
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_free_ipc_event(event: *mut [libc::iovec; 2]) {
    // SAFETY: null, or an array and two parts from malloc(3) that the caller gives up
    unsafe {
        event.as_ref().into_iter().flatten().for_each(|part| libc::free(part.iov_base));
        libc::free(event.cast());
    }
}

//! libplumb's `IPC_Channel`, as `clplumbing/ipc.h` declares it. The structures here end after the last field that is used.

use crate::message::{HA_OK, HaMsg};
use core_heartbeat_messages::paths;
use glib_sys::{GHashTable, gboolean};
use heartbeat_client::Transport;
use std::{
    ffi::{CString, c_char, c_int, c_uint, c_void},
    io::{self, ErrorKind},
    os::fd::{BorrowedFd, RawFd},
    ptr::{NonNull, null_mut},
};

const IPC_OK: c_int = 0;
const IPC_INTR: c_int = 3;
/// The status of a channel that works in both directions.
const IPC_CONNECT: c_int = 1;

/// The beginning of `IPC_Channel`.
#[repr(C)]
pub(crate) struct RawChannel {
    status: c_int,
    references: c_int,
    peer: libc::pid_t,
    private: *mut c_void,
    operations: &'static Operations,
    padding: c_uint,
    bytes_remaining: c_uint,
    should_send_block: gboolean,
    should_block_fail: gboolean,
    send_queue: *const Queue,
}

/// The beginning of `IPC_Queue`.
#[repr(C)]
struct Queue {
    length: usize,
}

/// A function that only takes the channel.
type Method = unsafe extern "C-unwind" fn(*mut RawChannel) -> c_int;

/// `IPC_Ops`.
#[repr(C)]
struct Operations {
    destroy: unsafe extern "C" fn(*mut RawChannel),
    initiate_connection: Method,
    authentication: [*const c_void; 2],
    send: unsafe extern "C" fn(*mut RawChannel, *mut Payload) -> c_int,
    recv: unsafe extern "C" fn(*mut RawChannel, *mut *mut Payload) -> c_int,
    waitin: Method,
    waitout: Method,
    is_message_pending: Method,
    is_sending_blocked: Method,
    resume_io: Method,
    get_send_select_fd: Method,
    get_recv_select_fd: Method,
    queues_and_queries: [*const c_void; 9],
    disconnect: Method,
}

/// The beginning of `IPC_Message`.
#[repr(C)]
struct Payload {
    length: usize,
    buffer: *mut c_void,
    body: *const u8,
    free: Option<unsafe extern "C" fn(*mut Payload)>,
}

unsafe extern "C" {
    fn ipc_channel_constructor(kind: *const c_char, attributes: *mut GHashTable) -> Option<NonNull<RawChannel>>;
    fn wirefmt2ipcmsg(bytes: *const u8, length: usize, channel: *mut RawChannel) -> *mut Payload;
    fn msg2ipcchan(message: HaMsg, channel: *mut RawChannel) -> c_int;
}

/// Frees a payload.
///
/// # Safety
/// libplumb has made it, and the caller owns it.
unsafe fn free(payload: *mut Payload) {
    // SAFETY: the caller's promise
    unsafe { (*payload).free.inspect(|free| free(payload)) };
}

/// One of the counted references to a channel. A source of the caller's main loop may hold another.
pub(crate) struct Channel(NonNull<RawChannel>);

impl Channel {
    /// Connects to Heartbeat. Sending blocks while the channel's queue is full.
    pub(crate) fn connect() -> io::Result<Channel> {
        let path = CString::new(paths::SOCKET)?;
        // SAFETY: the strings outlive the table, and libplumb copies the path
        let raw = unsafe {
            let attributes = glib_sys::g_hash_table_new(Some(glib_sys::g_str_hash), Some(glib_sys::g_str_equal));
            glib_sys::g_hash_table_insert(
                attributes,
                c"path".as_ptr().cast_mut().cast(),
                path.as_ptr().cast_mut().cast(),
            );
            let raw = ipc_channel_constructor(c"uds_c".as_ptr(), attributes);
            glib_sys::g_hash_table_destroy(attributes);
            raw
        };
        let failure =
            || io::Error::other(format!("can't connect to {}: {}", paths::SOCKET, io::Error::last_os_error()));
        let channel = Channel::count(raw.ok_or_else(failure)?);
        channel.set_blocking(true);
        if channel.call(channel.operations().initiate_connection) == IPC_OK { Ok(channel) } else { Err(failure()) }
    }

    /// Adds a reference to a live channel.
    fn count(raw: NonNull<RawChannel>) -> Channel {
        // SAFETY: a new channel, or one with a reference
        unsafe { (*raw.as_ptr()).references += 1 };
        Channel(raw)
    }

    /// Returns the pointer for C, without a reference of its own.
    pub(crate) fn raw(&self) -> *mut RawChannel {
        self.0.as_ptr()
    }

    fn operations(&self) -> &'static Operations {
        // SAFETY: this reference keeps the channel alive
        unsafe { (*self.raw()).operations }
    }

    fn call(&self, method: Method) -> c_int {
        // SAFETY: one of this live channel's own functions
        unsafe { method(self.raw()) }
    }

    /// Returns whether the channel works in both directions.
    pub(crate) fn is_connected(&self) -> bool {
        // SAFETY: this reference keeps the channel alive
        unsafe { (*self.raw()).status == IPC_CONNECT }
    }

    /// Selects whether sending waits or fails while the queue is full.
    pub(crate) fn set_blocking(&self, blocks: bool) {
        // SAFETY: this reference keeps the channel alive
        unsafe { (*self.raw()).should_send_block = blocks.into() };
    }

    /// Returns the socket, or -1 if it is closed.
    pub(crate) fn descriptor(&self) -> RawFd {
        self.call(self.operations().get_recv_select_fd)
    }

    /// Sends a message of the caller, with the format and compression that the caller has selected in libplumb.
    pub(crate) fn send_message(&self, message: HaMsg) -> io::Result<()> {
        // SAFETY: both are alive, and the message stays the caller's
        if unsafe { msg2ipcchan(message, self.raw()) } == HA_OK { Ok(()) } else { Err(self.send_failure()) }
    }

    fn send_failure(&self) -> io::Error {
        let refusal = io::Error::new(ErrorKind::WouldBlock, "the message is too large, or the queue is full");
        if self.is_connected() { refusal } else { ended() }
    }

    /// Waits for input or the end of the connection. Returns false if a signal came first. The thread can be cancelled meanwhile.
    pub(crate) fn await_input(&self) -> bool {
        capi_ffi::call(|| self.call(self.operations().waitin)) != Some(IPC_INTR)
    }
}

/// Returns the error for the end of the connection.
fn ended() -> io::Error {
    io::Error::new(ErrorKind::UnexpectedEof, "the connection to heartbeat has ended")
}

impl Transport for Channel {
    fn send(&mut self, bytes: &[u8]) -> io::Result<()> {
        // SAFETY: libplumb copies the bytes; the channel owns the copy only if it accepts it
        unsafe {
            let payload = wirefmt2ipcmsg(bytes.as_ptr(), bytes.len(), self.raw());
            if payload.is_null() {
                return Err(ErrorKind::OutOfMemory.into());
            }
            if (self.operations().send)(self.raw(), payload) == IPC_OK {
                return Ok(());
            }
            free(payload);
        }
        Err(self.send_failure())
    }

    fn receive(&mut self) -> io::Result<Option<Vec<u8>>> {
        // the end of the connection counts as pending
        if self.call(self.operations().is_message_pending) == 0 {
            return Ok(None);
        }
        let mut payload = null_mut();
        // SAFETY: after a success, the caller of `recv` owns a payload with this many bytes
        unsafe {
            if (self.operations().recv)(self.raw(), &raw mut payload) != IPC_OK {
                return Err(ended());
            }
            let bytes = capi_ffi::bytes((*payload).body, (*payload).length).unwrap_or_default().to_vec();
            free(payload);
            Ok(Some(bytes))
        }
    }

    /// Avoids `is_sending_blocked`. That also reads, and the wait after it would miss the input.
    fn has_unsent(&self) -> bool {
        // SAFETY: a live channel has its queues
        self.is_connected() && unsafe { (*(*self.raw()).send_queue).length } > 0
    }

    fn socket(&self) -> Option<BorrowedFd<'_>> {
        let descriptor = self.descriptor();
        // SAFETY: open until the channel is disconnected, which nothing does during a wait
        (descriptor >= 0).then(|| unsafe { BorrowedFd::borrow_raw(descriptor) })
    }

    fn close(&mut self) {
        self.call(self.operations().disconnect);
    }
}

impl Clone for Channel {
    fn clone(&self) -> Channel {
        Channel::count(self.0)
    }
}

impl Drop for Channel {
    fn drop(&mut self) {
        // SAFETY: this reference keeps the channel alive
        if unsafe { (*self.raw()).references } == 1 {
            // libplumb would leak the unread messages
            self.close();
            while let Ok(Some(_)) = self.receive() {}
        }
        // SAFETY: `destroy` gives up this reference, and frees the channel with the last one
        unsafe { (self.operations().destroy)(self.raw()) };
    }
}

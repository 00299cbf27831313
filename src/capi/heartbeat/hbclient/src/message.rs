//! libplumb's `struct ha_msg`, as `ha_msg.h` declares it.

use crate::text::{Text, invalid};
use core_heartbeat_messages::{Message, NodeName, Uuid, encode, field};
use std::{
    ffi::{CString, c_char, c_int},
    io,
    mem::ManuallyDrop,
    ptr::NonNull,
};

/// The result of libplumb's and this library's functions after a success.
pub(crate) const HA_OK: c_int = 1;
/// Their result after a failure.
pub(crate) const HA_FAIL: c_int = 0;

unsafe extern "C" {
    fn wirefmt2msg(bytes: *const u8, length: usize, flags: c_int) -> Option<HaMsg>;
    fn ha_msg_del(message: HaMsg);
    fn cl_get_string(message: HaMsg, name: *const c_char) -> Text;
    fn cl_msg_modstring(message: HaMsg, name: *const c_char, value: *const c_char) -> c_int;
    fn cl_msg_moduuid(message: HaMsg, name: *const c_char, uuid: &Uuid) -> c_int;
}

/// `struct ha_msg`, which only libplumb accesses.
#[repr(C)]
struct RawMessage([u8; 0]);

/// A pointer to a live message, which the caller or an [`Owned`] frees.
#[derive(Clone, Copy)]
#[repr(transparent)]
pub(crate) struct HaMsg(NonNull<RawMessage>);

impl HaMsg {
    /// Returns the node that the message is for, or `None` if it is for all.
    pub(crate) fn destination(self) -> Option<NodeName> {
        let name = CString::new(field::DESTINATION).ok()?;
        // SAFETY: a live message and a C string; the result is copied at once
        unsafe { cl_get_string(self, name.as_ptr()) }.node().ok()
    }

    /// Replaces or adds a text field.
    pub(crate) fn with(self, name: &str, value: &str) -> io::Result<HaMsg> {
        let (name, value) = (CString::new(name)?, CString::new(value)?);
        // SAFETY: a live message and C strings, which libplumb copies
        self.check(unsafe { cl_msg_modstring(self, name.as_ptr(), value.as_ptr()) })
    }

    /// Replaces or adds a field with a UUID.
    pub(crate) fn with_uuid(self, name: &str, uuid: &Uuid) -> io::Result<HaMsg> {
        let name = CString::new(name)?;
        // SAFETY: a live message, a C string, and the 16 bytes of a `cl_uuid_t`
        self.check(unsafe { cl_msg_moduuid(self, name.as_ptr(), uuid) })
    }

    fn check(self, result: c_int) -> io::Result<HaMsg> {
        if result == HA_OK { Ok(self) } else { Err(invalid("message")) }
    }
}

/// A message that is freed when this is dropped.
pub(crate) struct Owned(HaMsg);

impl Owned {
    /// Converts a message. `None` if libplumb refuses it, which then logs the reason.
    pub(crate) fn new(message: &Message) -> Option<Owned> {
        let mut bytes = encode(message);
        let length = bytes.len();
        // libplumb reads netstrings with functions for C strings
        bytes.push(0);
        // SAFETY: libplumb copies from these bytes
        unsafe { wirefmt2msg(bytes.as_ptr(), length, 0) }.map(Owned)
    }

    /// Returns the pointer for a callback, which must not keep it.
    pub(crate) fn lend(&self) -> HaMsg {
        self.0
    }

    /// Returns the pointer for a caller, who frees it.
    pub(crate) fn give(self) -> HaMsg {
        ManuallyDrop::new(self).0
    }
}

impl Drop for Owned {
    fn drop(&mut self) {
        // SAFETY: the only owner
        unsafe { ha_msg_del(self.0) };
    }
}

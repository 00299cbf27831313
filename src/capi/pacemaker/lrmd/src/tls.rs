//! Sends messages over a caller's TLS session of libcrmcommon. This library's own connections use `capi_ffi::pacemaker`.

use capi_ffi::pacemaker::{entry, optional_function};
use core_messages::executor::{REMOTE_ID, REMOTE_KIND};
use std::ffi::{c_char, c_int, c_void};
use sys_xml::node::{self, XmlNode};

/// `psk_cred_s`, which is exported for compatibility only. Nothing uses it.
#[unsafe(no_mangle)]
pub(crate) static mut psk_cred_s: *mut c_void = std::ptr::null_mut();

/// `pcmk__remote_t`.
#[repr(C)]
struct Session([u8; 0]);

/// Sends a message with an id and a type. Only the reference's libcrmcommon has such sessions (`pcmk__remote_t`).
///
/// # Safety
/// `session` is live. `message` is a node, to which attributes are added. `kind` is null or a string.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd__remote_send_xml(
    session: *mut Session,
    message: *mut XmlNode,
    id: u32,
    kind: *const c_char,
) -> c_int {
    if message.is_null() {
        return libc::EINVAL;
    }
    // SAFETY: a node, null or a string, a live session, by the caller's contract; the type in remote_internal.h
    unsafe {
        node::set_attribute(message, REMOTE_ID, Some(&id.cast_signed().to_string()));
        if let Some(kind) = capi_ffi::pacemaker::text(kind) {
            node::set_attribute(message, REMOTE_KIND, Some(&kind));
        }
        let send = optional_function!(c"pcmk__remote_send_xml", fn(*mut Session, *mut XmlNode) -> c_int);
        send.map_or(libc::ENOTCONN, |send| send(session, message))
    }
}

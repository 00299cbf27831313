//! Sends messages over a caller's TLS session of libcrmcommon. This library's own connections use `capi_ffi::pacemaker`.

use crate::xml::set_attribute;
use capi_ffi::Text;
use capi_ffi::pacemaker::{entry, optional_function};
use core_messages::executor::{REMOTE_ID, REMOTE_KIND};
use std::ffi::{c_int, c_void};
use sys_xml::live::Node;

/// `psk_cred_s`, which is exported for compatibility only. Nothing uses it.
#[unsafe(no_mangle)]
pub(crate) static mut psk_cred_s: *mut c_void = std::ptr::null_mut();

/// `pcmk__remote_t`.
#[repr(C)]
struct Session([u8; 0]);

/// Sends a message after adding an id and a type to it. Only the reference's libcrmcommon has such sessions (`pcmk__remote_t`).
///
/// # Safety
/// `session` is live.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd__remote_send_xml(
    session: *mut Session,
    message: Option<Node>,
    id: u32,
    kind: Text,
) -> c_int {
    let Some(message) = message else { return libc::EINVAL };
    set_attribute(message, REMOTE_ID, &id.cast_signed().to_string());
    if let Some(kind) = kind.decoded() {
        set_attribute(message, REMOTE_KIND, &kind);
    }

    // SAFETY: the type in crm/common/remote_internal.h; a live session, as this function requires
    unsafe {
        let send = optional_function!(c"pcmk__remote_send_xml", fn(*mut Session, Node) -> c_int);
        send.map_or(libc::ENOTCONN, |send| send(session, message))
    }
}

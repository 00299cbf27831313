//! Declarations for the parts of libcrmcommon and libcrmservice that this library uses.

use capi_ffi::pacemaker::ServiceAction;
use std::ffi::{c_char, c_int};

/// A callback for an action.
pub(crate) type ServiceCallback = unsafe extern "C-unwind" fn(*mut ServiceAction);

/// `crm_time_t` (`crm/common/iso8601.h`), which only libcrmcommon accesses.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Time {
    _opaque: [u8; 0],
}

/// Parts of a time to show (`crm_time_log_*` in `crm/common/iso8601.h`).
pub(crate) mod show_time {
    pub(crate) const DATE: i32 = 0x1;
    pub(crate) const TIME_OF_DAY: i32 = 0x2;
    pub(crate) const TIME_ZONE: i32 = 0x4;
}

unsafe extern "C-unwind" {
    // libcrmcommon
    pub(crate) fn crm_time_new(text: *const c_char) -> *mut Time;
    pub(crate) fn crm_time_set_timet(time: *mut Time, source: *const libc::time_t);
    pub(crate) fn crm_time_as_string(time: *const Time, flags: c_int) -> *mut c_char;
    pub(crate) fn crm_time_free(time: *mut Time);
    #[cfg(not(pacemaker_3))]
    pub(crate) fn dump_xml_formatted_with_text(node: *mut sys_xml::node::XmlNode) -> *mut c_char;
    // libcrmservice
    pub(crate) fn services_action_create_generic(
        path: *const c_char,
        arguments: *const *const c_char,
    ) -> *mut ServiceAction;
    pub(crate) fn services_action_async_fork_notify(
        action: *mut ServiceAction,
        ended: Option<ServiceCallback>,
        forked: Option<ServiceCallback>,
    ) -> glib_sys::gboolean;
    pub(crate) fn services_action_sync(action: *mut ServiceAction) -> glib_sys::gboolean;
    pub(crate) fn services_action_free(action: *mut ServiceAction);
    #[cfg(not(pacemaker_3))]
    pub(crate) fn services__exit_reason(action: *const ServiceAction) -> *const c_char;
}

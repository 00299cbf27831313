//! Declarations for the parts of libcrmcommon and libcrmservice that this library uses.

use capi_ffi::Text;
use capi_ffi::pacemaker::{OwnedAction, OwnedText, TextArray};
use std::ffi::c_int;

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
    pub(crate) safe fn crm_time_new(text: Text) -> *mut Time;
    pub(crate) fn crm_time_set_timet(time: *mut Time, source: &libc::time_t);
    pub(crate) fn crm_time_as_string(time: *const Time, flags: c_int) -> OwnedText;
    pub(crate) fn crm_time_free(time: *mut Time);
    #[cfg(not(pacemaker_3))]
    pub(crate) fn dump_xml_formatted_with_text(node: *mut sys_xml::node::XmlNode) -> OwnedText;
    // libcrmservice
    pub(crate) safe fn services_action_create_generic(path: Text, arguments: TextArray) -> Option<OwnedAction>;
}

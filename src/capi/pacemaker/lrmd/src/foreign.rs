//! Declarations for the parts of pacemaker's other libraries that this library uses.

use capi_ffi::pacemaker::{ActionCallback, KeyValue, ServiceAction};
use glib_sys::{GHashTable, GList, gboolean};
use std::ffi::{c_char, c_int, c_uint, c_void};

/// A string, or null.
type Text = *const c_char;

/// A callback for an action that has ended.
pub(crate) type ServiceCallback = unsafe extern "C-unwind" fn(*mut ServiceAction);

/// `stonith_t` (`crm/stonith-ng.h`).
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Stonith {
    _state: c_uint,
    _call_id: c_int,
    #[cfg(not(pacemaker_3))]
    _call_timeout: c_int,
    _private: *mut c_void,
    pub(crate) functions: *const StonithFunctions,
}

/// The beginning of `stonith_api_operations_t`.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct StonithFunctions {
    pub(crate) free: unsafe extern "C-unwind" fn(*mut Stonith) -> c_int,
    /// `connect` to `register_level`.
    _unused: [*const c_void; 6],
    pub(crate) metadata: unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text, Text, *mut *mut c_char, c_int) -> c_int,
    pub(crate) list_agents: unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text, *mut *mut KeyValue, c_int) -> c_int,
}

/// `st_opt_sync_call`.
pub(crate) const SYNC_CALL: c_int = core_messages::fencer::Options::SYNCHRONOUS.bits() as c_int;

unsafe extern "C-unwind" {
    // libcrmcommon
    pub(crate) fn crm_default_remote_port() -> c_int;
    // libcrmservice
    pub(crate) fn resources_list_standards() -> *mut GList;
    pub(crate) fn resources_list_providers(standard: Text) -> *mut GList;
    pub(crate) fn resources_list_agents(standard: Text, provider: Text) -> *mut GList;
    /// Only the internal function of 2.1 returns an action that cannot run, with the reason. The public one returns null.
    #[cfg_attr(not(pacemaker_3), link_name = "services__create_resource_action")]
    pub(crate) fn resources_action_create(
        name: Text,
        standard: Text,
        provider: Text,
        agent: Text,
        action: Text,
        interval: c_uint,
        timeout: c_int,
        parameters: *mut GHashTable,
        flags: c_uint,
    ) -> *mut ServiceAction;
    pub(crate) fn services_action_sync(action: *mut ServiceAction) -> gboolean;
    pub(crate) fn services_action_async(action: *mut ServiceAction, ended: Option<ServiceCallback>) -> gboolean;
    pub(crate) fn services_action_free(action: *mut ServiceAction);
    pub(crate) fn services__exit_reason(action: *mut ServiceAction) -> Text;
    // libstonithd
    pub(crate) fn stonith_api_new() -> *mut Stonith;
    pub(crate) fn stonith_key_value_freeall(list: *mut KeyValue, keys: c_int, values: c_int);
    pub(crate) fn stonith__metadata_async(
        agent: Text,
        seconds: c_int,
        callback: Option<ActionCallback>,
        data: *mut c_void,
    ) -> c_int;
    pub(crate) fn stonith__watchdog_fencing_enabled_for_node(node: Text) -> gboolean;
}

//! Declarations for the parts of pacemaker's other libraries that this library uses.

use capi_ffi::Text;
use capi_ffi::pacemaker::{ActionCallback, Chain, KeyValue, OwnedAction, OwnedList, OwnedTable, OwnedText};
use glib_sys::gboolean;
use std::ffi::{c_int, c_uint, c_void};
use std::ptr::NonNull;

/// `st_opt_sync_call`.
const SYNC_CALL: c_int = core_messages::fencer::Options::SYNCHRONOUS.bits() as c_int;

// The types of the safe functions' parameters and results say all that their headers require.
unsafe extern "C-unwind" {
    // libcrmcommon
    pub(crate) safe fn crm_default_remote_port() -> c_int;
    // libcrmservice
    pub(crate) safe fn resources_list_standards() -> OwnedList<OwnedText>;
    pub(crate) safe fn resources_list_providers(standard: Text) -> OwnedList<OwnedText>;
    pub(crate) safe fn resources_list_agents(standard: Text, provider: Text) -> OwnedList<OwnedText>;
    /// Only the internal function of 2.1 returns an action that cannot run, with the reason. The public one returns null.
    #[cfg_attr(not(pacemaker_3), link_name = "services__create_resource_action")]
    pub(crate) safe fn resources_action_create(
        name: Text,
        standard: Text,
        provider: Text,
        agent: Text,
        action: Text,
        interval: c_uint,
        timeout: c_int,
        parameters: OwnedTable,
        flags: c_uint,
    ) -> Option<OwnedAction>;
    // libstonithd
    safe fn stonith_api_new() -> Option<NonNull<Stonith>>;
    pub(crate) fn stonith__metadata_async(
        agent: Text,
        seconds: c_int,
        callback: ActionCallback,
        data: *mut c_void,
    ) -> c_int;
    pub(crate) safe fn stonith__watchdog_fencing_enabled_for_node(node: Text) -> gboolean;
}

/// `stonith_t` (`crm/stonith-ng.h`).
#[repr(C)]
struct Stonith {
    _state: c_uint,
    _call_id: c_int,
    #[cfg(not(pacemaker_3))]
    _call_timeout: c_int,
    _private: *mut c_void,
    functions: *const StonithFunctions,
}

/// The beginning of `stonith_api_operations_t`.
#[repr(C)]
#[derive(Clone, Copy)]
struct StonithFunctions {
    free: unsafe extern "C-unwind" fn(NonNull<Stonith>) -> c_int,
    /// `connect` to `register_level`.
    _unused: [*const c_void; 6],
    metadata: unsafe extern "C-unwind" fn(NonNull<Stonith>, c_int, Text, Text, &mut OwnedText, c_int) -> c_int,
    list_agents: unsafe extern "C-unwind" fn(NonNull<Stonith>, c_int, Text, &mut Chain<KeyValue>, c_int) -> c_int,
}

/// This host's fence agents: an object of libstonithd that is never connected to the fencer.
pub(crate) struct FenceAgents {
    object: NonNull<Stonith>,
    functions: StonithFunctions,
}

impl FenceAgents {
    /// Creates the object. Returns `None` if there is no memory.
    pub(crate) fn new() -> Option<FenceAgents> {
        let object = stonith_api_new()?;
        // SAFETY: stonith_api_new(): a new object has a table of functions
        let functions = unsafe { *object.as_ref().functions };
        Some(FenceAgents { object, functions })
    }

    /// Returns a list whose values are the agents' names.
    pub(crate) fn list(&self) -> Chain<KeyValue> {
        let mut names = Chain::default();
        // SAFETY: the object's own function; it appends elements from malloc(3)
        unsafe { (self.functions.list_agents)(self.object, SYNC_CALL, Text::NULL, &mut names, 0) };
        names
    }

    /// Returns 0 or a negative code, and an agent's meta-data.
    pub(crate) fn metadata(&self, agent: Text, namespace: Text) -> (c_int, OwnedText) {
        let mut output = OwnedText::default();
        // SAFETY: the object's own function; it stores a string from malloc(3), or nothing
        let code = unsafe { (self.functions.metadata)(self.object, SYNC_CALL, agent, namespace, &mut output, 0) };
        (code, output)
    }
}

impl Drop for FenceAgents {
    fn drop(&mut self) {
        // SAFETY: the object's own function, and this is its only owner
        unsafe { (self.functions.free)(self.object) };
    }
}

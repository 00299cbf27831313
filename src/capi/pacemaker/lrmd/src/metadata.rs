//! Runs agents for their meta-data. The library does this itself, without the executor.

use crate::agents::STONITH;
use crate::connection::EINVAL;
use crate::foreign;
use crate::lists::{lrmd_key_value_freeall, pairs};
use crate::types::{Lrmd, ResourceInfo};
use capi_ffi::pacemaker::{
    ActionCallback, ActionResult, KeyValue, ServiceAction, copy, entry, free, guarded, insert, log, table, text,
};
use core_agents::{ExecStatus, ocf};
use glib_sys::GHashTable;
use std::ffi::{CStr, c_char, c_int, c_uint, c_void};
use std::ptr::null_mut;

const ACTION: &CStr = c"meta-data";
/// Timeout of an agent in milliseconds.
const TIMEOUT: c_int = if cfg!(pacemaker_3) { 20_000 } else { 30_000 };
const EIO: c_int = -libc::EIO;

/// An action of libcrmservice, which is freed on drop.
struct Action(*mut ServiceAction);

impl Action {
    /// Creates a `meta-data` action for an agent without starting it. Returns `None` if libcrmservice returns null.
    ///
    /// # Safety
    /// The texts are null or strings. `parameters` is null or a table, which the action frees.
    unsafe fn new(
        name: *const c_char,
        [standard, provider, kind]: [*const c_char; 3],
        parameters: *mut GHashTable,
    ) -> Option<Action> {
        // SAFETY: resources_action_create(): the caller's contract, passed on
        let action = unsafe {
            foreign::resources_action_create(name, standard, provider, kind, ACTION.as_ptr(), 0, TIMEOUT, parameters, 0)
        };
        if action.is_null() { None } else { Some(Action(action)) }
    }

    /// Returns the action's `svc_action_t`.
    fn fields(&self) -> &ServiceAction {
        // SAFETY: an action of libcrmservice that is not freed
        unsafe { &*self.0 }
    }

    /// Returns whether the action can be run. If not, libcrmservice has already set its result.
    fn can_start(&self) -> bool {
        cfg!(pacemaker_3) || self.fields().rc.get() == ocf::UNKNOWN
    }
}

impl Drop for Action {
    fn drop(&mut self) {
        // SAFETY: services_action_free(): not used any more
        unsafe { foreign::services_action_free(self.0) };
    }
}

/// Writes a fence agent's meta-data from libstonithd to `output`; the caller frees it. Returns 0 or a negative code.
///
/// # Safety
/// The texts are null or strings. `output` is valid for a write.
unsafe fn fence_agent_metadata(provider: *const c_char, kind: *const c_char, output: *mut *mut c_char) -> c_int {
    // SAFETY: stonith_api_new(): the result is used and freed only by its own functions; the caller's contract
    unsafe {
        let fencer = foreign::stonith_api_new();
        let Some(functions) = fencer.as_ref().and_then(|fencer| fencer.functions.as_ref()) else {
            log!(Error, c"stonith_get_metadata", "Could not get fence agent meta-data: API memory allocation failed");
            return -libc::ENOMEM;
        };
        let (metadata, free) = (functions.metadata, functions.free);
        let code = metadata(fencer, foreign::SYNC_CALL, kind, provider, output, 0);
        free(fencer);
        if code == 0 && (*output).is_null() { EIO } else { code }
    }
}

/// Gets a resource agent's meta-data synchronously and writes it to `output`; the caller frees it. `names` are
/// standard, provider and type. Returns 0 or a negative errno.
///
/// # Safety
/// `standard` and `kind` are strings, `provider` is null or a string. `parameters` is a table, which is freed. `output` is valid
/// for a write.
unsafe fn resource_agent_metadata(
    names: [*const c_char; 3],
    parameters: *mut GHashTable,
    output: *mut *mut c_char,
) -> c_int {
    const FUNCTION: &CStr = c"lrmd_api_get_metadata_params";
    let [standard, provider, kind] = names;
    // SAFETY: the caller's contract, passed on
    let Some(action) = unsafe { Action::new(kind, names, parameters) }.filter(Action::can_start) else { return EINVAL };
    // SAFETY: services_action_sync(): an action that was not started
    let succeeded = unsafe { foreign::services_action_sync(action.0) } != 0;
    let metadata = action.fields().stdout_data.as_ptr();
    if !succeeded || metadata.is_null() {
        // SAFETY: null or strings, by the caller's contract
        let names = unsafe { [text(standard), text(provider), text(kind)] };
        let [standard, provider, kind] = names.map(|name| name.unwrap_or_else(|| "(null)".to_owned()));
        let what = if succeeded { "receive" } else { "retrieve" };
        log!(Error, FUNCTION, "Failed to {what} meta-data for {standard}:{provider}:{kind}");
        return EIO;
    }
    // SAFETY: a string of the action; valid for a write, by the caller's contract
    unsafe { output.write(copy(metadata)) };
    0
}

/// A caller's callback for meta-data.
struct Recipient {
    callback: ActionCallback,
    data: *mut c_void,
}

impl Recipient {
    /// Calls the caller's callback with an exit status, an execution status, a reason and the agent's output.
    ///
    /// # Safety
    /// `reason`, `stdout` and `stderr` are null or strings.
    unsafe fn report(&self, code: c_int, status: c_int, reason: *const c_char, [stdout, stderr]: [*mut c_char; 2]) {
        // SAFETY: null or a string
        let reason = unsafe { copy(reason) };
        let result = ActionResult { exit_status: code, execution_status: status, exit_reason: reason, stdout, stderr };
        let (callback, data) = (self.callback, self.data);
        // SAFETY: the caller's function; the result lives until it returns
        capi_ffi::pacemaker::call(|| unsafe { callback(0, &raw const result, data) });
        // SAFETY: copied above
        unsafe { free(reason) };
    }

    /// Reports a failure before the agent was started.
    fn report_failure(&self, code: c_int, status: ExecStatus, reason: &CStr) {
        // SAFETY: a string; there is no output
        unsafe { self.report(code, status as c_int, reason.as_ptr(), [null_mut(); 2]) };
    }

    /// Calls the caller's callback with the result and the output of an action.
    ///
    /// # Safety
    /// `action` is an action of libcrmservice.
    unsafe fn report_action(&self, action: *mut ServiceAction) {
        // SAFETY: an action, by the caller's contract
        unsafe {
            let reason = foreign::services__exit_reason(action);
            let fields = &*action;
            let output = [fields.stdout_data.as_ptr(), fields.stderr_data.as_ptr()];
            self.report(fields.rc.get(), fields.status.get(), reason, output);
        }
    }
}

/// Reports the result of an agent that has ended to the [`Recipient`] in its `cb_data`, and frees the recipient.
unsafe extern "C-unwind" fn on_action_end(action: *mut ServiceAction) {
    guarded((), || {
        // SAFETY: an action of libcrmservice that `start_metadata_action` started with this callback; it is called once
        unsafe {
            let recipient = Box::from_raw((*action).cb_data.get().cast::<Recipient>());
            recipient.report_action(action);
        }
    });
}

/// Starts a resource agent's `meta-data` action in the main loop, which reports the result to `recipient`. If the
/// action cannot be created, reports that at once. Returns a standard code.
///
/// # Safety
/// `resource` has a standard and a type.
unsafe fn start_metadata_action(resource: &ResourceInfo, recipient: Recipient) -> c_int {
    let name = if resource.id.is_null() { resource.kind } else { resource.id };
    let names = [resource.standard, resource.provider, resource.kind].map(<*mut c_char>::cast_const);
    // SAFETY: null or strings, by the caller's contract
    let Some(action) = (unsafe { Action::new(name, names, null_mut()) }) else {
        recipient.report_failure(ocf::UNKNOWN_ERROR, ExecStatus::Error, c"Out of memory");
        return libc::ENOMEM;
    };
    if !action.can_start() {
        // SAFETY: an action created above
        unsafe { recipient.report_action(action.0) };
        return libc::EINVAL;
    }
    let recipient = Box::into_raw(Box::new(recipient));
    // SAFETY: an action that was not started; once it is started, libcrmservice owns it
    unsafe {
        action.fields().cb_data.set(recipient.cast());
        if foreign::services_action_async(action.0, Some(on_action_end)) == 0 {
            action.fields().cb_data.set(null_mut());
            drop(Box::from_raw(recipient));
            return capi_ffi::pacemaker::results::legacy_to_rc(capi_ffi::pacemaker::results::ERR_GENERIC);
        }
    }
    std::mem::forget(action);
    0
}

/// Calls `get_metadata_params()` of the connection's function table without parameters.
///
/// # Safety
/// `lrmd` is of this library. The texts are null or strings. `output` is null or valid for a write.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn get_metadata(
    lrmd: *mut Lrmd,
    standard: *const c_char,
    provider: *const c_char,
    kind: *const c_char,
    output: *mut *mut c_char,
    options: c_uint,
) -> c_int {
    // SAFETY: the caller's contract, passed on; a caller may have replaced the function in its table
    unsafe {
        let operations = lrmd.as_ref().and_then(|lrmd| lrmd.operations.as_ref());
        let function = operations.and_then(|operations| operations.get_metadata_params).unwrap_or(get_metadata_params);
        function(lrmd, standard, provider, kind, output, options, null_mut())
    }
}

/// Gets an agent's meta-data on this host, synchronously, and writes it to `output`; the caller frees it. Fence
/// agents do not get `parameters`. Returns 0 or a negative code.
///
/// # Safety
/// The texts are null or strings. `output` is null or valid for a write. `parameters` is null or a list, which is freed.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn get_metadata_params(
    _lrmd: *mut Lrmd,
    standard: *const c_char,
    provider: *const c_char,
    kind: *const c_char,
    output: *mut *mut c_char,
    _options: c_uint,
    parameters: *mut KeyValue,
) -> c_int {
    let is_complete = !standard.is_null() && !kind.is_null() && !output.is_null();
    // SAFETY: a string
    if !is_complete || unsafe { CStr::from_ptr(standard) }.to_bytes().eq_ignore_ascii_case(STONITH.to_bytes()) {
        // SAFETY: the caller's contract, passed on
        return unsafe {
            lrmd_key_value_freeall(parameters);
            if is_complete { fence_agent_metadata(provider, kind, output) } else { EINVAL }
        };
    }
    let parameter_table = table();
    // SAFETY: the caller's contract, passed on
    unsafe {
        for (key, value) in pairs(parameters) {
            insert(parameter_table, key.as_ptr(), value.as_ptr());
        }
        lrmd_key_value_freeall(parameters);
        resource_agent_metadata([standard, provider, kind], parameter_table, output)
    }
}

/// Runs an agent for its meta-data. Always calls the callback, either at once or from the main loop. Returns a standard
/// result code.
///
/// # Safety
/// `resource` is null or of this library; `data` is the callback's.
#[entry(on_panic = libc::EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd__metadata_async(
    resource: *mut ResourceInfo,
    callback: Option<ActionCallback>,
    data: *mut c_void,
) -> c_int {
    let Some(callback) = callback else { return libc::EINVAL };
    let recipient = Recipient { callback, data };
    // SAFETY: null or of this library, by the caller's contract
    let resource = unsafe { resource.as_ref() };
    let Some(resource) = resource.filter(|resource| !resource.standard.is_null() && !resource.kind.is_null()) else {
        recipient.report_failure(ocf::NOT_CONFIGURED, ExecStatus::ErrorFatal, c"Invalid resource specification");
        return libc::EINVAL;
    };
    // SAFETY: strings; stonith__metadata_async() calls the caller's function
    unsafe {
        if CStr::from_ptr(resource.standard) == STONITH {
            let request = || foreign::stonith__metadata_async(resource.kind, TIMEOUT / 1000, Some(callback), data);
            return capi_ffi::pacemaker::call(request).unwrap_or(libc::ECANCELED);
        }
        start_metadata_action(resource, recipient)
    }
}

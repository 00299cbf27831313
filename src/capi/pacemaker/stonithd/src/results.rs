//! Results of requests and agents: as C structures, as codes, and as attributes of nodes.
//!
//! Counterpart: parts of `lib/fencing/st_actions.c` (2.1.5).

use crate::types::{CallbackData, Event};
use capi_ffi::pacemaker::{ActionResult, c_text, entry, results::rc_to_legacy, text};
use core_agents::{ExecStatus, Outcome};
use core_messages::fencer::{FenceResult, errno};
use std::ffi::{CString, c_char, c_int, c_void};
use std::ptr::{null, null_mut};

/// Standard code for a general error (`pcmk_rc_error`).
const RC_ERROR: c_int = -1001;
/// Exit status if there is no result (`CRM_EX_ERROR`).
const NO_RESULT: c_int = 1;

/// A result, and the strings that its C structure points to.
pub(crate) struct CResult {
    c: ActionResult,
    _texts: [Option<CString>; 2],
}

impl CResult {
    /// Copies a result to a `pcmk__action_result_t`. Its output becomes standard output; standard error is null.
    pub(crate) fn new(result: &FenceResult) -> CResult {
        let Outcome { code, status, reason } = &result.outcome;
        let texts = [reason, &result.output].map(|text| text.as_deref().map(c_text));
        let [exit_reason, stdout] = texts.each_ref().map(|text| pointer(text.as_ref()).cast_mut());
        let (exit_status, execution_status) = (*code, *status as c_int);
        let c = ActionResult { exit_status, execution_status, exit_reason, stdout, stderr: null_mut() };
        CResult { c, _texts: texts }
    }

    /// Returns a pointer to the C structure, which lives as long as this object.
    pub(crate) fn as_ptr(&self) -> *const ActionResult {
        &raw const self.c
    }
}

/// Returns a pointer to a string, or null.
pub(crate) fn pointer(text: Option<&CString>) -> *const c_char {
    text.map_or(null(), |text| text.as_ptr())
}

/// Returns 0 or the negative errno for the result of a request.
pub(crate) fn legacy_code(result: &FenceResult) -> c_int {
    -errno::of(&result.outcome)
}

/// Returns the standard code for an agent's result.
///
/// # Safety
/// The strings of `result` are live.
pub(crate) unsafe fn standard_code(result: &ActionResult) -> c_int {
    // SAFETY: null or a string, by the caller's contract
    let stderr = unsafe { text(result.stderr) };
    let outcome = Outcome::new(result.exit_status, ExecStatus::of(result.execution_status));
    errno::of_agent(&outcome, stderr.as_deref()).unwrap_or(RC_ERROR)
}

/// Returns 0 or the negative errno for an agent's result.
///
/// # Safety
/// As for [`standard_code`].
pub(crate) unsafe fn legacy_code_of_agent(result: &ActionResult) -> c_int {
    // SAFETY: the caller's contract, passed on
    rc_to_legacy(unsafe { standard_code(result) })
}

/// Returns the result that callbacks get in the field `opaque`.
///
/// # Safety
/// `opaque` is null or points to a live result.
unsafe fn result_in_opaque<'a>(opaque: *const c_void) -> Option<&'a ActionResult> {
    // SAFETY: the caller's contract, passed on
    unsafe { opaque.cast::<ActionResult>().as_ref() }
}

/// Returns the full result in the data of a result callback, or `None` for null.
///
/// # Safety
/// `data` is null or data that this library passed to a callback that has not returned.
unsafe fn result_of_call<'a>(data: *const CallbackData) -> Option<&'a ActionResult> {
    // SAFETY: the caller's contract, passed on
    unsafe { result_in_opaque(data.as_ref()?.result) }
}

/// Returns the full result in an event, or `None` for null.
///
/// # Safety
/// `event` is null or an event that this library passed to a callback that has not returned.
unsafe fn result_of_event<'a>(event: *const Event) -> Option<&'a ActionResult> {
    // SAFETY: the caller's contract, passed on
    unsafe { result_in_opaque(event.as_ref()?.result) }
}

/// Returns the exit status of a call.
///
/// # Safety
/// `data` is null or a callback's, which has not returned.
#[entry(on_panic = NO_RESULT, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__exit_status(data: *const CallbackData) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { result_of_call(data) }.map_or(NO_RESULT, |result| result.exit_status)
}

/// Returns the execution status of a call.
///
/// # Safety
/// As `stonith__exit_status()`.
#[entry(on_panic = ExecStatus::Unknown as c_int, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__execution_status(data: *const CallbackData) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { result_of_call(data) }.map_or(ExecStatus::Unknown as c_int, |result| result.execution_status)
}

/// Returns the exit reason of a call, or null.
///
/// # Safety
/// As `stonith__exit_status()`.
#[entry(on_panic = null(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__exit_reason(data: *const CallbackData) -> *const c_char {
    // SAFETY: the caller's contract, passed on
    unsafe { result_of_call(data) }.map_or(null(), |result| result.exit_reason)
}

/// Returns the exit status in an event.
///
/// # Safety
/// `event` is null or a callback's, which has not returned.
#[entry(on_panic = NO_RESULT, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn stonith__event_exit_status(event: *const Event) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { result_of_event(event) }.map_or(NO_RESULT, |result| result.exit_status)
}

/// Returns the execution status in an event.
///
/// # Safety
/// As `stonith__event_exit_status()`.
#[entry(on_panic = ExecStatus::Unknown as c_int, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn stonith__event_execution_status(event: *const Event) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { result_of_event(event) }.map_or(ExecStatus::Unknown as c_int, |result| result.execution_status)
}

/// Returns the exit reason in an event, or null.
///
/// # Safety
/// As `stonith__event_exit_status()`.
#[entry(on_panic = null(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn stonith__event_exit_reason(event: *const Event) -> *const c_char {
    // SAFETY: the caller's contract, passed on
    unsafe { result_of_event(event) }.map_or(null(), |result| result.exit_reason)
}

/// Returns the standard code for an agent's result.
///
/// # Safety
/// `result` is a live result.
#[entry(on_panic = RC_ERROR, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__result2rc(result: *const ActionResult) -> c_int {
    // SAFETY: null or live, by the caller's contract
    unsafe { result.as_ref().map_or(RC_ERROR, |result| standard_code(result)) }
}

/// Returns the execution status for a legacy result, which is 0 or a negative errno.
///
/// # Safety
/// Always safe.
#[entry(on_panic = ExecStatus::Error as c_int, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__legacy2status(code: c_int) -> c_int {
    errno::outcome(code.saturating_neg().max(0)).status as c_int
}

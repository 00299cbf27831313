//! Results of requests and agents: as C structures, as codes, and as attributes of nodes.
//!
//! Counterpart: parts of `lib/fencing/st_actions.c` (2.1.5).

use crate::types::{CallbackData, Event};
use capi_ffi::In;
use capi_ffi::pacemaker::{ActionResult, entry, results::rc_to_legacy};
use core_agents::{ExecStatus, Outcome};
use core_messages::fencer::{FenceResult, errno};
use std::ffi::{c_char, c_int};
use std::ptr::null;

/// Standard code for a general error (`pcmk_rc_error`).
const RC_ERROR: c_int = -1001;
/// Exit status if there is no result (`CRM_EX_ERROR`).
const NO_RESULT: c_int = 1;

/// Copies a result to a `pcmk__action_result_t`. Its output becomes standard output; standard error is null.
pub(crate) fn to_c_result(result: &FenceResult) -> ActionResult {
    let Outcome { code, status, reason } = &result.outcome;
    ActionResult {
        exit_reason: reason.as_deref().into(),
        stdout: result.output.as_deref().into(),
        ..ActionResult::new(*code, *status as c_int)
    }
}

/// Copies the statuses and the reason of a result. No result counts as an error of unknown status.
pub(crate) fn outcome_of(result: In<ActionResult>) -> Outcome {
    let reason = result.and_then(|result| result.exit_reason.owned());
    Outcome { code: exit_status(result), status: ExecStatus::of(execution_status(result)), reason }
}

/// Returns 0 or the negative errno for the result of a request.
pub(crate) fn legacy_code(result: &FenceResult) -> c_int {
    -errno::of(&result.outcome)
}

/// Returns the standard code for an agent's result.
fn standard_code(result: &ActionResult) -> c_int {
    let outcome = Outcome::new(result.exit_status, ExecStatus::of(result.execution_status));
    errno::of_agent(&outcome, result.stderr.decoded().as_deref()).unwrap_or(RC_ERROR)
}

/// Returns 0 or the negative errno for an agent's result.
pub(crate) fn legacy_code_of_agent(result: &ActionResult) -> c_int {
    rc_to_legacy(standard_code(result))
}

fn exit_status(result: In<ActionResult>) -> c_int {
    result.map_or(NO_RESULT, |result| result.exit_status)
}

fn execution_status(result: In<ActionResult>) -> c_int {
    result.map_or(ExecStatus::Unknown as c_int, |result| result.execution_status)
}

fn exit_reason(result: In<ActionResult>) -> *const c_char {
    result.map_or(null(), |result| result.exit_reason.as_text().as_ptr())
}

/// Returns the exit status of a call.
#[entry(on_panic = NO_RESULT, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__exit_status(data: In<CallbackData>) -> c_int {
    exit_status(data.and_then(|data| data.result))
}

/// Returns the execution status of a call.
#[entry(on_panic = ExecStatus::Unknown as c_int, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__execution_status(data: In<CallbackData>) -> c_int {
    execution_status(data.and_then(|data| data.result))
}

/// Returns the exit reason of a call, or null.
#[entry(on_panic = null(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__exit_reason(data: In<CallbackData>) -> *const c_char {
    exit_reason(data.and_then(|data| data.result))
}

/// Returns the exit status in an event.
#[entry(on_panic = NO_RESULT, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__event_exit_status(event: In<Event>) -> c_int {
    exit_status(event.and_then(|event| event.result))
}

/// Returns the execution status in an event.
#[entry(on_panic = ExecStatus::Unknown as c_int, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__event_execution_status(event: In<Event>) -> c_int {
    execution_status(event.and_then(|event| event.result))
}

/// Returns the exit reason in an event, or null.
#[entry(on_panic = null(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__event_exit_reason(event: In<Event>) -> *const c_char {
    exit_reason(event.and_then(|event| event.result))
}

/// Returns the standard code for an agent's result.
#[entry(on_panic = RC_ERROR, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__result2rc(result: In<ActionResult>) -> c_int {
    result.map_or(RC_ERROR, standard_code)
}

/// Returns the execution status for a legacy result, which is 0 or a negative errno.
#[entry(on_panic = ExecStatus::Error as c_int, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__legacy2status(code: c_int) -> c_int {
    errno::outcome(code.saturating_neg().max(0)).status as c_int
}

//! Results of actions.

use crate::types::{Op, class_named};
use capi_ffi::pacemaker::{ServiceAction, entry, formatted, log, text};
use core_agents::{Class, ExecStatus, Outcome, ocf};
use std::ffi::{CString, c_char, c_int};
use std::ptr::{null, null_mut};

/// Sets an action's result.
pub(crate) fn set(op: Op, outcome: &Outcome) {
    op.rc.set(outcome.code);
    op.status.set(outcome.status as c_int);
    set_reason(op, outcome.reason.as_ref().map(|reason| CString::new(reason.replace('\0', "")).unwrap_or_default()));
}

/// Sets the exit reason. Keeps an equal one in place, because a caller may hold a pointer to it.
fn set_reason(op: Op, reason: Option<CString>) {
    let mut current = op.private().exit_reason.borrow_mut();
    if *current != reason {
        *current = reason;
    }
}

/// Marks an action as cancelled. Keeps its exit status.
pub(crate) fn set_cancelled(op: Op) {
    op.status.set(ExecStatus::Cancelled as c_int);
    set_reason(op, None);
}

/// Returns the result for an action whose system call failed (`services__handle_exec_error()`).
pub(crate) fn exec_error_outcome(op: Op, errno: i32) -> Outcome {
    let exec = op.private().exec.borrow().as_ref().map(|exec| exec.to_string_lossy().into_owned());
    let name = exec.or_else(|| op.agent.text()).unwrap_or_else(|| op.name());
    let action = op.action.text().unwrap_or_default();
    op.class().unavailable(&action, &name, errno, &capi_ffi::pacemaker::results::describe(errno))
}

/// Sets an action's result.
///
/// # Safety
/// `action` is null or of this library; `reason` is null or a string.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services__set_result(
    action: *mut ServiceAction,
    agent_status: c_int,
    exec_status: c_int,
    reason: *const c_char,
) {
    // SAFETY: the caller's contract, passed on
    let Some(op) = (unsafe { Op::of(action) }) else { return };
    op.rc.set(agent_status);
    op.status.set(exec_status);
    // SAFETY: null or a string, by the caller's contract
    set_reason(op, (!reason.is_null()).then(|| unsafe { std::ffi::CStr::from_ptr(reason) }.to_owned()));
}

/// Returns the reason for an action's result, or null if there is none.
///
/// # Safety
/// `action` is null or of this library. The text stays until the next result.
#[entry(on_panic = null(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services__exit_reason(action: *mut ServiceAction) -> *const c_char {
    // SAFETY: the caller's contract, passed on
    let Some(op) = (unsafe { Op::of(action) }) else { return null() };
    op.private().exit_reason.borrow().as_ref().map_or(null(), |reason| reason.as_ptr())
}

/// Returns an action's standard output and removes it from the action. The caller frees it.
///
/// # Safety
/// `action` is null or of this library.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services__grab_stdout(action: *mut ServiceAction) -> *mut c_char {
    // SAFETY: the caller's contract, passed on
    unsafe { Op::of(action) }.map_or(null_mut(), |op| op.stdout_data.take())
}

/// Like `services__grab_stdout()`, for standard error.
///
/// # Safety
/// `action` is null or of this library.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services__grab_stderr(action: *mut ServiceAction) -> *mut c_char {
    // SAFETY: the caller's contract, passed on
    unsafe { Op::of(action) }.map_or(null_mut(), |op| op.stderr_data.take())
}

/// Converts an agent's exit status to an OCF exit status.
///
/// # Safety
/// The texts are null or strings.
#[entry(on_panic = ocf::UNKNOWN_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_result2ocf(
    standard: *const c_char,
    action: *const c_char,
    exit_status: c_int,
) -> c_int {
    // SAFETY: null or strings, by the caller's contract
    let (standard, action) = unsafe { (text(standard), text(action)) };
    let class = standard.as_deref().map_or(Class::Other, class_named);
    if !matches!(class, Class::Ocf | Class::Systemd | Class::Nagios | Class::Lsb) {
        let standard = standard.as_deref().unwrap_or("unspecified");
        log!(Warning, c"services_result2ocf", "Treating result from unknown standard '{standard}' as OCF");
    }
    class.to_ocf(action.as_deref().unwrap_or_default(), exit_status)
}

/// Like `services__set_result()`, with a format and its arguments in place of the reason.
///
/// # Safety
/// `action` is null or of this library; format and arguments are printf(3)'s.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services__format_result(
    action: *mut ServiceAction,
    agent_status: c_int,
    exec_status: c_int,
    format: *const c_char,
    arguments: ...
) {
    // SAFETY: the caller's contract, passed on
    unsafe {
        let reason = formatted(format, arguments);
        services__set_result(action, agent_status, exec_status, reason.as_ref().map_or(null(), |text| text.as_ptr()));
    }
}

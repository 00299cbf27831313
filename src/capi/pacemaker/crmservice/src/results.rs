//! Results of actions.

use crate::types::{Action, Op, class_named};
use capi_ffi::pacemaker::{entry, formatted, log};
use capi_ffi::{Handle, Text};
use core_agents::{Class, ExecStatus, Outcome, ocf};
use std::ffi::{CString, c_char, c_int};
use std::ptr::{null, null_mut};

/// Sets an action's result.
pub(crate) fn set(op: &Op, outcome: &Outcome) {
    let reason = outcome.reason.as_ref().map(|reason| CString::new(reason.replace('\0', "")).unwrap_or_default());
    set_fields(op, outcome.code, outcome.status as c_int, reason);
}

/// Does the same with a caller's numbers, which need not be known statuses.
fn set_fields(op: &Op, agent_status: c_int, exec_status: c_int, reason: Option<CString>) {
    op.rc.set(agent_status);
    op.status.set(exec_status);
    set_reason(op, reason);
}

/// Sets the exit reason. Keeps an equal one in place, because a caller may hold a pointer to it.
fn set_reason(op: &Op, reason: Option<CString>) {
    let mut current = op.private().exit_reason.borrow_mut();
    if *current != reason {
        *current = reason;
    }
}

/// Marks an action as cancelled. Keeps its exit status.
pub(crate) fn set_cancelled(op: &Op) {
    op.status.set(ExecStatus::Cancelled as c_int);
    set_reason(op, None);
}

/// Returns the result for an action whose system call failed (`services__handle_exec_error()`).
pub(crate) fn exec_error_outcome(op: &Op, errno: i32) -> Outcome {
    let exec = op.private().exec.borrow().as_ref().map(|exec| exec.to_string_lossy().into_owned());
    let name = exec.or_else(|| op.agent.text()).unwrap_or_else(|| op.name());
    let action = op.action.text().unwrap_or_default();
    op.class().unavailable(&action, &name, errno, &capi_ffi::pacemaker::results::describe(errno))
}

/// Sets an action's result.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services__set_result(
    action: Handle<Action>,
    agent_status: c_int,
    exec_status: c_int,
    reason: Text,
) {
    if let Some(op) = &Op::of(action) {
        set_fields(op, agent_status, exec_status, reason.to_c_string());
    }
}

/// Returns the reason for an action's result, or null if there is none. The text stays until the next result.
#[entry(on_panic = null(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services__exit_reason(action: Handle<Action>) -> *const c_char {
    let Some(op) = &Op::of(action) else { return null() };
    op.private().exit_reason.borrow().as_ref().map_or(null(), |reason| reason.as_ptr())
}

/// Returns an action's standard output and removes it from the action. The caller frees it.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services__grab_stdout(action: Handle<Action>) -> *mut c_char {
    Op::of(action).map_or(null_mut(), |op| op.stdout_data.take().into_raw())
}

/// Like `services__grab_stdout()`, for standard error.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services__grab_stderr(action: Handle<Action>) -> *mut c_char {
    Op::of(action).map_or(null_mut(), |op| op.stderr_data.take().into_raw())
}

/// Converts an agent's exit status to an OCF exit status.
#[entry(on_panic = ocf::UNKNOWN_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_result2ocf(standard: Text, action: Text, exit_status: c_int) -> c_int {
    let standard = standard.decoded();
    let class = standard.as_deref().map_or(Class::Other, class_named);
    if !matches!(class, Class::Ocf | Class::Systemd | Class::Nagios | Class::Lsb) {
        let standard = standard.as_deref().unwrap_or("unspecified");
        log!(Warning, c"services_result2ocf", "Treating result from unknown standard '{standard}' as OCF");
    }
    class.to_ocf(&action.decoded().unwrap_or_default(), exit_status)
}

/// Like `services__set_result()`, with a format and its arguments in place of the reason.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services__format_result(
    action: Handle<Action>,
    agent_status: c_int,
    exec_status: c_int,
    format: *const c_char,
    arguments: ...
) {
    if let Some(op) = &Op::of(action) {
        // SAFETY: crm/services_internal.h declares the format and its arguments as those of printf(3)
        set_fields(op, agent_status, exec_status, unsafe { formatted(format, arguments) });
    }
}

//! Functions for a supervised child, some of which a process may also call before it has one.

use crate::pipes::{Command, Parent};
use crate::state::{Status, check_live, lock_data, state, take_turn};
use core_types::CsError;
use std::ffi::c_int;
use std::sync::Arc;

/// Returns the pipes to the parent, or `CS_ERR_BAD_HANDLE` if this process's status is not one of `statuses`.
fn parent_pipes(statuses: &[Status]) -> Result<Arc<Parent>, CsError> {
    let state = state();
    if !statuses.contains(&state.status) {
        return Err(CsError::BadHandle);
    }
    state.parent.clone().ok_or(CsError::BadHandle)
}

/// Starts the supervision by the parent. With a quorum policy, waits for quorum.
pub(crate) fn start() -> Result<(), CsError> {
    let parent = parent_pipes(&[Status::Registered])?;
    let policy = state().policy;
    send_command(&parent, Command::Start, policy.quorum || policy.cmap)?;
    state().status = Status::Started;
    Ok(())
}

/// Makes the parent stop the supervision. Returns `CS_ERR_BAD_HANDLE` unless it is started.
pub(crate) fn stop() -> Result<(), CsError> {
    let parent = parent_pipes(&[Status::Started])?;
    let cmap = state().policy.cmap;
    send_command(&parent, Command::Stop, cmap)?;
    state().status = Status::Registered;
    Ok(())
}

/// Sends a command to the parent and then to the health check thread. With `has_reply`, waits for the parent's result
/// in between and stops at an error.
fn send_command(parent: &Parent, command: Command, has_reply: bool) -> Result<(), CsError> {
    if has_reply {
        let _turn = take_turn();
        parent.request(command, &[])?;
    } else {
        parent.send(command)?;
    }
    let health = state().health.clone();
    health.notify(command)
}

/// Reports to the parent that this process is healthy. Returns `CS_ERR_BAD_HANDLE` unless the supervision is started.
pub(crate) fn send_health_check() -> Result<(), CsError> {
    parent_pipes(&[Status::Started])?.send(Command::HealthCheck)
}

/// Ends the use of the library. If stopping the supervision fails, reports success and does nothing else, as the reference does.
pub(crate) fn finalize() -> Result<(), CsError> {
    check_live()?;
    let started = state().status == Status::Started;
    if !started || stop().is_ok() {
        state().status = Status::Finalized;
        *lock_data() = Vec::new();
    }
    Ok(())
}

/// Makes the parent kill this process, mark it as failed in the map and exit. Returns `CS_ERR_INVALID_PARAM` without
/// the cmap policy.
pub(crate) fn mark_failed() -> Result<(), CsError> {
    let parent = parent_pipes(&[Status::Registered, Status::Started])?;
    if !state().policy.cmap {
        return Err(CsError::InvalidParam);
    }
    parent.send(Command::MarkFailed)
}

/// Sets the warning signal, here and in the parent.
pub(crate) fn set_warn_signal(signal: c_int) -> Result<(), CsError> {
    check_live()?;
    let _turn = take_turn();
    let parent = state().parent.clone();
    if let Some(parent) = parent {
        parent.request(Command::WarnSignal, &[&signal.to_ne_bytes()])?;
    }
    state().warn_signal = signal;
    Ok(())
}

/// Replaces the stored data here and, in a child, also in the parent. An error in `bytes` is returned only after the
/// library's status has been checked.
pub(crate) fn store_data(bytes: Result<&[u8], CsError>) -> Result<(), CsError> {
    check_live()?;
    let bytes = bytes?;
    let _turn = take_turn();
    let parent = state().parent.clone();
    if let Some(parent) = parent {
        parent.request(Command::DataStore, &[&bytes.len().to_ne_bytes(), bytes])?;
    }
    let mut copy = Vec::new();
    copy.try_reserve_exact(bytes.len()).map_err(|_| CsError::NoMemory)?;
    copy.extend_from_slice(bytes);
    *lock_data() = copy;
    Ok(())
}

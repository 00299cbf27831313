//! The thread that sends health checks for a process with a health callback.

use crate::child;
use crate::pipes::Command;
use crate::state::{HealthCallback, Status, state, take_turn};
use core_types::CsError;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use std::ffi::c_int;
use std::fs::File;
use std::io::Read;
use std::os::fd::AsFd;
use std::sync::Arc;

/// Stack size of the thread, in bytes: the reference's 32 KiB, and room for Systole's frames.
const STACK: usize = 128 * 1024;

/// Number of health checks per call of the callback.
const CHECKS_PER_CALLBACK: u32 = 4;

/// Sets or clears the health callback. The first call needs a callback and starts the thread. Fails unless this is a
/// child whose supervision is stopped and whose interval is not 0.
pub(crate) fn register(callback: Option<HealthCallback>) -> Result<(), CsError> {
    // The new thread inherits the signal mask, so the state must not be locked when it starts.
    let _turn = take_turn();
    let before = state().clone();
    if before.status != Status::Registered {
        return Err(CsError::BadHandle);
    }
    if before.interval == 0 {
        return Err(CsError::InvalidParam);
    }
    if before.health.commands.is_none() {
        if callback.is_none() {
            return Err(CsError::InvalidParam);
        }
        let (read, write) = nix::unistd::pipe().map_err(|_| CsError::Library)?;
        let (commands, pause) = (File::from(read), before.interval >> 2);
        let thread = capi_ffi::start_thread(STACK, move || send_health_checks(&commands, pause))?;
        // SAFETY: pthread_detach(3): a thread that is never joined
        unsafe { libc::pthread_detach(thread) };
        state().health.commands = Some(Arc::new(write.into()));
    }
    state().health.callback = callback;
    Ok(())
}

/// Sends a check every `pause` milliseconds while the supervision is started. If the callback reports a problem or ends the
/// thread, no more checks are sent, so that the parent recovers the process.
fn send_health_checks(mut commands: &File, pause: c_int) {
    let (mut started, mut has_failed, mut sent) = (false, false, 0);
    loop {
        let pause = if started { PollTimeout::try_from(pause).unwrap_or(PollTimeout::NONE) } else { PollTimeout::NONE };
        match poll(&mut [PollFd::new(commands.as_fd(), PollFlags::POLLIN)], pause) {
            Ok(0) => {
                sent += u32::from(child::send_health_check().is_ok());
                if sent >= CHECKS_PER_CALLBACK {
                    sent = 0;
                    has_failed = !is_healthy();
                    started = !has_failed;
                    if capi_ffi::is_unwinding() {
                        return;
                    }
                }
            }
            Ok(_) => {
                let mut command = [0];
                match commands.read(&mut command) {
                    Ok(0) => return,
                    Ok(_) if has_failed => {}
                    Ok(_) => started = Command::from_byte(command[0]) == Some(Command::Start),
                    Err(_) => {}
                }
            }
            Err(_) => {}
        }
    }
}

/// Calls the user's health callback. Returns true if it returns 0 or if none is set.
fn is_healthy() -> bool {
    let callback = state().health.callback;
    // SAFETY: any thread may call it, by the contract of sam_hc_callback_register
    callback.is_none_or(|callback| capi_ffi::call(|| unsafe { callback() }) == Some(0))
}

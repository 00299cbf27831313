//! The library's state in this process, which may be the parent or the child.

use crate::pipes::{Command, Parent, write};
use crate::quorum::Quorum;
use core_types::CsError;
use std::ffi::{c_int, c_uint};
use std::fs::File;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// A recovery policy (`sam_recovery_policy_t`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Policy {
    /// The action after a failure of the child.
    pub(crate) recovery: Recovery,
    /// Whether the child runs only with quorum.
    pub(crate) quorum: bool,
    /// Whether the map contains the process's state.
    pub(crate) cmap: bool,
}

/// The action after a failure of the child.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Recovery {
    /// The parent exits.
    Quit,
    /// The parent starts a new child.
    Restart,
}

impl Policy {
    const QUORUM: c_uint = 0x08;
    const CMAP: c_uint = 0x10;

    /// Decodes a `sam_recovery_policy_t`. Returns `CS_ERR_INVALID_PARAM` unless it is quit or restart, with optional
    /// quorum and cmap flags.
    fn from_number(number: c_uint) -> Result<Policy, CsError> {
        let recovery = match number & !(Policy::QUORUM | Policy::CMAP) {
            1 => Recovery::Quit,
            2 => Recovery::Restart,
            _ => return Err(CsError::InvalidParam),
        };
        Ok(Policy { recovery, quorum: number & Policy::QUORUM != 0, cmap: number & Policy::CMAP != 0 })
    }
}

/// The stage of this process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    /// Before `sam_initialize`.
    New,
    /// After `sam_initialize`. A parent stays in this stage.
    Initialized,
    /// A child that is not supervised.
    Registered,
    /// A supervised child.
    Started,
    /// After `sam_finalize`, which is final.
    Finalized,
}

/// `sam_hc_callback_t`: returns 0 if the process is healthy.
pub(crate) type HealthCallback = unsafe extern "C-unwind" fn() -> c_int;

/// The health callback, and the connection to the thread that calls it.
#[derive(Clone)]
pub(crate) struct Health {
    pub(crate) callback: Option<HealthCallback>,
    /// The pipe to the thread, once the thread exists.
    pub(crate) commands: Option<Arc<File>>,
}

impl Health {
    const fn new() -> Self {
        Health { callback: None, commands: None }
    }

    /// Notifies the health check thread of a start or stop. Does nothing without a callback.
    pub(crate) fn notify(&self, command: Command) -> Result<(), CsError> {
        match (&self.callback, &self.commands) {
            (Some(_), Some(commands)) => write(commands, &[command as u8]),
            _ => Ok(()),
        }
    }
}

/// The part of the state that is locked only briefly.
#[derive(Clone)]
pub(crate) struct State {
    pub(crate) status: Status,
    pub(crate) policy: Policy,
    /// Milliseconds between health checks; 0 for none.
    pub(crate) interval: c_int,
    /// The number of children so far.
    pub(crate) instance: c_uint,
    pub(crate) warn_signal: c_int,
    /// A child's pipes to its parent.
    pub(crate) parent: Option<Arc<Parent>>,
    pub(crate) health: Health,
}

static STATE: Mutex<State> = Mutex::new(State {
    status: Status::New,
    policy: Policy { recovery: Recovery::Quit, quorum: false, cmap: false },
    interval: 0,
    instance: 0,
    warn_signal: libc::SIGTERM,
    parent: None,
    health: Health::new(),
});

/// The stored data. Its lock also guards requests to the parent.
static DATA: Mutex<Vec<u8>> = Mutex::new(Vec::new());

/// The connection of a process with a quorum policy, from `sam_initialize` to `sam_register`.
static QUORUM: Mutex<Option<Quorum>> = Mutex::new(None);

/// Locks a mutex, even if a panic has poisoned it.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Locks the state. The lock must not be held during blocking calls.
pub(crate) fn state() -> MutexGuard<'static, State> {
    lock(&STATE)
}

/// Locks the stored data, whatever the status is. The caller may then send requests to the parent.
pub(crate) fn lock_data() -> MutexGuard<'static, Vec<u8>> {
    lock(&DATA)
}

/// Removes and returns the connection that `sam_initialize` opened.
pub(crate) fn take_quorum() -> Option<Quorum> {
    lock(&QUORUM).take()
}

/// Returns `CS_ERR_BAD_HANDLE` before `sam_initialize` and after `sam_finalize`.
pub(crate) fn check_live() -> Result<(), CsError> {
    match state().status {
        Status::Initialized | Status::Registered | Status::Started => Ok(()),
        Status::New | Status::Finalized => Err(CsError::BadHandle),
    }
}

/// Locks the stored data. Returns `CS_ERR_BAD_HANDLE` before `sam_initialize` and after `sam_finalize`.
pub(crate) fn lock_data_if_live() -> Result<MutexGuard<'static, Vec<u8>>, CsError> {
    check_live()?;
    Ok(lock_data())
}

/// Initializes the library. With a quorum policy, connects to the quorum service and waits for the first state.
pub(crate) fn initialize(interval: c_int, policy: c_uint) -> Result<(), CsError> {
    if state().status != Status::New {
        return Err(CsError::BadHandle);
    }
    let policy = Policy::from_number(policy)?;
    if policy.quorum {
        *lock(&QUORUM) = Some(Quorum::connect()?);
    }
    let mut state = state();
    state.policy = policy;
    state.interval = interval;
    state.status = Status::Initialized;
    Ok(())
}

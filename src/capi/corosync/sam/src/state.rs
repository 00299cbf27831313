//! The library's state in this process, which may be the parent or the child.

use crate::pipes::{Command, Parent, write};
use crate::quorum::Quorum;
use capi_ffi::{Guard, Lock, Turn, Turns};
use core_types::CsError;
use nix::sys::signal::{SigSet, SigmaskHow};
use std::ffi::{c_int, c_uint};
use std::fs::File;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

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

static STATE: Lock<State> = Lock::new(State {
    status: Status::New,
    policy: Policy { recovery: Recovery::Quit, quorum: false, cmap: false },
    interval: 0,
    instance: 0,
    warn_signal: libc::SIGTERM,
    parent: None,
    health: Health::new(),
});

/// Lets only one thread at a time wait for a reply of the parent.
static REQUESTS: Turns = Turns::new();

/// The stored data.
static DATA: Lock<Vec<u8>> = Lock::new(Vec::new());

/// The connection of a process with a quorum policy, from `sam_initialize` to `sam_register`.
static QUORUM: Lock<Option<Quorum>> = Lock::new(None);

/// Locked data. Signals are blocked meanwhile, because programs are meant to call this library when they get their warning.
pub(crate) struct Locked<T: 'static> {
    // dropped first, so that a pending signal finds the lock free
    guard: Guard<'static, T>,
    _signals: BlockedSignals,
}

/// The thread's former signal mask, which is restored on drop.
struct BlockedSignals(Option<SigSet>);

impl Drop for BlockedSignals {
    fn drop(&mut self) {
        if let Some(former) = self.0 {
            let _ignored = former.thread_set_mask(); // it has worked before
        }
    }
}

impl<T> Deref for Locked<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.guard
    }
}

impl<T> DerefMut for Locked<T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.guard
    }
}

fn lock<T>(data: &'static Lock<T>) -> Locked<T> {
    let signals = BlockedSignals(SigSet::all().thread_swap_mask(SigmaskHow::SIG_BLOCK).ok());
    Locked { guard: data.lock(), _signals: signals }
}

/// Waits for the requests of other threads to the parent, and keeps later ones waiting.
pub(crate) fn take_turn() -> Turn<'static> {
    REQUESTS.take()
}

/// Locks the state. The lock must not be held during blocking calls.
pub(crate) fn state() -> Locked<State> {
    lock(&STATE)
}

/// Locks the stored data, whatever the status is. The lock must not be held during blocking calls.
pub(crate) fn lock_data() -> Locked<Vec<u8>> {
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
pub(crate) fn lock_data_if_live() -> Result<Locked<Vec<u8>>, CsError> {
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
        let quorum = Quorum::connect()?;
        *lock(&QUORUM) = Some(quorum);
    }
    let mut state = state();
    state.policy = policy;
    state.interval = interval;
    state.status = Status::Initialized;
    Ok(())
}

//! The keys `resources.process.PID.*` of a supervised process in the map, which the daemon's watchdog service reads.

use crate::state::Recovery;
use core_types::CsError;
use corosync_client::cmap::Cmap;
use std::ffi::c_int;
use std::time::{SystemTime, UNIX_EPOCH};

/// `CMAP_VALUETYPE_UINT64`.
const UINT64: u8 = 8;
/// `CMAP_VALUETYPE_STRING`.
const STRING: u8 = 11;

/// The state of a process in the map.
pub(crate) enum ProcessState {
    Stopped,
    Running,
    WaitingForQuorum,
    Failed,
}

/// The keys of this process.
pub(crate) struct Keys {
    cmap: Cmap<()>,
    prefix: String,
}

impl Keys {
    /// Connects to cmap and creates the keys `recovery` and `poll_period` for this process, which is the parent.
    /// Removes the process's keys if one cannot be set.
    pub(crate) fn register(recovery: Recovery, interval: c_int) -> Result<Keys, CsError> {
        let keys = Keys { cmap: Cmap::connect()?, prefix: format!("resources.process.{}.", std::process::id()) };
        let recovery = match recovery {
            Recovery::Quit => "quit",
            Recovery::Restart => "restart",
        };
        let set = keys.set("recovery", STRING, recovery.as_bytes());
        // a negative interval becomes a huge number, as in C
        set.and_then(|()| keys.set("poll_period", UINT64, &(interval as u64).to_ne_bytes()))
            .inspect_err(|_| keys.remove())?;
        Ok(keys)
    }

    /// Sets the key `name` below this process's prefix. `kind` is a `CMAP_VALUETYPE_*`.
    fn set(&self, name: &str, kind: u8, value: &[u8]) -> Result<(), CsError> {
        self.cmap.set(format!("{}{name}", self.prefix).as_bytes(), kind, value)
    }

    /// Sets the process's state.
    pub(crate) fn set_state(&self, state: ProcessState) -> Result<(), CsError> {
        let text = match state {
            ProcessState::Stopped => "stopped",
            ProcessState::Running => "running",
            ProcessState::WaitingForQuorum => "waiting for quorum",
            ProcessState::Failed => "failed",
        };
        self.set("state", STRING, text.as_bytes())
    }

    /// Sets the key `last_updated` to the current time, in nanoseconds since 1970.
    pub(crate) fn update_time(&self) -> Result<(), CsError> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos() as u64;
        self.set("last_updated", UINT64, &now.to_ne_bytes())
    }

    /// Deletes all keys of this process from the map. Ignores errors.
    pub(crate) fn remove(&self) {
        let Ok(iteration) = self.cmap.iter_init(Some(self.prefix.as_bytes())) else { return };
        while let Ok(entry) = self.cmap.iter_next(iteration) {
            let _ignored = self.cmap.delete(&entry.key); // another client may have deleted it
        }
        let _ignored = self.cmap.iter_finalize(iteration); // it ends with the connection, too
    }
}

//! Checks T13: a host's memory has a limit, whatever happens to it.

use super::{BrokenGuarantee, Instance, broken};

/// Maximum memory of an engine, in bytes. The clients' queues, a window of the largest frames and the messages that are being
/// reassembled need less.
const BYTES_MAX: i64 = 16 << 20;
/// Maximum memory of an engine after some time without messages, in bytes.
const IDLE_MAX: i64 = 6 << 20;

/// The memory of all engines.
#[derive(Debug, Default)]
pub struct Memory {
    /// The highest value that an engine ever reached, in bytes.
    pub highest: i64,
}

impl Memory {
    /// Records an engine's memory after a call. Fails (T13) if it exceeds [`BYTES_MAX`].
    pub(super) fn check_awake(&mut self, instance: Instance, bytes: i64) -> Result<(), BrokenGuarantee> {
        self.highest = self.highest.max(bytes);
        if bytes > BYTES_MAX { Err(broken!("T13", "{instance:?} holds {bytes} bytes")) } else { Ok(()) }
    }

    /// Checks a host's memory after some time without messages. Fails (T13) if it exceeds the limit for idle engines.
    pub fn check_idle(&self, instance: Instance, bytes: i64) -> Result<(), BrokenGuarantee> {
        if bytes > IDLE_MAX { Err(broken!("T13", "{instance:?} holds {bytes} bytes while idle")) } else { Ok(()) }
    }
}

//! The multicasts between the nodes' CFG services (`cfg_message_req_types` in `exec/cfg.c`), with their layout on x86-64.

use core_types::mar::{MarName, MessageSource};
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// Obsolete and ignored.
pub const RING_REENABLE: u16 = 0;
/// [`KillMessage`].
pub const KILL_NODE: u16 = 1;
/// Header only. The sender shuts down.
pub const SHUTDOWN: u16 = 2;
/// [`ReloadMessage`].
pub const RELOAD: u16 = 3;
/// [`CryptoMessage`].
pub const CRYPTO_RECONFIG: u16 = 4;
/// The number of message types.
pub const COUNT: u16 = 5;

/// The body of [`KILL_NODE`] (`req_exec_cfg_killnode`).
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct KillMessage {
    /// The node to kill.
    pub nodeid: u32,
    pad: u32,
    /// The reason. Its length includes the NUL.
    pub reason: MarName,
}

impl KillMessage {
    /// Returns a message.
    pub fn new(nodeid: u32, reason: MarName) -> Self {
        KillMessage { nodeid, pad: 0, reason }
    }

    /// Converts the message from the other byte order.
    #[must_use]
    pub fn swapped(mut self) -> Self {
        self.nodeid = self.nodeid.swap_bytes();
        self.reason.length = self.reason.length.swap_bytes();
        self
    }
}

/// The body of [`RELOAD`] (`req_exec_cfg_reload_config`). Only its sender reads it.
pub type ReloadMessage = MessageSource;

/// The body of [`CRYPTO_RECONFIG`]. In the reference, only its sender reads it.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct CryptoMessage {
    /// 1 if the sender has loaded the new keys, 2 if it uses them and will drop the old ones.
    pub phase: u32,
    pad: u32,
}

impl CryptoMessage {
    /// Returns a message.
    pub fn new(phase: u32) -> Self {
        CryptoMessage { phase, pad: 0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::mem::offset_of;

    #[test]
    fn structures_have_the_reference_layout() {
        assert_eq!(size_of::<KillMessage>(), 272);
        assert_eq!(offset_of!(KillMessage, reason), 8);
    }

    #[test]
    fn messages_in_the_other_byte_order_are_converted() {
        let message = KillMessage::new(2, MarName::new(b"why\0").unwrap());
        let mut foreign = message.as_bytes().to_vec();
        foreign[0..4].reverse();
        foreign[8..10].reverse();
        let read = KillMessage::read_from_bytes(&foreign).unwrap().swapped();
        assert_eq!(read.nodeid, 2);
        assert_eq!(read.reason.get(), Some(&b"why\0"[..]));
    }
}

//! The messages between CPG's clients and their daemon, with their memory layout on x86-64.
//!
//! Counterpart (3.1.7): `ipc_cpg.h`. Private fields
//! are the C compiler's padding. They are written as zero and never read.

pub mod ipc;

use core_types::CsError;
use std::fmt;
use std::str::FromStr;
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// The IPC socket's name.
pub const SERVICE: &str = "cpg";

/// Maximum length of a group name, in bytes (`CPG_MAX_NAME_LENGTH`).
pub const NAME_MAX: usize = 128;

/// `mar_cpg_name_t`: a group's name.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct GroupName {
    /// The number of used bytes in `value`. Messages with more than [`NAME_MAX`] are invalid.
    pub length: u32,
    pad: u32,
    /// The name. The unused bytes are passed on, but never compared.
    pub value: [u8; NAME_MAX],
}

impl Default for GroupName {
    /// Returns an empty name.
    fn default() -> Self {
        GroupName { length: 0, pad: 0, value: [0; NAME_MAX] }
    }
}

impl GroupName {
    /// Returns a name with these bytes, or `None` if there are more than [`NAME_MAX`].
    pub fn new(name: &[u8]) -> Option<Self> {
        let mut group = GroupName { length: name.len() as u32, ..Self::default() };
        group.value.get_mut(..name.len())?.copy_from_slice(name);
        Some(group)
    }

    /// Returns the name in the first `length` bytes of `value`. The other bytes are passed on.
    pub fn from_field(length: u32, value: [u8; NAME_MAX]) -> Self {
        GroupName { length, pad: 0, value }
    }

    /// Returns the name's bytes, or `None` if `length` is invalid.
    pub fn get(&self) -> Option<&[u8]> {
        self.value.get(..self.length as usize)
    }

    /// Returns whether both names are valid and equal (`mar_name_compare`).
    pub fn is(&self, other: &GroupName) -> bool {
        self.get().is_some_and(|name| other.get() == Some(name))
    }
}

impl FromStr for GroupName {
    type Err = CsError;

    /// Returns a name without a NUL at its end, or `CS_ERR_NAME_TOO_LONG`. Some C programs count that NUL as part of the name.
    fn from_str(name: &str) -> Result<Self, CsError> {
        GroupName::new(name.as_bytes()).ok_or(CsError::NameTooLong)
    }
}

impl fmt::Display for GroupName {
    /// Formats the name as in the reference's log, with `\xNN` for bytes that are not printable.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for &byte in self.get().unwrap_or_default() {
            match byte {
                b'\\' => f.write_str("\\\\")?,
                b' '..=b'~' => write!(f, "{}", char::from(byte))?,
                _ => write!(f, "\\x{byte:02X}")?,
            }
        }
        Ok(())
    }
}

impl fmt::Debug for GroupName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "\"{self}\"")
    }
}

/// `mar_cpg_address_t`: a process in a group, and the reason of its notification.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct Address {
    /// Its node.
    pub nodeid: u32,
    pad0: u32,
    /// Its process id.
    pub pid: u32,
    pad1: u32,
    /// A [`reason`]; 0 in lists of members.
    pub reason: u32,
    pad2: u32,
}

impl Address {
    /// Returns an address.
    pub fn new(nodeid: u32, pid: u32, reason: u32) -> Self {
        Address { nodeid, pid, reason, ..Default::default() }
    }
}

/// The reason why a process joined or left (`cpg_reason_t`, `lib_cpg_confchg_reason`).
pub mod reason {
    /// The process requested to join.
    pub const JOIN: u32 = 1;
    /// The process requested to leave.
    pub const LEAVE: u32 = 2;
    /// The process's node left the ring.
    pub const NODEDOWN: u32 = 3;
    /// The process's node joined the ring.
    pub const NODEUP: u32 = 4;
    /// The process ended without leaving.
    pub const PROCDOWN: u32 = 5;
}

/// The type of a fragment of a message that is too large for one request (`lib_cpg_partial_types`).
pub mod partial {
    /// The first fragment.
    pub const FIRST: u32 = 1;
    /// A fragment between the first and the last one.
    pub const CONTINUED: u32 = 2;
    /// The last fragment.
    pub const LAST: u32 = 3;
}

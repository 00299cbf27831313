//! The multicasts between daemons. Each structure follows a `RequestHeader`.

use core_corosync_messages::votequorum::NameField;
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// [`Nodeinfo`].
pub const NODEINFO: u16 = 0;
/// [`Reconfigure`].
pub const RECONFIGURE: u16 = 1;
/// [`QdeviceReg`].
pub const QDEVICE_REG: u16 = 2;
/// [`QdeviceReconfigure`].
pub const QDEVICE_RECONFIGURE: u16 = 3;
/// [`ExtraInfo`]. Releases before 3.2 discard it with a warning.
pub const EXTRA_INFO: u16 = 4;
/// The number of message types.
pub const COUNT: u16 = 5;

/// Flags that describe a node ([`Nodeinfo::flags`]; `NODE_FLAGS_*`).
pub mod flags {
    /// The node's partition has quorum.
    pub const QUORATE: u32 = 1;
    /// The node is shutting down and its votes are not missed.
    pub const LEAVING: u32 = 2;
    /// The node waits for all nodes.
    pub const WFASTATUS: u32 = 4;
    /// The node has not been in a ring with other nodes yet.
    pub const FIRST: u32 = 8;
    /// A quorum device is registered on the node.
    pub const QDEVICE_REGISTERED: u32 = 16;
    /// The node's device polls in time.
    pub const QDEVICE_ALIVE: u32 = 32;
    /// The node's device casts its vote.
    pub const QDEVICE_CAST_VOTE: u32 = 64;
    /// A partition with the vote of the node's device has quorum, whatever its other votes.
    pub const QDEVICE_MASTER_WINS: u32 = 128;
    /// The node's device has set extra information.
    pub const QDEVICE_EXTRA_INFO: u32 = 256;
}

/// The settings that [`Reconfigure`] changes (`VOTEQUORUM_RECONFIG_PARAM_*`).
pub mod param {
    /// The expected votes of all members.
    pub const EXPECTED_VOTES: u8 = 1;
    /// One node's votes.
    pub const NODE_VOTES: u8 = 2;
    /// Nodes stop to wait for all nodes.
    pub const CANCEL_WAIT_FOR_ALL: u8 = 3;
}

/// [`QdeviceReg::operation`]: unregisters a device.
pub const UNREGISTER: u32 = 0;
/// [`QdeviceReg::operation`]: registers a device.
pub const REGISTER: u32 = 1;

/// `req_exec_quorum_nodeinfo`: a node's votes and state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C)]
pub struct Nodeinfo {
    /// The node's id, or 0 for the quorum device.
    pub nodeid: u32,
    /// The node's votes.
    pub votes: u32,
    /// The votes that the node expects.
    pub expected_votes: u32,
    /// A set of [`flags`].
    pub flags: u32,
}

impl Nodeinfo {
    /// Converts the fields from the other byte order.
    #[must_use]
    pub fn swapped(self) -> Self {
        Nodeinfo {
            nodeid: self.nodeid.swap_bytes(),
            votes: self.votes.swap_bytes(),
            expected_votes: self.expected_votes.swap_bytes(),
            flags: self.flags.swap_bytes(),
        }
    }
}

/// `req_exec_quorum_reconfigure`: a change that all nodes apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C)]
pub struct Reconfigure {
    /// The id of the changed node.
    pub nodeid: u32,
    /// The new value.
    pub value: u32,
    /// One of [`param`].
    pub param: u8,
    pad: [u8; 7],
}

impl Reconfigure {
    /// Returns a change of a node's `param`.
    pub fn new(nodeid: u32, param: u8, value: u32) -> Self {
        Reconfigure { nodeid, value, param, pad: [0; 7] }
    }

    /// Converts the fields from the other byte order.
    #[must_use]
    pub fn swapped(self) -> Self {
        Reconfigure { nodeid: self.nodeid.swap_bytes(), value: self.value.swap_bytes(), ..self }
    }
}

/// `req_exec_quorum_qdevice_reg`: a quorum device is registered or unregistered.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C)]
pub struct QdeviceReg {
    /// [`REGISTER`] or [`UNREGISTER`].
    pub operation: u32,
    /// The device's name.
    pub name: NameField,
    pad: [u8; 5],
}

impl QdeviceReg {
    /// Returns a message about a device.
    pub fn new(operation: u32, name: NameField) -> Self {
        QdeviceReg { operation, name, pad: [0; 5] }
    }

    /// Converts the fields from the other byte order.
    #[must_use]
    pub fn swapped(self) -> Self {
        QdeviceReg { operation: self.operation.swap_bytes(), ..self }
    }
}

/// `req_exec_quorum_qdevice_reconfigure`: a quorum device is renamed. The structure needs no byte order conversion.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C)]
pub struct QdeviceReconfigure {
    /// The old name.
    pub old: NameField,
    /// The new name.
    pub new: NameField,
    pad: [u8; 2],
}

impl QdeviceReconfigure {
    /// Returns a message about a device's new name.
    pub fn new(old: NameField, new: NameField) -> Self {
        QdeviceReconfigure { old, new, pad: [0; 2] }
    }
}

/// `req_exec_quorum_qdevice_set_extra_info`: the extra information of the sender's quorum device. `length` bytes follow.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C)]
pub struct ExtraInfo {
    /// The sender's id. Receivers use the one that totem reports.
    pub nodeid: u32,
    /// The length of the information, or 0 to remove it.
    pub length: u32,
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Compares with `sizeof` of the reference's structures, without the header's 16 bytes.
    #[test]
    fn layouts_match_the_reference() {
        assert_eq!(size_of::<Nodeinfo>(), 32 - 16);
        assert_eq!(size_of::<Reconfigure>(), 32 - 16);
        assert_eq!(size_of::<QdeviceReg>(), 280 - 16);
        assert_eq!(size_of::<QdeviceReconfigure>(), 528 - 16);
        assert_eq!(std::mem::offset_of!(QdeviceReconfigure, new), 255);
    }

    #[test]
    fn fields_are_converted_from_the_other_byte_order() {
        let info = Nodeinfo { nodeid: 1, votes: 2, expected_votes: 3, flags: 9 };
        let mut foreign = info.as_bytes().to_vec();
        foreign.chunks_mut(4).for_each(<[u8]>::reverse);
        assert_eq!(Nodeinfo::read_from_bytes(&foreign).unwrap().swapped(), info);
        let change = Reconfigure::new(1, param::NODE_VOTES, 2);
        let mut foreign = change.as_bytes().to_vec();
        foreign[..8].chunks_mut(4).for_each(<[u8]>::reverse);
        assert_eq!(Reconfigure::read_from_bytes(&foreign).unwrap().swapped(), change);
    }
}

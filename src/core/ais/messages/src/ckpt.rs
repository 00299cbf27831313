//! The checkpoint service (`saCkpt.h`).

use crate::common::{Handle, Name, Time};
use borsh::{BorshDeserialize, BorshSerialize};

/// A section's id. That of the default section is empty.
pub type SectionId = Vec<u8>;

/// A request about checkpoints.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Request {
    Open { handle: Handle, name: Name, create: Option<Attributes>, access: Access },
    Close(Handle),
    Unlink(Name),
    SetRetention(Handle, Time),
    Update(Handle, Update),
    Query(Handle, Query),
}

/// A request that needs a handle for writing.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Update {
    SetActiveReplica,
    Synchronize,
    /// Replies with `SectionId`. For an empty id, one is generated.
    Create {
        id: SectionId,
        expiration: Time,
        data: Vec<u8>,
    },
    Delete(SectionId),
    SetExpiration(SectionId, Time),
    Overwrite(SectionId, Vec<u8>),
    /// Replies with `Vector`.
    Write(Vec<Write>),
}

/// A request that changes nothing.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Query {
    /// Replies with `Checkpoint`.
    Status,
    /// Replies with the next `Sections` in the order of their ids. Fewer than `SECTIONS_PER_REPLY` are the last.
    Sections { chosen: Chosen, after: Option<SectionId> },
    /// Replies with `Vector`.
    Read(Vec<Read>),
}

/// The rights of a handle.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Access {
    pub can_read: bool,
    pub can_write: bool,
}

/// The attributes with which a checkpoint is created.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Attributes {
    /// `SaCkptCheckpointCreationFlagsT`, which programs get back as they gave it.
    pub flags: u32,
    pub size: u64,
    pub retention: Time,
    pub max_sections: u32,
    pub max_section_size: u64,
    pub max_id_size: u64,
}

impl Attributes {
    /// Returns whether `SA_CKPT_WR_ACTIVE_REPLICA` or its weak form is set.
    pub fn is_asynchronous(&self) -> bool {
        self.flags & 0x6 != 0
    }

    /// Returns whether the program chooses the active replica: the checkpoint is asynchronous and collocated.
    pub fn has_chosen_replica(&self) -> bool {
        self.is_asynchronous() && self.flags & 0x8 != 0
    }
}

/// An element of a write.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Write {
    pub id: SectionId,
    pub offset: u64,
    pub data: Vec<u8>,
}

/// An element of a read. Without a size, it reaches to the section's end.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Read {
    pub id: SectionId,
    pub offset: u64,
    pub size: Option<u64>,
}

/// The sections of an iteration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Chosen {
    Forever,
    ExpiringUntil(Time),
    ExpiringFrom(Time),
    Corrupted,
    Any,
}

/// A checkpoint's description.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Status {
    pub attributes: Attributes,
    pub sections: u32,
    pub memory_used: u32,
}

/// A section's description. Writes are atomic, so no section is ever corrupted.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Section {
    pub id: SectionId,
    pub expiration: Time,
    pub size: u64,
    pub last_update: Time,
}

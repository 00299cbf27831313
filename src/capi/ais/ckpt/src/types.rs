//! The types and constants of `saCkpt.h`, which is generated from this file.
#![allow(non_camel_case_types, non_snake_case, missing_docs, reason = "the specification names fields and values")]

use capi_ais::types::{SaAisErrorT, SaInvocationT, SaSizeT, SaTimeT, SaUint8T, SaUint16T, SaUint32T, SaUint64T};
use capi_ffi::Enum;
use std::ffi::c_void;
use zerocopy::TryFromBytes;

/// A handle from saCkptInitialize().
pub type SaCkptHandleT = SaUint64T;

/// An open checkpoint.
pub type SaCkptCheckpointHandleT = SaUint64T;

/// An iteration over sections.
pub type SaCkptSectionIterationHandleT = SaUint64T;

/// Asks for synchronous replication, which Systole gives every checkpoint.
pub const SA_CKPT_WR_ALL_REPLICAS: u32 = 1;

/// Allows asynchronous replication.
pub const SA_CKPT_WR_ACTIVE_REPLICA: u32 = 2;

/// Allows asynchronous replication that is not atomic.
pub const SA_CKPT_WR_ACTIVE_REPLICA_WEAK: u32 = 4;

/// The program chooses the active replica with saCkptActiveReplicaSet().
pub const SA_CKPT_CHECKPOINT_COLLOCATED: u32 = 8;

/// SA_CKPT_WR_ALL_REPLICAS, SA_CKPT_WR_ACTIVE_REPLICA or SA_CKPT_WR_ACTIVE_REPLICA_WEAK, and optionally
/// SA_CKPT_CHECKPOINT_COLLOCATED.
pub type SaCkptCheckpointCreationFlagsT = SaUint32T;

/// A checkpoint's limits in bytes, and how long it stays after its last close.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaCkptCheckpointCreationAttributesT {
    pub creationFlags: SaCkptCheckpointCreationFlagsT,
    pub checkpointSize: SaSizeT,
    pub retentionDuration: SaTimeT,
    pub maxSections: SaUint32T,
    pub maxSectionSize: SaSizeT,
    pub maxSectionIdSize: SaSizeT,
}

/// Allows reading.
pub const SA_CKPT_CHECKPOINT_READ: u32 = 1;

/// Allows changes.
pub const SA_CKPT_CHECKPOINT_WRITE: u32 = 2;

/// Creates the checkpoint unless it exists.
pub const SA_CKPT_CHECKPOINT_CREATE: u32 = 4;

/// Any of SA_CKPT_CHECKPOINT_READ, SA_CKPT_CHECKPOINT_WRITE and SA_CKPT_CHECKPOINT_CREATE.
pub type SaCkptCheckpointOpenFlagsT = SaUint32T;

/// The name of a section: `idLen` bytes.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaCkptSectionIdT {
    pub idLen: SaUint16T,
    pub id: *mut SaUint8T,
}

/// A new section's id, and the time at which it is deleted, or SA_TIME_END.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaCkptSectionCreationAttributesT {
    pub sectionId: *mut SaCkptSectionIdT,
    pub expirationTime: SaTimeT,
}

/// Whether a section is intact. Systole's always are.
#[repr(C)]
#[derive(Clone, Copy)]
pub enum SaCkptSectionStateT {
    SA_CKPT_SECTION_VALID = 1,
    SA_CKPT_SECTION_CORRUPTED = 2,
}

/// The status of a section.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaCkptSectionDescriptorT {
    pub sectionId: SaCkptSectionIdT,
    pub expirationTime: SaTimeT,
    pub sectionSize: SaSizeT,
    pub sectionState: SaCkptSectionStateT,
    pub lastUpdate: SaTimeT,
}

/// The sections that an iteration returns.
#[repr(C)]
#[derive(Clone, Copy, TryFromBytes)]
pub enum SaCkptSectionsChosenT {
    SA_CKPT_SECTIONS_FOREVER = 1,
    SA_CKPT_SECTIONS_LEQ_EXPIRATION_TIME = 2,
    SA_CKPT_SECTIONS_GEQ_EXPIRATION_TIME = 3,
    SA_CKPT_SECTIONS_CORRUPTED = 4,
    SA_CKPT_SECTIONS_ANY = 5,
}

/// A position in a section, in bytes.
pub type SaOffsetT = SaUint64T;

/// A range of a section and its buffer. A read stores the number of bytes in `readSize`.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaCkptIOVectorElementT {
    pub sectionId: SaCkptSectionIdT,
    pub dataBuffer: *mut c_void,
    pub dataSize: SaSizeT,
    pub dataOffset: SaOffsetT,
    pub readSize: SaSizeT,
}

/// The status of a checkpoint.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct SaCkptCheckpointDescriptorT {
    pub checkpointCreationAttributes: SaCkptCheckpointCreationAttributesT,
    pub numberOfSections: SaUint32T,
    pub memoryUsed: SaUint32T,
}

/// Receives the result of saCkptCheckpointOpenAsync().
pub type SaCkptCheckpointOpenCallbackT = Option<
    extern "C-unwind" fn(
        invocation: SaInvocationT,
        checkpointHandle: SaCkptCheckpointHandleT,
        error: Enum<SaAisErrorT>,
    ),
>;

/// Receives the result of saCkptCheckpointSynchronizeAsync().
pub type SaCkptCheckpointSynchronizeCallbackT =
    Option<extern "C-unwind" fn(invocation: SaInvocationT, error: Enum<SaAisErrorT>)>;

/// The callbacks of a handle. Each may be null. Their pointer arguments are valid until they return.
#[repr(C)]
#[derive(Clone, Copy, Default)]
pub struct SaCkptCallbacksT {
    pub saCkptCheckpointOpenCallback: SaCkptCheckpointOpenCallbackT,
    pub saCkptCheckpointSynchronizeCallback: SaCkptCheckpointSynchronizeCallbackT,
}

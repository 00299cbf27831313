//! The C types of callbacks and of the structure that registers them.

use capi_ffi::CRingId;
use core_corosync_messages::votequorum::ipc::ListedNode;
use std::ffi::c_void;

/// `votequorum_quorum_notification_fn_t`: handle, context, quorate, nodes (`votequorum_node_t` is laid out as
/// [`ListedNode`]).
pub(crate) type QuorumNotify = unsafe extern "C-unwind" fn(u64, u64, u32, u32, *mut ListedNode);
/// `votequorum_expectedvotes_notification_fn_t`: handle, context, votes.
pub(crate) type ExpectedVotesNotify = unsafe extern "C-unwind" fn(u64, u64, u32);
/// `votequorum_nodelist_notification_fn_t`: handle, context, ring, members.
pub(crate) type NodelistNotify = unsafe extern "C-unwind" fn(u64, u64, CRingId, u32, *mut u32);
/// `votequorum_qdevice_extra_info_fn_t`: handle, context, node, length, information.
pub(crate) type ExtraInfoNotify = unsafe extern "C-unwind" fn(u64, u64, u32, u32, *mut c_void);

/// `votequorum_callbacks_t`.
#[derive(Clone, Copy, Default)]
#[repr(C)]
pub(crate) struct Callbacks {
    pub(crate) quorum: Option<QuorumNotify>,
    pub(crate) expected_votes: Option<ExpectedVotesNotify>,
    pub(crate) nodelist: Option<NodelistNotify>,
}

/// `votequorum_model_v1_data_t`.
#[derive(Clone, Copy, Default)]
#[repr(C)]
pub(crate) struct Model {
    /// The only model is 1. Upstream does not check it.
    version: u32,
    pub(crate) quorum: Option<QuorumNotify>,
    pub(crate) expected_votes: Option<ExpectedVotesNotify>,
    pub(crate) nodelist: Option<NodelistNotify>,
    pub(crate) extra_info: Option<ExtraInfoNotify>,
}

impl From<Callbacks> for Model {
    fn from(Callbacks { quorum, expected_votes, nodelist }: Callbacks) -> Model {
        Model { version: 1, quorum, expected_votes, nodelist, extra_info: None }
    }
}

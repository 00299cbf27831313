//! Queries, sets and tracks votes.

use crate::handle::connection;
use capi_ffi::guard;
use core_corosync_messages::votequorum::QDEVICE_NAME_MAX;
use core_corosync_messages::votequorum::ipc::InfoReply;
use core_types::CsError;
use corosync_client::votequorum::TRACK_EXTRA_INFO;
use std::ffi::c_uint;

/// `struct votequorum_info`.
#[repr(C)]
pub(crate) struct Info {
    nodeid: c_uint,
    state: c_uint,
    votes: c_uint,
    expected_votes: c_uint,
    highest_expected: c_uint,
    total_votes: c_uint,
    quorum: c_uint,
    flags: c_uint,
    qdevice_votes: c_uint,
    qdevice_name: [u8; QDEVICE_NAME_MAX],
}

impl From<InfoReply> for Info {
    fn from(reply: InfoReply) -> Self {
        let mut qdevice_name = reply.qdevice_name;
        qdevice_name[QDEVICE_NAME_MAX - 1] = 0;
        Info {
            nodeid: reply.nodeid,
            state: reply.state,
            votes: reply.votes,
            expected_votes: reply.expected_votes,
            highest_expected: reply.highest_expected,
            total_votes: reply.total_votes,
            quorum: reply.quorum,
            flags: reply.flags,
            qdevice_votes: reply.qdevice_votes,
            qdevice_name,
        }
    }
}

/// Gets information about a node. Node 0 is the local one. `info` is written only on success.
///
/// # Safety
/// `info` is null or valid for a write.
#[capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_getinfo(handle: u64, nodeid: c_uint, info: *mut Info) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        if info.is_null() {
            return Err(CsError::InvalidParam);
        }
        // SAFETY: valid for a write by this function's contract
        unsafe { capi_ffi::set(info, connection.votequorum.info(nodeid)?.into()) };
        Ok(())
    })
}

/// Sets the expected votes of all members.
///
/// # Safety
/// None.
#[capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_setexpected(handle: u64, expected_votes: c_uint) -> u32 {
    guard(|| connection(handle)?.votequorum.set_expected(expected_votes))
}

/// Sets a node's votes.
///
/// # Safety
/// None.
#[capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_setvotes(handle: u64, nodeid: c_uint, votes: c_uint) -> u32 {
    guard(|| connection(handle)?.votequorum.set_votes(nodeid, votes))
}

/// Subscribes to events, each of which carries `context`. `flags` are `CS_TRACK_*`.
///
/// # Safety
/// None.
#[capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_trackstart(handle: u64, context: u64, flags: c_uint) -> u32 {
    guard(|| {
        let connection = connection(handle)?;
        let extra_info = if connection.callbacks.extra_info.is_some() { TRACK_EXTRA_INFO } else { 0 };
        connection.votequorum.track_start(context, flags | extra_info)
    })
}

/// Ends the subscription.
///
/// # Safety
/// None.
#[capi_ffi::symbol_version("COROSYNC_VOTEQUORUM_1.0")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn votequorum_trackstop(handle: u64) -> u32 {
    guard(|| connection(handle)?.votequorum.track_stop())
}

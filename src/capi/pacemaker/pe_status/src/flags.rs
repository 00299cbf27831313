//! The bits and numbers that stand for options and for properties of resources (crm/pengine/pe_types.h).

use capi_scheduling::objects::{
    CANCEL_ORPHAN_OPERATIONS, CONCURRENT_FENCING, HAS_QUORUM, IS_MANAGED, NO_QUORUM_STOP, STOP_ORPHANS, SYMMETRIC,
};
use core_status::{NoQuorumPolicy, RscFlags, RscId, Status};
use core_types::Change;
use std::ffi::c_uint;

/// Callers may set this before they read a status.
pub(crate) const HAS_FENCE_DEVICE: u64 = 1 << 5;
/// Callers set this to read only the configuration.
pub(crate) const QUICK_LOCATION: u64 = 1 << 20;

/// The bits for those properties of resources that core has as flags.
const RESOURCE_BITS: [(RscFlags, u64); 19] = [
    (RscFlags::ORPHAN, 1),
    (RscFlags::MANAGED, IS_MANAGED),
    (RscFlags::BLOCKED, 1 << 2),
    (RscFlags::ORPHAN_IN_CONTAINER, 1 << 3),
    (RscFlags::NOTIFY, 1 << 4),
    (RscFlags::UNIQUE, 1 << 5),
    (RscFlags::FENCE_DEVICE, 1 << 6),
    (RscFlags::PROMOTABLE, 1 << 7),
    (RscFlags::NEEDS_STOP, 1 << 12),
    (RscFlags::REMOTE_ON_REMOTE, 1 << 14),
    (RscFlags::CRITICAL, 1 << 15),
    (RscFlags::FAILED, 1 << 16),
    (RscFlags::START_PENDING, 1 << 19),
    (RscFlags::ALLOW_MIGRATE, 1 << 23),
    (RscFlags::FAILURE_IGNORED, 1 << 24),
    (RscFlags::MAINTENANCE, 1 << 26),
    (RscFlags::NEEDS_QUORUM, 1 << 28),
    (RscFlags::NEEDS_FENCING, 1 << 29),
    (RscFlags::NEEDS_UNFENCING, 1 << 30),
];

/// Returns `flags` with each bit set or cleared.
fn assign(flags: u64, bits: impl IntoIterator<Item = (u64, bool)>) -> u64 {
    bits.into_iter().fold(flags, |flags, (bit, is_set)| if is_set { flags | bit } else { flags & !bit })
}

/// Returns the flags of a working set with a status. Those that only callers set stay as they were `before`.
pub(crate) fn of_cluster(status: &Status, before: u64) -> u64 {
    const HAS_STATUS: u64 = 1 << 17;
    let options = &status.options;
    let bits = [
        (HAS_QUORUM, options.has_quorum),
        (SYMMETRIC, options.is_symmetric),
        (1 << 3, options.maintenance_mode),
        (1 << 4, options.fencing_enabled),
        (HAS_FENCE_DEVICE, options.has_fence_device),
        (1 << 6, options.unfencing),
        (CONCURRENT_FENCING, options.concurrent_fencing),
        (STOP_ORPHANS, options.stop_orphans),
        (CANCEL_ORPHAN_OPERATIONS, options.cancel_orphan_operations),
        (1 << 10, options.stop_all),
        (1 << 12, options.start_failure_is_fatal),
        (1 << 13, options.remove_after_stop && !cfg!(pacemaker_3)),
        (1 << 14, options.startup_fencing),
        (1 << 15, options.shutdown_lock),
        (1 << 16, options.startup_probes),
        (1 << 18, status.nodes.has_remote()),
    ];
    assign(before | HAS_STATUS, bits)
}

/// Returns the flags of a resource that the scheduler has not placed.
pub(crate) fn of_resource(status: &Status, rsc: RscId) -> u64 {
    const UNASSIGNED: u64 = 1 << 8;
    let resource = &status[rsc];
    let common = assign(UNASSIGNED, RESOURCE_BITS.map(|(flag, bit)| (bit, resource.is(flag))));
    let contains = |filler: &RscId| !status[*filler].is(RscFlags::ORPHAN_IN_CONTAINER);
    let bundle = resource.parent.and_then(|parent| status[parent].bundle());
    let is_replica = bundle.is_some_and(|bundle| bundle.replicas.iter().any(|replica| replica.container == rsc));
    if cfg!(pacemaker_3) {
        assign(
            common,
            [(1 << 18, resource.is_connection), (1 << 20, resource.exclusive_discovery), (1 << 25, is_replica)],
        )
    } else {
        const RUNNABLE: u64 = 1 << 18;
        const IS_CONTAINER: u64 = 1 << 27;
        let is_flagged = is_replica && status.input.release.has(Change::ReplicaContainersAreFlagged);
        assign(common | RUNNABLE, [(IS_CONTAINER, resource.fillers.iter().any(contains)), (1 << 25, is_flagged)])
    }
}

/// Converts a policy to an `enum pe_quorum_policy`.
pub(crate) fn quorum_policy(policy: NoQuorumPolicy) -> c_uint {
    match policy {
        NoQuorumPolicy::Freeze => 0,
        NoQuorumPolicy::Stop => NO_QUORUM_STOP,
        NoQuorumPolicy::Ignore => 2,
        NoQuorumPolicy::Suicide => 3,
        NoQuorumPolicy::Demote => 4,
    }
}

//! Totem's parameters, under their names in corosync.conf(5).

use core_types::{MESSAGE_SIZE_MAX, MILLIS, Nanos, NodeId};

use crate::wire::{FRAME_SIZE_MAX, MCAST_HEADER};

/// Minimum `mtu` in bytes. Smaller values are raised to it.
const MTU_MIN: usize = 576;

/// All of totem's parameters. Times are in milliseconds.
#[derive(Clone, Debug)]
pub struct Config {
    /// This node's id, never 0.
    pub nodeid: NodeId,
    /// The sequence number stored by the last [`Action::StoreRingId`](crate::Action::StoreRingId), or 0.
    pub ring_seq: u64,
    /// Seed of the random delays for `send_join`.
    pub seed: u64,
    /// Maximum length of a frame, in bytes: `netmtu`, or 65536 for knet.
    pub mtu: usize,
    /// Time without a token after which it counts as lost (`token`).
    pub token: u32,
    /// Percentage of `token` after which a late token is logged, or 0 for no warning (`token_warning`).
    pub token_warning: u32,
    /// Maximum time after which the token is sent again (`token_retransmit`).
    pub token_retransmit: u32,
    /// Time for which the representative holds the token of an idle ring (`hold`).
    pub hold: u32,
    /// Token retransmits before it counts as lost, only logged here (`token_retransmits_before_loss_const`).
    pub token_retransmits_before_loss_const: u32,
    /// Interval between join messages (`join`).
    pub join: u32,
    /// Maximum random delay of a join message (`send_join`).
    pub send_join: u32,
    /// Time to agree on a membership (`consensus`).
    pub consensus: u32,
    /// Idle time after which the ring announces itself to other rings (`merge`).
    pub merge: u32,
    /// Interval between checks of the interface with UDP, see [`crate::InterfaceMonitor`]. Only logged here (`downcheck`).
    pub downcheck: u32,
    /// Token rotations without progress after which a node counts as unable to receive (`fail_recv_const`).
    pub fail_recv_const: u32,
    /// Idle rotations before the token is held (`seqno_unchanged_const`).
    pub seqno_unchanged_const: u32,
    /// Number of heartbeats that may be missed, or 0 for no heartbeats (`heartbeat_failures_allowed`).
    pub heartbeat_failures_allowed: u32,
    /// Assumed network delay (`max_network_delay`).
    pub max_network_delay: u32,
    /// Maximum number of frames that all members together send in one rotation (`window_size`).
    pub window_size: u32,
    /// Maximum number of frames that one member sends in one rotation (`max_messages`).
    pub max_messages: u32,
    /// Token visits before a missing frame is requested (`miss_count_const`).
    pub miss_count_const: u32,
    /// Whether the token is not held while frames are missing (`cancel_token_hold_on_retransmit`).
    pub cancel_token_hold_on_retransmit: bool,
    /// Maximum time for which a ring with a majority ignores a node that disturbs it (`rejoin_backoff`).
    pub rejoin_backoff: u32,
    /// Number of configured nodes, or `usize::MAX` if it is unknown.
    pub nodes: usize,
}

impl Config {
    /// Returns the defaults of corosync.conf(5) for up to two nodes with knet.
    pub fn new(nodeid: NodeId) -> Self {
        Config {
            nodeid,
            ring_seq: 0,
            seed: u64::from(nodeid.0),
            mtu: FRAME_SIZE_MAX,
            token: 3000,
            token_warning: 75,
            token_retransmit: 714,
            hold: 561,
            token_retransmits_before_loss_const: 4,
            join: 50,
            send_join: 0,
            consensus: 3600,
            merge: 200,
            downcheck: 1000,
            fail_recv_const: 2500,
            seqno_unchanged_const: 30,
            heartbeat_failures_allowed: 0,
            max_network_delay: 50,
            window_size: 50,
            max_messages: 17,
            miss_count_const: 5,
            cancel_token_hold_on_retransmit: false,
            rejoin_backoff: 300_000,
            nodes: usize::MAX,
        }
    }

    /// Returns the maximum contents of a multicast, in bytes. Room is left for the second header that recovery adds.
    pub(crate) fn net_mtu(&self) -> usize {
        self.mtu.clamp(MTU_MIN, FRAME_SIZE_MAX) - 2 * MCAST_HEADER
    }

    /// Returns the maximum number of waiting frames (`MESSAGE_QUEUE_MAX`).
    pub(crate) fn queue_max(&self) -> usize {
        4 * MESSAGE_SIZE_MAX / self.net_mtu()
    }

    /// Returns the heartbeat timeout in milliseconds. Returns `None` if heartbeats are disabled, or if it would not be
    /// shorter than the token timeout.
    pub(crate) fn heartbeat_timeout(&self) -> Option<u32> {
        let timeout = self.heartbeat_failures_allowed.saturating_mul(self.token_retransmit);
        let timeout = timeout.saturating_add(self.max_network_delay);
        (self.heartbeat_failures_allowed > 0 && timeout < self.token).then_some(timeout)
    }
}

pub(crate) fn millis_to_nanos(ms: u32) -> Nanos {
    Nanos::from(ms) * MILLIS
}

//! Defines the service's state, which the other files change.

use crate::service::{Host, StateDirectory, log};
use crate::votequorum::exec::flags;
use crate::votequorum::extra_info::ExtraInfos;
use crate::votequorum::nodes::{Node, NodeState, Nodes};
use crate::votequorum::votes::TieBreaker;
use core_corosync_config::map::Value;
use core_corosync_messages::votequorum::{NameField, QDEVICE_NODEID, QDEVICE_SYNC_TIMEOUT, decode_name};
use core_types::{ConnId, CorosyncRelease, CsError, NodeId, RingId};
use std::collections::BTreeMap;

/// The subsystem of this service in the log.
pub(crate) const LOG: &str = "VOTEQ";

/// The default interval in which a quorum device must poll, in milliseconds (`VOTEQUORUM_QDEVICE_DEFAULT_TIMEOUT`).
pub(crate) const QDEVICE_TIMEOUT: u32 = 10_000;
/// The default time for which the ring must not change before last_man_standing lowers the expected votes, in
/// milliseconds.
pub(crate) const LAST_MAN_STANDING_WINDOW: u32 = 10_000;

/// The votequorum service.
pub struct Votequorum {
    pub(crate) state_directory: Box<dyn StateDirectory>,
    pub(crate) settings: Settings,
    pub(crate) nodes: Nodes,
    pub(crate) qdevice: Qdevice,
    pub(crate) extra_infos: ExtraInfos,
    pub(crate) release: CorosyncRelease,
    /// The number of votes needed for quorum.
    pub(crate) needed: u32,
    pub(crate) quorate: bool,
    /// Whether quorum must wait for all nodes (`wait_for_all_status`).
    pub(crate) is_waiting_for_all: bool,
    /// The number below which `allow_downscale` does not lower the expected votes.
    pub(crate) ev_barrier: u32,
    /// The highest number of votes ever expected, for `expected_votes_tracking`.
    pub(crate) ev_tracking_barrier: u32,
    /// The lowest and the highest member when the partition last had a majority.
    pub(crate) extremes: Option<(NodeId, NodeId)>,
    pub(crate) members: Vec<NodeId>,
    /// The members of the previous ring.
    pub(crate) previous: Vec<NodeId>,
    pub(crate) ring: RingId,
    pub(crate) syncing: bool,
    /// Whether this node has multicast its state in the current sync.
    pub(crate) sync_sent: bool,
    pub(crate) reloading: bool,
    pub(crate) pending: PendingMulticasts,
    /// The tracking clients and the contexts that they chose.
    pub(crate) trackers: BTreeMap<ConnId, u64>,
}

impl Votequorum {
    /// Returns a service that knows no nodes yet.
    pub fn new(state_directory: impl StateDirectory + 'static) -> Self {
        Votequorum {
            state_directory: Box::new(state_directory),
            settings: Settings::default(),
            nodes: Nodes::new(NodeId(0)),
            qdevice: Qdevice::default(),
            extra_infos: ExtraInfos::default(),
            release: CorosyncRelease::OLDEST,
            needed: 0,
            quorate: false,
            is_waiting_for_all: false,
            ev_barrier: 0,
            ev_tracking_barrier: 0,
            extremes: None,
            members: Vec::new(),
            previous: Vec::new(),
            ring: RingId::default(),
            syncing: false,
            sync_sent: false,
            reloading: false,
            pending: PendingMulticasts::default(),
            trackers: BTreeMap::new(),
        }
    }

    /// Makes the service behave as a later release than the oldest.
    #[must_use]
    pub fn for_release(self, release: CorosyncRelease) -> Self {
        Votequorum { release, ..self }
    }
}

/// The settings of corosync.conf.
#[derive(Debug)]
pub(crate) struct Settings {
    pub(crate) two_node: bool,
    pub(crate) wait_for_all: bool,
    /// Whether `wait_for_all` is not set and follows `two_node`.
    pub(crate) wait_for_all_follows: bool,
    pub(crate) tie_breaker: TieBreaker,
    pub(crate) configured_tie_breaker: TieBreaker,
    pub(crate) last_man_standing: bool,
    pub(crate) last_man_standing_window: u32,
    pub(crate) allow_downscale: bool,
    pub(crate) ev_tracking: bool,
    pub(crate) qdevice_timeout: u32,
    pub(crate) qdevice_sync_timeout: u32,
}

impl Default for Settings {
    fn default() -> Self {
        Settings {
            two_node: false,
            wait_for_all: false,
            wait_for_all_follows: false,
            tie_breaker: TieBreaker::None,
            configured_tie_breaker: TieBreaker::None,
            last_man_standing: false,
            last_man_standing_window: LAST_MAN_STANDING_WINDOW,
            allow_downscale: false,
            ev_tracking: false,
            qdevice_timeout: QDEVICE_TIMEOUT,
            qdevice_sync_timeout: QDEVICE_SYNC_TIMEOUT,
        }
    }
}

/// Multicasts that did not fit into totem's queue.
#[derive(Debug, Default)]
pub(crate) struct PendingMulticasts {
    pub(crate) local: bool,
    pub(crate) extra_info: bool,
    pub(crate) qdevice: bool,
}

impl PendingMulticasts {
    /// Returns whether any of them waits.
    pub(crate) fn is_any(&self) -> bool {
        self.local || self.extra_info || self.qdevice
    }
}

/// The quorum device as the local node knows it.
#[derive(Debug)]
pub(crate) struct Qdevice {
    /// The device's votes. Other fields of the node are not used.
    pub(crate) node: Node,
    /// The device's name, the same on all nodes. Empty without a device.
    pub(crate) name: Vec<u8>,
    /// Whether the configuration permits the device.
    pub(crate) can_operate: bool,
    pub(crate) master_wins: bool,
    /// The client whose registration was multicast but not delivered yet.
    pub(crate) registering: Option<ConnId>,
    /// Whether the device must poll before a timer expires.
    pub(crate) is_timer_armed: bool,
    /// Whether the sync waits for the device's poll.
    pub(crate) is_poll_awaited: bool,
}

impl Default for Qdevice {
    fn default() -> Self {
        Qdevice {
            node: Node::new(NodeId(QDEVICE_NODEID), NodeState::Dead),
            name: Vec::new(),
            can_operate: true,
            master_wins: false,
            registering: None,
            is_timer_armed: false,
            is_poll_awaited: false,
        }
    }
}

impl Qdevice {
    /// Cancels the pending registration if it came from this connection.
    pub(crate) fn client_disconnected(&mut self, conn: ConnId) {
        self.registering = self.registering.filter(|&registering| registering != conn);
    }

    /// Returns `InvalidParam` unless the field contains the device's name.
    pub(crate) fn check_name(&self, name: &NameField) -> Result<(), CsError> {
        if decode_name(name) == Some(&self.name[..]) { Ok(()) } else { Err(CsError::InvalidParam) }
    }
}

/// Logs each of a node's flags as "Yes" or "No", at level debug.
pub(crate) fn log_flags(host: &mut dyn Host, flags: u32) {
    let text = |flag| if flags & flag != 0 { "Yes" } else { "No" };
    log!(
        host,
        LOG,
        Debug,
        "flags: quorate: {} Leaving: {} WFA Status: {} First: {} Qdevice: {} QdeviceAlive: {} QdeviceCastVote: {} \
         QdeviceMasterWins: {}",
        text(flags::QUORATE),
        text(flags::LEAVING),
        text(flags::WFASTATUS),
        text(flags::FIRST),
        text(flags::QDEVICE_REGISTERED),
        text(flags::QDEVICE_ALIVE),
        text(flags::QDEVICE_CAST_VOTE),
        text(flags::QDEVICE_MASTER_WINS)
    );
}

/// Sets a key in the map. Ignores a failure, except for an assertion in debug builds.
pub(crate) fn set_key(host: &mut dyn Host, key: &str, value: impl Into<Value>) {
    let set: Result<(), CsError> = host.map().set(key, value);
    debug_assert!(set.is_ok(), "{key} is a valid name");
}

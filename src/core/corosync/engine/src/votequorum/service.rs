//! Implements the service: its part in the sync, and the dispatch of messages, timers and map changes.

use crate::service::{FlowControl, Host, Service, SyncStep, log};
use crate::votequorum::config::READ_ONLY;
use crate::votequorum::deliver;
use crate::votequorum::exec::{self, flags, param};
use crate::votequorum::nodes::Nodes;
use crate::votequorum::qdevice::TIMER_QDEVICE;
use crate::votequorum::recalculate::RecalculateOptions;
use crate::votequorum::state::{LOG, PendingMulticasts, Votequorum, log_flags, set_key};
use crate::votequorum::votes::{self, TieBreaker};
use core_corosync_config::map::{Change, Value};
use core_types::mar::RequestHeader;
use core_types::{ConnId, MILLIS, Nanos, NodeId, RingId, ServiceId};

/// The timer that expires if the ring did not change during `last_man_standing_window`.
const TIMER_LAST_MAN: u32 = 1;
/// The timer for the next attempt to send pending multicasts.
const TIMER_RETRY: u32 = 2;
/// The pause before another attempt when totem's queue is full.
const RETRY_DELAY: Nanos = 10 * MILLIS;

const RELOADING: &str = "config.totemconfig_reload_in_progress";
const CANCEL: &str = "quorum.cancel_wait_for_all";

impl Votequorum {
    /// Reads the configuration, calculates quorum for this node alone, and multicasts its state. Makes the fixed
    /// settings read-only. The error is a fatal conflict in the configuration.
    fn initialize(&mut self, host: &mut dyn Host) -> Result<(), String> {
        self.nodes = Nodes::new(host.nodeid());
        set_key(host, "runtime.votequorum.this_node_id", self.nodes.local_node().id.0);
        let local = self.nodes.local_node_mut();
        local.votes = 1;
        local.flags = flags::FIRST;
        self.read_config(host, false)?;
        self.recalculate(host, RecalculateOptions::default());
        for key in READ_ONLY {
            host.map().set_read_only(key, false, true);
        }
        self.send_local_node(host);
        Ok(())
    }

    /// Multicasts the local node's state. Retries later if totem's queue is full.
    pub(crate) fn send_local_node(&mut self, host: &mut dyn Host) {
        self.pending.local = true;
        self.send_pending(host);
    }

    /// Multicasts the quorum device's votes. Retries later if totem's queue is full.
    pub(crate) fn send_qdevice(&mut self, host: &mut dyn Host) {
        self.pending.qdevice = true;
        self.send_pending(host);
    }

    /// Stores the local device's extra information, and multicasts it. Retries later if totem's queue is full.
    pub(crate) fn publish_extra_info(&mut self, host: &mut dyn Host, info: &[u8]) {
        self.extra_infos.set(host.nodeid(), info);
        self.pending.extra_info = true;
        self.send_pending(host);
    }

    /// Multicasts the states of the local node and the device that are marked as pending. Arms a retry if totem has no
    /// room.
    fn send_pending(&mut self, host: &mut dyn Host) {
        if self.pending.local {
            // Without this flag, the other nodes forget the information.
            let has_extra_info = self.extra_infos.has(host.nodeid());
            self.nodes.local_node_mut().set_flags(flags::QDEVICE_EXTRA_INFO, has_extra_info);
            log_flags(host, self.nodes.local_node().flags);
            self.pending.local = deliver::send_nodeinfo(host, self.nodes.local_node()).is_err();
        }
        // A node that does not know this one yet would ignore its information.
        if self.pending.extra_info && !self.pending.local {
            self.pending.extra_info = self.extra_infos.multicast(host).is_err();
        }
        if self.pending.qdevice {
            self.pending.qdevice = deliver::send_nodeinfo(host, &self.qdevice.node).is_err();
        }
        if self.pending.is_any() {
            host.arm(TIMER_RETRY, RETRY_DELAY);
        }
    }

    /// Marks nodes that left the ring as dead. Returns whether there were any.
    fn mark_dead(&mut self, members: &[NodeId]) -> bool {
        let gone: Vec<NodeId> = self.members.iter().copied().filter(|node| !members.contains(node)).collect();
        for &id in &gone {
            if let Some(node) = self.nodes.get_mut(id) {
                node.state = crate::votequorum::NodeState::Dead;
            }
        }
        !gone.is_empty()
    }

    /// Starts last_man_standing_window if nodes left and the partition still has quorum or may get it from the tie
    /// breaker.
    fn arm_last_man_if_needed(&mut self, host: &mut dyn Host, members: usize, some_left: bool) {
        let needed = self.needed as usize;
        let breaks = || {
            self.settings.tie_breaker != TieBreaker::None
                && votes::breaks_tie(&TieBreaker::Lowest, &self.nodes, self.partition())
        };
        if (members >= needed && some_left) || (members <= needed && breaks()) {
            self.arm_last_man(host);
        }
    }

    /// Starts `last_man_standing_window` anew. When it ends, a quorate partition lowers its expected votes.
    fn arm_last_man(&self, host: &mut dyn Host) {
        let window = Nanos::from(self.settings.last_man_standing_window) * MILLIS;
        host.arm(TIMER_LAST_MAN, window);
    }

    /// Disables last_man_standing, which requires that every node has one vote.
    pub(crate) fn disable_last_man(&mut self, host: &mut dyn Host) {
        let line =
            "Last Man Standing feature is supported only when allcluster nodes votes are set to 1. Disabling LMS.";
        log!(host, LOG, Warning, "{line}");
        self.settings.last_man_standing = false;
        host.disarm(TIMER_LAST_MAN);
    }

    /// Reads the configuration from the map again, and multicasts the states of the local node and the device. Makes
    /// all nodes apply changed votes and expected votes.
    fn reload_config(&mut self, host: &mut dyn Host) {
        let local = *self.nodes.local_node();
        // Conflicts are logged. A conflict that prevents a start also returns an error.
        let _ignored = self.read_config(host, true); // the running settings stay in use
        self.send_local_node(host);
        self.send_qdevice(host);
        let now = *self.nodes.local_node();
        if now.votes != local.votes && deliver::send_reconfigure(host, param::NODE_VOTES, local.id, now.votes).is_err()
        {
            log!(host, LOG, Error, "Failed to send new votes message to other nodes");
        }
        if now.expected_votes != local.expected_votes
            && deliver::send_reconfigure(host, param::EXPECTED_VOTES, local.id, now.expected_votes).is_err()
        {
            log!(host, LOG, Error, "Failed to send expected votes message to other nodes");
        }
    }

    /// Reads the configuration after a change. Like the reference, uses a deleted key's old value until the next
    /// change.
    fn reload_config_after_change(&mut self, host: &mut dyn Host, change: &Change) {
        if change.new.is_some() {
            return self.reload_config(host);
        }
        let now = host.map().replace_quietly(&change.key, change.old.clone());
        self.reload_config(host);
        host.map().replace_quietly(&change.key, now);
    }

    /// Resets `quorum.cancel_wait_for_all`, and multicasts that all members stop waiting for all nodes.
    fn cancel_wait_for_all(&mut self, host: &mut dyn Host) {
        set_key(host, CANCEL, 0u8);
        if deliver::send_reconfigure(host, param::CANCEL_WAIT_FOR_ALL, self.nodes.local_node().id, 0).is_err() {
            log!(host, LOG, Error, "Failed to send Cancel WFA message to other nodes");
        }
    }
}

impl Service for Votequorum {
    fn id(&self) -> ServiceId {
        ServiceId::Votequorum
    }

    fn description(&self) -> &'static str {
        "corosync vote quorum service v1.0"
    }

    fn requests(&self) -> &'static [FlowControl] {
        &[FlowControl::NotRequired; 12]
    }

    fn messages(&self) -> u16 {
        exec::COUNT
    }

    fn start(&mut self, host: &mut dyn Host) -> Result<(), String> {
        self.initialize(host).inspect_err(|_| {
            log!(host, "QUORUM", Critical, "Quorum provider: corosync_votequorum failed to initialize.");
        })
    }

    fn stop(&mut self, host: &mut dyn Host) {
        if self.settings.allow_downscale {
            self.nodes.local_node_mut().set_flags(flags::LEAVING, true);
            self.send_local_node(host);
        }
    }

    fn request(&mut self, host: &mut dyn Host, conn: ConnId, id: u32, message: &[u8]) {
        self.handle_request(host, conn, id, message);
    }

    fn disconnected(&mut self, _host: &mut dyn Host, conn: ConnId) {
        self.trackers.remove(&conn);
        self.extra_infos.remove_tracker(conn);
        self.qdevice.client_disconnected(conn);
    }

    fn deliver(&mut self, host: &mut dyn Host, id: u16, message: &[u8], from: NodeId, swapped: bool) {
        let body = message.get(size_of::<RequestHeader>()..).unwrap_or_default();
        self.handle_message(host, id, body, from, swapped);
    }

    fn takes_part_in_sync(&self) -> bool {
        true
    }

    fn sync_start(&mut self, host: &mut dyn Host, _transitional: &[NodeId], members: &[NodeId], ring: RingId) {
        self.syncing = true;
        self.sync_sent = false;
        if members.len() > 1 {
            self.nodes.local_node_mut().set_flags(flags::FIRST, false);
        }
        let some_left = self.mark_dead(members);
        if self.settings.last_man_standing {
            self.arm_last_man_if_needed(host, members.len(), some_left);
        }
        self.previous = std::mem::replace(&mut self.members, members.to_vec());
        self.ring = ring;
        self.start_waiting_for_poll(host);
    }

    fn sync_process(&mut self, host: &mut dyn Host) -> SyncStep {
        if !self.sync_sent {
            let extra_info = self.pending.extra_info || self.extra_infos.has(host.nodeid());
            self.pending = PendingMulticasts { local: true, extra_info, qdevice: true };
            self.send_pending(host);
            if self.pending.is_any() || self.announce_qdevice(host).is_err() {
                return SyncStep::Again;
            }
            self.notify_nodelist(host);
            self.sync_sent = true;
        }
        if self.is_waiting_for_poll() { SyncStep::Again } else { SyncStep::Done }
    }

    fn sync_activate(&mut self, host: &mut dyn Host) {
        self.recalculate(host, RecalculateOptions::default());
        self.report_quorum(host);
        self.syncing = false;
    }

    fn timer(&mut self, host: &mut dyn Host, key: u32) {
        match key {
            TIMER_QDEVICE => self.handle_qdevice_timeout(host),
            // The members are unknown until the sync ends. Nodes that sent nothing yet must not count as gone.
            TIMER_LAST_MAN if self.syncing => self.arm_last_man(host),
            TIMER_LAST_MAN if self.quorate => {
                self.recalculate(host, RecalculateOptions { decrease: true, expect_present: true });
            }
            TIMER_RETRY => self.send_pending(host),
            _ => {}
        }
    }

    fn map_changed(&mut self, host: &mut dyn Host, change: &Change) {
        let key = change.key.as_str();
        let is_on = |value: &Option<Value>| matches!(value, Some(Value::U8(number)) if *number != 0);
        if key == RELOADING {
            // Deleting the key has no effect, and a failed reload changes nothing.
            self.reloading = is_on(&change.new);
            let failed = matches!(host.map().get("config.reload_status"), Some(Value::I32(status)) if *status != 1);
            if !self.reloading && change.new.is_some() && !failed {
                self.reload_config(host);
            }
        } else if self.reloading {
        } else if key == CANCEL && is_on(&change.new) {
            self.cancel_wait_for_all(host);
        } else if key.starts_with("nodelist.") || key.starts_with("quorum.") {
            self.reload_config_after_change(host, change);
        }
    }
}

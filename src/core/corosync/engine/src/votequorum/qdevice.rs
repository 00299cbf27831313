//! Handles the quorum device: a process on the local node that has votes of its own.

use crate::service::{Host, log};
use crate::votequorum::deliver::{send_qdevice_reg, send_qdevice_rename};
use crate::votequorum::exec::{QdeviceReg, REGISTER, UNREGISTER, flags};
use crate::votequorum::recalculate::RecalculateOptions;
use crate::votequorum::requests::send_status;
use crate::votequorum::state::{LOG, Votequorum, set_key};
use core_corosync_messages::votequorum::ipc::{MasterWinsRequest, PollRequest, UpdateRequest};
use core_corosync_messages::votequorum::{NameField, QDEVICE_NODEID, decode_name, extra_info};
use core_types::{ConnId, CorosyncChange, CsError, MILLIS, Nanos, NodeId};
use std::fmt::Display;

/// All flags that describe a node's quorum device.
const QDEVICE_FLAGS: u32 =
    flags::QDEVICE_REGISTERED | flags::QDEVICE_ALIVE | flags::QDEVICE_CAST_VOTE | flags::QDEVICE_MASTER_WINS;

/// The timer that expires if the quorum device does not poll in time.
pub(crate) const TIMER_QDEVICE: u32 = 0;

/// Returns a device's name for the log, with invalid UTF-8 replaced.
fn display_name(name: &[u8]) -> impl Display + '_ {
    String::from_utf8_lossy(name)
}

// Requests from the local device
impl Votequorum {
    /// Multicasts a device's registration. Returns the error for the client, or `None` if the client gets its reply
    /// later, when the registration is delivered.
    pub(crate) fn qdevice_register(&mut self, host: &mut dyn Host, conn: ConnId, name: &NameField) -> Option<CsError> {
        if !self.qdevice.can_operate {
            let line =
                "Registration of quorum device is disabled by incorrect corosync.conf. See logs for more information";
            log!(host, LOG, Info, "{line}");
            return Some(CsError::Access);
        }
        let Some(name) = decode_name(name) else { return Some(CsError::InvalidParam) };
        if self.qdevice.registering.is_some() {
            log!(host, LOG, Warning, "Registration request already in progress");
            return Some(CsError::TryAgain);
        }
        if send_qdevice_reg(host, REGISTER, name).is_err() {
            log!(host, LOG, Warning, "Unable to send qdevice registration request to cluster");
            return Some(CsError::TryAgain);
        }
        self.qdevice.registering = Some(conn);
        None
    }

    /// Handles a registration while a device is registered. Returns `Exist` for another name, and `Access` if the
    /// configuration disables the device.
    pub(crate) fn qdevice_reregister(&mut self, host: &mut dyn Host, name: &NameField) -> Result<(), CsError> {
        if !self.qdevice.can_operate {
            return Err(CsError::Access);
        }
        self.qdevice.check_name(name).map_err(|_| {
            let new = decode_name(name).unwrap_or(name);
            let line = "A new qdevice with different name";
            log!(
                host,
                LOG,
                Warning,
                "{line} (new: {} old: {}) is trying to re-register!",
                display_name(new),
                display_name(&self.qdevice.name)
            );
            CsError::Exist
        })
    }

    /// Returns whether a quorum device is registered on the local node.
    pub(crate) fn has_qdevice(&self) -> bool {
        self.nodes.local_node().has(flags::QDEVICE_REGISTERED)
    }

    /// Returns `NotExist` if no device is registered here, and `InvalidParam` if it has another name.
    fn check_registered(&self, name: &NameField) -> Result<(), CsError> {
        if !self.has_qdevice() {
            return Err(CsError::NotExist);
        }
        self.qdevice.check_name(name)
    }

    /// Unregisters the local device: stops its timeout, clears its flags, and multicasts the change. Fails only if no
    /// device of this name is registered.
    pub(crate) fn qdevice_unregister(&mut self, host: &mut dyn Host, name: &NameField) -> Result<(), CsError> {
        self.check_registered(name)?;
        if self.qdevice.is_timer_armed {
            host.disarm(TIMER_QDEVICE);
            (self.qdevice.is_timer_armed, self.qdevice.is_poll_awaited) = (false, false);
        }
        self.nodes.local_node_mut().set_flags(QDEVICE_FLAGS, false);
        // Older nodes log a warning for this message, so only 3.2 sends it without need.
        if self.extra_infos.has(host.nodeid()) || self.release.has(CorosyncChange::ExtraInfo) {
            self.publish_extra_info(host, &[]);
        }
        self.send_local_node(host);
        let name = self.qdevice.name.clone();
        if send_qdevice_reg(host, UNREGISTER, &name).is_err() {
            log!(host, LOG, Warning, "Unable to send qdevice unregistration to cluster");
        }
        Ok(())
    }

    /// Multicasts a new name for the registered device, which applies on delivery. If totem has no room, only logs a
    /// warning.
    pub(crate) fn qdevice_update(&mut self, host: &mut dyn Host, request: &UpdateRequest) -> Result<(), CsError> {
        self.check_registered(&request.old)?;
        let new = decode_name(&request.new).ok_or(CsError::InvalidParam)?;
        let old = self.qdevice.name.clone();
        if send_qdevice_rename(host, &old, new).is_err() {
            log!(host, LOG, Warning, "Unable to send qdevice name change to cluster");
        }
        Ok(())
    }

    /// Handles a device's poll: marks it as alive, stores whether it casts its vote, and restarts its timeout.
    /// Multicasts changed flags, and ends a sync's wait. Returns `MessageError` if the poll names another ring.
    pub(crate) fn qdevice_poll(&mut self, host: &mut dyn Host, request: &PollRequest) -> Result<(), CsError> {
        if !self.qdevice.can_operate {
            return Err(CsError::Access);
        }
        if !self.has_qdevice() {
            return Err(CsError::NotExist);
        }
        let (node, seq) = (request.ring.nodeid, request.ring.seq);
        if (NodeId(node), seq) != (self.ring.representative, self.ring.seq) {
            let line = "Received poll ring id";
            log!(
                host,
                LOG,
                Debug,
                "{line} ({node:x}.{seq:x}) != last sync ring id ({}). Ignoring poll call.",
                self.ring
            );
            return Err(CsError::MessageError);
        }
        self.qdevice.check_name(&request.name)?;
        let local = self.nodes.local_node_mut();
        let before = local.flags;
        local.set_flags(flags::QDEVICE_ALIVE, true);
        local.set_flags(flags::QDEVICE_CAST_VOTE, request.cast_vote != 0);
        if local.flags != before {
            self.send_local_node(host);
        }
        self.arm_qdevice_timeout(host, self.settings.qdevice_timeout);
        self.qdevice.is_poll_awaited = false;
        Ok(())
    }

    /// Sets whether the registered device's vote alone makes a partition quorate, and multicasts a change. Returns
    /// `Access` if the configuration disables the device.
    pub(crate) fn qdevice_master_wins(
        &mut self,
        host: &mut dyn Host,
        request: &MasterWinsRequest,
    ) -> Result<(), CsError> {
        if !self.qdevice.can_operate {
            return Err(CsError::Access);
        }
        self.check_registered(&request.name)?;
        let local = self.nodes.local_node_mut();
        let before = local.flags;
        local.set_flags(flags::QDEVICE_MASTER_WINS, request.allow != 0);
        if local.flags != before {
            self.send_local_node(host);
        }
        // Like the reference, keep the lowest byte only.
        let allow = request.allow as u8;
        self.qdevice.master_wins = allow != 0;
        set_key(host, "runtime.votequorum.qdevice_master_wins", allow);
        Ok(())
    }

    /// Handles a request to set the registered device's extra information.
    pub(crate) fn set_extra_info(&mut self, host: &mut dyn Host, message: &[u8]) -> Result<(), CsError> {
        if !self.qdevice.can_operate {
            return Err(CsError::Access);
        }
        let info = extra_info::decode_request(message).ok_or(CsError::InvalidParam)?;
        if !self.has_qdevice() {
            return Err(CsError::NotExist);
        }

        self.publish_extra_info(host, info);
        Ok(())
    }

    /// Returns a node's extra information. Unlike in other requests, node 0 is the device itself, which has none.
    pub(crate) fn get_extra_info(&self, node: u32) -> Result<&[u8], CsError> {
        if !self.qdevice.can_operate {
            return Err(CsError::Access);
        }
        if node != QDEVICE_NODEID && self.nodes.get(NodeId(node)).is_none() {
            return Err(CsError::NotExist);
        }
        Ok(self.extra_infos.get(NodeId(node)))
    }
}

// Messages between nodes, and timeouts
impl Votequorum {
    /// Permits or forbids the device's operation, and publishes that as `qdevice_can_operate`.
    pub(crate) fn allow_qdevice(&mut self, host: &mut dyn Host, allow: bool) {
        self.qdevice.can_operate = allow;
        set_key(host, "runtime.votequorum.qdevice_can_operate", u8::from(allow));
    }

    /// Restarts the time in which the device must poll. `timeout` is in milliseconds.
    fn arm_qdevice_timeout(&mut self, host: &mut dyn Host, timeout: u32) {
        host.arm(TIMER_QDEVICE, Nanos::from(timeout) * MILLIS);
        self.qdevice.is_timer_armed = true;
    }

    /// Makes the sync wait until a live device has polled for the new ring. The wait ends after `sync_timeout` at the
    /// latest.
    pub(crate) fn start_waiting_for_poll(&mut self, host: &mut dyn Host) {
        self.qdevice.is_poll_awaited = self.nodes.local_node().has(flags::QDEVICE_REGISTERED | flags::QDEVICE_ALIVE);
        if self.qdevice.is_poll_awaited {
            let timeout = self.settings.qdevice_sync_timeout;
            self.arm_qdevice_timeout(host, timeout);
            let name = display_name(&self.qdevice.name);
            log!(host, LOG, Info, "waiting for quorum device {name} poll (but maximum for {timeout} ms)");
        }
    }

    /// Returns whether the sync must still wait for the registered device's poll.
    pub(crate) fn is_waiting_for_poll(&self) -> bool {
        self.has_qdevice() && self.qdevice.is_poll_awaited
    }

    /// Multicasts the device's name as a registration, so that new members learn it. Does nothing if no name is known.
    pub(crate) fn announce_qdevice(&self, host: &mut dyn Host) -> Result<(), CsError> {
        if self.qdevice.name.is_empty() { Ok(()) } else { send_qdevice_reg(host, REGISTER, &self.qdevice.name) }
    }

    /// Marks a device that did not poll in time as not alive and not voting, and multicasts that. Ends a sync's wait.
    pub(crate) fn handle_qdevice_timeout(&mut self, host: &mut dyn Host) {
        if !self.nodes.local_node().has(flags::QDEVICE_ALIVE) || !self.qdevice.is_timer_armed {
            return;
        }
        self.nodes.local_node_mut().set_flags(flags::QDEVICE_ALIVE | flags::QDEVICE_CAST_VOTE, false);
        log!(host, LOG, Info, "lost contact with quorum device {}", display_name(&self.qdevice.name));
        self.send_local_node(host);
        (self.qdevice.is_timer_armed, self.qdevice.is_poll_awaited) = (false, false);
    }

    /// Returns the flags of the local node's own message, with those of the device as they are now. If these differ,
    /// multicasts them again, because the other nodes believe the message.
    ///
    /// Messages that are sent during a sync overtake those that wait in totem's queue. An older one must not bring back a
    /// vote that the device has lost meanwhile: no timer would end it, and two partitions could be quorate.
    pub(crate) fn correct_qdevice_flags(&mut self, host: &mut dyn Host, delivered: u32) -> u32 {
        let current = self.nodes.local_node().flags & QDEVICE_FLAGS;
        if delivered & QDEVICE_FLAGS != current {
            self.send_local_node(host);
        }
        (delivered & !QDEVICE_FLAGS) | current
    }

    /// Handles a node's number of votes for the device. A quorate node's number is used if this node is not quorate.
    /// Else the highest number counts.
    pub(crate) fn handle_qdevice_votes(&mut self, host: &mut dyn Host, votes: u32, from: NodeId) {
        let Some(sender) = self.nodes.get(from) else { return };
        let is_trusted = !self.quorate && sender.has(flags::QUORATE);
        let device = &mut self.qdevice.node;
        let before = device.votes;
        device.votes = if is_trusted { votes } else { votes.max(before) };
        if device.votes != before {
            self.recalculate(host, RecalculateOptions::default());
        }
    }

    /// Applies a delivered rename if `old` is the device's current name.
    pub(crate) fn handle_qdevice_rename(&mut self, host: &mut dyn Host, old: &[u8], new: &[u8], from: NodeId) {
        let line = "Received qdevice name change req from node";
        log!(host, LOG, Debug, "{line} {from} [from: {} to: {}]", display_name(old), display_name(new));
        if old == self.qdevice.name {
            log!(host, LOG, Debug, "Allowing qdevice rename");
            self.qdevice.name = new.to_vec();
        }
    }

    /// Handles a delivered registration: completes the local one, or records another node's device name if none is
    /// known. After an unregistration, forgets the name once no member has a registered device.
    pub(crate) fn handle_qdevice_reg(&mut self, host: &mut dyn Host, reg: QdeviceReg, from: NodeId) {
        let Some(name) = decode_name(&reg.name) else { return };
        let line = "Received qdevice op";
        log!(host, LOG, Debug, "{line} {} req from node {from} [{}]", reg.operation, display_name(name));
        match reg.operation {
            REGISTER if from == host.nodeid() => self.complete_registration(host, name),
            REGISTER if self.qdevice.name.is_empty() => {
                log!(host, LOG, Debug, "Remote qdevice name recorded");
                self.qdevice.name = name.to_vec();
            }
            UNREGISTER if !self.nodes.members().any(|node| node.has(flags::QDEVICE_REGISTERED)) => {
                self.qdevice.name.clear();
            }
            _ => {}
        }
    }

    /// Completes the local device's registration once it is delivered. It fails if the cluster uses a device with
    /// another name.
    fn complete_registration(&mut self, host: &mut dyn Host, name: &[u8]) {
        if self.has_qdevice() {
            return;
        }
        let Some(conn) = self.qdevice.registering.take() else {
            log!(host, LOG, Warning, "Unable to determine origin of the qdevice register call!");
            return;
        };
        if self.qdevice.name.is_empty() {
            self.qdevice.name = name.to_vec();
        }
        let same = self.qdevice.name == name;
        if same {
            self.nodes.local_node_mut().set_flags(flags::QDEVICE_REGISTERED, true);
            self.send_qdevice(host);
            self.send_local_node(host);
        } else {
            let line = "A new qdevice with different name";
            log!(
                host,
                LOG,
                Warning,
                "{line} (new: {} old: {}) is trying to register!",
                display_name(name),
                display_name(&self.qdevice.name)
            );
        }
        send_status(host, conn, if same { Ok(()) } else { Err(CsError::Exist) });
    }
}

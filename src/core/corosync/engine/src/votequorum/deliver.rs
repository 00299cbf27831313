//! Sends and handles the messages between the nodes' daemons.

use crate::service::{Guarantee, Host, log};
use crate::votequorum::Node;
use crate::votequorum::exec::{self, Nodeinfo, QdeviceReconfigure, QdeviceReg, Reconfigure, flags, param};
use crate::votequorum::nodes::NodeState;
use crate::votequorum::recalculate::RecalculateOptions;
use crate::votequorum::state::{LOG, Votequorum, log_flags};
use core_corosync_messages::votequorum::{QDEVICE_NODEID, decode_name, encode_name};
use core_types::{CsError, NodeId};
use zerocopy::{FromBytes, IntoBytes};

/// Multicasts a message in agreed order. Returns `TryAgain` if totem has no room.
fn multicast(host: &mut dyn Host, id: u16, body: &[u8]) -> Result<(), CsError> {
    host.multicast(id, Guarantee::Agreed, &[body])
}

/// Multicasts the votes, expected votes and flags of a node or of the quorum device.
pub(crate) fn send_nodeinfo(host: &mut dyn Host, node: &Node) -> Result<(), CsError> {
    let Node { id, votes, expected_votes, flags, .. } = *node;
    multicast(host, exec::NODEINFO, Nodeinfo { nodeid: id.0, votes, expected_votes, flags }.as_bytes())
}

/// Multicasts a change that all nodes must apply.
pub(crate) fn send_reconfigure(host: &mut dyn Host, param: u8, node: NodeId, value: u32) -> Result<(), CsError> {
    multicast(host, exec::RECONFIGURE, Reconfigure::new(node.0, param, value).as_bytes())
}

/// Multicasts that the quorum device is registered or unregistered. Returns `InvalidParam` if the name is too long.
pub(crate) fn send_qdevice_reg(host: &mut dyn Host, operation: u32, name: &[u8]) -> Result<(), CsError> {
    let name = encode_name(name).ok_or(CsError::InvalidParam)?;
    multicast(host, exec::QDEVICE_REG, QdeviceReg::new(operation, name).as_bytes())
}

/// Multicasts the quorum device's new name. Returns `InvalidParam` if a name is too long.
pub(crate) fn send_qdevice_rename(host: &mut dyn Host, old: &[u8], new: &[u8]) -> Result<(), CsError> {
    let (old, new) = encode_name(old).zip(encode_name(new)).ok_or(CsError::InvalidParam)?;
    multicast(host, exec::QDEVICE_RECONFIGURE, QdeviceReconfigure::new(old, new).as_bytes())
}

/// Returns a message's structure, or `None` if the message is too short.
fn parse_message<T: FromBytes>(body: &[u8]) -> Option<T> {
    T::read_from_prefix(body).ok().map(|(message, _)| message)
}

impl Votequorum {
    /// Handles a message without its header. Ignores messages that are too short.
    pub(crate) fn handle_message(&mut self, host: &mut dyn Host, id: u16, body: &[u8], from: NodeId, swapped: bool) {
        match id {
            exec::NODEINFO => {
                if let Some(info) = parse_message::<Nodeinfo>(body) {
                    self.handle_nodeinfo(host, if swapped { info.swapped() } else { info }, from);
                }
            }
            exec::RECONFIGURE => {
                if let Some(change) = parse_message::<Reconfigure>(body) {
                    self.handle_reconfigure(host, if swapped { change.swapped() } else { change }, from);
                }
            }
            exec::QDEVICE_REG => {
                if let Some(reg) = parse_message::<QdeviceReg>(body) {
                    self.handle_qdevice_reg(host, if swapped { reg.swapped() } else { reg }, from);
                }
            }
            exec::QDEVICE_RECONFIGURE => {
                let names = parse_message::<QdeviceReconfigure>(body);
                if let Some((old, new)) = names.as_ref().and_then(|it| decode_name(&it.old).zip(decode_name(&it.new))) {
                    self.handle_qdevice_rename(host, old, new, from);
                }
            }
            exec::EXTRA_INFO => self.extra_infos.handle_message(host, &self.nodes, body, from, swapped),
            _ => {}
        }
    }

    /// Stores the votes and flags of a node or the votes of the quorum device, and recalculates quorum if needed. An
    /// inquorate node adopts a quorate sender's expected votes. A quorate sender that does not wait also ends
    /// `wait_for_all`.
    fn handle_nodeinfo(&mut self, host: &mut dyn Host, info: Nodeinfo, from: NodeId) {
        let Nodeinfo { nodeid, votes, expected_votes, flags } = info;
        log!(host, LOG, Debug, "got nodeinfo message from cluster node {from}");
        log!(host, LOG, Debug, "nodeinfo message[{nodeid}]: votes: {votes}, expected: {expected_votes} flags: {flags}");
        if nodeid == QDEVICE_NODEID {
            self.handle_qdevice_votes(host, votes, from);
            return;
        }
        log_flags(host, flags);
        let id = NodeId(nodeid);
        let flags = if id == host.nodeid() { self.correct_qdevice_flags(host, flags) } else { flags };
        let known = self.nodes.get(id).copied();
        if known.is_none() && !self.nodes.add(id) {
            log!(host, LOG, Critical, "Unable to find memory for node {nodeid} data!!");
            return;
        }
        if flags & flags::QDEVICE_EXTRA_INFO == 0 {
            self.extra_infos.handle_absence(host, id);
        }
        let mut options = RecalculateOptions::default();
        let gains_quorum = !self.quorate && flags & flags::QUORATE != 0;
        if gains_quorum {
            options.decrease = true;
            self.nodes.local_node_mut().expected_votes = expected_votes;
        }
        let local_expected = self.nodes.local_node().expected_votes;
        let trusted = flags & flags::QUORATE != 0 || self.settings.ev_tracking;
        let Some(node) = self.nodes.get_mut(id) else { return };
        (node.votes, node.flags, node.state) = (votes, flags, NodeState::Member);
        if node.has(flags::LEAVING) {
            node.state = NodeState::Leaving;
            options = RecalculateOptions { decrease: true, expect_present: true };
        }
        node.expected_votes = if trusted { expected_votes } else { local_expected };
        let now = *node;
        if self.settings.last_man_standing && votes > 1 {
            self.disable_last_man(host);
        }
        if known != Some(now) || id == host.nodeid() || now.has(flags::FIRST) {
            self.recalculate(host, options);
        }
        let now = self.nodes.get(id).copied().unwrap_or(now);
        if self.settings.wait_for_all && !now.has(flags::WFASTATUS) && now.has(flags::QUORATE) {
            self.set_wait_for_all_status(host, false);
        }
    }

    /// Applies new expected votes, a node's new votes, or the cancellation of `wait_for_all`, and recalculates quorum.
    fn handle_reconfigure(&mut self, host: &mut dyn Host, change: Reconfigure, from: NodeId) {
        let Reconfigure { nodeid, value, .. } = change;
        log!(host, LOG, Debug, "got reconfigure message from cluster node {from} for {nodeid}");
        let decrease = RecalculateOptions { decrease: true, ..RecalculateOptions::default() };
        match change.param {
            param::EXPECTED_VOTES => {
                self.nodes.set_expected_votes(value);
                self.notify_expected_votes(host);
                self.set_ev_barrier(host, value);
                if self.settings.ev_tracking {
                    let local = self.nodes.local_node_mut();
                    local.expected_votes = local.expected_votes.max(self.ev_tracking_barrier);
                }
                self.recalculate(host, decrease);
            }
            param::NODE_VOTES => {
                let Some(node) = self.node_mut(NodeId(nodeid)) else { return };
                node.votes = value;
                self.recalculate(host, decrease);
            }
            param::CANCEL_WAIT_FOR_ALL => {
                self.set_wait_for_all_status(host, false);
                log!(host, LOG, Info, "wait_for_all_status reset by user on node {nodeid}.");
                self.recalculate(host, RecalculateOptions::default());
            }
            _ => {}
        }
    }

    /// Returns a node, or the quorum device if `id` is [`QDEVICE_NODEID`].
    pub(crate) fn node_mut(&mut self, id: NodeId) -> Option<&mut Node> {
        if id.0 == QDEVICE_NODEID { Some(&mut self.qdevice.node) } else { self.nodes.get_mut(id) }
    }
}

//! Handles clients' requests.

use crate::service::{Host, log, read_request};
use crate::votequorum::deliver::send_reconfigure;
use crate::votequorum::exec::{flags, param};
use crate::votequorum::nodes::Node;
use crate::votequorum::state::{LOG, Votequorum};
use crate::votequorum::votes::{self, TieBreaker};
use core_corosync_messages::votequorum::ipc::{
    InfoReply, NameRequest, SetVotesRequest, TrackRequest, info, request, response, track,
};
use core_corosync_messages::votequorum::{QDEVICE_NODEID, encode_name, extra_info};
use core_types::mar::ResponseHeader;
use core_types::{ConnId, CorosyncChange, CsError, NodeId};
use zerocopy::{FromZeros, IntoBytes};

/// The length of a request with one number, in bytes. Senders may omit the padding.
const NUMBER_END: usize = 20;

/// Sends a reply that contains only a result.
pub(crate) fn send_status(host: &mut dyn Host, conn: ConnId, result: Result<(), CsError>) {
    host.respond_result(conn, response::STATUS, result);
}

/// Returns the number after a request's header, or `InvalidParam` if the message is too short.
fn parse_number(message: &[u8]) -> Result<u32, CsError> {
    read_request(message.get(NUMBER_END - 4..NUMBER_END).unwrap_or_default())
}

impl Votequorum {
    /// Handles a request and sends the reply. A quorum device's registration gets its reply once it is delivered.
    pub(crate) fn handle_request(&mut self, host: &mut dyn Host, conn: ConnId, id: u32, message: &[u8]) {
        let result = match id {
            request::GET_INFO => match parse_number(message) {
                Ok(node) => return self.handle_get_info(host, conn, node),
                Err(error) => Err(error),
            },
            request::SET_EXPECTED => parse_number(message).and_then(|votes| self.set_expected(host, votes)),
            request::SET_VOTES => read_request(message).and_then(|request| self.set_votes(host, request)),
            request::TRACK_START => read_request(message).and_then(|request| self.track_start(host, conn, request)),
            request::TRACK_STOP => {
                self.extra_infos.remove_tracker(conn);
                self.trackers.remove(&conn).map(drop).ok_or(CsError::NotExist)
            }
            request::QDEVICE_REGISTER => match read_request::<NameRequest>(message) {
                Ok(request) if self.has_qdevice() => self.qdevice_reregister(host, &request.name),
                Ok(request) => match self.qdevice_register(host, conn, &request.name) {
                    None => return,
                    Some(error) => Err(error),
                },
                Err(error) => Err(error),
            },
            request::QDEVICE_UNREGISTER => {
                read_request::<NameRequest>(message).and_then(|request| self.qdevice_unregister(host, &request.name))
            }
            request::QDEVICE_UPDATE => read_request(message).and_then(|request| self.qdevice_update(host, &request)),
            request::QDEVICE_POLL => read_request(message).and_then(|request| self.qdevice_poll(host, &request)),
            request::QDEVICE_MASTER_WINS => {
                read_request(message).and_then(|request| self.qdevice_master_wins(host, &request))
            }
            request::SET_EXTRA_INFO => self.set_extra_info(host, message),
            request::GET_EXTRA_INFO => {
                let found = parse_number(message).and_then(|node| self.get_extra_info(node));
                return host.respond(conn, &[&extra_info::encode_reply(found)]);
            }
            _ => Err(CsError::InvalidParam),
        };
        send_status(host, conn, result);
    }

    /// Replies with a node's votes and the state of quorum, or with `NotExist` for an unknown node. Node 0 is the local
    /// one.
    fn handle_get_info(&mut self, host: &mut dyn Host, conn: ConnId, node: u32) {
        log!(host, LOG, Debug, "got getinfo request on {} for node {node}", conn.0);
        let id = if node == QDEVICE_NODEID { host.nodeid() } else { NodeId(node) };
        let found = self.nodes.get(id);
        let error = CsError::code(found.map(drop).ok_or(CsError::NotExist));
        let mut info = found.map_or_else(InfoReply::new_zeroed, |node| self.build_info_reply(node));
        info.header = ResponseHeader::new(response::GET_INFO, size_of::<InfoReply>(), error);
        host.respond(conn, &[info.as_bytes()]);
        log!(host, LOG, Debug, "getinfo response error: {error}");
    }

    /// Returns the reply to `GET_INFO` for a node, with a header of zeros.
    fn build_info_reply(&self, node: &Node) -> InfoReply {
        let device = self.qdevice.node.votes;
        let mut info = InfoReply::new_zeroed();
        info.nodeid = node.id.0;
        info.state = node.state as u32;
        info.votes = node.votes;
        info.expected_votes = node.expected_votes;
        info.highest_expected = self.nodes.highest_expected();
        info.total_votes = self.nodes.votes().wrapping_add(node.cast_qdevice_votes(device).unwrap_or(0));
        info.quorum = self.needed;
        info.flags = self.info_flags(node);
        info.qdevice_votes = device;
        info.qdevice_name = encode_name(&self.qdevice.name).unwrap_or([0; 255]);
        info
    }

    /// Returns the `VOTEQUORUM_INFO_*` flags: the local settings and quorum state, and the state of the device of
    /// `node`.
    fn info_flags(&self, node: &Node) -> u32 {
        let all = [
            (self.settings.two_node, info::TWONODE),
            (self.quorate, info::QUORATE),
            (self.settings.wait_for_all, info::WAIT_FOR_ALL),
            (self.settings.last_man_standing, info::LAST_MAN_STANDING),
            (self.settings.tie_breaker != TieBreaker::None, info::AUTO_TIE_BREAKER),
            (self.settings.allow_downscale, info::ALLOW_DOWNSCALE),
            (node.has(flags::QDEVICE_REGISTERED), info::QDEVICE_REGISTERED),
            (node.has(flags::QDEVICE_ALIVE), info::QDEVICE_ALIVE),
            (node.has(flags::QDEVICE_CAST_VOTE), info::QDEVICE_CAST_VOTE),
            (node.has(flags::QDEVICE_MASTER_WINS), info::QDEVICE_MASTER_WINS),
            (self.extra_infos.has(node.id), info::QDEVICE_HAS_EXTRA_INFO),
        ];
        all.into_iter().filter(|(on, _)| *on).fold(0, |flags, (_, flag)| flags | flag)
    }

    /// Sets the expected votes of all members. Refuses fewer votes than are present, and a number that would end
    /// quorum.
    fn set_expected(&mut self, host: &mut dyn Host, expected: u32) -> Result<(), CsError> {
        let tally = votes::tally(&self.nodes, self.qdevice.node.votes);
        let rules = votes::Rules { allow_downscale: false, ..self.rules(true) };
        let needed = votes::needed(&self.nodes, tally, expected, rules);
        if expected < tally.votes || (self.quorate && needed > tally.votes) {
            return Err(CsError::InvalidParam);
        }
        self.nodes.set_expected_votes(expected);
        send_reconfigure(host, param::EXPECTED_VOTES, self.nodes.local_node().id, expected)
            .map_err(|_| CsError::NoResources)
    }

    /// Sets a node's votes and multicasts the change. Returns `NameNotFound` for an unknown node. Returns
    /// `InvalidParam` if the needed votes would exceed the present ones or be below half of them.
    fn set_votes(&mut self, host: &mut dyn Host, request: SetVotesRequest) -> Result<(), CsError> {
        let id = NodeId(request.nodeid);
        let node = self.node_mut(id).ok_or(CsError::NameNotFound)?;
        let before = std::mem::replace(&mut node.votes, request.votes);
        let tally = votes::tally(&self.nodes, self.qdevice.node.votes);
        let needed = votes::needed(&self.nodes, tally, 0, self.rules(true));
        // upstream's nodes would overflow
        let is_too_high = tally.votes.checked_add(2).is_none();
        if is_too_high || needed < tally.votes / 2 || needed > tally.votes {
            if let Some(node) = self.node_mut(id) {
                node.votes = before;
            }
            return Err(CsError::InvalidParam);
        }
        send_reconfigure(host, param::NODE_VOTES, id, request.votes).map_err(|_| CsError::NoResources)
    }

    /// Sends the current state, subscribes the client to changes, or both, as its flags request. Returns `Exist` if the
    /// client is subscribed already, after it has sent the state.
    fn track_start(&mut self, host: &mut dyn Host, conn: ConnId, request: TrackRequest) -> Result<(), CsError> {
        // The distribution's library must not get an event that it does not know.
        let knows_extra_info =
            self.release.has(CorosyncChange::ExtraInfo) || request.flags & extra_info::TRACK_EXTRA_INFO != 0;

        if request.flags & (track::CURRENT | track::CHANGES) != 0 {
            log!(host, LOG, Debug, "sending initial status to {}", conn.0);
            self.send_nodelist(host, conn, request.context);
            self.send_quorum(host, conn, request.context);
            if knows_extra_info {
                self.extra_infos.send_all(host, &self.nodes, conn, request.context);
            }
        }
        if self.trackers.contains_key(&conn) {
            return Err(CsError::Exist);
        }
        if request.flags & (track::CHANGES | track::CHANGES_ONLY) != 0 {
            self.trackers.insert(conn, request.context);
            if knows_extra_info {
                self.extra_infos.add_tracker(conn, request.context);
            }
        }
        Ok(())
    }
}

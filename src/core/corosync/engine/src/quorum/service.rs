//! Handles clients' requests and sends them events about quorum and membership.

use crate::quorum::view::{View, format_nodes};
use crate::service::{FlowControl, Host, Peer, Service, log};
use core_corosync_messages::quorum::{
    self as wire, NodelistEvent, NumberReply, QuorumEvent, QuorumEventV1, model, request, response, track,
};
use core_types::{ConnId, CsError, NodeId, RingId, ServiceId};
use std::collections::BTreeMap;
use zerocopy::{FromBytes, IntoBytes};

const LOG: &str = "QUORUM";

const VOTEQUORUM: &str = "corosync_votequorum";

/// The length of a request with one number, in bytes. Senders may omit the padding.
const NUMBER_END: usize = 20;

/// A connection, with its API model and whether it is subscribed to changes.
#[derive(Debug, Default)]
struct Client {
    model: u32,
    tracking: bool,
}

/// The quorum provider's last report.
#[derive(Debug, Default)]
struct ProviderState {
    quorate: bool,
    members: Vec<NodeId>,
    ring: RingId,
}

/// The quorum service.
#[derive(Debug, Default)]
pub struct Quorum {
    has_provider: bool,
    provider: ProviderState,
    view: View,
    clients: BTreeMap<ConnId, Client>,
}

impl Quorum {
    /// Returns a service without clients.
    pub fn new() -> Self {
        Self::default()
    }

    /// Handles a request and sends the reply. Returns `InvalidParam` without a reply if the request is unknown or too
    /// short.
    fn handle_request(&mut self, host: &mut dyn Host, conn: ConnId, id: u32, message: &[u8]) -> Result<(), CsError> {
        let has_provider = u32::from(self.has_provider);
        match id {
            request::GET_QUORATE => {
                send_number(host, conn, response::GET_QUORATE, Ok(()), u32::from(self.provider.quorate));
            }
            request::TRACK_START => {
                let result = self.track_start(host, conn, parse_number(message)?);
                host.respond_result(conn, response::TRACK_START, result);
            }
            request::TRACK_STOP => {
                if let Some(client) = self.clients.get_mut(&conn) {
                    client.tracking = false;
                }
                // Like the reference, accept this without an earlier start.
                host.respond_result(conn, response::TRACK_STOP, Ok(()));
            }
            request::GET_TYPE => send_number(host, conn, response::GET_TYPE, Ok(()), has_provider),
            request::MODEL_GET_TYPE => {
                let result = self.set_model(host, conn, parse_number(message)?);
                send_number(host, conn, response::MODEL_GET_TYPE, result, has_provider);
            }
            _ => return Err(CsError::InvalidParam),
        }
        Ok(())
    }

    /// Stores the API model that selects a client's events. Returns `InvalidParam` unless it is v0 or v1.
    fn set_model(&mut self, host: &mut dyn Host, conn: ConnId, wanted: u32) -> Result<(), CsError> {
        if !matches!(wanted, model::V0 | model::V1) {
            log!(host, LOG, Error, "quorum_model_type request for unsupported model {wanted}");
            return Err(CsError::InvalidParam);
        }
        if let Some(client) = self.clients.get_mut(&conn) {
            client.model = wanted;
        }
        Ok(())
    }

    /// Sends the current state, subscribes the client to changes, or both, as `flags` request. Returns `Exist` if the
    /// client is subscribed already, after it has sent the state.
    fn track_start(&mut self, host: &mut dyn Host, conn: ConnId, flags: u32) -> Result<(), CsError> {
        let client = self.clients.get(&conn).ok_or(CsError::BadHandle)?;
        if flags & (track::CURRENT | track::CHANGES) != 0 {
            if client.model == model::V1 {
                host.event(conn, &[&self.nodelist_event(false)]);
            }
            host.event(conn, &[&self.quorum_event(client.model)]);
        }
        if client.tracking {
            return Err(CsError::Exist);
        }
        if flags & (track::CHANGES | track::CHANGES_ONLY) != 0 {
            self.clients.entry(conn).or_default().tracking = true;
        }
        Ok(())
    }

    /// Returns an event with the provider's last report, in the format of this API model.
    fn quorum_event(&self, model: u32) -> Vec<u8> {
        let ProviderState { quorate, members, ring } = &self.provider;
        match model {
            model::V0 => wire::event(&QuorumEvent::new(*quorate, *ring, members.len()), members),
            _ => wire::event(&QuorumEventV1::new(*quorate, *ring, members.len()), members),
        }
    }

    /// Creates an event with the members. Lists the nodes that joined and left only if `change` is set.
    fn nodelist_event(&self, change: bool) -> Vec<u8> {
        let View { ring, members, joined, left, .. } = &self.view;
        let (joined, left) = if change { (&joined[..], &left[..]) } else { (&[][..], &[][..]) };
        let nodes = [members, joined, left].concat();
        let head = NodelistEvent::new(*ring, members.len(), joined.len(), left.len());
        wire::event(&head, &nodes)
    }

    /// Returns the connection and the API model of each client that is subscribed to changes.
    fn trackers(&self) -> impl Iterator<Item = (ConnId, u32)> {
        self.clients.iter().filter(|(_, client)| client.tracking).map(|(&conn, client)| (conn, client.model))
    }
}

impl Service for Quorum {
    fn id(&self) -> ServiceId {
        ServiceId::Quorum
    }

    fn description(&self) -> &'static str {
        "corosync cluster quorum service v0.1"
    }

    fn requests(&self) -> &'static [FlowControl] {
        &[FlowControl::NotRequired; 5]
    }

    fn start(&mut self, host: &mut dyn Host) -> Result<(), String> {
        if let Some(provider) = host.map().text("quorum.provider").map(str::to_owned) {
            log!(host, LOG, Notice, "Using quorum provider {provider}");
            if provider != VOTEQUORUM {
                log!(host, LOG, Critical, "Quorum provider: {provider} failed to initialize.");
                return Err("Invalid quorum provider".into());
            }
            self.has_provider = true;
        }
        self.provider.quorate = !self.has_provider;
        Ok(())
    }

    fn connected(&mut self, _host: &mut dyn Host, conn: ConnId, _peer: Peer) {
        self.clients.insert(conn, Client::default());
    }

    fn request(&mut self, host: &mut dyn Host, conn: ConnId, id: u32, message: &[u8]) {
        if let Err(error) = self.handle_request(host, conn, id, message) {
            host.respond_result(conn, id as i32, Err(error));
        }
    }

    fn disconnected(&mut self, _host: &mut dyn Host, conn: ConnId) {
        self.clients.remove(&conn);
    }

    fn takes_part_in_sync(&self) -> bool {
        true
    }

    fn sync_start(&mut self, host: &mut dyn Host, transitional: &[NodeId], members: &[NodeId], ring: RingId) {
        self.view.start(transitional, members, ring);
        log_nodes(host, "Sync members", &self.view.members);
        for (what, nodes) in [("Sync joined", &self.view.joined), ("Sync left", &self.view.left)] {
            if !nodes.is_empty() {
                log_nodes(host, what, nodes);
            }
        }
    }

    fn sync_activate(&mut self, host: &mut dyn Host) {
        self.view.activate();
        let event = self.nodelist_event(true);
        for (conn, _) in self.trackers().filter(|&(_, model)| model == model::V1) {
            host.event(conn, &[&event]);
        }
    }

    fn quorum_changed(&mut self, host: &mut dyn Host, quorate: bool, members: &[NodeId], ring: RingId) {
        let was = std::mem::replace(&mut self.provider, ProviderState { quorate, members: members.to_vec(), ring });
        match (was.quorate, quorate) {
            (false, true) => {
                log!(host, LOG, Notice, "This node is within the primary component and will provide service.");
            }
            (true, false) => {
                let line = "This node is within the non-primary component and will NOT provide any services.";
                log!(host, LOG, Notice, "{line}");
            }
            _ => {}
        }
        log_nodes(host, "Members", members);
        let events = [model::V0, model::V1].map(|model| self.quorum_event(model));
        for (conn, model) in self.trackers() {
            host.event(conn, &[&events[usize::from(model == model::V1)]]);
        }
    }
}

/// Logs a list of nodes under the title `what` at level notice, in several lines if it is long.
fn log_nodes(host: &mut dyn Host, what: &str, nodes: &[NodeId]) {
    for line in format_nodes(what, nodes) {
        log!(host, LOG, Notice, "{line}");
    }
}

/// Sends a reply with a result and one number.
fn send_number(host: &mut dyn Host, conn: ConnId, id: i32, result: Result<(), CsError>, number: u32) {
    host.respond(conn, &[NumberReply::new(id, CsError::code(result), number).as_bytes()]);
}

/// Returns the number after a request's header, or `InvalidParam` if the message is too short.
fn parse_number(message: &[u8]) -> Result<u32, CsError> {
    message
        .get(NUMBER_END - 4..NUMBER_END)
        .and_then(|bytes| u32::read_from_bytes(bytes).ok())
        .ok_or(CsError::InvalidParam)
}

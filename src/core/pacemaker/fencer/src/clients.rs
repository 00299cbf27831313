//! The clients of this node's fencer: their names, what they may do, which events they want, and which of them wait for a reply.

use core_ipc::ClientId;
use core_messages::fencer::{Event, Options, call_in};
use core_xml::Document;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of requests of one client that wait for a reply. Libraries send one at a time.
const WAITING_MAX: usize = 100;

/// The identity of a client.
#[derive(Clone, Debug)]
pub struct ClientIdentity {
    /// Globally unique id, which messages contain.
    pub uuid: String,
    /// Process id.
    pub pid: u32,
    /// Whether its user is root or the cluster's. Others may not change devices and levels.
    pub is_privileged: bool,
}

/// Where a message for a client goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Address {
    /// The client.
    pub client: ClientId,
    /// Id of the request that the message answers, or `None` for an event.
    pub request: Option<i32>,
}

#[derive(Clone, Debug)]
struct Client {
    identity: ClientIdentity,
    /// The name from its first request, with the process id.
    name: Option<String>,
    events: BTreeSet<Event>,
    /// Numbers of calls that wait for a reply, with the ids of the requests. 0 is for requests that are no calls.
    waiting: Vec<(i32, i32)>,
}

/// All connected clients.
#[derive(Clone, Debug, Default)]
pub(crate) struct Clients(BTreeMap<ClientId, Client>);

impl Clients {
    pub(crate) fn add(&mut self, id: ClientId, identity: ClientIdentity) {
        self.0.insert(id, Client { identity, name: None, events: BTreeSet::new(), waiting: Vec::new() });
    }

    pub(crate) fn remove(&mut self, id: ClientId) {
        self.0.remove(&id);
    }

    pub(crate) fn count(&self) -> usize {
        self.0.len()
    }

    /// Returns a client's identity and name; `None` if it is unknown. The first call sets the name from `given` and the
    /// process id.
    pub(crate) fn identify(&mut self, id: ClientId, given: Option<&str>) -> Option<(&ClientIdentity, &str)> {
        let client = self.0.get_mut(&id)?;
        let name = client.name.get_or_insert_with(|| format!("{}.{}", given.unwrap_or("unknown"), client.identity.pid));
        Some((&client.identity, name))
    }

    /// Records that a client waits for the reply to the IPC message `request` of a call. Returns false if the client is
    /// unknown or waits for too many.
    pub(crate) fn await_reply(&mut self, id: ClientId, call: i32, request: i32) -> bool {
        let Some(client) = self.0.get_mut(&id).filter(|client| client.waiting.len() < WAITING_MAX) else {
            return false;
        };
        client.waiting.push((call, request));
        true
    }

    /// Changes whether a client wants an event.
    pub(crate) fn subscribe(&mut self, id: ClientId, event: Event, is_wanted: bool) {
        if let Some(client) = self.0.get_mut(&id) {
            if is_wanted {
                client.events.insert(event);
            } else {
                client.events.remove(&event);
            }
        }
    }

    /// Returns the client with this globally unique id, and its local id.
    fn find(&mut self, uuid: &str) -> Option<(ClientId, &mut Client)> {
        self.0.iter_mut().find(|(_, client)| client.identity.uuid == uuid).map(|(id, client)| (*id, client))
    }

    /// Returns where a reply goes; `None` if the client is gone. A synchronous reply answers the waiting request of its
    /// call, which is removed. Other replies are events.
    pub(crate) fn take_reply_address(&mut self, uuid: &str, options: Options, reply: &Document) -> Option<Address> {
        let (id, client) = self.find(uuid)?;
        let call = call_in(reply).unwrap_or(0);
        let position = client.waiting.iter().position(|(waiting, _)| *waiting == call);
        let position = position.filter(|_| options.contains(Options::SYNCHRONOUS));
        Some(Address { client: id, request: position.map(|position| client.waiting.remove(position).1) })
    }

    /// Returns the address for an event that a client did not subscribe to.
    pub(crate) fn address_for_event(&mut self, uuid: &str) -> Option<Address> {
        self.find(uuid).map(|(client, _)| Address { client, request: None })
    }

    /// Returns the addresses of all clients that want an event.
    pub(crate) fn subscribers(&self, event: Event) -> Vec<Address> {
        let wanting = self.0.iter().filter(|(_, client)| client.events.contains(&event));
        wanting.map(|(client, _)| Address { client: *client, request: None }).collect()
    }
}

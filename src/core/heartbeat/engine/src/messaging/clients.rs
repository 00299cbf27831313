//! The programs that are connected to this node's daemon: who may sign on, their requests, and which messages each gets.

use crate::config::Config;
use crate::messaging::{cluster::Cluster, queries};
use core_heartbeat_messages::api::{self, Request, filter};
use core_heartbeat_messages::{Message, NodeName, NodeStatus, field, kind};
use core_types::Level;
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

/// Maximum length of a client's name, in bytes.
const NAME_MAX: usize = 31;
/// SIGKILL and SIGSTOP, which a client cannot catch.
const UNCATCHABLE: [u32; 2] = [9, 19];
/// The reason for refusing a request with a wrong argument.
const INVALID: &str = "EINVAL";

/// A connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ClientId(pub u64);

/// What the kernel says about the process of a connection.
#[derive(Clone, Copy, Debug)]
#[allow(missing_docs, reason = "unix(7) defines them")]
pub struct Credentials {
    pub pid: u32,
    pub uid: u32,
    pub gid: u32,
}

/// A rule of `apiauth` with resolved names. A client needs one of the users or one of the groups.
#[derive(Clone, Debug, Default)]
#[allow(missing_docs, reason = "the names describe them")]
pub struct Permitted {
    pub users: Vec<u32>,
    pub groups: Vec<u32>,
}

/// An output of [`Clients`].
#[derive(Debug)]
pub enum ClientAction {
    /// Send a message to a client, and then this signal unless it is 0.
    Deliver(ClientId, Message, u32),
    /// Close a connection after its last message.
    Close(ClientId),
    /// Send this message of the daemon to the cluster.
    Send(Message),
    /// Send this message of a client to the cluster, if its type is allowed.
    Submit(Message),
    /// Log a line.
    Log(Level, String),
}

/// A client that has signed on.
#[derive(Debug)]
struct Client {
    name: String,
    /// Whether it has a name of its own. Otherwise its name is its process id, and other nodes do not learn of it.
    is_named: bool,
    is_root: bool,
    generation: u32,
    classes: u32,
    signal: u32,
}

impl Client {
    /// Addresses a message from this client to those of the same name.
    fn address(&self, message: Message) -> Message {
        let message = message.with(field::FROM_CLIENT, &self.name).with(field::TO_CLIENT, &self.name);
        message.with(field::CLIENT_GENERATION, self.generation)
    }

    /// Returns the message that announces its `join` or `leave`, if it has a name.
    fn announce(&self, change: &str, reason: &str) -> Option<ClientAction> {
        let message = Message::new(kind::CLIENT_CHANGE).with(field::STATUS, change).with(field::INFO, reason);
        self.is_named.then(|| ClientAction::Send(self.address(message)))
    }
}

/// All clients. Call [`Clients::next_action`] after each input.
#[derive(Debug)]
pub struct Clients {
    config: Rc<Config>,
    rules: BTreeMap<String, Permitted>,
    clients: BTreeMap<ClientId, Client>,
    sign_ons: u32,
    actions: VecDeque<ClientAction>,
}

impl Clients {
    /// Returns an empty table. `rules` are those of [`Config::apiauth`].
    #[must_use]
    pub fn new(config: Rc<Config>, rules: BTreeMap<String, Permitted>) -> Clients {
        Clients { config, rules, clients: BTreeMap::new(), sign_ons: 0, actions: VecDeque::new() }
    }

    /// Handles a client's message. `resources` is the answer to [`Request::Resources`], if Heartbeat manages any.
    pub fn handle_message(
        &mut self,
        id: ClientId,
        process: Credentials,
        message: Message,
        cluster: &Cluster,
        resources: Option<&str>,
    ) {
        self.distribute(filter::REQUESTS, &message);
        let reply = || Message::new(kind::REPLY).with(field::REQUEST, message.text(field::REQUEST).unwrap_or_default());
        match self.clients.get(&id) {
            None => self.sign_on(id, process, &message, self.describe_daemon(reply(), cluster.name())),
            Some(_) if message.kind() == kind::REQUEST => {
                let request = Request::read(&message).ok_or(INVALID);
                match request.and_then(|request| self.answer(id, request, reply(), cluster, resources)) {
                    Ok(replies) => {
                        for (rest, reply) in (0..replies.len()).rev().zip(replies) {
                            self.reply(id, reply, if rest == 0 { api::OK } else { api::MORE });
                        }
                    }
                    Err(reason) => self.reply(id, reply().with(field::INFO, reason), api::REFUSED),
                }
            }
            Some(client) if client.is_named => self.actions.push_back(ClientAction::Submit(client.address(message))),
            Some(client) => {
                self.warn(format!("Disconnecting client {}: it needs a name to send messages", client.name));
                self.remove(id, "badclient");
            }
        }
    }

    fn describe_daemon(&self, reply: Message, node: &NodeName) -> Message {
        let parameter = |name| self.config.parameter(name).unwrap_or_default();
        reply
            .with_hex(field::DEADTIME, self.config.timers.deadtime.as_millis())
            .with_hex(field::KEEPALIVE, self.config.timers.keepalive.as_millis())
            .with(field::NODE, node)
            .with(field::VERSION, format_args!("{} (systole)", parameter(field::VERSION)))
            .with(field::PACEMAKER, parameter(field::PACEMAKER))
            .with(field::LOG_FACILITY, self.config.logging.facility.map_or(0, |facility| facility.0))
    }

    fn sign_on(&mut self, id: ClientId, process: Credentials, request: &Message, reply: Message) {
        match self.admit(process, request) {
            Ok(client) => {
                self.sign_ons = self.sign_ons.wrapping_add(1);
                self.reply(id, reply, api::OK);
                self.actions.extend(client.announce("join", "signon"));
                self.clients.insert(id, client);
            }
            Err(reason) => {
                let (name, Credentials { pid, uid, gid }) =
                    (request.text(field::FROM_CLIENT).unwrap_or_default(), process);
                self.warn(format!("Refused client {name:.NAME_MAX$} (pid {pid}, uid {uid}, gid {gid}): {reason}; see apiauth in ha.cf(5)"));
                self.reply(id, reply.with(field::INFO, reason), api::REFUSED);
                self.actions.push_back(ClientAction::Close(id));
            }
        }
    }

    /// Checks a connection's first message. Only the kernel's credentials count, not those in the message.
    fn admit(&self, process: Credentials, request: &Message) -> Result<Client, &'static str> {
        if request.kind() != kind::REQUEST || !matches!(Request::read(request), Some(Request::SignOn { .. })) {
            return Err("invalid id info");
        }
        let pid = process.pid.to_string();
        let name = request.text(field::FROM_CLIENT).unwrap_or(&pid);
        let is_named = name != pid;
        let rule =
            if is_named { self.rules.get(name).or_else(|| self.rules.get("default")) } else { self.rules.get("anon") };
        let rule = rule.ok_or("no default client auth")?;
        if !rule.users.contains(&process.uid) && !rule.groups.contains(&process.gid) {
            return Err("client failed authorization");
        }
        // the reference would cut such a name short, and take it for another one
        if name.len() > NAME_MAX || name.contains(char::is_control) {
            return Err("invalid client name");
        }
        if self.is_online(name) {
            return Err("duplicate add request");
        }
        let is_root = process.uid == 0;
        Ok(Client {
            name: name.to_owned(),
            is_named,
            is_root,
            generation: self.sign_ons,
            classes: filter::KEPT,
            signal: 0,
        })
    }

    /// Carries out a request. Returns its replies, or the reason for a refusal.
    fn answer(
        &mut self,
        id: ClientId,
        request: Request,
        mut reply: Message,
        cluster: &Cluster,
        resources: Option<&str>,
    ) -> Result<Vec<Message>, &'static str> {
        let client = self.clients.get_mut(&id).ok_or(INVALID)?;
        match request {
            Request::SignOff => {
                self.remove(id, "signoff");
                return Ok(Vec::new());
            }
            // the daemon limits a client's queue by its bytes
            Request::SetQueueLength(_) => return Ok(Vec::new()),
            Request::SetFilter(classes) if classes & filter::ALL == 0 => return Err(INVALID),
            Request::SetFilter(classes) if classes & filter::ALL != filter::KEPT && !client.is_root => {
                return Err("EPERM");
            }
            Request::SetFilter(classes) => client.classes = classes,
            Request::SetSignal(signal) if signal >= 32 || UNCATCHABLE.contains(&signal) => return Err(INVALID),
            Request::SetSignal(signal) => client.signal = signal,
            Request::ClientStatus { node, client: name } => {
                let is_local = node == *cluster.name();
                if !is_local && cluster.node(&node).ok_or(INVALID)?.status() == NodeStatus::Active {
                    let query =
                        Message::new(kind::CLIENT_QUERY).with(field::DESTINATION, node).with(field::CLIENT_NAME, name);
                    self.actions.push_back(ClientAction::Send(query.with(field::FROM_CLIENT, &client.name)));
                    return Ok(Vec::new());
                }
                reply = with_client_status(
                    reply.with(field::SUBTYPE, kind::CLIENT_REPLY),
                    is_local && self.is_online(&name),
                );
            }
            Request::Parameter(name) => {
                if let Some(value) = self.config.parameter(&name) {
                    reply = reply.with(field::PARAMETER_VALUE, value);
                }
            }
            Request::Resources => {
                reply = reply.with(field::HOLDING, resources.ok_or("Heartbeat manages no resources here")?);
            }
            other => return queries::answer(cluster, &other, reply).ok_or(INVALID),
        }
        Ok(vec![reply])
    }

    fn is_online(&self, name: &str) -> bool {
        self.clients.values().any(|client| client.name == name)
    }

    fn reply(&mut self, id: ClientId, reply: Message, result: &str) {
        let signal = self.clients.get(&id).map_or(0, |client| client.signal);
        self.actions.push_back(ClientAction::Deliver(id, reply.with(field::RESULT, result), signal));
    }

    /// Ends a connection. The clients of the same name learn the `reason`.
    pub fn remove(&mut self, id: ClientId, reason: &str) {
        self.actions.extend(self.clients.remove(&id).and_then(|client| client.announce("leave", reason)));
        self.actions.push_back(ClientAction::Close(id));
    }

    /// Handles a message from the cluster for this node.
    pub fn handle_delivery(&mut self, message: &Message) {
        if message.kind() != kind::CLIENT_QUERY {
            self.distribute(filter::KEPT, message);
        } else if let [Some(node), Some(asker), Some(name)] =
            [field::SOURCE, field::FROM_CLIENT, field::CLIENT_NAME].map(|name| message.text(name))
        {
            let reply = Message::new(kind::CLIENT_REPLY).with(field::DESTINATION, node).with(field::RESULT, api::OK);
            let reply = reply.with(field::CLIENT_NAME, name).with(field::TO_CLIENT, asker);
            self.actions.push_back(ClientAction::Send(with_client_status(reply, self.is_online(name))));
        }
    }

    /// Passes a message to the client that it names, or else to all, as far as they have asked for its class.
    pub fn distribute(&mut self, class: u32, message: &Message) {
        let is_for_all = message.value(field::TO_CLIENT).is_none();
        for (id, client) in &self.clients {
            if client.classes & class != 0 && (is_for_all || message.text(field::TO_CLIENT) == Some(&client.name)) {
                self.actions.push_back(ClientAction::Deliver(*id, message.clone(), client.signal));
            }
        }
    }

    fn warn(&mut self, text: String) {
        self.actions.push_back(ClientAction::Log(Level::Warning, text));
    }

    /// Removes and returns the oldest action.
    pub fn next_action(&mut self) -> Option<ClientAction> {
        self.actions.pop_front()
    }
}

fn with_client_status(reply: Message, is_online: bool) -> Message {
    reply.with(field::CLIENT_STATUS, if is_online { "online" } else { "offline" })
}

//! Requests of clients.

use crate::{
    Attributes,
    table::{NAME_MAX, VALUE_MAX, key},
};
use core_messages::{
    DAEMON_USER, acting_user,
    attributes::{self, ACK, Change, Failures, NACK, Task},
};
use core_types::Level;
use core_values::evaluate_increment;
use core_xml::Document;
use regex::Regex;

/// What an increment starts with, such as `value++` or `value+=5`.
const INCREMENT: &str = "value";

/// Returns the attribute's name and the node's key of the value that a change sets. Returns `None` if it sets only the
/// dampening, or the values of all nodes.
fn changed_value(change: &Change) -> Option<(String, String)> {
    let (name, host) = (change.name.as_ref()?, change.host.as_ref()?);
    (change.task != Some(Task::UpdateDelay)).then(|| (name.clone(), key(host)))
}

impl Attributes {
    /// Handles a request of a client that runs as `user`. Returns the reply. An acknowledgement means that the request was
    /// received, not that it is done.
    pub fn handle_request(&mut self, user: &str, message: &Document) -> Document {
        match Task::of(message) {
            Ok(Task::Update | Task::UpdateBoth | Task::UpdateDelay) => {
                if let Err(reason) = self.request_update(user, message) {
                    self.log(Level::Warning, "attrd_client_update", format!("Ignoring update request: {reason}"));
                }
            }
            Ok(Task::ClearFailure) => {
                let failures = Failures::of(message);
                if self.min_protocol_version() >= attributes::CLEARS_FAILURES {
                    self.send(None, failures.document());
                } else {
                    let changes = self.removals_of(&failures);
                    self.broadcast(changes, attributes::update);
                }
            }
            Ok(Task::RemovePeer) => self.request_removal(message),
            Ok(Task::Refresh) => {
                self.log(Level::Info, "attrd_client_refresh", "Updating all attributes");
                let names: Vec<String> = self.table.0.keys().cloned().collect();
                names.iter().for_each(|name| self.write_attribute(name, true));
            }
            Ok(Task::Query) => return self.answer_query(message),
            Ok(Task::Sync | Task::SyncResponse | Task::Flush) | Err(_) => {
                let task = message.attribute(message.root(), "task").unwrap_or_default();
                self.log(Level::Error, "handle_unknown_request", format!("Unknown IPC request '{task}'"));
                return NACK.document();
            }
        }
        ACK.document()
    }

    /// Sends the changes in a request to all members. If one of them is invalid, sends none.
    fn request_update(&mut self, user: &str, message: &Document) -> Result<(), String> {
        let mut changes = Vec::new();
        for mut change in attributes::changes_in(message) {
            change.user = Some(acting_user(DAEMON_USER, user, change.user.as_deref()).to_owned());
            if change.value.as_ref().is_some_and(|value| value.len() > VALUE_MAX) {
                let name = change.name.or(change.pattern).unwrap_or_default();
                return Err(format!("the value of {name:.NAME_MAX$} has more than {VALUE_MAX} bytes"));
            }
            match (&change.name, change.pattern.take()) {
                (Some(_), _) => changes.push(self.validate_and_complete(change)?),
                (None, Some(pattern)) => {
                    let regex =
                        Regex::new(&pattern).map_err(|_| format!("'{pattern}' is no valid regular expression"))?;
                    let names = self.table.0.keys().filter(|name| regex.is_match(name));
                    changes.extend(names.map(|name| Change { name: Some(name.clone()), ..change.clone() }));
                }
                (None, None) => return Err("it names neither an attribute nor a regular expression".to_owned()),
            }
        }
        self.send_changes(changes);
        Ok(())
    }

    /// Sends changes to all members, and remembers their values until they come back.
    pub(crate) fn send_changes(&mut self, changes: Vec<Change>) {
        for change in &changes {
            if let Some(changed) = changed_value(change) {
                let sent = self.sent.entry(changed).or_default();
                *sent = (sent.0 + 1, change.value.clone());
            }
        }
        self.broadcast(changes, attributes::update);
    }

    /// Returns a client's change with this node as the default, and with an increment such as `value++` evaluated. An
    /// error is the reason to refuse it: a limit is exceeded, or the attribute is missing.
    fn validate_and_complete(&mut self, mut change: Change) -> Result<Change, String> {
        let name = change.name.clone().unwrap_or_default();
        if name.is_empty() || name.len() > NAME_MAX {
            return Err(format!("the attribute's name has {} bytes, 1 to {NAME_MAX} are allowed", name.len()));
        }
        if change.task == Some(Task::UpdateDelay) && !self.table.0.contains_key(&name) {
            return Err(format!("attribute {name} does not exist"));
        }
        if !self.has_room_for(&name) {
            return Err(format!("there is no room for another attribute {name}"));
        }
        if change.host.is_none() {
            (change.host, change.host_id) = (Some(self.own.name.clone()), Some(self.own.node));
        }
        let host = change.host.as_deref().unwrap_or_default();
        let known = || self.table.value(&name, host).and_then(|value| value.current.as_deref());
        let old = match self.sent.get(&(name.clone(), key(host))) {
            Some((_, value)) => value.as_deref(),
            None => known(),
        };
        if let Some(sum) = change.value.as_deref().and_then(|value| evaluate_increment(INCREMENT, old, value)) {
            change.value = Some(sum);
        }
        Ok(change)
    }

    /// Stops tracking a change that this daemon sent, once the group has delivered it. Ignores changes of other
    /// members.
    pub(crate) fn confirm_sent(&mut self, from: &str, change: &Change) {
        let Some(sent) = changed_value(change).filter(|_| self.is_local_node(from)) else { return };
        if let Some((count, _)) = self.sent.get_mut(&sent) {
            *count -= 1;
            if *count == 0 {
                self.sent.remove(&sent);
            }
        }
    }

    /// Sends a client's request to remove all values of a node to all members.
    fn request_removal(&mut self, message: &Document) {
        let by_id = || {
            let id = attributes::host_id_of(message)?;
            Some(self.members.iter().find(|member| member.node == id)?.name.clone())
        };
        match attributes::host_of(message).map(str::to_owned).or_else(by_id) {
            Some(host) => self.send(None, attributes::command(Task::RemovePeer, Some(&host))),
            None => {
                let text = "Ignoring request to remove all peer values without specifying peer";
                self.log(Level::Info, "attrd_client_peer_remove", text);
            }
        }
    }

    /// Returns the reply to a query: an attribute's values on one node or on all.
    fn answer_query(&mut self, message: &Document) -> Document {
        let Some(name) = attributes::name_of(message) else {
            self.log(Level::Warning, "attrd_client_query", "Ignoring malformed query: no attribute name given");
            return NACK.document();
        };
        let host = attributes::host_of(message).map(|host| match host {
            host if host.eq_ignore_ascii_case("localhost") => self.own.name.as_str(),
            host => host,
        });
        let values = self.table.0.get(name).map(|attribute| match host {
            Some(host) => {
                vec![(host.to_owned(), attribute.values.get(&key(host)).and_then(|value| value.current.clone()))]
            }
            None => attribute.values.values().map(|value| (value.host.clone(), value.current.clone())).collect(),
        });
        attributes::reply(name, values.as_ref())
    }
}

//! Requests of clients.
//!
//! The reference's tools take every reply for a success. A request that the reference would carry out and this daemon does not is
//! therefore refused by ending the connection.

use crate::{
    Attributes, CallId,
    cib::{self, Pair},
    nodes::Target,
    outbox::Need,
    table::{Attribute, key},
};
use core_cib_model::values::{Pattern, PatternError, evaluate_increment};
use core_messages::{
    DAEMON_USER, acting_user,
    attributes::{self, Change, Failures, NACK, SyncPoint, Task, is_used_by_cluster},
    cib::Command,
    is_privileged,
};
use core_types::Level;
use core_xml::Document;
use std::time::Duration;

/// Size of all values in bytes up to which clients can add more. The table must fit into one message of 64 MiB, together with
/// the cluster's own attributes and removed values.
const TABLE_MAX: usize = 40 << 20;
/// Start of the names of the private attributes in which `cluster-status` shares its reports.
pub(crate) const REPORT_PREFIX: &str = "cluster-status-";

/// The reply to a client's request.
#[derive(Clone, Debug)]
pub enum Reply {
    /// Send this message.
    Now(Document),
    /// The client waits for its change. [`crate::Action::Reply`] with this number will follow.
    Later(CallId),
}

/// Why an update is not carried out.
#[derive(Clone, Debug, thiserror::Error)]
enum UpdateError {
    #[error("it names neither an attribute nor a regular expression")]
    NoName,
    #[error("attribute {0} does not exist")]
    Unknown(String),
    #[error("the regular expression '{0}' cannot be used: {1}")]
    Pattern(String, PatternError),
    #[error("there is no room for {0:.100}: all values together may have {TABLE_MAX} bytes")]
    Full(String),
}

/// What an increment starts with, such as `value++` or `value+=5`.
const INCREMENT: &str = "value";

/// Returns the attribute's name and the node's key of the value that a change sets. Returns `None` if it sets only the
/// dampening, or the values of all nodes.
fn changed_value(change: &Change) -> Option<(String, String)> {
    let (name, host) = (change.name.as_ref()?, change.host.as_ref()?);
    (change.task != Some(Task::UpdateDelay)).then(|| (name.clone(), key(host)))
}

impl Attributes {
    /// Returns whether a request can be handled now. An increment or the removal of failures needs the old values, so it waits until
    /// those of new members have arrived, for at most 3 s. Later requests of the same client must wait behind it.
    #[must_use]
    pub fn is_ready_for(&self, message: &Document) -> bool {
        if self.has_members && self.awaited.is_empty() {
            return true;
        }
        if Task::of(message) == Ok(Task::ClearFailure) {
            return false;
        }

        let is_increment = |value: &str| evaluate_increment(INCREMENT, None, value).is_some();
        let is_awaited = |host: &str| match self.nodes.member(host) {
            Some(member) => self.awaited.contains_key(&member.node),
            None => !self.has_members,
        };
        !attributes::changes_in(message).iter().any(|change| {
            change.value.as_deref().is_some_and(is_increment) && change.host.as_deref().is_some_and(is_awaited)
        })
    }

    /// Returns the command that must succeed before a request of a client that runs as `user` is passed to
    /// [`Attributes::handle_request`]. It tries the changes under the user's access rules. `None` if there is nothing to check.
    #[must_use]
    pub fn access_check(&self, user: &str, message: &Document) -> Option<Command> {
        let user = acting_user(DAEMON_USER, user, attributes::user_of(message));
        if is_privileged(user) {
            return None;
        }
        let changes = match Task::of(message).ok()? {
            Task::Update | Task::UpdateBoth | Task::UpdateDelay => self.changes_of_request(message).ok()?,
            Task::ClearFailure => self.removals_of(&Failures::of(message)),
            Task::RemovePeer => self.table.changes_of(&self.node_to_remove(message)?),
            Task::Query => self.secrets_in_answer(message),
            Task::Refresh | Task::Sync | Task::SyncResponse | Task::Flush | Task::Confirm => return None,
        };
        let mut pairs = Vec::new();
        for change in &changes {
            let Some(name) = &change.name else { continue };
            let new = Attribute::new(change);
            let attribute = self.table.attribute(name).unwrap_or(&new);
            // A private attribute counts as if it were in the CIB, because agents act on it all the same.
            for host in self.hosts_of(name, change) {
                let target = Target { id: self.nodes.id_of(&host, true).unwrap_or(host), new_name: None };
                pairs.push(Pair::new(target, name, attribute, change.value.as_deref(), self.release));
            }
        }
        (!pairs.is_empty()).then(|| cib::try_write(pairs, user))
    }

    /// Returns a change for each secret value that a query may return. Only who may set such a value may ask for it here.
    fn secrets_in_answer(&self, query: &Document) -> Vec<Change> {
        let name = attributes::name_of(query).unwrap_or_default();
        let values = self.table.attribute(name).into_iter().flat_map(Attribute::values);
        let secrets = values.filter(|value| value.current().is_some_and(|text| core_secrets::is_secret(name, text)));
        secrets
            .map(|value| Change { name: Some(name.to_owned()), host: Some(value.host.clone()), ..Change::default() })
            .collect()
    }

    /// Handles a request of a client that runs as `user`, after its [`Attributes::access_check`]. Returns the reply.
    /// Without a [`SyncPoint`], an acknowledgement only means that the request was received. `None` refuses it: end the connection.
    pub fn handle_request(&mut self, user: &str, message: &Document) -> Option<Reply> {
        let Some(point) = SyncPoint::of(message) else { return self.perform_request(user, message).map(Reply::Now) };
        if self.waits.is_full() {
            self.log(Level::Error, "attrd_add_client_to_waitlist", "Refusing a request: too many others are waiting");
            return None;
        }
        let mut reply = None;
        let call = self.wait_for_sent(point, |attributes| reply = attributes.perform_request(user, message));
        call.map(Reply::Later).or(reply.map(Reply::Now))
    }

    /// Sends the messages that a request needs. Returns its reply, or `None` to refuse it.
    fn perform_request(&mut self, user: &str, message: &Document) -> Option<Document> {
        const FUNCTION: &str = "attrd_client_update";
        match Task::of(message) {
            Ok(Task::Update | Task::UpdateBoth | Task::UpdateDelay) => match self.request_update(user, message) {
                Ok(()) => {}
                Err(error @ (UpdateError::NoName | UpdateError::Unknown(_))) => {
                    self.log(Level::Warning, FUNCTION, format!("Ignoring update request: {error}"));
                }
                Err(error @ (UpdateError::Pattern(..) | UpdateError::Full(_))) => {
                    self.log(Level::Error, FUNCTION, format!("Refusing update request: {error}"));
                    return None;
                }
            },
            Ok(Task::ClearFailure) => {
                let failures = Failures { user: None, ..Failures::of(message) };
                if self.min_protocol_version() >= attributes::CLEARS_FAILURES {
                    self.send_request(failures.document());
                } else {
                    let changes = self.removals_of(&failures);
                    self.send_changes(changes);
                }
            }
            Ok(Task::RemovePeer) => self.request_removal(message),
            Ok(Task::Refresh) => {
                self.log(Level::Info, "attrd_client_refresh", "Updating all attributes");
                for name in self.table.due_until(Duration::MAX) {
                    self.table.release(&name);
                }
                self.queue_all(Need::Always);
                self.queue_all_alerts();
            }
            Ok(Task::Query) => return Some(self.answer_query(message)),
            Ok(Task::Sync | Task::SyncResponse | Task::Flush | Task::Confirm) | Err(_) => {
                let task = message.attribute(message.root(), "task").unwrap_or_default();
                self.log(Level::Error, "handle_unknown_request", format!("Unknown IPC request '{task}'"));
                return Some(NACK.document());
            }
        }
        Some(attributes::ack(self.release).document())
    }

    /// Returns the changes in an update: one for each attribute that a pattern matches, and with this node as the default.
    fn changes_of_request(&self, message: &Document) -> Result<Vec<Change>, UpdateError> {
        let mut changes = Vec::new();
        for mut change in attributes::changes_in(message) {
            // access rules were checked before
            change.user = Some(DAEMON_USER.to_owned());
            match (&change.name, change.pattern.take()) {
                (Some(name), _) if change.task == Some(Task::UpdateDelay) && self.table.attribute(name).is_none() => {
                    return Err(UpdateError::Unknown(name.clone()));
                }
                (Some(_), _) => changes.push(self.complete_change(change)),
                (None, Some(text)) => {
                    let refuse = |error| UpdateError::Pattern(text.clone(), error);
                    let pattern: Pattern = text.parse().map_err(refuse)?;
                    let (mut matcher, mut size) = (pattern.matcher(), 0);
                    for name in self.table.names("") {
                        if !matcher.is_match(name).map_err(refuse)? {
                            continue;
                        }
                        size += change.value.as_ref().map_or(0, String::len);
                        if size > TABLE_MAX {
                            return Err(UpdateError::Full(name.clone()));
                        }
                        changes.push(Change { name: Some(name.clone()), ..change.clone() });
                    }
                }
                (None, None) => return Err(UpdateError::NoName),
            }
        }
        Ok(changes)
    }

    /// Sends the changes in a request to all members. If one of them is invalid or has no room, sends none. There is always
    /// room for the cluster's own attributes, and for values that do not grow.
    fn request_update(&mut self, user: &str, message: &Document) -> Result<(), UpdateError> {
        let changes = self.changes_of_request(message)?;
        let mut size = self.table.size();
        for change in changes.iter().filter(|change| change.task != Some(Task::UpdateDelay)) {
            let Some(name) = &change.name else { continue };
            let growth: usize =
                self.hosts_of(name, change).iter().map(|host| self.table.growth(name, host, change)).sum();
            size += growth;
            if growth > 0 && size > TABLE_MAX && !(is_privileged(user) && is_used_by_cluster(name)) {
                return Err(UpdateError::Full(name.clone()));
            }
        }
        self.send_changes(changes);
        Ok(())
    }

    /// Sends changes to all members.
    pub(crate) fn send_changes(&mut self, changes: Vec<Change>) {
        self.track_sent(&changes);
        for message in self.pack(changes, attributes::update) {
            self.send_request(message);
        }
    }

    /// Remembers the values of sent changes until they come back.
    pub(crate) fn track_sent(&mut self, changes: &[Change]) {
        for change in changes {
            if let Some(changed) = changed_value(change) {
                let sent = self.sent.entry(changed).or_default();
                *sent = (sent.0 + 1, change.value.clone());
            }
        }
    }

    /// Returns a client's change with this node as the default, and with an increment such as `value++` evaluated.
    fn complete_change(&self, mut change: Change) -> Change {
        let name = change.name.clone().unwrap_or_default();
        if change.host.is_none() {
            change.host = Some(self.own.name.to_string());
            change.host_id = Some(self.own.node);
        }
        let host = change.host.as_deref().unwrap_or_default();
        let old = match self.sent.get(&(name.clone(), key(host))) {
            Some((_, value)) => value.as_deref(),
            None => self.table.current(&name, host),
        };
        if let Some(sum) = change.value.as_deref().and_then(|value| evaluate_increment(INCREMENT, old, value)) {
            change.value = Some(sum);
        }
        change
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

    /// Returns the name of the node whose values a client wants to remove.
    fn node_to_remove(&self, message: &Document) -> Option<String> {
        let by_id = || self.nodes.name_of(attributes::host_id_of(message)?);
        attributes::host_of(message).or_else(by_id).map(str::to_owned)
    }

    /// Sends a client's request to remove all values of a node to all members.
    fn request_removal(&mut self, message: &Document) {
        match self.node_to_remove(message) {
            Some(host) => self.send_request(attributes::removal(message, &host)),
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
        let values = self.table.attribute(name).map(|attribute| match host {
            Some(host) => vec![(host.to_owned(), self.table.current(name, host).map(str::to_owned))],
            None => attribute.values().map(|value| (value.host.clone(), value.current().map(str::to_owned))).collect(),
        });
        attributes::reply(name, values.as_ref(), self.release)
    }
}

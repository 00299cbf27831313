//! Messages between controllers and with their clients (`lib/common/messages.c`, `controld_messages.c`, 2.1.5).
//!
//! A message has a task, the part of the controller that it is for, and perhaps a node and one element of data.

use crate::{
    cib::Acknowledgement,
    envelope::{CONTENT, TASK},
    set_root_attributes,
};
use core_types::leading_integer;
use core_xml::{Document, Element};
use std::cmp::Ordering;
use std::fmt;

pub use crate::{
    cib::FEATURES,
    envelope::{Request, add_data, empty_reply, reply},
};

/// Name of the controller's socket and CPG group, and type of its messages.
pub const NAME: &str = "crmd";

/// The parts of a controller, as messages name them.
pub mod part {
    /// Any controller.
    pub const CONTROLLER: &str = super::NAME;
    /// The controller that leads the cluster (the DC).
    pub const LEADER: &str = "dc";
    /// The part of the DC that runs transitions.
    pub const TRANSITION: &str = "tengine";
    /// The part that has the local executor run operations.
    pub const EXECUTOR: &str = "lrmd";
}

/// The tasks of messages.
pub mod task {
    /// Nothing. Receivers learn from the message which node is the sender's DC.
    pub const NOOP: &str = "noop";
    /// Introduces a controller or client.
    pub const HELLO: &str = "hello";
    /// A vote in an election.
    pub const VOTE: &str = "vote";
    /// An answer to a vote.
    pub const NO_VOTE: &str = "no-vote";
    /// Announces a node that wants to join.
    pub const ANNOUNCE: &str = "join_announce";
    /// Offers a node to join.
    pub const OFFER: &str = "join_offer";
    /// Accepts an offer, with the version of the node's CIB.
    pub const JOIN: &str = "join_request";
    /// Accepts or refuses a node.
    pub const WELCOME: &str = "join_ack_nack";
    /// Ends a node's join, with its history.
    pub const CONFIRM: &str = "join_confirm";
    /// An operation for the executor, or its result.
    pub const INVOKE: &str = "lrm_invoke";
    /// Removes a resource from the executor, or only its history.
    pub const DELETE: &str = "lrm_delete";
    /// Records a failure of a resource.
    pub const FAIL: &str = "lrm_fail";
    /// Probes all resources again.
    pub const REPROBE: &str = "probe_again";
    /// Removes a fail count.
    pub const CLEAR_FAILURES: &str = "clear_failcount";
    /// Stops a controller that has requested it.
    pub const SHUTDOWN: &str = "do_shutdown";
    /// Announces that a node wants to stop.
    pub const SHUTDOWN_REQUEST: &str = "req_shutdown";
    /// A client's request to stop the local node.
    pub const SHUTDOWN_LOCAL: &str = "start_shutdown";
    /// Reports a node's load.
    pub const THROTTLE: &str = "throttle";
    /// Reports that a remote node came up or went down.
    pub const REMOTE_STATE: &str = "remote_state";
    /// Reports to the controllers which remote nodes are in maintenance mode.
    pub const MAINTENANCE: &str = "maintenance_nodes";
    /// Requests the state of a controller.
    pub const PING: &str = "ping";
    /// Requests a node's id, name and state.
    pub const NODE_INFO: &str = "node-info";
    /// Requests the list of all nodes.
    pub const LIST_NODES: &str = "list-nodes";
    /// Forgets a node.
    pub const FORGET_NODE: &str = "rm_node_cache";
}

/// Acknowledges a client's request. Answers follow as events.
pub const ACK: Acknowledgement =
    Acknowledgement { name: "ack", function: "dispatch_controller_ipc", line: 390, status: 112, protocol: None };
/// Refuses an unreadable message (`CRM_EX_PROTOCOL`).
pub const NACK: Acknowledgement = Acknowledgement { line: 387, status: 76, ..ACK };

/// Number of a join.
pub const JOIN_ID: &str = "join_id";
/// Whether the DC is about to stop.
pub const IS_LEAVING: &str = "dc-leaving";
/// Key of an action, as [`TransitionKey`] reads it.
pub const TRANSITION_KEY: &str = core_cib_model::status::names::TRANSITION_KEY;
/// Load of a node.
pub const LOAD: &str = "crm-limit-mode";
/// Maximum number of operations that a node runs at the same time.
pub const JOBS_MAX: &str = "crm-limit-max";
/// Name of the node that sent a message. Receivers add it.
const SENDER: &str = "src";
const RESPONSE: &str = "response";

/// The task and addresses of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Header<'a> {
    /// The task: one of [`task`].
    pub task: &'a str,
    /// Whether it answers a request.
    pub is_reply: bool,
    /// The part that it is for: one of [`part`], or a client's id.
    pub to: &'a str,
    /// The part or client that sent it.
    pub from: &'a str,
    /// Name of the node that it is for; `None` for all.
    pub host: Option<&'a str>,
    /// Name of the node that sent it; empty if a local client did.
    pub sender: &'a str,
    /// Feature set of the sender.
    pub version: &'a str,
}

impl<'a> Header<'a> {
    /// Reads a message. Returns `None` if it is of another type, or has no task or recipient.
    #[must_use]
    pub fn of(message: &'a Document) -> Option<Header<'a>> {
        let attribute = |name| message.attribute(message.root(), name);
        attribute("t").filter(|kind| *kind == NAME)?;
        Some(Header {
            task: attribute(TASK)?,
            is_reply: attribute("subt") == Some(RESPONSE),
            to: attribute("crm_sys_to")?,
            from: attribute("crm_sys_from").unwrap_or_default(),
            host: attribute("crm_host_to").filter(|host| !host.is_empty()),
            sender: attribute(SENDER).unwrap_or_default(),
            version: attribute("version").unwrap_or_default(),
        })
    }
}

/// Returns whether a message only introduces its sender. It may have no recipient.
#[must_use]
pub fn is_hello(message: &Document) -> bool {
    message.attribute(message.root(), TASK) == Some(task::HELLO)
}

/// Adds the name of the sender's node to a message.
pub fn set_sender(message: &mut Document, host: &str) {
    set_root_attributes(message, &[(SENDER, Some(host))]);
}

/// Sets the client's id and user in its message. Replaces what the client wrote there.
pub fn set_client(message: &mut Document, id: &str, user: &str) {
    set_root_attributes(message, &[("crm_sys_from", Some(id)), ("crm_user", Some(user))]);
}

/// Returns the user of a client's message.
#[must_use]
pub fn user_of(message: &Document) -> Option<&str> {
    message.attribute(message.root(), "crm_user")
}

/// Returns the first element inside a message's `crm_xml`; `None` if the message has no data.
#[must_use]
pub fn data_in(message: &Document) -> Option<Element> {
    message.child(message.root(), Some(CONTENT)).and_then(|content| message.elements(content).next())
}

/// What follows the term in a controller's id. It makes the id a UUID of version 8, which upstream never generates.
const TERM_MARK: &str = "-0000-8000-";
/// The length of the rest of a UUID.
const UNIQUE_LENGTH: usize = 17;

/// Identifies an action of a transition. It is part of the action's result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransitionKey {
    /// Number of the action in the transition.
    pub action: i64,
    /// Number of the transition; -1 for an event that no transition caused.
    pub transition: i64,
    /// The exit code that means success.
    pub expected_code: i32,
    /// Unique id of the controller that ran the transition.
    pub controller: String,
}

impl TransitionKey {
    /// Parses `action:transition:expected code:controller`. Returns `None` if a part is missing or a number is invalid.
    #[must_use]
    pub fn parse(text: &str) -> Option<TransitionKey> {
        let (action, transition, expected_code, controller) = TransitionKey::split(text)?;
        Some(TransitionKey { action, transition, expected_code, controller: controller.to_owned() })
    }

    /// Returns the id that the controller with the UUID `id` puts into its keys during a term. It is a UUID, too, so upstream's
    /// controllers copy it into their results.
    #[must_use]
    pub fn controller_in_term(id: &str, term: u32) -> String {
        let unique = id.get(id.len().saturating_sub(UNIQUE_LENGTH)..).unwrap_or(id);
        format!("{term:08x}{TERM_MARK}{unique}")
    }

    /// Returns the term in which the action was ordered, or `None` if its DC had no terms.
    #[must_use]
    pub fn term(&self) -> Option<u32> {
        let (term, rest) = self.controller.split_at_checked(8)?;
        rest.strip_prefix(TERM_MARK)?;
        u32::from_str_radix(term, 16).ok()
    }

    /// Returns whether the controller with the UUID `id` has ordered the action, in any of its terms.
    #[must_use]
    pub fn is_from(&self, id: &str) -> bool {
        self.controller.split_once(TERM_MARK).is_some_and(|(_, unique)| id.ends_with(unique))
    }

    /// Compares the transitions of two actions in time. Returns `None` if their keys do not tell.
    #[must_use]
    pub fn compare_transitions(&self, other: &TransitionKey) -> Option<Ordering> {
        if self.transition < 0 || other.transition < 0 {
            return None;
        }
        if self.controller == other.controller {
            return Some(self.transition.cmp(&other.transition));
        }

        // The DCs of two partitions can have the same term.
        Some(self.term()?.cmp(&other.term()?)).filter(|order| order.is_ne())
    }

    /// Returns a key's expected exit code. `None` if any part of the key is missing or a number is invalid.
    #[must_use]
    pub fn parse_expected_code(text: &str) -> Option<i32> {
        TransitionKey::split(text).map(|(_, _, expected_code, _)| expected_code)
    }

    /// Splits the `transition-magic` of a result, `status:code;key`. Returns `None` if a part is missing or a number is invalid.
    #[must_use]
    pub fn split_magic(text: &str) -> Option<(i32, i32, &str)> {
        let (result, key) = text.split_once(';')?;
        let (status, code) = result.split_once(':')?;
        (!key.is_empty()).then_some((status.parse().ok()?, code.parse().ok()?, key))
    }

    /// Returns the action, transition, expected exit code and controller id of a key, without allocating. Returns
    /// `None` if a part is missing or a number is invalid.
    fn split(text: &str) -> Option<(i64, i64, i32, &str)> {
        let mut rest = text;
        let mut number = || {
            // the parts are so short that a search for text would take longer
            let length = rest.bytes().position(|byte| byte == b':')?;
            let part = &rest[..length];
            rest = &rest[length + 1..];
            leading_integer(part).map(|(number, _)| number)
        };
        let (action, transition, code) = (number()?, number()?, number()?);
        (!rest.is_empty()).then_some((action, transition, i32::try_from(code).ok()?, rest))
    }
}

impl fmt::Display for TransitionKey {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(to, "{}:{}:{}:{}", self.action, self.transition, self.expected_code, self.controller)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn receivers_read_what_senders_write() {
        let request =
            Request { task: task::OFFER, to: part::CONTROLLER, from: part::LEADER, host: Some("n2"), reference: "r" };
        let mut message = request.document("create_dc_message", core_types::Release::OLDEST);
        set_sender(&mut message, "n1");
        let header = Header::of(&message).expect("a header");
        assert_eq!(header.task, "join_offer");
        assert_eq!(header.to, "crmd");
        assert_eq!(header.from, "dc");
        assert_eq!(header.host, Some("n2"));
        assert_eq!(header.sender, "n1");
        assert!(!header.is_reply);
        let data = Document::new("ping_response");
        let reply = reply(&message, "handle_ping", &data, core_types::Release::OLDEST);
        let header = Header::of(&reply).expect("a header");
        assert_eq!(header.to, "dc");
        assert_eq!(header.host, Some("n1"));
        assert!(header.is_reply);
        assert_eq!(data_in(&reply).and_then(|data| reply.name(data)), Some("ping_response"));
        assert_eq!(Header::of(&data), None);
    }

    #[test]
    fn keys_are_read_as_they_were_written() {
        let text = "3:12:7:8f6e";
        let key = TransitionKey::parse(text).expect("a key");
        assert_eq!(key.action, 3);
        assert_eq!(key.transition, 12);
        assert_eq!(key.expected_code, 7);
        assert_eq!(&*key.controller, "8f6e");
        assert_eq!(key.to_string(), text);
        for text in ["", "3:12:7", "3:12:7:", "a:12:7:x"] {
            assert_eq!(TransitionKey::parse(text), None, "{text}");
        }
    }
}

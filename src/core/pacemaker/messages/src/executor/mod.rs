//! Messages of the executor (`crm/lrmd.h`, protocol 1.1). Names of fields are private: requests, replies and notifications have
//! functions that build and read them.

mod activation;
mod notice;
mod proxy;
mod reply;
mod request;
mod time;

pub use activation::Activation;
pub use notice::{Event, ResultNotice, new_client, request_done, result, under_way, without_output};
pub use proxy::{
    ClientMessage, PROXY_PAYLOAD, PROXY_USER, ProxyMessage, ProxyOperation, ProxyRequest, RELAY, RELAYED_ROLE,
    is_relayed, lacks_node, payload_of,
};
pub use reply::{
    RecurringOperation, Welcome, call_of, describe_node, information, list_recurring, rc_of, recurring_in, reply,
    signed_on,
};
pub use request::{AlertRequest, Command, Execution, Registration, Request, registration};
pub use time::{decode_time, decode_timeout, decode_timer, encode_time, encode_timeout, encode_timer};

use crate::set_root_attributes;
use core_types::{Change, Release};
use core_xml::Document;

/// Name of the executor's socket, and type of clients' messages.
pub const NAME: &str = "lrmd";
/// Default TCP port of the executors on remote nodes.
pub const REMOTE_PORT: u16 = 3121;
/// The oldest protocol version that a client may use.
const VERSION_MIN: [u32; 2] = [1, 0];

/// Returns the protocol version of a release's requests and replies (`LRMD_PROTOCOL_VERSION`).
#[must_use]
pub fn protocol_version(release: Release) -> &'static str {
    if release.has(Change::RemoteNodesFetchSchemas) { "1.2" } else { "1.1" }
}

/// Attribute with the id that a message has on a connection to another host.
pub const REMOTE_ID: &str = "lrmd_remote_msg_id";
/// Attribute with the kind of a message on a connection to another host.
pub const REMOTE_KIND: &str = "lrmd_remote_msg_type";
/// The kinds of messages on connections to other hosts.
mod remote_kind {
    /// A client's request.
    pub(super) const REQUEST: &str = "request";
    /// The reply to a request.
    pub(super) const REPLY: &str = "reply";
    /// A notification, or a message of a remote node's client.
    pub(super) const NOTIFICATION: &str = "notify";
}

/// Adds to a request to another host's executor the id that its reply will have.
pub fn set_remote_id(request: &mut Document, id: i32) {
    let id = id.to_string();
    set_root_attributes(request, &[(REMOTE_ID, Some(&id)), (REMOTE_KIND, Some(remote_kind::REQUEST))]);
}

/// Marks an executor's message to another host as the reply to the request with this id, or else as a notification.
pub fn mark_remote(message: &mut Document, reply_to: Option<i32>) {
    let (id, kind) = reply_to.map_or((0, remote_kind::NOTIFICATION), |id| (id, remote_kind::REPLY));
    set_root_attributes(message, &[(REMOTE_ID, Some(&id.to_string())), (REMOTE_KIND, Some(kind))]);
}

/// What a message from another host's executor is, by the marks of [`mark_remote`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RemoteMessage<'a> {
    /// A notification, or a message of a remote node's client.
    Notification,
    /// The reply to the request with this id; 0 if it names none.
    Reply(i32),
    /// A message of this other kind.
    Other(Option<&'a str>),
}

impl<'a> RemoteMessage<'a> {
    /// Reads a message's marks. The case of its kind is ignored.
    #[must_use]
    pub fn of(message: &'a Document) -> RemoteMessage<'a> {
        match message.attribute(message.root(), REMOTE_KIND) {
            Some(kind) if kind.eq_ignore_ascii_case(remote_kind::NOTIFICATION) => RemoteMessage::Notification,
            Some(kind) if kind.eq_ignore_ascii_case(remote_kind::REPLY) => {
                RemoteMessage::Reply(message.integer(message.root(), REMOTE_ID).unwrap_or(0))
            }
            other => RemoteMessage::Other(other),
        }
    }
}

const TYPE: &str = "t";
const OPERATION: &str = "lrmd_op";
const CLIENT_NAME: &str = "lrmd_clientname";
const CLIENT_ID: &str = "lrmd_clientid";
const IS_PROVIDER: &str = "lrmd_is_ipc_provider";
/// Not in the reference, which ignores it.
const INHERITANCE: &str = "systole_inheritance";
const PROTOCOL_VERSION: &str = "lrmd_protocol_version";
const CALL_ID: &str = "lrmd_callid";
const CALL_OPTIONS: &str = "lrmd_callopt";
const CALL_DATA: &str = "lrmd_calldata";
const CODE: &str = "lrmd_rc";
const ORIGIN: &str = "lrmd_origin";
const RESOURCE: &str = "lrmd_rsc";
const RESOURCE_ID: &str = "lrmd_rsc_id";
const CLASS: &str = "lrmd_class";
const PROVIDER: &str = "lrmd_provider";
const AGENT: &str = "lrmd_type";
const ACTION: &str = "lrmd_rsc_action";
const INTERVAL: &str = "lrmd_rsc_interval";
const TIMEOUT: &str = "lrmd_timeout";
const START_DELAY: &str = "lrmd_rsc_start_delay";
const USER_DATA: &str = "lrmd_rsc_userdata_str";

/// Bits of a request's options (`enum lrmd_call_options`).
pub mod options {
    /// Only the requesting client gets results.
    pub const NOTIFY_ORIGINATOR: i32 = 2;
    /// Results of a recurring operation are only sent when they change.
    pub const NOTIFY_CHANGES: i32 = 4;
    /// Option of a registration: recurring operations end when the client that requested them disconnects.
    pub const DROP_RECURRING: i32 = 3;
    /// The bit that distinguishes [`DROP_RECURRING`] from the other options. Clients of pacemaker 3.0 send only this one.
    pub const DROP_RECURRING_BIT: i32 = 1;
    /// Option of a query for recurring operations, which only Systole's executor knows: it first announces each other operation that
    /// has not ended ([`super::under_way`]), and lists each [`super::Activation`].
    pub const ANNOUNCE_RUNNING: i32 = 1 << 30;
    /// Option of any request, which only Systole's executor knows: the cluster manages the resources on this remote node.
    pub const MANAGED: i32 = 1 << 29;
    /// The opposite of [`MANAGED`]: the node is in maintenance mode.
    pub const IN_MAINTENANCE: i32 = 1 << 28;
    /// Option of a check of the watchdog, which only Systole's executor knows: sbd must not guard the node.
    pub const UNGUARDED: i32 = 1 << 27;
    /// Option of a poke, which only Systole's executor knows: the sender is the node's controller, and its shutdown has begun.
    pub const STOPPING: i32 = 1 << 26;
}

/// The operation of a request or notification.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Operation {
    /// Register a client.
    SignOn,
    /// Check the connection.
    Poke,
    /// Register a resource.
    Register,
    /// Get a resource's agent.
    Information,
    /// Remove a resource.
    Unregister,
    /// Run an operation on a resource.
    Execute,
    /// Cancel an operation.
    Cancel,
    /// List recurring operations.
    Recurring,
    /// Relay a message of a remote node's client.
    Relay,
    /// Run an alert agent.
    Alert,
    /// Check the settings of a node's watchdog.
    Check,
    /// Reports a new client. Only in notifications.
    NewClient,
}

const OPERATIONS: [(Operation, &str); 12] = [
    (Operation::SignOn, "register"),
    (Operation::Poke, "lrmd_rsc_poke"),
    (Operation::Register, "lrmd_rsc_register"),
    (Operation::Information, "lrmd_rsc_info"),
    (Operation::Unregister, "lrmd_rsc_unregister"),
    (Operation::Execute, "lrmd_rsc_exec"),
    (Operation::Cancel, "lrmd_rsc_cancel"),
    (Operation::Recurring, "lrmd_get_recurring"),
    (Operation::Relay, "ipc_fwd"),
    (Operation::Alert, "lrmd_alert_exec"),
    (Operation::Check, "lrmd_check"),
    (Operation::NewClient, "lrmd_rsc_new_client"),
];

impl Operation {
    /// Returns the operation with a name, or `None`.
    #[must_use]
    pub fn named(name: &str) -> Option<Operation> {
        OPERATIONS.iter().find(|row| row.1 == name).map(|row| row.0)
    }

    /// Returns the operation's name in messages.
    #[must_use]
    pub fn name(self) -> &'static str {
        OPERATIONS.iter().find(|row| row.0 == self).expect("every operation has a row").1
    }
}

/// Marks a registration or its reply. The client asks, and the executor confirms, that the executor's successor waits for the
/// agents that it leaves running.
pub fn mark_inheritance(message: &mut Document) {
    set_root_attributes(message, &[(INHERITANCE, Some("true"))]);
}

/// Sets an attribute of the message's root element to a decimal number.
fn set_number(message: &mut Document, name: &str, value: impl Into<i64>) {
    message.set_attribute(message.root(), name, &value.into().to_string());
}

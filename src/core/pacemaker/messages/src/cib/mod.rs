//! Messages of the CIB manager (`crm/cib/internal.h`, `crm/msg_xml.h`). An operation's name and the options have types of their
//! own. All other fields are attributes of a message's root element.

mod error;
mod foreign;
pub mod login;
mod notification;
mod operation;
mod peer;
mod reply;
mod request;

pub use error::CibError;
pub use foreign::{STATUS_EDITOR, changes_status, is_replacement, may_have_lost_states};
pub use login::login;
pub use notification::{
    Kind, Notification, SECTIONS, SUBTYPE, UPDATE_RESULT, change, changes_in, concerns, patchset_in, replaced,
};
pub use operation::{CallOptions, Operation};
pub use peer::{is_repair, ping, pong, to_peers, upgrade, whole_cib};
pub use reply::{
    ACK, ACK_INVALID, Acknowledgement, NACK, Reply, WORKER, call_of, client_id, error, output_of, rc_of, welcome,
};
pub use request::{
    Command, RequestFields, Subscription, call_data, call_options, is_true, registration, remote_registration,
    without_data,
};

use crate::set_root_attributes;
use core_xml::{Document, Element};

/// Element with the requests of a transaction.
pub const TRANSACTION: &str = "cib_transaction";

/// Name of the managers' CPG group, and type of their requests and replies.
pub const NAME: &str = "cib";

/// The manager's sockets.
pub mod socket {
    /// For queries and synchronous changes.
    pub const COMMANDS: &str = "cib_rw";
    /// For queries only.
    pub const QUERIES: &str = "cib_ro";
    /// For asynchronous changes.
    pub const ASYNCHRONOUS: &str = "cib_shm";
}

/// Root element of clients' messages.
pub const COMMAND: &str = "cib_command";
/// Root element of a local client's subscription.
pub const CALLBACK: &str = "cib-callback";
/// Root element of the reply to a login.
pub const LOGIN_RESULT: &str = "cib_result";
/// Type of a message: [`NAME`] or [`NOTIFY`].
pub const TYPE: &str = "t";
/// Name of a message's operation: [`Operation`], [`REGISTER`] or [`NOTIFY`].
pub const OPERATION: &str = "cib_op";
/// Operation of a client's registration and of the reply to it.
pub const REGISTER: &str = "register";
/// Operation of a client's subscription, and type of notifications.
pub const NOTIFY: &str = "cib_notify";
/// Id that the manager assigned to a client.
pub const CLIENT_ID: &str = "cib_clientid";
/// Name of a client.
pub const CLIENT_NAME: &str = "cib_clientname";
/// Number that a client gave to its request.
pub const CALL_ID: &str = "cib_callid";
/// [`CallOptions`] as a number.
pub const CALL_OPTIONS: &str = "cib_callopt";
/// Element with a message's data.
pub const CALL_DATA: &str = "cib_calldata";
/// Section or XPath of a request.
pub const SECTION: &str = "cib_section";
/// The user whose access rules apply.
pub const USER: &str = "cib_user";
/// The newer name of [`USER`]; it takes precedence.
pub const ACL_USER: &str = "acl_target";
/// The schema that all nodes must upgrade to.
pub const NEWEST_SCHEMA: &str = "cib_schema_max";
/// Name of the node that sent a message.
pub const ORIGIN: &str = "src";
/// Name of the node that a message is for.
pub const HOST: &str = "cib_host";
/// Name of the node that waits for a reply.
pub const REPLY_TO: &str = "cib_isreplyto";
/// Name of the node that received a request from its client.
pub const DELEGATED: &str = "cib_delegated_from";
/// Whether a message has a node's CIB or result. In notifications, the element with the request's data.
pub const UPDATE: &str = "cib_update";
/// Result of a request: 0 or [`CibError::rc`].
pub const RC: &str = "cib_rc";
/// In a reply of Systole's manager to its own client: why its last write to disk has failed.
pub const UNSAVED: &str = "cib_unsaved";
/// Result of a refused upgrade.
pub const UPGRADE_RC: &str = "cib_upgrade_rc";
/// Whether a whole CIB replaces one with more updates, too (since 3.0.4).
pub const FORCE_REPLACE: &str = "cib_force_replace";
/// Number of a request for digests.
pub const PING_ID: &str = "cib_ping_id";
/// Digest of a CIB.
pub const DIGEST: &str = "digest";
const ASYNC_ID: &str = "cib_async_id";
const OBJECT_TYPE: &str = "cib_object_type";
/// Feature set of a CIB, or of the sender of a message.
pub const FEATURES: &str = "crm_feature_set";

/// Adds a copy of an element to a message, inside a new element with this name.
fn append_wrapped_copy(message: &mut Document, name: &str, document: &Document, node: Element) {
    let holder = message.append_element(message.root(), name);
    message.insert_copy(holder, None, document, node);
}

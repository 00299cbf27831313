//! Messages of the fencer (`crm/fencing/internal.h`, `st_client.c`, `fenced_{commands,remote,history}.c`, 2.1.5).
//!
//! Clients send a [`Call`]. Fencers send each other queries and orders ([`Fencing`]), [`Offers`], [`Report`]s and their
//! [`HistoryEntry`]s. Readers look for an attribute anywhere in a message, as the reference does: what contains it does not
//! matter.
//!
//! [`Call`], [`Request`], [`ActionSettings`], [`Details`] and [`HistoryEntry`] are also the public types of `pacemaker-client`, and their
//! fields are what a message has: names, seconds, 0 and -1. The daemons use their methods, which convert those.

mod call;
mod device;
mod fencing;
mod history;
mod notification;
mod offer;
mod report;
mod result;
mod time;
mod words;

pub use call::{ACK, Call, NACK, Request, client_id, registration, subscription, welcome};
pub use device::{Device, Level, Target, provider_namespace};
pub use fencing::{
    Fencing, client_name, identify_client, is_reply, node_to_forget, poke, timeout_update, updated_timeout,
};
pub use history::{HistoryEntry, add_history, history_broadcast, history_in, is_differential};
pub use notification::{
    Details, Event, Notification, device_change, duration_in, fenced, mark_absent, notification, set_duration,
    total_timeout,
};
pub use offer::{ActionSettings, Offer, Offers, Supports};
pub use report::{Report, reply_to};
pub use result::{FenceResult, code, errno, without_output};
pub use time::{Delay, decode_time, decode_timeout, encode_time};
pub use words::{Wording, sort_history};

use bitflags::bitflags;
use core_xml::{Document, Element};
use std::time::Duration;

/// Name of the fencer's socket and CPG group, and type of its messages.
pub const NAME: &str = "stonith-ng";

const COMMAND: &str = "stonith_command";
const REPLY: &str = "st-reply";
const NOTIFY: &str = "st_notify";
const BROADCAST: &str = "broadcast";
const TYPE: &str = "t";
const SUBTYPE: &str = "subt";
const OPERATION: &str = "st_op";
const REGISTER: &str = "register";
const CLIENT_ID: &str = "st_clientid";
const CLIENT_NAME: &str = "st_clientname";
const CLIENT_NODE: &str = "st_clientnode";
const CALL_ID: &str = "st_callid";
const CALL_OPTIONS: &str = "st_callopt";
const CALL_DATA: &str = "st_calldata";
const TIMEOUT: &str = "st_timeout";
const DELAY: &str = "st_delay";
const TARGET: &str = "st_target";
const ACTION: &str = "st_device_action";
/// Element with a device, and attribute with its id.
const DEVICE: &str = "st_device_id";
const ORIGIN: &str = "st_origin";
const DELEGATE: &str = "st_delegate";
const FENCING_ID: &str = "st_remote_op";
const MERGED: &str = "st_op_merged";

bitflags! {
    /// Options of a call (`enum stonith_call_options`).
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct Options: i32 {
        /// The target may run the fence device itself.
        const ALLOW_SELF = 0x2;
        /// A person confirms that the target is off.
        const CONFIRMED = 0x8;
        /// The caller wants no reply.
        const DISCARD_REPLY = 0x10;
        /// The target has a fencing topology.
        const TOPOLOGY = 0x40;
        /// The target is given as a node id of corosync.
        const NODE_ID = 0x200;
        /// The caller waits for the reply.
        const SYNCHRONOUS = 0x1000;
        /// The callback's timeout follows the fencer's.
        const TIMEOUT_UPDATES = 0x2000;
        /// The callback is only called after a success.
        const REPORT_ONLY_SUCCESS = 0x4000;
        /// Delete the history.
        const CLEANUP = 0x8_0000;
        /// Exchange the histories of all fencers.
        const BROADCAST = 0x10_0000;
    }
}

/// What a message requests, or what it replies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    /// Register a client.
    Register,
    /// Subscribe to events. Also the operation of broadcast results.
    Notify,
    /// Add a device.
    AddDevice,
    /// Remove a device.
    RemoveDevice,
    /// Add a level of a topology.
    AddLevel,
    /// Remove a level of a topology, or all levels of a target.
    RemoveLevel,
    /// Run an action of a device that does not fence.
    Execute,
    /// Query which devices can fence a target.
    Query,
    /// Fence a target.
    Fence,
    /// Get, exchange or delete the history.
    History,
    /// Notify another node's client of how long its call can take.
    TimeoutUpdate,
    /// Fence the node that forwards this client's request.
    Relay,
    /// Nothing: other fencers learn the sender's name.
    Poke,
}

const OPERATIONS: [(Operation, &str); 13] = [
    (Operation::Register, REGISTER),
    (Operation::Notify, NOTIFY),
    (Operation::AddDevice, "st_device_register"),
    (Operation::RemoveDevice, "st_device_remove"),
    (Operation::AddLevel, "st_level_add"),
    (Operation::RemoveLevel, "st_level_remove"),
    (Operation::Execute, "st_execute"),
    (Operation::Query, "st_query"),
    (Operation::Fence, "st_fence"),
    (Operation::History, "st_fence_history"),
    (Operation::TimeoutUpdate, "st_timeout_update"),
    (Operation::Relay, "st_relay"),
    (Operation::Poke, "poke"),
];

impl Operation {
    /// Returns the operation's name in messages.
    #[must_use]
    pub fn name(self) -> &'static str {
        OPERATIONS.iter().find(|row| row.0 == self).expect("every operation has a row").1
    }

    /// Returns a message's operation; `None` if it is unknown.
    #[must_use]
    pub fn of(message: &Document) -> Option<Operation> {
        let name = message.attribute(message.root(), OPERATION)?;
        OPERATIONS.iter().find(|row| row.1 == name).map(|row| row.0)
    }
}

/// The state of a fencing operation (`enum op_state`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[repr(i32)]
pub enum State {
    /// The owner queries the fencers for their devices.
    #[default]
    Query = 0,
    /// A device runs.
    Running = 1,
    /// The target was fenced.
    Done = 2,
    /// The operation gets another one's result.
    Duplicate = 3,
    /// The target was not fenced.
    Failed = 4,
}

impl State {
    /// Converts a number in a message. Unknown numbers become [`State::Query`].
    #[must_use]
    pub fn of(number: i32) -> State {
        [State::Running, State::Done, State::Duplicate, State::Failed]
            .into_iter()
            .find(|state| *state as i32 == number)
            .unwrap_or_default()
    }

    /// Returns whether the operation has ended.
    #[must_use]
    pub fn has_ended(self) -> bool {
        matches!(self, State::Done | State::Failed)
    }
}

/// Returns the first element in a message with this attribute.
fn find_with_attribute(message: &Document, attribute: &str) -> Option<Element> {
    message.walk(message.root()).nodes().find(|node| message.attribute(*node, attribute).is_some())
}

/// Returns the first element in a message with this name.
fn find_element(message: &Document, name: &str) -> Option<Element> {
    message.walk(message.root()).nodes().find(|node| message.name(*node) == Some(name))
}

/// Returns a copy of the value of an element's attribute; `None` if it is missing.
fn owned_attribute(message: &Document, node: Element, name: &str) -> Option<String> {
    message.attribute(node, name).map(str::to_owned)
}

/// Returns the id of the client that a message names.
#[must_use]
pub fn client_of(message: &Document) -> Option<&str> {
    message.attribute(message.root(), CLIENT_ID)
}

/// Returns the options of the call in a message.
#[must_use]
pub fn options_in(message: &Document) -> Options {
    Options::from_bits_retain(message.integer(message.root(), CALL_OPTIONS).unwrap_or(0))
}

/// Returns the timeout of the call in a message; `None` if it has none.
#[must_use]
pub fn timeout_in(message: &Document) -> Option<Duration> {
    decode_timeout(message.integer(message.root(), TIMEOUT)?)
}

/// Returns the number of the call that a message belongs to.
#[must_use]
pub fn call_in(message: &Document) -> Option<i32> {
    message.integer(message.root(), CALL_ID)
}

/// Creates a request without data. `token` is a client's id, or the id of a fencing operation between fencers.
fn command(operation: Operation, token: &str, call: i32, options: Options) -> Document {
    command_with_data(operation.name(), token, call, options, None)
}

/// Creates a request to the fencer, for any operation and with any data (`stonith_create_op()`).
#[must_use]
pub fn command_with_data(
    operation: &str,
    token: &str,
    call: i32,
    options: Options,
    data: Option<&Document>,
) -> Document {
    let mut message = Document::new(COMMAND);
    let attributes = [
        ("__name__", Some(COMMAND)),
        (TYPE, Some(NAME)),
        ("st_async_id", Some(token)),
        (OPERATION, Some(operation)),
        (CALL_ID, Some(&*call.to_string())),
        (CALL_OPTIONS, Some(&*options.bits().to_string())),
    ];
    crate::set_root_attributes(&mut message, &attributes);
    if let Some(data) = data {
        let root = message.root();
        let holder = message.append_element(root, CALL_DATA);
        message.insert_copy(holder, None, data, data.root());
    }
    message
}

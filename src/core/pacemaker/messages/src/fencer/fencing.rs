//! Messages between fencers about fencing a node: the owner's query and its order to a delegate.

use super::{
    ACTION, CALL_ID, CLIENT_ID, CLIENT_NAME, CLIENT_NODE, COMMAND, DELAY, DEVICE, Delay, FENCING_ID, NAME, OPERATION,
    ORIGIN, Operation, Options, REPLY, TARGET, TIMEOUT, TYPE, command, decode_time, encode_time, find_element,
    find_with_attribute, options_in, owned_attribute, timeout_in,
};
use core_cib_model::values::{FenceAction, NodeName};
use core_xml::{Document, Element};
use std::time::Duration;

/// Attribute with the id of the forwarding node's operation.
const RELAYED_ID: &str = "st_remote_op_relay";

/// An operation of the fencers, as its owner's messages and forwarded requests describe it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fencing {
    /// Unique id of the operation; empty in a client's request.
    pub id: String,
    /// Name of the node to fence.
    pub target: NodeName,
    /// What the device is to do.
    pub action: FenceAction,
    /// Name of the owner's node.
    pub origin: Option<NodeName>,
    /// Id of the client that wants it.
    pub client: Option<String>,
    /// Name of that client.
    pub client_name: Option<String>,
    /// Name of the node that the client is connected to, in a client's request.
    pub client_node: Option<String>,
    /// Number of the client's call.
    pub call: i32,
    /// Options of the client's call.
    pub options: Options,
    /// Timeout of each device that has none of its own; `None` if the client has set none.
    pub timeout: Option<Duration>,
    /// The requested delay.
    pub delay: Delay,
    /// The device to use. Without one, the delegate chooses.
    pub device: Option<String>,
    /// Id of the operation that the target itself began and forwarded. This one replaces it.
    pub replaces: Option<String>,
}

impl Fencing {
    /// Creates a message with the fields that queries and orders share: all but the delay, the device and the client's
    /// node.
    fn message(&self, operation: Operation) -> Document {
        let mut message = command(operation, &self.id, self.call, self.options);
        let attributes = [
            (FENCING_ID, Some(&*self.id)),
            (TARGET, Some(&*self.target)),
            (ACTION, Some(self.action.name())),
            (ORIGIN, self.origin.as_deref()),
            (CLIENT_ID, self.client.as_deref()),
            (CLIENT_NAME, self.client_name.as_deref()),
            (TIMEOUT, Some(&*self.timeout.map_or(0, encode_time).to_string())),
            (RELAYED_ID, self.replaces.as_deref()),
        ];
        crate::set_root_attributes(&mut message, &attributes);
        message
    }

    /// Creates the query to all fencers for devices that can perform this operation. They answer with
    /// [`super::Offers`].
    #[must_use]
    pub fn query(&self) -> Document {
        self.message(Operation::Query)
    }

    /// Creates the order to a delegate. It answers with a [`super::Report`].
    #[must_use]
    pub fn order(&self) -> Document {
        let mut message = self.message(Operation::Fence);
        let delay = self.delay.to_seconds().to_string();
        crate::set_root_attributes(&mut message, &[(DELAY, Some(&*delay)), (DEVICE, self.device.as_deref())]);
        message
    }

    /// Creates the request for another fencer that a target forwards, because it should not fence itself. The operation of the
    /// new owner replaces this one.
    #[must_use]
    pub fn forwarded(&self) -> Document {
        let mut message = Fencing { origin: None, device: None, ..self.clone() }.order();
        let attributes = [(OPERATION, Some(Operation::Relay.name())), (CLIENT_NODE, self.client_node.as_deref())];
        crate::set_root_attributes(&mut message, &attributes);
        message
    }

    /// Reads a query, an order or a client's request. Returns `None` without a target or action.
    #[must_use]
    pub fn of(message: &Document) -> Option<Fencing> {
        Fencing::read(message, find_with_attribute(message, TARGET)?)
    }

    /// Reads a client's request for an action that does not fence. Its target is empty if there is none.
    #[must_use]
    pub fn of_execution(message: &Document) -> Option<Fencing> {
        Fencing::read(message, find_with_attribute(message, ACTION)?)
    }

    /// Reads the operation's id, target, action, origin and device from `node`, and the other fields from the root.
    /// Returns `None` without an action.
    fn read(message: &Document, node: Element) -> Option<Fencing> {
        let root = message.root();
        let number = |name| message.integer(root, name).unwrap_or(0);
        let is_forwarded = Operation::of(message) == Some(Operation::Relay);
        Some(Fencing {
            id: owned_attribute(message, node, FENCING_ID).unwrap_or_default(),
            target: owned_attribute(message, node, TARGET).unwrap_or_default().into(),
            action: FenceAction::of(message.attribute(node, ACTION)?),
            origin: owned_attribute(message, node, ORIGIN).map(NodeName::from),
            client: owned_attribute(message, root, CLIENT_ID),
            client_name: owned_attribute(message, root, CLIENT_NAME),
            client_node: owned_attribute(message, root, CLIENT_NODE),
            call: number(CALL_ID),
            options: options_in(message),
            timeout: timeout_in(message),
            delay: Delay::from_seconds(number(DELAY)),
            device: owned_attribute(message, node, DEVICE),
            replaces: owned_attribute(message, root, if is_forwarded { FENCING_ID } else { RELAYED_ID }),
        })
    }
}

/// Sets the client's id, name and node in its request. Replaces what the client wrote there.
pub fn identify_client(request: &mut Document, id: &str, name: &str, node: &str) {
    crate::set_root_attributes(request, &[(CLIENT_ID, Some(id)), (CLIENT_NAME, Some(name)), (CLIENT_NODE, Some(node))]);
}

/// Returns the name that a client gives itself.
#[must_use]
pub fn client_name(request: &Document) -> Option<&str> {
    request.attribute(request.root(), CLIENT_NAME)
}

/// Returns whether a message answers another one. Only fencers may send such messages.
#[must_use]
pub fn is_reply(message: &Document) -> bool {
    find_element(message, REPLY).is_some()
}

/// Creates the message from which other fencers learn the sender's name.
#[must_use]
pub fn poke() -> Document {
    let mut message = Document::new(COMMAND);
    let attributes = [("__name__", Some(COMMAND)), (TYPE, Some(NAME)), (OPERATION, Some(Operation::Poke.name()))];
    crate::set_root_attributes(&mut message, &attributes);
    message
}

/// Creates the message to another node about its client's call: the fencers allow this time for it.
#[must_use]
pub fn timeout_update(fencing: &Fencing, timeout: Duration) -> Document {
    let mut message = command(Operation::TimeoutUpdate, &fencing.id, fencing.call, Options::empty());
    let attributes = [
        (FENCING_ID, Some(&*fencing.id)),
        (CLIENT_ID, fencing.client.as_deref()),
        (TIMEOUT, Some(&*encode_time(timeout).to_string())),
    ];
    crate::set_root_attributes(&mut message, &attributes);
    message
}

/// Returns the client's id, the number of its call and the time in a [`timeout_update`].
#[must_use]
pub fn updated_timeout(message: &Document) -> Option<(&str, i32, Duration)> {
    let root = message.root();
    let number = |name| message.integer(root, name);
    Some((message.attribute(root, CLIENT_ID)?, number(CALL_ID)?, decode_time(number(TIMEOUT)?)))
}

/// Returns the id and name in a request to forget a node (`crm_node --remove`). Returns `None` for other messages.
#[must_use]
pub fn node_to_forget(message: &Document) -> Option<(Option<u32>, Option<&str>)> {
    let root = message.root();
    (message.attribute(root, "crm_task") == Some("rm_node_cache")).then(|| {
        let id = message.integer(root, "id").and_then(|id| u32::try_from(id).ok()).filter(|id| *id != 0);
        (id, message.attribute(root, "uname"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_fencers_read_what_the_owner_writes() {
        let fencing = Fencing {
            id: "i".into(),
            target: "n1".into(),
            action: FenceAction::Reboot,
            origin: Some("n2".into()),
            client: Some("c".into()),
            client_name: Some("stonith_admin".into()),
            client_node: None,
            call: 2,
            options: Options::TOPOLOGY,
            timeout: Some(Duration::from_secs(20)),
            delay: Delay::Disabled,
            device: Some("f".into()),
            replaces: Some("j".into()),
        };
        assert_eq!(Fencing::of(&fencing.order()).as_ref(), Some(&fencing));
        let update = timeout_update(&fencing, Duration::from_secs(30));
        assert_eq!(updated_timeout(&update), Some(("c", 2, Duration::from_secs(30))));
        let query = Fencing { delay: Delay::OfDevices, device: None, ..fencing };
        assert_eq!(Fencing::of(&query.query()).as_ref(), Some(&query));
        let read = Fencing::of(&query.forwarded()).expect("a forwarded request");
        assert_eq!(read.replaces.as_deref(), Some("i"));
        assert_eq!(read.origin, None);
        assert_eq!(Fencing::of(&poke()), None);
    }
}

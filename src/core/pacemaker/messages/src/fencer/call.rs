//! Requests of clients.

use super::{
    ACTION, CLIENT_ID, CLIENT_NAME, COMMAND, DELAY, DEVICE, Device, Level, NAME, NOTIFY, OPERATION, ORIGIN, Operation,
    Options, REGISTER, TARGET, TIMEOUT, TYPE, command_with_data, find_element, find_with_attribute, owned_attribute,
};
use super::{Delay, device::LEVEL, encode_time};
use crate::cib::Acknowledgement;
use core_cib_model::values::{FenceAction, NodeName};
use core_xml::Document;
use std::time::Duration;

const TOLERANCE: &str = "st_tolerance";

/// Acknowledges a request that has no other reply.
pub const ACK: Acknowledgement =
    Acknowledgement { name: "ack", function: "handle_notify_request", line: 3274, status: 0, protocol: None };
/// Refuses an unreadable message (`CRM_EX_PROTOCOL`).
pub const NACK: Acknowledgement =
    Acknowledgement { name: "nack", function: "st_ipc_dispatch", line: 107, status: 76, protocol: None };

/// Creates a client's first message. The reply is a [`welcome`].
#[must_use]
pub fn registration(name: Option<&str>) -> Document {
    let mut message = Document::new(COMMAND);
    crate::set_root_attributes(&mut message, &[(TYPE, Some(NAME)), (OPERATION, Some(REGISTER)), (CLIENT_NAME, name)]);
    message
}

/// Creates the reply to a [`registration`].
#[must_use]
pub fn welcome(client: &str) -> Document {
    let mut reply = Document::new("reply");
    crate::set_root_attributes(&mut reply, &[(OPERATION, Some(REGISTER)), (CLIENT_ID, Some(client))]);
    reply
}

/// Returns the client id in the reply to a [`registration`].
#[must_use]
pub fn client_id(reply: &Document) -> Option<&str> {
    let root = reply.root();
    reply.attribute(root, CLIENT_ID).filter(|_| reply.attribute(root, OPERATION) == Some(REGISTER))
}

/// Creates a request for notifications of an event, or for their end.
#[must_use]
pub fn subscription(event: &str, is_wanted: bool) -> Document {
    let mut message = Document::new("stonith_set_notification");
    let change = if is_wanted { "st_notify_activate" } else { "st_notify_deactivate" };
    crate::set_root_attributes(&mut message, &[(OPERATION, Some(NOTIFY)), (change, Some(event))]);
    message
}

/// A client's request with what all requests have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    /// The operation and its arguments.
    pub request: Request,
    /// Options of the call.
    pub options: Options,
    /// Timeout in seconds; 0 for none.
    pub timeout: i32,
}

/// What a client wants from the fencer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Add a device, or replace it.
    AddDevice(Device),
    /// Remove the device with this id.
    RemoveDevice(String),
    /// Add a level, or replace it.
    AddLevel(Level),
    /// Remove the level with this target and index. Its devices are ignored.
    RemoveLevel(Level),
    /// Run an action that does not fence.
    Execute {
        /// Id of the device.
        device: String,
        /// `monitor`, `list` or `status`.
        action: String,
        /// Node whose status is wanted.
        target: Option<NodeName>,
    },
    /// List the devices that can fence a node, or all devices.
    Query {
        /// Name of the node.
        target: Option<NodeName>,
    },
    /// Fence a node.
    Fence {
        /// Name of the node, or its id with [`Options::NODE_ID`].
        target: NodeName,
        /// `off`, `reboot` or `on`.
        action: String,
        /// Number of seconds for which an earlier success of the same action on the target satisfies this request.
        tolerance: i32,
        /// Seconds by which the first device is delayed, in addition to its own delay. -1 means no delay at all.
        delay: i32,
    },
    /// List the operations on a node, or all. [`Options::CLEANUP`] and [`Options::BROADCAST`] do more.
    History {
        /// Name of the node.
        target: Option<NodeName>,
    },
}

impl Request {
    /// Creates a request to fence or unfence a node, which no earlier success satisfies.
    #[must_use]
    pub fn fence(target: NodeName, action: &FenceAction, delay: Delay) -> Request {
        Request::Fence { target, action: action.to_string(), tolerance: 0, delay: delay.to_seconds() }
    }

    /// Creates a request for an action of a device that has no target.
    #[must_use]
    pub fn execute(device: &str, action: &FenceAction) -> Request {
        Request::Execute { device: device.to_owned(), action: action.to_string(), target: None }
    }

    /// Returns the operation in messages.
    #[must_use]
    pub fn operation(&self) -> Operation {
        match self {
            Request::AddDevice(_) => Operation::AddDevice,
            Request::RemoveDevice(_) => Operation::RemoveDevice,
            Request::AddLevel(_) => Operation::AddLevel,
            Request::RemoveLevel(_) => Operation::RemoveLevel,
            Request::Execute { .. } => Operation::Execute,
            Request::Query { .. } => Operation::Query,
            Request::Fence { .. } => Operation::Fence,
            Request::History { .. } => Operation::History,
        }
    }

    /// Reads a request. Returns `None` if it is incomplete, or not a client's.
    #[must_use]
    pub fn of(message: &Document) -> Option<Request> {
        let target =
            find_with_attribute(message, TARGET).and_then(|node| message.attribute(node, TARGET)).map(NodeName::from);
        let device = || find_element(message, DEVICE);
        let level = || Level::of(message, find_element(message, LEVEL)?);
        Some(match Operation::of(message)? {
            Operation::AddDevice => Request::AddDevice(Device::of(message, device()?)?),
            Operation::RemoveDevice => Request::RemoveDevice(owned_attribute(message, device()?, "id")?),
            Operation::AddLevel => Request::AddLevel(level()?),
            Operation::RemoveLevel => Request::RemoveLevel(level()?),
            Operation::Execute => {
                let node = find_with_attribute(message, ACTION)?;
                Request::Execute {
                    device: owned_attribute(message, node, DEVICE)?,
                    action: owned_attribute(message, node, ACTION)?,
                    target,
                }
            }
            Operation::Query => Request::Query { target },
            Operation::Fence | Operation::Relay => {
                let node = find_with_attribute(message, ACTION)?;
                let number = |name| message.integer(node, name).unwrap_or(0);
                Request::Fence {
                    target: target?,
                    action: owned_attribute(message, node, ACTION)?,
                    tolerance: number(TOLERANCE),
                    delay: number(DELAY),
                }
            }
            Operation::History => Request::History { target },
            _ => return None,
        })
    }

    /// Creates the element with the request's data. `timeout` is in seconds and only used for fencing. Returns `None`
    /// for a history request without a target.
    fn data(&self, timeout: i32) -> Option<Document> {
        let element = |name: &str, origin: Option<&str>, attributes: &[(&str, Option<&str>)]| {
            let mut element = Document::new(name);
            crate::set_root_attributes(&mut element, &[(ORIGIN, origin)]);
            crate::set_root_attributes(&mut element, attributes);
            element
        };
        Some(match self {
            Request::AddDevice(device) => device.element(),
            Request::RemoveDevice(id) => element(DEVICE, Some("stonith_api_remove_device"), &[("id", Some(id))]),
            Request::AddLevel(level) => level.element(),
            Request::RemoveLevel(level) => level.removal_element(),
            Request::Execute { device, action, target } => {
                let attributes = [(DEVICE, Some(&**device)), (ACTION, Some(action)), (TARGET, target.as_deref())];
                element(DEVICE, Some("stonith_api_call"), &attributes)
            }
            Request::Query { target } => {
                let attributes = [(TARGET, target.as_deref()), (ACTION, Some(FenceAction::Off.name()))];
                element(DEVICE, Some("stonith_api_query"), &attributes)
            }
            Request::Fence { target, action, tolerance, delay } => {
                let numbers = [timeout, *tolerance, *delay].map(|number| number.to_string());
                let attributes = [
                    (TARGET, Some(&**target)),
                    (ACTION, Some(action)),
                    (TIMEOUT, Some(&numbers[0])),
                    (TOLERANCE, Some(&numbers[1])),
                    (DELAY, Some(&numbers[2])),
                ];
                element("stonith_api_fence_with_delay", None, &attributes)
            }
            Request::History { target } => element("stonith_api_history", None, &[(TARGET, Some(target.as_deref()?))]),
        })
    }
}

impl Call {
    /// Creates a call. The fencer only gets the whole seconds of its timeout.
    #[must_use]
    pub fn new(request: Request, options: Options, timeout: Duration) -> Call {
        Call { request, options, timeout: encode_time(timeout) }
    }

    /// Creates a call whose reply has the result.
    #[must_use]
    pub fn synchronous(request: Request) -> Call {
        Call { request, options: Options::SYNCHRONOUS, timeout: 0 }
    }

    /// Returns whether the reply has the result. Otherwise, the result arrives later as an event.
    #[must_use]
    pub fn is_synchronous(&self) -> bool {
        self.options.contains(Options::SYNCHRONOUS)
    }

    /// Creates the message. `token` is the client id that the fencer assigned.
    #[must_use]
    pub fn document(&self, token: &str, call: i32) -> Document {
        let data = self.request.data(self.timeout);
        let mut message = command_with_data(self.request.operation().name(), token, call, self.options, data.as_ref());
        let root = message.root();
        message.set_attribute(root, TIMEOUT, &self.timeout.to_string());
        if let Request::Fence { delay, .. } = &self.request {
            message.set_attribute(root, DELAY, &delay.to_string());
        }
        message
    }
}

#[cfg(test)]
mod tests {
    use super::super::Target;
    use super::*;
    use core_xml::{Form, Limits};

    #[test]
    fn requests_are_equal_to_those_of_the_reference_s_library() {
        let parameters = [("ip".to_owned(), "1".to_owned())].into();
        let device = Device { id: "f".into(), agent: "fence_x".into(), parameters, ..Device::default() };
        let document = Call::synchronous(Request::AddDevice(device)).document("token", 3);
        assert_eq!(
            document.text(document.root(), Form::Compact),
            "<stonith_command __name__=\"stonith_command\" t=\"stonith-ng\" st_async_id=\"token\" \
             st_op=\"st_device_register\" st_callid=\"3\" st_callopt=\"4096\" st_timeout=\"0\"><st_calldata><st_device_id id=\"f\" \
             st_origin=\"create_device_registration_xml\" agent=\"fence_x\"><attributes ip=\"1\"/></st_device_id>\
             </st_calldata></stonith_command>"
        );
        let request = Request::Execute { device: "f".into(), action: "monitor".into(), target: None };
        let monitor = Call { request, options: Options::empty(), timeout: 20 }.document("token", 4);
        let text = monitor.text(monitor.root(), Form::Compact);
        assert!(text.contains("st_callopt=\"0\" st_timeout=\"20\""), "{text}");
        assert!(text.contains("st_device_id=\"f\" st_device_action=\"monitor\""), "{text}");
    }

    #[test]
    fn the_fencer_reads_what_clients_write() {
        let parameters = [("1".to_owned(), "ä\"".to_owned())].into();
        let (id, agent) = ("f".to_owned(), "fence_x".to_owned());
        let device = Device { id, agent, namespace: Some("stonith-ng".into()), provides: None, parameters };
        let targets = [
            Target::Name("n1".into()),
            Target::Pattern("n.*".into()),
            Target::Attribute { name: "rack".into(), value: "2".into() },
        ];
        let levels = targets.map(|target| Level { target, index: 2, devices: vec!["a".into(), "b".into()] });
        let target = Some("n1".to_owned());
        let fence = Request::Fence { target: "n1".into(), action: "off".into(), tolerance: 3, delay: -1 };
        for request in [
            Request::AddDevice(device),
            Request::RemoveDevice("f".into()),
            Request::RemoveLevel(Level { devices: Vec::new(), ..levels[0].clone() }),
            Request::Execute {
                device: "f".into(),
                action: "status".into(),
                target: target.as_deref().map(NodeName::from),
            },
            Request::Query { target: target.as_deref().map(NodeName::from) },
            Request::Query { target: None },
            Request::History { target: target.map(NodeName::from) },
            Request::History { target: None },
            fence,
        ]
        .into_iter()
        .chain(levels.map(Request::AddLevel))
        {
            let message = Call::synchronous(request.clone()).document("token", 1);
            assert_eq!(Request::of(&message), Some(request));
        }
    }

    #[test]
    fn only_the_reply_to_a_registration_has_a_client_id() {
        let parse = |text: &str| Document::parse(text, Limits::default()).unwrap();
        assert_eq!(client_id(&welcome("x")), Some("x"));
        assert_eq!(client_id(&parse("<reply st_op=\"other\" st_clientid=\"x\"/>")), None);
        assert_eq!(Request::of(&parse("<m st_op=\"st_fence\"><d st_target=\"n1\"/></m>")), None, "no action");
    }
}

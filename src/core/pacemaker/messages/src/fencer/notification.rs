//! Notifications of clients.

use super::{
    ACTION, CALL_DATA, CALL_ID, CLIENT_NAME, DELEGATE, DEVICE, FENCING_ID, FenceResult, NOTIFY, OPERATION, ORIGIN,
    Report, SUBTYPE, TARGET, TIMEOUT, TYPE, decode_time, encode_time, find_element, owned_attribute,
};
use core_cib_model::values::{FenceAction, NodeName};
use core_xml::Document;
use std::time::Duration;

const TOTAL_TIMEOUT: &str = "st-async-timeout-value";
/// The attribute for [`Details::was_absent`]. Only Systole's fencer sets it.
const WAS_ABSENT: &str = "st_target_was_absent";
/// The attribute for [`Details::duration`], in milliseconds. Only Systole's fencer sets it.
const DURATION: &str = "st_duration_ms";

/// What a client can subscribe to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Event {
    /// A node was fenced, or could not be.
    Fence,
    /// The history changed.
    History,
    /// The fencers exchanged their histories.
    HistorySynchronized,
    /// A device was added.
    DeviceAdded,
    /// A device was removed.
    DeviceRemoved,
}

const EVENTS: [(Event, &str); 5] = [
    (Event::Fence, "st_notify_fence"),
    (Event::History, "st_notify_history"),
    (Event::HistorySynchronized, "st_notify_history_synced"),
    (Event::DeviceAdded, "st_device_register"),
    (Event::DeviceRemoved, "st_device_remove"),
];

impl Event {
    /// Returns the event's name in messages.
    #[must_use]
    pub fn name(self) -> &'static str {
        EVENTS.iter().find(|row| row.0 == self).expect("every event has a row").1
    }

    /// Returns the event with a name, or `None`.
    #[must_use]
    pub fn named(name: &str) -> Option<Event> {
        EVENTS.iter().find(|row| row.1 == name).map(|row| row.0)
    }

    /// Reads a client's subscription. Returns the event, with true to subscribe or false to unsubscribe. Returns `None`
    /// if the message names no known event.
    #[must_use]
    pub fn of_subscription(message: &Document) -> Option<(Event, bool)> {
        let attribute = |name| message.attribute(message.root(), name).and_then(Event::named);
        let wanted = attribute("st_notify_activate").map(|event| (event, true));
        wanted.or_else(|| attribute("st_notify_deactivate").map(|event| (event, false)))
    }
}

/// Creates the notification of an event. `data` is the element that describes it.
#[must_use]
pub fn notification(event: Event, result: &FenceResult, data: Option<&Document>) -> Document {
    let mut message = Document::new("notify");
    let attributes = [(TYPE, Some(NOTIFY)), (SUBTYPE, Some(event.name())), (OPERATION, Some(event.name()))];
    crate::set_root_attributes(&mut message, &attributes);
    let root = message.root();
    result.write(&mut message, root);
    if let Some(data) = data {
        let holder = message.append_element(root, CALL_DATA);
        message.insert_copy(holder, None, data, data.root());
    }
    message
}

/// Creates the notification that a device was added or removed. `active` is the number of devices now.
#[must_use]
pub fn device_change(event: Event, result: &FenceResult, device: Option<&str>, active: usize) -> Document {
    let mut data = Document::new(event.name());
    crate::set_root_attributes(&mut data, &[(DEVICE, device), ("st_active", Some(&*active.to_string()))]);
    notification(event, result, Some(&data))
}

/// Creates the notification that an operation has ended.
#[must_use]
pub fn fenced(report: &Report) -> Document {
    let end = report.end();
    let data = find_element(&end, Event::Fence.name()).map(|node| end.extract(node));
    notification(Event::Fence, &report.result, data.as_ref())
}

/// Adds to the notification of [`fenced`] that the target's fencer has joined the cluster since the operation began.
pub fn mark_absent(notification: &mut Document) {
    crate::set_root_attributes(notification, &[(WAS_ABSENT, Some("true"))]);
}

/// Adds the time since an operation began to the message with its result, or to its notification.
pub fn set_duration(message: &mut Document, duration: Duration) {
    crate::set_root_attributes(message, &[(DURATION, Some(&*duration.as_millis().to_string()))]);
}

/// Reads what [`set_duration`] has added.
#[must_use]
pub fn duration_in(message: &Document) -> Option<Duration> {
    message.attribute(message.root(), DURATION)?.parse().ok().map(Duration::from_millis)
}

/// Creates the message to a client about its call: the fencers allow this time for it.
#[must_use]
pub fn total_timeout(call: i32, timeout: Duration) -> Document {
    let mut message = Document::new(TOTAL_TIMEOUT);
    let (call, seconds) = (call.to_string(), encode_time(timeout).to_string());
    crate::set_root_attributes(
        &mut message,
        &[(TYPE, Some(TOTAL_TIMEOUT)), (CALL_ID, Some(&call)), (TIMEOUT, Some(&seconds))],
    );
    message
}

/// A message that the fencer sends to a client as an IPC event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notification {
    /// The result of the call with this number.
    Result(i32, FenceResult),
    /// The call with this number can take this long.
    Timeout(i32, Duration),
    /// An event with this name.
    Event(String, Box<Details>),
}

/// What a client learns about an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Details {
    /// The result.
    pub result: FenceResult,
    /// Id of the fencing operation.
    pub fencing: Option<String>,
    /// Name of the node that was to be fenced.
    pub target: Option<NodeName>,
    /// `off`, `reboot` or `on`.
    pub action: Option<String>,
    /// Name of the node whose fencer got the request.
    pub origin: Option<NodeName>,
    /// Name of the node that ran the device.
    pub delegate: Option<String>,
    /// Id of the device.
    pub device: Option<String>,
    /// Name of the client that wanted it.
    pub client_name: Option<String>,
    /// Whether the target's fencer has joined the cluster since the operation began.
    pub was_absent: bool,
    /// How long the operation has taken, if its owner has seen the target return meanwhile.
    pub duration: Option<Duration>,
}

impl Details {
    /// Returns whether a node was to be turned on.
    #[must_use]
    pub fn is_unfencing(&self) -> bool {
        self.action.as_deref().is_some_and(|action| FenceAction::of(action).is_unfencing())
    }

    /// Returns details that only consist of a result.
    #[must_use]
    pub fn new(result: FenceResult) -> Details {
        Details {
            result,
            fencing: None,
            target: None,
            action: None,
            origin: None,
            delegate: None,
            device: None,
            client_name: None,
            was_absent: false,
            duration: None,
        }
    }
}

impl Notification {
    /// Reads a message. Returns `None` for unknown ones.
    #[must_use]
    pub fn of(message: &Document) -> Option<Notification> {
        let root = message.root();
        let number = |name| message.integer(root, name);
        match message.attribute(root, TYPE)? {
            super::NAME => Some(Notification::Result(number(CALL_ID)?, FenceResult::of(message, root))),
            TOTAL_TIMEOUT => Some(Notification::Timeout(number(CALL_ID)?, decode_time(number(TIMEOUT)?))),
            NOTIFY => {
                let name = owned_attribute(message, root, SUBTYPE)?;
                let data = find_element(message, &name);
                let attribute = |attribute| owned_attribute(message, data?, attribute);
                let details = Details {
                    result: FenceResult::of(message, root),
                    fencing: attribute(FENCING_ID),
                    target: attribute(TARGET).map(NodeName::from),
                    action: attribute(ACTION),
                    origin: attribute(ORIGIN).map(NodeName::from),
                    delegate: attribute(DELEGATE),
                    device: attribute(DEVICE),
                    client_name: attribute(CLIENT_NAME),
                    was_absent: message.attribute(root, WAS_ABSENT) == Some("true"),
                    duration: duration_in(message),
                };
                Some(Notification::Event(name, Box::new(details)))
            }
            _ => None,
        }
    }
}

//! Replies to clients.

use super::{
    ACTION, CALL_ID, CLIENT_ID, CODE, INHERITANCE, INTERVAL, OPERATION, ORIGIN, Operation, PROTOCOL_VERSION, RESOURCE,
    RESOURCE_ID, Registration, TIMEOUT, protocol_version, set_number, set_root_attributes,
};
use core_types::Release;
use core_xml::{Document, Element};

const RECURRING: &str = "lrmd_rsc_op";
const UPTIME: &str = "uptime";
const START_STATE: &str = "node_start_state";

/// Creates the reply to a request. `origin` is the name of the reference's function.
#[must_use]
pub fn reply(origin: &str, code: i32, call: i32) -> Document {
    let mut reply = Document::new("lrmd_reply");
    set_root_attributes(&mut reply, &[(ORIGIN, Some(origin))]);
    set_number(&mut reply, CODE, code);
    set_number(&mut reply, CALL_ID, call);
    reply
}

/// Returns the result in a reply: 0, the number of a call, or a negative errno.
#[must_use]
pub fn rc_of(reply: &Document) -> Option<i32> {
    reply.integer(reply.root(), CODE)
}

/// Returns the number of the call that a reply answers.
#[must_use]
pub fn call_of(reply: &Document) -> Option<i32> {
    reply.integer(reply.root(), CALL_ID)
}

/// Creates the reply to a registration. `client` is the id that the client uses in its requests.
#[must_use]
pub fn signed_on(code: i32, call: i32, client: &str, release: Release) -> Document {
    let mut reply = reply("process_lrmd_signon", code, call);
    let operation = Some(Operation::SignOn.name());
    set_root_attributes(
        &mut reply,
        &[(OPERATION, operation), (CLIENT_ID, Some(client)), (PROTOCOL_VERSION, Some(protocol_version(release)))],
    );
    reply
}

/// Adds to that reply for how many seconds a remote node's executor has run, and the state in which the node joins.
pub fn describe_node(reply: &mut Document, uptime: u64, start_state: Option<&str>) {
    set_root_attributes(reply, &[(UPTIME, Some(&uptime.to_string())), (START_STATE, start_state)]);
}

/// The reply to a registration, as a client reads it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Welcome<'a> {
    /// 0 or a negative errno.
    pub rc: Option<i32>,
    /// Name of the operation, which is [`Operation::SignOn`].
    pub operation: Option<&'a str>,
    /// Protocol version of the executor.
    pub version: Option<&'a str>,
    /// Id that the client uses in its requests.
    pub client: Option<&'a str>,
    /// Whether it has the mark of [`super::mark_inheritance`].
    pub has_inheritance: bool,
    /// Seconds since the executor started. Older ones do not say that.
    pub uptime: Option<u64>,
    /// `PCMK_node_start_state` of the executor's node.
    pub start_state: Option<&'a str>,
}

impl<'a> Welcome<'a> {
    /// Reads a reply.
    #[must_use]
    pub fn of(reply: &'a Document) -> Welcome<'a> {
        let attribute = |name| reply.attribute(reply.root(), name);
        Welcome {
            rc: rc_of(reply),
            operation: attribute(OPERATION),
            version: attribute(PROTOCOL_VERSION),
            client: attribute(CLIENT_ID),
            has_inheritance: attribute(INHERITANCE).is_some(),
            uptime: attribute(UPTIME).and_then(|text| text.parse().ok()),
            start_state: attribute(START_STATE),
        }
    }
}

/// Creates the reply to a query for a resource's agent.
#[must_use]
pub fn information(code: i32, call: i32, resource: Option<Registration<'_>>) -> Document {
    let mut reply = reply("process_lrmd_get_rsc_info", code, call);
    if let Some(resource) = resource {
        set_root_attributes(&mut reply, &resource.attributes());
    }
    reply
}

/// Adds a resource to a list of recurring operations, each with its action, interval and timeout.
pub fn list_recurring<'a>(reply: &mut Document, resource: &str, operations: impl Iterator<Item = (&'a str, u32, i32)>) {
    let node = reply.append_element(reply.root(), RESOURCE);
    reply.set_attribute(node, RESOURCE_ID, resource);
    for (action, interval, timeout) in operations {
        let operation = reply.append_element(node, RECURRING);
        reply.set_attribute(operation, ACTION, action);
        reply.set_attribute(operation, INTERVAL, &interval.to_string());
        reply.set_attribute(operation, TIMEOUT, &timeout.to_string());
    }
}

/// A recurring operation in a reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecurringOperation<'a> {
    /// Action of the agent.
    pub action: Option<&'a str>,
    /// Interval in milliseconds.
    pub interval: Option<&'a str>,
    /// Timeout in milliseconds.
    pub timeout: Option<&'a str>,
}

/// Returns the resources in a list of recurring operations, each with its id and its operations.
pub fn recurring_in(
    reply: &Document,
) -> impl Iterator<Item = (Option<&str>, impl Iterator<Item = RecurringOperation<'_>>)> {
    let named = move |parent: Element, name: &'static str| {
        reply.elements(parent).filter(move |node| reply.name(*node) == Some(name))
    };
    let operation = move |node| {
        let attribute = |name| reply.attribute(node, name);
        RecurringOperation { action: attribute(ACTION), interval: attribute(INTERVAL), timeout: attribute(TIMEOUT) }
    };
    named(reply.root(), RESOURCE)
        .map(move |resource| (reply.attribute(resource, RESOURCE_ID), named(resource, RECURRING).map(operation)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clients_read_what_the_executor_writes() {
        let welcome = Welcome {
            rc: Some(0),
            operation: Some("register"),
            version: Some("1.1"),
            client: Some("id"),
            has_inheritance: false,
            uptime: None,
            start_state: None,
        };
        assert_eq!(Welcome::of(&signed_on(0, 1, "id", Release::OLDEST)), welcome);
        assert_eq!(Welcome::of(&signed_on(0, 1, "id", "2.1.8".parse().unwrap())).version, Some("1.2"));
        let resource = Registration { id: Some("r"), class: Some("lsb"), provider: None, kind: Some("a") };
        let found = information(0, 1, Some(resource));
        assert_eq!(Registration::of(&found, found.root()), resource);
        let mut list = reply("process_lrmd_get_recurring", 0, 1);
        list_recurring(&mut list, "r", [("monitor", 10, 20)].into_iter());
        let (id, mut operations) = recurring_in(&list).next().expect("a resource");
        let monitor = RecurringOperation { action: Some("monitor"), interval: Some("10"), timeout: Some("20") };
        assert_eq!(id, Some("r"));
        assert_eq!(operations.next(), Some(monitor));
        assert_eq!(operations.next(), None);
    }
}

//! Events of the cluster. Each is one line of JSON.

mod finder;

pub(crate) use finder::Finder;

use core_messages::fencer::Details;
use core_xml::{Document, Version};
use serde_json::{Map, Value, json};
use std::time::{Duration, Instant};

/// Time without events after which the next one belongs to another incident.
const INCIDENT_GAP: Duration = Duration::from_secs(10);

/// An event: its kind and what is known about it.
pub(crate) type Event = Map<String, Value>;

/// Returns an event of this kind with those fields of the object `details` that are not null.
fn new_event(kind: &str, details: Value) -> Event {
    let mut event = Event::from_iter([("event".to_owned(), kind.into())]);
    if let Value::Object(details) = details {
        event.extend(details.into_iter().filter(|(_, value)| !value.is_null()));
    }
    event
}

/// The id that all events of an incident, such as a failover, share. It is the version of the CIB with the first of
/// these events. All nodes see the same versions, and therefore use the same id.
#[derive(Debug, Default)]
pub(crate) struct Incidents(Option<(String, Instant)>);

impl Incidents {
    /// Returns the current incident's id, and extends the incident. After [`INCIDENT_GAP`] without a call, `version`
    /// becomes the id of a new one.
    pub(crate) fn id(&mut self, version: &str, now: Instant) -> String {
        let id = match self.0.take() {
            Some((id, last)) if now < last + INCIDENT_GAP => id,
            _ => version.to_owned(),
        };
        self.0 = Some((id.clone(), now));
        id
    }
}

/// Returns the event that the connection to this node's CIB manager is lost, or established again.
pub(crate) fn connection_event(is_connected: bool) -> Event {
    new_event("connection", json!({ "state": if is_connected { "restored" } else { "lost" } }))
}

/// Returns the event that a node was fenced, or could not be.
pub(crate) fn fencing_event(details: &Details) -> Event {
    let is_success = details.result.is_success();
    let reason = details.result.outcome.reason.as_ref().filter(|_| !is_success);
    new_event(
        "fencing",
        json!({
            "node": details.target,
            "task": details.action,
            "result": if is_success { "ok" } else { "failed" },
            "reason": reason,
            "by": details.delegate,
            "for": details.client_name,
        }),
    )
}

/// Returns the version of a CIB as text.
pub(crate) fn version(cib: &Document) -> String {
    let Version { admin_epoch, epoch, num_updates } = Version::of(cib, cib.root(), Version::default());
    format!("{admin_epoch}.{epoch}.{num_updates}")
}

/// Returns an event as a sentence.
pub(crate) fn describe(event: &Event) -> String {
    let field = |name: &str| match event.get(name) {
        Some(Value::String(text)) => text.clone(),
        Some(value) => value.to_string(),
        None => String::new(),
    };
    let reason = event.get("reason").map(|_| format!(": {}", field("reason"))).unwrap_or_default();
    match field("event").as_str() {
        "membership" => format!("{} is {}", field("node"), field("state")),
        "connection" => format!("the connection to pacemaker on this node is {}", field("state")),
        "dc" if event.contains_key("node") => format!("{} leads the cluster", field("node")),
        "dc" => "no node leads the cluster".to_owned(),
        "quorum" if field("quorate") == "true" => "the cluster has quorum".to_owned(),
        "quorum" => "the cluster has lost its quorum".to_owned(),
        "transition" => format!("transition {}", field("transition")),
        "action" => {
            format!("{} of {} on {}: {}{reason}", field("task"), field("resource"), field("node"), field("result"))
        }
        "fencing" => format!("fencing of {} ({}): {}{reason}", field("node"), field("task"), field("result")),
        "attribute" => format!("attribute {} of {} is {}", field("name"), field("node"), field("value")),
        other => other.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_of_an_incident_share_an_id() {
        let (mut incidents, begin) = (Incidents::default(), Instant::now());
        assert_eq!(incidents.id("0.1.5", begin), "0.1.5");
        assert_eq!(incidents.id("0.1.9", begin + Duration::from_secs(9)), "0.1.5");
        assert_eq!(incidents.id("0.2.0", begin + Duration::from_secs(18)), "0.1.5");
        assert_eq!(incidents.id("0.2.1", begin + Duration::from_secs(29)), "0.2.1");
    }
}

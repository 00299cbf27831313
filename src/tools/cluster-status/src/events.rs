//! Finds events in the changes of the CIB. Each event is one line of JSON.

use core_agents::ocf;
use core_messages::{controller::TransitionKey, fencer::Details};
use core_status::split_operation_key;
use core_xml::{Document, NodeId as Element, Version};
use serde_json::{Map, Value, json};
use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

/// Time without events after which the next one belongs to another incident.
const INCIDENT_GAP: Duration = Duration::from_secs(10);

/// Attributes of a node's state that show whether it is a member.
const MEMBERSHIP: [&str; 4] = ["in_ccm", "crmd", "join", "expected"];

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

/// Finds the events in patchsets.
#[derive(Debug, Default)]
pub(crate) struct Finder {
    /// The last transition that was reported.
    transition: Option<(i64, String)>,
    /// The last state of each node that was reported. Controllers write one change in several steps.
    members: HashMap<String, &'static str>,
}

impl Finder {
    /// Returns the events in a patchset. `cib` is the CIB afterwards.
    pub(crate) fn events_in(&mut self, patchset: &Document, cib: &Document) -> Vec<Event> {
        let mut events = Vec::new();
        for change in patchset.elements(patchset.root()).filter(|change| patchset.is_named(*change, "change")) {
            let path = patchset.attribute(change, "path").unwrap_or_default();
            let changed: Vec<&str> = patchset
                .child(change, Some("change-list"))
                .into_iter()
                .flat_map(|list| patchset.elements(list))
                .filter_map(|entry| patchset.attribute(entry, "name"))
                .collect();
            for node in patchset.walk(change).nodes() {
                match patchset.name(node) {
                    Some("cib") => events.extend(cluster_events(patchset, node, &changed, cib)),
                    Some("node_state")
                        if changed.is_empty() || changed.iter().any(|name| MEMBERSHIP.contains(name)) =>
                    {
                        events.extend(self.membership_event(patchset, node));
                    }
                    Some("lrm_rsc_op") => self.add_operation(patchset, node, &mut events),
                    Some("nvpair") if path.contains("/transient_attributes") || is_transient(patchset, node) => {
                        events.push(attribute_event(patchset, node, path, cib));
                    }
                    _ => {}
                }
            }
        }
        events
    }

    /// Returns the event that a node joined or left, unless that was reported already.
    fn membership_event(&mut self, patchset: &Document, node: Element) -> Option<Event> {
        let field = |name| patchset.attribute(node, name);
        let is_member = field("in_ccm").is_some_and(core_values::is_member);
        let state = match (is_member, field("join")) {
            (true, Some("member")) => "online",
            (true, _) => "joining",
            (false, _) => "lost",
        };
        let name = field("uname")?;
        let is_new = self.members.insert(name.to_owned(), state) != Some(state);
        is_new.then(|| new_event("membership", json!({ "node": name, "state": state })))
    }

    /// Adds the event for an `lrm_rsc_op`. Adds one for its transition before it, unless that was the last one
    /// reported.
    fn add_operation(&mut self, patchset: &Document, node: Element, events: &mut Vec<Event>) {
        let field = |name| patchset.attribute(node, name);
        let Some((resource, task, interval)) = field("operation_key").and_then(split_operation_key) else { return };
        let transition = field("transition-key").and_then(TransitionKey::parse);
        if let Some(TransitionKey { transition, controller, .. }) = transition
            && transition >= 0
            && self.transition.as_ref() != Some(&(transition, controller.clone()))
        {
            events.push(new_event("transition", json!({ "transition": transition, "controller": controller })));
            self.transition = Some((transition, controller));
        }
        let code = patchset.integer(node, "rc-code").unwrap_or(-1);
        let has_ended = patchset.integer(node, "op-status") != Some(-1);
        events.push(new_event(
            "action",
            json!({
                "resource": resource,
                "task": task,
                "interval": interval,
                "node": field("on_node"),
                "result": if has_ended { ocf::describe(code) } else { "started" },
                "code": has_ended.then_some(code),
                "reason": field("exit-reason").filter(|reason| !reason.is_empty()),
            }),
        ));
    }
}

/// Returns whether a name-value pair in a new element is a transient attribute of a node.
fn is_transient(patchset: &Document, node: Element) -> bool {
    let parents = std::iter::successors(patchset.parent(node), |parent| patchset.parent(*parent));
    parents.into_iter().any(|parent| patchset.is_named(parent, "transient_attributes"))
}

/// Returns events about the DC and quorum. `changed` are the names of the attributes that changed.
fn cluster_events(patchset: &Document, node: Element, changed: &[&str], cib: &Document) -> Vec<Event> {
    let mut events = Vec::new();
    if changed.contains(&"dc-uuid") {
        let dc = patchset.attribute(node, "dc-uuid").filter(|id| !id.is_empty());
        events.push(new_event("dc", json!({ "node": dc.map(|id| node_name(cib, id)) })));
    }
    if changed.contains(&"have-quorum") {
        events.push(new_event("quorum", json!({ "quorate": patchset.attribute(node, "have-quorum") == Some("1") })));
    }
    events
}

/// Returns the `uname` of the node with this id, or the id itself if the CIB has none.
fn node_name(cib: &Document, id: &str) -> String {
    let states = cib.with_id(id).iter().filter_map(|element| cib.attribute(*element, "uname"));
    states.into_iter().next().unwrap_or(id).to_owned()
}

/// Returns the event for a transient attribute. The node's id comes from the change's `path`. Values that start with
/// `lrm://` are left out.
fn attribute_event(patchset: &Document, node: Element, path: &str, cib: &Document) -> Event {
    let holder = path.split("node_state[@id='").nth(1).and_then(|rest| rest.split('\'').next());
    let value = patchset.attribute(node, "value").filter(|value| !value.starts_with("lrm://"));
    let name = patchset.attribute(node, "name");
    new_event("attribute", json!({ "node": holder.map(|id| node_name(cib, id)), "name": name, "value": value }))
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
    use core_xml::Limits;

    fn parse(text: &str) -> Document {
        Document::parse(text, Limits::default()).expect("valid XML")
    }

    #[test]
    fn changes_become_events() {
        let cib = parse(crate::report::tests::CIB);
        let patchset = parse(
            "<diff format='2'><change operation='modify' path='/cib'><change-list><change-attr name='dc-uuid'/>\
             </change-list><change-result><cib dc-uuid='2'/></change-result></change>\
             <change operation='modify' path=\"/cib/status/node_state[@id='1']\"><change-list><change-attr name='in_ccm'/>\
             </change-list><change-result><node_state id='1' uname='n1' in_ccm='false'/></change-result></change>\
             <change operation='create' path=\"/cib/status/node_state[@id='2']/lrm[@id='2']/lrm_resources\">\
             <lrm_resource id='web'><lrm_rsc_op operation_key='web_start_0' on_node='n2' rc-code='1' op-status='0' \
             exit-reason='no disk' transition-key='3:9:0:uuid'/></lrm_resource></change>\
             <change operation='create' path=\"/cib/status/node_state[@id='2']/transient_attributes[@id='2']/x\">\
             <nvpair name='pingd' value='100'/></change></diff>",
        );
        let mut finder = Finder::default();
        let events = finder.events_in(&patchset, &cib);
        let sentences: Vec<String> = events.iter().map(describe).collect();
        assert_eq!(
            sentences,
            [
                "n2 leads the cluster",
                "n1 is lost",
                "transition 9",
                "start of web on n2: error: no disk",
                "attribute pingd of n2 is 100",
            ]
        );
        let again = finder.events_in(&patchset, &cib);
        assert!(!again.iter().map(describe).any(|event| event == "n1 is lost"), "{again:?}");
    }

    #[test]
    fn events_of_an_incident_share_an_id() {
        let (mut incidents, begin) = (Incidents::default(), Instant::now());
        assert_eq!(incidents.id("0.1.5", begin), "0.1.5");
        assert_eq!(incidents.id("0.1.9", begin + Duration::from_secs(9)), "0.1.5");
        assert_eq!(incidents.id("0.2.0", begin + Duration::from_secs(18)), "0.1.5");
        assert_eq!(incidents.id("0.2.1", begin + Duration::from_secs(29)), "0.2.1");
    }
}

//! Events of the cluster. Each is one line of JSON.

use core_agents::ocf;
use core_diagnosis::journal::{self, Entry, Journal, Millis};
use core_messages::fencer::Details;
use core_xml::{Document, Version};
use serde_json::{Map, Value, json};
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

/// Time without events after which one that has no known cause gets a new id.
const INCIDENT_GAP: Duration = Duration::from_secs(10);
/// Number of facts from which they are forgotten after the next pause. Each new fact is traced through all of them.
const FACTS_MAX: usize = 2000;
const PAUSE: Millis = 60_000;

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
///
/// The journal says which incident an event belongs to. Events without a cause, such as attributes, join their neighbours.
#[derive(Debug, Default)]
pub(crate) struct Incidents {
    facts: Journal,
    /// The ids by the journal's numbers, which differ between nodes.
    ids: BTreeMap<i64, String>,
    /// The number of the incident to which the latest facts belong.
    traced: Option<i64>,
    /// The id and the time of the last event.
    last: Option<(String, Instant)>,
}

impl Incidents {
    /// Takes the facts that come with the next events.
    pub(crate) fn follow(&mut self, facts: &[Entry]) {
        self.traced = None;
        let Some(first) = facts.first() else { return };
        let known = self.facts.entries();
        if known.len() > FACTS_MAX && known.last().is_some_and(|last| first.at - last.at > PAUSE) {
            self.facts = Journal::default();
            self.ids.clear();
        }
        facts.iter().for_each(|entry| self.facts.add(entry.clone()));

        let is_new = |entry: &&Entry| entry.at == first.at && facts.contains(entry);
        self.traced =
            self.facts.incidents(0).iter().rfind(|own| own.entries.last().is_some_and(is_new)).map(|own| own.id);
    }

    /// Returns the id of the next event. If that begins an incident, it is `version`.
    pub(crate) fn id(&mut self, version: &str, now: Instant) -> String {
        let recent = self.last.take().filter(|(_, at)| now < *at + INCIDENT_GAP).map(|(id, _)| id);
        // The id of another incident is taken.
        let free = recent.filter(|id| self.traced.is_none() || self.ids.values().all(|taken| taken != id));
        let mut id = free.unwrap_or_else(|| version.to_owned());
        if let Some(number) = self.traced {
            id = self.ids.entry(number).or_insert(id).clone();
        }
        self.last = Some((id.clone(), now));
        id
    }
}

/// Returns the event that the connection to this node's CIB manager is lost, or established again.
pub(crate) fn connection_event(is_connected: bool) -> Event {
    new_event("connection", json!({ "state": if is_connected { "restored" } else { "lost" } }))
}

/// Returns the event of a change of the CIB.
pub(crate) fn cib_event(event: &journal::Event) -> Event {
    match event {
        journal::Event::Membership(node, state) => {
            new_event("membership", json!({ "node": node, "state": state.name() }))
        }
        journal::Event::Dc(node) => new_event("dc", json!({ "node": node })),
        journal::Event::Quorum(has_quorum) => new_event("quorum", json!({ "quorate": has_quorum })),
        journal::Event::Transition { number, controller } => {
            new_event("transition", json!({ "transition": number, "controller": controller }))
        }
        journal::Event::Operation(operation) => new_event(
            "action",
            json!({
                "resource": operation.resource,
                "task": operation.task.name(),
                "interval": operation.interval,
                "node": operation.node,
                "result": operation.code.map_or("started", ocf::describe),
                "code": operation.code,
                "reason": operation.reason,
            }),
        ),
        journal::Event::Attribute { node, name, value } => {
            new_event("attribute", json!({ "node": node, "name": name, "value": value }))
        }
    }
}

/// Returns the event that a node was fenced, or could not be.
pub(crate) fn fencing_event(details: &Details) -> Event {
    let is_success = details.result.is_success();
    let reason = journal::describe_fence_failure(&details.result);
    new_event(
        "fencing",
        json!({
            "node": details.target.as_deref(),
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
    Version::of(cib, cib.root(), Version::default()).to_string()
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
    use crate::report::tests::CIB;
    use core_diagnosis::journal::Finder;
    use core_xml::Limits;

    /// A finder, and the CIB that it follows.
    struct Follower(Finder, String);

    impl Follower {
        fn new() -> Follower {
            Follower(Finder::knowing(&parse(CIB)), CIB.to_owned())
        }

        /// Replaces a text in the CIB, and returns the events as sentences.
        fn replace(&mut self, old: &str, new: &str) -> Vec<String> {
            assert!(self.1.contains(old), "{old}");
            self.1 = self.1.replacen(old, new, 1);
            self.0
                .events_in(&parse("<diff/>"), &parse(&self.1))
                .iter()
                .map(|event| describe(&cib_event(event)))
                .collect()
        }

        /// Creates elements at a path below the state of a node, and returns the events as sentences.
        fn create(&mut self, node: u32, path: &str, content: &str) -> Vec<String> {
            let patchset = format!(
                "<diff><change operation='create' path=\"/cib/status/node_state[@id='{node}']{path}\">{content}</change></diff>"
            );
            self.0
                .events_in(&parse(&patchset), &parse(&self.1))
                .iter()
                .map(|event| describe(&cib_event(event)))
                .collect()
        }
    }

    fn parse(text: &str) -> Document {
        Document::parse(text, Limits::default()).expect("valid XML")
    }

    const NONE: [&str; 0] = [];
    const ONLINE: &str = r#"in_ccm="true" crmd="online" join="member" expected="member""#;

    #[test]
    fn a_failed_start_is_reported_once_also_after_an_election() {
        let entry = |id: &str| {
            format!(
                "<lrm_rsc_op id='{id}' operation_key='web_start_0' on_node='n1' call-id='9' rc-code='1' op-status='0' exit-reason='no disk' transition-key='3:9:0:uuid'/>"
            )
        };
        let entries = entry("web_last_0") + &entry("web_last_failure_0");
        let mut follower = Follower::new();
        assert_eq!(
            follower.create(1, "/lrm/lrm_resources/lrm_resource", &entries),
            ["transition 9", "start of web on n1: error: no disk"]
        );
        let history = &CIB[CIB.find("<lrm ").expect("a history")..CIB.find("</lrm>").expect("its end")];
        assert_eq!(follower.create(1, "", &format!("{history}{entries}</lrm>")), NONE);
        assert_eq!(follower.replace("join=\"member\"", "join=\"pending\""), NONE);
        assert_eq!(follower.replace("join=\"pending\"", "join=\"member\""), NONE);
        assert_eq!(follower.replace("dc-uuid=\"1\"", "dc-uuid=\"2\""), ["n2 leads the cluster"]);
    }

    #[test]
    fn the_first_history_of_a_node_is_about_the_past() {
        let history =
            "<lrm><lrm_rsc_op operation_key='web_stop_0' on_node='n2' call-id='2' rc-code='0' op-status='0'/></lrm>";
        assert_eq!(Follower::new().create(2, "", history), NONE);
    }

    #[test]
    fn a_clean_stop_is_no_loss() {
        let mut follower = Follower::new();
        assert_eq!(
            follower.replace("\"pingd\" value=\"100\"", "\"shutdown\" value=\"7\""),
            ["attribute shutdown of n1 is 7"]
        );
        assert_eq!(follower.replace("crmd=\"online\"", "crmd=\"offline\""), ["n1 is stopped"]);
        assert_eq!(follower.replace("in_ccm=\"true\"", "in_ccm=\"false\""), NONE);
    }

    #[test]
    fn a_lost_node_stays_lost_when_it_is_fenced() {
        let mut follower = Follower::new();
        assert_eq!(follower.replace(ONLINE, r#"in_ccm="0" crmd="0" join="member" expected="member""#), ["n1 is lost"]);
        assert_eq!(follower.replace(r#"join="member" expected="member""#, r#"join="down" expected="down""#), NONE);
        assert_eq!(follower.replace(r#"in_ccm="0" crmd="0""#, r#"in_ccm="17" crmd="18""#), ["n1 is joining"]);
    }

    #[test]
    fn a_remote_node_has_the_state_of_its_connection() {
        let mut follower = Follower::new();
        follower
            .replace("<resources>", "<resources><primitive id='far' class='ocf' provider='pacemaker' type='remote'/>");
        let mut last = |key: &str, code: i32| {
            let entry = format!("<lrm_rsc_op operation_key='far_{key}' on_node='n1' rc-code='{code}' op-status='0'/>");
            follower.create(1, "/lrm/lrm_resources", &entry).pop().unwrap_or_default()
        };
        assert_eq!(
            [last("start_0", 0), last("monitor_60000", 1), last("stop_0", 0)],
            ["far is online", "far is lost", "stop of far on n1: ok"]
        );
    }

    #[test]
    fn events_without_a_cause_join_their_neighbours() {
        let (mut incidents, begin) = (Incidents::default(), Instant::now());
        assert_eq!(incidents.id("0.1.5", begin), "0.1.5");
        assert_eq!(incidents.id("0.1.9", begin + Duration::from_secs(9)), "0.1.5");
        assert_eq!(incidents.id("0.2.0", begin + Duration::from_secs(18)), "0.1.5");
        assert_eq!(incidents.id("0.2.1", begin + Duration::from_secs(29)), "0.2.1");
    }

    #[test]
    fn events_with_the_same_cause_share_an_id() {
        let (mut incidents, begin) = (Incidents::default(), Instant::now());
        let mut id = |seconds: u32, fact: &str| {
            let fact = serde_json::from_str(fact).expect("a fact");
            incidents.follow(&[Entry { at: Millis::from(seconds) * 1000, fact }]);
            incidents.id(&seconds.to_string(), begin + Duration::from_secs(seconds.into()))
        };
        let failure = r#"{"end":{"place":{"resource":"db","node":"n2"},"task":"monitor","took":0,"failure":"x"}}"#;

        assert_eq!(id(99, r#"{"dc":null}"#), "99");
        assert_eq!(id(100, r#"{"node":{"node":"n1","state":"lost"}}"#), "99");
        assert_eq!(id(102, failure), "102");
        assert_eq!(id(130, r#"{"fencing":{"node":"n1"}}"#), "99");
    }
}

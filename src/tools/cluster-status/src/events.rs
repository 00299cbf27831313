//! Events of the cluster. Each is one line of JSON.

use core_agents::ocf;
use core_diagnosis::{
    journal::{self, Entry, Journal, Millis},
    word,
};
use core_messages::fencer::Details;
use schemars::JsonSchema;
use serde::Serialize;
use std::{
    collections::BTreeMap,
    fmt,
    time::{Duration, Instant},
};

/// Time without events after which one that has no known cause gets a new id.
const INCIDENT_GAP: Duration = Duration::from_secs(10);
/// Number of facts from which they are forgotten between two incidents. Each new fact is traced through all of them.
const FACTS_MAX: usize = 2000;
/// Time without a fact of any incident after which all count as ended.
const PAUSE: Millis = 60_000;

/// Something that has happened. What is unknown is left out.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(tag = "event", rename_all = "lowercase")]
pub(crate) enum Event {
    /// The connection to this node's CIB manager is `lost` or `restored`.
    Connection { state: &'static str },
    /// A node has entered a state.
    Membership { node: String, state: String },
    /// The cluster has another DC, or none.
    Dc {
        #[serde(skip_serializing_if = "Option::is_none")]
        node: Option<String>,
    },
    /// The cluster has quorum, or has lost it.
    Quorum { quorate: bool },
    /// The first action of a transition is recorded.
    Transition { transition: i64, controller: String },
    /// An operation has begun, or has ended with a `code`.
    Action {
        resource: String,
        task: String,
        interval: u32,
        node: String,
        /// `begun` or `ended`.
        phase: &'static str,
        result: &'static str,
        #[serde(skip_serializing_if = "Option::is_none")]
        code: Option<i32>,
        #[serde(skip_serializing_if = "Option::is_none")]
        reason: Option<String>,
    },
    /// A transient attribute has a new value, which is left out if it refers to a secret.
    Attribute {
        node: String,
        name: String,
        #[serde(skip_serializing_if = "Option::is_none")]
        value: Option<String>,
    },
    /// A node was fenced, or could not be.
    Fencing {
        #[serde(skip_serializing_if = "Option::is_none")]
        node: Option<String>,
        #[serde(skip_serializing_if = "Option::is_none")]
        task: Option<String>,
        result: &'static str,
        #[serde(skip_serializing_if = "Option::is_none")]
        reason: Option<String>,
        #[serde(rename = "by", skip_serializing_if = "Option::is_none")]
        delegate: Option<String>,
        #[serde(rename = "for", skip_serializing_if = "Option::is_none")]
        client: Option<String>,
    },
    /// A slow viewer has missed this many events.
    Missed { count: u64 },
}

/// A line of `cluster-status --follow --json`.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Event")]
pub(crate) struct Notice {
    #[serde(flatten)]
    pub(crate) event: Event,
    /// The id of its incident. A report of missed events has neither that nor a time.
    #[serde(skip_serializing_if = "Option::is_none")]
    incident: Option<String>,
    /// Seconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    time: Option<i64>,
}

impl Notice {
    pub(crate) fn new(event: Event, incident: String, time: i64) -> Notice {
        Notice { event, incident: Some(incident), time: Some(time) }
    }

    /// Creates the notice that tells a slow viewer how many events it has missed.
    pub(crate) fn missed(count: u64) -> Notice {
        Notice { event: Event::Missed { count }, incident: None, time: None }
    }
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
    /// The time of the last fact that belongs to an incident.
    traced_at: Millis,
    /// The id and the time of the last event.
    last: Option<(String, Instant)>,
}

impl Incidents {
    /// Takes the facts that come with the next events.
    pub(crate) fn follow(&mut self, facts: &[Entry]) {
        self.traced = None;
        let Some(first) = facts.first() else { return };
        if self.facts.entries().len() > FACTS_MAX && first.at - self.traced_at > PAUSE {
            self.facts = Journal::default();
            self.ids.clear();
        }
        facts.iter().for_each(|entry| self.facts.add(entry.clone()));

        let is_new = |entry: &&Entry| entry.at == first.at && facts.contains(entry);
        self.traced =
            self.facts.incidents(0).iter().rfind(|own| own.entries.last().is_some_and(is_new)).map(|own| own.id);
        if self.traced.is_some() {
            self.traced_at = first.at;
        }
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

impl Event {
    /// Creates the event that the connection to this node's CIB manager is lost, or established again.
    pub(crate) fn of_connection(is_connected: bool) -> Event {
        Event::Connection { state: if is_connected { "restored" } else { "lost" } }
    }

    /// Creates the event of a change of the CIB.
    pub(crate) fn of_change(event: journal::Event) -> Event {
        match event {
            journal::Event::Membership(node, state) => Event::Membership { node, state: word(state) },
            journal::Event::Dc(node) => Event::Dc { node },
            journal::Event::Quorum(quorate) => Event::Quorum { quorate },
            journal::Event::Transition { number, controller } => Event::Transition { transition: number, controller },
            journal::Event::Operation(operation) => Event::Action {
                resource: operation.resource,
                task: operation.task.name().to_owned(),
                interval: operation.interval,
                node: operation.node,
                phase: if operation.code.is_some() { "ended" } else { "begun" },
                result: operation.code.map_or("started", ocf::describe),
                code: operation.code,
                reason: operation.reason,
            },
            journal::Event::Attribute { node, name, value } => Event::Attribute { node, name, value },
        }
    }

    /// Creates the event that a node was fenced, or could not be.
    pub(crate) fn of_fencing(details: &Details) -> Event {
        Event::Fencing {
            node: details.target.as_deref().map(str::to_owned),
            task: details.action.clone(),
            result: if details.result.is_success() { "ok" } else { "failed" },
            reason: journal::describe_fence_failure(&details.result),
            delegate: details.delegate.clone(),
            client: details.client_name.clone(),
        }
    }

    /// Returns whether the event only matters to programs, so that the page leaves it out.
    pub(crate) fn is_detail(&self) -> bool {
        matches!(self, Event::Transition { .. } | Event::Action { code: None, .. })
    }
}

/// Writes the event as a sentence.
impl fmt::Display for Event {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = |field: &Option<String>| field.clone().unwrap_or_default();
        let suffix = |reason: &Option<String>| reason.as_ref().map_or_default(|text| format!(": {text}"));
        match self {
            Event::Connection { state } => write!(to, "the connection to Pacemaker on this node is {state}"),
            Event::Membership { node, state } => write!(to, "{node} is {state}"),
            Event::Dc { node: Some(node) } => write!(to, "{node} leads the cluster"),
            Event::Dc { node: None } => write!(to, "no node leads the cluster"),
            Event::Quorum { quorate: true } => write!(to, "the cluster has quorum"),
            Event::Quorum { quorate: false } => write!(to, "the cluster has lost its quorum"),
            Event::Transition { transition, .. } => write!(to, "transition {transition}"),
            Event::Action { resource, task, node, result, reason, .. } => {
                write!(to, "{task} of {resource} on {node}: {result}{}", suffix(reason))
            }
            Event::Attribute { node, name, value } => write!(to, "attribute {name} of {node} is {}", text(value)),
            Event::Fencing { node, task, result, reason, .. } => {
                write!(to, "fencing of {} ({}): {result}{}", text(node), text(task), suffix(reason))
            }
            Event::Missed { .. } => write!(to, "missed"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{json, report::tests::CIB};
    use core_diagnosis::journal::Finder;
    use core_xml::{Document, Limits};

    /// A finder, and the CIB that it follows.
    struct Follower(Finder, String);

    impl Follower {
        fn new() -> Follower {
            Follower(Finder::knowing(&parse(CIB)), CIB.to_owned())
        }

        fn apply(&mut self, patchset: &str) -> Vec<String> {
            let events = self.0.events_in(&parse(patchset), &parse(&self.1));
            events.into_iter().map(|event| Event::of_change(event).to_string()).collect()
        }

        /// Replaces a text in the CIB, and returns the events as sentences.
        fn replace(&mut self, old: &str, new: &str) -> Vec<String> {
            assert!(self.1.contains(old), "{old}");
            self.1 = self.1.replacen(old, new, 1);
            self.apply("<diff/>")
        }

        /// Creates elements at a path below the state of a node, and returns the events as sentences.
        fn create(&mut self, node: u32, path: &str, content: &str) -> Vec<String> {
            let patchset = format!(
                "<diff><change operation='create' path=\"/cib/status/node_state[@id='{node}']{path}\">{content}</change></diff>"
            );
            self.apply(&patchset)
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
    fn a_line_of_json_has_sorted_keys_and_no_nulls() {
        let fencing = Event::Fencing {
            node: Some("n2".to_owned()),
            task: None,
            result: "ok",
            reason: None,
            delegate: Some("n1".to_owned()),
            client: Some("admin".to_owned()),
        };
        let line = |event| json::line(&Notice::new(event, "0.1.5".to_owned(), 9));

        assert_eq!(
            line(fencing).trim_end(),
            r#"{"by":"n1","event":"fencing","for":"admin","incident":"0.1.5","node":"n2","result":"ok","time":9}"#
        );
        assert_eq!(line(Event::Dc { node: None }).trim_end(), r#"{"event":"dc","incident":"0.1.5","time":9}"#);
        assert_eq!(json::line(&Notice::missed(3)).trim_end(), r#"{"count":3,"event":"missed"}"#);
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

    #[test]
    fn steady_changes_without_consequences_are_forgotten() {
        let mut incidents = Incidents::default();
        for second in 0..=Millis::try_from(FACTS_MAX).expect("a small number") + 10 {
            let fact = journal::Fact::Configuration(vec!["web".to_owned()]);
            incidents.follow(&[Entry { at: second * 1000, fact }]);
        }
        assert_eq!(incidents.facts.entries().len(), 10);
    }
}

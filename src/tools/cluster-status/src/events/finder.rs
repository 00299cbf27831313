//! Finds the events in the changes of the CIB.
//!
//! Daemons write the same facts again and again, for example the whole history after each election. An event is therefore a
//! difference from what is known, not an element of a patchset.

use super::{Event, new_event};
use core_agents::{ExecStatus, ocf};
use core_messages::controller::TransitionKey;
use core_status::split_operation_key;
use core_values::{is_controller_online, is_member, is_true};
use core_xml::{Document, NodeId as Element};
use serde_json::json;
use std::{
    collections::{BTreeMap, HashSet},
    hash::{BuildHasher, RandomState},
};

/// Number of results after which those are forgotten that the CIB no longer has.
const RESULTS_MAX: usize = 1_000_000;

/// What is known about a node.
#[derive(Debug, Default)]
struct Node {
    /// `joining`, `online`, `stopped` or `lost`; `None` while it has not been seen active.
    state: Option<&'static str>,
    attributes: BTreeMap<String, String>,
    /// Whether it has asked to shut down since it joined.
    is_leaving: bool,
    /// Whether its history was seen. Until then, a whole history is about the past.
    has_history: bool,
}

/// What is known about a cluster.
#[derive(Debug, Default)]
pub(crate) struct Finder {
    dc: Option<String>,
    has_quorum: Option<bool>,
    nodes: BTreeMap<String, Node>,
    /// The hashes of the known results and transitions.
    seen: HashSet<u64>,
    hasher: RandomState,
}

/// Returns the states of all nodes.
fn node_states(cib: &Document) -> impl Iterator<Item = Element> {
    let states = cib.child(cib.root(), Some("status")).into_iter().flat_map(|section| cib.elements(section));
    states.filter(|state| cib.is_named(*state, "node_state"))
}

/// Returns the `uname` of the node with this id, or the id itself if the CIB has none.
fn node_name<'a>(cib: &'a Document, id: &'a str) -> &'a str {
    cib.with_id(id).iter().find_map(|element| cib.attribute(*element, "uname")).unwrap_or(id)
}

impl Finder {
    /// Creates a finder that knows everything in a CIB.
    pub(crate) fn knowing(cib: &Document) -> Finder {
        let mut finder = Finder::default();
        let mut known = Vec::new();
        finder.compare_states(cib, &mut known);
        for state in node_states(cib) {
            for element in cib.walk(state).nodes().filter(|element| cib.is_named(*element, "lrm_rsc_op")) {
                finder.add_result(cib, element, cib, &mut known);
            }
        }
        finder.note_histories(cib);
        finder
    }

    /// Returns the events in a patchset. `cib` is the CIB afterwards.
    pub(crate) fn events_in(&mut self, patchset: &Document, cib: &Document) -> Vec<Event> {
        let mut events = Vec::new();
        self.compare_states(cib, &mut events);
        for change in patchset.elements(patchset.root()) {
            let path = patchset.attribute(change, "path").unwrap_or_default();
            let holder = path.split("node_state[@id='").nth(1).and_then(|rest| rest.split('\'').next());
            let has_history =
                holder.and_then(|id| self.nodes.get(node_name(cib, id))).is_some_and(|node| node.has_history);
            let is_current = has_history || path.contains("/lrm_resources");
            let mut past = Vec::new();
            for element in patchset.walk(change).nodes().filter(|element| patchset.is_named(*element, "lrm_rsc_op")) {
                self.add_result(patchset, element, cib, if is_current { &mut events } else { &mut past });
            }
        }
        self.note_histories(cib);
        if self.seen.len() > RESULTS_MAX {
            *self = Finder::knowing(cib);
        }
        events
    }

    fn note_histories(&mut self, cib: &Document) {
        let names = node_states(cib).filter(|state| cib.child(*state, Some("lrm")).is_some());
        for name in names.filter_map(|state| cib.attribute(state, "uname")) {
            self.nodes.entry(name.to_owned()).or_default().has_history = true;
        }
    }

    /// Adds the changes of the DC, the quorum, the membership and the transient attributes.
    fn compare_states(&mut self, cib: &Document, events: &mut Vec<Event>) {
        for state in node_states(cib) {
            let Some(name) = cib.attribute(state, "uname") else { continue };
            let node = self.nodes.entry(name.to_owned()).or_default();
            node.compare_attributes(name, cib, state, events);
            // the results of its connection say more about a remote node, in all releases
            if !cib.attribute(state, "remote_node").is_some_and(is_true) {
                events.extend(node.enter(name, node.membership(cib, state)));
            }
        }
        let dc = cib.attribute(cib.root(), "dc-uuid").filter(|id| !id.is_empty()).map(|id| node_name(cib, id));
        if self.dc.as_deref() != dc {
            self.dc = dc.map(str::to_owned);
            events.push(new_event("dc", json!({ "node": dc })));
        }
        let has_quorum = cib.attribute(cib.root(), "have-quorum").map(is_true);
        if has_quorum.is_some() && std::mem::replace(&mut self.has_quorum, has_quorum) != has_quorum {
            events.push(new_event("quorum", json!({ "quorate": has_quorum })));
        }
    }

    /// Adds the events for an `lrm_rsc_op` in `document` that is not known yet: its transition if that is new, too, the action,
    /// and what it means for a remote node.
    fn add_result(&mut self, document: &Document, element: Element, cib: &Document, events: &mut Vec<Event>) {
        let field = |name| document.attribute(element, name);
        let Some((resource, task, interval)) = field("operation_key").and_then(split_operation_key) else { return };
        let status = ExecStatus::of(document.integer(element, "op-status").unwrap_or(0));
        let has_ended = status != ExecStatus::Pending;
        let names = ["operation_key", "on_node", "transition-key", "op-status", "rc-code", "call-id"];
        // a recurring operation keeps its call id
        let time = field("last-rc-change").filter(|_| has_ended && interval > 0);
        if !self.seen.insert(self.hasher.hash_one((names.map(field), time))) {
            return;
        }
        if let Some(TransitionKey { transition, controller, .. }) =
            field("transition-key").and_then(TransitionKey::parse)
            && transition >= 0
            && self.seen.insert(self.hasher.hash_one((transition, &controller)))
        {
            events.push(new_event("transition", json!({ "transition": transition, "controller": controller })));
        }
        let code = document.integer(element, "rc-code").unwrap_or(-1);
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
        let is_connection = |own: &Element| {
            cib.attribute(*own, "type") == Some("remote") && cib.attribute(*own, "provider") == Some("pacemaker")
        };
        if has_ended && cib.with_id(resource).iter().any(is_connection) {
            let node = self.nodes.entry(resource.to_owned()).or_default();
            let state = match (task, code, node.state) {
                ("start" | "migrate_from" | "monitor", 0, _) => Some("online"),
                ("monitor", _, Some("online")) if interval > 0 => Some("lost"),
                ("stop", 0, Some("online"))
                    if field("on_node").is_some_and(|host| !is_active_elsewhere(cib, resource, host)) =>
                {
                    Some("stopped")
                }
                _ => None,
            };
            events.extend(node.enter(resource, state));
        }
    }
}

/// Returns whether a connection has migrated from `host` to another node, so that its stop there means nothing.
fn is_active_elsewhere(cib: &Document, connection: &str, host: &str) -> bool {
    cib.with_id(&format!("{connection}_last_0")).iter().any(|entry| {
        let field = |name| cib.attribute(*entry, name);
        field("operation") == Some("migrate_from") && field("on_node") != Some(host)
    })
}

impl Node {
    /// Returns the state that a cluster node has entered, if any. An election makes all nodes join again, which is none.
    fn membership(&self, cib: &Document, state: Element) -> Option<&'static str> {
        let field = |name| cib.attribute(state, name);
        let is_in_cluster = field("in_ccm").is_some_and(is_member);
        let was_active = matches!(self.state, Some("joining" | "online"));
        match (is_in_cluster && field("crmd").is_some_and(is_controller_online), was_active) {
            (true, _) if field("join") == Some("member") => Some("online"),
            (true, false) => Some("joining"),
            (false, true) if field("expected") == Some("down") || (self.is_leaving && is_in_cluster) => Some("stopped"),
            (false, true) => Some("lost"),
            _ => None,
        }
    }

    /// Stores a state. Returns its event unless the node had it already.
    fn enter(&mut self, name: &str, state: Option<&'static str>) -> Option<Event> {
        let state = state.filter(|state| self.state != Some(*state))?;
        self.state = Some(state);
        self.is_leaving &= state == "online";
        Some(new_event("membership", json!({ "node": name, "state": state })))
    }

    /// Adds an event for each transient attribute with a new value. Values that start with `lrm://` are left out.
    fn compare_attributes(&mut self, node: &str, cib: &Document, state: Element, events: &mut Vec<Event>) {
        let elements = cib.child(state, Some("transient_attributes")).into_iter().flat_map(|all| cib.walk(all).nodes());
        let pairs: BTreeMap<&str, &str> =
            elements.filter_map(|pair| cib.attribute(pair, "name").zip(cib.attribute(pair, "value"))).collect();
        self.attributes.retain(|name, value| pairs.get(name.as_str()) == Some(&value.as_str()));
        for (name, value) in pairs {
            if self.attributes.contains_key(name) {
                continue;
            }
            self.attributes.insert(name.to_owned(), value.to_owned());
            if name == "shutdown" {
                self.is_leaving = value != "0";
            }
            let value = Some(value).filter(|value| !value.starts_with("lrm://"));
            events.push(new_event("attribute", json!({ "node": node, "name": name, "value": value })));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{events::describe, report::tests::CIB};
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
            self.0.events_in(&parse("<diff/>"), &parse(&self.1)).iter().map(describe).collect()
        }

        /// Creates elements at a path below the state of a node, and returns the events as sentences.
        fn create(&mut self, node: u32, path: &str, content: &str) -> Vec<String> {
            let patchset = format!(
                "<diff><change operation='create' path=\"/cib/status/node_state[@id='{node}']{path}\">{content}</change></diff>"
            );
            self.0.events_in(&parse(&patchset), &parse(&self.1)).iter().map(describe).collect()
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
}

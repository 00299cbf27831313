//! What a change of the CIB means for the transition: results of its actions, or a reason for another transition.

use core_cib_model::{
    patchset::{Change, ChangeKind, NodePart, Place, StatusChange},
    status::{
        NodeState, ResourceHistory,
        names::{DEBUG_ORIGIN, IN_CCM},
    },
};
use core_messages::{
    attributes::{FAIL_COUNT, LAST_FAILURE},
    cib::UPDATE_RESULT,
};
use core_xml::{Document, Element};

/// Reasons for a new transition.
const TICKETS: &str = "Ticket attribute change";
pub(crate) const ATTRIBUTES: &str = "Transient attribute change";
pub(crate) const HISTORY_REMOVAL: &str = "Resource state removal";
pub(crate) const REMOTE_UP: &str = "Pacemaker Remote node integrated";

/// The `crm-debug-origin` of the change in which a connection's host records a remote node as up. The DC later writes the same
/// state with another origin, so only the first change aborts a transition.
pub(crate) const ARRIVAL_ORIGIN: &str = "remote_node_up";

/// A part of a change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Finding {
    /// Something that a transition does not expect.
    Event(&'static str),
    /// The transient attribute with this name was set.
    Attribute(String),
    /// A fail count or its time was deleted: the id of the node.
    FailureCleared(String),
    /// The result of an operation: the element, and the id of its node.
    Result(Element, String),
    /// Results of many operations, because a node has joined or a user has cleaned up. They only count if actions are in flight.
    Results(Vec<(Element, String)>),
    /// An entry of a node's history was deleted: the id of the node, and that of the entry.
    Deleted(String, String),
    /// A part of a node's state was deleted: the id of the node, and the reason for a new transition if it was not expected.
    StateDeleted(String, &'static str),
}

/// A finding, with the element of the patchset that it comes from.
#[derive(Clone, Debug)]
pub(crate) struct Found {
    pub(crate) finding: Finding,
    pub(crate) change: Element,
}

impl Found {
    /// Returns the `lrm_rsc_op` elements in this finding, each with the id of its node.
    pub(crate) fn results(&self) -> Vec<(Element, &str)> {
        match &self.finding {
            Finding::Result(entry, node) => vec![(*entry, node)],
            Finding::Results(results) => results.iter().map(|(entry, node)| (*entry, node.as_str())).collect(),
            _ => Vec::new(),
        }
    }

    /// Returns the id of the node and the resource if a fail count was deleted.
    pub(crate) fn cleared_failure<'a>(&'a self, notification: &'a Document) -> Option<(&'a str, &'a str)> {
        let Finding::FailureCleared(node) = &self.finding else { return None };
        let change = Change::of(notification, self.change)?;
        let NodePart::AttributeSet { pair: Some(id), .. } = change.place().part()? else { return None };

        // as in `status-1-fail-count-web.start_0`
        let (resource, _operation) = id.split_once(FAIL_COUNT)?.1.rsplit_once('.')?;
        Some((node, resource))
    }

    /// Returns the id of the node, the resource and the new `lrm_rsc_op` if nothing but the digests of that entry have changed.
    pub(crate) fn patched_digests<'a>(&'a self, notification: &'a Document) -> Option<(&'a str, &'a str, Element)> {
        let Finding::Result(entry, node) = &self.finding else { return None };
        let change = Change::of(notification, self.change).filter(|change| change.kind == ChangeKind::Modify)?;
        let NodePart::Resource { id: Some(resource), .. } = change.place().part()? else { return None };
        change.attributes().all(|(name, _)| name.ends_with("-digest")).then_some((node, resource, *entry))
    }
}

/// Returns what the patchset in a CIB notification means for the transition. Of equal findings in a row, only the first is listed.
pub(crate) fn findings(notification: &Document) -> Vec<Found> {
    let root = notification.root();
    let diff = notification.child(root, Some(UPDATE_RESULT)).and_then(|holder| notification.child(holder, None));
    let Some(diff) = diff else { return Vec::new() };
    let located = |findings: Vec<Finding>, change| findings.into_iter().map(move |finding| Found { finding, change });
    if notification.attribute(diff, "format") != Some("2") {
        return located(findings_in_v1_patchset(notification, diff), diff).collect();
    }

    let changes = Change::all_in(notification, diff);
    let mut found: Vec<Found> =
        changes.flat_map(|change| located(findings_in_change(notification, change), change.element())).collect();
    found.dedup_by(|later, earlier| later.finding == earlier.finding);
    found
}

/// Returns the findings in one change of a patchset.
fn findings_in_change(notification: &Document, change: Change<'_>) -> Vec<Finding> {
    // Only among resources does the order matter.
    if change.kind == ChangeKind::Move && !change.path.starts_with("/cib/configuration/resources") {
        return Vec::new();
    }

    let result = change.result();
    if change.place() == Place::Configuration || result.is_some_and(|new| notification.is_named(new, "configuration")) {
        return vec![Finding::Event("Configuration change")];
    }

    let cib = result.filter(|new| notification.is_named(*new, "cib"));
    let mut found = Vec::from_iter(cib.and_then(|cib| finding_for_configuration(notification, cib)));
    if is_remote_arrival(notification, change) {
        found.push(Finding::Event(REMOTE_UP));
    }
    for change in StatusChange::decode(change) {
        add_findings(change, &mut found);
    }
    found
}

/// Returns whether a change records a new connection to a remote node, which must be probed before anything starts there.
///
/// Its controller also sends a message, but the result of the connection's start can overtake that. It cannot overtake this change.
fn is_remote_arrival(notification: &Document, change: Change<'_>) -> bool {
    let state = change.result().and_then(|result| NodeState::of(notification, result));
    let is_up = state.is_some_and(|state| state.text(DEBUG_ORIGIN) == Some(ARRIVAL_ORIGIN));
    is_up && (change.kind == ChangeKind::Create || change.modifies_any(&[IN_CCM]))
}

/// Returns the finding for a `cib` element in a patchset that brings a configuration with it.
fn finding_for_configuration(document: &Document, cib: Element) -> Option<Finding> {
    document.child(cib, Some("configuration")).map(|_| Finding::Event("Non-status-only change"))
}

/// Adds what a change of the status means for the transition to `found`.
fn add_findings(change: StatusChange<'_>, found: &mut Vec<Finding>) {
    let id_of = |node: Option<&str>| node.unwrap_or_default().to_owned();
    match change {
        StatusChange::Tickets => found.push(Finding::Event(TICKETS)),
        StatusChange::Attribute(name) => found.push(Finding::Attribute(name.to_owned())),
        StatusChange::Attributes => found.push(Finding::Event(ATTRIBUTES)),
        StatusChange::Resources { node, histories } => found.push(finding_for_resources(&histories, &id_of(node))),
        StatusChange::Resource { node, history } => {
            found.extend(history.entries().map(|entry| Finding::Result(entry.element(), id_of(node))));
            if history.shutdown_lock() == Some(0) {
                found.push(Finding::Event("Shutdown lock cleared"));
            }
        }
        StatusChange::Entry { node, entry } => found.push(Finding::Result(entry.element(), id_of(node))),
        StatusChange::Removal(place) => found.push(finding_for_deletion(place)),
    }
}

/// Returns the finding for a deleted part of the status.
fn finding_for_deletion(place: Place<'_>) -> Finding {
    let Place::Node { id: Some(node), part } = place else { return Finding::Event("Node state removal") };
    let node = node.to_owned();
    match part {
        NodePart::AttributeSet { pair: Some(id), .. } if id.contains(FAIL_COUNT) || id.contains(LAST_FAILURE) => {
            Finding::FailureCleared(node)
        }
        NodePart::Attributes | NodePart::AttributeSet { .. } => Finding::StateDeleted(node, ATTRIBUTES),
        NodePart::Resource { entry: Some(entry), .. } => Finding::Deleted(node, entry.to_owned()),
        // also if the node is expected to go down: it may still be there, and the resource is no longer monitored
        NodePart::Resource { entry: None, .. } => Finding::Event(HISTORY_REMOVAL),
        NodePart::History | NodePart::Resources => Finding::StateDeleted(node, HISTORY_REMOVAL),
        NodePart::State | NodePart::Other => Finding::StateDeleted(node, "Node state removal"),
    }
}

/// Returns the results in a node's list of resources: [`Finding::Result`] for a single entry of a single resource,
/// else [`Finding::Results`].
fn finding_for_resources(histories: &[ResourceHistory<'_>], node: &str) -> Finding {
    let entries = histories.iter().flat_map(|history| history.entries());
    let mut results: Vec<(Element, String)> = entries.map(|entry| (entry.element(), node.to_owned())).collect();
    if histories.len() == 1 && results.len() == 1 {
        let (entry, node) = results.remove(0);
        return Finding::Result(entry, node);
    }
    Finding::Results(results)
}

/// Returns the findings in a difference of the old format, which managers send for CIBs of old versions. Its elements are nested as
/// in a CIB.
fn findings_in_v1_patchset(document: &Document, diff: Element) -> Vec<Finding> {
    let Some(cib) = document.child(diff, Some("diff-added")).and_then(|added| document.child(added, Some("cib")))
    else {
        return vec![Finding::Event("Non-status change")];
    };
    // its removals do not say what is gone
    let has_removals = document.child(diff, Some("diff-removed")).is_some_and(|removed| {
        document.walk(removed).nodes().any(|node| document.attribute(node, "__crm_diff_marker__").is_some())
    });
    let mut found = Vec::from_iter(has_removals.then_some(Finding::Event("Resource op removal")));
    found.extend(finding_for_configuration(document, cib));
    for change in StatusChange::decode_additions(document, cib) {
        add_findings(change, &mut found);
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    fn findings_in(text: &str) -> Vec<Finding> {
        let found = findings(&Document::parse(text, Limits::default()).expect("valid XML"));
        found.into_iter().map(|found| found.finding).collect()
    }

    fn of(changes: &str) -> Vec<Finding> {
        let text = format!("<notify><cib_update_result><diff format='2'>{changes}</diff></cib_update_result></notify>");
        findings_in(&text)
    }

    #[test]
    fn changes_have_results_or_reasons() {
        let entry = "/cib/status/node_state[@id='2']/lrm[@id='2']/lrm_resources/lrm_resource[@id='r']/lrm_rsc_op[@id='r_last_0']";
        let modified = format!(
            "<change operation='modify' path=\"{entry}\"><change-list/><change-result><lrm_rsc_op id='r_last_0'/></change-result></change>"
        );
        assert!(matches!(&of(&modified)[..], [Finding::Result(_, node)] if node == "2"));
        let deleted = format!("<change operation='delete' path=\"{entry}\"/>");
        assert_eq!(of(&deleted), [Finding::Deleted("2".to_owned(), "r_last_0".to_owned())]);
        let state = "<change operation='delete' path=\"/cib/status/node_state[@id='2']/lrm[@id='2']\"/>";
        assert_eq!(of(state), [Finding::StateDeleted("2".to_owned(), "Resource state removal")]);
        let configuration = "<change operation='delete' path='/cib/configuration/resources'/>";
        let both = [Finding::Event("Configuration change"), Finding::Deleted("2".to_owned(), "r_last_0".to_owned())];
        assert_eq!(of(&format!("{configuration}{configuration}{deleted}")), both);
    }

    #[test]
    fn a_remote_node_that_comes_up_is_an_event() {
        let modify = |name: &str, origin: &str| {
            of(&format!(
                "<change operation='modify' path=\"/cib/status/node_state[@id='far']\">\
                 <change-list><change-attr name='{name}' operation='set' value='true'/></change-list>\
                 <change-result><node_state id='far' in_ccm='true' crm-debug-origin='{origin}'/></change-result></change>"
            ))
        };
        assert_eq!(modify("in_ccm", "remote_node_up"), [Finding::Event(REMOTE_UP)]);
        assert_eq!(modify("in_ccm", "peer_update_callback"), []);
        assert_eq!(modify("node_in_maintenance", "remote_node_up"), []);
    }

    #[test]
    fn every_change_that_the_scheduler_reads_is_an_event() {
        let state = "/cib/status/node_state[@id='2']";
        let create =
            |path: &str, element: &str| format!("<change operation='create' path=\"{path}\">{element}</change>");
        let delete = |path: &str| format!("<change operation='delete' path=\"{path}\"/>");
        let of_node = |reason| Finding::StateDeleted("2".to_owned(), reason);
        let resource = format!("{state}/lrm[@id='2']/lrm_resources/lrm_resource[@id='r']");
        for (change, finding) in [
            (delete(&resource), Finding::Event("Resource state removal")),
            (delete(&format!("{state}/lrm[@id='2']/lrm_resources")), of_node("Resource state removal")),
            (delete(&format!("{state}/transient_attributes[@id='2']")), of_node(ATTRIBUTES)),
            (delete(state), of_node("Node state removal")),
            (delete("/cib/status"), Finding::Event("Node state removal")),
            (delete("/cib/status/tickets"), Finding::Event(TICKETS)),
            (create("/cib", "<status><tickets/></status>"), Finding::Event(TICKETS)),
            (create(state, "<transient_attributes id='2'/>"), Finding::Event(ATTRIBUTES)),
            (create("/cib/status", "<node_state><transient_attributes/></node_state>"), Finding::Event(ATTRIBUTES)),
            (create(&resource, "<lrm_resource shutdown-lock='0'/>"), Finding::Event("Shutdown lock cleared")),
            (create("", "<cib><configuration/></cib>"), Finding::Event("Non-status-only change")),
            (
                "<change operation='move' path='/cib/configuration/resources/a'/>".to_owned(),
                Finding::Event("Configuration change"),
            ),
        ] {
            assert_eq!(of(&change), [finding], "{change}");
        }
    }

    #[test]
    fn patchsets_of_the_old_format_have_events_too() {
        let added = |status: &str| format!("<diff-added><cib><status>{status}</status></cib></diff-added>");
        let removed = "<diff-removed><cib><lrm_rsc_op __crm_diff_marker__='removed:top'/></cib></diff-removed>";
        for (diff, reason) in [
            (String::new(), "Non-status change"),
            (added("<tickets/>"), TICKETS),
            (removed.to_owned() + &added(""), "Resource op removal"),
        ] {
            let text = format!("<notify><cib_update_result><diff>{diff}</diff></cib_update_result></notify>");
            assert_eq!(findings_in(&text), [Finding::Event(reason)]);
        }
    }

    #[test]
    fn histories_of_several_resources_belong_together() {
        let resource = |id: &str| format!("<lrm_resource id='{id}'><lrm_rsc_op id='{id}_last_0'/></lrm_resource>");
        let history = |resources: &str| {
            format!(
                "<change operation='create' path='/cib/status'><node_state id='3'><lrm id='3'><lrm_resources>{resources}\
                 </lrm_resources></lrm></node_state></change>"
            )
        };
        assert!(matches!(&of(&history(&resource("a")))[..], [Finding::Result(_, node)] if node == "3"));
        let two = resource("a") + &resource("b");
        assert!(matches!(&of(&history(&two))[..], [Finding::Results(results)] if results.len() == 2));
    }
}

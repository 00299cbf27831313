//! What a change of the CIB means for the transition: results of its actions, or a reason for another transition.

use core_messages::{
    attributes::{FAIL_COUNT, LAST_FAILURE},
    cib::UPDATE_RESULT,
};
use core_xml::{Document, Element, Kind};

/// Reasons for a new transition.
const TICKETS: &str = "Ticket attribute change";
pub(crate) const ATTRIBUTES: &str = "Transient attribute change";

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

    /// Returns the id of the node, the resource and the new `lrm_rsc_op` if nothing but the digests of that entry have changed.
    pub(crate) fn patched_digests<'a>(&'a self, notification: &'a Document) -> Option<(&'a str, &'a str, Element)> {
        let Finding::Result(entry, node) = &self.finding else { return None };
        let resource = id_in(notification.attribute(self.change, "path")?, "lrm_resource")?;
        let list = notification.child(self.change, Some("change-list"))?;
        let is_digest = |changed| notification.attribute(changed, "name").is_some_and(|name| name.ends_with("-digest"));
        notification.elements(list).all(is_digest).then_some((node, resource, *entry))
    }
}

/// Returns the value of an element's id in a path, such as `node_state[@id='1']`.
fn id_in<'a>(path: &'a str, element: &str) -> Option<&'a str> {
    let (_, rest) = path.split_once(&format!("/{element}[@id='"))?;
    rest.split_once('\'').map(|(id, _)| id)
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

    let changes = notification.elements(diff).filter(|change| notification.name(*change) == Some("change"));
    let mut found: Vec<Found> =
        changes.flat_map(|change| located(findings_in_change(notification, change), change)).collect();
    found.dedup_by(|later, earlier| later.finding == earlier.finding);
    found
}

/// Returns what a `change` has created, or the element as it is after a modification.
pub(crate) fn changed_element(notification: &Document, change: Element) -> Option<Element> {
    match notification.attribute(change, "operation")? {
        "create" => notification.child(change, None),
        "modify" => notification.child(notification.child(change, Some("change-result"))?, None),
        _ => None,
    }
}

/// Returns the findings in one `change` of a patchset.
fn findings_in_change(notification: &Document, change: Element) -> Vec<Finding> {
    let attribute = |name| notification.attribute(change, name).unwrap_or_default();
    let (operation, path) = (attribute("operation"), attribute("path"));
    let result = changed_element(notification, change);
    let is_comment = result.is_some_and(|result| matches!(notification.kind(result), Kind::Comment(_)));
    if is_comment || (operation == "move" && !path.contains("/cib/configuration/resources")) {
        return Vec::new();
    }

    let name = result.and_then(|result| notification.name(result)).unwrap_or_default();
    let finding = if path.starts_with("/cib/configuration") || name == "configuration" {
        Finding::Event("Configuration change")
    } else if path.contains("/tickets") || name == "tickets" {
        Finding::Event(TICKETS)
    } else if operation == "delete" {
        finding_for_deletion(path)
    } else if path.contains("/transient_attributes") || name == "transient_attributes" {
        let pair = result.filter(|_| name == "nvpair" && path.contains("/instance_attributes"));
        let name = pair.and_then(|pair| notification.attribute(pair, "name"));
        name.map_or(Finding::Event(ATTRIBUTES), |name| Finding::Attribute(name.to_owned()))
    } else {
        let mut found = Vec::new();
        if let Some(result) = result {
            collect_findings(notification, result, name, path, &mut found);
        }
        return found;
    };
    vec![finding]
}

/// Returns the finding for the deleted part of the status at `path`.
fn finding_for_deletion(path: &str) -> Finding {
    let Some(node) = id_in(path, "node_state").map(str::to_owned) else { return Finding::Event("Node state removal") };
    if id_in(path, "nvpair").is_some_and(|id| id.contains(FAIL_COUNT) || id.contains(LAST_FAILURE)) {
        return Finding::FailureCleared(node);
    }
    match id_in(path, "lrm_rsc_op") {
        Some(entry) => Finding::Deleted(node, entry.to_owned()),
        // also if the node is expected to go down: it may still be there, and the resource is no longer monitored
        None if path.contains("/lrm_resource[") => Finding::Event("Resource state removal"),
        None if path.contains("/lrm") => Finding::StateDeleted(node, "Resource state removal"),
        None if path.contains("/transient_attributes") => Finding::StateDeleted(node, ATTRIBUTES),
        None => Finding::StateDeleted(node, "Node state removal"),
    }
}

/// Adds the findings in a new or changed element to `found`. `name` is the element's name, and `path` that of its
/// change.
fn collect_findings(document: &Document, node: Element, name: &str, path: &str, found: &mut Vec<Finding>) {
    let of_path = || id_in(path, "node_state").unwrap_or_default().to_owned();
    let entries = |resource: Element, node: &str| -> Vec<(Element, String)> {
        document.elements(resource).map(|entry| (entry, node.to_owned())).collect()
    };
    match name {
        "cib" => {
            if document.child(node, Some("configuration")).is_some() {
                found.push(Finding::Event("Non-status-only change"));
            }
            if let Some(status) = document.child(node, Some("status")) {
                collect_findings(document, status, "status", path, found);
            }
        }
        "status" => {
            for child in document.elements(node) {
                collect_findings(document, child, document.name(child).unwrap_or_default(), path, found);
            }
        }
        "tickets" => found.push(Finding::Event(TICKETS)),
        "node_state" => {
            if document.child(node, Some("transient_attributes")).is_some() {
                found.push(Finding::Event(ATTRIBUTES));
            }
            let resources =
                document.child(node, Some("lrm")).and_then(|lrm| document.child(lrm, Some("lrm_resources")));
            if let (Some(resources), Some(id)) = (resources, document.id(node)) {
                found.push(finding_for_resources(document, resources, id));
            }
        }
        "lrm" => {
            if let Some(resources) = document.child(node, Some("lrm_resources")) {
                found.push(finding_for_resources(document, resources, document.id(node).unwrap_or_default()));
            }
        }
        "lrm_resources" => found.push(finding_for_resources(document, node, &of_path())),
        "lrm_resource" => {
            let results = entries(node, &of_path());
            found.extend(results.into_iter().map(|(entry, id)| Finding::Result(entry, id)));
            if document.attribute(node, "shutdown-lock") == Some("0") {
                found.push(Finding::Event("Shutdown lock cleared"));
            }
        }
        "lrm_rsc_op" => found.push(Finding::Result(node, of_path())),
        _ => {}
    }
}

/// Returns the results below an `lrm_resources` element: [`Finding::Result`] for a single entry of a single resource,
/// else [`Finding::Results`].
fn finding_for_resources(document: &Document, resources: Element, node: &str) -> Finding {
    let entries = document.elements(resources).flat_map(|resource| document.elements(resource));
    let results: Vec<(Element, String)> = entries.map(|entry| (entry, node.to_owned())).collect();
    match (document.elements(resources).nth(1), results) {
        (None, mut results) if results.len() == 1 => {
            let (entry, node) = results.remove(0);
            Finding::Result(entry, node)
        }
        (_, results) => Finding::Results(results),
    }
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
    collect_findings(document, cib, "cib", "", &mut found);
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

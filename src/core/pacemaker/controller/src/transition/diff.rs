//! What a change of the CIB means for the transition: results of its actions, or a reason for another transition.

use core_messages::cib::UPDATE_RESULT;
use core_xml::{Document, Kind, NodeId};

/// A part of a change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Finding {
    /// Something that a transition does not expect.
    Event(&'static str),
    /// The result of an operation: the element, and the id of its node.
    Result(NodeId, String),
    /// Results of many operations, because a node has joined or a user has cleaned up. They only count if actions are in flight.
    Results(Vec<(NodeId, String)>),
    /// An entry of a node's history was deleted: the id of the node, and that of the entry.
    Deleted(String, String),
    /// A part of a node's state was deleted: the id of the node, and the reason for a new transition if it was not expected.
    StateDeleted(String, &'static str),
}

impl Finding {
    /// Returns the `lrm_rsc_op` elements in this finding, each with the id of its node.
    pub(super) fn results(&self) -> Vec<(NodeId, &str)> {
        match self {
            Finding::Result(entry, node) => vec![(*entry, node)],
            Finding::Results(results) => results.iter().map(|(entry, node)| (*entry, node.as_str())).collect(),
            _ => Vec::new(),
        }
    }
}

/// Returns the value of an element's id in a path, such as `node_state[@id='1']`.
fn id_in<'a>(path: &'a str, element: &str) -> Option<&'a str> {
    let (_, rest) = path.split_once(&format!("/{element}[@id='"))?;
    rest.split_once('\'').map(|(id, _)| id)
}

/// Returns what the patchset in a CIB notification means for the transition. Stops at the first change of the
/// configuration, of tickets or of transient attributes.
pub(super) fn findings(notification: &Document) -> Vec<Finding> {
    let root = notification.root();
    let diff = notification.child(root, Some(UPDATE_RESULT)).and_then(|holder| notification.child(holder, None));
    let Some(diff) = diff else { return Vec::new() };
    if notification.attribute(diff, "format") != Some("2") {
        return findings_in_v1_patchset(notification, diff);
    }
    let mut found = Vec::new();
    for change in notification.elements(diff).filter(|change| notification.name(*change) == Some("change")) {
        let attribute = |name| notification.attribute(change, name).unwrap_or_default();
        let (operation, path) = (attribute("operation"), attribute("path"));
        if operation == "move" && !path.contains("/cib/configuration/resources") {
            continue;
        }
        let result = match operation {
            "create" => notification.child(change, None),
            "modify" => {
                notification.child(change, Some("change-result")).and_then(|result| notification.child(result, None))
            }
            _ => None,
        };
        if result.is_some_and(|result| matches!(notification.kind(result), Kind::Comment(_))) {
            continue;
        }
        let name = result.and_then(|result| notification.name(result)).unwrap_or_default();
        if path.contains("/cib/configuration") || name == "configuration" {
            found.push(Finding::Event("Configuration change"));
            break;
        }
        if path.contains("/tickets") || name == "tickets" {
            found.push(Finding::Event("Ticket attribute change"));
            break;
        }
        let is_deletion = operation == "delete";
        if path.contains("/transient_attributes[") || name == "transient_attributes" {
            const REASON: &str = "Transient attribute change";
            found.push(match id_in(path, "node_state").filter(|_| is_deletion) {
                Some(node) => Finding::StateDeleted(node.to_owned(), REASON),
                None => Finding::Event(REASON),
            });
            break;
        }
        match (is_deletion, result) {
            (true, _) => found.extend(finding_for_deletion(path)),
            (false, Some(result)) => collect_findings(notification, result, name, path, &mut found),
            (false, None) => {}
        }
    }
    found
}

/// Returns the finding for a deleted history entry, history or `node_state` at `path`; `None` for other elements.
fn finding_for_deletion(path: &str) -> Option<Finding> {
    let node = id_in(path, "node_state")?.to_owned();
    if let Some(entry) = id_in(path, "lrm_rsc_op") {
        Some(Finding::Deleted(node, entry.to_owned()))
    } else if path.contains("/lrm[") && !path.contains("/lrm_resource[") {
        Some(Finding::StateDeleted(node, "Resource state removal"))
    } else if path.ends_with(&format!("/node_state[@id='{node}']")) {
        Some(Finding::StateDeleted(node, "Node state removal"))
    } else {
        None
    }
}

/// Adds the findings in a new or changed element to `found`. `name` is the element's name, and `path` that of its
/// change.
fn collect_findings(document: &Document, node: NodeId, name: &str, path: &str, found: &mut Vec<Finding>) {
    let of_path = || id_in(path, "node_state").unwrap_or_default().to_owned();
    let entries = |resource: NodeId, node: &str| -> Vec<(NodeId, String)> {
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
            for state in document.elements(node) {
                collect_findings(document, state, "node_state", path, found);
            }
        }
        "node_state" => {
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
fn finding_for_resources(document: &Document, resources: NodeId, node: &str) -> Finding {
    let entries = document.elements(resources).flat_map(|resource| document.elements(resource));
    let results: Vec<(NodeId, String)> = entries.map(|entry| (entry, node.to_owned())).collect();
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
fn findings_in_v1_patchset(document: &Document, diff: NodeId) -> Vec<Finding> {
    let Some(cib) = document.child(diff, Some("diff-added")).and_then(|added| document.child(added, Some("cib")))
    else {
        return vec![Finding::Event("Non-status change")];
    };
    let mut found = Vec::new();
    collect_findings(document, cib, "cib", "", &mut found);
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    fn of(changes: &str) -> Vec<Finding> {
        let text = format!("<notify><cib_update_result><diff format='2'>{changes}</diff></cib_update_result></notify>");
        findings(&Document::parse(&text, Limits::default()).expect("valid XML"))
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
        assert_eq!(of(&format!("{configuration}{deleted}")), [Finding::Event("Configuration change")]);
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

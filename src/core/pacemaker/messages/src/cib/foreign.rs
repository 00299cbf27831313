//! What daemons infer from patches since 2.1.7, when the CIB manager stopped to report replacements.

use super::{CLIENT_NAME, OPERATION, Operation, UPDATE_RESULT};
use core_xml::{Document, Element};

/// The client name of `cibadmin --update-status`, whose user vouches for the change. Upstream trusts it since 3.0.3, and has no tool
/// that uses it before.
pub const STATUS_EDITOR: &str = "cibadmin_status";

/// Names of the clients that keep nodes and states consistent: the daemons and some tools (`cib__client_triggers_refresh()`).
const TRUSTED_CLIENTS: [&str; 22] = [
    "attrd",
    "attrd_updater",
    "cib",
    STATUS_EDITOR,
    "crm_attribute",
    "crm_node",
    "crm_resource",
    "crm_ticket",
    "crmd",
    "lrmd",
    "pacemaker-attrd",
    "pacemaker-based",
    "pacemaker-controld",
    "pacemaker-execd",
    "pacemaker-fenced",
    "pacemaker-remoted",
    "pacemaker-schedulerd",
    "pacemakerd",
    "pengine",
    "stonith-ng",
    "stonithd",
    "tengine",
];

/// The path of a section's parent, and its name.
type Section = (&'static str, &'static str);

const NODES: Section = ("/cib/configuration", "nodes");
const STATUS: Section = ("/cib", "status");

/// Returns whether a notification reports a patch that may have removed what daemons wrote about nodes. That is a change of `nodes`
/// or `status` by an unknown client, or by any replacement, which includes a CIB from another node.
#[must_use]
pub fn may_have_lost_states(notification: &Document) -> bool {
    let attribute = |name| notification.attribute(notification.root(), name);
    let is_trusted = attribute(CLIENT_NAME).is_some_and(|name| TRUSTED_CLIENTS.contains(&name));
    if is_trusted && !is_replacement(notification) {
        return false;
    }
    changes(notification, NODES) || changes_status(notification)
}

/// Returns whether a notification reports a patch that changes the status.
#[must_use]
pub fn changes_status(notification: &Document) -> bool {
    changes(notification, STATUS)
}

/// Returns whether a change in a notification's patch is within a section, or creates it.
fn changes(notification: &Document, (parent, name): Section) -> bool {
    let is_within = |change: Element| {
        let path = notification.attribute(change, "path").unwrap_or_default();
        let is_creation = notification.attribute(change, "operation") == Some("create");
        let created = notification.child(change, None).filter(|_| is_creation).and_then(|new| notification.name(new));
        match path.strip_prefix(parent) {
            Some("") => created == Some(name),
            Some(rest) => rest.split('/').nth(1) == Some(name),
            None => false,
        }
    };
    let holder = notification.child(notification.root(), Some(UPDATE_RESULT));
    let patch = holder.and_then(|holder| notification.child(holder, None));
    patch.is_some_and(|patch| notification.elements(patch).any(is_within))
}

/// Returns whether a notification reports the replacement of the CIB or of a section.
#[must_use]
pub fn is_replacement(notification: &Document) -> bool {
    notification.attribute(notification.root(), OPERATION).and_then(Operation::named) == Some(Operation::Replace)
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    #[test]
    fn only_unknown_clients_and_replacements_lose_states() {
        let deleted = "<change operation='delete' path='/cib/status/node_state'/>";
        let created = |name| format!("<change operation='create' path='/cib/configuration'><{name}/></change>");
        for (client, operation, change, expected) in [
            ("cibadmin", "cib_delete", deleted, true),
            ("crm_node", "cib_delete", deleted, false),
            ("cibadmin_status", "cib_apply_diff", deleted, false),
            ("pacemaker-controld", "cib_commit_transact", deleted, false),
            ("pacemaker-controld", "cib_replace", deleted, true),
            ("cibadmin", "cib_replace", "<change operation='modify' path='/cib'/>", false),
            ("cibadmin", "cib_create", &created("nodes"), true),
            ("cibadmin", "cib_create", &created("alerts"), false),
        ] {
            let text = format!(
                "<notify cib_clientname='{client}' cib_op='{operation}'>\
                 <cib_update_result><diff format='2'>{change}</diff></cib_update_result></notify>"
            );
            let notification = Document::parse(&text, Limits::default()).unwrap();
            assert_eq!(may_have_lost_states(&notification), expected, "{text}");
            assert_eq!(changes_status(&notification), change == deleted, "{text}");
        }
    }
}

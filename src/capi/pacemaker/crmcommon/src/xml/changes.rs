//! Tracks the changes of documents, and checks them against access rules.

use capi_ffi::pacemaker::entry;
use capi_ffi::{Out, Text};
use core_cib::{Access, Cib};
use core_xml::{AttributeOrder, Document};
use sys_xml::live::{Changes, Node, Tracking};

/// Reads a user's rules from a node's document. The user has none unless that has exactly one `<acls>`.
fn access(source: Option<Node>, user: &str) -> Access {
    let only_acls = || {
        let mut all = source?.root()?.walk().filter(|node| node.is_element() && node.is_named(c"acls"));
        let first = all.next()?;
        if all.next().is_some() { None } else { first.read() }
    };

    let acls = if Access::is_needed_by(user) { only_acls() } else { None };
    Access::of(&acls.unwrap_or_else(|| Document::new("cib")), user, &|group| sys_os::is_listed_in_group(user, group))
}

/// Starts to track the changes of a node's document, and optionally to check them against a user's rules.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_track_changes(node: Option<Node>, user: Text, rules: Option<Node>, is_checked: bool) {
    let Some(tracking) = node.map(Node::track) else { return };
    if is_checked {
        tracking.enforce(&access(rules.or(node), &user.decoded().unwrap_or_default()));
    }
}

/// Forgets the tracked changes, and ends tracking.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_accept_changes(node: Option<Node>) {
    if let Some(node) = node {
        node.accept_changes();
    }
}

/// Returns whether changes are tracked.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_tracking_changes(node: Option<Node>) -> bool {
    node.and_then(Node::tracking).is_some()
}

/// Returns whether a document is new or has tracked changes.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_document_dirty(node: Option<Node>) -> bool {
    match node.map(Node::changes) {
        Some(Changes::New) => true,
        Some(Changes::Tracked(tracking)) => tracking.is_dirty(),
        Some(Changes::Accepted) | None => false,
    }
}

/// Returns whether a document's changes are checked.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_acl_enabled(node: Option<Node>) -> bool {
    node.and_then(Node::tracking).is_some_and(Tracking::is_checked)
}

/// Returns whether a change was refused.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_acl_denied(node: Option<Node>) -> bool {
    node.and_then(Node::tracking).is_some_and(Tracking::is_denied)
}

/// Tracks the differences from an older element, and undoes the forbidden ones.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_calculate_changes(old: Option<Node>, new: Option<Node>) {
    if let Some((old, new)) = old.zip(new) {
        // SAFETY: upstream also frees the new nodes that are forbidden, so the caller does not use them again
        unsafe { new.infer_changes(old, AttributeOrder::Significant) };
    }
}

/// Does the same, but ignores the order of attributes.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_calculate_significant_changes(old: Option<Node>, new: Option<Node>) {
    if let Some((old, new)) = old.zip(new) {
        // SAFETY: as for `xml_calculate_changes()`
        unsafe { new.infer_changes(old, AttributeOrder::Ignored) };
    }
}

/// Returns whether access rules apply to a user.
#[entry(on_panic = true)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_acl_required(user: Text) -> bool {
    user.decoded().is_some_and(|user| Access::is_needed_by(&user))
}

/// Deletes the new nodes that are forbidden, and checks no later changes.
#[entry]
#[unsafe(no_mangle)]
pub(super) unsafe extern "C-unwind" fn xml_acl_disable(node: Option<Node>) {
    if let Some((node, tracking)) = node.zip(node.and_then(Node::tracking)) {
        // SAFETY: as for `xml_calculate_changes()`
        unsafe { tracking.end_checks(node) };
    }
}

/// Copies what a user may read. Returns false if no rules apply to the user.
#[entry(on_panic = true)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_acl_filtered_copy(
    user: Text,
    rules: Option<Node>,
    node: Option<Node>,
    result: Out<Option<Node>>,
) -> bool {
    let Some(result) = result else { return true };
    let result = result.write(None);
    let Some((node, user)) = node.zip(user.decoded().filter(|user| Access::is_needed_by(user))) else { return false };

    let readable = node.read().and_then(|all| Cib::preserving_text(all).readable_by(&access(rules, &user)).ok()?);
    *result = readable.and_then(|readable| Node::from_document(readable.document()));
    true
}

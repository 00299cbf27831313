//! Tracks the changes of documents, and checks them against access rules.
//!
//! Tracking keeps a copy of the document. The changes are found by a comparison when someone asks for them. It therefore sees
//! changes that are made with libxml2's own functions, too, but cannot refuse any.

use super::Text;
use capi_ffi::pacemaker::entry;
use core_cib::{Access, Cib};
use core_xml::{AttributeOrder, Document, Element};
use sys_xml::{
    live::{Baseline, Node},
    node::read_with_nodes,
};

/// What is known about a document's changes. A new document has no state.
enum State {
    /// They were accepted, and are not tracked any more.
    Accepted,
    Tracked(Box<Tracking>),
}

struct Tracking {
    baseline: Baseline,
    /// The user's rules, as long as changes are checked.
    access: Option<Access>,
    /// Whether an earlier check has failed.
    is_denied: bool,
}

impl Tracking {
    /// Checks the changes since the baseline. Returns whether they or earlier ones are forbidden.
    fn check(&mut self, root: Node) -> bool {
        if let Some(access) = self.access.as_ref().filter(|_| !self.is_denied) {
            let replay = |document: &mut Document| self.baseline.replay(root, document);
            self.is_denied = !access.allows(self.baseline.document().clone(), replay);
        }
        self.is_denied
    }
}

/// A document's changes.
pub(super) enum Changes {
    /// All of the document is new.
    New,
    /// Changes are not tracked.
    Unknown,
    /// A copy of the document that has them as tracked changes.
    Tracked(Box<Document>),
}

/// Calls a function with the state of a node's document.
fn with_state<T>(node: Node, body: impl FnOnce(Option<&mut State>) -> T) -> T {
    let mut state = node.detach::<State>();
    let result = body(state.as_mut());
    if let Some(state) = state {
        node.attach(state);
    }
    result
}

/// Calls a function with the tracking and the root of a node's document. Returns `None` if its changes are not tracked.
fn with_tracking<T>(node: Option<Node>, body: impl FnOnce(&mut Tracking, Node) -> T) -> Option<T> {
    let root = node?.root()?;
    with_state(root, |state| match state? {
        State::Tracked(tracking) => Some(body(tracking, root)),
        State::Accepted => None,
    })
}

/// Returns the changes of the document with this root.
pub(super) fn changes(root: Node) -> Changes {
    with_state(root, |state| match state {
        None => Changes::New,
        Some(State::Accepted) => Changes::Unknown,
        Some(State::Tracked(tracking)) => {
            let mut document = tracking.baseline.document().clone();
            tracking.baseline.replay(root, &mut document);
            Changes::Tracked(Box::new(document))
        }
    })
}

/// Checks a document's changes for the last time. Returns whether any is forbidden.
pub(super) fn end_checks(node: Option<Node>) -> bool {
    let end = |tracking: &mut Tracking, root| {
        let is_denied = tracking.check(root);
        tracking.access = None;
        is_denied
    };
    with_tracking(node, end).unwrap_or(false)
}

/// Reads a user's rules from a node's document. Without one, the user has none.
fn access(source: Option<Node>, user: &str) -> Access {
    let cib = source.and_then(|source| source.root()?.read()).filter(|_| Access::is_needed_by(user));
    Access::of(&cib.unwrap_or_else(|| Document::new("cib")), user, &|group| sys_os::is_listed_in_group(user, group))
}

/// Reads the document of `root`, and returns it with the copy of one of its elements.
fn read_around(root: Node, element: Node) -> Option<(Document, Element)> {
    if element == root {
        let document = root.read()?;
        let top = document.root();
        return Some((document, top));
    }
    // SAFETY: a living tree
    let read = unsafe { read_with_nodes(root.as_ptr()) }?;
    let (&copy, _) = read.nodes.iter().find(|(_, node)| **node == element.as_ptr())?;
    Some((read.document, copy))
}

/// Makes the differences between two elements the tracked changes of the new one's document. Does nothing unless they have the
/// same name and id.
fn compare(old: Node, new: Node, order: AttributeOrder) -> Option<()> {
    let is_same = old.name() == new.name() && old.value(c"id") == new.value(c"id");
    let (old, root) = (old.read().filter(|_| is_same)?, new.root()?);
    let (mut after, top) = read_around(root, new)?;
    let (access, mut is_denied) = match root.detach::<State>() {
        Some(State::Tracked(tracking)) => (tracking.access, tracking.is_denied),
        _ => (None, false),
    };

    // Access rules and changes below the root need the whole document as it was.
    if access.is_some() || new != root {
        let mut before = after.clone();
        let old_top = before.replace(top, &old, old.root());
        let replace = |document: &mut Document| {
            document.replace(old_top, &after, top);
        };
        is_denied |= access.as_ref().is_some_and(|access| !access.allows(before.clone(), replace));
        if new != root {
            before.track();
            replace(&mut before);
            after = before;
        }
    }
    if new == root {
        after.infer_changes(&old, order);
    }
    root.attach(State::Tracked(Box::new(Tracking { baseline: Baseline::new(root, after), access, is_denied })));
    Some(())
}

/// Starts to track the changes of a node's document, and optionally to check them against a user's rules.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_track_changes(node: Option<Node>, user: Text, rules: Option<Node>, is_checked: bool) {
    let Some((root, mut document)) = node.and_then(Node::root).and_then(|root| Some((root, root.read()?))) else {
        return;
    };
    document.track();
    let access = is_checked.then(|| access(rules.or(node), &user.decoded().unwrap_or_default()));
    root.attach(State::Tracked(Box::new(Tracking {
        baseline: Baseline::new(root, document),
        access,
        is_denied: false,
    })));
}

/// Forgets the tracked changes, and ends tracking.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_accept_changes(node: Option<Node>) {
    if let Some(node) = node {
        node.attach(State::Accepted);
    }
}

/// Returns whether changes are tracked.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_tracking_changes(node: Option<Node>) -> bool {
    with_tracking(node, |_, _| ()).is_some()
}

/// Returns whether a document is new or has tracked changes.
#[entry(on_panic = true)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_document_dirty(node: Option<Node>) -> bool {
    // The result of a comparison stays a change, whatever happens to the tree afterwards.
    if with_tracking(node, |tracking, _| tracking.baseline.document().is_dirty()) == Some(true) {
        return true;
    }
    match node.and_then(Node::root).map(changes) {
        Some(Changes::New) => true,
        Some(Changes::Tracked(document)) => document.is_dirty(),
        Some(Changes::Unknown) | None => false,
    }
}

/// Tracks the differences from an older element.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_calculate_changes(old: Option<Node>, new: Option<Node>) {
    old.zip(new).and_then(|(old, new)| compare(old, new, AttributeOrder::Significant));
}

/// Does the same, but ignores the order of attributes.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_calculate_significant_changes(old: Option<Node>, new: Option<Node>) {
    old.zip(new).and_then(|(old, new)| compare(old, new, AttributeOrder::Ignored));
}

/// Returns whether access rules apply to a user.
#[entry(on_panic = true)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_acl_required(user: Text) -> bool {
    user.decoded().is_some_and(|user| Access::is_needed_by(&user))
}

/// Returns whether a document's changes are checked.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_acl_enabled(node: Option<Node>) -> bool {
    with_tracking(node, |tracking, _| tracking.access.is_some()).unwrap_or(false)
}

/// Checks the changes so far, and no later ones.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_acl_disable(node: Option<Node>) {
    end_checks(node);
}

/// Returns whether a change is forbidden.
#[entry(on_panic = true)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_acl_denied(node: Option<Node>) -> bool {
    with_tracking(node, Tracking::check).unwrap_or(false)
}

/// Copies what a user may read. Returns false if no rules apply to the user.
#[entry(on_panic = true)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_acl_filtered_copy(
    user: Text,
    rules: Option<Node>,
    node: Option<Node>,
    result: Option<&mut Option<Node>>,
) -> bool {
    let Some(result) = result else { return true };
    *result = None;
    let Some((node, user)) = node.zip(user.decoded().filter(|user| Access::is_needed_by(user))) else { return false };
    let readable = node.read().and_then(|all| Cib::preserving_text(all).readable_by(&access(rules, &user)).ok()?);
    *result = readable.and_then(|readable| Node::from_document(readable.document()));
    true
}

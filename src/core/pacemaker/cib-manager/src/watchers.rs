//! Notifies watchers: subscribers to whom access rules apply. Upstream sends them every change whole.
//!
//! A watcher's copy of the CIB has only what it may read. So it gets the patchset between what it could read before a change and
//! what it can read afterwards, which also follows changes of the rules. It does not learn of refused changes.

use super::{Client, Manager, System, context::RequestContext, messages};
use core_cib::{Access, Cib, Sight};
use core_xml::{AttributeOrder, Document, Escapes, patched_digest};
use messages::Notification;
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
};

/// Whether watchers are in groups, by user and group. The answer can come from a directory server, which must not delay each change.
/// It holds until a restricted user subscribes.
#[derive(Clone, Debug, Default)]
pub(super) struct KnownGroups(RefCell<BTreeMap<[String; 2], bool>>);

/// What watchers could read before a change.
#[derive(Default)]
pub(super) struct Earlier {
    /// By user. It is empty if access rules were off.
    readers: BTreeMap<String, Reader>,
    /// A copy of the CIB, unless all could read everything.
    cib: Option<Cib>,
}

/// A user's rules, and their effect on the CIB at one time.
struct Reader {
    access: Access,
    sight: Sight,
    reads_all: bool,
}

/// Returns the user of a subscription, if access rules can apply to that user.
pub(super) fn restricted_user(subscription: &Document) -> Option<String> {
    let user = subscription.attribute(subscription.root(), messages::USER)?;
    Access::is_needed_by(user).then(|| user.to_owned())
}

impl Manager {
    /// Returns the restricted users who have subscribed to changes.
    fn watching_users(&self) -> BTreeSet<String> {
        let subscribers = self.clients.values().filter(|client| client.notifications.contains(&Notification::Diff));
        subscribers.filter_map(|client| client.restricted_user.clone()).collect()
    }

    /// Evaluates a user's rules on the current CIB. `None` if none apply.
    fn reader(&self, user: &str, system: System<'_>) -> Option<Reader> {
        let is_in_group = |group: &str| {
            let mut known = self.watcher_groups.0.borrow_mut();
            *known.entry([user, group].map(str::to_owned)).or_insert_with(|| system.host.is_in_group(user, group))
        };
        let (access, cib) = (self.access_of(user, &is_in_group)?, self.cib.document());
        let sight = access.sight(cib);
        Some(Reader { reads_all: sight.covers(cib, cib.root()), access, sight })
    }

    /// Returns what [`Manager::notify_watchers`] must know about the time before a change.
    pub(super) fn note_sights(&self, system: System<'_>) -> Earlier {
        let mut earlier = Earlier::default();
        for user in self.watching_users() {
            if let Some(reader) = self.reader(&user, system) {
                earlier.readers.insert(user, reader);
            }
        }
        if earlier.readers.values().any(|reader| !reader.reads_all) {
            earlier.cib = Some(self.cib.clone());
        }
        earlier
    }

    /// Sends each watcher its part of a change. Call it before [`Manager::notify`], which serves former watchers, too.
    pub(super) fn notify_watchers(&mut self, context: &RequestContext<'_>, earlier: &Earlier, diff: &Document) {
        for user in self.watching_users() {
            let before = earlier.readers.get(&user);
            let has_read_all = before.is_none_or(|reader| reader.reads_all);
            let patch = match self.reader(&user, context.system) {
                None if has_read_all => None,
                Some(after) if has_read_all && after.reads_all => Some(diff.clone()),
                Some(after) => match before.zip(earlier.cib.as_ref()) {
                    Some((before, old)) => readable_patch((before, old), (&after, &self.cib), diff),
                    None => Some(failing_patch(diff)),
                },
                None => Some(failing_patch(diff)),
            };

            let Some(patch) = patch else { continue };
            let message = messages::change(&version_of(self.cib.document()), context.request, 0, None, &patch);
            let is_meant = |client: &Client| {
                client.notifications.contains(&Notification::Diff) && client.restricted_user.as_ref() == Some(&user)
            };
            self.notify_those(is_meant, &message);
        }
    }

    /// Tells watchers that sections were replaced.
    pub(super) fn notify_watchers_of_replacement(&mut self, sections: u32) {
        if self.options.access_rules {
            let message = messages::replaced(&version_of(self.cib.document()), 0, sections);
            let is_meant = |client: &Client| {
                client.notifications.contains(&Notification::Replace) && client.restricted_user.is_some()
            };
            self.notify_those(is_meant, &message);
        }
    }
}

/// Returns the patchset between the parts of two CIBs that a user may read. `diff` is that between the whole CIBs.
/// Returns `None` if these parts are equal.
fn readable_patch((before, old): (&Reader, &Cib), (after, new): (&Reader, &Cib), diff: &Document) -> Option<Document> {
    // Most changes are in the status, and most watchers may read all of it. That must not cost a comparison of two CIBs.
    let cib = new.document();
    let reads_status = cib.child(cib.root(), Some("status")).is_some_and(|status| after.sight.covers(cib, status));
    if reads_status && before.sight == after.sight && changes_only_status(diff) {
        let mut patch = diff.clone();
        patch.remove_attribute(patch.root(), "digest");
        return Some(patch);
    }

    let readable = |cib: &Cib, reader: &Reader| cib.readable_by(&reader.access).ok().flatten().map(Cib::into_document);
    let (old, mut new) = match (readable(old, before), readable(new, after)) {
        (Some(old), Some(new)) => (old, new),
        (None, None) => return None,
        _ => return Some(failing_patch(diff)),
    };
    new.infer_changes(&old, AttributeOrder::Ignored);
    let changes = new.patchset((&old, old.root()))?.diff;

    // The true versions, because the user's copy may have none. It then asks for the CIB after each change that concerns it.
    let mut patch = empty_patch(diff);
    for change in changes.elements(changes.root()).filter(|change| changes.is_named(*change, "change")) {
        patch.insert_copy(patch.root(), None, &changes, change);
    }
    Some(patch)
}

/// Returns whether a patchset changes nothing but the root's attributes and what is inside the status.
fn changes_only_status(diff: &Document) -> bool {
    let mut changes = diff.elements(diff.root()).filter(|change| diff.is_named(*change, "change"));
    let is_in_status = |change| match (diff.attribute(change, "path"), diff.attribute(change, "operation")) {
        (Some("/cib"), operation) => operation == Some("modify"),
        (path, _) => path.is_some_and(|path| path.starts_with("/cib/status")),
    };
    diff.attribute(diff.root(), "format") == Some("2") && changes.all(is_in_status)
}

/// Returns a patchset with the versions of another one, and without changes.
fn empty_patch(diff: &Document) -> Document {
    let mut patch = Document::new("diff");
    patch.set_attribute(patch.root(), "format", "2");
    if let Some(version) = diff.child(diff.root(), Some("version")) {
        patch.insert_copy(patch.root(), None, diff, version);
    }
    patch
}

/// Returns a patchset whose digest fits no CIB. That is the protocol's only way to make a client ask for the CIB again.
fn failing_patch(diff: &Document) -> Document {
    let mut patch = empty_patch(diff);
    patch.set_attribute(patch.root(), "digest", &patched_digest(&Document::new("none"), Escapes::Standard));
    patch
}

/// Returns a CIB that has nothing but the version of another one.
fn version_of(cib: &Document) -> Document {
    let mut bare = Document::new("cib");
    for name in ["admin_epoch", "epoch", "num_updates"] {
        bare.set_attribute(bare.root(), name, cib.attribute(cib.root(), name).unwrap_or("0"));
    }
    bare
}

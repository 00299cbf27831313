//! Notifications of clients, and how clients distinguish them from replies.

use super::{
    CALL_ID, CLIENT_ID, CLIENT_NAME, NAME, NOTIFY, OBJECT_TYPE, OPERATION, ORIGIN, Operation, RC, TYPE, UPDATE,
    append_wrapped_copy, set_root_attributes,
};
use core_cib_model::patchset::Change;
use core_xml::{Document, Element};

/// Name of the event that a notification is about.
pub const SUBTYPE: &str = "subt";
/// Element with the patchset of a change.
pub const UPDATE_RESULT: &str = "cib_update_result";

/// The kind of a message from the manager.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The reply to a request.
    Reply,
    /// A notification that the client subscribed to.
    Notification,
}

impl Kind {
    /// Returns a message's kind.
    ///
    /// # Errors
    /// The message's type, if it is unknown.
    pub fn of(message: &Document) -> Result<Kind, &str> {
        match message.attribute(message.root(), TYPE) {
            Some(kind) if kind.eq_ignore_ascii_case(NAME) => Ok(Kind::Reply),
            Some(kind) if kind.eq_ignore_ascii_case(NOTIFY) => Ok(Kind::Notification),
            kind => Err(kind.unwrap_or("(null)")),
        }
    }
}

/// The notifications that a client can subscribe to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Notification {
    /// A change is about to be made.
    Pre,
    /// A change was made.
    Post,
    /// A change was confirmed.
    Confirm,
    /// A change, with its patchset.
    Diff,
    /// The replacement of a section.
    Replace,
}

const NOTIFICATIONS: [(Notification, &str); 5] = [
    (Notification::Pre, "cib_pre_notify"),
    (Notification::Post, "cib_post_notify"),
    (Notification::Confirm, "cib_update_confirmation"),
    (Notification::Diff, "cib_diff_notify"),
    (Notification::Replace, "cib_refresh_notify"),
];

impl Notification {
    /// Returns the notification with a name, ignoring case.
    #[must_use]
    pub fn named(name: &str) -> Option<Notification> {
        NOTIFICATIONS.iter().find(|row| row.1.eq_ignore_ascii_case(name)).map(|row| row.0)
    }

    /// Returns the notification's name in messages.
    #[must_use]
    pub fn name(self) -> &'static str {
        NOTIFICATIONS.iter().find(|row| row.0 == self).expect("every notification has a row").1
    }

    /// Creates a notification of this kind with an operation's name and result, but no data. `element` is the name of
    /// its root.
    fn document(self, element: &str, operation: &str, rc: i32) -> Document {
        let mut notify = Document::new(element);
        let rc = rc.to_string();
        let attributes =
            [(TYPE, Some(NOTIFY)), (SUBTYPE, Some(self.name())), (OPERATION, Some(operation)), (RC, Some(&rc))];
        set_root_attributes(&mut notify, &attributes);
        notify
    }
}

/// Adds the attributes of a CIB's root, which contain its version, to a notification.
fn attach_generation(message: &mut Document, name: &str, cib: &Document) {
    let mut generation = Document::new("generation_tuple");
    let root = generation.root();
    for attribute in cib.attributes(cib.root()) {
        generation.set_attribute(root, attribute.name(), attribute.value());
    }
    append_wrapped_copy(message, name, &generation, root);
}

/// Attributes that the notification of a change copies from the request. Pacemaker's controller starts an election after changes
/// of unknown clients (since 2.1.7).
const COPIED_ATTRIBUTES: [&str; 4] = [CLIENT_ID, CLIENT_NAME, CALL_ID, ORIGIN];

/// Creates the notification of a change that a request made, or of a refused one with its error `rc`.
#[must_use]
pub fn change(
    cib: &Document,
    request: &Document,
    rc: i32,
    update: Option<(&Document, Element)>,
    diff: &Document,
) -> Document {
    let of_request = |name| request.attribute(request.root(), name);
    let mut notify = Notification::Diff.document("notify", of_request(OPERATION).unwrap_or_default(), rc);
    set_root_attributes(&mut notify, &COPIED_ATTRIBUTES.map(|name| (name, of_request(name))));
    let subject = update.unwrap_or((diff, diff.root()));
    set_root_attributes(&mut notify, &[(OBJECT_TYPE, Some(subject.0.name(subject.1).unwrap_or_default()))]);
    attach_generation(&mut notify, "cib_generation", cib);
    if let Some((document, node)) = update {
        append_wrapped_copy(&mut notify, UPDATE, document, node);
    }
    append_wrapped_copy(&mut notify, UPDATE_RESULT, diff, diff.root());
    notify
}

/// Returns the patchset in the notification of a change. Returns `None` for other messages and for refused changes.
#[must_use]
pub fn patchset_in(notification: &Document) -> Option<Document> {
    let root = notification.root();
    let holder = notification.child(root, Some(UPDATE_RESULT)).filter(|_| notification.integer(root, RC) == Some(0))?;
    notification.child(holder, None).map(|patchset| notification.extract(patchset))
}

/// Returns the changes in a notification of [`change`]. `None` if it does not list them, as with a replaced CIB or a patchset in
/// the old format.
#[must_use]
pub fn changes_in(notification: &Document) -> Option<Vec<Change<'_>>> {
    let holder = notification.child(notification.root(), Some(UPDATE_RESULT))?;
    let diff = notification.child(holder, None).filter(|diff| notification.attribute(*diff, "format") == Some("2"))?;
    Some(Change::all_in(notification, diff).collect())
}

/// Returns whether a notification of the CIB manager may report a change of the element at `path`, or of something below it.
#[must_use]
pub fn concerns(notification: &Document, path: &str) -> bool {
    changes_in(notification).is_none_or(|changes| changes.iter().any(|change| change.concerns(path)))
}

/// Sections whose replacement is reported, with their bits for [`replaced`].
pub const SECTIONS: [(&str, u32); 3] = [("nodes", 1), ("alerts", 2), ("status", 4)];

/// Creates the notification of a replaced CIB. `sections` has bits of [`SECTIONS`].
#[must_use]
pub fn replaced(cib: &Document, rc: i32, sections: u32) -> Document {
    let mut notify = Notification::Replace.document("notify-replace", Operation::Replace.name(), rc);
    set_root_attributes(&mut notify, &[("cib_change_section", Some(&sections.to_string()))]);
    attach_generation(&mut notify, "cib-replace-generation", cib);
    notify
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cib::USER;

    #[test]
    fn a_change_names_its_client() {
        let mut request = Document::new("cib_command");
        let attributes = [(OPERATION, "cib_modify"), (CLIENT_NAME, "crmd"), (ORIGIN, "n1"), (USER, "u")];
        set_root_attributes(&mut request, &attributes.map(|(name, value)| (name, Some(value))));
        let notify = change(&Document::new("cib"), &request, 0, None, &Document::new("diff"));
        let found = attributes.map(|(name, _)| notify.attribute(notify.root(), name));
        assert_eq!(found, [Some("cib_modify"), Some("crmd"), Some("n1"), None]);
        let patchset = patchset_in(&notify).expect("a patchset");
        assert_eq!(patchset.name(patchset.root()), Some("diff"));
        assert!(patchset_in(&change(&Document::new("cib"), &request, -5, None, &Document::new("diff"))).is_none());
    }

    #[test]
    fn clients_tell_replies_from_notifications() {
        let cib = Document::new("cib");
        let notify = change(&cib, &cib, 0, None, &Document::new("diff"));
        assert_eq!(Kind::of(&notify), Ok(Kind::Notification));
        assert_eq!(Notification::named(notify.attribute(notify.root(), SUBTYPE).unwrap()), Some(Notification::Diff));
        assert_eq!(Kind::of(&super::super::error(&cib, super::super::CibError::Invalid)), Ok(Kind::Reply));
        assert_eq!(Kind::of(&cib), Err("(null)"));
    }
}

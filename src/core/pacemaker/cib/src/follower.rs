//! A copy of the CIB that another daemon keeps up to date with the notifications of changes.

use core_messages::cib::patchset_in;
use core_xml::{Document, PatchError, Version};

/// Maximum number of changes that are kept while the copy is missing.
const EARLY_MAX: usize = 1000;

/// What a notification changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Update {
    /// Nothing, or only the status.
    Status,
    /// The configuration.
    Configuration,
    /// The change cannot be applied. The caller must request the whole CIB and pass it to [`Follower::replace`].
    Lost,
}

/// A copy of the CIB.
#[derive(Clone, Debug, Default)]
pub struct Follower {
    cib: Option<Document>,
    /// Changes that arrived before the CIB.
    early: Vec<Document>,
}

impl Follower {
    /// Returns the copy; `None` before [`Follower::replace`], and after a patchset could not be applied.
    #[must_use]
    pub fn cib(&self) -> Option<&Document> {
        self.cib.as_ref()
    }

    /// Replaces the copy by the manager's CIB and applies the patchsets that arrived earlier. Returns [`Update::Lost`]
    /// if one cannot be applied, and otherwise [`Update::Configuration`].
    pub fn replace(&mut self, cib: Document) -> Update {
        self.cib = Some(cib);
        let early = std::mem::take(&mut self.early);
        let is_lost = early.iter().any(|patchset| self.apply(patchset) == Update::Lost);
        if is_lost { Update::Lost } else { Update::Configuration }
    }

    /// Applies the patchset in a notification. While there is no copy, queues it and returns [`Update::Status`], or
    /// [`Update::Lost`] if the queue is full.
    pub fn follow(&mut self, notification: &Document) -> Update {
        let Some(patchset) = patchset_in(notification) else { return Update::Status };
        if self.cib.is_some() {
            return self.apply(&patchset);
        }
        if self.early.len() >= EARLY_MAX {
            self.early.clear();
            return Update::Lost;
        }
        self.early.push(patchset);
        Update::Status
    }

    /// Applies a patchset to the copy, and ignores one for an older version. After any other error, drops the copy and
    /// returns [`Update::Lost`].
    fn apply(&mut self, patchset: &Document) -> Update {
        let Some(cib) = &mut self.cib else { return Update::Status };
        let before = configuration_version(cib);
        match cib.apply(patchset, true) {
            Ok(()) if configuration_version(cib) != before || changes_configuration(patchset) => Update::Configuration,
            Ok(()) | Err(PatchError::Older { .. }) => Update::Status,
            Err(_) => {
                self.cib = None;
                Update::Lost
            }
        }
    }
}

/// Returns whether a patchset changes the configuration. A CIB from another partition can do so without another version.
fn changes_configuration(patchset: &Document) -> bool {
    let mut paths = patchset.elements(patchset.root()).filter_map(|change| patchset.attribute(change, "path"));
    paths.any(|path| path.starts_with("/cib/configuration"))
}

/// Returns `admin_epoch` and `epoch`, which change with the configuration but not with the status.
fn configuration_version(cib: &Document) -> (i32, i32) {
    let version = Version::of(cib, cib.root(), Version::default());
    (version.admin_epoch, version.epoch)
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_messages::cib::change;
    use core_xml::Limits;

    fn cib(epoch: i32, updates: i32) -> Document {
        let text = format!("<cib admin_epoch='0' epoch='{epoch}' num_updates='{updates}'/>");
        Document::parse(&text, Limits::default()).unwrap()
    }

    #[test]
    fn the_configuration_can_change_without_its_version() {
        let parse = |text: &str| Document::parse(text, Limits::default()).unwrap();
        let mut follower = Follower::default();
        follower.replace(parse("<cib admin_epoch='0' epoch='1' num_updates='0'><configuration/></cib>"));
        let patchset = parse(
            "<diff format='2'><version><source admin_epoch='0' epoch='1' num_updates='0'/><target admin_epoch='0' epoch='1' \
             num_updates='1'/></version><change operation='create' path='/cib/configuration' position='0'><resources/></change></diff>",
        );
        assert_eq!(follower.apply(&patchset), Update::Configuration);
    }

    /// Returns the notification of a change from one version to another.
    fn changed(from: (i32, i32), to: (i32, i32)) -> Document {
        let version = |name: &str, (epoch, updates): (i32, i32)| {
            format!("<{name} admin_epoch='0' epoch='{epoch}' num_updates='{updates}'/>")
        };
        let attributes = [("epoch", to.0), ("num_updates", to.1)];
        let list =
            attributes.map(|(name, value)| format!("<change-attr name='{name}' operation='set' value='{value}'/>"));
        let diff = format!(
            "<diff format='2'><version>{}{}</version><change operation='modify' path='/cib'><change-list>{}</change-list>\
             <change-result>{}</change-result></change></diff>",
            version("source", from),
            version("target", to),
            list.concat(),
            version("cib", to)
        );
        change(&cib(to.0, to.1), &Document::new("r"), 0, None, &Document::parse(&diff, Limits::default()).unwrap())
    }

    #[test]
    fn changes_are_applied_in_order() {
        let mut follower = Follower::default();
        assert_eq!(follower.follow(&changed((1, 0), (1, 1))), Update::Status, "too early");
        assert_eq!(follower.follow(&changed((1, 1), (2, 0))), Update::Status, "too early");
        assert_eq!(follower.replace(cib(1, 1)), Update::Configuration);
        assert_eq!(follower.cib().map(configuration_version), Some((0, 2)));
        assert_eq!(follower.follow(&changed((2, 0), (2, 1))), Update::Status);
        assert_eq!(follower.follow(&changed((2, 1), (3, 0))), Update::Configuration);
        assert_eq!(follower.follow(&changed((2, 1), (3, 0))), Update::Status, "again");
    }

    #[test]
    fn the_cib_is_requested_again_after_a_gap() {
        let mut follower = Follower::default();
        follower.replace(cib(1, 0));
        assert_eq!(follower.follow(&changed((2, 0), (2, 1))), Update::Lost);
        assert!(follower.cib().is_none());
        assert_eq!(follower.follow(&changed((2, 1), (2, 2))), Update::Status, "the request is on its way");
        assert_eq!(follower.replace(cib(2, 0)), Update::Lost);
        assert_eq!(follower.replace(cib(2, 2)), Update::Configuration);
    }
}

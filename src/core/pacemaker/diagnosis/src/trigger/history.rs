//! Keeps the recent changes that can alter placement, in a form that can be undone.

use super::{Author, status::set_attribute};
use crate::{
    journal::Millis,
    preview::{Edit, edits},
};
use core_cib_model::{
    status::{Join, NodeState, ticket_states},
    values::is_true,
};
use core_messages::attributes::{FAIL_COUNT, LAST_FAILURE, SHUTDOWN_ATTRIBUTE};
use core_xml::{Document, Element, Version};
use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet, VecDeque},
    rc::Rc,
};

/// Maximum number of batches that are kept, and of those among them that hold a copy of the configuration.
const BATCHES_MAX: usize = 32;
const REVISIONS_MAX: usize = 6;
/// Longest time that the DC is expected to need to react. It is above the default `cluster-recheck-interval`.
const REACTION_MAX: Millis = 20 * 60_000;

/// Two consecutive configurations and their differences.
#[derive(Debug)]
pub(super) struct Revision {
    pub(super) old: Rc<Document>,
    pub(super) new: Rc<Document>,
    pub(super) edits: Vec<Edit>,
}

/// The smallest change that can be undone.
#[derive(Clone, Debug)]
pub(super) enum Step {
    /// The clock advanced from this time.
    Time(Millis),
    /// The edit at this position was made.
    Edit(Rc<Revision>, usize),
    /// A node came online or left. `is_lost` says that it left, or had left, without a shutdown.
    Membership { node: String, is_online: bool, is_lost: bool },
    /// A transient attribute changed. A fail count needs its `last_failure` to expire.
    Attribute { node: String, name: String, old: Option<String>, new: Option<String>, last_failure: Option<String> },
    /// The site gained or lost the use of a ticket.
    Ticket { name: String, is_usable: bool },
}

/// The steps that were seen together.
#[derive(Clone, Debug)]
pub(super) struct Batch {
    pub(super) at: Millis,
    pub(super) steps: Vec<Step>,
    pub(super) author: Option<Author>,
    /// The `admin_epoch` and `epoch` of the configuration, if the batch has changed it.
    epochs: Option<(i32, i32)>,
}

/// The last known state of a node.
#[derive(Clone, Debug, Default)]
struct Node {
    is_online: bool,
    is_lost: bool,
    attributes: BTreeMap<String, String>,
}

/// The recent changes of a cluster. Pass each state of its CIB to [`History::observe`].
#[derive(Clone, Debug, Default)]
pub(crate) struct History {
    /// The CIB without its status. `None` before the first state.
    configuration: Option<Rc<Document>>,
    /// The node attributes that the configuration refers to.
    tested: BTreeSet<String>,
    /// Whether the configuration has a date in a rule, or a `failure-timeout`.
    is_timed: bool,
    nodes: BTreeMap<String, Node>,
    usable_tickets: BTreeSet<String>,
    /// The time of the last batch, or else of the first state.
    changed_at: Millis,
    /// The oldest first.
    batches: VecDeque<Batch>,
}

fn epochs(document: &Document, element: Element) -> (i32, i32) {
    let version = Version::of(document, element, Version::default());
    (version.admin_epoch, version.epoch)
}

/// Returns the name of the attribute with the time of a fail count's last failure, or `None` for other attributes.
pub(super) fn last_failure_name(name: &str) -> Option<String> {
    name.strip_prefix(FAIL_COUNT).map(|rest| format!("{LAST_FAILURE}{rest}"))
}

impl History {
    /// Returns the changes between two inputs of the scheduler.
    pub(crate) fn between(old: &core_status::Input, new: &core_status::Input) -> History {
        let mut history = History::default();
        for input in [old, new] {
            history.observe(&input.cib, true, input.now.timestamp().saturating_mul(1000));
        }

        // A CIB only names the author of its last change.
        let (admin_epoch, epoch) = epochs(&old.cib, old.cib.root());
        history.set_author((admin_epoch, epoch.saturating_add(1)), Author::read(&new.cib, new.cib.root()));
        history
    }

    /// Records how a CIB differs from the previous one. Its configuration is only compared if `is_reconfigured` is set.
    pub(crate) fn observe(&mut self, cib: &Document, is_reconfigured: bool, now: Millis) {
        let is_first = self.configuration.is_none();
        let mut batch = self.begin_batch(now);
        let unchanged = batch.steps.len();

        if is_reconfigured || is_first {
            self.compare_configuration(cib, &mut batch);
        }
        NodeState::all_in(cib).for_each(|state| self.compare_node(state, &mut batch.steps));
        self.compare_tickets(cib, &mut batch.steps);

        if is_first {
            self.changed_at = now;
        } else if batch.steps.len() > unchanged {
            self.changed_at = now;
            self.batches.push_back(batch);
        }
        while self.batches.len() > BATCHES_MAX
            || self.batches.iter().filter(|batch| batch.epochs.is_some()).count() > REVISIONS_MAX
        {
            self.batches.pop_front();
        }
    }

    /// Learns the author of the previous configuration change from a patchset.
    ///
    /// The CIB manager records an author after it has computed the patchset, so only the next patchset has the name.
    pub(crate) fn read_author(&mut self, patchset: &Document) -> Option<()> {
        let root = patchset.root();
        let source = patchset.child(patchset.child(root, Some("version"))?, Some("source"))?;
        let change = patchset.elements(root).find(|change| patchset.attribute(*change, "path") == Some("/cib"))?;
        let result = patchset.child(patchset.child(change, Some("change-result"))?, None)?;

        // A replaced CIB brings the author that was in the client's file.
        let changed = patchset.elements(patchset.child(change, Some("change-list"))?);
        let mut names = changed.filter_map(|attribute| patchset.attribute(attribute, "name"));
        if !names.any(|name| Author::ATTRIBUTES.contains(&name)) {
            self.set_author(epochs(patchset, source), Author::read(patchset, result));
        }
        Some(())
    }

    fn set_author(&mut self, epochs: (i32, i32), author: Option<Author>) {
        let last = self.batches.iter_mut().rfind(|batch| batch.epochs == Some(epochs));
        if let Some(batch) = last.filter(|batch| batch.author.is_none()) {
            batch.author = author;
        }
    }

    /// Returns a CIB in which each fail count has its time. When a failure expires, upstream can delete the time first. Until the
    /// count follows, the failure seems to last for ever, and the CIB does not explain what the DC is doing.
    pub(crate) fn with_failure_times<'a>(&self, cib: &'a Document) -> Cow<'a, Document> {
        let mut complete = Cow::Borrowed(cib);
        for state in NodeState::all_in(cib) {
            let Some((node, known)) = state.name().and_then(|name| self.nodes.get_key_value(name)) else {
                continue;
            };

            let present: BTreeSet<&str> = state.attributes().map(|(name, _)| name).collect();
            for name in present.iter().filter_map(|name| last_failure_name(name)) {
                if !present.contains(&*name)
                    && let Some(time) = known.attributes.get(&name)
                {
                    set_attribute(complete.to_mut(), node, &name, Some(time));
                }
            }
        }
        complete
    }

    /// Returns the batches that the DC may still react to, the oldest first. The last one may only be the passing of time.
    pub(super) fn recent(&self, now: Millis) -> Vec<Batch> {
        let kept = self.batches.iter().filter(|batch| batch.at >= now.saturating_sub(REACTION_MAX)).cloned();
        kept.chain([self.begin_batch(now)]).filter(|batch| !batch.steps.is_empty()).collect()
    }

    fn begin_batch(&self, now: Millis) -> Batch {
        let since = self.changed_at.max(now.saturating_sub(REACTION_MAX));
        let steps = if self.is_timed && since / 1000 < now / 1000 { vec![Step::Time(since)] } else { Vec::new() };
        Batch { at: now, steps, author: None, epochs: None }
    }

    fn compare_configuration(&mut self, cib: &Document, batch: &mut Batch) {
        let status = cib.child(cib.root(), Some("status"));
        let new = Rc::new(status.map_or_else(|| cib.clone(), |status| cib.extract_without(cib.root(), status)));

        self.tested.clear();
        self.is_timed = false;
        for element in new.walk(new.root()).nodes() {
            let references =
                ["attribute", "score-attribute", "node-attribute"].map(|name| new.attribute(element, name));
            self.tested.extend(references.into_iter().flatten().map(str::to_owned));
            self.is_timed |=
                new.is_named(element, "date_expression") || new.attribute(element, "name") == Some("failure-timeout");
        }

        let Some(old) = self.configuration.replace(new.clone()) else { return };
        let revision = Rc::new(Revision { edits: edits::find(&old, &new), old, new });
        batch.steps.extend((0..revision.edits.len()).map(|index| Step::Edit(revision.clone(), index)));
        if !revision.edits.is_empty() {
            batch.epochs = Some(epochs(cib, cib.root()));
        }
    }

    /// Returns whether the scheduler reads a node attribute. Agents write many that it does not.
    fn is_relevant(&self, name: &str) -> bool {
        self.tested.contains(name)
            || [FAIL_COUNT, "master-", "#health"].iter().any(|prefix| name.starts_with(prefix))
            || matches!(name, "standby" | "maintenance" | SHUTDOWN_ATTRIBUTE)
    }

    fn compare_node(&mut self, state: NodeState<'_>, steps: &mut Vec<Step>) {
        let Some(node) = state.name() else { return };
        let old = self.nodes.remove(node).unwrap_or_default();
        let pairs = state.attributes().map(|(name, value)| (name.to_owned(), value.to_owned()));
        let mut new = Node { attributes: pairs.collect(), ..old };

        // An election makes all nodes join again, so `join` only counts for a node that was away.
        let is_remote = state.is_remote();
        let has_joined = is_remote || old.is_online || state.join() == Some(Join::Member);
        new.is_online = state.is_online().map_or(old.is_online, |is_online| is_online && has_joined);
        if new.is_online != old.is_online {
            if old.is_online {
                let has_asked = old.attributes.get(SHUTDOWN_ATTRIBUTE).is_some_and(|time| time != "0");
                new.is_lost = !has_asked && (is_remote || state.expected() != Some(Join::Down));
            }
            steps.push(Step::Membership { node: node.to_owned(), is_online: new.is_online, is_lost: new.is_lost });
        }

        // The time of a failure can be deleted before its count.
        for name in new.attributes.keys().filter_map(|name| last_failure_name(name)).collect::<Vec<_>>() {
            if let Some(time) = old.attributes.get(&name) {
                new.attributes.entry(name).or_insert_with(|| time.clone());
            }
        }

        let names: BTreeSet<&String> = old.attributes.keys().chain(new.attributes.keys()).collect();
        for name in names.into_iter().filter(|name| old.attributes.get(*name) != new.attributes.get(*name)) {
            if old.is_online && new.is_online && self.is_relevant(name) {
                steps.push(Step::Attribute {
                    node: node.to_owned(),
                    name: name.clone(),
                    old: old.attributes.get(name).cloned(),
                    new: new.attributes.get(name).cloned(),
                    last_failure: last_failure_name(name).and_then(|name| old.attributes.get(&name).cloned()),
                });
            }
        }
        self.nodes.insert(node.to_owned(), new);
    }

    fn compare_tickets(&mut self, cib: &Document, steps: &mut Vec<Step>) {
        let is_set = |ticket, name| cib.attribute(ticket, name).is_some_and(is_true);
        let usable = ticket_states(cib).filter(|ticket| is_set(*ticket, "granted") && !is_set(*ticket, "standby"));
        let usable: BTreeSet<String> = usable.filter_map(|ticket| cib.id(ticket)).map(str::to_owned).collect();

        let changed = usable.symmetric_difference(&self.usable_tickets);
        steps.extend(changed.map(|name| Step::Ticket { name: name.clone(), is_usable: usable.contains(name) }));
        self.usable_tickets = usable;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_keeps_its_time_until_its_count_is_deleted() {
        const COUNT: &str = "<nvpair name='fail-count-db#start_0' value='1'/>";
        const TIME: &str = "<nvpair name='last-failure-db#start_0' value='900'/>";

        let mut history = History::default();
        let times = [&format!("{COUNT}{TIME}"), COUNT, ""].map(|pairs| {
            let text = format!(
                "<cib><status><node_state uname='n1'><transient_attributes>{pairs}</transient_attributes></node_state></status></cib>"
            );
            let cib = Document::parse(&text, core_xml::Limits::default()).expect("valid XML");
            history.observe(&cib, false, 0);

            let cib = history.with_failure_times(&cib);
            NodeState::all_in(&cib).flat_map(NodeState::attributes).filter(|pair| pair.1 == "900").count()
        });
        assert_eq!(times, [1, 1, 0]);
    }
}

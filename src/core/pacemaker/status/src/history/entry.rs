//! Entries of the history: operations that ran on a node, with their results.

use crate::{Input, Task, sort::sort_list};
use core_agents::ocf;
use core_cib_model::status::{OperationEntry, ResourceHistory, is_last_failure};
use core_messages::controller::TransitionKey;
use core_types::Change;
use core_xml::{Document, Element};
use std::cmp::Ordering;

/// An operation in the history (`lrm_rsc_op`).
#[derive(Clone, Debug)]
pub struct HistoryEntry {
    /// The element in the CIB.
    pub element: Element,
    /// The id, such as `web_last_0`.
    pub id: String,
    /// The operation's key, such as `web_monitor_10000`.
    pub key: String,
    /// What was done.
    pub task: Task,
    /// Interval in milliseconds.
    pub interval: u32,
    /// The exit code.
    pub code: i32,
    /// The exit code that means success. `None` if the entry does not say.
    pub expected_code: Option<i32>,
    /// Whether and how the operation ended.
    pub status: i32,
    /// The executor's number of the operation. -1 while it runs.
    pub call: i32,
    /// Time of the last change in seconds since 1970.
    pub changed: Option<i64>,
    /// The reason of a failure, as the agent gave it.
    pub exit_reason: String,
}

impl HistoryEntry {
    /// Reads an entry. Returns `None` if it has no task.
    #[must_use]
    pub fn read(input: &Input, element: Element) -> Option<HistoryEntry> {
        let fields = OperationEntry::new(&input.cib, element).fields();
        let id = fields.id.unwrap_or_default();

        // The defaults are those of upstream's `unpack_rsc_op()` and `pe__is_newer_op()`.
        Some(HistoryEntry {
            element,
            task: Task::of(fields.task?),
            id: id.to_owned(),
            key: fields.key.unwrap_or(id).to_owned(),
            interval: fields.interval.unwrap_or(0),
            code: fields.code.unwrap_or(ocf::OK),
            expected_code: fields.transition_key.and_then(TransitionKey::parse_expected_code),
            status: fields.status.unwrap_or(UNKNOWN_STATUS),
            call: fields.call.unwrap_or(-1),
            changed: fields.changed_at,
            exit_reason: fields.exit_reason.unwrap_or_default().to_owned(),
        })
    }

    /// Returns the entry as it is in the CIB that it was read from, for its other attributes.
    #[must_use]
    pub fn view<'a>(&self, cib: &'a Document) -> OperationEntry<'a> {
        OperationEntry::new(cib, self.element)
    }

    /// Compares the times of two operations. `same_node` says whether entries that do not name their node
    /// are from the same one. This is no total order.
    #[must_use]
    pub fn compare(&self, other: &HistoryEntry, input: &Input, same_node: bool) -> Ordering {
        let cib = &input.cib;
        let node = |entry: &HistoryEntry| entry.view(cib).node();
        let same_node = match (node(self), node(other)) {
            (Some(one), Some(other)) => one.eq_ignore_ascii_case(other),
            (one, other) if input.release.has(Change::ResultsNameTheirNodes) => one == other,
            _ => same_node,
        };
        let calls = (self.call, other.call);
        match calls {
            _ if same_node && self.id == other.id => Ordering::Equal,
            (-1, -1) => Ordering::Equal,
            (0.., _) if same_node && calls.0 < calls.1 => Ordering::Less,
            (_, 0..) if same_node && calls.0 > calls.1 => Ordering::Greater,
            (0.., 0..) if same_node && self.is_failure_after_step_back(other, input) => Ordering::Greater,
            (0.., 0..) if same_node && other.is_failure_after_step_back(self, input) => Ordering::Less,
            (0.., 0..) => match (self.changed, other.changed) {
                (Some(one), Some(other)) => one.cmp(&other),
                _ => Ordering::Equal,
            },
            _ => self.compare_transitions(other, cib),
        }
    }

    /// Returns whether this is a failure that only seems older than another result of the same recurring call, because the
    /// clock was set back between them. The other result then lies in the future. It must not hide the failure.
    fn is_failure_after_step_back(&self, other: &HistoryEntry, input: &Input) -> bool {
        let now = input.now.timestamp();
        self.is_last_failure() && self.changed.zip(other.changed).is_some_and(|(own, other)| own <= now && now < other)
    }

    /// Returns whether this is the entry that keeps a resource's last failure.
    #[must_use]
    pub fn is_last_failure(&self) -> bool {
        is_last_failure(&self.id)
    }

    /// Compares two operations by their transition numbers, for when one has not ended. Within one transition or
    /// between different controllers, the pending one is newer. Returns `Equal` without valid `transition-magic`.
    fn compare_transitions(&self, other: &HistoryEntry, cib: &Document) -> Ordering {
        let key = |entry: &HistoryEntry| {
            let (_, key) = entry.view(cib).magic()?.split_once(';')?;
            TransitionKey::parse(key)
        };
        let (Some(one), Some(two)) = (key(self), key(other)) else { return Ordering::Equal };
        if !one.controller.eq_ignore_ascii_case(&two.controller) || one.transition == two.transition {
            // the one that runs is the newer one
            return match (self.call, other.call) {
                (_, -1) => Ordering::Less,
                (-1, _) => Ordering::Greater,
                _ => Ordering::Equal,
            };
        }
        // a simulation's transition has no number and is the newest one
        let age = |transition| if transition == -1 { i64::MAX } else { transition };
        age(one.transition).cmp(&age(two.transition))
    }
}

/// Status of entries that have none.
pub(super) const UNKNOWN_STATUS: i32 = core_agents::ExecStatus::Unknown as i32;

/// The entries of a resource on a node, sorted by time.
#[derive(Clone, Debug, Default)]
pub struct History {
    /// The entries, oldest first.
    pub entries: Vec<HistoryEntry>,
    /// Index of the last successful stop.
    pub last_stop: Option<usize>,
    /// Index of the operation since which the resource is active.
    pub start: Option<usize>,
}

impl History {
    /// Reads the history of a resource (`lrm_resource`).
    #[must_use]
    pub fn read(input: &Input, element: Element) -> History {
        let entries = ResourceHistory::new(&input.cib, element).entries();
        let mut unsorted: Vec<HistoryEntry> =
            entries.filter_map(|entry| HistoryEntry::read(input, entry.element())).collect();
        if unsorted.len() < 2 {
            return History::of_sorted(unsorted);
        }
        // the reference starts from the last one
        unsorted.reverse();
        let mut order: Vec<usize> = (0..unsorted.len()).collect();
        sort_list(&mut order, |one, other| unsorted[*one].compare(&unsorted[*other], input, true));
        let mut places: Vec<Option<HistoryEntry>> = unsorted.into_iter().map(Some).collect();
        History::of_sorted(order.into_iter().filter_map(|index| places[index].take()).collect())
    }

    /// Creates a history from its entries, oldest first.
    #[must_use]
    pub fn of_sorted(entries: Vec<HistoryEntry>) -> History {
        let (start, last_stop) = active_range(&entries);
        History { entries, last_stop, start }
    }

    /// Returns the entries since the resource became active. Returns none if it was stopped after that.
    #[must_use]
    pub fn since_start(&self) -> &[HistoryEntry] {
        if self.is_stopped() { &[] } else { &self.entries[self.start.unwrap_or(0)..] }
    }

    /// Returns whether the resource was stopped after it was active.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        self.last_stop.is_some() && self.start < self.last_stop
    }
}

/// Returns the indexes of the last start and the last successful stop. Without a start or
/// `migrate_from`, or after one that failed, the last promotion or demotion counts, or else a monitor that found the resource active.
fn active_range(entries: &[HistoryEntry]) -> (Option<usize>, Option<usize>) {
    let (mut start, mut stop) = (None, None);
    let (mut good_monitor, mut role_change) = (None, None);
    for (index, entry) in entries.iter().enumerate() {
        match entry.task {
            Task::Stop if entry.status == 0 => stop = Some(index),
            Task::Start | Task::MigrateFrom => start = Some(index),
            Task::Monitor if good_monitor <= stop => {
                if matches!(entry.code, 0 | 8) {
                    good_monitor = Some(index);
                }
            }
            Task::Promote | Task::Demote => {
                role_change = Some(index);
                // this entry has replaced that of a later start, and monitors from before it have ended
                start = start.filter(|start| entries[*start].code == 0);
            }
            _ => {}
        }
    }
    (start.or(role_change).or(good_monitor), stop)
}

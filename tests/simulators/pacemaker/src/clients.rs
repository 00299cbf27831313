//! Users who change an attribute of their node again and again. After the faults, the CIB must have the last values.

use crate::{Cluster, events::Event, part::Part};
use core_messages::attributes::{Change, Task, update};
use core_xml::{Document, Element};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Name of the attribute.
const NAME: &str = "colour";
/// Time between two changes in milliseconds.
const INTERVAL: (u64, u64) = (200, 10_000);
/// Time between two changes of a burst.
const BURST_INTERVAL: Duration = Duration::from_millis(10);

/// What a node's attribute may be.
#[derive(Clone, Debug)]
pub(crate) struct Expectation {
    /// Possible values; `None` if it may not exist.
    possible: BTreeSet<Option<u64>>,
}

impl Default for Expectation {
    fn default() -> Expectation {
        Expectation { possible: [None].into() }
    }
}

impl Expectation {
    /// Records a new value. Unless the attribute daemon has acknowledged it, it can get lost.
    fn record_change(&mut self, value: u64, is_acknowledged: bool) {
        if is_acknowledged {
            self.possible.clear();
        }
        self.possible.insert(Some(value));
    }

    /// Records that the node has left the cluster: its attribute must no longer exist.
    pub(crate) fn record_node_left(&mut self) {
        *self = Expectation::default();
    }
}

impl Cluster {
    /// Makes the users busy, and schedules their first change of an attribute. Each change schedules the next one.
    pub(crate) fn start_users(&mut self) {
        self.has_busy_users = true;
        self.queue.add(Duration::ZERO, Event::Change);
    }

    /// Sets the attribute of a random node to a random value, and schedules the next change. Skips the change if that
    /// node is stopping or its attribute daemon is not ready.
    pub(crate) fn change_attribute(&mut self) {
        let node = usize::try_from(self.random.below(self.nodes.len() as u64)).expect("few nodes");
        let value = self.random.below(1 << 40);
        if !self.nodes[node].is_stopping && self.set_attribute(node, NAME, value) {
            self.trace(&format!("{NAME} of {} becomes {value}", self.nodes[node].name));
            let is_acknowledged = !self.nodes[node].frozen.contains_key(&Part::Attributes);
            self.nodes[node].expected.record_change(value, is_acknowledged);
        }
        let delay = self.random_delay(INTERVAL);
        self.queue.add(delay, Event::Change);
    }

    /// Changes another attribute of a node, and schedules the changes that are `left`.
    pub(crate) fn continue_burst(&mut self, node: usize, left: u32) {
        if self.set_attribute(node, "load", left.into()) && left > 0 {
            self.queue.add(BURST_INTERVAL, Event::Burst(node, left - 1));
        }
    }

    /// Asks a node's attribute daemon for a change, and returns whether it has acknowledged that.
    fn set_attribute(&mut self, node: usize, name: &str, value: u64) -> bool {
        let (name, value) = (Some(name.to_owned()), Some(value.to_string()));
        self.send_attribute_request(
            node,
            &update(&[Change { task: Some(Task::Update), name, value, ..Change::default() }]),
        )
    }

    /// Describes the first node whose attribute in the CIB has none of the expected values. `None` if all are right.
    pub(crate) fn find_wrong_attribute(&self, cib: &Document) -> Option<String> {
        let found: BTreeMap<&str, u64> = attribute_values_in(cib).collect();
        self.nodes.iter().find_map(|node| {
            let possible = &node.expected.possible;
            let value = found.get(node.name.as_str()).copied();
            let text = || format!("{NAME} of {} is {value:?} in the CIB, not {possible:?}", node.name);
            (!possible.contains(&value)).then(text)
        })
    }
}

/// Returns the name and the value of the attribute [`NAME`] for each node that has it in the CIB's status section.
fn attribute_values_in(cib: &Document) -> impl Iterator<Item = (&str, u64)> {
    let is_named = |node: &Element, name| cib.name(*node) == Some(name);
    let states = cib.walk(cib.root()).nodes().filter(move |node| is_named(node, "node_state"));
    states.filter_map(move |state| {
        let mut pairs = cib.walk(state).nodes().filter(move |node| is_named(node, "nvpair"));
        let pair = pairs.find(|pair| cib.attribute(*pair, "name") == Some(NAME))?;
        Some((cib.attribute(state, "uname")?, cib.attribute(pair, "value")?.parse().ok()?))
    })
}

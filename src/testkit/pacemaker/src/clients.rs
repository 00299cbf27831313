//! Users who change an attribute of their node again and again. After the faults, the CIB must have the last values.

use crate::{Cluster, events::Event};
use core_messages::attributes::{Change, Task, changes_in, update};
use core_xml::{Document, NodeId};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Name of the attribute.
const NAME: &str = "colour";
/// Time between two changes in milliseconds.
const INTERVAL: (u64, u64) = (200, 10_000);
/// Time after its way through corosync from which on a change must not get lost any more if the attribute daemon dies.
const SETTLED: Duration = Duration::from_secs(5);

/// What a node's attribute may be.
#[derive(Clone, Debug)]
pub(crate) struct Expectation {
    /// Possible values; `None` if it may not exist.
    possible: BTreeSet<Option<u64>>,
    /// Acknowledged changes that can still get lost: since when corosync has delivered them, and their values.
    recent: Vec<(Option<Duration>, u64)>,
}

impl Default for Expectation {
    fn default() -> Expectation {
        Expectation { possible: [None].into(), recent: Vec::new() }
    }
}

impl Expectation {
    /// Notes a change that the attribute daemon has acknowledged.
    fn change(&mut self, now: Duration, value: u64) {
        self.settle(now);
        self.recent.push((None, value));
    }

    /// Notes that corosync has delivered a message of the attribute daemon back to it.
    pub(crate) fn deliver(&mut self, now: Duration, message: &Document) {
        for value in changes_in(message).into_iter().filter_map(|change| change.value?.parse::<u64>().ok()) {
            for (since, _) in self.recent.iter_mut().filter(|(_, own)| *own == value) {
                since.get_or_insert(now);
            }
        }
    }

    fn settle(&mut self, now: Duration) {
        let count =
            self.recent.iter().take_while(|(since, _)| since.is_some_and(|since| since + SETTLED <= now)).count();
        if let Some((_, value)) = self.recent.drain(..count).next_back() {
            self.possible = [Some(value)].into();
        }
    }

    /// Notes the death of the attribute daemon.
    pub(crate) fn lose_daemon(&mut self, now: Duration) {
        self.settle(now);
        self.possible.extend(self.recent.drain(..).map(|(_, value)| Some(value)));
    }

    /// Notes that the node has left the cluster. Its attributes end.
    pub(crate) fn leave(&mut self) {
        *self = Expectation::default();
    }
}

impl Cluster {
    /// Starts the users.
    pub(crate) fn start_clients(&mut self) {
        self.queue.add(Duration::ZERO, Event::Change);
    }

    /// Changes the attribute on a random node.
    pub(crate) fn change_attribute(&mut self) {
        let node = usize::try_from(self.random.below(self.nodes.len() as u64)).expect("few nodes");
        let value = self.random.below(1 << 40);
        let change = Change {
            task: Some(Task::Update),
            name: Some(NAME.to_owned()),
            value: Some(value.to_string()),
            ..Change::default()
        };
        if !self.nodes[node].is_stopping && self.request_attributes(node, &update(&[change])) {
            self.trace(&format!("{NAME} of {} becomes {value}", self.nodes[node].name));
            let now = self.queue.now;
            self.nodes[node].expected.change(now, value);
        }
        let delay = self.delay(INTERVAL);
        self.queue.add(delay, Event::Change);
    }

    /// Returns which attribute in the CIB is wrong.
    pub(crate) fn flawed_attribute(&self, cib: &Document) -> Option<String> {
        let found: BTreeMap<&str, u64> = values_in(cib).collect();
        self.nodes.iter().find_map(|node| {
            let mut expected = node.expected.clone();
            // in a calm cluster, no change waits for corosync
            expected.recent.iter_mut().for_each(|(since, _)| *since = since.or(Some(Duration::ZERO)));
            expected.settle(self.queue.now);
            let value = found.get(node.name.as_str()).copied();
            let is_possible =
                expected.possible.contains(&value) || expected.recent.iter().any(|(_, one)| Some(*one) == value);
            let text = || format!("{NAME} of {} is {value:?} in the CIB, not {:?}", node.name, expected.possible);
            (!is_possible).then(text)
        })
    }
}

/// Returns the attribute of each node that has it.
fn values_in(cib: &Document) -> impl Iterator<Item = (&str, u64)> {
    let is_named = |node: &NodeId, name| cib.name(*node) == Some(name);
    let states = cib.walk(cib.root()).nodes().filter(move |node| is_named(node, "node_state"));
    states.filter_map(move |state| {
        let mut pairs = cib.walk(state).nodes().filter(move |node| is_named(node, "nvpair"));
        let pair = pairs.find(|pair| cib.attribute(*pair, "name") == Some(NAME))?;
        Some((cib.attribute(state, "uname")?, cib.attribute(pair, "value")?.parse().ok()?))
    })
}

//! The CIB and the time from which a cluster's state is computed. Nothing changes them meanwhile.

use crate::{HistoryEntry, work::STEPS_MAX};
use core_cib_model::{
    status::{NodeState, ResourceHistory},
    values::DateTime,
};
use core_types::Release;
use core_xml::{Document, Element};
use std::{collections::HashMap, sync::OnceLock};

/// Histories by name of the node and id of the resource.
type Histories = HashMap<String, HashMap<String, Vec<Element>>>;

/// What a [`crate::Status`] is read from.
#[derive(Clone, Debug)]
pub struct Input {
    /// The CIB in the newest schema.
    pub cib: Document,
    /// The time for which rules and timeouts are evaluated.
    pub now: DateTime,
    /// The release of pacemaker whose rules apply.
    pub release: Release,
    /// Maximum number of steps to compute the cluster's state and to plan a transition.
    pub steps_max: u64,
    /// Formats times as ctime(3) does, for the log. Without it, [`crate::Log::notes`] stays empty.
    pub time_text: Option<fn(i64) -> String>,
    /// Whether nodes can be fenced even if the CIB has no fence device. sbd assumes this.
    pub assumes_fence_device: bool,
    /// Whether the section `status` is ignored, and resources define neither remote nodes nor guests.
    pub is_configuration_only: bool,
    configuration: Option<Element>,
    /// Computed when it is first needed, which is only for migrations and blocking failures.
    histories: OnceLock<Histories>,
}

impl Input {
    /// Creates an input from a CIB.
    #[must_use]
    pub fn new(cib: Document, now: DateTime, release: Release) -> Input {
        let configuration = cib.child(cib.root(), Some("configuration"));
        Input {
            cib,
            now: now.for_release(release),
            release,
            steps_max: STEPS_MAX,
            time_text: None,
            assumes_fence_device: false,
            is_configuration_only: false,
            configuration,
            histories: OnceLock::new(),
        }
    }

    /// Returns a section of the configuration, such as `constraints`; `None` if it is missing.
    #[must_use]
    pub fn section(&self, name: &str) -> Option<Element> {
        self.cib.child(self.configuration?, Some(name))
    }

    /// Returns an option that the cluster sets itself, such as `dc-version`.
    #[must_use]
    pub fn recorded_option(&self, name: &str) -> Option<&str> {
        let mut pairs = self.cib.walk(self.section("crm_config")?).nodes();
        self.cib.attribute(pairs.find(|pair| self.cib.attribute(*pair, "name") == Some(name))?, "value")
    }

    /// Returns the histories of all resources on the node with this name, in document order.
    #[must_use]
    pub fn recorded_resources(&self, node: &str) -> Vec<Element> {
        let state = NodeState::find(&self.cib, node);
        state.into_iter().flat_map(NodeState::resources).map(ResourceHistory::element).collect()
    }

    /// Returns the recorded operations of a resource on a node in document order.
    #[must_use]
    pub fn recorded_operations(&self, node: &str, rsc: &str) -> Vec<HistoryEntry> {
        let histories = self.histories.get_or_init(|| self.index_histories());
        let elements = histories.get(node).and_then(|of_node| of_node.get(rsc));
        let entries =
            elements.into_iter().flatten().flat_map(|element| ResourceHistory::new(&self.cib, *element).entries());
        entries.filter_map(|entry| HistoryEntry::read(self, entry.element())).collect()
    }

    fn index_histories(&self) -> Histories {
        let mut found = Histories::new();
        for state in NodeState::all_in(&self.cib) {
            let Some(name) = state.name() else { continue };
            let of_node = found.entry(name.to_owned()).or_default();
            for history in state.resources() {
                if let Some(id) = history.id() {
                    of_node.entry(id.to_owned()).or_default().push(history.element());
                }
            }
        }
        found
    }
}

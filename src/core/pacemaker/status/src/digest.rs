//! Digests of an operation's parameters, which show whether the configuration changed since the operation ran.

use crate::{NodeIndex, RscId, StartRequirement, Status, Task, history::HistoryEntry};
use core_agents::is_pacemaker_parameter;
use core_cib_model::status::names;
use core_types::Level;
use core_xml::{Document, Element, Escapes, compare_versions, disk_digest, disk_digests};
use rustc_hash::FxHashMap;
use std::{
    cell::RefCell,
    cmp::Ordering,
    collections::{BTreeMap, HashMap, HashSet},
    fmt,
    sync::Arc,
};

/// First feature set whose digests without secrets contain the operation's timeout.
const SECURE_WITH_META: &str = "3.16.0";

/// The result of a comparison with the configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Difference {
    /// The parameters are the same.
    None,
    /// A parameter changed that requires a restart.
    Restart,
    /// Another parameter changed.
    Any,
    /// The history has no digest.
    Unknown,
}

/// Digests of an operation's configured parameters.
#[derive(Clone, Debug)]
pub struct Digests {
    /// The result of the last comparison. Later ones depend on it, as in the reference.
    pub change: Difference,
    /// Digest of all parameters.
    pub all: Digest,
    /// Digest without private parameters.
    pub public: Digest,
    /// Digest of parameters that require a restart.
    pub restart: Option<Digest>,
}

type Parameters = BTreeMap<String, String>;

/// The digest of parameters in the forms of all releases. It is displayed in the form of the CIB's feature set.
#[derive(Clone, Debug)]
pub struct Digest(Arc<[String]>);

impl Digest {
    /// Returns all forms. Most parameters have only one.
    pub fn forms(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str)
    }

    /// Returns whether a node of any release has recorded this digest.
    #[must_use]
    pub fn matches(&self, recorded: &str) -> bool {
        self.forms().any(|form| form == recorded)
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.forms().next().unwrap_or_default())
    }
}

/// Returns the element whose text the digest of parameters is computed from.
fn parameters_element(parameters: &Parameters) -> Document {
    let mut document = Document::new("parameters");
    let root = document.root();
    for (name, value) in parameters {
        document.set_attribute(root, name, value);
    }
    document
}

/// Returns the digest of parameters, which are sorted by name.
#[must_use]
pub fn parameters_digest(parameters: &Parameters, escapes: Escapes) -> Arc<str> {
    let document = parameters_element(parameters);
    disk_digest(&document, document.root(), escapes).into()
}

/// Returns an agent's parameters without those that do not count for the recorded digest.
#[must_use]
pub fn digested_parameters(parameters: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    let is_recurring = parameters.get("CRM_meta_interval").is_some_and(|interval| interval != "0");
    let is_counted = |name: &str| !is_internal(name) || (is_recurring && name == "CRM_meta_timeout");
    let counted = parameters.iter().filter(|(name, _)| is_counted(name));
    counted.map(|(name, value)| (name.clone(), value.clone())).collect()
}

/// Returns whether a parameter belongs to the cluster and not to the agent.
fn is_internal(name: &str) -> bool {
    name.starts_with("CRM_meta_")
        || matches!(
            name,
            "id" | "crm_feature_set" | names::OP_DIGEST | names::ON_NODE | "on_node_uuid" | "pcmk_external_ip"
        )
}

/// The digests that were computed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cache {
    by_operation: FxHashMap<(NodeIndex, RscId, Task, u32), Digests>,
    /// Many operations have the same parameters.
    by_parameters: RefCell<HashMap<Parameters, Digest>>,
    /// Recorded operations that count as changed.
    outdated: HashSet<Element>,
}

impl Cache {
    /// Makes a recurring operation count as changed, so that it is scheduled again.
    pub(crate) fn outdate(&mut self, entry: &HistoryEntry) {
        self.outdated.insert(entry.element);
    }

    fn digest_of(&self, parameters: Parameters, cib: &Document) -> Digest {
        let compute = |parameters: &Parameters| {
            let document = parameters_element(parameters);
            Digest(disk_digests(&document, document.root(), Escapes::of_cib(cib)).collect())
        };
        self.by_parameters.borrow_mut().entry(parameters).or_insert_with_key(compute).clone()
    }
}

impl Digests {
    /// Returns the digests of an operation's configured parameters, with how they differ from the recorded ones. Caches the result.
    pub fn compare(status: &mut Status, rsc: RscId, entry: &HistoryEntry, node: NodeIndex) -> Digests {
        let input = status.input.clone();
        let field = |name| entry.view(&input.cib).text(name);
        let key = (node, rsc, entry.task.clone(), entry.interval);
        let mut digests = match status.digests.by_operation.remove(&key) {
            Some(known) => known,
            None => Digests::calculate(status, rsc, &entry.task, entry.interval, node, Some(entry)),
        };
        let restart_digest = if status.digests.outdated.contains(&entry.element) {
            Some("calculated-failure-timeout")
        } else {
            field(names::OP_RESTART_DIGEST)
        };
        let differs = |known: &Digest| restart_digest.is_some_and(|recorded| !known.matches(recorded));
        digests.change = if digests.restart.as_ref().is_some_and(differs) {
            Difference::Restart
        } else {
            match field(names::OP_DIGEST) {
                None => Difference::Unknown,
                Some(recorded) if digests.all.matches(recorded) => Difference::None,
                Some(_) if entry.interval == 0 && digests.change == Difference::Restart => Difference::Restart,
                Some(_) => Difference::Any,
            }
        };
        status.digests.by_operation.insert(key, digests.clone());
        digests
    }

    /// Notes that an operation's parameters have changed, which explains a restart or a reload.
    pub fn note_change(&self, status: &mut Status, rsc: RscId, entry: &HistoryEntry, node: NodeIndex) {
        let (attribute, digest, remedy) = match (self.change, &self.restart) {
            (Difference::Restart, Some(restart)) => (names::OP_RESTART_DIGEST, restart, "restart"),
            (Difference::Any, _) if entry.interval > 0 => (names::OP_DIGEST, &self.all, "reschedule"),
            (Difference::Any, _) => (names::OP_DIGEST, &self.all, "reload"),
            _ => return,
        };
        // An operation is also repeated because its failure has expired.
        if entry.view(&status.input.cib).text(attribute).is_none_or(|recorded| digest.matches(recorded)) {
            return;
        }

        status.note(Level::Info, "rsc_action_digest_cmp", |status| {
            let view = entry.view(&status.input.cib);
            let [recorded, version] = [attribute, "crm_feature_set"].map(|name| view.text(name).unwrap_or("missing"));
            let (id, node, magic) = (&status[rsc].id, &status[node].name, view.magic().unwrap_or("(null)"));
            format!(
                "Parameters to {}ms-interval {} action for {id} on {node} changed: hash was {recorded} vs. now {digest} \
                 ({remedy}:{version}) {magic}",
                entry.interval, entry.task
            )
        });
    }

    /// Calculates the digests of a fence device, which decide whether a node must be unfenced again.
    pub fn of_fence_device(status: &mut Status, rsc: RscId, node: NodeIndex) -> Digests {
        let task = Task::of("stonith-on");
        let key = (node, rsc, task.clone(), 0);
        if let Some(known) = status.digests.by_operation.get(&key) {
            return known.clone();
        }
        let digests = Digests::calculate(status, rsc, &task, 0, node, None);
        status.digests.by_operation.insert(key, digests.clone());
        digests
    }

    /// Calculates the digests of an operation's configured parameters. `entry` is the recorded operation that they are for.
    fn calculate(
        status: &mut Status,
        rsc: RscId,
        task: &Task,
        interval: u32,
        node: NodeIndex,
        entry: Option<&HistoryEntry>,
    ) -> Digests {
        // the reference creates a temporary action, which can change the desired role
        status.check_runnable(rsc, task, Some(node), StartRequirement::of(task, status[rsc].flags), false);
        let sets = Digested::of(status, rsc, (task, interval), node, entry, &Parameters::new());
        let digest = |parameters| status.digests.digest_of(parameters, &status.input.cib);
        let change = if interval == 0 && sets.has_own { Difference::Restart } else { Difference::None };
        Digests { change, all: digest(sets.all), public: digest(sets.public), restart: sets.restart.map(digest) }
    }
}

/// The parameters that an operation's digests are made of.
#[derive(Clone, Debug)]
pub struct Digested {
    /// All of them.
    pub all: Parameters,
    /// Those that are not private.
    pub public: Parameters,
    /// Those that require a restart, if the recorded operation tells them apart.
    pub restart: Option<Parameters>,
    /// Whether the operation has parameters of its own.
    has_own: bool,
}

impl Digested {
    /// Selects the parameters for a task with an interval. `entry` is its record. `overrides` replace configured values.
    #[must_use]
    pub fn of(
        status: &Status,
        rsc: RscId,
        (task, interval): (&Task, u32),
        node: NodeIndex,
        entry: Option<&HistoryEntry>,
        overrides: &Parameters,
    ) -> Digested {
        let input = &status.input;
        let recorded = |name| entry.and_then(|entry| entry.view(&input.cib).text(name));
        let own_version = input.release.feature_set().to_string();
        let version = recorded("crm_feature_set")
            .or_else(|| input.cib.attribute(input.cib.root(), "crm_feature_set"))
            .unwrap_or(&own_version);
        let mut parameters = status.parameters(rsc, Some(node));
        if !overrides.is_empty() {
            parameters.to_mut().extend(overrides.clone());
        }
        let extra = status.operations(rsc).parameters(task.name(), interval, node);
        let mut all = Parameters::new();
        if let Some(host) = status.host_name_of(rsc) {
            all.insert("addr".to_owned(), host);
        }
        for (name, value) in parameters.iter().chain(&extra) {
            if !all.contains_key(name) {
                all.insert(name.clone(), value.clone());
            }
        }
        all.retain(|name, _| !is_internal(name));
        if interval > 0 {
            let meta = status.operations(rsc).on(Some(node)).meta(task.name(), interval, task);
            let timeout = overrides.get("CRM_meta_timeout").or(meta.get("timeout"));
            all.extend(timeout.map(|timeout| ("CRM_meta_timeout".to_owned(), timeout.clone())));
        }
        let is_old = version != own_version && compare_versions(version, SECURE_WITH_META) == Ordering::Less;
        let private = match entry {
            None => Some(" passwd password user "),
            Some(_) => recorded(names::OP_SECURE_PARAMS),
        };
        let is_in = |list: &str, name: &str| list.contains(&format!(" {name} "));
        let mut public = if is_old { parameters.into_owned() } else { all.clone() };
        public.retain(|name, _| !private.is_some_and(|list| is_in(list, name)));
        // the reference loses the timeout on the way
        public.remove("CRM_meta_timeout");
        if is_old {
            let is_device = status.resources.definition(rsc).is_of_class("stonith");
            public.retain(|name, _| !(is_internal(name) || (is_device && is_pacemaker_parameter(name))));
        }
        let restart = (recorded(names::OP_RESTART_DIGEST).is_some()
            || entry.is_some_and(|entry| status.digests.outdated.contains(&entry.element)))
        .then(|| {
            let mut restart = all.clone();
            if let Some(list) = recorded(names::OP_FORCE_RESTART) {
                restart.retain(|name, _| is_in(list, name));
            }
            restart
        });
        Digested { all, public, restart, has_own: !extra.is_empty() }
    }
}

//! Digests of an operation's parameters, which show whether the configuration changed since the operation ran.

use crate::{NodeId, RscId, StartRequirement, Status, Task, history::HistoryEntry};
use core_messages::cib::FEATURE_SET;
use core_xml::{Document, Escapes, compare_versions, disk_digest, disk_digests};
use std::{cmp::Ordering, collections::BTreeMap, fmt, sync::Arc};

/// First feature set whose digests without secrets contain the operation's timeout.
const SECURE_WITH_META: &str = "3.16.0";

/// The result of a comparison with the configuration (`enum rsc_digest_cmp_val`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    /// The parameters are the same.
    None,
    /// A parameter changed that requires a restart.
    Restart,
    /// Another parameter changed.
    Any,
    /// The history has no digest.
    Unknown,
}

/// Digests of an operation's configured parameters (`op_digest_cache_t`).
#[derive(Clone, Debug)]
pub struct Digests {
    /// The result of the last comparison. Later ones depend on it, as in the reference.
    pub change: Change,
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

/// Returns the escapes for the digests of an operation with these parameters: those of the DC that requested it.
#[must_use]
pub fn escapes_of_dc(parameters: &Parameters) -> Escapes {
    Escapes::of_feature_set(parameters.get("crm_feature_set").map_or(FEATURE_SET, String::as_str))
}

/// Returns the digest that the history records for an operation (`add_op_digest_to_xml()`). `parameters` are all that its agent
/// got, with meta-attributes.
#[must_use]
pub fn recorded_digest(parameters: &BTreeMap<String, String>) -> Arc<str> {
    parameters_digest(&digested_parameters(parameters), escapes_of_dc(parameters))
}

/// Returns an agent's parameters without those that do not count for the recorded digest (`pcmk__filter_op_for_digest()`).
#[must_use]
pub fn digested_parameters(parameters: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    let is_recurring = parameters.get("CRM_meta_interval").is_some_and(|interval| interval != "0");
    let is_counted = |name: &str| !is_internal(name) || (is_recurring && name == "CRM_meta_timeout");
    let counted = parameters.iter().filter(|(name, _)| is_counted(name));
    counted.map(|(name, value)| (name.clone(), value.clone())).collect()
}

/// Returns whether a parameter belongs to the cluster and not to the agent (`should_filter_for_digest()`).
fn is_internal(name: &str) -> bool {
    name.starts_with("CRM_meta_")
        || matches!(name, "id" | "crm_feature_set" | "op-digest" | "on_node" | "on_node_uuid" | "pcmk_external_ip")
}

/// Returns whether a parameter is for the fencer and not for the fence agent (`pcmk_stonith_param()`).
fn is_for_fencer(name: &str) -> bool {
    let known = [
        "provides",
        "stonith-timeout",
        "pcmk_action_limit",
        "pcmk_delay_base",
        "pcmk_delay_max",
        "pcmk_host_argument",
        "pcmk_host_check",
        "pcmk_host_list",
        "pcmk_host_map",
    ];
    let of_action = name.strip_prefix("pcmk_").and_then(|rest| rest.split_once('_')).map(|(_, setting)| setting);
    known.contains(&name) || matches!(of_action, Some("action" | "timeout" | "retries"))
}

impl Status {
    /// Returns the digests of an operation's configured parameters, with how they differ from the recorded ones
    /// (`rsc_action_digest_cmp()`). Caches the result.
    pub fn compare_digests(&mut self, rsc: RscId, entry: &HistoryEntry, node: NodeId) -> Digests {
        let input = self.input.clone();
        let field = |name| input.cib.attribute(entry.element, name);
        let key = (node, rsc, entry.task.clone(), entry.interval);
        let mut digests = match self.digests.remove(&key) {
            Some(known) => known,
            None => self.calculate_digests(rsc, &entry.task, entry.interval, node, Some(entry)),
        };
        let restart_digest = if self.expired.contains(&entry.element) {
            Some("calculated-failure-timeout")
        } else {
            field("op-restart-digest")
        };
        let differs = |known: &Digest| restart_digest.is_some_and(|recorded| !known.matches(recorded));
        digests.change = if digests.restart.as_ref().is_some_and(differs) {
            Change::Restart
        } else {
            match field("op-digest") {
                None => Change::Unknown,
                Some(recorded) if digests.all.matches(recorded) => Change::None,
                Some(_) if entry.interval == 0 && digests.change == Change::Restart => Change::Restart,
                Some(_) => Change::Any,
            }
        };
        self.digests.insert(key, digests.clone());
        digests
    }

    /// Calculates the digests of a fence device, which decide whether a node must be unfenced again.
    pub fn fencing_digests(&mut self, rsc: RscId, node: NodeId) -> Digests {
        let task = Task::of("stonith-on");
        let key = (node, rsc, task.clone(), 0);
        if let Some(known) = self.digests.get(&key) {
            return known.clone();
        }
        let digests = self.calculate_digests(rsc, &task, 0, node, None);
        self.digests.insert(key, digests.clone());
        digests
    }

    /// Calculates the digests of an operation's configured parameters. `entry` is the recorded operation that they are for.
    fn calculate_digests(
        &mut self,
        rsc: RscId,
        task: &Task,
        interval: u32,
        node: NodeId,
        entry: Option<&HistoryEntry>,
    ) -> Digests {
        let input = self.input.clone();
        let recorded = |name| entry.and_then(|entry| input.cib.attribute(entry.element, name));
        let version = recorded("crm_feature_set")
            .or_else(|| input.cib.attribute(input.cib.root(), "crm_feature_set"))
            .unwrap_or(FEATURE_SET);
        // the reference creates a temporary action, which can change the desired role
        self.check_runnable(rsc, task, Some(node), StartRequirement::of(task, self[rsc].flags), false);
        let parameters = self.parameters(rsc, Some(node));
        let extra = self.operation_parameters(rsc, task.name(), interval, node);
        let mut all = Parameters::new();
        if let Some(host) = self.host_name_of(rsc) {
            all.insert("addr".to_owned(), host);
        }
        for (name, value) in parameters.iter().chain(&extra) {
            if !all.contains_key(name) {
                all.insert(name.clone(), value.clone());
            }
        }
        all.retain(|name, _| !is_internal(name));
        if interval > 0 {
            let meta = self.operation_meta(rsc, task.name(), interval, task);
            all.extend(meta.get("timeout").map(|timeout| ("CRM_meta_timeout".to_owned(), timeout.clone())));
        }
        let is_old = version != FEATURE_SET && compare_versions(version, SECURE_WITH_META) == Ordering::Less;
        let private = match entry {
            None => Some(" passwd password user "),
            Some(_) => recorded("op-secure-params"),
        };
        let is_in = |list: &str, name: &str| list.contains(&format!(" {name} "));
        let mut public = if is_old { parameters.into_owned() } else { all.clone() };
        public.retain(|name, _| !private.is_some_and(|list| is_in(list, name)));
        // the reference loses the timeout on the way
        public.remove("CRM_meta_timeout");
        if is_old {
            let is_device = self.definition(rsc).is_of_class("stonith");
            public.retain(|name, _| !(is_internal(name) || (is_device && is_for_fencer(name))));
        }
        let restart = (recorded("op-restart-digest").is_some()
            || entry.is_some_and(|entry| self.expired.contains(&entry.element)))
        .then(|| {
            let mut restart = all.clone();
            if let Some(list) = recorded("op-force-restart") {
                restart.retain(|name, _| is_in(list, name));
            }
            self.cached_digest(restart)
        });
        let change = if interval == 0 && !extra.is_empty() { Change::Restart } else { Change::None };
        Digests { change, all: self.cached_digest(all), public: self.cached_digest(public), restart }
    }

    /// Returns the digest of parameters. Caches it, because many operations have the same parameters.
    fn cached_digest(&self, parameters: Parameters) -> Digest {
        let compute = |parameters: &Parameters| {
            let document = parameters_element(parameters);
            Digest(disk_digests(&document, document.root(), Escapes::of_cib(&self.input.cib)).collect())
        };
        self.known_digests.borrow_mut().entry(parameters).or_insert_with_key(compute).clone()
    }

    /// Returns the name of the node on which a bundle's container runs or will run, if a connection needs it as its address
    /// (`pe__add_bundle_remote_name()`).
    #[must_use]
    pub fn host_name_of(&self, connection: RscId) -> Option<String> {
        if !self.needs_host_name(connection) {
            return None;
        }
        let container = self.replica_of(connection)?.container;
        let node = self[container].assigned.or_else(|| self.current_node(container))?;
        Some(self[node].name.clone())
    }
}

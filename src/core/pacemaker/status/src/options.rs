//! The cluster options as the scheduler applies them: some depend on each other, or on the state of the cluster.
//! `core_cib_model::options` has their types and defaults.

use crate::Input;
use core_cib_model::{
    options::{
        self, ClusterOption, ClusterOptions, Daemon, HealthStrategy, NoQuorumPolicy, PlacementStrategy, Setting,
    },
    rules::{Context, FIRST_OPTION_SET, sets_in},
    values::{FenceAction, INFINITY, is_true, parse_score},
};
use core_messages::departure::Safeguards;
use core_types::Release;
use core_xml::{Document, Element};
use std::{collections::BTreeMap, time::Duration};

/// The cluster's options.
#[derive(Clone, Debug)]
pub struct Options {
    /// All options as they are configured, also those of other daemons.
    pub all: ClusterOptions,
    /// Whether the partition has quorum.
    pub has_quorum: bool,
    /// See [`NoQuorumPolicy`].
    pub no_quorum_policy: NoQuorumPolicy,
    /// Whether resources may run on every node by default.
    pub is_symmetric: bool,
    /// Whether the whole cluster is in maintenance mode.
    pub maintenance_mode: bool,
    /// Whether nodes may be fenced.
    pub fencing_enabled: bool,
    /// Whether a fence device is configured, or a watchdog serves as one.
    pub has_fence_device: bool,
    /// Whether nodes that were never seen are fenced.
    pub startup_fencing: bool,
    /// Whether nodes may be fenced at the same time.
    pub concurrent_fencing: bool,
    /// Whether a fence device needs to unfence nodes before resources start there.
    pub unfencing: bool,
    /// Action for a node that must be fenced: `reboot` or `off`.
    pub fence_action: FenceAction,
    /// Delay for fencing the node with the most important resources.
    pub priority_fencing_delay: Option<Duration>,
    /// Time after which a member without a controller is fenced; `None` for never.
    pub node_pending_timeout: Option<Duration>,
    /// Whether a partition without quorum may fence a remote node that other nodes could reach, too. `None` if the release has
    /// no such option.
    pub fences_remote_without_quorum: Option<bool>,
    /// Whether all resources must stop.
    pub stop_all: bool,
    /// Whether resources that are no longer configured are stopped.
    pub stop_orphans: bool,
    /// Whether recurring operations that are no longer configured are cancelled.
    pub cancel_orphan_operations: bool,
    /// Whether resources are removed from the executor after they stop.
    pub remove_after_stop: bool,
    /// Whether one failed start bans a resource from a node.
    pub start_failure_is_fatal: bool,
    /// Whether the state of resources is checked before they start.
    pub startup_probes: bool,
    /// Whether resources stay on a node that shut down until it returns.
    pub shutdown_lock: bool,
    /// Time after which such a lock ends; `None` for never.
    pub shutdown_lock_limit: Option<Duration>,
    /// See [`PlacementStrategy`].
    pub placement: PlacementStrategy,
    /// See [`HealthStrategy`].
    pub health: HealthStrategy,
    /// Scores of the health values red, yellow and green.
    pub health_scores: [i32; 3],
    /// The safeguards that are turned on. [`crate::Status::depart`] applies them.
    pub safeguards: Safeguards,
}

impl Options {
    /// Reads the options in a CIB (`unpack_config()`). Invalid values are replaced by defaults.
    pub(crate) fn read(input: &Input, context: &Context<'_>) -> Options {
        let (cib, release) = (&input.cib, input.release);
        let mut values = BTreeMap::new();
        if let Some(section) = input.section("crm_config") {
            let sets = sets_in(cib, section, "cluster_property_set", FIRST_OPTION_SET);
            context.merge_sets(cib, &sets, false, &mut values);
        }
        let all = ClusterOptions::new(values, release);

        // Nodes only fence themselves in a cluster that has had quorum.
        let has_quorum = cib.attribute(cib.root(), "have-quorum").is_some_and(is_true);
        let has_lost_quorum = cib.integer(cib.root(), "no-quorum-panic").is_some_and(|number| number != 0);
        let fencing_enabled = all.get(options::FENCING_ENABLED);
        let no_quorum_policy = match all.get(options::NO_QUORUM_POLICY) {
            NoQuorumPolicy::Suicide if !(fencing_enabled && (has_quorum || has_lost_quorum)) => NoQuorumPolicy::Stop,
            policy => policy,
        };

        let health = all.get(options::NODE_HEALTH_STRATEGY);
        let health_scores = match health {
            HealthStrategy::None => [0, 0, 0],
            HealthStrategy::MigrateOnRed => [-INFINITY, 0, 0],
            HealthStrategy::OnlyGreen => [-INFINITY, -INFINITY, 0],
            HealthStrategy::Progressive | HealthStrategy::Custom => {
                [options::NODE_HEALTH_RED, options::NODE_HEALTH_YELLOW, options::NODE_HEALTH_GREEN]
                    .map(|key| all.get(key))
            }
        };

        let shutdown_lock = all.get(options::SHUTDOWN_LOCK);
        let remote_fencing = options::FENCE_REMOTE_WITHOUT_QUORUM;

        Options {
            has_quorum,
            no_quorum_policy,
            is_symmetric: all.get(options::SYMMETRIC_CLUSTER),
            maintenance_mode: all.get(options::MAINTENANCE_MODE),
            fencing_enabled,
            has_fence_device: input.assumes_fence_device || all.get(options::HAVE_WATCHDOG),
            startup_fencing: fencing_enabled && all.get(options::STARTUP_FENCING),
            concurrent_fencing: all.get(options::CONCURRENT_FENCING),
            unfencing: uses_unfencing(cib),
            fence_action: all.get(options::FENCING_ACTION),
            priority_fencing_delay: all.get(options::PRIORITY_FENCING_DELAY),
            node_pending_timeout: all.get(options::NODE_PENDING_TIMEOUT),
            fences_remote_without_quorum: remote_fencing.option.is_in(release).then(|| all.get(remote_fencing)),
            stop_all: all.get(options::STOP_ALL_RESOURCES),
            stop_orphans: all.get(options::STOP_ORPHAN_RESOURCES),
            cancel_orphan_operations: all.get(options::STOP_ORPHAN_ACTIONS),
            remove_after_stop: all.get(options::REMOVE_AFTER_STOP),
            start_failure_is_fatal: all.get(options::START_FAILURE_IS_FATAL),
            startup_probes: all.get(options::ENABLE_STARTUP_PROBES),
            shutdown_lock,
            shutdown_lock_limit: if shutdown_lock { all.get(options::SHUTDOWN_LOCK_LIMIT) } else { None },
            placement: all.get(options::PLACEMENT_STRATEGY),
            health,
            health_scores,
            safeguards: Safeguards::of(&all),
            all,
        }
    }

    /// Returns the scheduler's options that have their defaults in place of invalid values.
    pub fn invalid(&self) -> impl Iterator<Item = Setting<'_>> {
        self.all.settings(Daemon::Scheduler).filter(|setting| !setting.option.accepts(setting.text))
    }

    /// Returns the texts of all options that are set, or that have a default in a release's scheduler, for C programs.
    #[must_use]
    pub fn to_table(&self, release: Release) -> BTreeMap<String, String> {
        self.all.to_table(upstream_options(release))
    }

    /// Converts a score to a number (`char2score()`). Unlike [`parse_score`], it knows the values of health attributes.
    #[must_use]
    pub fn score(&self, text: &str) -> i32 {
        let colour = ["red", "yellow", "green"].iter().position(|colour| colour.eq_ignore_ascii_case(text));
        colour.map_or_else(|| parse_score(text), |index| self.health_scores[index])
    }
}

/// Returns the options that upstream's scheduler knows. Only they get defaults among the cluster's values, which C programs can list.
fn upstream_options(release: Release) -> impl Iterator<Item = ClusterOption> {
    options::of(Daemon::Scheduler, release).filter(|option| option.name != options::SAFEGUARDS.name())
}

/// Returns the option of upstream's scheduler with this name. Ignores case.
#[must_use]
pub fn find_option(release: Release, name: &str) -> Option<ClusterOption> {
    upstream_options(release).find(|option| option.name.eq_ignore_ascii_case(name))
}

/// Returns whether a resource needs or provides unfencing. The reference decides this before it applies templates and rules.
fn uses_unfencing(cib: &Document) -> bool {
    let is_unfencing = |pair: Element| {
        has_element_name(cib, pair, "nvpair")
            && matches!(cib.attribute(pair, "name"), Some("provides" | "requires"))
            && cib.attribute(pair, "value") == Some("unfencing")
    };
    let Some(configuration) = cib.child(cib.root(), Some("configuration")) else { return false };
    let sections = cib.elements(configuration);
    sections.filter(|section| matches!(cib.name(*section), Some("resources" | "rsc_defaults"))).any(|section| {
        let is_resources = has_element_name(cib, section, "resources");
        cib.walk(section).nodes().any(|set| {
            has_element_name(cib, set, "meta_attributes")
                && (is_resources || cib.parent(set) == Some(section))
                && cib.elements(set).any(is_unfencing)
        })
    })
}

/// Returns whether an XML node is an element with exactly this name.
fn has_element_name(document: &Document, node: Element, name: &str) -> bool {
    document.name(node) == Some(name)
}

/// Sets a cluster option in all pairs with its name, because any of them may be in effect. Without one, adds it to
/// `cib-bootstrap-options`, which is created if necessary.
pub fn set_cluster_option(cib: &mut Document, name: &str, value: &str) {
    let mut options = cib.root();
    for section in ["configuration", "crm_config"] {
        options = cib.child(options, Some(section)).unwrap_or_else(|| cib.append_element(options, section));
    }
    let sets: Vec<Element> = cib.elements(options).collect();
    let is_option = |pair: &Element| cib.attribute(*pair, "name") == Some(name);
    let mut pairs: Vec<Element> = sets.iter().flat_map(|set| cib.elements(*set)).filter(is_option).collect();
    if pairs.is_empty() {
        let first = sets.into_iter().find(|set| cib.id(*set) == Some(FIRST_OPTION_SET));
        let set = first.unwrap_or_else(|| {
            let set = cib.append_element(options, "cluster_property_set");
            cib.set_attribute(set, "id", FIRST_OPTION_SET);
            set
        });

        // A renamed pair may have kept the usual id, and a second one would make the CIB invalid.
        let mut id = format!("{FIRST_OPTION_SET}-{name}");
        while !cib.with_id(&id).is_empty() {
            id.push_str("-1");
        }
        let pair = cib.append_element(set, "nvpair");
        cib.set_attribute(pair, "id", &id);
        cib.set_attribute(pair, "name", name);
        pairs.push(pair);
    }
    for pair in pairs {
        cib.set_attribute(pair, "value", value);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Input, Status};
    use core_cib_model::values::DateTime;
    use core_xml::Limits;

    #[test]
    fn a_new_value_is_in_effect_if_several_sets_have_the_option() {
        let set = |id: &str| {
            let pair = format!("<nvpair id='{id}-watchdog' name='have-watchdog' value='true'/>");
            format!("<cluster_property_set id='{id}'>{pair}</cluster_property_set>")
        };
        let sets = set("other") + &set(FIRST_OPTION_SET);
        let text = format!("<cib><configuration><crm_config>{sets}</crm_config></configuration></cib>");
        let mut cib = Document::parse(&text, Limits::default()).unwrap();
        set_cluster_option(&mut cib, "have-watchdog", "false");
        let status = Status::read(Input::new(cib, DateTime::from_timestamp(0), core_types::Release::OLDEST));
        assert!(!status.options.all.get(options::HAVE_WATCHDOG));
    }

    #[test]
    fn a_new_option_gets_an_unused_id() {
        let id = format!("{FIRST_OPTION_SET}-have-watchdog");
        let mut cib =
            Document::parse(&format!("<cib><nvpair id='{id}' name='other'/></cib>"), Limits::default()).unwrap();
        set_cluster_option(&mut cib, "have-watchdog", "false");
        assert_eq!([cib.with_id(&id).len(), cib.with_id(&format!("{id}-1")).len()], [1, 1]);
    }
}

//! The values of the cluster options that the scheduler uses. `core_cib_model::options` has their types and defaults.

use crate::Input;
use core_cib_model::{
    options::{self, ClusterOption, Daemon},
    rules::{Context, FIRST_OPTION_SET, sets_in},
    values::{INFINITY, is_true, parse_interval_in, parse_score},
};
use core_messages::departure::Safeguards;
use core_types::{Change, Release};
use core_xml::{Document, Element};
use std::collections::BTreeMap;

/// What resources do in a partition without quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoQuorumPolicy {
    /// Active resources stay as they are, and none is started.
    Freeze,
    /// All resources stop.
    Stop,
    /// The partition acts as if it had quorum.
    Ignore,
    /// All nodes of the partition are fenced.
    Suicide,
    /// Promoted instances are demoted, and all other resources stop.
    Demote,
}

/// How resources are distributed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlacementStrategy {
    /// Evenly by number, without regard to utilization.
    Default,
    /// Evenly by number, where capacity suffices.
    Utilization,
    /// On nodes with the most free capacity.
    Balanced,
    /// On as few nodes as possible.
    Minimal,
}

/// How health attributes of a node affect its resources.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HealthStrategy {
    /// Not at all.
    None,
    /// Resources leave nodes with a red attribute.
    MigrateOnRed,
    /// Resources only run on nodes whose attributes are all green.
    OnlyGreen,
    /// Scores of attributes are added to the base score.
    Progressive,
    /// Scores of attributes are added.
    Custom,
}

/// The cluster's options.
#[derive(Clone, Debug)]
pub struct Options {
    values: BTreeMap<String, String>,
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
    pub fence_action: String,
    /// Delay in seconds for fencing the node with the most important resources.
    pub priority_fencing_delay: i32,
    /// Seconds after which a member without a controller is fenced. 0 means never.
    pub node_pending_timeout: i64,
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
    /// Seconds after which such a lock ends. 0 means never.
    pub shutdown_lock_limit: i64,
    /// See [`PlacementStrategy`].
    pub placement: PlacementStrategy,
    /// See [`HealthStrategy`].
    pub health: HealthStrategy,
    /// Scores of the health values red, yellow and green.
    pub health_scores: [i32; 3],
    /// The safeguards that are turned on. [`crate::Status::depart`] applies them.
    pub safeguards: Safeguards,
    /// Names, as they are configured, and values of options that were replaced by defaults.
    pub invalid: Vec<(&'static str, String)>,
    /// The options that are only set under a name that the release has replaced.
    pub old_names: Vec<&'static str>,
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
        let old_names = options::old_names_in(&values, release);
        options::resolve_new_names(&mut values, release);
        let mut invalid = Vec::new();
        for option in upstream_options(release) {
            if !values.get(option.name).is_some_and(|value| option.accepts(value)) {
                let replaced = values.insert(option.name.to_owned(), option.default.to_owned());
                let is_old = old_names.contains(&option.name);
                let name = if is_old { option.name } else { options::preferred_name(option.name, release) };
                invalid.extend(replaced.map(|value| (name, value)));
            }
        }
        let text = |name: &str| values.get(name).map_or("", String::as_str);
        let flag = |name| is_true(text(name));
        let seconds = |name| i64::from(parse_interval_in(text(name), release).unwrap_or(0) / 1000);
        let has_quorum = cib.attribute(cib.root(), "have-quorum").is_some_and(is_true);
        let fencing_enabled = flag("stonith-enabled");
        let panics = cib.integer(cib.root(), "no-quorum-panic").is_some_and(|number| number != 0);
        let no_quorum_policy = match text("no-quorum-policy").to_ascii_lowercase().as_str() {
            "ignore" => NoQuorumPolicy::Ignore,
            "freeze" => NoQuorumPolicy::Freeze,
            "demote" => NoQuorumPolicy::Demote,
            "suicide" | "fence" if fencing_enabled && (panics || has_quorum) => NoQuorumPolicy::Suicide,
            _ => NoQuorumPolicy::Stop,
        };
        let health = match text("node-health-strategy").to_ascii_lowercase().as_str() {
            "migrate-on-red" => HealthStrategy::MigrateOnRed,
            "only-green" => HealthStrategy::OnlyGreen,
            "progressive" => HealthStrategy::Progressive,
            "custom" => HealthStrategy::Custom,
            _ => HealthStrategy::None,
        };
        let health_scores = match health {
            HealthStrategy::None => [0, 0, 0],
            HealthStrategy::MigrateOnRed => [-INFINITY, 0, 0],
            HealthStrategy::OnlyGreen => [-INFINITY, -INFINITY, 0],
            HealthStrategy::Progressive | HealthStrategy::Custom => {
                ["node-health-red", "node-health-yellow", "node-health-green"].map(|name| parse_score(text(name)))
            }
        };
        Options {
            has_quorum,
            no_quorum_policy,
            is_symmetric: flag("symmetric-cluster"),
            maintenance_mode: flag("maintenance-mode"),
            fencing_enabled,
            has_fence_device: input.assumes_fence_device || flag("have-watchdog"),
            startup_fencing: fencing_enabled && flag("startup-fencing"),
            concurrent_fencing: flag("concurrent-fencing"),
            unfencing: uses_unfencing(cib),
            fence_action: text("stonith-action").replace("poweroff", "off"),
            priority_fencing_delay: i32::try_from(seconds("priority-fencing-delay")).unwrap_or(i32::MAX),
            node_pending_timeout: if release.has(Change::NodePendingTimeout) {
                seconds("node-pending-timeout")
            } else {
                0
            },
            fences_remote_without_quorum: release
                .has(Change::FenceRemoteWithoutQuorum)
                .then(|| flag("fence-remote-without-quorum")),
            stop_all: flag("stop-all-resources"),
            stop_orphans: flag("stop-orphan-resources"),
            cancel_orphan_operations: flag("stop-orphan-actions"),
            remove_after_stop: flag("remove-after-stop"),
            start_failure_is_fatal: flag("start-failure-is-fatal"),
            startup_probes: flag("enable-startup-probes"),
            shutdown_lock: flag("shutdown-lock"),
            shutdown_lock_limit: if flag("shutdown-lock") { seconds("shutdown-lock-limit") } else { 0 },
            placement: match text("placement-strategy").to_ascii_lowercase().as_str() {
                "utilization" => PlacementStrategy::Utilization,
                "balanced" => PlacementStrategy::Balanced,
                "minimal" => PlacementStrategy::Minimal,
                _ => PlacementStrategy::Default,
            },
            health,
            health_scores,
            safeguards: Safeguards::parse(text(Safeguards::PROPERTY)),
            invalid,
            old_names,
            values,
        }
    }

    /// Returns the text of an option, or its default. Returns `None` for unknown options that are not set.
    #[must_use]
    pub fn text(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str)
    }

    /// Returns all options that are set or have a default.
    #[must_use]
    pub fn values(&self) -> &BTreeMap<String, String> {
        &self.values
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
    options::of(Daemon::Scheduler, release).filter(|option| option.name != options::SAFEGUARDS)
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
        assert_eq!(status.options.text("have-watchdog"), Some("false"));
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

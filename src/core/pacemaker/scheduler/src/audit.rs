//! Finds deprecated and invalid settings in the configuration, for the daemon's log and replies.
//!
//! The reference logs these where it reads a setting, for each instance of a clone again. Here they are found after a transition
//! was planned, once for each definition, so that reading the configuration stays simple.

use core_cib_model::{
    meta::{self, Requirement},
    options::{FENCING_ACTION, HAVE_WATCHDOG, NO_QUORUM_POLICY, NoQuorumPolicy, Setting},
    rules::limits::{self, Violation},
    status::NodeState,
    values::{FenceAction, Pattern, parse_boolean, parse_score},
};
use core_messages::departure::Safeguards;
use core_scheduler_base::placement::{Target, parse_resource_pattern, resolve, sets_of};
use core_status::{DefinitionId, Operation, Role, RscFlags, RscId, Status};
use core_types::{Change, Level, LogLine, leading_integer};
use core_xml::Element;
use std::collections::{HashMap, HashSet};

/// Functions whose problems are not problems of the configuration (`pe_proc_err()`, `pe_proc_warn()`).
const NOT_OF_CONFIGURATION: [&str; 3] =
    ["determine_online_status", "check_recoverable", "pcmk__primitive_create_actions"];

/// Functions whose problems the reference finds only while it plans. crmsh would refuse a configuration that has them.
const OF_OPERATIONS: [&str; 4] = ["is_recurring_history", "is_op_dup", "unpack_operation", "unpack_operation_on_fail"];

/// Functions whose problems concern the cluster's state.
const OF_STATE: [&str; 3] = ["schedule_fencing", "process_rsc_state", "unpack_node_state"];

/// A remark about the configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Remark {
    /// The line for the log, with the reference's text and function.
    pub line: LogLine,
    /// The name of a remark that a program only logs once. It is also a problem of the transition, unlike
    /// others, which are only problems of the configuration.
    pub once: Option<&'static str>,
    /// Whether this is no problem at all, but worth a line.
    pub is_harmless: bool,
}

/// The remarks that were found so far.
#[derive(Default)]
struct Audit {
    remarks: Vec<Remark>,
    reported: HashSet<&'static str>,
}

impl Audit {
    /// Adds a remark that counts as a problem. See [`Remark::once`] for `once`.
    fn add(&mut self, line: LogLine, once: Option<&'static str>) {
        self.remarks.push(Remark { line, once, is_harmless: false });
    }

    /// Adds an error about the configuration. `function` is the reference's function that logs it.
    fn error(&mut self, function: &'static str, text: String) {
        self.add(LogLine::new(Level::Error, function, text), None);
    }

    /// Adds a warning about the configuration. `function` is the reference's function that logs it.
    fn warn(&mut self, function: &'static str, text: String) {
        self.add(LogLine::new(Level::Warning, function, text), None);
    }

    /// Adds a warning unless one with this `name` was added before.
    fn warn_once(&mut self, name: &'static str, function: &'static str, text: &str) {
        if self.reported.insert(name) {
            self.add(LogLine::new(Level::Warning, function, text), Some(name));
        }
    }

    /// Warns once per `name` that support for `subject` is deprecated. `replacement` is appended to the text as it is.
    fn deprecate_setting(&mut self, name: &'static str, function: &'static str, subject: &str, replacement: &str) {
        let text = format!("Support for {subject} is deprecated and will be removed in a future release{replacement}");
        self.warn_once(name, function, &text);
    }
}

/// Returns the errors in a cluster's options as lines for the log. Unlike [`crate::Plan::audit`], this needs no transition.
#[must_use]
pub fn option_errors(status: &Status) -> Vec<LogLine> {
    let mut audit = Audit::default();
    audit_options(status, &mut audit);
    audit.remarks.into_iter().map(|remark| remark.line).filter(|line| line.level == Level::Error).collect()
}

/// Returns the errors and warnings that make a configuration invalid. `status` is that of a plan, or else of
/// [`crate::Constraints`].
#[must_use]
pub fn errors_and_warnings(status: &Status, is_planned: bool) -> Vec<LogLine> {
    let remarks = remarks(status).into_iter().filter(|remark| !remark.is_harmless).map(|remark| remark.line);
    let counts = |line: &LogLine| {
        matches!(line.level, Level::Error | Level::Warning)
            && (is_planned || !OF_OPERATIONS.contains(&line.function))
            && !(status.has(Change::VerifyListsProblems) && OF_STATE.contains(&line.function))
    };
    let permissions = limits::failing_permissions(&status.input.cib);
    remarks
        .chain(config_problems(status).cloned())
        .filter(counts)
        .chain(permissions.iter().map(describe_violation))
        .collect()
}

fn describe_violation(violation: &Violation) -> LogLine {
    LogLine::new(Level::Error, "unpack_config", format!("Cannot apply {violation}"))
}

/// Reports invalid and deprecated cluster options, disabled schema validation, and fencing without a device.
fn audit_options(status: &Status, audit: &mut Audit) {
    let options = &status.options;
    let cib = &status.input.cib;
    if cib.attribute(cib.root(), "validate-with") == Some("none") {
        let text = "Schema validation of configuration is disabled (enabling is encouraged and prevents common \
                        misconfigurations)";
        audit.warn("cli_config_update", text.to_owned());
    }
    for option in options.all.only_under_old_names() {
        let old = option.name;
        let new = option.preferred_name(status.input.release);
        let subject = format!("legacy name '{old}' for cluster option '{new}'");
        let text = format!("Support for {subject} is deprecated and will be removed in a future release");
        audit.warn_once(old, "cluster_option_value", &text);
    }
    for Setting { option, text: value, .. } in options.invalid() {
        let name = option.preferred_name(status.input.release);
        let text = format!("Using default value for cluster option '{name}' because '{value}' is invalid");
        audit.error("cluster_option_value", text);
    }
    for name in options.safeguards.unknown_names() {
        let text = format!(
            "Ignoring '{name}' in cluster option '{}' because no safeguard has that name",
            Safeguards::PROPERTY
        );
        audit.error("cluster_option_value", text);
    }
    if !options.startup_fencing {
        let line = LogLine::new(Level::Warning, "unpack_config", "Blind faith: not fencing unseen nodes");
        audit.remarks.push(Remark { line, once: Some("startup-fencing"), is_harmless: true });
    }
    if options.all.spelling(FENCING_ACTION) == FenceAction::PowerOff.name() {
        let subject = "stonith-action of 'poweroff'";
        audit.deprecate_setting("poweroff", "unpack_config", subject, " (use 'off' instead)");
    }
    if options.remove_after_stop {
        let subject = "the remove-after-stop cluster property";
        audit.deprecate_setting("remove-after-stop", "unpack_config", subject, "");
    }
    if status.has(Change::NewOptionNames) {
        audit_disabled_features(status, audit);
    }
    if options.all.get(NO_QUORUM_POLICY) == NoQuorumPolicy::Suicide && !options.fencing_enabled {
        audit.error("unpack_config", "Resetting no-quorum-policy to 'stop' because fencing is disabled".to_owned());
    }
    if options.fencing_enabled && !has_configured_device(status) {
        let texts: &[&str] = if status.has(Change::NewOptionNames) {
            &[
                "Resource start-up disabled since no fencing resources have been defined. Either configure some or disable \
               fencing with the fencing-enabled option. NOTE: Clusters with shared data need fencing to ensure data integrity.",
            ]
        } else {
            &[
                "Resource start-up disabled since no STONITH resources have been defined",
                "Either configure some or disable STONITH with the stonith-enabled option",
                "NOTE: Clusters with shared data need STONITH to ensure data integrity",
            ]
        };
        for text in texts {
            audit.error("unpack_resources", (*text).to_owned());
        }
    }
}

/// Returns whether the configuration has a means of fencing. A deleted device only lasts until its history is gone.
fn has_configured_device(status: &Status) -> bool {
    let is_device = |rsc: RscId| status[rsc].is(RscFlags::FENCE_DEVICE) && !status[rsc].is(RscFlags::ORPHAN);
    let has_watchdog = status.options.all.get(HAVE_WATCHDOG);
    status.input.assumes_fence_device || has_watchdog || status.resources.ids().any(is_device)
}

/// Reports the features that are turned off with an option that 3.0.2 has deprecated.
fn audit_disabled_features(status: &Status, audit: &mut Audit) {
    const FOR_PROBES: &str =
        " Use a location constraint with resource-discovery=never instead to disable probes where desired.";

    let options = &status.options;
    for (is_on, name, advice) in [
        (options.startup_probes, "enable-startup-probes", FOR_PROBES),
        (options.concurrent_fencing, "concurrent-fencing", ""),
        (options.stop_orphans, "stop-removed-resources", ""),
        (options.cancel_orphan_operations, "cancel-removed-actions", ""),
    ] {
        if !is_on {
            let fate = "is deprecated and will be removed (and behave as true) in a future release";
            audit.warn_once(name, "unpack_config", &format!("Support for the {name} cluster property {fate}.{advice}"));
        }
    }
}

/// Returns whether `value` equals one of `words`, ignoring ASCII case.
fn is_one_of(value: &str, words: &[&str]) -> bool {
    words.iter().any(|word| word.eq_ignore_ascii_case(value))
}

/// Returns remarks about deprecated and invalid options, nodes, resources and constraints, and about active
/// orphans.
pub(crate) fn remarks(status: &Status) -> Vec<Remark> {
    let mut audit = Audit::default();
    audit_options(status, &mut audit);
    audit_nodes(status, &mut audit);
    let mut checked: HashSet<DefinitionId> = HashSet::new();
    for rsc in status.resources.ids() {
        if status[rsc].is(RscFlags::ORPHAN) {
            audit_orphan(status, rsc, &mut audit);
        } else if checked.insert(status[rsc].definition) {
            audit_resource(status, rsc, &mut audit);
            audit_operations(status, rsc, &mut audit);
        }
    }
    audit_constraints(status, &mut audit);
    audit_fencing_levels(status, &mut audit);
    for text in crate::ignored_settings(status) {
        // Upstream accepts such a configuration, so it stays valid.
        let line = LogLine::new(Level::Warning, "unpack_config", text);
        audit.remarks.push(Remark { line, once: None, is_harmless: true });
    }
    for violation in &limits::violations(&status.input.cib) {
        audit.add(describe_violation(violation), None);
    }
    if status.has(Change::MoreWarnings) {
        audit_old_values(status, &mut audit);
        audit_discovery(status, &mut audit);
    }
    audit.remarks
}

/// Returns the problems that planning has reported and that the configuration causes.
pub(crate) fn config_problems(status: &Status) -> impl Iterator<Item = &LogLine> {
    status.log.problems().iter().filter(|line| !NOT_OF_CONFIGURATION.contains(&line.function))
}

/// Reports fencing levels with an invalid pattern, which match no node, or with an invalid index.
fn audit_fencing_levels(status: &Status, audit: &mut Audit) {
    let cib = &status.input.cib;
    for level in status.input.section("fencing-topology").into_iter().flat_map(|section| cib.elements(section)) {
        let id = cib.id(level).unwrap_or_default();

        // only possible without a schema
        let problem = match cib.attribute(level, "index").and_then(leading_integer) {
            Some((1..=9, _)) => None,
            Some((index, _)) => Some(format!("out-of-range index {index}")),
            None => Some("invalid index".to_owned()),
        };
        if let Some(problem) = problem.filter(|_| status.has(Change::MoreWarnings)) {
            audit.error("pcmk__validate_fencing_topology", format!("Ignoring fencing level {id} with {problem}"));
        }

        let Some(pattern) = cib.attribute(level, "target-pattern") else { continue };
        if let Err(error) = pattern.parse::<Pattern>() {
            let text =
                format!("Ignoring fencing level '{id}' because target-pattern has invalid value '{pattern}': {error}");
            audit.error("pcmk__validate_fencing_topology", text);
        }
    }
}

/// Reports the value `#default`, the old names of roles, and the `ordering` of sets.
fn audit_old_values(status: &Status, audit: &mut Audit) {
    let cib = &status.input.cib;
    for element in cib.child(cib.root(), Some("configuration")).into_iter().flat_map(|top| cib.walk(top).nodes()) {
        let field = |name| cib.attribute(element, name);
        let pair = field("name").zip(field("value")).filter(|_| cib.is_named(element, "nvpair"));
        if let Some((name, _)) = pair.filter(|(_, value)| is_one_of(value, &["#default"])) {
            let text = format!(
                "Support for setting meta-attributes (such as {name}) to the explicit value '#default' is deprecated and will be \
                 removed in a future release"
            );
            audit.warn("unpack_attr_set", text);
        }
        if cib.is_named(element, "resource_set") && field("ordering").is_some_and(|value| !is_one_of(value, &["group"]))
        {
            let subject =
                format!("'ordering' other than 'group' in resource_set (such as {})", field("id").unwrap_or_default());
            audit.deprecate_setting("ordering", "unpack_colocation_set", &subject, "");
        }
        let target = pair.filter(|(name, _)| *name == "target-role").map(|(_, role)| role);
        for role in ["role", "rsc-role", "with-rsc-role"].into_iter().filter_map(field).chain(target) {
            for (old, new) in
                [("Master", "Promoted"), ("Slave", "Unpromoted")].into_iter().filter(|(old, _)| is_one_of(role, &[old]))
            {
                audit.deprecate_setting(
                    old,
                    "pcmk_parse_role",
                    &format!("the {old} role"),
                    &format!(". Use {new} instead."),
                );
            }
        }
    }
}

/// Reports nodes that turn probes off with an attribute, which is deprecated and often has no effect.
fn audit_discovery(status: &Status, audit: &mut Audit) {
    const NAME: &str = "resource-discovery-enabled";
    const FUNCTION: &str = "unpack_handle_remote_attrs";
    for node in status.nodes.ids().map(|node| &status[node]) {
        if node.attribute(NAME).is_none_or(core_cib_model::values::is_true) {
            continue;
        }

        let name = &node.name;
        if node.connection.is_none() {
            let reason = "disabling resource discovery is not allowed for cluster nodes";
            audit.warn("unpack_transient_attributes", format!("Ignoring {NAME} attribute for {name} because {reason}"));
            continue;
        }

        let fate = "will be removed (and behave as 'true') in a future release.";
        audit.warn_once(NAME, FUNCTION, &format!("Support for the {NAME} node attribute is deprecated and {fate}"));
        if node.probes_enabled && !status.options.fencing_enabled {
            audit.warn(
                FUNCTION,
                format!("Ignoring {NAME} attribute on Pacemaker Remote node {name} because fencing is disabled"),
            );
        }
    }
}

/// Reports duplicate node names, unknown and deprecated node types, and states of nodes that are not configured.
fn audit_nodes(status: &Status, audit: &mut Audit) {
    let input = &status.input;
    let cib = &input.cib;
    if status.nodes.count() > limits::NODES_MAX {
        audit.error("unpack_nodes", format!("Ignoring nodes beyond the limit of {}", limits::NODES_MAX));
    }

    let mut names = HashSet::new();
    for node in input.section("nodes").into_iter().flat_map(|section| cib.elements(section)) {
        let field = |name| cib.attribute(node, name);
        let name = field("uname").unwrap_or("unnamed node");
        if !names.insert(name.to_ascii_lowercase()) {
            audit.warn("pe_create_node", format!("More than one node entry has name '{name}'"));
        }
        let Some(kind) = field("type").filter(|kind| !is_one_of(kind, &["member", "remote"])) else { continue };
        if !is_one_of(kind, &["ping"]) {
            let text = format!("Node {name} has unrecognized type '{kind}', assuming 'ping'");
            audit.warn("pe_create_node", text);
        }
        let subject = format!("nodes of type 'ping' (such as {name})");
        audit.deprecate_setting("ping", "pe_create_node", &subject, "");
    }
    for state in NodeState::all_in(cib) {
        if state.id().is_none() && status.has(Change::MoreWarnings) {
            audit.error("unpack_status", "Ignoring invalid node_state entry without id".to_owned());
        }
        let (Some(id), Some(name)) = (state.id(), state.name()) else { continue };
        if status.nodes.find_any(id, name).is_none() {
            let text =
                format!("Ignoring recorded node state for '{name}' because it is no longer in the configuration");
            audit.warn("unpack_node_state", text);
        }
    }
}

/// Adds a warning for each node on which a resource that is no longer configured is still active.
fn audit_orphan(status: &Status, rsc: RscId, audit: &mut Audit) {
    let resource = &status[rsc];
    for node in &resource.running_on {
        let (id, node) = (&resource.id, &status[*node].name);
        let text = if status.options.stop_orphans || resource.parent.is_some() {
            format!("Detected active orphan {id} running on {node}")
        } else {
            format!(
                "Resource '{id}' must be stopped manually on {node} because cluster is configured not to stop active \
                 orphans"
            )
        };
        audit.warn("process_rsc_state", text);
    }
}

/// Reports invalid and deprecated meta-attributes of a resource, and groups without members.
fn audit_resource(status: &Status, rsc: RscId, audit: &mut Audit) {
    let resource = &status[rsc];
    let id = &status.resources.definition(rsc).id;
    let text_of = |name| status.resources.meta_text(rsc, name);
    let has_fencing = status.options.fencing_enabled;

    match (status.resources.meta(rsc, meta::REQUIRES), text_of(meta::REQUIRES.name)) {
        (Some(Requirement::Fencing), _) if !has_fencing => {
            audit.warn("unpack_requires", format!("{id} requires fencing but fencing is disabled"));
        }
        (Some(Requirement::Unfencing), _) if resource.is(RscFlags::FENCE_DEVICE) || !has_fencing => {
            let is_device = resource.is(RscFlags::FENCE_DEVICE);
            let reason = if is_device { "fencing devices cannot require unfencing" } else { "fencing is disabled" };
            audit.warn("unpack_requires", format!("Resetting \"requires\" for {id} to \"quorum\" because {reason}"));
        }
        (None, Some(value)) => {
            let value = value.to_ascii_lowercase();
            audit.error("unpack_requires", format!("Resetting 'requires' for {id} because '{value}' is not valid"));
        }
        _ => {}
    }
    if let Some(value) = text_of(meta::TARGET_ROLE.name).filter(|value| !is_one_of(value, &["started", "default"])) {
        let is_promotable = status[status.resources.top_level(rsc)].is(RscFlags::PROMOTABLE);
        let reason = match status.resources.meta(rsc, meta::TARGET_ROLE) {
            None | Some(Role::Unknown) => Some("is not valid"),
            Some(role) if role > Role::Started && !is_promotable => Some("only makes sense for promotable clones"),
            Some(_) => None,
        };
        if let Some(reason) = reason {
            audit.error("get_target_role", format!("Ignoring 'target-role' for {id} because '{value}' {reason}"));
        }
    }
    if resource.restarts_with_optional {
        audit.deprecate_setting("restart-type", "pe__unpack_resource", "restart-type", "");
    }
    if text_of(meta::MIGRATION_THRESHOLD.name).is_some_and(|value| parse_score(value) < 0) {
        let text = "migration-threshold must be non-negative, using 1 instead";
        audit.warn_once("migration-threshold", "pe__unpack_resource", text);
    }
    if resource.is_group() {
        for key in [meta::GROUP_ORDERED, meta::GROUP_COLOCATED] {
            if !status.resources.meta(rsc, key) {
                let option = key.name;
                let subject = format!("the '{option}' group meta-attribute");
                audit.deprecate_setting(option, "set_group_flag", &subject, " (use a resource set instead)");
            }
        }
        if resource.children.is_empty() {
            let text = format!("Group {id} will be ignored because it does not have any members");
            audit.warn("group_unpack", text);
        }
    }
}

/// Reports duplicate operations, intervals of actions that cannot recur, invalid `on-fail` values, and
/// `role_after_failure`.
fn audit_operations(status: &Status, rsc: RscId, audit: &mut Audit) {
    const NEVER_RECUR: [&str; 7] = ["stop", "start", "demote", "promote", "reload-agent", "migrate_to", "migrate_from"];
    let mut known: HashMap<(&str, u32), &str> = HashMap::new();
    for operation in &status.resources.definition(rsc).operations {
        let Operation { id, name, interval, .. } = operation;
        if *interval > 0 && is_one_of(name, &NEVER_RECUR) {
            let text = format!("Ignoring {id} because {name} action cannot be recurring");
            audit.error("is_recurring_history", text);
        } else if let Some(other) = known.insert((name, *interval), id).filter(|_| *interval > 0) {
            let text = format!(
                "Operation {id} is duplicate of {other} (do not use same name and interval combination more than once per \
                 resource)"
            );
            audit.error("is_op_dup", text);
        }
        if operation.attribute("role_after_failure").is_some() {
            audit.deprecate_setting("role_after_failure", "unpack_operation", "role_after_failure", "");
        }
        let on_fail = operation.attribute("on-fail").map(str::to_ascii_lowercase);
        if on_fail.as_deref() == Some("fence") && !status.options.fencing_enabled {
            let text = format!(
                "Resetting 'on-fail' for operation '{id}' to 'stop' because 'fence' is not valid when fencing is disabled"
            );
            audit.error("unpack_operation", text);
        }
        if name == "stop" && matches!(on_fail.as_deref(), Some("standby" | "demote" | "stop")) {
            let (rsc, value) = (&status[rsc].id, on_fail.unwrap_or_default());
            let text = format!(
                "Resetting 'on-fail' for {rsc} stop action to default value because '{value}' is not allowed for stop"
            );
            audit.error("unpack_operation_on_fail", text);
        }
    }
}

/// Reports constraints that name unknown resources or tags, or that have invalid or deprecated attributes.
fn audit_constraints(status: &Status, audit: &mut Audit) {
    let cib = &status.input.cib;
    let Some(section) = status.input.section("constraints") else { return };
    for element in cib.elements(section) {
        let (ends, function): (&[&str], _) = match cib.name(element) {
            Some("rsc_location") => (&["rsc"], "unpack_location_tags"),
            Some("rsc_colocation") => (&["rsc", "with-rsc"], "unpack_colocation_tags"),
            Some("rsc_order") => (&["first", "then"], "unpack_order_tags"),
            Some("rsc_ticket") => (&["rsc"], "unpack_rsc_ticket_tags"),
            _ => continue,
        };
        let id = cib.id(element).unwrap_or_default();
        let names = ends.iter().filter_map(|end| cib.attribute(element, end));
        if let Some(name) = names.into_iter().find(|name| resolve(status, name).is_none()) {
            let text = format!("Ignoring constraint '{id}' because '{name}' is not a valid resource or tag");
            audit.error(function, text);
        }
        let sets = sets_of(status, element);
        if sets.is_none_or(|sets| sets.iter().any(|set| set.members.contains(&None))) {
            let text = format!("Ignoring resource sets for constraint '{id}' because a resource or tag is missing");
            audit.error("pcmk__expand_tags_in_sets", text);
        }
        if let Some(pattern) =
            cib.attribute(element, "rsc-pattern").filter(|text| parse_resource_pattern(text).is_err())
        {
            let text = format!("Ignoring constraint '{id}' because rsc-pattern has invalid value '{pattern}'");
            audit.error("unpack_simple_location", text);
        }
        audit_constraint_values(status, element, id, audit);
        audit_deprecated_attributes(status, element, audit);
    }
}

/// Reports invalid values in a colocation or ordering constraint, and colocations of two tags.
fn audit_constraint_values(status: &Status, element: Element, id: &str, audit: &mut Audit) {
    let cib = &status.input.cib;
    let field = |name| cib.attribute(element, name);
    if cib.is_named(element, "rsc_colocation") {
        let is_tag = |name| field(name).is_some_and(|name| matches!(resolve(status, name), Some(Target::Tag(_))));
        if is_tag("rsc") && is_tag("with-rsc") {
            let text = format!("Ignoring constraint '{id}' because two templates or tags cannot be colocated");
            audit.error("unpack_colocation_tags", text);
        }
        if field("influence").is_some_and(|value| parse_boolean(value).is_none()) {
            let text = format!("Constraint '{id}' has invalid value for influence (using default)");
            audit.error("unpack_influence", text);
        }
    } else if cib.is_named(element, "rsc_order")
        && let Some(kind) = field("kind")
    {
        if !is_one_of(kind, &["mandatory", "optional", "serialize"]) {
            let text = format!("Resetting 'kind' for constraint {id} to 'Mandatory' because '{kind}' is not valid");
            audit.error("get_ordering_type", text);
        } else if is_one_of(kind, &["serialize"]) && field("symmetrical").and_then(parse_boolean) == Some(true) {
            let text = format!("Ignoring symmetrical for '{id}' because not valid with kind of 'Serialize'");
            audit.warn("get_ordering_symmetry", text);
        }
    }
}

/// Warns about deprecated attributes of a constraint, once for each kind of attribute.
fn audit_deprecated_attributes(status: &Status, element: Element, audit: &mut Audit) {
    let cib = &status.input.cib;
    let has = |name| cib.attribute(element, name).is_some();
    if cib.is_named(element, "rsc_order") {
        if has("score") && !has("kind") {
            audit.deprecate_setting(
                "order-score",
                "get_ordering_type",
                "'score' in rsc_order",
                " (use 'kind' instead)",
            );
        }
        if has("first-instance") || has("then-instance") {
            let subject = "first-instance and then-instance";
            audit.deprecate_setting("order-instance", "get_ordering_resource", subject, ".");
        }
        if has("require-all") {
            let replacement = " (use clone-min clone meta-attribute instead)";
            let subject = "require-all in ordering constraints";
            audit.deprecate_setting("require-all", "get_minimum_first_instances", subject, replacement);
        }
    }
    for name in ["rsc-instance", "with-rsc-instance"].into_iter().filter(|name| has(name)) {
        audit.deprecate_setting("instance", "unpack_simple_colocation", name, ".");
    }
}

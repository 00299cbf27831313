//! Creates resources from their definitions.

use super::{
    definition::{complete_definition, define},
    make_anonymous, read_bundle, read_clone,
};
use crate::{
    Definition, DefinitionId, Discovery, Entry, Group, Kind, NoQuorumPolicy, NodeIndex, NodeIndices, Recovery,
    Resource, Role, RscFlags, RscId, Scores, Status, parse_at_least,
};
use core_cib_model::values::{INFINITY, is_true, parse_boolean, parse_interval_in, parse_score};
use core_types::Change;
use core_types::Level;
use core_xml::Element;

/// Creates the configured resources.
pub(super) fn read_resources(status: &mut Status) {
    let input = status.input.clone();
    let cib = &input.cib;
    for element in input.section("resources").into_iter().flat_map(|section| cib.elements(section)) {
        let Some(id) = cib.id(element).filter(|id| !id.is_empty() && !cib.is_named(element, "template")) else {
            continue;
        };
        if let Some(rsc) = create_configured(status, element, None, None) {
            status.resources.add_outermost(rsc);
        } else if !status.is_too_complex() {
            let text = format!(
                "Ignoring <{}> resource '{id}' because configuration is invalid",
                cib.name(element).unwrap_or_default()
            );
            status.log.report(Level::Error, "unpack_resources", text);
        }
    }
}

/// Creates a resource that is not in the CIB, with what it inherits from `parent` and the defaults. `element` is
/// its kind, such as `primitive`. `content` is the element that a clone contains.
pub(crate) fn create_generated(
    status: &mut Status,
    parent: Option<RscId>,
    id: String,
    element: &str,
    definition: Definition,
    content: Option<Element>,
) -> Option<RscId> {
    let mut definition = Definition { id, element: element.to_owned(), ..definition };
    definition.meta = definition.generated_meta();
    complete_definition(status, &mut definition, &[], parent.map(|parent| status.resources.definition(parent)));
    let definition = status.resources.define(definition, None)?;
    create_resource(status, definition, parent, None, content)
}

/// Creates a resource from its element. Returns `None` if the configuration is invalid.
pub(crate) fn create_configured(
    status: &mut Status,
    element: Element,
    parent: Option<RscId>,
    instance: Option<u32>,
) -> Option<RscId> {
    if status.is_too_complex() {
        return None;
    }
    let definition = define(status, element, parent)?;
    let rsc = create_resource(status, definition, parent, instance, Some(element))?;
    if let Some(template) = status.input.cib.attribute(element, "template") {
        status.tags.add(template, &status.resources.definition(rsc).id);
    }
    Some(rsc)
}

/// Creates a resource with everything inside it. Resources that the cluster adds itself have no element. Returns
/// `None` and discards them all if the resource is invalid or the CIB is too complex.
fn create_resource(
    status: &mut Status,
    definition: DefinitionId,
    parent: Option<RscId>,
    instance: Option<u32>,
    element: Option<Element>,
) -> Option<RscId> {
    let resource = new_resource(status, definition, parent, instance);
    status.options.has_fence_device |= resource.is(RscFlags::FENCE_DEVICE);
    let id = status.resources.add(resource)?;
    let is_promotable_parent = status[status.resources.top_level(id)].is(RscFlags::PROMOTABLE);
    if let Some(role) = target_role(status, id) {
        status[id].target_role = Some(role);
        status[id].next_role = role;
    }
    // each resource has a table with all nodes
    let is_affordable = status.count_steps(id, 2000 + 20 * status.nodes.count());
    let created = match status.resources.definition(id).element.as_str() {
        _ if !is_affordable => None,
        "primitive" => check_primitive(status, id, is_promotable_parent),
        "group" => read_group(status, id, element?),
        "clone" | "master" => read_clone(status, id, element?),
        "bundle" => read_bundle(status, id, element?),
        _ => None,
    };
    if created.is_none() {
        status.resources.discard_from(id);
        return None;
    }
    let is_guest = status[id].is_connection && status.resources.meta(id, "container").is_some();
    if status.options.is_symmetric {
        add_default_scores(status, id);
    } else if is_guest {
        status.add_location(id, None, 0);
    }
    status.resources.publish(id);
    Some(id)
}

/// Returns a stopped resource with the flags and settings from its definition's meta-attributes. It is a primitive
/// without children until the caller unpacks its kind.
fn new_resource(status: &Status, definition: DefinitionId, parent: Option<RscId>, instance: Option<u32>) -> Resource {
    let options = &status.options;
    let from = &status.resources[definition];
    let meta = |name: &str| from.meta.get(name).map(String::as_str);
    let is_set = |name| meta(name).is_some_and(is_true);
    let number = |name| meta(name).filter(|value| !value.eq_ignore_ascii_case("default")).map(parse_score);
    let is_connection = from.is_connection();
    let is_remote = is_connection && meta("container").is_none();
    let mut flags = RscFlags::empty();
    flags.set(RscFlags::CRITICAL, meta("critical").is_none_or(is_true));
    flags.set(RscFlags::NOTIFY, is_set("notify"));
    flags.set(RscFlags::ALLOW_MIGRATE, meta("allow-migrate").map_or(is_remote, is_true));
    let managed = meta("is-managed").filter(|value| !value.eq_ignore_ascii_case("default"));
    let in_maintenance = is_set("maintenance") || options.maintenance_mode;
    flags.set(RscFlags::MAINTENANCE, in_maintenance);
    flags.set(RscFlags::MANAGED, !in_maintenance && managed.is_none_or(is_true));
    let is_clone = matches!(from.element.as_str(), "clone" | "master");
    if is_clone || parent.is_some_and(|parent| status[status.resources.top_level(parent)].is_clone()) {
        let shares_nodes = status.has(Change::ManyPerNodeMeansUnique) && parse_at_least(meta("clone-node-max"), 0) > 1;
        flags.set(RscFlags::UNIQUE, meta("globally-unique").map_or(shares_nodes, is_true));
        flags.set(RscFlags::PROMOTABLE, is_set("promotable") || from.element == "master");
    } else {
        flags |= RscFlags::UNIQUE;
    }
    flags.set(RscFlags::FENCE_DEVICE, from.is_of_class("stonith"));
    flags |= requirements(status, meta("requires"), flags, is_connection && from.element == "primitive");
    let millis = |text: &str| parse_interval_in(text, status.input.release);
    let mut failure_timeout = meta("failure-timeout").and_then(millis).unwrap_or(0) / 1000;
    let mut reconnect_interval = 0;
    let id = match instance {
        Some(number) => format!("{}:{number}", from.id),
        None => from.id.clone(),
    };
    if is_remote && let Some(interval) = status.parameters_of(from, None).get("reconnect_interval") {
        reconnect_interval = millis(interval).unwrap_or(0);
        failure_timeout = reconnect_interval / 1000;
    }
    Resource {
        id,
        history_name: None,
        definition,
        kind: Kind::Primitive,
        parent,
        children: Vec::new(),
        instance,
        flags,
        role: Role::Stopped,
        target_role: None,
        next_role: Role::Unknown,
        recovery: match meta("multiple-active").map(str::to_ascii_lowercase).as_deref() {
            Some("stop_only") => Recovery::StopOnly,
            Some("block") => Recovery::Block,
            Some("stop_unexpected") => Recovery::StopUnexpected,
            _ => Recovery::StopStart,
        },
        priority: meta("priority").map_or(0, parse_score),
        stickiness: number("resource-stickiness").unwrap_or(0),
        migration_threshold: match number("migration-threshold") {
            Some(..0) if status.has(Change::NegativeThresholdIsDefault) => INFINITY,
            Some(..0) => 1,
            Some(threshold) => threshold,
            None => INFINITY,
        },
        failure_timeout: i64::from(failure_timeout),
        reconnect_interval,
        is_connection,
        exclusive_discovery: false,
        restarts_with_optional: meta("restart-type").is_some_and(|kind| kind.eq_ignore_ascii_case("restart")),
        running_on: NodeIndices::new(),
        known_on: NodeIndices::new(),
        allowed: Scores::default(),
        pending: None,
        partial_migration: None,
        dangling_migrations: Vec::new(),
        container: None,
        fillers: Vec::new(),
        assigned: None,
        lock: None,
    }
}

/// Returns the `NEEDS_*` flags for the meta-attribute `requires`, or the default for a missing or invalid one.
fn requirements(status: &Status, requires: Option<&str>, flags: RscFlags, is_connection: bool) -> RscFlags {
    let options = &status.options;
    let is_device = flags.contains(RscFlags::FENCE_DEVICE);
    let unfencing = RscFlags::NEEDS_FENCING | RscFlags::NEEDS_UNFENCING;
    match requires.map(str::to_ascii_lowercase).as_deref() {
        Some("nothing") => RscFlags::empty(),
        Some("quorum") => RscFlags::NEEDS_QUORUM,
        Some("fencing") => RscFlags::NEEDS_FENCING,
        Some("unfencing") if is_device || !options.fencing_enabled => RscFlags::NEEDS_QUORUM,
        Some("unfencing") => unfencing,
        _ if is_device || is_connection => RscFlags::NEEDS_QUORUM,
        _ if options.unfencing && options.fencing_enabled => unfencing,
        _ if options.unfencing => RscFlags::NEEDS_QUORUM,
        _ if options.fencing_enabled => RscFlags::NEEDS_FENCING,
        _ if options.no_quorum_policy == NoQuorumPolicy::Ignore => RscFlags::empty(),
        _ => RscFlags::NEEDS_QUORUM,
    }
}

/// Returns the role that `target-role` limits a resource to: stopped, or unpromoted in a promotable clone. Returns `None` for other values.
fn target_role(status: &Status, rsc: RscId) -> Option<Role> {
    let text = status.resources.meta(rsc, "target-role")?;
    match Role::parse(text)? {
        Role::Stopped => Some(Role::Stopped),
        Role::Unpromoted if status[status.resources.top_level(rsc)].is(RscFlags::PROMOTABLE) => Some(Role::Unpromoted),
        _ => None,
    }
}

/// Checks whether a primitive's agent supports promotion if its clone needs that. Returns `None` if it does
/// not. Makes instances interchangeable if the agent's class knows no instances.
fn check_primitive(status: &mut Status, rsc: RscId, is_promotable: bool) -> Option<()> {
    let definition = status.resources.definition(rsc);
    let is_ocf = definition.is_of_class("ocf");
    let can_be_unique = is_ocf || definition.is_of_class("stonith");
    let top = status.resources.top_level(rsc);
    if !can_be_unique && status[rsc].is(RscFlags::UNIQUE) && status[top].is_clone() {
        make_anonymous(status, top, rsc);
    }
    if is_promotable && !is_ocf {
        let (id, class) = (&status[rsc].id, status.resources.definition(rsc).class.as_deref().unwrap_or_default());
        let text =
            format!("Resource {id} is of type {class} and therefore cannot be used as a promotable clone resource");
        status.log.report(Level::Error, "native_unpack", text);
        return None;
    }
    Some(())
}

/// Reads a group's options and creates its members. Skips invalid members, and never returns `None`.
fn read_group(status: &mut Status, group: RscId, element: Element) -> Option<()> {
    let is_unset_or_true = |value: Option<&str>| value.and_then(parse_boolean) != Some(false);
    status[group].kind = Kind::Group(Group {
        is_ordered: is_unset_or_true(status.resources.meta(group, "ordered")),
        is_colocated: is_unset_or_true(status.resources.meta(group, "collocated")),
    });
    let input = status.input.clone();
    let instance = status[group].instance;
    for member in input.cib.elements(element).filter(|member| input.cib.is_named(*member, "primitive")) {
        if let Some(member) = create_configured(status, member, Some(group), instance) {
            status[group].children.push(member);
        }
    }
    Some(())
}

/// Allows a resource and everything inside it on every node, except where probes are restricted.
fn add_default_scores(status: &mut Status, rsc: RscId) {
    let nodes = status.nodes.ids().filter(|node| status[*node].discovery != Discovery::Never);
    let defaults: Vec<(NodeIndex, Entry)> = nodes.map(|node| (node, status.default_entry(node))).collect();
    let mut pending = vec![rsc];
    while let Some(rsc) = pending.pop() {
        let resource = &mut status[rsc];
        if resource.exclusive_discovery {
            continue;
        }
        pending.extend(&resource.children);
        if resource.allowed == Scores::default() {
            resource.allowed = defaults.iter().copied().collect();
            continue;
        }
        for (node, default) in &defaults {
            if resource.allowed.get(*node).is_none() {
                resource.allowed.insert(*node, *default);
            }
        }
    }
}

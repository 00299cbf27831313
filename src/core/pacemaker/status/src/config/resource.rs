//! Creates resources from their definitions.

use super::{
    definition::{complete_definition, define},
    make_anonymous, read_bundle, read_clone,
};
use crate::{
    Definition, DefinitionId, Discovery, Entry, Group, Kind, NoQuorumPolicy, NodeIndex, NodeIndices, Resource, Role,
    RscFlags, RscId, Scores, Status,
};
use core_cib_model::{
    meta::{self, Requirement},
    values::{Key, parse_interval, whole_seconds},
};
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
    let is_guest = status[id].is_connection && status.resources.meta_text(id, "container").is_some();
    if status.options.is_symmetric {
        add_default_scores(status, id);
    } else if is_guest {
        status.add_location(id, None, 0);
    }
    status.resources.publish(id);
    Some(id)
}

/// Returns the flags that a definition's meta-attributes give a resource.
fn read_flags(status: &Status, from: &Definition, parent: Option<RscId>) -> RscFlags {
    let (values, release) = (&from.meta, status.input.release);
    let is_set = |key: Key<bool>| key.get(values, release);

    let mut flags = RscFlags::empty();
    flags.set(RscFlags::CRITICAL, is_set(meta::CRITICAL));
    flags.set(RscFlags::NOTIFY, is_set(meta::NOTIFY));
    flags.set(RscFlags::ALLOW_MIGRATE, meta::ALLOW_MIGRATE.get(values, release).unwrap_or_else(|| is_remote(from)));
    flags.set(RscFlags::FENCE_DEVICE, from.is_of_class("stonith"));

    let in_maintenance = is_set(meta::MAINTENANCE) || status.options.maintenance_mode;
    flags.set(RscFlags::MAINTENANCE, in_maintenance);
    flags.set(RscFlags::MANAGED, !in_maintenance && is_set(meta::IS_MANAGED));

    let is_clone = matches!(from.element.as_str(), "clone" | "master");
    if is_clone || parent.is_some_and(|parent| status[status.resources.top_level(parent)].is_clone()) {
        let shares_nodes =
            status.has(Change::ManyPerNodeMeansUnique) && meta::CLONE_NODE_MAX.get(values, release) > Some(1);
        flags.set(RscFlags::UNIQUE, meta::GLOBALLY_UNIQUE.get(values, release).unwrap_or(shares_nodes));
        flags.set(RscFlags::PROMOTABLE, is_set(meta::PROMOTABLE) || from.element == "master");
    } else {
        flags |= RscFlags::UNIQUE;
    }

    let is_connection = from.is_connection() && from.element == "primitive";
    flags | requirements(status, meta::REQUIRES.get(values, release), flags, is_connection)
}

/// Returns whether a definition is that of the connection to a remote node, and not to a guest.
fn is_remote(definition: &Definition) -> bool {
    definition.is_connection() && !definition.meta.contains_key("container")
}

/// Returns a stopped resource with the flags and settings from its definition's meta-attributes. It is a primitive
/// without children until the caller unpacks its kind.
fn new_resource(status: &Status, definition: DefinitionId, parent: Option<RscId>, instance: Option<u32>) -> Resource {
    let from = &status.resources[definition];
    let (values, release) = (&from.meta, status.input.release);

    // A connection is tried again when its failure expires.
    let mut failure_timeout = meta::FAILURE_TIMEOUT.get(values, release);
    let mut reconnect_interval = None;
    if is_remote(from)
        && let Some(text) = status.parameters_of(from, None).get("reconnect_interval")
    {
        reconnect_interval = parse_interval(text, release).filter(|interval| !interval.is_zero());
        failure_timeout = reconnect_interval.and_then(whole_seconds);
    }

    let id = match instance {
        Some(number) => format!("{}:{number}", from.id),
        None => from.id.clone(),
    };

    Resource {
        id,
        history_name: None,
        definition,
        kind: Kind::Primitive,
        parent,
        children: Vec::new(),
        instance,
        flags: read_flags(status, from, parent),
        role: Role::Stopped,
        target_role: None,
        next_role: Role::Unknown,
        recovery: meta::MULTIPLE_ACTIVE.get(values, release),
        priority: meta::PRIORITY.get(values, release),
        stickiness: meta::STICKINESS.get(values, release),
        migration_threshold: meta::MIGRATION_THRESHOLD.get(values, release),
        failure_timeout,
        reconnect_interval,
        is_connection: from.is_connection(),
        exclusive_discovery: false,
        restarts_with_optional: meta::RESTARTS_WITH_OPTIONAL.get(values, release),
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
fn requirements(status: &Status, requires: Option<Requirement>, flags: RscFlags, is_connection: bool) -> RscFlags {
    let options = &status.options;
    let is_device = flags.contains(RscFlags::FENCE_DEVICE);
    let unfencing = RscFlags::NEEDS_FENCING | RscFlags::NEEDS_UNFENCING;
    match requires {
        Some(Requirement::Nothing) => RscFlags::empty(),
        Some(Requirement::Quorum) => RscFlags::NEEDS_QUORUM,
        Some(Requirement::Fencing) => RscFlags::NEEDS_FENCING,
        Some(Requirement::Unfencing) if is_device || !options.fencing_enabled => RscFlags::NEEDS_QUORUM,
        Some(Requirement::Unfencing) => unfencing,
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
    match status.resources.meta(rsc, meta::TARGET_ROLE)? {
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
    status[group].kind = Kind::Group(Group {
        is_ordered: status.resources.meta(group, meta::GROUP_ORDERED),
        is_colocated: status.resources.meta(group, meta::GROUP_COLOCATED),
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

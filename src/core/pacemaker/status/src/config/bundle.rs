//! Bundles: containers, their addresses, and a resource that runs inside each.
//!
//! A bundle becomes several resources: a clone of its primitive, and for each replica a container, an address, and the connection
//! to the executor in the container, which is a node of the cluster.

use super::{container::Containers, create_generated, remote::connection_definition, to_map};
use crate::{Bundle, Definition, Discovery, Entry, Kind, Operation, Replica, RscFlags, RscId, Scores, Status};
use core_cib_model::values::INFINITY;
use core_types::{Change, Level};
use core_xml::{Element, sanitize_id};
use std::collections::BTreeMap;

/// Preference of a bundle's resource for the node inside its own container.
const OWN_NODE_SCORE: i32 = 500;

/// Handles a bundle whose `control-port` leaves room for one replica on a host, although it is configured for more.
fn report_single_replica(status: &mut Status, rsc: RscId) {
    let id = &status[rsc].id;
    if status.has(Change::ControlPortEndsUniqueness) {
        let text = format!("Using replicas-per-host=1 for {id} because specifying control-port requires it");
        status.log.report(Level::Warning, "valid_network", text);
        status[rsc].flags.remove(RscFlags::UNIQUE);
    } else {
        let text = format!("Specifying the 'control-port' for {id} requires 'replicas-per-host=1'");
        status.log.report(Level::Error, "valid_network", text);
    }
}

/// Creates the resources of a bundle. Returns `None` if it is invalid, such as with a primitive but no network.
pub(super) fn read_bundle(status: &mut Status, rsc: RscId, element: Element) -> Option<()> {
    let mut containers = Containers::read(&status.input.cib, element)?;
    // its parts must know that they belong to a bundle
    status[rsc].kind = Kind::Bundle(Box::default());
    if containers.per_host == 1 {
        status[rsc].flags.remove(RscFlags::UNIQUE);
    }
    let mut clone = None;
    if let Some(primitive) = status.input.cib.child(element, Some("primitive")) {
        let wanted_per_host = containers.per_host;
        containers.add_executor()?;
        if containers.per_host != wanted_per_host {
            report_single_replica(status, rsc);
        }
        clone = Some(clone_primitive(status, rsc, &containers, primitive)?);
    }
    let instances = clone.map_or_else(Vec::new, |clone| status[clone].children.clone());
    // the container needs the capacity that is configured for its content
    let content = instances.first().map(|instance| status.resources.definition_mut(*instance));
    let utilization = content.map_or_default(|content| std::mem::take(&mut content.utilization));
    let addresses = containers.addresses(clone.map_or(containers.replica_count as usize, |_| instances.len()));
    let hosts = containers.host_options(&addresses);
    let mut replicas = Vec::new();
    for (offset, address) in addresses.into_iter().enumerate() {
        let technology = &containers.technology;
        let parameters = containers.parameters(offset, address.as_deref(), &hosts);
        let container = create_part(status, rsc, &format!("{technology}-{offset}"), technology, parameters)?;
        status.resources.definition_mut(container).utilization = utilization.clone();
        let ip = match &address {
            Some(address) => Some(create_part(
                status,
                rsc,
                &format!("ip-{address}"),
                "IPaddr2",
                containers.address_parameters(address),
            )?),
            None => None,
        };
        let child = instances.get(offset).copied();
        let offset = u32::try_from(offset).ok()?;
        let mut replica = Replica { offset, address, ip, child, container, connection: None, node: None };
        if let Some(child) = child {
            connect_replica(status, rsc, &mut replica, child, &containers.port())?;
        }
        replicas.push(replica);
    }
    let Containers { technology, image, per_host, .. } = containers;
    status[rsc].children.extend(clone);
    status[rsc].kind = Kind::Bundle(Box::new(Bundle { technology, image, child: clone, replicas, per_host }));
    Some(())
}

/// Creates the clone of a bundle's primitive, with one instance for each replica. It is promotable if the bundle
/// has a `promoted-max`.
fn clone_primitive(status: &mut Status, rsc: RscId, bundle: &Containers, primitive: Element) -> Option<RscId> {
    let suffix = if bundle.promoted_max > 0 { "master" } else { "clone" };
    let is_unique = (bundle.per_host > 1).to_string();
    let (max, per_host) = (bundle.replica_count.to_string(), bundle.per_host.to_string());
    let mut meta = to_map([
        ("ordered", "true"),
        ("clone-max", &max),
        ("clone-node-max", &per_host),
        ("globally-unique", &is_unique),
    ]);
    if bundle.promoted_max > 0 {
        meta.append(&mut to_map([("promotable", "true"), ("promoted-max", &bundle.promoted_max.to_string())]));
    }
    let id = format!("{}-{suffix}", status[rsc].id);
    let definition = Definition { inheritable: meta.clone(), fixed_meta: meta, ..Definition::default() };
    let clone = create_generated(status, Some(rsc), sanitize_id(&id), "clone", definition, Some(primitive))?;
    let instances = status[clone].children.clone();
    for instance in &instances {
        status[*instance].exclusive_discovery = true;
        if status[*instance].is(RscFlags::NOTIFY) {
            status[clone].flags |= RscFlags::NOTIFY;
        }
    }
    let target = status.resources.meta_text(*instances.first()?, "container-attribute-target").map(str::to_owned);
    if let Some(target) = target {
        for rsc in [rsc, clone] {
            let meta = &mut status.resources.definition_mut(rsc).meta;
            meta.insert("container-attribute-target".to_owned(), target.clone());
        }
    }
    Some(clone)
}

/// Adds a primitive of `ocf:heartbeat` with a monitor every 60 s to a bundle. Its id is the bundle's with `suffix`.
fn create_part(
    status: &mut Status,
    bundle: RscId,
    suffix: &str,
    agent: &str,
    parameters: BTreeMap<String, String>,
) -> Option<RscId> {
    let id = sanitize_id(&format!("{}-{suffix}", status[bundle].id));
    let definition = Definition {
        class: Some("ocf".to_owned()),
        provider: Some("heartbeat".to_owned()),
        agent: Some(agent.to_owned()),
        operations: vec![Operation::generated(&id, "monitor", "60s", None)],
        fixed_parameters: parameters,
        ..Definition::default()
    };
    let part = create_generated(status, Some(bundle), id, "primitive", definition, None)?;
    status[bundle].children.push(part);
    Some(part)
}

/// Creates the node inside a container and the connection to it.
fn connect_replica(status: &mut Status, rsc: RscId, replica: &mut Replica, child: RscId, port: &str) -> Option<()> {
    let mut id = format!("{}-{}", status[rsc].id, replica.offset);
    if status.resources.find(&id).is_some() {
        id = format!("pcmk-internal-{}-remote-{}", status[child].id, replica.offset);
    }
    let node = status.nodes.find_or_add_remote(&id)?;
    status[node].score = -INFINITY;
    status[node].discovery = Discovery::Never;
    for top in status.resources.outermost().to_vec() {
        for rsc in status.resources.tree(top) {
            if let Some(entry) = status[rsc].allowed.get_mut(node) {
                *entry = Entry { score: -INFINITY, discovery: Discovery::Never, ..*entry };
            }
        }
    }
    let entry = Entry { score: OWN_NODE_SCORE, discovery: Discovery::Exclusive, count: 0 };
    status[child].allowed = Scores::default();
    status[child].allowed.insert(node, entry);
    if let Some(clone) = status[child].parent {
        status[clone].allowed.insert(node, Entry { score: -INFINITY, ..entry });
    }
    let container = status[replica.container].id.clone();
    let address = replica.address.as_deref().unwrap_or("#uname");
    let server = (Some(address), Some(port));
    let definition = connection_definition(&id, &container, server, None);
    let connection = create_generated(status, Some(rsc), id, "primitive", definition, None)?;
    let remote: Vec<_> = status.nodes.ids().filter(|node| status.is_guest_or_remote(*node)).collect();
    for node in remote {
        if let Some(entry) = status[connection].allowed.get_mut(node) {
            entry.score = -INFINITY;
        }
    }
    status[connection].flags |= RscFlags::REMOTE_ON_REMOTE;
    status[connection].container = Some(replica.container);
    status[node].connection = Some(connection);
    status[node].attributes.insert("#kind".to_owned(), "container".to_owned());
    status[rsc].children.push(connection);
    replica.connection = Some(connection);
    replica.node = Some(node);
    Some(())
}

//! Reads the nodelist and finds the local node in it.

use super::links::{link_number_error, resolve};
use super::{Member, TotemConfig, TransportKind};
use crate::error::Error;
use crate::map::Map;
use crate::system_info::{IpVersion, SystemInfo};
use core_types::{INTERFACE_MAX, NodeId};
use std::net::{IpAddr, Ipv4Addr};

/// The upper limit for knet's node ids (`KNET_MAX_HOST`). Ids must be lower.
const KNET_HOST_MAX: u32 = 65536;
/// The key with the local node's position in the nodelist.
const LOCAL_POSITION: &str = "nodelist.local_node_pos";

/// Returns position, name and full key of all keys `nodelist.node.POSITION.NAME`.
fn node_keys(map: &Map) -> impl Iterator<Item = (u32, &str, &str)> {
    const PREFIX: &str = "nodelist.node.";
    map.iter(PREFIX).filter_map(|(key, _)| {
        let (position, name) = key[PREFIX.len()..].split_once('.')?;
        Some((position.parse().ok()?, name, key))
    })
}

/// Returns the link number of a key `ringNUMBER_addr`, or `None` for other keys.
fn link_of(name: &str) -> Option<u32> {
    name.strip_prefix("ring")?.strip_suffix("_addr")?.parse().ok()
}

/// Returns all nodes' names and addresses on link 0 with the nodes' positions.
fn node_names(map: &Map) -> impl Iterator<Item = (u32, &str)> {
    let names = node_keys(map).filter(|(_, name, _)| matches!(*name, "name" | "ring0_addr"));
    names.filter_map(|(position, _, key)| Some((position, map.text(key)?)))
}

/// Returns the position of the first node whose `name` or `ring0_addr` is `wanted`. With `short`, only the part of
/// these before the first dot is compared.
fn find_name(map: &Map, wanted: &str, short: bool) -> Option<u32> {
    let cut = |name: &'_ str| -> usize { if short { name.find('.').unwrap_or(name.len()) } else { name.len() } };
    node_names(map).find(|(_, name)| &name[..cut(name)] == wanted).map(|(position, _)| position)
}

/// Returns the position in the nodelist of the node whose `name` or `ring0_addr` is the host name. Tries ever shorter
/// domains, and finally compares without any domain.
fn find_position_by_host_name(map: &Map, host_name: &str) -> Option<u32> {
    let mut name = host_name;
    loop {
        if let Some(position) = find_name(map, name, false) {
            return Some(position);
        }
        match name.rfind('.') {
            Some(dot) => name = &name[..dot],
            None => return find_name(map, name, true),
        }
    }
}

/// Finds the node with a name or an address of a local interface.
fn find_by_interface(map: &Map, system: &dyn SystemInfo, addresses: &[IpAddr]) -> Option<u32> {
    addresses.iter().find_map(|&address| {
        let name = system.name_of(address);
        let by_name = name.and_then(|name| {
            let short = name.split('.').next().unwrap_or_default();
            find_name(map, &name, false).or_else(|| find_name(map, short, false))
        });
        by_name.or_else(|| if address.is_ipv4() { find_name(map, &address.to_string(), false) } else { None })
    })
}

/// Finds the node whose name or address resolves to a local address.
fn find_by_address(map: &Map, system: &dyn SystemInfo, addresses: &[IpAddr]) -> Option<u32> {
    let is_local = |name: &str| {
        let found = system.resolve(name, IpVersion::V6ThenV4);
        found.iter().any(|address| addresses.contains(address))
    };
    node_names(map).find(|(_, name)| is_local(name)).map(|(position, _)| position)
}

/// Finds the local node in the nodelist and publishes its position (`find_local_node`).
pub(crate) fn find_local(map: &mut Map, system: &dyn SystemInfo) -> Option<u32> {
    let mut host_name = system.node_name()?;
    if map.text("totem.transport") == Some("heartbeat") {
        host_name.make_ascii_lowercase(); // as Heartbeat names its nodes
    }
    let position = find_position_by_host_name(map, &host_name).or_else(|| {
        let addresses = system.local_addresses()?;
        find_by_interface(map, system, &addresses).or_else(|| find_by_address(map, system, &addresses))
    })?;
    let _ignored = map.set(LOCAL_POSITION, position); // the name is valid
    Some(position)
}

/// Returns the local node's position in the nodelist. Searches for it and publishes it if the map lacks it.
fn local_position(map: &mut Map, system: &dyn SystemInfo) -> Option<u32> {
    map.u32(LOCAL_POSITION).or_else(|| find_local(map, system))
}

/// Sets the local node's addresses as addresses to bind to.
pub(super) fn convert_nodelist_to_interface(map: &mut Map, system: &dyn SystemInfo) {
    let Some(position) = local_position(map, system) else { return };
    let addresses: Vec<_> = node_keys(map)
        .filter(|&(node, ..)| node == position)
        .filter_map(|(_, name, key)| Some((link_of(name)?, map.text(key)?.to_owned())))
        .collect();
    for (link, address) in addresses {
        let _ignored = map.set(&format!("totem.interface.{link}.bindnetaddr"), address); // the name is valid
    }
}

impl TotemConfig {
    /// With transport heartbeat, gives nodes without an address the unspecified one: services and their clients
    /// recognise nodes by `ring0_addr`. Fails for a node without an id.
    pub(crate) fn add_unused_addresses(&self, map: &mut Map) -> Result<(), Error> {
        if self.transport != TransportKind::Heartbeat {
            return Ok(());
        }
        let nodes: Vec<_> = node_names(map).map(|(position, name)| (position, name.to_owned())).collect();
        for (position, name) in nodes {
            if map.u32(&format!("nodelist.node.{position}.nodeid")).unwrap_or(0) == 0 {
                let reason = format!("Transport heartbeat requires an explicit nodeid for node '{name}'");
                return Err(Error::at_key(format!("nodelist.node.{position}.name"), reason));
            }
            let key = format!("nodelist.node.{position}.ring0_addr");
            if map.get(&key).is_none() {
                let _ignored = map.set(&key, Ipv4Addr::UNSPECIFIED.to_string()); // the name is valid
            }
        }
        Ok(())
    }

    /// Returns the node id generated from an IPv4 address, or `None` if this is impossible (`generate_nodeid`).
    pub(super) fn generated_nodeid(&self, system: &dyn SystemInfo, name: &str) -> Option<u32> {
        let IpAddr::V4(address) = resolve(system, name, IpVersion::V4)? else { return None };
        let id = u32::from(address);
        let id = if self.clear_node_high_bit { id & 0x7fff_ffff } else { id };
        Some(id).filter(|&id| id != u32::MAX)
    }

    /// Sets the local node id from the nodelist, or generates it from an IPv4 address. Fails if knet has no explicit
    /// id, or none can be generated. Does nothing if the local node is not listed.
    pub(super) fn read_local_node(&mut self, map: &mut Map, system: &dyn SystemInfo) -> Result<(), Error> {
        let Some(position) = local_position(map, system) else { return Ok(()) };
        map.set_read_only(LOCAL_POSITION, false, true);
        let key = format!("nodelist.node.{position}.nodeid");
        let mut id = map.u32(&key).unwrap_or(0);
        if id == 0 && self.transport == TransportKind::Knet {
            return Err(Error::at_key(key, "Knet requires an explicit nodeid for the local node"));
        }
        if id == 0 {
            let address = map.text(&format!("nodelist.node.{position}.ring0_addr")).unwrap_or_default();
            let failed = || Error::at_key(key, "An IPV6 network requires that a node ID be specified");
            id = self.generated_nodeid(system, address).ok_or_else(failed)?;
        }
        self.nodeid = NodeId(id);
        Ok(())
    }

    /// Reads the addresses of all nodes (`put_nodelist_members_to_config`) and completes the links with them.
    pub(crate) fn read_members(&mut self, map: &mut Map, system: &dyn SystemInfo) -> Result<(), Error> {
        self.links.iter_mut().for_each(|link| link.members.clear());
        let addresses: Vec<_> = node_keys(map)
            .filter_map(|(node, name, key)| Some((node, link_of(name)?, key.to_owned(), map.text(key)?.to_owned())))
            .collect();
        for (node, link, key, name) in addresses {
            let link =
                usize::try_from(link).ok().filter(|&n| n < INTERFACE_MAX).ok_or_else(|| link_number_error(link))?;
            let nodeid = self.member_nodeid(map, system, node, &name)?;
            let failed = || Error::at_key(key, format!("failed to parse node address '{name}'"));
            let address = self.resolve(system, &name).ok_or_else(failed)?;
            self.add_member(link, Member { nodeid, address })?;
            self.links[link].configured = true;
        }
        let position = find_local(map, system);
        self.finish_links(map, system, position);
        Ok(())
    }

    /// Returns the id of the node at position `node`. Fails if knet has no valid explicit id. For other transports,
    /// generates a missing id from `ring0_addr` and publishes it. `name` is the address for error messages.
    fn member_nodeid(&self, map: &mut Map, system: &dyn SystemInfo, node: u32, name: &str) -> Result<NodeId, Error> {
        let key = format!("nodelist.node.{node}.nodeid");
        let mut id = map.u32(&key).unwrap_or(0);
        if self.transport == TransportKind::Knet {
            if id == 0 {
                let reason = format!("Knet requires an explicit nodeid to be specified for address '{name}'.");
                return Err(Error::at_key(key, reason));
            }
            if id >= KNET_HOST_MAX {
                let reason = format!("Knet requires nodeid to be less than {KNET_HOST_MAX} for address '{name}'.");
                return Err(Error::at_key(key, reason));
            }
        } else if id == 0
            && let Some(first) = map.text(&format!("nodelist.node.{node}.ring0_addr"))
        {
            let reason = || format!("An IPV6 network requires that a node ID be specified for address '{name}'.");
            id = self.generated_nodeid(system, first).ok_or_else(|| Error::at_key(&key, reason()))?;
            let _ignored = map.set(&key, id); // the name is valid
        }
        Ok(NodeId(id))
    }

    /// Returns an error if an id is used twice (`check_for_duplicate_nodeids`).
    pub(super) fn check_duplicates(&self, map: &Map, system: &dyn SystemInfo) -> Result<(), Error> {
        let mut positions: Vec<u32> = node_keys(map).map(|(position, ..)| position).collect();
        positions.dedup();
        let mut found = None;
        for &position in &positions {
            let key = format!("nodelist.node.{position}.nodeid");
            let (id, generated) = match map.u32(&key) {
                Some(id) => (id, None),
                None => {
                    let address = map.text(&format!("nodelist.node.{position}.ring0_addr"));
                    let Some((address, id)) = address.and_then(|a| Some((a, self.generated_nodeid(system, a)?))) else {
                        continue;
                    };
                    (id, Some(address))
                }
            };
            if is_id_used_before(map, position, id) {
                let from = generated.map_or_default(|address| format!("(autogenerated from {address})"));
                found = Some(Error::at_key(key, format!("Nodeid {id}{from} appears twice in corosync.conf")));
            }
        }
        found.map_or(Ok(()), Err)
    }
}

/// Returns whether a node before `position` has this id. Like the reference, stops at the first key of a later
/// position.
fn is_id_used_before(map: &Map, position: u32, id: u32) -> bool {
    let before = node_keys(map).take_while(|&(other, ..)| other < position);
    let mut ids = before.filter(|(_, name, _)| *name == "nodeid").filter_map(|(_, _, key)| map.u32(key));
    ids.any(|other| other == id)
}

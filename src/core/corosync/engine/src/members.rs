//! Publishes the ring's members in the map (`runtime.members.*`).

use core_corosync_config::map::{Map, Value};
use core_types::NodeId;
use std::net::IpAddr;

/// Formats a node's addresses as the reference prints them: `r(0) ip(10.0.0.1) r(1) ip(10.1.0.1) `, with a blank after
/// each. The numbers are positions in the list, whatever the links' numbers are.
pub(crate) fn format_addresses(addresses: &[(u8, IpAddr)]) -> String {
    addresses.iter().enumerate().map(|(at, (_, address))| format!("r({at}) ip({address}) ")).collect()
}

/// Sets a node's status to "joined" and counts the join. Writes its addresses only at the first join.
pub(crate) fn publish_joined(map: &mut Map, node: NodeId, addresses: &[(u8, IpAddr)]) {
    let (ip, count) = (format!("runtime.members.{node}.ip"), format!("runtime.members.{node}.join_count"));
    if map.get(&ip).is_some() {
        set_key(map, &count, map.u32(&count).unwrap_or(0).wrapping_add(1));
    } else {
        set_key(map, &ip, format_addresses(addresses));
        set_key(map, &count, 1u32);
    }
    set_key(map, &format!("runtime.members.{node}.status"), "joined");
}

/// Sets a node's status to "left". Its other keys stay.
pub(crate) fn publish_left(map: &mut Map, node: NodeId) {
    set_key(map, &format!("runtime.members.{node}.status"), "left");
}

/// Sets a key. Panics if its name or value is invalid.
pub(crate) fn set_key(map: &mut Map, key: &str, value: impl Into<Value>) {
    map.set(key, value).expect("valid key and value");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_numbered_by_their_position() {
        let addresses = [(0, IpAddr::from([10, 0, 0, 1])), (3, IpAddr::from([10, 3, 0, 1]))];
        assert_eq!(format_addresses(&addresses), "r(0) ip(10.0.0.1) r(1) ip(10.3.0.1) ");
    }
}

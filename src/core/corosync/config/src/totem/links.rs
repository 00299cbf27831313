//! Reads the links from `totem.interface.*` (`get_interface_params`).

use super::{KnetProtocol, Link, Member, TotemConfig, TransportKind, Warning};
use crate::error::Error;
use crate::map::Map;
use crate::system_info::{IpVersion, SystemInfo};
use core_types::{INTERFACE_MAX, NodeId};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The default port of link 0.
const DEFAULT_PORT: u16 = 5405;
/// The default number of samples for a link's latency.
pub(super) const PING_PRECISION: u32 = 2048;
/// The default number of pongs until a link is up.
pub(super) const PONG_COUNT: u32 = 2;

/// Parses a number like C's `atoi`. Returns 0 if there is none.
fn leading_number(text: &str) -> u64 {
    let digits = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    if digits == 0 { 0 } else { text[..digits].parse().unwrap_or(u64::from(u32::MAX)) }
}

/// Returns the error for a link number above the maximum.
pub(super) fn link_number_error(number: impl std::fmt::Display) -> Error {
    let max = INTERFACE_MAX - 1;
    Error::new(format!("parse error in config: interface ring number {number} is bigger than allowed maximum {max}"))
}

impl TotemConfig {
    /// Returns the numbers of links with keys, in the keys' order. With transport udp, only `bindnetaddr` counts. Fails
    /// if a number is too high.
    fn numbered_links(&self, map: &Map) -> Result<Vec<usize>, Error> {
        let mut numbers = Vec::new();
        for (key, _) in map.iter("totem.interface.") {
            let Some((number, name)) = key["totem.interface.".len()..].split_once('.') else { continue };
            if self.transport == TransportKind::Udp && name != "bindnetaddr" {
                continue;
            }
            let number = leading_number(number);
            let number =
                usize::try_from(number).ok().filter(|&n| n < INTERFACE_MAX).ok_or_else(|| link_number_error(number))?;
            if !numbers.contains(&number) {
                numbers.push(number);
            }
        }
        Ok(numbers)
    }

    /// Reads the addresses, parameters and `member` sections of all links that have keys, at start.
    pub(super) fn read_links(
        &mut self,
        map: &Map,
        system: &dyn SystemInfo,
        warnings: &mut Vec<Warning>,
    ) -> Result<(), Error> {
        for number in self.numbered_links(map)? {
            self.read_addresses(map, system, number)?;
            self.read_fixed_parameters(map, number)?;
            self.read_knet_parameters(map, number);
            self.read_members_of_link(map, system, number, warnings)?;
        }
        Ok(())
    }

    /// Reads all links that have keys, during a reload. Addresses do not change; new ports and transports apply to new
    /// links only. As in the reference, an error ends this silently; the nodelist is checked afterwards.
    pub(crate) fn reread_links(&mut self, map: &Map, system: &dyn SystemInfo, warnings: &mut Vec<Warning>) {
        for link in &mut self.links {
            link.configured = false;
            link.ping_timeout = 0;
            link.ping_interval = 0;
            link.ping_precision = PING_PRECISION;
            link.pong_count = PONG_COUNT;
        }
        for number in self.numbered_links(map).unwrap_or_default() {
            if self.read_fixed_parameters(map, number).is_err() {
                return;
            }
            self.read_knet_parameters(map, number);
            if self.read_members_of_link(map, system, number, warnings).is_err() {
                return;
            }
        }
    }

    /// Resolves a link's `bindnetaddr` and `mcastaddr`, and reads `broadcast`. With transport udp, the default
    /// multicast address is derived from the cluster's name.
    fn read_addresses(&mut self, map: &Map, system: &dyn SystemInfo, number: usize) -> Result<(), Error> {
        let prefix = format!("totem.interface.{number}");
        if let Some((key, name)) = key_and_text(map, &prefix, "bindnetaddr") {
            let failed = || Error::at_key(key, format!("failed to parse bindnet address '{name}'"));
            self.links[number].bindnet = Some(self.resolve(system, name).ok_or_else(failed)?);
        }
        if let Some((key, name)) = key_and_text(map, &prefix, "mcastaddr") {
            let failed = || Error::at_key(key, format!("failed to parse mcast address '{name}'"));
            self.links[number].mcast = Some(self.resolve(system, name).ok_or_else(failed)?);
        } else if self.transport == TransportKind::Udp {
            let v6 = self.links[0].bindnet.is_some_and(|address| address.is_ipv6());
            let name = map.text("totem.cluster_name");
            self.links[number].mcast = name.map(|name| generated_multicast(name, number, v6));
        }
        if map.text(&format!("{prefix}.broadcast")) == Some("yes") {
            self.broadcast = true;
        }
        Ok(())
    }

    /// Reads a link's port, TTL and `knet_transport`, which an existing link cannot change. Fails for an unknown
    /// transport.
    fn read_fixed_parameters(&mut self, map: &Map, number: usize) -> Result<(), Error> {
        let prefix = format!("totem.interface.{number}");
        let step = if self.broadcast { 2 } else { 1 };
        let port = map.u16(&format!("{prefix}.mcastport"));
        let link = &mut self.links[number];
        link.port = port.unwrap_or(DEFAULT_PORT + step * number as u16);
        link.ttl = map.u8(&format!("{prefix}.ttl")).unwrap_or(1);
        link.protocol = match key_and_text(map, &prefix, "knet_transport") {
            None | Some((_, "udp")) => KnetProtocol::Udp,
            Some((_, "sctp")) => KnetProtocol::Sctp,
            Some((key, _)) => {
                return Err(Error::at_key(key, "Unrecognised knet_transport. expected 'udp' or 'sctp'"));
            }
        };
        Ok(())
    }

    /// Reads a link's priority and ping parameters, and marks it as configured. Missing ping timers become 0 and are
    /// derived later.
    fn read_knet_parameters(&mut self, map: &Map, number: usize) {
        let u32 = |name: &str, default| map.u32(&format!("totem.interface.{number}.{name}")).unwrap_or(default);
        let link = &mut self.links[number];
        link.configured = true;
        link.priority = map.u8(&format!("totem.interface.{number}.knet_link_priority")).unwrap_or(1);
        link.ping_interval = u32("knet_ping_interval", 0);
        link.ping_timeout = u32("knet_ping_timeout", 0);
        link.ping_precision = u32("knet_ping_precision", PING_PRECISION);
        link.pong_count = u32("knet_pong_count", PONG_COUNT);
    }

    /// Replaces a link's members with those of its deprecated `member` sections, with node id 0. Ignores the sections
    /// if there is a nodelist. Adds a warning if there are any sections.
    fn read_members_of_link(
        &mut self,
        map: &Map,
        system: &dyn SystemInfo,
        number: usize,
        warnings: &mut Vec<Warning>,
    ) -> Result<(), Error> {
        self.links[number].members.clear();
        let prefix = format!("totem.interface.{number}.member.");
        let members: Vec<_> = map.iter(&prefix).map(|(key, _)| (key.to_owned(), map.text(key))).collect();
        if members.is_empty() {
            return Ok(());
        }
        if map.get("nodelist.node.0.ring0_addr").is_some() {
            warnings.push(Warning::MembersIgnored);
            return Ok(());
        }
        warnings.push(Warning::MembersDeprecated);
        for (key, name) in members {
            let Some(name) = name else { continue };
            let failed = || Error::at_key(key, format!("failed to parse node address '{name}'"));
            let address = self.resolve(system, name).ok_or_else(failed)?;
            self.add_member(number, Member { nodeid: NodeId(0), address })?;
        }
        Ok(())
    }

    /// Returns the address of a name according to `totem.ip_version` (`totemip_parse`).
    pub(super) fn resolve(&self, system: &dyn SystemInfo, name: &str) -> Option<IpAddr> {
        resolve(system, name, self.ip_version)
    }

    /// Sets the links' local addresses, and defaults for missing parameters (`configure_link_params`). `local` is the
    /// local node's position in the nodelist.
    pub(super) fn finish_links(&mut self, map: &Map, system: &dyn SystemInfo, local: Option<u32>) {
        for number in 0..INTERFACE_MAX {
            if !self.links[number].configured {
                continue;
            }
            let address = local
                .and_then(|position| map.text(&format!("nodelist.node.{position}.ring{number}_addr")))
                .and_then(|name| self.resolve(system, name));
            if let Some(address) = address {
                self.links[number].set_local_address(address, number as u16);
            }
        }
    }
}

impl Link {
    /// Sets the local address. Also sets the defaults for priority, ping precision, pong count and port where they are
    /// 0. `number` is the link's.
    fn set_local_address(&mut self, address: IpAddr, number: u16) {
        self.local = Some(address);
        self.priority = self.priority.max(1);
        if self.ping_precision == 0 {
            self.ping_precision = PING_PRECISION;
        }
        if self.pong_count == 0 {
            self.pong_count = PONG_COUNT;
        }
        if self.port == 0 {
            self.port = DEFAULT_PORT + number;
        }
    }
}

/// Resolves a name to its first address of the preferred family. Returns `None` if it has no allowed address.
pub(super) fn resolve(system: &dyn SystemInfo, name: &str, version: IpVersion) -> Option<IpAddr> {
    version.choose(&system.resolve(name, version))
}

/// Returns the full key `PREFIX.NAME` and its text, or `None` if it is missing or not a string.
fn key_and_text<'a>(map: &'a Map, prefix: &str, name: &str) -> Option<(String, &'a str)> {
    let key = format!("{prefix}.{name}");
    let text = map.text(&key)?;
    Some((key, text))
}

/// Returns a cluster's multicast group if none is configured (`get_cluster_mcast_addr`).
fn generated_multicast(cluster: &str, link: usize, v6: bool) -> IpAddr {
    // Whether `char` has a sign depends on the processor, and upstream's nodes must get the same group.
    let sum =
        cluster.bytes().fold(0i32, |sum, byte| sum.wrapping_shl(1).wrapping_add(i32::from(byte as std::ffi::c_char)));
    let id = (sum as u16).wrapping_add(link as u16);
    if v6 {
        IpAddr::V6(Ipv6Addr::new(0xff15, 0, 0, 0, 0, 0, 0, id))
    } else {
        IpAddr::V4(Ipv4Addr::new(239, 192, (id >> 8) as u8, (id % 0xff) as u8))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_groups_depend_on_cluster_and_link() {
        assert_eq!(generated_multicast("ab", 1, false).to_string(), "239.192.1.38");
        assert_eq!(generated_multicast("ab", 0, true).to_string(), "ff15::124");
    }

    #[test]
    fn leading_numbers_are_parsed_like_atoi() {
        assert_eq!(leading_number("7x"), 7);
        assert_eq!(leading_number("x"), 0);
        assert_eq!(leading_number("12"), 12);
    }
}

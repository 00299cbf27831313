//! Checks that settings are valid together, in the reference's order.

use super::crypto::CRYPTO_KEYS;
use super::{TotemConfig, TransportKind};
use crate::error::Error;
use crate::map::Map;
use crate::system_info::SystemInfo;
use core_types::INTERFACE_MAX;
use std::net::IpAddr;

/// Minimum timeout of totem in milliseconds.
const TIMEOUT_MIN: u32 = 30;
/// Minimum time to hold a token in milliseconds.
const HOLD_MIN: u32 = 14;
/// The default maximum frame size over knet in bytes (`KNET_MAX_PACKET_SIZE`).
const KNET_MTU: u32 = 65536;
/// The default maximum frame size over UDP in bytes.
const UDP_MTU: u32 = 1500;
/// The same over Heartbeat, whose fields and digests must fit into the same packet.
const HEARTBEAT_MTU: u32 = 1100;

/// The settings from which other timers are derived, if those are not set.
const TOKEN_KEYS: [&str; 3] = ["totem.token_retransmit", "totem.token_retransmits_before_loss_const", "totem.token"];

/// Returns an error without a key, with the prefix `parse error in config`.
fn config_error(reason: impl std::fmt::Display) -> Error {
    Error::new(format!("parse error in config: {reason}"))
}

/// Returns an error about a key, with the prefix `parse error in config`.
fn key_error(key: &str, reason: impl std::fmt::Display) -> Error {
    Error::at_key(key, format!("parse error in config: {reason}"))
}

impl TotemConfig {
    /// Checks the whole configuration at start (`totem_config_validate`) and sets the default frame size.
    pub fn validate(&mut self, map: &Map, system: &dyn SystemInfo) -> Result<(), Error> {
        let configured = self.links.iter().filter(|link| link.configured).count();
        if configured == 0 {
            return Err(config_error("No interfaces defined"));
        }
        if map.u32("nodelist.local_node_pos").is_none() {
            return Err(config_error("No valid name found for local host"));
        }
        for number in (0..INTERFACE_MAX).filter(|&number| self.links[number].configured) {
            self.validate_link(number)?;
        }
        if self.version != 2 {
            let reason = "This totem parser can only parse version 2 configurations.";
            return Err(key_error("totem.version", reason));
        }
        self.validate_timers(map)?;
        self.check_duplicates(map, system)?;
        if !["active", "rr", "passive"].contains(&self.link_mode.as_str()) {
            let mode = &self.link_mode;
            let reason =
                format!("The Knet link mode \"{mode}\" specified is invalid.  It must be active, passive or rr.\n");
            return Err(key_error("totem.link_mode", reason));
        }
        self.validate_for_transport(configured)?;
        self.validate_pings()?;
        if self.net_mtu == 0 {
            self.net_mtu = match self.transport {
                TransportKind::Knet => KNET_MTU,
                TransportKind::Udp | TransportKind::Udpu => UDP_MTU,
                TransportKind::Heartbeat => HEARTBEAT_MTU,
            };
        }
        Ok(())
    }

    /// Checks that other transports than knet have only one link and no crypto. `configured` is the number of links.
    fn validate_for_transport(&self, configured: usize) -> Result<(), Error> {
        if self.transport == TransportKind::Knet {
            return Ok(());
        }
        if configured > 1 {
            return Err(config_error(format!(
                "{configured} is too many configured interfaces for non-Knet transport."
            )));
        }
        if self.crypto.is_used() {
            let reason = "crypto_cipher & crypto_hash are only valid for the Knet transport.";
            return Err(key_error("totem.crypto_cipher", reason).derived_from(&CRYPTO_KEYS));
        }
        Ok(())
    }

    /// Checks that a link's port, TTL, priority and multicast address suit the transport.
    fn validate_link(&self, number: usize) -> Result<(), Error> {
        let link = &self.links[number];
        let key = |name| format!("totem.interface.{number}.{name}");
        let multicast = self.transport == TransportKind::Udp;
        let link_error = |name, reason: &str| Err(key_error(&key(name), format!("{reason} for interface {number}")));
        if multicast && link.mcast.is_none() {
            return link_error("mcastaddr", "No multicast address specified");
        }
        if link.port == 0 {
            return link_error("mcastport", "No multicast port specified");
        }
        if !multicast && link.ttl != 1 {
            return link_error("ttl", "Can only set ttl on multicast transport types");
        }
        if self.transport != TransportKind::Knet && link.priority != 1 {
            return link_error("knet_link_priority", "Can only set link priority on knet transport type");
        }
        if link.mcast.is_some_and(|address| address.is_ipv6()) && self.nodeid.0 == 0 {
            return link_error("mcastaddr", "An IPV6 network requires that a node ID be specified");
        }
        if multicast && !self.broadcast {
            let same = link.mcast.map(|address| address.is_ipv4()) == link.bindnet.map(|address| address.is_ipv4());
            if !same {
                return link_error("mcastaddr", "Multicast address family does not match bind address family");
            }
            if matches!(link.mcast, Some(IpAddr::V4(address)) if !address.is_multicast()) {
                return link_error("mcastaddr", "mcastaddr is not a correct multicast address");
            }
        }
        Ok(())
    }

    /// Checks the settings that may change at run time (`totem_volatile_config_validate`). Also checks the nodes'
    /// names, links and address families.
    pub(crate) fn validate_timers(&self, map: &Map) -> Result<(), Error> {
        let t = &self.timers;
        let at_least = |key: &str, what: &str, value: u32, min: u32| {
            let reason = || format!("The {what} parameter ({} ms) may not be less than ({min} ms).", value as i32);
            if value < min { Err(key_error(key, reason()).derived_from(&TOKEN_KEYS)) } else { Ok(()) }
        };
        at_least("totem.max_network_delay", "max_network_delay", t.max_network_delay, TIMEOUT_MIN)?;
        at_least("totem.token", "token timeout", t.token, TIMEOUT_MIN)?;
        if t.token_warning > 100 {
            let warning = t.token_warning as i32;
            let reason = format!("The token warning parameter ({warning}%) must be between 0 (disabled) and 100.");
            return Err(key_error("totem.token_warning", reason));
        }
        if t.token_retransmit < TIMEOUT_MIN && map.u32("totem.token_retransmit").is_none() {
            let reason = "Not appropriate token or token_retransmits_before_loss_const value set";
            return Err(key_error("totem.token", reason).derived_from(&TOKEN_KEYS));
        }
        at_least("totem.token_retransmit", "token retransmit timeout", t.token_retransmit, TIMEOUT_MIN)?;
        at_least("totem.hold", "token hold timeout", t.hold, HOLD_MIN)?;
        at_least("totem.join", "join timeout", t.join, TIMEOUT_MIN)?;
        at_least("totem.consensus", "consensus timeout", t.consensus, TIMEOUT_MIN)?;
        if t.consensus < t.join {
            let (consensus, join) = (t.consensus as i32, t.join as i32);
            let reason = format!(
                "The consensus timeout parameter ({consensus} ms) may not be less than join timeout ({join} ms)."
            );
            return Err(key_error("totem.consensus", reason).derived_from(&["totem.join", "totem.token"]));
        }
        at_least("totem.merge", "merge timeout", t.merge, TIMEOUT_MIN)?;
        at_least("totem.downcheck", "downcheck timeout", t.downcheck, TIMEOUT_MIN)?;
        self.validate_nodes(map)?;
        self.validate_families()
    }

    /// Checks that with several links, every node has a name and is on each link.
    fn validate_nodes(&self, map: &Map) -> Result<(), Error> {
        let mut configured = self.links.iter().filter(|link| link.configured);
        let Some(first) = configured.next() else { return Ok(()) };
        if configured.clone().next().is_none() {
            return Ok(());
        }
        for node in 0..first.members.len() {
            let key = format!("nodelist.node.{node}.name");
            if map.text(&key).is_none() {
                let reason = "for a multi-link configuration, all nodes must have a 'name' attribute";
                return Err(key_error(&key, reason));
            }
        }
        if configured.any(|link| link.members.len() != first.members.len()) {
            return Err(config_error("Not all nodes have the same number of links"));
        }
        Ok(())
    }

    /// Checks that the nodes on each link have either only IPv4 or only IPv6 addresses.
    fn validate_families(&self) -> Result<(), Error> {
        for (number, link) in self.links.iter().enumerate().filter(|(_, link)| link.configured) {
            let Some(first) = link.members.first() else { continue };
            if let Some(other) = link.members.iter().find(|m| m.address.is_ipv4() != first.address.is_ipv4()) {
                let (one, two) = (other.address, first.address);
                let reason = format!("Nodes for link {number} have different IP families (compared {one} with {two})");
                return Err(config_error(reason));
            }
        }
        Ok(())
    }
}

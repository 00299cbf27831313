//! Configures knet, at start and after changes of the configuration (`totemknet.c`).

use super::{Lines, interfaces};
use core_corosync_config::{KnetProtocol, Link, Member, TotemConfig, TransportChange};
use core_totem::find_device;
use core_types::{Level, NodeId};
use std::io;
use sys_corosync_config::error_with_errno;
use sys_knet::{Compression, Crypto, Endpoints, Links, Pings, Policy, Protocol};
use sys_net::address_on;

/// The index of the first crypto configuration in knet. The next one gets the other index of 1 and 2.
const FIRST_CRYPTO: u8 = 1;

/// The links and the settings that all of them share.
pub(crate) struct Knet {
    pub(crate) links: Box<dyn Links>,
    local: NodeId,
    policy: Policy,
    crypto_index: u8,
}

impl Knet {
    /// Opens knet without links. Adds non-fatal errors to `lines`. Like the reference's, errors name libknet's
    /// functions.
    pub(crate) fn open(config: &TotemConfig, fallback: bool, lines: &mut Lines) -> Result<Knet, String> {
        let failed =
            |what: &'static str| move |error: io::Error| format!("{what} failed: {}", error_with_errno(&error));
        let sctp = config.links.iter().any(|link| link.protocol == KnetProtocol::Sctp);
        let protocol = if sctp { Protocol::Sctp } else { Protocol::Udp };
        let links = sys_knet::open(config.nodeid, protocol, core_totem::wire::TARGET_OFFSET, fallback)
            .map_err(failed("knet_handle_new"))?;
        let policy = match config.link_mode.as_str() {
            "active" => Policy::Active,
            "rr" => Policy::RoundRobin,
            _ => Policy::Passive,
        };
        let mut knet = Knet { links, local: config.nodeid, policy, crypto_index: FIRST_CRYPTO };
        knet.set_access_lists(config, lines);
        knet.set_path_mtu(config, lines);
        if config.dscp != 0 {
            log_if_failed(lines, Level::Warning, "Cannot apply totem.ip_dscp", knet.links.set_dscp(config.dscp));
        }
        if config.crypto.is_used() {
            let crypto = &config.crypto;
            knet.links
                .set_crypto(&knet_crypto(crypto), FIRST_CRYPTO)
                .map_err(failed("knet_handle_crypto_set_config"))?;
            knet.links.use_crypto(FIRST_CRYPTO).map_err(failed("knet_handle_crypto_use_config"))?;
        }
        let clear = !config.crypto.is_used();
        knet.links.allow_clear(clear).map_err(failed("knet_handle_crypto_rx_clear_traffic"))?;
        if config.timers.knet_compression_model != "none" {
            knet.set_compression(config, lines);
        }
        Ok(knet)
    }

    /// Applies one change of the configuration. Logs errors and continues, like the reference.
    pub(crate) fn change(&mut self, config: &TotemConfig, change: TransportChange, lines: &mut Lines) {
        match change {
            TransportChange::Local { .. } => log_local_link(change, lines),
            TransportChange::Remove { link, member } => self.remove_link(link, member.nodeid, lines),
            TransportChange::Add { link, member } => self.add_member(config, link, member, lines),
            TransportChange::Compression => self.set_compression(config, lines),
            TransportChange::Crypto => self.load_crypto(config, lines),
            TransportChange::BlockUnlisted => self.set_access_lists(config, lines),
            TransportChange::PathMtu => self.set_path_mtu(config, lines),
            TransportChange::Tune { link } => {
                for (node, number) in self.links.links().into_iter().filter(|&(_, number)| number == link) {
                    self.apply_link_settings(node, number, &config.links[usize::from(link)], lines);
                }
            }
        }
    }

    /// Adds a link to a member, unless that is the local node. Logs an error if this fails.
    fn add_member(&mut self, config: &TotemConfig, link: u8, member: Member, lines: &mut Lines) {
        if member.nodeid != self.local
            && let Err(what) = self.add_link(config, link, member, lines)
        {
            lines.push((Level::Error, what));
        }
    }

    /// Creates, configures and enables a link to a peer. First adds the peer to knet if it is new. Returns the text of
    /// the first fatal error.
    fn add_link(&mut self, config: &TotemConfig, number: u8, member: Member, lines: &mut Lines) -> Result<(), String> {
        let (node, link) = (member.nodeid, &config.links[usize::from(number)]);
        let failed = |what: &str, error: io::Error| format!("{what}: {}", error_with_errno(&error));
        if !self.links.has_node(node) {
            self.links.add_node(node, self.policy).map_err(|error| failed("knet_host_add", error))?;
        }
        let local = link.local.ok_or_else(|| format!("the local node has no address on link {number}"))?;
        let protocol = match link.protocol {
            KnetProtocol::Udp => Protocol::Udp,
            KnetProtocol::Sctp => Protocol::Sctp,
        };

        // Listing the interfaces can block, so only IPv6 links do it.
        let device = if local.is_ipv6() { find_device(&interfaces(), local) } else { 0 };
        let on_link = |address| address_on(device, address, link.port);
        let ends = Endpoints { local: on_link(local), remote: on_link(member.address) };
        self.links
            .add_link(node, number, protocol, ends)
            .map_err(|error| failed("knet_link_set_config failed", error))?;
        self.apply_link_settings(node, number, link, lines);
        let what = format!("knet_link_set_enable for nodeid {node}, link {number} failed");
        self.links.enable_link(node, number, true).map_err(|error| failed(&what, error))
    }

    /// Sets a link's priority, ping timers and pong count. Logs each error and continues.
    fn apply_link_settings(&mut self, node: NodeId, number: u8, link: &Link, lines: &mut Lines) {
        let pings = Pings { interval: link.ping_interval, timeout: link.ping_timeout, precision: link.ping_precision };
        // As in the reference, only the low byte counts. knet refuses 0 and keeps its count.
        let pongs = link.pong_count as u8;
        let results = [
            ("knet_link_set_priority", self.links.set_priority(node, number, link.priority)),
            ("knet_link_set_ping_timers", self.links.set_pings(node, number, pings)),
            ("knet_link_set_pong_count", self.links.set_pong_count(node, number, pongs)),
        ];
        for (what, result) in results {
            log_if_failed(lines, Level::Error, &format!("{what} for nodeid {node}, link {number} failed"), result);
        }
    }

    /// Disables and removes a link to a peer, and removes the peer with its last link. Logs the first error and stops
    /// there. Does nothing for the local node.
    fn remove_link(&mut self, link: u8, node: NodeId, lines: &mut Lines) {
        if node == self.local {
            return;
        }
        let off = self.links.enable_link(node, link, false);
        let what = format!("knet_link_set enable(off) for nodeid {node}, link {link} failed");
        if !log_if_failed(lines, Level::Error, &what, off) {
            return;
        }
        let removed = self.links.remove_link(node, link);
        let what = format!("knet_link_clear_config for nodeid {node}, link {link} failed");
        if log_if_failed(lines, Level::Error, &what, removed)
            && !self.links.links().iter().any(|&(other, _)| other == node)
        {
            let removed = self.links.remove_node(node);
            log_if_failed(lines, Level::Error, &format!("knet_host_remove for nodeid {node} failed"), removed);
        }
    }

    /// Applies `block_unlisted_ips`. Logs a warning if this fails.
    fn set_access_lists(&mut self, config: &TotemConfig, lines: &mut Lines) {
        let result = self.links.set_access_lists(config.timers.block_unlisted_ips);
        log_if_failed(lines, Level::Warning, "knet_handle_enable_access_lists failed", result);
    }

    /// Switches the relay on or off. Logs a warning if this fails.
    pub(crate) fn set_relay(&mut self, is_on: bool, lines: &mut Lines) {
        log_if_failed(lines, Level::Warning, "Cannot apply totem.knet_relay", self.links.set_relay(is_on));
    }

    /// Applies `knet_pmtud_interval` and `knet_mtu`. Logs a warning for each that fails.
    fn set_path_mtu(&mut self, config: &TotemConfig, lines: &mut Lines) {
        let timers = &config.timers;
        let result = self.links.set_mtu_interval(timers.knet_pmtud_interval);
        log_if_failed(lines, Level::Warning, "knet_handle_pmtud_setfreq failed", result);
        log_if_failed(lines, Level::Warning, "knet_handle_pmtud_set failed", self.links.set_mtu(timers.knet_mtu));
    }

    /// Applies the configured compression model, level and threshold. Logs an error if this fails.
    fn set_compression(&mut self, config: &TotemConfig, lines: &mut Lines) {
        let timers = &config.timers;
        let compression = Compression {
            model: &timers.knet_compression_model,
            level: timers.knet_compression_level,
            threshold: timers.knet_compression_threshold,
        };
        log_if_failed(lines, Level::Error, "knet_handle_compress failed", self.links.set_compression(&compression));
    }

    /// Loads new keys. The old ones stay in use until [`Knet::activate_crypto`].
    fn load_crypto(&mut self, config: &TotemConfig, lines: &mut Lines) {
        self.crypto_index = self.other_crypto_index();
        let (index, crypto) = (self.crypto_index, &config.crypto);
        if !crypto.is_used() {
            log_if_failed(
                lines,
                Level::Error,
                "knet_handle_crypto_rx_clear_traffic(ALLOW) failed",
                self.links.allow_clear(true),
            );
        }
        let what = format!("knet_handle_crypto_set_config (index {index}) failed");
        if !log_if_failed(lines, Level::Error, &what, self.links.set_crypto(&knet_crypto(crypto), index)) {
            return;
        }
        let (model, cipher, hash) = (&crypto.model, &crypto.cipher, &crypto.hash);
        let line = format!("kronosnet crypto reconfigured on index {index}: {model}/{cipher}/{hash}");
        lines.push((Level::Info, line));
    }

    /// Sends with the new keys, which every node has now (`CRYPTO_RECONFIG_PHASE_ACTIVATE`).
    pub(crate) fn activate_crypto(&mut self, config: &TotemConfig, lines: &mut Lines) {
        let index = if config.crypto.is_used() { self.crypto_index } else { 0 };
        let what = format!("knet_handle_crypto_use_config {index} failed");
        log_if_failed(lines, Level::Error, &what, self.links.use_crypto(index));
    }

    /// Removes the old keys, which no node uses any more (`CRYPTO_RECONFIG_PHASE_CLEANUP`).
    pub(crate) fn clean_crypto(&mut self, config: &TotemConfig, lines: &mut Lines) {
        let old = self.other_crypto_index();
        let none = Crypto { model: "none", cipher: "none", hash: "none", key: &[] };
        let what = format!("knet_handle_crypto_set_config to clear index {old} failed");
        log_if_failed(lines, Level::Error, &what, self.links.set_crypto(&none, old));
        if config.crypto.is_used() {
            let result = self.links.allow_clear(false);
            log_if_failed(lines, Level::Error, "knet_handle_crypto_rx_clear_traffic(DISALLOW) failed", result);
        }
    }

    /// Returns the one of knet's crypto indexes 1 and 2 that does not hold the newest keys.
    fn other_crypto_index(&self) -> u8 {
        3 - self.crypto_index
    }
}

/// Converts the configured model, cipher, hash and key to knet's type.
fn knet_crypto(crypto: &core_corosync_config::Crypto) -> Crypto<'_> {
    Crypto { model: &crypto.model, cipher: &crypto.cipher, hash: &crypto.hash, key: &crypto.key }
}

/// Logs an error, if there is one. Returns whether the result is a success.
fn log_if_failed(lines: &mut Lines, level: Level, what: &str, result: io::Result<()>) -> bool {
    if let Err(error) = &result {
        lines.push((level, format!("{what}: {}", error_with_errno(error))));
    }
    result.is_ok()
}

/// Logs the local address of a link. This is all that a node without peers does for a link.
pub(super) fn log_local_link(change: TransportChange, lines: &mut Lines) {
    if let TransportChange::Local { link, address: Some(address), port } = change {
        let line = format!("Configured link number {link}: local addr: {address}, port={port}");
        lines.push((Level::Info, line));
    }
}

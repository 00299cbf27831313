//! Finds both nodes' addresses for a link of knet on each of Heartbeat's interfaces. It never chooses between two
//! possible addresses, and never uses one that moves with a group.

use crate::config::{Config, Group, Medium, Problem, Resources};
use crate::convert::input::{Address, System};
use core_heartbeat_messages::NodeName;
use core_types::INTERFACE_MAX;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// The nodes' addresses on one link.
type Link = BTreeMap<NodeName, IpAddr>;

/// Returns the links in the order of ha.cf, followed by those that only `given` names.
pub(crate) fn find(
    config: &Config,
    resources: &Resources,
    given: &[Address],
    system: &dyn System,
) -> Result<Vec<Link>, Problem> {
    let finder = Finder { config, given, system, moving: moving_addresses(resources) };
    finder.links().map_err(|reason| config.problem_in(None, reason))
}

/// Returns the addresses that are resources.
fn moving_addresses(resources: &Resources) -> BTreeSet<IpAddr> {
    let all = resources.groups().iter().flat_map(Group::resources);
    let addresses = all.filter(|resource| matches!(resource.script(), "IPaddr" | "IPaddr2" | "IPv6addr"));
    addresses.filter_map(|resource| resource.arguments().next()?.split('/').next()?.parse().ok()).collect()
}

/// The sources of addresses.
struct Finder<'a> {
    config: &'a Config,
    given: &'a [Address],
    system: &'a dyn System,
    moving: BTreeSet<IpAddr>,
}

impl Finder<'_> {
    /// Returns all links. One error names all missing addresses.
    fn links(&self) -> Result<Vec<Link>, String> {
        self.given.iter().try_for_each(|given| self.check(given))?;
        let mut links = Vec::new();
        let mut missing = Vec::new();
        for interface in self.interfaces()? {
            let nodes = self.config.nodes.iter();
            let link: Link = nodes.clone().filter_map(|n| Some((n.clone(), self.address(n, interface)?))).collect();
            let unknown = nodes.filter(|node| !link.contains_key(node));
            missing.extend(unknown.map(|node| format!("--address {node}:{interface}=ADDRESS")));
            if let [one, other] = link.values().collect::<Vec<_>>()[..]
                && (one == other || one.is_ipv4() != other.is_ipv4())
            {
                return Err(format!("{one} and {other} cannot form a link on {interface}; correct --address"));
            }
            links.push(link);
        }
        if missing.is_empty() { Ok(links) } else { Err(format!("corosync needs addresses; add {}", missing.join(" "))) }
    }

    /// Checks an address from the options.
    fn check(&self, Address { node, address, .. }: &Address) -> Result<(), String> {
        if !self.config.nodes.contains(node) {
            return Err(format!("--address names {node}, which is not a node"));
        }
        if self.moving.contains(address) {
            return Err(format!("{address} moves with a group; give --address a fixed address of {node}"));
        }
        Ok(())
    }

    /// Returns the interfaces that get a link.
    fn interfaces(&self) -> Result<Vec<&str>, String> {
        let media = self.config.media.iter().filter(|medium| medium.is_udp()).map(Medium::name);
        let all = media.chain(self.given.iter().map(|given| given.interface.as_str()));
        let mut seen = BTreeSet::new();
        let interfaces: Vec<_> = all.filter(|interface| seen.insert(*interface)).collect();
        match interfaces.len() {
            0 => Err("corosync needs a network; add --address NODE:INTERFACE=ADDRESS for both nodes".into()),
            1..=INTERFACE_MAX => Ok(interfaces),
            count => {
                Err(format!("{count} interfaces, but corosync has {INTERFACE_MAX} links; convert a copy with fewer"))
            }
        }
    }

    /// Returns a node's address on an interface, if it is given or only one is possible.
    fn address(&self, node: &NodeName, interface: &str) -> Option<IpAddr> {
        if let Some(given) = self.given.iter().rfind(|given| given.node == *node && given.interface == interface) {
            return Some(given.address);
        }
        let local = self.config.node(&self.system.host_name())?;
        let media = || self.config.media.iter().filter(|medium| medium.name() == interface);
        let is_ipv6 = matches!(media().next(), Some(Medium::Ucast6(_) | Medium::Mcast6(_)));
        let is_usable = |address: &IpAddr| {
            let needs_scope = matches!(address, IpAddr::V6(address) if address.is_unicast_link_local());
            address.is_ipv6() == is_ipv6 && !needs_scope && !address.is_loopback() && !self.moving.contains(address)
        };
        let own: BTreeSet<_> = self.system.addresses(interface).into_iter().filter(is_usable).collect();
        let targets = media().flat_map(|medium| match medium {
            Medium::Ucast(unicast) | Medium::Ucast6(unicast) => self.system.resolve(&unicast.peer),
            _ => Vec::new(),
        });
        let targets: BTreeSet<_> = targets.filter(is_usable).collect();
        if node == local { only(&(&own & &targets)).or_else(|| only(&own)) } else { only(&(&targets - &own)) }
    }
}

/// Returns the address in a set of one.
fn only(addresses: &BTreeSet<IpAddr>) -> Option<IpAddr> {
    addresses.first().copied().filter(|_| addresses.len() == 1)
}

//! Selects the network interface for UDP, and handles its loss and return.
//!
//! Counterparts: `totemip_iface_check` (`totemip.c`), `timer_function_netif_check_timeout` (`totemudp.c`), 3.1.7. While the
//! interface is down, the node binds to the loopback address and forms a ring of one.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The index of the device on which upstream uses all link-local addresses. It is usually the first network card.
const DEFAULT_DEVICE: u32 = 2;

/// An address of this host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Interface {
    /// The address.
    pub address: IpAddr,
    /// The netmask.
    pub netmask: IpAddr,
    /// Whether its device is up.
    pub up: bool,
    /// The device's index.
    pub index: u32,
}

/// A request to create the sockets again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rebind {
    /// The interface to bind to.
    pub to: Interface,
    /// A line to log at level notice if the interface's state changed. The ring must be formed again then.
    pub notice: Option<String>,
}

/// The kind of address that the sockets are bound to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Bound {
    Nowhere,
    Regular,
    Loopback,
}

/// A monitor for the interface of a network.
#[derive(Clone, Debug)]
pub struct InterfaceMonitor {
    network: IpAddr,
    bound: Bound,
    reported_up: bool,
    reported_down: bool,
}

impl InterfaceMonitor {
    /// Returns a monitor for the interface with this address, or else for the first one in its network.
    pub fn new(network: IpAddr) -> InterfaceMonitor {
        InterfaceMonitor { network, bound: Bound::Nowhere, reported_up: false, reported_down: false }
    }

    /// Returns whether the sockets are bound to the network.
    pub fn is_bound_to_network(&self) -> bool {
        self.bound == Bound::Regular
    }

    /// Runs the periodic [`check`](Self::check), which the caller requests every `downcheck` milliseconds. Skips it
    /// while the node is bound to the network and has other members, because a failure then shows as a lost token.
    /// `list` is not called then: it blocks while a driver holds the kernel's network lock.
    pub fn tick(&mut self, list: impl FnOnce() -> Vec<Interface>, alone: bool) -> Option<Rebind> {
        if self.bound == Bound::Regular && !alone { None } else { self.check(&list(), alone) }
    }

    /// Returns the interface to bind to again: the configured one if it is up, else loopback. Returns `None` if the
    /// sockets can stay as they are, or if loopback is missing. `alone` is true in a ring of one; otherwise even a
    /// working interface is bound again.
    pub fn check(&mut self, interfaces: &[Interface], alone: bool) -> Option<Rebind> {
        let found = find_interface(interfaces, self.network).filter(|interface| interface.up);
        match (self.bound, found) {
            (Bound::Loopback, None) => return None,
            (Bound::Regular, Some(_)) if alone => return None,
            _ => {}
        }
        let Some(&to) = found else {
            let to = *find_interface(interfaces, loopback_address(self.network))?;
            self.bound = Bound::Loopback;
            self.reported_up = false;
            let first = !std::mem::replace(&mut self.reported_down, true);
            return Some(Rebind { to, notice: first.then(|| "The network interface is down.".to_owned()) });
        };
        self.bound = Bound::Regular;
        self.reported_down = false;
        let first = !std::mem::replace(&mut self.reported_up, true);
        let notice = first.then(|| format!("The network interface [{}] is now up.", to.address));
        Some(Rebind { to, notice })
    }

    /// Records that the sockets could not be created, so that the next [`tick`](Self::tick) tries again.
    pub fn failed(&mut self) {
        self.bound = Bound::Nowhere;
    }
}

/// Returns the loopback address of the same IP version as `like`.
fn loopback_address(like: IpAddr) -> IpAddr {
    if like.is_ipv4() { Ipv4Addr::LOCALHOST.into() } else { Ipv6Addr::LOCALHOST.into() }
}

/// Returns the index of the device that has the address `own`. That is the scope of a link's link-local IPv6 addresses.
/// If no device has it yet, returns `DEFAULT_DEVICE`.
pub fn find_device(interfaces: &[Interface], own: IpAddr) -> u32 {
    find_address(interfaces, own).map_or(DEFAULT_DEVICE, |interface| interface.index)
}

/// Returns the interface with this address. VLANs share their link-local address with their network card. Then the device
/// that upstream's nodes use comes first.
fn find_address(interfaces: &[Interface], address: IpAddr) -> Option<&Interface> {
    let is_link_local = matches!(address, IpAddr::V6(address) if address.is_unicast_link_local());
    let candidates = interfaces.iter().filter(|interface| interface.address == address);
    candidates.min_by_key(|interface| is_link_local && interface.index != DEFAULT_DEVICE)
}

/// Returns the interface with this address, or else the first one in its network.
fn find_interface(interfaces: &[Interface], network: IpAddr) -> Option<&Interface> {
    let same_network = |interface: &&Interface| match (network, interface.address, interface.netmask) {
        (IpAddr::V4(one), IpAddr::V4(two), IpAddr::V4(mask)) => one & mask == two & mask,
        (IpAddr::V6(one), IpAddr::V6(two), IpAddr::V6(mask)) => one & mask == two & mask,
        _ => false,
    };
    find_address(interfaces, network).or_else(|| interfaces.iter().find(same_network))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn interface(address: &str, netmask: &str, up: bool, index: u32) -> Interface {
        Interface { address: address.parse().unwrap(), netmask: netmask.parse().unwrap(), up, index }
    }

    fn host(up: bool) -> [Interface; 4] {
        [
            interface("127.0.0.1", "255.0.0.0", true, 1),
            interface("10.1.0.7", "255.255.255.0", true, 2),
            interface("10.2.0.7", "255.255.255.0", up, 3),
            interface("10.2.0.8", "255.255.255.0", up, 3),
        ]
    }

    #[test]
    fn an_address_or_its_network_is_found() {
        let host = host(true);
        let found =
            |network: &str| find_interface(&host, network.parse().unwrap()).map(|found| found.address.to_string());
        assert_eq!(found("10.2.0.8").as_deref(), Some("10.2.0.8"));
        assert_eq!(found("10.2.0.0").as_deref(), Some("10.2.0.7"));
        assert_eq!(found("10.3.0.0"), None);
        assert_eq!(found("fe80::1"), None);
    }

    #[test]
    fn a_link_local_address_selects_its_device_or_else_that_of_upstream() {
        let on = |address, index| interface(address, "ffff:ffff:ffff:ffff::", true, index);
        let host = [on("fe80::a", 7), on("fe80::a", 2), on("fe80::b", 3), on("fe80::b", 8)];
        let devices = ["fe80::a", "fe80::b", "fe80::c"].map(|own| find_device(&host, own.parse().unwrap()));
        assert_eq!(devices, [2, 3, 2]);
    }

    #[test]
    fn each_state_change_is_reported_once() {
        let mut watch = InterfaceMonitor::new("10.2.0.0".parse().unwrap());
        let bound = |rebind: Option<Rebind>| rebind.map(|rebind| (rebind.to.index, rebind.notice));
        let up = || Some("The network interface [10.2.0.7] is now up.".to_owned());
        assert_eq!(bound(watch.check(&host(true), true)), Some((3, up())));
        assert_eq!(watch.tick(|| host(true).to_vec(), true), None);
        let down = Some("The network interface is down.".to_owned());
        assert_eq!(bound(watch.tick(|| host(false).to_vec(), true)), Some((1, down)));
        assert!(!watch.is_bound_to_network());
        assert_eq!(watch.tick(|| host(false).to_vec(), true), None);
        assert_eq!(bound(watch.tick(|| host(true).to_vec(), true)), Some((3, up())));
    }

    #[test]
    fn token_loss_rebinds_unless_the_node_is_alone() {
        let mut watch = InterfaceMonitor::new("10.2.0.0".parse().unwrap());
        watch.check(&host(true), true);
        assert_eq!(watch.tick(|| panic!("a member lists its interfaces"), false), None);
        assert_eq!(watch.check(&host(true), false), Some(Rebind { to: host(true)[2], notice: None }));
        watch.failed();
        assert!(watch.tick(|| host(true).to_vec(), false).is_some());
    }
}

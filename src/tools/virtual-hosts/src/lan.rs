//! Virtual hosts on one or more networks, and their faults: links cut in one direction or both, bad network conditions, power
//! loss.
//!
//! Hosts and networks are counted from 0. Host `h` is called `n{h+1}`. On network `n` it has the device `e{n}` with [`address`]
//! and [`address6`]. A network is a [`Switch`] of this process, or one of the kernel's bridges for benchmarks: no packet leaves
//! it. Needs root, if only of a user namespace, iproute2 and util-linux: [`skip_reason`] names what is missing.

use crate::{
    host::{Host, Outcome, Root, System},
    network_conditions::{NetworkConditions, PathConditions},
    parallel, rights,
    switch::Switch,
};
use std::{
    collections::BTreeMap,
    ffi::OsStr,
    fs, io,
    net::{Ipv4Addr, Ipv6Addr, UdpSocket},
    ops::Range,
    path::{Path, PathBuf},
    process::Command,
};
use sys_namespaces::network::{self, Port};

pub use crate::rights::missing_rights;

/// Folders whose content a host loses with its power. `/tmp` is this machine's, because build results may be there.
pub const VOLATILE: [&str; 2] = ["/run", "/dev/shm"];

/// Folders on each host's own disk, if its system has them.
pub const DISK: [&str; 8] = [
    "/etc/corosync",
    "/etc/pacemaker",
    "/var/lib/corosync",
    "/var/lib/pacemaker",
    "/var/log/corosync",
    "/var/log/pacemaker",
    "/var/log/cluster",
    "/var/log/crmsh",
];

/// Where agents keep their traces. Only a confined host has it on its disk.
pub const AGENT_STATE: &str = "/var/lib/heartbeat";

/// Time limit for setting up a device, in seconds.
const TIMEOUT: u32 = 10;

/// Returns a host's IPv4 address on a network. The prefix has 24 bits.
#[must_use]
pub fn address(host: usize, network: usize) -> Ipv4Addr {
    Ipv4Addr::new(10, 77, octet(network), octet(host + 1))
}

/// Returns a host's IPv6 address on a network. The prefix has 64 bits.
#[must_use]
pub fn address6(host: usize, network: usize) -> Ipv6Addr {
    Ipv6Addr::new(0xfd77, 0, 0, octet(network).into(), 0, 0, 0, octet(host + 1).into())
}

/// Converts a number to a byte of an address. Larger numbers become 255.
fn octet(number: usize) -> u8 {
    u8::try_from(number).unwrap_or(u8::MAX)
}

/// Returns which rights, packages or kernel modules virtual hosts lack here, or `None` if they lack none.
#[must_use]
pub fn skip_reason() -> Option<String> {
    rights::missing_for_namespaces().or_else(|| missing_device("e0 type veth peer name e1", "veth"))
}

/// Fails with [`missing_rights`]. A suite that could not run must not pass.
pub fn require_rights() -> Result<(), String> {
    missing_rights().map_or(Ok(()), |reason| Err(format!("can't start virtual hosts: {reason}")))
}

/// Does the same as [`skip_reason`] for virtual hosts on bridges.
#[must_use]
pub fn missing_bridges() -> Option<String> {
    skip_reason().or_else(|| missing_device("b0 type bridge", "bridge"))
}

/// Returns why `ip link add` fails for a device that needs this kernel module.
fn missing_device(device: &str, module: &str) -> Option<String> {
    let mut probe = Command::new("unshare");
    let outcome = Outcome::of(&probe.args(["--net", "ip", "link", "add"]).args(device.split(' ')).output().ok()?);
    (!outcome.success()).then(|| format!("{} (modprobe {module})", outcome.stderr.trim()))
}

/// The state of a host's disk when the host starts again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Disk {
    /// As it was at the power loss.
    Kept,
    /// Empty, as on a new machine.
    Wiped,
}

/// Hosts and the networks between them. Dropping it ends all processes and removes the disks.
#[derive(Debug)]
pub struct Lan {
    hosts: Vec<Option<Host>>,
    roots: Vec<Root>,
    networks: usize,
    fabric: Fabric,
    disks: PathBuf,
}

/// The connection between the hosts. Each of their devices is a veth, whose other end is on the hub.
#[derive(Debug)]
struct Fabric {
    /// Forwards the frames, and can cause any fault. Without it, the hub has the bridges `b0`, `b1` and so on, which are as fast as
    /// the kernel.
    switch: Option<Switch>,
    hub: Host,
    /// The name on the hub of each host's device, by host and network.
    ends: BTreeMap<(usize, usize), String>,
    /// The number of devices so far. The kernel removes those of a dead host with a delay, so no name is used twice.
    count: usize,
}

impl Fabric {
    fn start(switch: Option<Switch>) -> io::Result<Fabric> {
        Ok(Fabric { switch, hub: Host::boot("hub", None, &VOLATILE, None)?, ends: BTreeMap::new(), count: 0 })
    }

    fn start_bridges(networks: usize) -> io::Result<Fabric> {
        let fabric = Fabric::start(None)?;
        for network in 0..networks {
            fabric.configure_hub(&format!("link add b{network} up type bridge"))?;
        }
        Ok(fabric)
    }

    /// Runs `ip` in the hub's network. Process ids are this machine's.
    fn configure_hub(&self, arguments: &str) -> io::Result<()> {
        let mut ip = Command::new("ip");
        ip.args(arguments.split(' '));
        let outcome = Outcome::of(&network::inside(self.hub.network()?, move || ip.output())?);
        if outcome.success() { Ok(()) } else { Err(io::Error::other(outcome.stderr.trim().to_owned())) }
    }

    /// Creates the device of the host with this index on a network.
    fn plug(&mut self, host: &Host, index: usize, network: usize) -> io::Result<()> {
        self.count += 1;
        let device = device_name(network);
        let end = format!("p{}", self.count);
        self.configure_hub(&format!("link add {device} netns {} type veth peer name {end}", host.pid()))?;

        if let Some(switch) = &self.switch {
            // Without an address, the hub itself sends nothing.
            if Path::new("/proc/sys/net/ipv6").exists() {
                self.configure_hub(&format!("link set {end} addrgenmode none"))?;
            }
            self.configure_hub(&format!("link set {end} up"))?;
            network::disable_offloading(host.network()?, &device)?;
            switch.plug(network, index, Port::open(self.hub.network()?, &end)?)?;
        } else {
            self.configure_hub(&format!("link set {end} master b{network} up"))?;
        }
        self.ends.insert((index, network), end);
        Ok(())
    }

    /// Disconnects a host's device, if it has one.
    fn unplug(&mut self, index: usize, network: usize) {
        let Some(end) = self.ends.remove(&(index, network)) else { return };
        match &self.switch {
            Some(switch) => switch.unplug(network, index),
            // The host may have reset itself, which has removed the device.
            None => drop(self.configure_hub(&format!("link del {end}"))),
        }
    }
}

/// Returns the name of a host's device on a network.
fn device_name(network: usize) -> String {
    format!("e{network}")
}

/// Runs a setup command on a host for at most [`TIMEOUT`] seconds. Fails with its standard error unless it succeeds.
fn run_checked(host: &Host, command: &[&str]) -> io::Result<()> {
    let outcome = host.run(None, TIMEOUT, &command.iter().map(OsStr::new).collect::<Vec<_>>())?;
    if outcome.success() { Ok(()) } else { Err(io::Error::other(outcome.stderr.trim().to_owned())) }
}

/// Sets the addresses of the host with this index on a network. Its hardware address is always the same.
fn set_addresses(host: &Host, index: usize, network: usize) -> io::Result<()> {
    let name = device_name(network);
    let hardware = format!("02:00:00:00:{:02x}:{:02x}", octet(network), octet(index + 1));
    let addresses = [format!("{}/24", address(index, network)), format!("{}/64", address6(index, network))];
    let script = "set -e
      ip link set $0 address $1; ip addr add $2 brd + dev $0; ip link set $0 up
      [ ! -d /proc/sys/net/ipv6 ] || ip addr add $3 dev $0 nodad";
    let command = ["sh", "-c", script, &name, &hardware, &addresses[0], &addresses[1]];
    run_checked(host, &command).map_err(|error| io::Error::other(format!("{name}: {error}")))
}

impl Lan {
    /// Starts hosts with this machine's system, and networks. `seed` determines the random faults. `disks` is a folder that is
    /// created for this lan, and removed again.
    pub fn start(hosts: usize, networks: usize, seed: u64, disks: &Path) -> io::Result<Lan> {
        Lan::start_systems(vec![None; hosts], networks, seed, disks)
    }

    /// Like [`Lan::start`], with a host for each system. `None` stands for this machine's.
    pub fn start_systems(systems: Vec<Option<System>>, networks: usize, seed: u64, disks: &Path) -> io::Result<Lan> {
        let roots = systems.into_iter().map(Root::of).collect();
        Lan::boot_hosts(Fabric::start(Some(Switch::start(networks, seed)?))?, roots, networks, disks)
    }

    /// Starts networks, with a host for each root directory. Those are mount points that have `disks` at the same path. The hosts
    /// get `/sys` and the settings in `/proc` read-only.
    pub fn start_confined(roots: Vec<PathBuf>, networks: usize, disks: &Path) -> io::Result<Lan> {
        let roots = roots.into_iter().map(Root::Confined).collect();
        Lan::boot_hosts(Fabric::start(Some(Switch::start(networks, 0)?))?, roots, networks, disks)
    }

    /// Starts hosts on the kernel's bridges. Power loss is the only possible fault.
    pub fn bridged(hosts: usize, networks: usize, disks: &Path) -> io::Result<Lan> {
        Lan::boot_hosts(Fabric::start_bridges(networks)?, vec![Root::Machine; hosts], networks, disks)
    }

    /// Boots a host with an empty disk for each root, and connects all hosts to each network of the fabric.
    fn boot_hosts(fabric: Fabric, roots: Vec<Root>, networks: usize, disks: &Path) -> io::Result<Lan> {
        let none = roots.iter().map(|_| None).collect();
        let mut lan = Lan { hosts: none, roots, networks, fabric, disks: disks.to_owned() };
        lan.power_on_all(0..lan.hosts(), Disk::Wiped)?;
        Ok(lan)
    }

    /// Returns the number of hosts, with or without power.
    #[must_use]
    pub fn hosts(&self) -> usize {
        self.hosts.len()
    }

    /// Returns the number of networks.
    #[must_use]
    pub fn networks(&self) -> usize {
        self.networks
    }

    /// Returns a host, for running programs and writing files there. Fails if it has no power.
    pub fn host(&self, host: usize) -> io::Result<&Host> {
        let found = self.hosts.get(host).and_then(Option::as_ref);
        found.ok_or_else(|| io::Error::other(format!("host {host} is not running")))
    }

    /// Returns a UDP socket of this process on a host, bound to the host's IPv4 address on a network and to any port.
    pub fn socket(&self, host: usize, network: usize) -> io::Result<UdpSocket> {
        network::inside(self.host(host)?.network()?, move || UdpSocket::bind((address(host, network), 0)))
    }

    /// Returns the path on this machine of a file on a host's disk. The host need not have power.
    #[must_use]
    pub fn disk(&self, host: usize, path: &str) -> PathBuf {
        self.disks.join(host_name(host)).join(path.trim_start_matches('/'))
    }

    /// Ends all processes of a host at once. What they wrote to disk stays: lost write caches are not simulated.
    pub fn power_off(&mut self, host: usize) {
        // The kernel removes a network with a delay, and answers pings for the host until then.
        (0..self.networks).for_each(|network| self.fabric.unplug(host, network));
        if let Some(host) = self.hosts.get_mut(host) {
            *host = None;
        }
    }

    /// Boots a host with the same name and addresses; cuts its power first if it runs. The caller must start its
    /// programs.
    pub fn power_on(&mut self, host: usize, disk: Disk) -> io::Result<()> {
        self.power_on_all(Range { start: host, end: host + 1 }, disk)
    }

    /// Does the same as [`Lan::power_on`] for several hosts at once.
    pub fn power_on_all(&mut self, hosts: Range<usize>, disk: Disk) -> io::Result<()> {
        if hosts.end > self.hosts() {
            return Err(io::Error::other(format!("there is no host {}", hosts.end - 1)));
        }
        hosts.clone().for_each(|host| self.power_off(host));

        let fresh = parallel::try_map(hosts, |index| self.boot(index, disk).map(|host| (index, host)))?;
        for (index, host) in &fresh {
            (0..self.networks).try_for_each(|network| self.fabric.plug(host, *index, network))?;
        }
        parallel::try_map(&fresh, |(index, host)| {
            (0..self.networks).try_for_each(|network| set_addresses(host, *index, network))
        })?;

        for (index, host) in fresh {
            self.hosts[index] = Some(host);
        }
        Ok(())
    }

    /// Boots a host that has no network yet.
    fn boot(&self, host: usize, disk: Disk) -> io::Result<Host> {
        let name = host_name(host);
        let path = self.disks.join(&name);
        if disk == Disk::Wiped && path.exists() {
            fs::remove_dir_all(&path)?;
        }
        fs::create_dir_all(&path)?;

        let root = &self.roots[host];
        let mut folders = Vec::from(DISK);
        folders.extend(matches!(root, Root::Confined(_)).then_some(AGENT_STATE));
        folders.retain(|folder| root.path().join(folder.trim_start_matches('/')).is_dir());
        Host::boot_from(&name, root, &VOLATILE, Some((&path, &folders)))
    }

    /// Blocks packets from a host to another one on a network, in this direction only.
    pub fn cut_direction(&self, network: usize, from: usize, to: usize) {
        self.set_open(network, from, to, false);
    }

    /// Cuts a host off from all others on a network, in both directions. Its device keeps its carrier, as behind a broken
    /// switch.
    pub fn cut(&self, network: usize, host: usize) {
        self.set_open_to_all(network, host, false);
    }

    /// Restores the connections between a host and all others on a network.
    pub fn heal(&self, network: usize, host: usize) {
        self.set_open_to_all(network, host, true);
    }

    /// Cuts these hosts off from all others on every network.
    pub fn split(&self, side: &[usize]) {
        for network in 0..self.networks {
            for &host in side {
                for other in (0..self.hosts()).filter(|other| !side.contains(other)) {
                    self.set_open(network, host, other, false);
                    self.set_open(network, other, host, false);
                }
            }
        }
    }

    /// Restores all connections and removes all network faults.
    pub fn heal_all(&self) {
        for network in 0..self.networks {
            self.set_conditions(network, NetworkConditions::default());
            (0..self.hosts()).for_each(|host| self.heal(network, host));
        }
    }

    /// Sets the faults for frames on a network: loss, copies, delay, jitter, frames held back.
    pub fn set_conditions(&self, network: usize, conditions: NetworkConditions) {
        if let Some(switch) = &self.fabric.switch {
            switch.set_conditions(network, conditions);
        }
    }

    /// Sets the faults for frames from one host to another on a network. Does nothing on bridges.
    pub fn set_path(&self, network: usize, from: usize, to: usize, conditions: PathConditions) {
        if let Some(switch) = &self.fabric.switch {
            switch.set_path(network, from, to, conditions);
        }
    }

    /// Allows or blocks frames from one host to another on a network.
    fn set_open(&self, network: usize, from: usize, to: usize, open: bool) {
        self.set_path(network, from, to, if open { PathConditions::OPEN } else { PathConditions::CUT });
    }

    /// Allows or blocks frames between a host and all others on a network, in both directions.
    fn set_open_to_all(&self, network: usize, host: usize, open: bool) {
        for other in (0..self.hosts()).filter(|other| *other != host) {
            self.set_open(network, host, other, open);
            self.set_open(network, other, host, open);
        }
    }
}

impl Drop for Lan {
    fn drop(&mut self) {
        self.hosts.clear();
        let _ignored = fs::remove_dir_all(&self.disks); // it may not exist
    }
}

/// Returns a host's name, as in its `uname -n`.
#[must_use]
pub fn host_name(host: usize) -> String {
    format!("n{}", host + 1)
}

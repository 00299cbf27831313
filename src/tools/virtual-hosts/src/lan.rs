//! Virtual hosts on one or more networks, and their faults: links cut in one direction or both, bad network conditions, power
//! loss.
//!
//! Hosts and networks are counted from 0. Host `h` is called `n{h+1}`. On network `n` it has the device `e{n}` with [`address`]
//! and [`address6`]. A network is a [`Switch`] of this process, or one of the kernel's bridges for benchmarks: no packet leaves
//! it. Needs root, TAP devices or the kernel's bridges, iproute2 and util-linux: [`skip_reason`] names what is missing.

use crate::{
    host::{Host, Outcome, System},
    network_conditions::{NetworkConditions, PathConditions},
    rights,
    switch::Switch,
};
use std::{
    ffi::OsStr,
    fs::{self, File},
    io,
    net::{Ipv4Addr, Ipv6Addr, UdpSocket},
    path::{Path, PathBuf},
    process::Command,
};
use sys_namespaces::tap::Tap;

/// Folders whose content a host loses with its power. `/tmp` is this machine's, because build results may be there.
const VOLATILE: [&str; 2] = ["/run", "/dev/shm"];

/// Folders on each host's own disk, if its system has them.
const DISK: [&str; 8] = [
    "/etc/corosync",
    "/etc/pacemaker",
    "/var/lib/corosync",
    "/var/lib/pacemaker",
    "/var/log/corosync",
    "/var/log/pacemaker",
    "/var/log/cluster",
    "/var/log/crmsh",
];

/// Number of frames that a host's device queues for the switch. It drops further ones instead of blocking.
const QUEUE: usize = 20_000;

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

/// Returns which rights or packages virtual hosts lack here, or `None` if they lack none.
#[must_use]
pub fn skip_reason() -> Option<String> {
    rights::missing_for_namespaces().or_else(missing_tap_device)
}

/// Returns the part of [`skip_reason`] that no package can provide.
#[must_use]
pub fn missing_rights() -> Option<String> {
    rights::missing_rights().or_else(missing_tap_device)
}

/// Fails with [`missing_rights`]. A suite that could not run must not pass.
pub fn require_rights() -> Result<(), String> {
    missing_rights().map_or(Ok(()), |reason| Err(format!("can't start virtual hosts: {reason}")))
}

fn missing_tap_device() -> Option<String> {
    let error = File::options().read(true).write(true).open(sys_namespaces::tap::DEVICE).err()?;
    Some(format!("{}: {error} (modprobe tun; in a container, pass the device in)", sys_namespaces::tap::DEVICE))
}

/// Returns which rights, packages or kernel modules virtual hosts on bridges lack here, or `None` if they lack none.
#[must_use]
pub fn missing_bridges() -> Option<String> {
    rights::missing_for_namespaces().or_else(|| {
        let probe = "ip link add b0 type bridge && ip link add e0 type veth peer name e1";
        let outcome = Outcome::of(&Command::new("unshare").args(["--net", "sh", "-c", probe]).output().ok()?);
        (!outcome.success()).then(|| format!("{} (modprobe -a bridge veth)", outcome.stderr.trim()))
    })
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
    /// Each host's system. `None`: this machine's.
    systems: Vec<Option<System>>,
    networks: usize,
    fabric: Fabric,
    disks: PathBuf,
}

/// The connection between the hosts.
#[derive(Debug)]
enum Fabric {
    /// A switch that can cause any fault.
    Switch(Switch),
    /// A host with a bridge for each network: as fast as the kernel, and without faults.
    Bridges(Host),
}

impl Fabric {
    /// Starts a host with a kernel bridge for each network: `b0`, `b1` and so on.
    fn start_bridges(networks: usize) -> io::Result<Fabric> {
        let host = Host::boot("bridges", None, &VOLATILE, None)?;
        for network in 0..networks {
            let script = "ip link add b$0 type bridge && ip link set b$0 up";
            run_checked(&host, &["sh", "-c", script, &network.to_string()])?;
        }
        Ok(Fabric::Bridges(host))
    }

    /// Creates the device of the host with this index on a network: a TAP device at the switch, or a veth at the
    /// bridge.
    fn plug(&self, host: &Host, index: usize, network: usize) -> io::Result<()> {
        match self {
            Fabric::Switch(switch) => switch.plug(network, index, Tap::create(host.network()?, &device_name(network))?),
            Fabric::Bridges(bridges) => {
                let script = "ip link add $0 netns $1 type veth peer name $2 && ip link set $2 master $3 up";
                let command = [
                    device_name(network),
                    host.pid().to_string(),
                    bridge_port_name(index, network),
                    format!("b{network}"),
                ];
                // Uses this machine's process ids: only the network is the bridges'.
                let run = move || Command::new("sh").args(["-c", script]).args(command).output();
                let outcome = Outcome::of(&sys_namespaces::tap::inside(bridges.network()?, run)?);
                if outcome.success() { Ok(()) } else { Err(io::Error::other(outcome.stderr.trim().to_owned())) }
            }
        }
    }

    /// Removes a host's device, if it has one.
    fn unplug(&self, index: usize, network: usize) {
        match self {
            Fabric::Switch(switch) => switch.unplug(network, index),
            Fabric::Bridges(bridges) => {
                // The host may have no device yet.
                let _ignored = run_checked(bridges, &["ip", "link", "del", &bridge_port_name(index, network)]);
            }
        }
    }

    /// Returns the switch, or `None` for bridges.
    fn switch(&self) -> Option<&Switch> {
        match self {
            Fabric::Switch(switch) => Some(switch),
            Fabric::Bridges(_) => None,
        }
    }
}

/// Returns the name of a host's device on a network.
fn device_name(network: usize) -> String {
    format!("e{network}")
}

/// Returns the name of the other end of a host's device, at the bridge.
fn bridge_port_name(host: usize, network: usize) -> String {
    format!("p{network}x{host}")
}

/// Runs a setup command on a host for at most [`TIMEOUT`] seconds. Fails with its standard error unless it succeeds.
fn run_checked(host: &Host, command: &[&str]) -> io::Result<()> {
    let outcome = host.run(None, TIMEOUT, &command.iter().map(OsStr::new).collect::<Vec<_>>())?;
    if outcome.success() { Ok(()) } else { Err(io::Error::other(outcome.stderr.trim().to_owned())) }
}

impl Lan {
    /// Starts hosts with this machine's system, and networks. `seed` determines the random faults. `disks` is a folder that is
    /// created for this lan, and removed again.
    pub fn start(hosts: usize, networks: usize, seed: u64, disks: &Path) -> io::Result<Lan> {
        Lan::start_systems(vec![None; hosts], networks, seed, disks)
    }

    /// Like [`Lan::start`], with a host for each system. `None` stands for this machine's.
    pub fn start_systems(systems: Vec<Option<System>>, networks: usize, seed: u64, disks: &Path) -> io::Result<Lan> {
        Lan::boot_hosts(Fabric::Switch(Switch::start(networks, seed)?), systems, networks, disks)
    }

    /// Starts hosts on the kernel's bridges. Power loss is the only possible fault.
    pub fn bridged(hosts: usize, networks: usize, disks: &Path) -> io::Result<Lan> {
        Lan::boot_hosts(Fabric::start_bridges(networks)?, vec![None; hosts], networks, disks)
    }

    /// Boots a host with an empty disk for each system, and connects all hosts to each network of the fabric.
    fn boot_hosts(fabric: Fabric, systems: Vec<Option<System>>, networks: usize, disks: &Path) -> io::Result<Lan> {
        let none = systems.iter().map(|_| None).collect();
        let mut lan = Lan { hosts: none, systems, networks, fabric, disks: disks.to_owned() };
        (0..lan.hosts()).try_for_each(|host| lan.power_on(host, Disk::Wiped))?;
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
        sys_namespaces::tap::inside(self.host(host)?.network()?, move || UdpSocket::bind((address(host, network), 0)))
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
        self.power_off(host);
        let name = host_name(host);
        let path = self.disks.join(&name);
        if disk == Disk::Wiped && path.exists() {
            fs::remove_dir_all(&path)?;
        }
        fs::create_dir_all(&path)?;
        let system = self.systems.get(host).and_then(Option::as_ref);
        let root = system.map_or(Path::new("/"), |system| &system.root);
        let folders: Vec<&str> =
            DISK.into_iter().filter(|folder| root.join(folder.trim_start_matches('/')).is_dir()).collect();
        let fresh = Host::boot(&name, system, &VOLATILE, Some((&path, &folders)))?;
        for network in 0..self.networks {
            self.connect(&fresh, host, network)?;
        }
        let place = self.hosts.get_mut(host).ok_or_else(|| io::Error::other(format!("there is no host {host}")))?;
        *place = Some(fresh);
        Ok(())
    }

    /// Connects a host to a network and sets its addresses. Its hardware address is always the same.
    fn connect(&self, host: &Host, index: usize, network: usize) -> io::Result<()> {
        let name = device_name(network);
        self.fabric.plug(host, index, network)?;
        let hardware = format!("02:00:00:00:{:02x}:{:02x}", octet(network), octet(index + 1));
        let addresses = [format!("{}/24", address(index, network)), format!("{}/64", address6(index, network))];
        let script = "set -e
          ip link set $0 address $1; ip addr add $2 brd + dev $0; ip link set $0 txqueuelen $4; ip link set $0 up
          [ ! -d /proc/sys/net/ipv6 ] || ip addr add $3 dev $0 nodad";
        let queue = QUEUE.to_string();
        let command = ["sh", "-c", script, &name, &hardware, &addresses[0], &addresses[1], &queue];
        run_checked(host, &command).map_err(|error| io::Error::other(format!("{name}: {error}")))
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
        if let Some(switch) = self.fabric.switch() {
            switch.set_conditions(network, conditions);
        }
    }

    /// Sets the faults for frames from one host to another on a network. Does nothing on bridges.
    pub fn set_path(&self, network: usize, from: usize, to: usize, conditions: PathConditions) {
        if let Some(switch) = self.fabric.switch() {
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

//! The media of ha.cf: resolves their addresses, opens them, and runs a task that reads each.

use crate::disk::{Disk, Health};
use crate::{failure::Failure, serial::Serial};
use core_heartbeat_engine::Input;
use core_heartbeat_engine::config::{Config, Medium, Problem};
use core_heartbeat_engine::messaging::Packet;
use core_heartbeat_messages::NodeName;
use core_types::Level;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::os::fd::AsFd;
use std::{io, path::Path, rc::Rc, time::Duration};
use sys_heartbeat::{Pinger, Port, broadcast_address};
use sys_os::Family;
use sys_poll::Readable;
use tokio::{sync::mpsc::Sender, task::spawn_local};

/// Lines of ha.cf that agree in these share a socket. The kernel would pass each unicast to only one of several.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct PortKey {
    interface: String,
    number: u16,
    is_ipv4: bool,
}

#[derive(Default)]
struct PortPlan {
    destinations: BTreeSet<SocketAddr>,
    hops: u8,
    loopback: bool,
}

/// The media with resolved addresses.
#[derive(Default)]
pub(crate) struct Plan {
    ports: BTreeMap<PortKey, PortPlan>,
    pings: BTreeMap<NodeName, Vec<IpAddr>>,
    /// The speed of each device.
    lines: BTreeMap<String, u32>,
    /// The media that work only in part.
    warnings: Vec<Problem>,
}

impl Plan {
    /// Fails if a medium cannot be used, or if none between the nodes is free of flaws: the node might not hear its peer.
    pub(crate) fn resolve(config: &Config) -> Result<Plan, Problem> {
        let mut plan = Plan::default();
        let mut links = Vec::new();
        for (medium, line) in config.media.iter().zip(&config.media_lines) {
            let flaw = plan.add(medium).map_err(|reason| config.problem_in(*line, reason))?;
            let flaw = flaw.map(|reason| config.problem_in(*line, reason));
            links.extend(medium.ping_node().is_none().then(|| flaw.clone()));
            plan.warnings.extend(flaw);
        }
        match links.first() {
            Some(Some(flaw)) if links.iter().all(Option::is_some) => Err(flaw.clone()),
            _ => Ok(plan),
        }
    }

    /// Adds a medium. Returns its flaw, if it has one with which the reference starts, too.
    fn add(&mut self, medium: &Medium) -> Result<Option<String>, String> {
        let name = medium.name();
        if medium.is_udp() && nix::net::if_::if_nametoindex(name).is_err() {
            return Err(format!("this machine has no interface {name}; see `ip link`"));
        }
        match medium {
            Medium::Ucast(line) => self.add_port(name, resolve(&line.peer, Family::V4)?, line.port, 0, false),
            Medium::Ucast6(line) => self.add_port(name, resolve(&line.peer, Family::V6)?, line.port, 0, false),
            Medium::Mcast(line) => self.add_port(name, line.group.into(), line.port, line.ttl, line.loopback),
            Medium::Mcast6(line) => self.add_port(name, line.group.into(), line.port, line.ttl, line.loopback),
            Medium::Bcast { port, .. } => {
                let address = broadcast_address(name);
                self.add_port(name, address.unwrap_or(Ipv4Addr::BROADCAST).into(), *port, 0, false);
                return Ok(address
                    .is_none()
                    .then(|| format!("{name} has no broadcast address; give it one, or use ucast")));
            }
            Medium::Serial { device, .. } if !Path::new(device).exists() => {
                return Err(format!("{device} does not exist"));
            }
            Medium::Serial { device, baud } => drop(self.lines.insert(device.clone(), *baud)),
            Medium::Ping(node) => self.add_ping(node, name, Family::V4)?,
            Medium::Ping6(node) => self.add_ping(node, name, Family::V6)?,
            Medium::PingGroup { name, hosts } => {
                let unknown: Vec<_> =
                    hosts.iter().filter_map(|host| self.add_ping(name, host, Family::V4).err()).collect();
                return Ok((!unknown.is_empty()).then(|| unknown.join("; ")));
            }
        }
        Ok(None)
    }

    fn add_port(&mut self, interface: &str, address: IpAddr, number: u16, hops: u8, loopback: bool) {
        let port = self
            .ports
            .entry(PortKey { interface: interface.to_owned(), number, is_ipv4: address.is_ipv4() })
            .or_default();
        port.destinations.insert(SocketAddr::new(address, number));
        port.hops = port.hops.max(hops);
        port.loopback |= loopback;
    }

    fn add_ping(&mut self, node: &NodeName, host: &str, family: Family) -> Result<(), String> {
        let address = resolve(host, family)?;
        self.pings.entry(node.clone()).or_default().push(address);
        Ok(())
    }
}

fn resolve(host: &str, family: Family) -> Result<IpAddr, String> {
    sys_os::resolve(host, family).first().copied().ok_or_else(|| format!("{host} has no address; add it to /etc/hosts"))
}

/// The open media.
#[derive(Default)]
pub(crate) struct Media {
    ports: Vec<(Rc<Port>, Health)>,
    pingers: BTreeMap<NodeName, (Rc<Pinger>, Health)>,
    lines: Vec<Serial>,
}

impl Media {
    pub(crate) fn open(plan: Plan, deadtime: Duration, inputs: &Sender<Input>, disk: &Disk) -> Result<Media, Failure> {
        plan.warnings.iter().for_each(|warning| disk.log(Level::Warning, warning.to_string()));
        let mut media = Media::default();
        for (PortKey { interface, number, .. }, port) in plan.ports {
            let name = Rc::from(interface);
            let port = Port::open(&name, port.destinations.into_iter().collect(), port.hops, port.loopback);
            let port = port.and_then(|port| listen(port, |port, buffer| port.receive(buffer).map(Some), &name, inputs));
            media
                .ports
                .push((port.map_err(Failure::of(format!("UDP port {number} on {name}")))?, Health::new(&name, disk)));
        }
        for (node, hosts) in plan.pings {
            let name = Rc::from(node.as_str());
            let pinger = Pinger::open(&hosts).and_then(|pinger| listen(pinger, Pinger::receive, &name, inputs));
            media
                .pingers
                .insert(node, (pinger.map_err(Failure::of(format!("ping {name}")))?, Health::new(&name, disk)));
        }
        for (device, baud) in plan.lines {
            media.lines.push(Serial::open(&device, baud, deadtime, inputs, disk).map_err(Failure::of(&device))?);
        }
        Ok(media)
    }

    pub(crate) fn transmit(&mut self, packet: &Rc<Packet>) {
        self.ports.iter().for_each(|(port, health)| health.record(port.send(&packet.datagram)));
        self.lines.iter_mut().for_each(|line| line.send(packet));
    }

    pub(crate) fn ping(&self, node: &NodeName, payload: &[u8]) {
        if let Some((pinger, health)) = self.pingers.get(node) {
            health.record(pinger.send(payload));
        }
    }
}

/// Reads a socket's next packet into a buffer. `None` stands for one that is not meant for Heartbeat.
type Receive<S> = for<'a> fn(&S, &'a mut [u8]) -> io::Result<Option<&'a [u8]>>;

/// Starts a task that passes a socket's packets to the engine.
fn listen<S: AsFd + 'static>(
    socket: S,
    receive: Receive<S>,
    name: &Rc<str>,
    inputs: &Sender<Input>,
) -> io::Result<Rc<S>> {
    let (readable, shared) = (Readable::of(&socket)?, Rc::new(socket));
    let (socket, name, inputs) = (shared.clone(), name.clone(), inputs.clone());
    spawn_local(async move {
        let mut buffer = vec![0; usize::from(u16::MAX)];
        // Waiting for room also lets other tasks run during a flood.
        while let (Ok(mut ready), Ok(room)) = (readable.ready().await, inputs.reserve().await) {
            if let Ok(Ok(Some(packet))) = ready.try_io(|_| receive(&socket, &mut buffer)) {
                room.send(Input::Packet(name.clone(), packet.to_vec()));
            }
        }
    });
    Ok(shared)
}

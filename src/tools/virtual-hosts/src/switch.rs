//! A network switch in userspace. It forwards frames between the hosts' veths. It can lose, delay, copy and reorder them, as a seed
//! decides.
//!
//! One thread forwards for all networks. It learns addresses like a real switch, and sends frames for unknown ones to all
//! ports.

use crate::{
    network_conditions::{NetworkConditions, PathConditions},
    random::Random,
};
use nix::{
    poll::{PollFd, PollFlags, ppoll},
    sys::{eventfd::EventFd, time::TimeSpec},
};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BinaryHeap},
    io,
    os::fd::AsFd,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};
use sys_namespaces::network::Port as Device;

/// Maximum size of a frame: 1,500 bytes, the Ethernet header and a VLAN tag.
const FRAME_MAX: usize = 1518;

/// Maximum number of frames under way in one network. More are lost, as in any switch.
const QUEUE_MAX: usize = 20_000;

/// Maximum number of frames taken from one port before it is the others' turn.
const BATCH: usize = 64;

/// Maximum number of addresses learned in one network. A full table is cleared.
const ADDRESSES_MAX: usize = 1024;

/// The error when reading from a device whose host has ended.
const GONE: i32 = nix::errno::Errno::ENETDOWN as i32;

/// A port: the index of its network, and its index there.
type Port = (usize, usize);

/// A running switch. Dropping it ends its thread.
#[derive(Debug)]
pub struct Switch {
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
}

#[derive(Debug)]
struct Shared {
    state: Mutex<State>,
    /// Wakes the thread when ports have changed or the switch must end.
    changed: EventFd,
}

#[derive(Debug)]
struct State {
    networks: Vec<Network>,
    random: Random,
    begin: Instant,
    ended: bool,
}

/// A network: its ports, its faults and the frames under way.
#[derive(Debug, Default)]
struct Network {
    ports: BTreeMap<usize, Arc<Device>>,
    conditions: NetworkConditions,
    /// The faults of single paths: from a port, to a port.
    paths: BTreeMap<(usize, usize), PathConditions>,
    learned: BTreeMap<[u8; 6], usize>,
    /// The earliest frame first. The number keeps the order of frames that are due at the same time.
    queue: BinaryHeap<Reverse<QueuedFrame>>,
    count: u64,
}

/// A frame under way: when it is due in nanoseconds, its number, its target port and its bytes.
type QueuedFrame = (u64, u64, usize, Arc<[u8]>);

impl Switch {
    /// Starts a switch for this many networks without faults.
    pub fn start(networks: usize, seed: u64) -> io::Result<Switch> {
        let networks = (0..networks).map(|_| Network::default()).collect();
        let state = State { networks, random: Random::new(seed), begin: Instant::now(), ended: false };
        let shared = Arc::new(Shared { state: Mutex::new(state), changed: EventFd::new()? });
        let runner = Arc::clone(&shared);
        let thread = thread::Builder::new().name("switch".to_owned()).spawn(move || runner.forward())?;
        Ok(Switch { shared, thread: Some(thread) })
    }

    /// Connects a device to a port. Replaces the previous one.
    pub fn plug(&self, network: usize, port: usize, device: Device) -> io::Result<()> {
        if let Some(network) = self.shared.lock().networks.get_mut(network) {
            network.ports.insert(port, Arc::new(device));
        }
        self.shared.changed.write(1).map(drop).map_err(io::Error::from)
    }

    /// Disconnects a port's device.
    pub fn unplug(&self, network: usize, port: usize) {
        if let Some(network) = self.shared.lock().networks.get_mut(network) {
            network.ports.remove(&port);
        }
        // The thread also notices the change when it wakes up the next time.
        let _ignored = self.shared.changed.write(1);
    }

    /// Sets the conditions of one direction between two ports of a network.
    pub fn set_path(&self, network: usize, from: usize, to: usize, conditions: PathConditions) {
        if let Some(network) = self.shared.lock().networks.get_mut(network) {
            network.paths.insert((from, to), conditions);
        }
    }

    /// Sets a network's conditions. Frames that are already under way keep the old ones.
    pub fn set_conditions(&self, network: usize, conditions: NetworkConditions) {
        if let Some(network) = self.shared.lock().networks.get_mut(network) {
            network.conditions = conditions;
        }
    }
}

impl Drop for Switch {
    fn drop(&mut self) {
        self.shared.lock().ended = true;
        let _ignored = self.shared.changed.write(1);
        if let Some(thread) = self.thread.take() {
            // A panic of the thread has already been printed.
            let _ignored = thread.join();
        }
    }
}

impl Shared {
    /// Locks the state, even if a thread panicked while it held the lock.
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs the switch's thread: delivers due frames and reads new ones until the switch is dropped.
    fn forward(&self) {
        // A real switch does not wait for its hosts' processors. Without the right to this priority, this one does.
        let _ignored = sys_os::highest_rr_priority().and_then(sys_os::round_robin);
        loop {
            let (ports, wait) = {
                let mut state = self.lock();
                if state.ended {
                    return;
                }
                let wait = state.deliver();
                (state.ports(), wait)
            };
            let ready = self.wait(&ports, wait);
            let mut state = self.lock();
            for (port, device) in ready {
                state.read_frames(port, &device);
            }
        }
    }

    /// Waits until a frame has come or is due, or something has changed. Returns the ports that have frames.
    fn wait(&self, ports: &[(Port, Arc<Device>)], wait: Option<Duration>) -> Vec<(Port, Arc<Device>)> {
        let mut fds: Vec<PollFd> =
            ports.iter().map(|(_, device)| PollFd::new(device.as_fd(), PollFlags::POLLIN)).collect();
        fds.push(PollFd::new(self.changed.as_fd(), PollFlags::POLLIN));
        // A signal or a lack of memory ends the wait early. The caller then waits again.
        let _ignored = ppoll(&mut fds, wait.map(TimeSpec::from_duration), None);
        if fds.last().and_then(PollFd::any) == Some(true) {
            // Only the wakeup matters, not the value.
            let _ignored = self.changed.read();
        }
        let some = ports.iter().zip(&fds).filter(|(_, fd)| fd.any() == Some(true));
        some.map(|(port, _)| (port.0, Arc::clone(&port.1))).collect()
    }
}

impl State {
    /// Returns all connected ports of all networks, each with its device.
    fn ports(&self) -> Vec<(Port, Arc<Device>)> {
        let of = |(at, network): (usize, &Network)| {
            network.ports.iter().map(|(port, device)| ((at, *port), Arc::clone(device))).collect::<Vec<_>>()
        };
        self.networks.iter().enumerate().flat_map(of).collect()
    }

    /// Returns the nanoseconds since the start of the switch.
    fn now(&self) -> u64 {
        u64::try_from(self.begin.elapsed().as_nanos()).unwrap_or(u64::MAX)
    }

    /// Reads up to [`BATCH`] frames from a port and schedules their delivery. Disconnects the device if its host has
    /// ended.
    fn read_frames(&mut self, port: Port, device: &Arc<Device>) {
        let mut buffer = [0; FRAME_MAX];
        for _ in 0..BATCH {
            let now = self.now();
            let Some(network) = self.networks.get_mut(port.0) else { return };
            // A host that lost its power during the wait still closes its connections.
            if !network.is_plugged(port.1, device) {
                return;
            }
            match device.receive(&mut buffer) {
                Ok(Some(frame)) => network.queue_frame(port.1, frame, now, &mut self.random),
                // There are no more frames, or the device is down.
                Ok(None) => return,
                Err(error) if error.raw_os_error() == Some(GONE) => return network.unplug(port.1, device),
                Err(_) => return,
            }
        }
    }

    /// Delivers the frames that are due. Returns the time until the next one is due, or `None` if none is queued.
    fn deliver(&mut self) -> Option<Duration> {
        let now = self.now();
        let mut next = None;
        for network in &mut self.networks {
            while let Some((_, _, port, frame)) = network.pop_due(now) {
                if let Some(device) = network.ports.get(&port) {
                    // A host whose queue is full loses the frame, as on any network.
                    let _ignored = device.send(&frame);
                }
            }
            let due = network.queue.peek().map(|Reverse(flight)| flight.0);
            next = [next, due].into_iter().flatten().min();
        }
        next.map(|due| Duration::from_nanos(due.saturating_sub(now)))
    }
}

impl Network {
    /// Returns whether a port has this device.
    fn is_plugged(&self, port: usize, device: &Arc<Device>) -> bool {
        self.ports.get(&port).is_some_and(|now| Arc::ptr_eq(now, device))
    }

    /// Disconnects a device unless another one has replaced it.
    fn unplug(&mut self, port: usize, device: &Arc<Device>) {
        if self.is_plugged(port, device) {
            self.ports.remove(&port);
        }
    }

    /// Learns a frame's source address and queues the frame for its destination's port, or for all if that is unknown.
    /// Applies the conditions of the path and the network. A full queue drops the frame.
    fn queue_frame(&mut self, from: usize, frame: &[u8], now: u64, random: &mut Random) {
        let (Some(to), Some(source)) = (mac_address(frame, 0), mac_address(frame, 6)) else { return };
        if self.learned.len() >= ADDRESSES_MAX {
            self.learned.clear();
        }
        self.learned.insert(source, from);
        let frame: Arc<[u8]> = frame.into();
        let targets = match self.learned.get(&to) {
            Some(&port) => vec![port],
            None => self.ports.keys().copied().collect(),
        };
        for port in targets {
            let path = self.paths.get(&(from, port)).copied().unwrap_or(PathConditions::OPEN);
            if port == from || !path.passes(frame.len(), random) {
                continue;
            }
            for due in self.conditions.arrivals(now + path.delay, random) {
                if self.queue.len() < QUEUE_MAX {
                    self.queue.push(Reverse((due, self.count, port, Arc::clone(&frame))));
                    self.count += 1;
                }
            }
        }
    }

    /// Removes and returns the earliest queued frame if it is due at `now`, in nanoseconds.
    fn pop_due(&mut self, now: u64) -> Option<QueuedFrame> {
        self.queue.peek().filter(|Reverse(flight)| flight.0 <= now)?;
        self.queue.pop().map(|Reverse(flight)| flight)
    }
}

/// Returns the MAC address at an offset in a frame, or `None` if the frame is too short.
fn mac_address(frame: &[u8], at: usize) -> Option<[u8; 6]> {
    frame.get(at..at + 6)?.try_into().ok()
}

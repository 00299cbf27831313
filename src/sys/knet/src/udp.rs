//! UDP links: [`core_knet`]'s state machine on sockets that send and receive many packets with one system call.

use crate::{Compression, Crypto, Links, LogLine, Protocol, Received, node_id};
use core_knet::compression::{Compressor, Model};
use core_knet::crypto::Keys;
use core_knet::{Endpoints, Knet, LinkStatus, Pings, Policy, Refused, Shell};
use core_knet::{HandleStatistics, HiddenFault, LinkStatistics, Outbox, Sockets, Traffic};
use core_types::{Level, MILLIS, Nanos, NodeId};
use nix::errno::Errno;
use nix::sys::epoll::{Epoll, EpollCreateFlags, EpollEvent, EpollFlags, EpollTimeout};
use nix::sys::time::TimeSpec;
use nix::sys::timerfd::{ClockId, Expiration, TimerFd, TimerFlags, TimerSetTimeFlags};
use nix::time::clock_gettime;
use std::collections::VecDeque;
use std::fmt;
use std::io;
use std::net::SocketAddr;
use std::os::fd::{AsFd, BorrowedFd};
use std::time::Duration;
use sys_net::{BATCH_MAX, Batch, NetworkError, SegmentedSocket};

/// The timer's tag in the poll set. Sockets are tagged with their index in the list.
const TIMER: u64 = u64::MAX;
/// Maximum number of batches or network errors handled per call, so that other work is not delayed.
const EVENTS_PER_CALL: usize = 16;
/// Maximum delay of a due timer while packets keep arriving.
const TIMER_DELAY_MAX: Nanos = 50 * MILLIS;
/// Number of random bytes requested at a time.
const RANDOM_CHUNK: usize = 4096;
/// Maximum time for which closing waits for queued frames, and the interval at which it offers them.
const LINGER: Nanos = 1000 * MILLIS;
const LINGER_INTERVAL: Duration = Duration::from_millis(1);

/// A socket and its local address.
#[derive(Debug)]
struct BoundSocket {
    local: SocketAddr,
    socket: SegmentedSocket,
}

/// The outbox's access to the sockets.
struct Senders<'a>(&'a [BoundSocket]);

/// The state machine's access to sockets, random numbers and the log.
#[derive(Debug, Default)]
struct Network {
    sockets: Vec<BoundSocket>,
    outbox: Outbox,
    random: Vec<u8>,
    lines: VecDeque<LogLine>,
}

impl Network {
    /// Offers queued packets again, if that is due.
    fn send_queued(&mut self, now: Nanos) {
        self.outbox.tick(now, &mut Senders(&self.sockets));
    }
}

/// Packets that were received together and are not processed yet.
#[derive(Debug)]
struct WaitingPackets {
    packets: Vec<u8>,
    batch: Batch,
    processed: usize,
}

/// The state machine with its sockets and its timer.
#[derive(Debug)]
pub(crate) struct UdpLinks {
    machine: Knet,
    network: Network,
    /// Whether sockets must have large buffers.
    force: bool,
    /// The code point for new sockets, or 0.
    dscp: u8,
    poll: Epoll,
    timer: TimerFd,
    /// The time at which the timer fires.
    armed: Nanos,
    waiting: WaitingPackets,
    frame: Vec<u8>,
}

impl UdpLinks {
    /// Creates the links of node `local`, without any yet. Tests with a socket whether large buffers are allowed; if
    /// not, fails with `ENAMETOOLONG` unless `fallback` is set.
    pub(crate) fn new(local: NodeId, fallback: bool) -> io::Result<UdpLinks> {
        let poll = Epoll::new(EpollCreateFlags::EPOLL_CLOEXEC)?;
        let timer = TimerFd::new(ClockId::CLOCK_MONOTONIC, TimerFlags::TFD_CLOEXEC | TimerFlags::TFD_NONBLOCK)?;
        poll.add(&timer, EpollEvent::new(EpollFlags::EPOLLIN, TIMER))?;
        let anywhere = SocketAddr::from(([127, 0, 0, 1], 0));
        let force = match SegmentedSocket::bind(anywhere, true) {
            Ok(_) => true,
            Err(error) if fallback && error.raw_os_error() == Some(Errno::ENAMETOOLONG as i32) => false,
            Err(error) => return Err(error),
        };
        let batch = Batch { from: anywhere, length: 0, size: 1 };
        Ok(UdpLinks {
            machine: Knet::new(node_id(local)?),
            network: Network::default(),
            force,
            dscp: 0,
            poll,
            timer,
            armed: Nanos::MAX,
            waiting: WaitingPackets { packets: vec![0; BATCH_MAX], batch, processed: 0 },
            frame: Vec::new(),
        })
    }

    /// Sets the timer to the next timeout or retry, unless it already fires early enough.
    fn arm_timer(&mut self) -> io::Result<()> {
        let due = self.machine.next_timeout().min(self.network.outbox.deadline());
        if due < self.armed {
            // libfaketime would shift an absolute time
            let delay = TimeSpec::from(Duration::from_nanos(due.saturating_sub(now()).max(1)));
            self.timer.set(Expiration::OneShot(delay), TimerSetTimeFlags::empty())?;
            self.armed = due;
        }
        Ok(())
    }

    /// Processes received packets until one completes a frame. Returns whether one did.
    fn process_waiting(&mut self, now: Nanos) -> bool {
        let WaitingPackets { packets, batch, processed } = &mut self.waiting;
        while *processed < batch.length {
            let end = batch.length.min(*processed + batch.size);
            let packet = &packets[std::mem::replace(processed, end)..end];
            if self.machine.receive(batch.from, packet, now, &mut self.frame, &mut self.network) {
                return true;
            }
        }
        false
    }

    /// Receives a batch from one of the sockets and handles network errors. Returns false if there was no batch.
    fn receive_batch(&mut self, now: Nanos) -> io::Result<bool> {
        let mut events = [EpollEvent::empty(); EVENTS_PER_CALL];
        let count = self.poll.wait(&mut events, EpollTimeout::ZERO)?;
        for event in &events[..count] {
            let index = event.data() as usize;
            let Some(BoundSocket { socket, .. }) = self.network.sockets.get(index) else { continue };
            if let Some(batch) = socket.receive(&mut self.waiting.packets)? {
                (self.waiting.batch, self.waiting.processed) = (batch, 0);
                return Ok(true);
            }

            // Errors come last. A peer's leave message precedes the report of its closed port, and a link that is down drops it.
            if event.events().contains(EpollFlags::EPOLLERR) {
                self.handle_network_errors(index, now);
            }
        }
        Ok(false)
    }

    /// Handles reports of unreachable peers. Their number per call is limited, because any host can send them.
    fn handle_network_errors(&mut self, index: usize, now: Nanos) {
        for _ in 0..EVENTS_PER_CALL {
            match self.network.sockets.get(index).and_then(|bound| bound.socket.next_network_error()) {
                Some(NetworkError::Unreachable(peer)) => self.machine.handle_unreachable(peer, now, &mut self.network),
                Some(NetworkError::TooLong { .. }) => {}
                None => return,
            }
        }
    }

    /// Runs the state machine's due timers.
    fn run_timers(&mut self, now: Nanos) -> io::Result<()> {
        if now >= self.armed {
            // reading makes the descriptor unreadable again; the value is not needed
            let _ignored = self.timer.wait();
            self.armed = Nanos::MAX;
        }
        self.machine.handle_timeout(now, &mut self.network);
        self.arm_timer()
    }

    /// Opens a socket for a local address, unless there is one.
    fn bind(&mut self, local: SocketAddr) -> io::Result<()> {
        if self.network.sockets.iter().any(|bound| bound.local == local) {
            return Ok(());
        }
        let socket = SegmentedSocket::bind(local, self.force)?;
        socket.set_dscp(self.dscp)?;
        let index = self.network.sockets.len() as u64;
        self.poll.add(&socket, EpollEvent::new(EpollFlags::EPOLLIN, index))?;
        self.network.sockets.push(BoundSocket { local, socket });
        Ok(())
    }

    /// Closes sockets that no link uses any more.
    fn close_unused(&mut self) -> io::Result<()> {
        let used: Vec<_> = self.machine.links().filter_map(|(node, link)| self.machine.endpoints(node, link)).collect();
        self.network.sockets.retain(|bound| used.iter().any(|ends| ends.local == bound.local));
        for (index, bound) in self.network.sockets.iter().enumerate() {
            self.poll.modify(&bound.socket, &mut EpollEvent::new(EpollFlags::EPOLLIN, index as u64))?;
        }
        Ok(())
    }
}

impl Drop for UdpLinks {
    /// Sends the queued frames. Without the last one, the other nodes would not know that this one has left on purpose.
    fn drop(&mut self) {
        let deadline = now() + LINGER;
        while self.network.outbox.has_frames() && now() < deadline {
            std::thread::sleep(LINGER_INTERVAL);
            self.network.send_queued(now());
        }
    }
}

impl Links for UdpLinks {
    fn fd(&self) -> BorrowedFd<'_> {
        self.poll.0.as_fd()
    }

    fn send(&mut self, to: Option<NodeId>, frame: &[u8]) -> io::Result<()> {
        self.machine.send(to, frame, now(), &mut self.network);
        self.arm_timer()
    }

    fn handle_loss(&mut self) {
        self.network.outbox.handle_loss(now());
    }

    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Received> {
        let now = now();
        self.network.send_queued(now);
        if now > self.armed.saturating_add(TIMER_DELAY_MAX) {
            self.run_timers(now)?;
        }
        for _ in 0..EVENTS_PER_CALL {
            if self.process_waiting(now) {
                let length = self.frame.len();
                buffer.get_mut(..length).ok_or(io::ErrorKind::InvalidInput)?.copy_from_slice(&self.frame);
                return Ok(Received::Frame(length));
            }
            if !self.receive_batch(now)? {
                self.run_timers(now)?;
                return Ok(Received::Nothing);
            }
        }
        Ok(Received::Busy)
    }

    fn next_line(&mut self) -> Option<LogLine> {
        self.network.lines.pop_front()
    }

    fn set_access_lists(&mut self, _on: bool) -> io::Result<()> {
        // every link has a fixed address, which is always checked
        Ok(())
    }

    fn set_dscp(&mut self, dscp: u8) -> io::Result<()> {
        self.dscp = dscp;
        Ok(())
    }

    fn set_mtu_interval(&mut self, interval: u32) -> io::Result<()> {
        self.machine.set_mtu_interval(interval);
        Ok(())
    }

    fn set_mtu(&mut self, mtu: u32) -> io::Result<()> {
        self.machine.set_mtu((mtu != 0).then_some(mtu), &mut self.network);
        self.arm_timer()
    }

    fn set_crypto(&mut self, crypto: &Crypto<'_>, index: u8) -> io::Result<()> {
        let none = crypto.model == "none" || (crypto.cipher == "none" && crypto.hash == "none");
        let keys = Keys::new(crypto.cipher, crypto.hash, crypto.key);
        let keys = if none { None } else { Some(keys.map_err(|_| Errno::EINVAL)?) };
        self.machine.set_keys(index, keys).map_err(to_libknet_error)
    }

    fn use_crypto(&mut self, index: u8) -> io::Result<()> {
        self.machine.use_keys(index, &mut self.network).map_err(to_libknet_error)
    }

    fn allow_clear(&mut self, allow: bool) -> io::Result<()> {
        self.machine.allow_clear(allow, &mut self.network);
        Ok(())
    }

    fn set_compression(&mut self, compression: &Compression<'_>) -> io::Result<()> {
        let compressor = match compression.model {
            "none" => None,
            name => {
                let model = Model::named(name).ok_or(Errno::EINVAL)?;
                Some(Compressor::new(model, compression.level).map_err(|_| Errno::EINVAL)?)
            }
        };
        self.machine.set_compression(compressor, compression.threshold);
        Ok(())
    }

    fn set_relay(&mut self, is_on: bool) -> io::Result<()> {
        self.machine.set_relay(is_on, &mut self.network);
        self.arm_timer()
    }

    fn has_node(&self, node: NodeId) -> bool {
        self.machine.has_node(node)
    }

    fn add_node(&mut self, node: NodeId, policy: Policy) -> io::Result<()> {
        self.machine.add_node(node, policy).map_err(to_libknet_error)
    }

    fn remove_node(&mut self, node: NodeId) -> io::Result<()> {
        self.machine.remove_node(node).map_err(to_libknet_error)
    }

    fn add_link(&mut self, node: NodeId, link: u8, protocol: Protocol, ends: Endpoints) -> io::Result<()> {
        if protocol != Protocol::Udp {
            return Err(Errno::EPROTONOSUPPORT.into());
        }
        self.bind(ends.local)?;
        self.machine.add_link(node, link, ends, now()).map_err(to_libknet_error)
    }

    fn set_priority(&mut self, node: NodeId, link: u8, priority: u8) -> io::Result<()> {
        self.machine.set_priority(node, link, priority, &mut self.network).map_err(to_libknet_error)
    }

    fn set_pings(&mut self, node: NodeId, link: u8, pings: Pings) -> io::Result<()> {
        self.machine.set_pings(node, link, pings, now()).map_err(to_libknet_error)?;
        self.arm_timer()
    }

    fn set_pong_count(&mut self, node: NodeId, link: u8, count: u8) -> io::Result<()> {
        self.machine.set_pong_count(node, link, count).map_err(to_libknet_error)
    }

    fn enable_link(&mut self, node: NodeId, link: u8, on: bool) -> io::Result<()> {
        self.machine.enable_link(node, link, on, &mut self.network).map_err(to_libknet_error)?;
        self.arm_timer()
    }

    fn remove_link(&mut self, node: NodeId, link: u8) -> io::Result<()> {
        self.machine.remove_link(node, link).map_err(to_libknet_error)?;
        self.close_unused()
    }

    fn links(&self) -> Vec<(NodeId, u8)> {
        self.machine.links().collect()
    }

    fn link_status(&self, node: NodeId, link: u8) -> Option<LinkStatus> {
        self.machine.link_status(node, link)
    }

    fn is_reachable(&self, node: NodeId) -> Option<bool> {
        self.machine.is_reachable(node)
    }

    fn hidden_faults(&self) -> Vec<HiddenFault> {
        self.machine.hidden_faults(now())
    }

    fn statistics(&self) -> Option<HandleStatistics> {
        Some(self.machine.statistics().clone())
    }

    fn link_statistics(&self, node: NodeId, link: u8) -> Option<LinkStatistics> {
        self.machine.link_statistics(node, link)
    }
}

impl Sockets for Senders<'_> {
    fn offer(&mut self, ends: &Endpoints, packets: &[u8], size: usize) -> Result<usize, core_knet::SendError> {
        let bound = self.0.iter().find(|bound| bound.local == ends.local);
        let Some(BoundSocket { socket, .. }) = bound else { return Err(core_knet::SendError::Failed) };
        socket.send(ends.remote, packets, size).map_err(|error| match error {
            sys_net::SendError::TooLong { mtu } => core_knet::SendError::TooLong(mtu),
            sys_net::SendError::Other(_) => core_knet::SendError::Failed,
        })
    }
}

impl Shell for Network {
    fn send(&mut self, ends: &Endpoints, packets: &[u8], size: usize) -> Result<(), core_knet::SendError> {
        self.outbox.send(ends, Traffic::Data, packets, size, now(), &mut Senders(&self.sockets))
    }

    fn send_control(&mut self, ends: &Endpoints, packet: &[u8]) -> Result<(), core_knet::SendError> {
        self.outbox.send(ends, Traffic::Control, packet, packet.len(), now(), &mut Senders(&self.sockets))
    }

    fn randomise(&mut self, salt: &mut [u8]) {
        if self.random.len() < salt.len() {
            self.random.resize(RANDOM_CHUNK, 0);
            getrandom::fill(&mut self.random).expect("Linux has random numbers once it has started");
        }
        let rest = self.random.len() - salt.len();
        salt.copy_from_slice(&self.random[rest..]);
        self.random.truncate(rest);
    }

    fn clock(&mut self) -> Nanos {
        now()
    }

    fn log(&mut self, level: Level, subsystem: &'static str, line: fmt::Arguments<'_>) {
        self.lines.push_back(LogLine { level, subsystem: subsystem.to_owned(), text: line.to_string() });
    }
}

/// Converts the state machine's refusal to the error that libknet returns: `EINVAL` or `EBUSY`.
fn to_libknet_error(refused: Refused) -> io::Error {
    match refused {
        Refused::Invalid => Errno::EINVAL,
        Refused::Busy => Errno::EBUSY,
    }
    .into()
}

/// Returns the time of the monotonic clock, or 0 if it can't be read.
fn now() -> Nanos {
    clock_gettime(nix::time::ClockId::CLOCK_MONOTONIC).map_or(0, |time| Duration::from(time).as_nanos() as Nanos)
}

//! Measures the service of a real ring while its network is sick, or one node's log blocks.

use super::witnessed::{View, WitnessedRing, require_success, to_text};
use core_types::{MILLIS, Nanos};
use corosync_sim::{
    service_meter::{Sample, ServiceMeter},
    sickness::{FLAP, Sickness, all_paths},
};
use nix::{fcntl::OFlag, sys::stat::Mode, unistd::mkfifo};
use std::{
    fs::File,
    io::{self, Write},
    os::{
        fd::OwnedFd,
        unix::{fs::OpenOptionsExt, net::UnixDatagram},
    },
    thread,
    time::{Duration, Instant},
};

/// Interval between samples.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(25);
/// Messages per second from each host, and their maximum length in bytes. Some are longer than a black hole allows.
const TRAFFIC: (u32, usize) = (3, 1400);
/// Time after which the timeouts of new links have their usual length.
const LINKS_SETTLED: Duration = Duration::from_secs(11);
pub(super) const SECOND: Nanos = 1000 * MILLIS;
const MINUTE: Nanos = 60 * SECOND;
/// The log file that blocks.
const LOG_FILE: &str = "/run/blocked.log";

/// A fault that lasts. It concerns the first hosts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ailment {
    /// The network is sick.
    Network(Sickness),
    /// The first host's log file accepts no lines.
    LogFile,
    /// Its syslog accepts none.
    Syslog,
}

impl Ailment {
    /// All of them.
    pub const ALL: [Ailment; 9] = [
        Ailment::Network(Sickness::BrokenPath),
        Ailment::Network(Sickness::OneWayPath),
        Ailment::Network(Sickness::HalfDeadBond),
        Ailment::Network(Sickness::TwoFromTwo),
        Ailment::Network(Sickness::Loss),
        Ailment::Network(Sickness::BlackHole),
        Ailment::LogFile,
        Ailment::Syslog,
        Ailment::Network(Sickness::FlappingPort),
    ];

    /// Returns the name in tables.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Ailment::Network(sickness) => sickness.name(),
            Ailment::LogFile => "one node's log file blocks",
            Ailment::Syslog => "one node's syslog blocks",
        }
    }

    /// Returns the time that is measured, counted from the fault's beginning. A flapping port must be recognised first.
    #[must_use]
    pub fn measured(self) -> std::ops::Range<Nanos> {
        if self == Ailment::Network(Sickness::FlappingPort) { 2 * MINUTE..5 * MINUTE } else { 0..MINUTE }
    }

    /// Returns whether nothing is wrong with this host of a ring of `hosts`.
    #[must_use]
    pub fn is_healthy(self, host: usize, hosts: usize) -> bool {
        match self {
            Ailment::Network(sickness) => sickness.is_healthy(host, hosts),
            Ailment::LogFile | Ailment::Syslog => host != 0,
        }
    }
}

/// What a ring has done during a fault.
#[derive(Clone, Debug)]
pub struct Course {
    /// The service of each host.
    pub meter: ServiceMeter,
    /// The highest number of new rings that a host has seen.
    pub rings: usize,
}

/// Waits for the ring, causes a fault, and measures the service. Leaves the network's fault in place.
pub fn measure(ring: &mut WitnessedRing, ailment: Ailment) -> Result<Course, String> {
    let hosts: Vec<usize> = (0..ring.cluster.size()).collect();
    ring.await_agreement(&hosts)?;
    settle(ring, TRAFFIC)?;
    let views = |ring: &mut WitnessedRing| hosts.iter().map(|host| ring.view(*host)).collect::<io::Result<Vec<_>>>();
    let mut before = views(ring).map_err(to_text)?;
    let _blocked = block_log(ring, ailment)?;
    let (begin, mut last, mut meter) = (Instant::now(), 0, ServiceMeter::new(hosts.len()));
    loop {
        if let Ailment::Network(sickness) = ailment {
            set_paths(ring, sickness, last);
        }
        thread::sleep(SAMPLE_INTERVAL);
        let (views, now) = (views(ring).map_err(to_text)?, elapsed(begin));
        if now >= ailment.measured().end {
            let rings = views.iter().zip(&before).map(|(view, before)| view.rings - before.rings).max().unwrap_or(0);
            return Ok(Course { meter, rings });
        } else if now >= ailment.measured().start {
            meter.record(&views.iter().map(sample).collect::<Vec<_>>(), now - last);
        } else {
            before = views;
        }
        last = now;
    }
}

pub(super) fn elapsed(since: Instant) -> Nanos {
    since.elapsed().as_nanos() as Nanos
}

/// Returns the next sample of each host.
pub(super) fn next_samples(ring: &mut WitnessedRing) -> Result<Vec<Sample>, String> {
    thread::sleep(SAMPLE_INTERVAL);
    (0..ring.cluster.size()).map(|host| Ok(sample(&ring.view(host).map_err(to_text)?))).collect()
}

/// Returns how long a fault lasts. A port flaps three times.
fn duration_of(sickness: Sickness) -> Nanos {
    match sickness {
        Sickness::FlappingPort => 2 * FLAP.1 + FLAP.0 - SECOND / 10,
        Sickness::FullQueue => 8 * SECOND,
        _ => 40 * SECOND,
    }
}

/// Degrades the network of a complete ring for a while, and repairs it. Returns the service during that time.
pub(super) fn degrade(ring: &mut WitnessedRing, sickness: Sickness) -> Result<ServiceMeter, String> {
    if sickness == Sickness::Deaf {
        // It would also fall mute once its ARP entries expire. The kernel chooses that time at random, between 15 and 45 s.
        require_success(ring, 0, "echo 3600000 | tee /proc/sys/net/ipv4/neigh/*/base_reachable_time_ms")?;
    }
    settle(ring, (1, if sickness == Sickness::FullQueue { 50 } else { 1400 }))?;

    let (begin, mut last, mut fault) = (Instant::now(), 0, ServiceMeter::new(ring.cluster.size()));
    while last < duration_of(sickness) {
        set_paths(ring, sickness, last);
        let (samples, now) = (next_samples(ring)?, elapsed(begin));
        fault.record(&samples, now - last);
        last = now;
    }

    ring.cluster.lan().heal_all();
    Ok(fault)
}

/// Starts this traffic in a complete ring, and waits until the links have their usual timeouts.
fn settle(ring: &mut WitnessedRing, (rate, length): (u32, usize)) -> Result<(), String> {
    // Under some faults, the reference retransmits without a pause. With its real-time priority, it would stop the other rings.
    for host in 0..ring.cluster.size() {
        require_success(ring, host, "chrt --all-tasks --other --pid 0 $(pidof corosync)")?;
    }
    ring.set_traffic(rate, length).map_err(to_text)?;
    thread::sleep(LINKS_SETTLED);
    Ok(())
}

/// Gives all paths the conditions that a fault has after this time.
fn set_paths(ring: &WitnessedRing, sickness: Sickness, elapsed: Nanos) {
    let hosts = ring.cluster.size();
    for (from, to) in all_paths(hosts) {
        ring.cluster.lan().set_path(0, from, to, sickness.path((from, to), hosts, elapsed));
    }
}

/// Returns what a witness knows.
fn sample(view: &View) -> Sample {
    let Some(quorum) = &view.quorum else { return Sample::default() };
    Sample {
        ring: quorum.ring.seq,
        members: quorum.nodes.iter().map(|node| node.0 as usize - 1).collect(),
        is_quorate: quorum.is_quorate,
        is_waiting: view.is_waiting(),
    }
}

/// Makes the first host's daemon log to a target that is full, if the ailment is one of the log. The target stays full for as long
/// as the returned descriptor is open.
fn block_log(ring: &WitnessedRing, ailment: Ailment) -> Result<Option<OwnedFd>, String> {
    let host = ring.cluster.host(0).map_err(to_text)?;
    let (target, logging) = match ailment {
        Ailment::Network(_) => return Ok(None),
        Ailment::LogFile => (fill_fifo(&host.path(LOG_FILE)), format!("to_logfile: yes\n\tlogfile: {LOG_FILE}")),
        Ailment::Syslog => {
            require_success(ring, 0, include_str!("private-dev.sh"))?;
            (fill_socket(&host.path("/dev/log")), "to_syslog: yes".to_owned())
        }
    };
    let target = target.map_err(to_text)?;
    let configuration = ring.cluster.configuration().replace("to_syslog: no", &logging);
    ring.cluster.settings().install(&host, &configuration).map_err(to_text)?;
    // the first reload opens the target, and the second one logs to it
    require_success(ring, 1, "corosync-cfgtool -R && { timeout 1 corosync-cfgtool -R || true; }")?;
    Ok(Some(target))
}

/// Creates a FIFO, and writes to it until it is full.
fn fill_fifo(path: &std::path::Path) -> io::Result<OwnedFd> {
    mkfifo(path, Mode::S_IRWXU)?;
    let mut fifo = File::options().read(true).write(true).custom_flags(OFlag::O_NONBLOCK.bits()).open(path)?;
    while fifo.write(b"\n").is_ok() {}
    Ok(fifo.into())
}

/// Creates a datagram socket, and sends to it until it is full.
fn fill_socket(path: &std::path::Path) -> io::Result<OwnedFd> {
    let socket = UnixDatagram::bind(path)?;
    // one sender's own buffer may be full earlier than the socket's queue
    loop {
        let sender = UnixDatagram::unbound()?;
        sender.set_nonblocking(true)?;
        if sender.send_to(b"\n", path).is_err() {
            return Ok(socket.into());
        }
    }
}

//! A running cluster, with a daemon and a witness on each host.

use super::{
    check,
    conf::NetworkSettings,
    log::{Change, Event, Log, Process, Quorum, Ring},
};
use crate::{
    host::{Host, System},
    lan::{Disk, Lan, host_name},
};
use nix::{sys::signal::Signal, unistd::Pid};
use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};

/// Time limit for each step, even on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Interval between checks of a condition.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Number of lines from a daemon's log that an error contains.
const TAIL: usize = 12;

/// The name of the build in Debian's packages.
pub const REFERENCE: &str = "ref";

/// The name of Systole's build.
pub const SYSTOLE: &str = "systole";

/// The name of the build in Debian 13's packages.
pub const DEBIAN_13: &str = "debian13";

/// A build of corosync that a host runs.
#[derive(Debug, Clone)]
pub struct Build {
    /// [`REFERENCE`], [`SYSTOLE`] or [`DEBIAN_13`].
    pub name: &'static str,
    /// The daemon.
    pub daemon: PathBuf,
    /// The libraries' folder, or `None` for the system's.
    pub libraries: Option<PathBuf>,
    /// The system around it, or `None` for this machine's.
    pub system: Option<System>,
}

/// Returns the hosts' systems.
pub(crate) fn systems(builds: &[Build]) -> Vec<Option<System>> {
    builds.iter().map(|build| build.system.clone()).collect()
}

/// A program on a host, started by nsenter. Dropping it kills the program.
#[derive(Debug)]
pub struct Program {
    nsenter: Child,
    pid: Pid,
}

impl Program {
    /// Starts a cluster with a host for each build and a witness (the compiled `program`) on each. Deletes `folder` and
    /// creates it again for logs and disks. Does not wait until the hosts are in one ring.
    pub(crate) fn start(
        host: &Host,
        build: &Build,
        arguments: &[&Path],
        input: Stdio,
        log: File,
    ) -> io::Result<Program> {
        let mut command = host.command(arguments[0]);
        if let Some(folder) = &build.libraries {
            command.env("LD_LIBRARY_PATH", folder);
        }
        command.args(&arguments[1..]).stdin(input);
        Program::spawn(command, log)
    }

    /// Starts a host's command. Its output goes to `log`.
    pub(crate) fn spawn(mut command: Command, log: File) -> io::Result<Program> {
        let mut nsenter = command.stdout(log.try_clone()?).stderr(log).spawn()?;
        match await_child_pid(&mut nsenter) {
            Ok(pid) => Ok(Program { nsenter, pid }),
            Err(error) => {
                let _ignored = nsenter.kill(); // it may have ended already
                let _ignored = nsenter.wait(); // the first error is the one to report
                Err(error)
            }
        }
    }

    /// Sends a signal to the program.
    pub fn signal(&self, signal: Signal) -> io::Result<()> {
        nix::sys::signal::kill(self.pid, signal)?;
        if signal == Signal::SIGCONT {
            // nsenter stops itself when its child is stopped.
            nix::sys::signal::kill(Pid::from_raw(self.nsenter.id().cast_signed()), signal)?;
        }
        Ok(())
    }

    /// Returns whether the program runs.
    pub fn is_alive(&mut self) -> bool {
        matches!(self.nsenter.try_wait(), Ok(None))
    }

    /// Returns the program's process id on this machine.
    #[must_use]
    pub fn pid(&self) -> u32 {
        self.pid.as_raw().cast_unsigned()
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        // If nsenter has ended, so has its child, and another process may have its id.
        while self.is_alive() {
            let _ignored = nix::sys::signal::kill(self.pid, Signal::SIGKILL); // it may have ended already
            // nsenter stops itself some time after its child was stopped, and does not wait for the child then.
            let _ignored = nix::sys::signal::kill(Pid::from_raw(self.nsenter.id().cast_signed()), Signal::SIGCONT);
            thread::sleep(Duration::from_millis(1));
        }
    }
}

/// Waits for nsenter's child and returns its process id. Fails if nsenter ends first, or after [`TIMEOUT`].
fn await_child_pid(nsenter: &mut Child) -> io::Result<Pid> {
    let path = format!("/proc/{0}/task/{0}/children", nsenter.id());
    let until = Instant::now() + TIMEOUT;
    while Instant::now() < until && nsenter.try_wait()?.is_none() {
        let children = fs::read_to_string(&path).unwrap_or_default();
        if let Some(pid) = children.split_whitespace().next().and_then(|pid| pid.parse().ok()) {
            return Ok(Pid::from_raw(pid));
        }
        thread::sleep(Duration::from_millis(1));
    }
    Err(io::Error::other("nsenter ended before its program began"))
}

/// A witness and its log.
#[derive(Debug)]
struct Witness {
    node: u32,
    program: Option<Program>,
    log: Log,
    view: View,
    /// Number of the log's events that the view includes.
    seen: usize,
}

/// The latest state that a witness reported.
#[derive(Debug, Clone, Default)]
pub struct View {
    /// The witness's process, if it is in the group.
    pub me: Option<Process>,
    /// The ring and its nodes.
    pub ring: Option<(Ring, Vec<u32>)>,
    /// Number of rings that it has seen.
    pub rings: usize,
    /// The group's members.
    pub members: Vec<Process>,
    /// The last report of the quorum service.
    pub quorum: Option<Quorum>,
    /// The last report of votequorum: whether the partition is quorate, and the nodes with their states.
    pub votes: Option<(bool, Vec<(u32, u32)>)>,
    /// The number of its last message that was accepted.
    pub accepted: u64,
    /// Whether a message is on its way to the daemon.
    pub pending: bool,
    /// Number of messages that it has received.
    pub delivered: usize,
    /// The last message from each process: at least the low bytes of its number, and its length.
    last: BTreeMap<Process, (u64, usize)>,
}

impl View {
    /// Applies an event of the witness's log. A lost connection resets everything except `rings`, `delivered` and
    /// `accepted`.
    fn update(&mut self, event: &Event) {
        match event {
            Event::Joining(me) => self.me = Some(*me),
            Event::Lost => {
                let accepted = self.accepted;
                *self = View { rings: self.rings, delivered: self.delivered, accepted, ..View::default() };
            }
            Event::About(..) => self.pending = true,
            Event::Accepted(number) => (self.accepted, self.pending) = (*number, false),
            Event::Refused(_) => self.pending = false,
            Event::Delivered(from, tag, body) => {
                self.delivered += 1;
                self.last.insert(*from, (*tag, body.length));
            }
            Event::Leaving => (self.me, self.pending) = (None, false),
            Event::Group(Change { members, .. }) => self.members.clone_from(members),
            Event::Ring(ring, nodes) => {
                self.rings += 1;
                self.ring = Some((*ring, nodes.clone()));
            }
            Event::Quorum(quorum) => self.quorum = Some(quorum.clone()),
            Event::Votes(quorate, nodes) => self.votes = Some((*quorate, nodes.clone())),
        }
    }

    /// Returns whether the witness waits for its own last message.
    #[must_use]
    pub fn is_waiting(&self) -> bool {
        self.pending || !self.me.is_some_and(|me| self.is_last_received(me, self.accepted))
    }

    /// Returns whether the last message from a process has this number, as far as its length shows. Always true for
    /// number 0, which means that the process has sent nothing.
    fn is_last_received(&self, from: Process, number: u64) -> bool {
        number == 0
            || self.last.get(&from).is_some_and(|(tag, length)| {
                if *length < 8 { number & ((1 << (length * 8)) - 1) == *tag } else { number == *tag }
            })
    }
}

/// A running cluster.
#[derive(Debug)]
pub struct Cluster {
    settings: NetworkSettings,
    builds: Vec<Build>,
    daemons: Vec<Option<Program>>,
    witnesses: Vec<Witness>,
    program: PathBuf,
    folder: PathBuf,
    traffic: (u32, usize),
    /// The hosts and networks. Dropped last: a host ends only after all its processes were waited for.
    pub lan: Lan,
}

impl Cluster {
    /// Starts a cluster with a host for each build and a witness (the compiled `program`) on each. Logs go to `folder`. Does
    /// not wait until the hosts are in one ring.
    pub fn start(
        builds: &[Build],
        settings: NetworkSettings,
        seed: u64,
        program: &Path,
        folder: &Path,
    ) -> io::Result<Cluster> {
        if folder.exists() {
            fs::remove_dir_all(folder)?;
        }
        fs::create_dir_all(folder)?;
        let lan = Lan::start_systems(systems(builds), settings.links, seed, &folder.join("disks"))?;
        let mut cluster = Cluster {
            lan,
            settings,
            builds: builds.to_vec(),
            daemons: builds.iter().map(|_| None).collect(),
            witnesses: Vec::new(),
            program: program.to_owned(),
            folder: folder.to_owned(),
            traffic: (0, 0),
        };
        for host in 0..builds.len() {
            cluster.install_configuration(host)?;
            cluster.start_daemon(host)?;
            cluster.start_witness(host)?;
        }
        Ok(cluster)
    }

    /// Returns the number of hosts.
    #[must_use]
    pub fn size(&self) -> usize {
        self.builds.len()
    }

    /// Returns whether all hosts run Systole.
    #[must_use]
    pub fn runs_only_systole(&self) -> bool {
        self.builds.iter().all(|build| build.name == SYSTOLE)
    }

    /// Returns the network below the ring.
    #[must_use]
    pub fn settings(&self) -> NetworkSettings {
        self.settings
    }

    /// Writes the cluster's corosync.conf and key to a host. Fails if the host has no power.
    fn install_configuration(&self, host: usize) -> io::Result<()> {
        self.settings.install(self.lan.host(host)?, &self.settings.configuration(self.size()))
    }

    /// Opens the file `HOST.BUILD.KIND` in the log folder for appending, and creates it if needed. Returns its path and
    /// the file.
    fn open_log(&self, host: usize, kind: &str) -> io::Result<(PathBuf, File)> {
        let path = self.folder.join(format!("{}.{}.{kind}", host_name(host), self.builds[host].name));
        Ok((path.clone(), File::options().create(true).append(true).open(path)?))
    }

    /// Starts a host's corosync in the foreground and kills any previous one. Does not wait until it serves clients.
    pub fn start_daemon(&mut self, host: usize) -> io::Result<()> {
        let build = &self.builds[host];
        let log = self.open_log(host, "corosync.log")?.1;
        let arguments = [&build.daemon, Path::new("-f")];
        self.daemons[host] = Some(Program::start(self.lan.host(host)?, build, &arguments, Stdio::null(), log)?);
        Ok(())
    }

    /// Returns a host's daemon, even if it has exited by itself. Fails after [`Cluster::kill_daemon`] or a power loss.
    pub fn daemon(&mut self, host: usize) -> io::Result<&mut Program> {
        self.daemons[host].as_mut().ok_or_else(|| io::Error::other(format!("no daemon on {}", host_name(host))))
    }

    /// Kills a daemon with SIGKILL.
    pub fn kill_daemon(&mut self, host: usize) {
        self.daemons[host] = None;
    }

    /// Starts a witness on a host. It joins the group as soon as there is a daemon.
    pub fn start_witness(&mut self, host: usize) -> io::Result<()> {
        let number = self.witnesses.len();
        let (path, log) = self.open_log(host, &format!("{number}.witness"))?;
        let seed = (number + 1).to_string();
        let arguments = [&self.program, Path::new(&seed)];
        let place = self.lan.host(host)?;
        let program = Some(Program::start(place, &self.builds[host], &arguments, Stdio::piped(), log)?);
        let node = u32::try_from(host + 1).map_err(io::Error::other)?;
        self.witnesses.push(Witness { node, program, log: Log::open(&path)?, view: View::default(), seen: 0 });
        self.send_traffic_settings()
    }

    /// Kills a host's witnesses with SIGKILL.
    pub fn kill_witness(&mut self, host: usize) {
        self.witnesses.iter_mut().filter(|witness| witness.node as usize == host + 1).for_each(|witness| {
            witness.program = None;
        });
    }

    /// Ends all processes of a host at once.
    pub fn power_off(&mut self, host: usize) {
        self.lan.power_off(host);
        self.daemons[host] = None;
        self.kill_witness(host);
    }

    /// Restarts a host, with its daemon and a new witness.
    pub fn power_on(&mut self, host: usize, disk: Disk) -> io::Result<()> {
        self.lan.power_on(host, disk)?;
        self.install_configuration(host)?;
        self.start_daemon(host)?;
        self.start_witness(host)
    }

    /// Writes a line such as `leave` or `join` to the input of a host's witness. Does nothing if the witness was
    /// killed.
    pub fn send_command(&mut self, host: usize, command: &str) -> io::Result<()> {
        let of_host = self.witnesses.iter_mut().filter(|witness| witness.node as usize == host + 1);
        for program in of_host.filter_map(|witness| witness.program.as_mut()) {
            if let Some(input) = &mut program.nsenter.stdin {
                writeln!(input, "{command}")?;
            }
        }
        Ok(())
    }

    /// Makes every witness send `rate` messages per second (0: none) of up to `largest` bytes.
    pub fn set_traffic(&mut self, rate: u32, largest: usize) -> io::Result<()> {
        self.traffic = (rate, largest);
        self.send_traffic_settings()
    }

    /// Sends the current rate and maximum message length to all running witnesses.
    fn send_traffic_settings(&mut self) -> io::Result<()> {
        let command = format!("send {} {}", self.traffic.0, self.traffic.1.max(1));
        (0..self.size()).try_for_each(|host| self.send_command(host, &command))
    }

    /// Reads the logs and returns the latest state that a host's witness reported. Fails if the witness was killed.
    pub fn view(&mut self, host: usize) -> io::Result<View> {
        self.read_logs()?;
        let mut of_host = self.witnesses.iter().filter(|witness| witness.node as usize == host + 1);
        let living = of_host.find(|witness| witness.program.is_some());
        living.map(|witness| witness.view.clone()).ok_or_else(|| io::Error::other("no witness there"))
    }

    /// Reads the new lines of all witnesses' logs and updates their views. Fails on an invalid line.
    fn read_logs(&mut self) -> io::Result<()> {
        for witness in &mut self.witnesses {
            witness.log.read()?;
            let fresh = &witness.log.events[witness.seen..];
            fresh.iter().for_each(|event| witness.view.update(event));
            witness.seen = witness.log.events.len();
        }
        Ok(())
    }

    /// Reads the witnesses' logs and polls `holds` until it returns true. Fails if `holds` fails, or after 60 seconds
    /// with the state of all hosts. `condition` describes the wait in errors.
    pub fn wait_until(
        &mut self,
        condition: &str,
        mut holds: impl FnMut(&mut Cluster) -> io::Result<bool>,
    ) -> Result<(), String> {
        let until = Instant::now() + TIMEOUT;
        loop {
            self.read_logs().map_err(|error| error.to_string())?;
            if holds(self).map_err(|error| format!("{condition}: {error}"))? {
                return Ok(());
            }
            if Instant::now() > until {
                return Err(format!("not within {} s: {condition}\n{}", TIMEOUT.as_secs(), self.describe_state()));
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Waits until the witnesses of these hosts agree on one ring of exactly these hosts, a group of exactly their processes,
    /// and the quorum.
    pub fn await_agreement(&mut self, hosts: &[usize]) -> Result<(), String> {
        let names: Vec<String> = hosts.iter().copied().map(host_name).collect();
        self.wait_until(&format!("one ring of {}", names.join(" ")), |cluster| {
            let views = hosts.iter().map(|host| cluster.view(*host)).collect::<io::Result<Vec<View>>>()?;
            Ok(views_agree(&views, hosts, cluster.size()))
        })
    }

    /// Stops the traffic and waits until each witness of these hosts has received a last message from each of them.
    pub fn drain(&mut self, hosts: &[usize]) -> Result<(), String> {
        self.set_traffic(0, 1).map_err(|error| error.to_string())?;
        let views =
            |cluster: &mut Cluster| hosts.iter().map(|host| cluster.view(*host)).collect::<io::Result<Vec<_>>>();
        self.wait_until("the last message sent", |cluster| Ok(views(cluster)?.iter().all(|view| !view.pending)))?;
        // After one more message from each, none of the earlier ones can arrive.
        let before = views(self).map_err(|error| error.to_string())?;
        let (mut marks, mut marked_rings) = (0, Vec::new());
        self.wait_until("all messages delivered", |cluster| {
            let now = views(cluster)?;
            // A ring may break some time after its fault has ended. A mark then reaches only its own partition.
            let rings: Vec<usize> = now.iter().map(|view| view.rings).collect();
            if rings != marked_rings {
                hosts.iter().try_for_each(|host| cluster.send_command(*host, "mark"))?;
                (marks, marked_rings) = (marks + 1, rings);
            }
            let senders: Vec<(Process, u64)> = now.iter().filter_map(|view| Some((view.me?, view.accepted))).collect();
            let got = |view: &View| senders.iter().all(|(from, number)| view.is_last_received(*from, *number));
            let marked = now.iter().zip(&before).all(|(now, before)| now.accepted >= before.accepted + marks);
            Ok(marked && now.iter().all(got))
        })
    }

    /// Returns the violated guarantees in all logs. The witnesses must have been drained.
    pub fn judge(&mut self) -> io::Result<Vec<String>> {
        self.read_logs()?;
        let witnesses: Vec<check::Witness> = self
            .witnesses
            .iter()
            .map(|witness| check::Witness {
                node: witness.node,
                is_drained: witness.program.is_some() && witness.view.me.is_some(),
                reports_leaves: self.builds[witness.node as usize - 1].name == SYSTOLE,
                events: &witness.log.events,
            })
            .collect();
        Ok(check::find_violations(&witnesses, self.size()))
    }

    /// Returns the number of deliveries in all logs.
    #[must_use]
    pub fn deliveries(&self) -> usize {
        self.witnesses.iter().map(|witness| witness.view.delivered).sum()
    }

    /// Returns the state of all witnesses, and the last lines of the daemons' logs.
    fn describe_state(&self) -> String {
        let mut text = String::new();
        for witness in self.witnesses.iter().filter(|witness| witness.program.is_some()) {
            let View { me, ring, members, quorum, accepted, pending, last, .. } = &witness.view;
            text += &format!(
                "  {}: me {me:?}, ring {ring:?}, members {members:?}, quorum {quorum:?}, sent {accepted}, pending {pending}, \
                 last received {last:?}\n",
                host_name(witness.node as usize - 1)
            );
        }
        for host in 0..self.size() {
            let path = self.folder.join(format!("{}.{}.corosync.log", host_name(host), self.builds[host].name));
            let log = fs::read_to_string(&path).unwrap_or_default();
            let lines: Vec<&str> = log.lines().collect();
            text += &format!("  {}:\n", path.display());
            lines[lines.len().saturating_sub(TAIL)..].iter().for_each(|line| text += &format!("    {line}\n"));
        }
        text
    }
}

/// Returns whether all views show one ring of exactly `hosts` (sorted), a group of exactly their processes, and the
/// right reports of quorum and votequorum. `votes` is the cluster's number of nodes.
fn views_agree(views: &[View], hosts: &[usize], votes: usize) -> bool {
    let Some(View { ring: Some((id, nodes)), .. }) = views.first() else { return false };
    let mut members: Vec<Process> = views.iter().filter_map(|view| view.me).collect();
    members.sort();
    let majority = hosts.len() * 2 > votes;
    nodes.iter().map(|node| *node as usize).eq(hosts.iter().map(|host| host + 1))
        && views.iter().all(|view| {
            view.ring.as_ref().is_some_and(|ring| ring.0 == *id && ring.1 == *nodes)
                && (view.members == members || view.me.is_none())
                && view
                    .quorum
                    .as_ref()
                    .is_some_and(|now| now.quorate == majority && now.ring == *id && now.nodes == *nodes)
                && view.votes.as_ref().is_some_and(|(quorate, states)| {
                    *quorate == majority
                        && states.iter().filter(|(_, state)| *state == 1).map(|(node, _)| node).eq(nodes.iter())
                })
        })
}

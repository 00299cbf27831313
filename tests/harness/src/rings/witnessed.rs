//! A ring with a witness on each member: a program that sends messages, and logs all that it sees.

use core_types::NodeId;
use ring_judge::{
    Body, BrokenGuarantee, Event, Process, Quorum, Ring,
    witness::{self, Line},
};
use std::{
    collections::BTreeMap,
    fs::File,
    io::{self, Read, Write},
    path::Path,
    process::Stdio,
    time::Duration,
};
use testkit::{
    cluster::{Build, Cluster, Part, Program, conf::NetworkSettings},
    lan::host_name,
    waiting::poll,
};

/// Time limit for each step, even on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A witness and its log.
#[derive(Debug)]
struct Witness {
    host: usize,
    program: Option<Program>,
    log: File,
    /// The incomplete last line of the log.
    rest: String,
    lines: Vec<Line>,
    view: View,
}

impl Witness {
    /// Reads the log's new lines, and updates the view. Fails on an invalid line.
    fn read_log(&mut self) -> io::Result<()> {
        self.log.read_to_string(&mut self.rest)?;
        let end = self.rest.rfind('\n').map_or(0, |newline| newline + 1);
        for text in self.rest.drain(..end).as_str().lines() {
            let line = text.parse().map_err(io::Error::other)?;
            self.view.update(&line);
            self.lines.push(line);
        }
        Ok(())
    }
}

/// The latest state that a witness reported.
#[derive(Debug, Clone, Default)]
pub struct View {
    /// The witness's process, if it is in the group.
    pub me: Option<Process>,
    /// The ring and its nodes.
    pub ring: Option<(Ring, Vec<NodeId>)>,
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
    /// Number of marks that it has sent.
    marks: usize,
    /// Number of messages that it has received.
    pub delivered: usize,
    /// The last message from each process: the number that it carries, and its content.
    last: BTreeMap<Process, (u64, Body)>,
}

impl View {
    /// Applies a line of the witness's log. A lost connection resets everything except the counts.
    fn update(&mut self, line: &Line) {
        match line {
            Line::Joining(me) => self.me = Some(*me),
            Line::Failed => self.pending = false,
            Line::Marked => self.marks += 1,
            Line::Votes(quorate, nodes) => self.votes = Some((*quorate, nodes.clone())),
            Line::Event(Event::Joining { .. }) => {}
            Line::Event(Event::Gone) => {
                let View { rings, accepted, marks, delivered, .. } = *self;
                *self = View { rings, accepted, marks, delivered, ..View::default() };
            }
            Line::Event(Event::Sending { .. }) => self.pending = true,
            Line::Event(Event::Accepted(number)) => (self.accepted, self.pending) = (*number, false),
            Line::Event(Event::Delivered { from, number, body }) => {
                self.delivered += 1;
                self.last.insert(*from, (*number, *body));
            }
            Line::Event(Event::Leaving) => (self.me, self.pending) = (None, false),
            Line::Event(Event::Changed(change)) => self.members.clone_from(&change.members),
            Line::Event(Event::Ring(ring, nodes)) => {
                self.rings += 1;
                self.ring = Some((*ring, nodes.clone()));
            }
            Line::Event(Event::Quorum(quorum)) => self.quorum = Some(quorum.clone()),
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
        number == 0 || self.last.get(&from).is_some_and(|(carried, body)| body.can_be(*carried, number))
    }
}

/// Returns further lines for the quorum section: with more than two members, one that was stopped cleanly no longer counts.
pub(super) fn usual_quorum(members: usize) -> &'static str {
    if members > 2 { "\tallow_downscale: 1\n" } else { "" }
}

/// A cluster whose members run corosync and a witness.
#[derive(Debug)]
pub struct WitnessedRing {
    witnesses: Vec<Witness>,
    program: String,
    traffic: (u32, usize),
    /// The hosts.
    pub cluster: Cluster,
}

impl WitnessedRing {
    /// Starts a member for each build, with a witness (the compiled `program`). Logs go to `folder`. Does not wait for the ring.
    pub fn start(builds: &[Build], settings: NetworkSettings, program: &Path, folder: &Path) -> Result<Self, String> {
        WitnessedRing::start_on(Cluster::start(builds, settings, usual_quorum(builds.len()), folder)?, program)
    }

    /// Does the same on hosts that run no daemons yet.
    pub fn start_on(cluster: Cluster, program: &Path) -> Result<Self, String> {
        let program = program.display().to_string();
        let mut ring = WitnessedRing { witnesses: Vec::new(), program, traffic: (0, 0), cluster };
        (0..ring.cluster.size()).try_for_each(|host| ring.start_programs(host))?;
        Ok(ring)
    }

    /// Returns whether all members run Systole's corosync.
    #[must_use]
    pub fn runs_only_systole(&self) -> bool {
        self.cluster.builds().iter().all(|build| build.member.has(Part::COROSYNC))
    }

    /// Starts corosync and a witness on a host that has just booted.
    pub fn start_programs(&mut self, host: usize) -> Result<(), String> {
        self.cluster.start_corosync(host)?;
        self.start_witness(host).map_err(|error| error.to_string())
    }

    /// Starts a witness on a host. It joins the group as soon as there is a daemon.
    pub fn start_witness(&mut self, host: usize) -> io::Result<()> {
        let seed = (self.witnesses.len() + 1).to_string();
        let (name, mut command) = (format!("witness-{seed}"), self.cluster.command(host, &self.program)?);
        command.arg(seed).stdin(Stdio::piped());
        let program = Some(Program::spawn(command, self.cluster.open_log(host, &name)?)?);
        let log = File::open(self.cluster.log_path(host, &name))?;
        self.witnesses.push(Witness {
            host,
            program,
            log,
            rest: String::new(),
            lines: Vec::new(),
            view: View::default(),
        });
        self.send_traffic_settings()
    }

    /// Kills a host's witnesses with SIGKILL.
    pub fn kill_witness(&mut self, host: usize) {
        self.witnesses.iter_mut().filter(|witness| witness.host == host).for_each(|witness| {
            witness.program = None;
        });
    }

    /// Writes a line such as `leave` or `join` to the input of a host's witness. Does nothing if the witness was
    /// killed.
    pub fn send_command(&mut self, host: usize, command: &str) -> io::Result<()> {
        let of_host = self.witnesses.iter_mut().filter(|witness| witness.host == host);
        for program in of_host.filter_map(|witness| witness.program.as_mut()) {
            if let Some(input) = program.input() {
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
        (0..self.cluster.size()).try_for_each(|host| self.send_command(host, &command))
    }

    /// Reads the logs and returns the latest state that a host's witness reported. Fails if the witness was killed.
    pub fn view(&mut self, host: usize) -> io::Result<View> {
        self.read_logs()?;
        let mut of_host = self.witnesses.iter().filter(|witness| witness.host == host);
        let living = of_host.find(|witness| witness.program.is_some());
        living.map(|witness| witness.view.clone()).ok_or_else(|| io::Error::other("no witness there"))
    }

    /// Reads the new lines of all witnesses' logs and updates their views. Fails on an invalid line.
    fn read_logs(&mut self) -> io::Result<()> {
        self.witnesses.iter_mut().try_for_each(Witness::read_log)
    }

    /// Reads the witnesses' logs and polls `holds` until it returns true. Fails if `holds` fails, or after 60 seconds
    /// with the state of all hosts. `condition` describes the wait in errors.
    pub fn await_views(
        &mut self,
        condition: &str,
        mut holds: impl FnMut(&mut WitnessedRing) -> io::Result<bool>,
    ) -> Result<(), String> {
        let ended = poll(TIMEOUT, || match self.read_logs().and_then(|()| holds(self)) {
            Ok(holds) => holds.then_some(Ok(())),
            Err(error) => Some(Err(format!("{condition}: {error}"))),
        });
        ended.unwrap_or_else(|| Err(format!("not within {TIMEOUT:?}: {condition}\n{}", self.describe_state())))
    }

    /// Waits until the witnesses of these hosts agree on one ring of exactly these hosts, a group of exactly their processes,
    /// and the quorum.
    pub fn await_agreement(&mut self, hosts: &[usize]) -> Result<(), String> {
        let names: Vec<String> = hosts.iter().copied().map(host_name).collect();
        self.await_views(&format!("one ring of {}", names.join(" ")), |ring| {
            let views = hosts.iter().map(|host| ring.view(*host)).collect::<io::Result<Vec<View>>>()?;
            Ok(views_agree(&views, hosts, ring.cluster.size()))
        })
    }

    /// Stops the traffic and waits until each witness of these hosts has received a last message from each of them.
    pub fn drain(&mut self, hosts: &[usize]) -> Result<(), String> {
        self.set_traffic(0, 1).map_err(|error| error.to_string())?;
        let views =
            |ring: &mut WitnessedRing| hosts.iter().map(|host| ring.view(*host)).collect::<io::Result<Vec<_>>>();
        // After one more message from each, none of the earlier ones can arrive.
        let before = views(self).map_err(|error| error.to_string())?;
        let (mut marks, mut marked_rings) = (0, Vec::new());
        self.await_views("all messages delivered", |ring| {
            let now = views(ring)?;
            // A ring may break some time after its fault has ended. A mark then reaches only its own partition.
            let rings: Vec<usize> = now.iter().map(|view| view.rings).collect();
            if rings != marked_rings {
                hosts.iter().try_for_each(|host| ring.send_command(*host, "mark"))?;
                (marks, marked_rings) = (marks + 1, rings);
            }
            let senders: Vec<(Process, u64)> = now.iter().filter_map(|view| Some((view.me?, view.accepted))).collect();
            let got = |view: &View| senders.iter().all(|(from, number)| view.is_last_received(*from, *number));
            let marked = now.iter().zip(&before).all(|(now, before)| now.marks >= before.marks + marks);
            Ok(marked && now.iter().all(got))
        })
    }

    /// Returns the violated guarantees in all logs. The witnesses must have been drained.
    pub fn judge(&mut self) -> io::Result<Vec<BrokenGuarantee>> {
        self.read_logs()?;
        let witnesses: Vec<witness::Witness> = self
            .witnesses
            .iter()
            .map(|witness| witness::Witness {
                is_running: witness.program.is_some(),
                is_upstream: !self.cluster.builds()[witness.host].member.has(Part::COROSYNC),
                lines: &witness.lines,
            })
            .collect();
        Ok(witness::find_violations(&witnesses, self.cluster.size()))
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
                host_name(witness.host)
            );
        }
        text + &self.cluster.log_tails()
    }
}

pub(super) fn to_text(error: std::io::Error) -> String {
    error.to_string()
}

/// Returns the indexes of all hosts, with or without power.
pub(super) fn all_hosts(ring: &WitnessedRing) -> Vec<usize> {
    (0..ring.cluster.size()).collect()
}

/// Runs a shell command on a host, for at most 20 seconds. Fails with its output unless it succeeds.
pub(super) fn require_success(ring: &WitnessedRing, host: usize, line: &str) -> Result<(), String> {
    ring.cluster.run_checked(host, 20, &["sh", "-c", line]).map(drop)
}

/// Returns whether all views show one ring of exactly `hosts` (sorted), a group of exactly their processes, and the
/// right reports of quorum and votequorum. `votes` is the cluster's number of nodes.
fn views_agree(views: &[View], hosts: &[usize], votes: usize) -> bool {
    let Some(View { ring: Some((id, nodes)), .. }) = views.first() else { return false };
    let mut members: Vec<Process> = views.iter().filter_map(|view| view.me).collect();
    members.sort();
    let majority = hosts.len() * 2 > votes;
    nodes.iter().map(|node| node.0 as usize).eq(hosts.iter().map(|host| host + 1))
        && views.iter().all(|view| {
            view.ring.as_ref().is_some_and(|ring| ring.0 == *id && ring.1 == *nodes)
                && (view.members == members || view.me.is_none())
                && view
                    .quorum
                    .as_ref()
                    .is_some_and(|now| now.is_quorate == majority && now.ring == *id && now.nodes == *nodes)
                && view.votes.as_ref().is_some_and(|(quorate, states)| {
                    *quorate == majority
                        && states
                            .iter()
                            .filter(|(_, state)| *state == 1)
                            .map(|(node, _)| NodeId(*node))
                            .eq(nodes.iter().copied())
                })
        })
}

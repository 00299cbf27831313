//! Decides from the peer's state what this node holds. Inputs record facts, and [`Pair::tick`] draws the conclusions.

use crate::config::{Config, Failback, Group};
use crate::messaging::PeerChange;
use crate::resources::fencing::{Device, DeviceCommand};
use crate::resources::handover::{Handover, Move};
use crate::resources::holding::Holding;
use crate::resources::peer::{Peer, Presence};
use crate::resources::protocol::{self, Activity, FenceResult, Report, Signal};
use crate::resources::restart::Restart;
use crate::resources::scripts::{Milestone, Need, Outcome, Script, Scripts, Task};
use core_heartbeat_messages::{Message, NodeName, NodeStatus, field, kind};
use core_types::{Level, Now};
use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

/// Interval at which the peer is asked for its report.
const QUERY_INTERVAL: Duration = Duration::from_secs(1);
/// How long the claims of two stable nodes may overlap or leave a gap before that is repaired.
const MISMATCH_TIMEOUT: Duration = Duration::from_secs(5);

/// An output of [`Pair`].
#[derive(Debug, PartialEq, Eq)]
pub enum PairAction {
    /// Send a message to the cluster.
    Send(Message),
    /// Read haresources, and call [`Pair::handle_groups`].
    ReadGroups,
    /// Run a script, pass on what it has written to the FIFO, and call [`Pair::handle_script_exit`].
    Run(Script),
    /// Use the fence device, and call [`Pair::handle_device_exit`].
    UseDevice(DeviceCommand),
    /// Log a line.
    Log(Level, String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    /// The peer does not know this run yet, so its reports may be out of date.
    Waiting,
    /// This node has yet to take its own groups.
    Starting,
    Running,
    Stopping,
    Stopped,
}

/// What this node has to do as soon as it can.
#[derive(Debug, Default)]
struct Duties {
    takeover: bool,
    failback: bool,
    shutdown: bool,
    /// Stop all groups because they may also run on the peer. A successful reset makes that unnecessary.
    recovery: bool,
}

/// One node of a pair. After each input and at the [`Pair::deadline`], call [`Pair::tick`] and then [`Pair::next_action`].
#[derive(Debug)]
pub struct Pair {
    /// `None` in a cluster of one node.
    peer_name: Option<NodeName>,
    mode: Failback,
    /// The names of the files in `rc.d`.
    hooks: BTreeSet<String>,
    phase: Phase,
    held: Holding,
    peer: Peer,
    duties: Duties,
    handover: Handover,
    device: Option<Device>,
    scripts: Scripts,
    restart: Restart,
    /// The last report, or `None` if the peer needs one even if nothing has changed.
    reported: Option<Report>,
    query_at: Option<Duration>,
    repair_at: Option<Duration>,
    actions: VecDeque<PairAction>,
}

impl Pair {
    /// Returns the manager of `node`, on which the groups `held` are running. `None` stands for a crashed daemon's unknown groups.
    #[must_use]
    pub fn new(config: &Config, node: &NodeName, hooks: BTreeSet<String>, held: Option<Holding>) -> Pair {
        let peer_name = config.peer_of(node).cloned();
        let presence = if peer_name.is_some() { Presence::Uncertain } else { Presence::Gone };
        Pair {
            mode: config.auto_failback,
            hooks,
            phase: Phase::Waiting,
            held: held.unwrap_or(Holding::ALL),
            peer: Peer::new(presence),
            duties: Duties { takeover: peer_name.is_none(), recovery: held.is_none(), ..Duties::default() },
            handover: Handover::new(Some(node) > peer_name.as_ref()),
            device: config.stonith_of(node).map(|_| Device::default()),
            scripts: Scripts::new(node.clone()),
            restart: Restart::new(config.timers.deadtime),
            reported: None,
            query_at: None,
            repair_at: None,
            actions: VecDeque::new(),
            peer_name,
        }
    }

    /// Returns what this node holds, or `None` during a transition. The legacy protocol only knows it of a node that is alone.
    #[must_use]
    pub fn settled_holding(&self) -> Option<Holding> {
        let is_known = !self.is_legacy() || self.peer.presence() == Presence::Gone;
        (self.is_settled() && self.scripts.is_idle()).then_some(if is_known { self.held } else { Holding::NONE })
    }

    /// Returns the answer to `cl_status rscstatus`. The hook for a lost ping node is no transition: ipfail asks only once.
    #[must_use]
    pub fn describe(&self) -> &'static str {
        let held = if self.is_legacy() { Holding::NONE } else { self.held };
        if self.is_settled() { held.as_str() } else { "transition" }
    }

    fn is_settled(&self) -> bool {
        let is_peer_settled = match self.peer.presence() {
            Presence::Uncertain => false,
            Presence::Active => self.is_legacy() || self.peer.is_stable(),
            Presence::Gone => true,
        };
        self.is_free() && is_peer_settled && !self.scripts.moves_groups()
    }

    /// Returns whether this node has begun to stop all groups. If nobody has asked for that, the daemon must then start again.
    #[must_use]
    pub fn is_ending(&self) -> bool {
        self.phase >= Phase::Stopping
    }

    /// Returns whether all groups are stopped for good, and this run may end.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        self.phase == Phase::Stopped && self.restart.deadline(&self.peer).is_none()
    }

    fn is_legacy(&self) -> bool {
        self.mode == Failback::Legacy
    }

    fn is_resetting(&self) -> bool {
        self.device.as_ref().is_some_and(Device::is_resetting)
    }

    fn is_leaving(&self) -> bool {
        self.duties.shutdown || self.duties.recovery
    }

    /// Returns whether this node could begin a handover.
    fn is_free(&self) -> bool {
        self.phase == Phase::Running && self.handover.is_idle() && !self.is_resetting() && !self.is_leaving()
    }

    /// Begins the work, once the node is active.
    pub fn start(&mut self) {
        if self.phase == Phase::Waiting {
            self.phase = Phase::Starting;
            self.peer.forget_report();
            self.query();
        }
    }

    /// Stops all groups, after a handover or a reset that is under way.
    pub fn shut_down(&mut self) {
        self.duties.shutdown = true;
    }

    /// Handles a pause of this daemon in which the peer may have taken over.
    pub fn handle_stall(&mut self) {
        self.duties.recovery |= self.peer.presence() != Presence::Gone;
    }

    /// Handles a break in the contact with the peer.
    pub fn handle_peer_change(&mut self, change: PeerChange, now: Now) {
        self.handover.abandon();
        self.reported = None;
        if self.scripts.awaits_grants() && self.phase == Phase::Running {
            self.phase = Phase::Starting;
        }
        match change {
            PeerChange::LostMessages => self.peer.forget_report(),
            PeerChange::Died => self.handle_death(now),
            PeerChange::Started | PeerChange::Returned => {
                self.forget_peer(Presence::Uncertain);
                self.device.iter_mut().for_each(Device::cancel);
                self.duties.takeover = false;
                self.duties.recovery |= change == PeerChange::Returned;
            }
        }
    }

    fn forget_peer(&mut self, presence: Presence) {
        self.peer = Peer::new(presence);
        self.scripts.forget_requests();
    }

    fn handle_death(&mut self, now: Now) {
        // Sparing a peer that has nothing to take keeps the two nodes of an active and passive pair from resetting each other.
        let is_passive =
            !self.is_legacy() && self.is_free() && self.held == Holding::ALL && self.peer.claim() == Holding::NONE;
        self.duties.failback = true;
        if is_passive || self.peer.presence() == Presence::Gone {
            self.forget_peer(Presence::Gone);
            self.report_fencing(FenceResult::Unneeded);
        } else if let Some(device) = &mut self.device {
            device.request_reset(now.monotonic);
            self.forget_peer(Presence::Uncertain);
        } else {
            self.forget_peer(Presence::Gone);
            self.report_fencing(FenceResult::NoDevice);
            self.duties.takeover = true;
        }
    }

    /// Handles the end of a [`PairAction::UseDevice`].
    pub fn handle_device_exit(&mut self, is_success: bool, now: Now) {
        let Some(device) = &mut self.device else { return };
        let is_peer_silent = device.is_reset_wanted();
        match (device.end(is_success, now.monotonic), is_success) {
            (Some(DeviceCommand::Reset), true) => {
                // A peer that has booted since then holds nothing, because this node has claimed all groups meanwhile.
                if is_peer_silent {
                    self.forget_peer(Presence::Gone);
                }
                self.peer.forget_report();
                self.duties.takeover = true;
                self.duties.recovery = false;
                self.report_fencing(FenceResult::Reset);
            }
            (Some(DeviceCommand::Reset), false) => self.report_fencing(FenceResult::Failed),
            (_, false) => self.log(Level::Error, "STONITH device not operational! Takeovers will wait until it works."),
            (_, true) => {}
        }
    }

    fn report_fencing(&mut self, result: FenceResult) {
        let Some(peer) = self.peer_name.clone() else { return };
        match result {
            FenceResult::Reset => self.log(Level::Info, format!("node {peer} now reset.")),
            FenceResult::Failed => self.log(Level::Error, format!("Host {peer} not reset! No takeover until it is.")),
            FenceResult::NoDevice => {
                self.log(Level::Warning, "No STONITH device configured. Shared disks are not protected.");
            }
            FenceResult::Unneeded => self.log(Level::Info, format!("Dead node {peer} gave up resources.")),
        }
        self.send(result.to_message(&peer));
    }

    /// Handles a message that a local client or script wants to send. Returns it, unless it is this node's business alone.
    pub fn handle_submission(&mut self, message: Message, now: Now) -> Option<Message> {
        match message.kind() {
            protocol::HANDOVER => match Signal::read(&message) {
                _ if self.is_legacy() => self.log(Level::Error, "Standby needs auto_failback on or off in ha.cf"),
                Some((Signal::Offer, groups)) if self.is_free() && self.peer.is_stable() => self.offer(groups, now),
                _ => self.log(Level::Warning, "Standby request ignored: both nodes must be up and not in transition"),
            },
            protocol::GROUP_GRANT if self.scripts.may_grant() => return Some(message),
            // Scripts report a takeover late, when the groups may have been given back.
            protocol::REPORT
            | protocol::QUERY
            | protocol::GROUP_REQUEST
            | protocol::GROUP_GRANT
            | kind::SHUTDOWN_DONE => {}
            _ => return Some(message),
        }
        None
    }

    /// Handles a message for this node, from any node.
    pub fn handle_delivery(&mut self, message: &Message, now: Now) {
        let is_from_peer = message.node(field::SOURCE) == self.peer_name && self.peer.presence() != Presence::Gone;
        let status = message.parse(field::STATUS).filter(|_| message.kind() == kind::STATUS);
        if let Some(status) = status.filter(|_| is_from_peer) {
            self.handle_peer_status(status);
        }
        match message.kind() {
            protocol::QUERY if is_from_peer => {
                self.peer.handle_query();
                self.reported = None;
            }
            protocol::REPORT if is_from_peer => self.handle_report(message, now),
            protocol::HANDOVER if is_from_peer => self.handle_signal(message, now),
            protocol::GROUP_REQUEST if is_from_peer && self.is_legacy() => self.run_hook(message),
            protocol::GROUP_GRANT if is_from_peer && !self.is_ending() => self.scripts.handle_grant(message),
            kind::SHUTDOWN_DONE if is_from_peer => {
                self.log(
                    Level::Info,
                    format!("Received shutdown notice from '{}'.", message.text(field::SOURCE).unwrap_or_default()),
                );
                self.forget_peer(Presence::Gone);
                self.restart.handle_peer_shutdown(protocol::announces_restart(message), now.monotonic);
                self.handover.abandon();
                self.duties.takeover = true;
            }
            protocol::QUERY | protocol::REPORT | protocol::HANDOVER | kind::SHUTDOWN_DONE => {}
            protocol::GROUP_REQUEST | protocol::GROUP_GRANT => {}
            // The hook for a member's death starts its groups, and must wait for the takeover.
            _ if status == Some(NodeStatus::Dead) && message.node(field::SOURCE) == self.peer_name => {}
            _ => self.run_hook(message),
        }
    }

    fn handle_peer_status(&mut self, status: NodeStatus) {
        // The previous run was alone, so a peer that is already active has been alone too. No legacy message would reveal that.
        let was_alone =
            self.is_legacy() && self.phase == Phase::Waiting && std::mem::take(&mut self.held) == Holding::ALL;
        if status == NodeStatus::Active {
            self.peer.activate();
            self.duties.recovery |= was_alone;
        }
    }

    /// Repeats this node's report if the reference could take the retransmitted message for the latest.
    pub fn handle_retransmission(&mut self, kind: &str) {
        if [protocol::QUERY, protocol::REPORT].contains(&kind) {
            self.reported = None;
        }
    }

    fn run_hook(&mut self, message: &Message) {
        if !self.hooks.contains(message.kind()) || self.is_ending() {
            return;
        }
        if self.scripts.is_full() {
            self.log(
                Level::Error,
                format!("rc.d/{} is left out: too many scripts wait; does one hang?", message.kind()),
            );
        } else {
            self.scripts.push_hook(message.clone());
        }
    }

    fn handle_report(&mut self, message: &Message, now: Now) {
        if let Some(activity) = self.peer.handle_report(message).filter(|_| self.phase == Phase::Running) {
            self.handover.handle_report(activity, now.monotonic);
        }
    }

    fn handle_signal(&mut self, message: &Message, now: Now) {
        let Some((signal, groups)) = Signal::read(message) else { return };
        if signal == Signal::Done {
            self.reported = None;
        }
        let is_refused = signal == Signal::Offer && (self.is_leaving() || self.is_resetting());
        if self.phase != Phase::Running || self.is_legacy() || is_refused {
            return;
        }
        match self.handover.handle_signal(signal, groups, now.monotonic) {
            Some(Move::Accept(groups)) => self.send(Signal::Accept.to_message(groups)),
            Some(Move::Give(groups)) => {
                self.log(Level::Info, format!("give up {groups} HA resources (standby)."));
                self.scripts.push(Task::Give, groups, Some(Milestone::Given(groups)));
            }
            Some(Move::Take(offered)) => {
                let groups = offered.mirrored().without(self.peer.claim());
                self.log(Level::Info, format!("acquire {groups} HA resources (standby)."));
                self.held = self.held.with(groups);
                self.scripts.push(Task::Take, groups, Some(Milestone::Taken(offered)));
            }
            None => {}
        }
    }

    fn offer(&mut self, groups: Holding, now: Now) {
        self.report();
        self.handover.offer(now.monotonic);
        self.send(Signal::Offer.to_message(groups));
    }

    /// Handles the groups for a [`PairAction::ReadGroups`].
    pub fn handle_groups(&mut self, groups: &[Group]) {
        self.scripts.handle_groups(groups);
    }

    /// Handles the end of a [`PairAction::Run`].
    pub fn handle_script_exit(&mut self, is_success: bool, now: Now) {
        match self.scripts.handle_exit(is_success, now.monotonic) {
            Some(Outcome::Send(message)) => self.send(message),
            Some(Outcome::StartFailed(key)) => self.log(Level::Error, format!("Group {key} did not start")),
            Some(Outcome::StopFailed(key)) => {
                self.log(Level::Critical, format!("Group {key} did not stop; trying again"));
            }
            None => {}
        }
    }

    /// Returns the time of the next timer.
    #[must_use]
    pub fn deadline(&self) -> Option<Duration> {
        let device = self.device.as_ref().and_then(Device::deadline);
        let parts = [self.handover.deadline(), self.scripts.deadline(), self.restart.deadline(&self.peer), device];
        [self.query_at, self.repair_at].into_iter().chain(parts).flatten().min()
    }

    /// Does all that is possible and due.
    pub fn tick(&mut self, now: Now) {
        if self.handover.deadline().is_some_and(|deadline| deadline <= now.monotonic) {
            self.log(Level::Warning, "No reply to standby request. Standby request cancelled.");
            self.handover.cancel();
            self.reported = None;
        }
        loop {
            self.restart.tick(&self.peer, self.duties.shutdown, now.monotonic);
            self.repair(now);
            self.use_device(now);
            self.change_holding(now);
            self.await_report(now);
            self.report();
            match self.scripts.begin(self.is_resetting(), now.monotonic) {
                Some(Need::Reached(milestone)) => self.handle_milestone(milestone, now),
                Some(Need::Groups) => self.actions.push_back(PairAction::ReadGroups),
                Some(Need::Run(script)) => self.actions.push_back(PairAction::Run(script)),
                None => break,
            }
        }
    }

    fn use_device(&mut self, now: Now) {
        let is_leaving = self.is_leaving();
        let Some(device) = &mut self.device else { return };
        // resetting the peer would leave no node that runs the groups
        if is_leaving && !device.is_resetting() {
            device.cancel();
        }
        self.actions.extend(device.begin(now.monotonic).map(PairAction::UseDevice));
    }

    fn change_holding(&mut self, now: Now) {
        if self.is_ending() || self.is_resetting() {
            return;
        }
        if self.is_leaving() {
            if self.handover.is_idle() || self.duties.recovery {
                self.stop_all();
            }
        } else if self.duties.takeover && self.phase != Phase::Waiting {
            self.take_over(now);
        } else if self.phase == Phase::Starting && self.peer.presence() == Presence::Active {
            self.take_local();
        } else if self.duties.failback && self.is_free() && self.peer.is_stable() {
            self.duties.failback = self.mode == Failback::On && self.held.overlaps(Holding::FOREIGN);
            if self.duties.failback {
                self.offer(Holding::FOREIGN, now);
            }
        }
    }

    fn stop_all(&mut self) {
        if self.duties.recovery {
            self.log(Level::Critical, "Groups may be running on both nodes: stopping all, then restarting");
        }
        self.log(Level::Info, "Giving up all HA resources.");
        self.phase = Phase::Stopping;
        self.handover.cancel();
        self.scripts.push_shutdown();
    }

    fn take_over(&mut self, now: Now) {
        if let Some(peer) = &self.peer_name {
            self.log(Level::Info, format!("Resources being acquired from {peer}."));
        }
        self.phase = Phase::Running;
        self.held = Holding::ALL;
        self.duties.takeover = false;
        self.duties.failback = true;
        self.handover.cancel();
        self.scripts.push_takeover(self.peer_name.as_ref().map(|peer| Message::death_notice(peer, now.time_of_day())));
    }

    /// Takes this node's own groups unless the peer has them.
    fn take_local(&mut self) {
        if self.is_legacy() {
            self.phase = Phase::Running;
            self.scripts.push(Task::Request, Holding::LOCAL, None);
        } else if self.peer.is_claim_complete() {
            self.phase = Phase::Running;
            if !self.held.with(self.peer.claim()).overlaps(Holding::LOCAL) {
                self.held = self.held.with(Holding::LOCAL);
                self.scripts.push(Task::Acquire, Holding::LOCAL, None);
            }
        }
    }

    fn handle_milestone(&mut self, milestone: Milestone, now: Now) {
        match milestone {
            Milestone::Given(groups) => {
                self.log(Level::Info, format!("Local standby process completed [{groups}]."));
                self.held = self.held.without(groups);
                self.duties.failback &= self.held.overlaps(Holding::FOREIGN);
                self.handover.finish_scripts(now.monotonic);
                self.report();
                self.send(Signal::Done.to_message(groups));
            }
            Milestone::Taken(groups) => {
                self.log(Level::Info, format!("Standby resource acquisition done [{groups}]."));
                self.handover.finish_scripts(now.monotonic);
                self.send(Signal::Done.to_message(groups));
            }
            Milestone::Stopped => {
                self.log(Level::Info, "All HA resources relinquished.");
                self.held = Holding::NONE;
                self.phase = Phase::Stopped;
                self.report();
                self.restart.begin(now.monotonic);
                self.send(protocol::shutdown_done(!self.duties.shutdown));
            }
        }
    }

    /// Repairs claims that do not fit together, as after a reboot that was shorter than `deadtime`. Unclaimed groups may still be
    /// running somewhere, so they go to their node in a handover.
    fn repair(&mut self, now: Now) {
        let is_mismatch = !self.is_legacy()
            && self.is_free()
            && self.peer.is_stable()
            && self.peer.claim() != Holding::ALL.without(self.held);
        if !has_lasted(&mut self.repair_at, is_mismatch, MISMATCH_TIMEOUT, now) {
            return;
        }
        if self.held.overlaps(self.peer.claim()) {
            self.duties.recovery = true;
        } else if self.held.with(self.peer.claim()).overlaps(Holding::FOREIGN) {
            self.log(Level::Warning, "No node holds the local groups: requesting them");
            self.send(protocol::takeover_request(Holding::LOCAL));
        } else {
            self.log(Level::Warning, "No node holds the foreign groups: handing them over");
            self.offer(Holding::FOREIGN, now);
        }
    }

    fn await_report(&mut self, now: Now) {
        let is_needed = matches!(self.phase, Phase::Starting | Phase::Running) && !self.is_legacy();
        if has_lasted(&mut self.query_at, is_needed && self.peer.owes_report(), QUERY_INTERVAL, now) {
            self.query();
        }
    }

    /// Asks for the peer's report. The reference then considers this node unstable until it reports again.
    fn query(&mut self) {
        if !self.is_legacy() {
            self.send(Message::new(protocol::QUERY));
            self.reported = None;
        }
    }

    /// Sends this node's report if the peer lacks it.
    fn report(&mut self) {
        let (holding, activity) = match self.phase {
            Phase::Waiting => return,
            _ if self.is_resetting() => (Holding::ALL, Activity::Changing),
            Phase::Starting => (self.held, Activity::Changing),
            Phase::Running => (self.held, self.handover.activity()),
            Phase::Stopping | Phase::Stopped => (self.held, Activity::ShuttingDown),
        };
        let report = Report { holding, activity };
        if !self.is_legacy() && self.reported.replace(report) != Some(report) {
            self.send(report.to_message());
        }
    }

    fn send(&mut self, message: Message) {
        self.actions.push_back(PairAction::Send(message));
    }

    fn log(&mut self, level: Level, text: impl Into<String>) {
        self.actions.push_back(PairAction::Log(level, text.into()));
    }

    /// Removes and returns the oldest action.
    pub fn next_action(&mut self) -> Option<PairAction> {
        self.actions.pop_front()
    }
}

/// Runs `timer` while a condition holds. Returns true each time that it has held for another `interval`.
fn has_lasted(timer: &mut Option<Duration>, holds: bool, interval: Duration, now: Now) -> bool {
    let is_due = timer.take_if(|at| *at <= now.monotonic).is_some();
    *timer = holds.then(|| timer.unwrap_or(now.monotonic + interval));
    holds && is_due
}

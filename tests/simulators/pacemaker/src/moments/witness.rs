//! Keeps the journal of `cluster-status` on each member, and compares it with what has really happened.
//!
//! The journals of all members that have stayed up must name the same causes. Each cause must be true, and each downtime must lie
//! within the bounds that the journal states.

use crate::{Cluster, events::AgentAction, node::Node, part::Part};
use core_cib::Update;
use core_diagnosis::journal::{
    Cause, Fact, Interruption, Journal, Level, Millis, Moment, Origin, Recorder, format_duration,
};
use core_messages::fencer::Notification;
use core_status::Input;
use core_xml::Document;
use scenario::{Action, Command, Daemon, Flaw, Host, Resource, Role, Rule, Step};
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

/// Time that the model of corosync needs to notice a lost node. No change of the CIB arrives in that time.
const DETECTION: Millis = 2600;
/// Time for a result to reach all CIBs.
const DELAY: Millis = 150;
/// Distance between the times at which a journal is compared with the truth.
const SAMPLE_INTERVAL: Millis = 50;

/// The journal of a member.
#[derive(Clone)]
struct Witness {
    /// The life of the CIB manager that it follows.
    life: u64,
    recorder: Recorder,
    journal: Journal,
}

/// How far an instance serves its users.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Service {
    level: Level,
    /// Whether its agent has reported a failure or was told to end, so that it may just as well count as down.
    is_doubtful: bool,
}

/// The instances that have a role, by resource and node.
type Services = BTreeMap<(Resource, usize), Service>;

/// The journals, and the truth.
#[derive(Clone, Default)]
pub(crate) struct Witnesses {
    by_node: BTreeMap<usize, Witness>,
    /// Each state of the instances, with its begin.
    states: Vec<(Millis, Services)>,
    doubtful: BTreeSet<(Resource, usize)>,
    /// The nodes whose executors have yet to see that their unit has started. For the cluster, that start still runs.
    pub(crate) unconfirmed_units: BTreeSet<usize>,
    /// The steps of the story and of its disturbances.
    steps: Vec<(Millis, Step)>,
    /// Since when each node has been cut off, or has lacked a daemon that the others depend on.
    troubled: BTreeMap<usize, Millis>,
    /// When each node first got into such trouble without having been fenced.
    lost: BTreeMap<usize, Millis>,
    /// The nodes that were fenced and are not back, and whether they have gone yet.
    absent: BTreeMap<usize, bool>,
    /// When each node was first without power.
    powerless: BTreeMap<usize, Millis>,
    /// When each node was first fenced.
    fenced: BTreeMap<usize, Millis>,
}

fn level_of(role: Role) -> Level {
    match role {
        Role::Stopped => Level::Down,
        Role::Started => Level::Started,
        Role::Promoted => Level::Promoted,
    }
}

impl Cluster {
    /// Returns the time of day. A story changes no clock.
    fn millis(&self) -> Millis {
        self.time_of_day(0).as_millis().try_into().expect("a short run")
    }

    /// Begins a journal on each member that runs.
    pub(super) fn call_witnesses(&mut self) {
        for node in 0..self.members().len() {
            let Some(cib) = self.nodes[node].current_cib().cloned() else { continue };
            self.subscribe_witness(node);
            let journal = Journal::default();
            let witness =
                Witness { life: self.nodes[node].life(Part::Cib), recorder: Recorder::new(&journal, None), journal };
            self.witnesses.get_or_insert_default().by_node.insert(node, witness);
            self.inform_witness(node, |recorder, moment| recorder.handle_cib(cib, moment));
        }
        self.record_truth();
    }

    /// Passes something to a node's recorder, if it has one.
    fn inform_witness<T>(&mut self, node: usize, pass: impl FnOnce(&mut Recorder, Moment<'_>) -> T) -> Option<T> {
        let (now, time, release) = (self.millis(), self.local_time(node), self.nodes[node].release);
        let witness = self.witnesses.as_mut()?.by_node.get_mut(&node)?;
        let read = |cib: &Document| Input::new(cib.clone(), time, release);
        let result = pass(&mut witness.recorder, Moment { now, detection: Some(DETECTION), read: &read });
        let entries = witness.recorder.take_entries();
        entries.iter().for_each(|entry| witness.journal.add(entry.clone()));
        for entry in entries.iter().filter(|_| self.is_traced) {
            self.trace(&format!("JOURNAL of {}: {:?}", self.nodes[node].name, entry.fact));
        }
        Some(result)
    }

    /// Passes a notification of a node's CIB manager to its journal.
    pub(crate) fn witness_change(&mut self, node: usize, notification: &Document) {
        let update = self.inform_witness(node, |recorder, moment| recorder.handle_change(notification, moment).0);
        if let Some(cib) = self.nodes[node].current_cib().filter(|_| update == Some(Update::Lost)).cloned() {
            self.inform_witness(node, |recorder, moment| recorder.handle_cib(cib, moment));
        }
    }

    /// Passes a notification of a node's fencer to its journal.
    pub(crate) fn witness_fencing(&mut self, node: usize, notification: &Document) {
        if let Some(Notification::Event(_, details)) =
            self.witnesses.as_ref().and_then(|_| Notification::of(notification))
        {
            self.inform_witness(node, |recorder, moment| recorder.handle_fencing(&details, moment));
        }
    }

    /// Changes what is known to be true, if journals are kept.
    pub(crate) fn note_truth(&mut self, note: impl FnOnce(&mut Witnesses, Millis)) {
        let now = self.millis();
        if let Some(witnesses) = &mut self.witnesses {
            note(witnesses, now);
        }
    }

    /// Records the state of all instances and nodes, if journals are kept.
    pub(crate) fn record_truth(&mut self) {
        let Some(mut witnesses) = self.witnesses.take() else { return };
        let (now, mut state) = (self.millis(), BTreeMap::new());
        witnesses.doubtful.retain(|(_, node)| self.nodes[*node].has_power);
        for (index, node) in self.nodes.iter().enumerate() {
            for (resource, role) in &node.resources {
                let is_in_doubtful_guest =
                    node.is_remote() && witnesses.doubtful.iter().any(|(own, _)| *own == Resource::Machine);
                let is_unconfirmed = *resource == Resource::Unit && witnesses.unconfirmed_units.contains(&index);
                let is_doubtful =
                    is_in_doubtful_guest || is_unconfirmed || witnesses.doubtful.contains(&(*resource, index));
                state.insert((*resource, index), Service { level: level_of(*role), is_doubtful });
            }
            if !node.has_power {
                witnesses.powerless.entry(index).or_insert(now);
            }
            let is_whole = node.is_running(Part::Executor) && (node.is_remote() || node.is_running(Part::Controller));
            let carries_guest =
                |host: &Node| host.resources.get(&Resource::Machine).is_some_and(|role| *role != Role::Stopped);
            let is_cut_off = node.is_cut_off
                || (node.is_remote() && self.nodes.iter().any(|host| host.is_cut_off && carries_guest(host)));
            if is_cut_off || !is_whole || !self.has_cluster_layer(index) {
                witnesses.record_trouble(index, now);
            } else if witnesses.absent.get(&index) == Some(&true) {
                witnesses.absent.remove(&index);
            }
        }
        for ((node, _), process) in &self.processes {
            let (AgentAction::Resource(_, work) | AgentAction::Job(work)) = &process.work else { continue };
            // If the executor dies before the pending entry is written, the CIB never learns what the agent does.
            let begin = now - Millis::try_from((self.queue.now - process.since).as_millis()).expect("a short run");
            let executor_kill = Step::Kill(Host(*node), Daemon::Executor);
            let is_orphan =
                witnesses.steps.iter().any(|(at, step)| *step == executor_kill && (at - begin).abs() <= DELAY);
            match (state.get_mut(&(work.resource, *node)), work.action) {
                (Some(service), Some(Action::Stop | Action::Demote)) if is_orphan => service.is_doubtful = true,
                (Some(service), Some(Action::Stop)) => service.level = Level::Down,
                (Some(service), Some(Action::Demote)) => service.level = Level::Started,
                _ => {}
            }
        }
        if witnesses.states.last().is_none_or(|(_, last)| *last != state) {
            witnesses.states.push((now, state));
        }
        self.witnesses = Some(witnesses);
    }

    /// Compares the journals of the members that have stayed up with the truth, and with each other.
    pub(super) fn check_journals(&mut self) -> Result<(), Flaw> {
        for node in 0..self.members().len() {
            self.inform_witness(node, Recorder::tick);
        }
        let Some(witnesses) = &self.witnesses else { return Ok(()) };
        let has_stayed = |(node, witness): &(&usize, &Witness)| {
            let is_cut_off = witnesses.has_step(Millis::MAX, |step| step == Step::Split(Host(**node)));
            witness.life == self.nodes[**node].life(Part::Cib) && !is_cut_off
        };
        let mut first: Option<(&str, Vec<(&str, Cause)>)> = None;
        for (node, witness) in witnesses.by_node.iter().filter(has_stayed) {
            let (name, all) = (&self.nodes[*node].name, witness.journal.interruptions());
            let flaw = |text: String| (Rule::Journal, format!("the journal of {name} {text}"));
            let resources: BTreeSet<Resource> =
                witnesses.states.iter().flat_map(|(_, state)| state.keys().map(|(resource, _)| *resource)).collect();
            for resource in resources {
                let own: Vec<_> = all.iter().copied().filter(|own| own.loss.place.resource == resource.id()).collect();
                for level in [Level::Started, Level::Promoted] {
                    witnesses.check_downtime(resource, level, &witness.journal, self.millis()).map_err(flaw)?;
                }
                own.iter().try_for_each(|own| self.check_cause(witnesses, resource, own)).map_err(flaw)?;
                let told =
                    witness.journal.account(resource.id(), Millis::MAX, None).map(|account| account.interruption);
                if told.is_some() == own.is_empty() {
                    return Err(flaw(format!("has {own:?}, but why tells {told:?}")));
                }
            }
            let causes: Vec<_> =
                all.iter().map(|own| (own.loss.place.resource.as_str(), without_time(&own.loss.cause))).collect();
            match first.get_or_insert((name, causes.clone())) {
                (other, theirs) if *theirs != causes => {
                    return Err(flaw(format!("has {causes:?}, but {other} {theirs:?}")));
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Checks that the first cause of an interruption has happened, and that it is the direct one if there is such.
    fn check_cause(&self, truth: &Witnesses, resource: Resource, own: &Interruption<'_>) -> Result<(), String> {
        let (cause, at) = (&own.loss.cause, own.at);
        let host = cause.node.as_deref().and_then(Host::named);
        let since = |times: &BTreeMap<usize, Millis>| {
            host.and_then(|host| times.get(&host.0).copied()).filter(|time| *time <= at)
        };
        let has_step = |is_meant: &dyn Fn(Step) -> bool| truth.has_step(at, is_meant);
        let is_any_troubled = truth.troubled.values().any(|time| *time <= at);
        let is_true = match cause.origin {
            // only the other partition knows what it has fenced
            Origin::Loss => {
                since(&truth.lost).is_some()
                    || (since(&truth.fenced).is_some() && has_step(&|step| matches!(step, Step::Split(_))))
            }
            Origin::Fencing => {
                host.is_some_and(|host| truth.fenced.contains_key(&host.0) || truth.troubled.contains_key(&host.0))
            }
            Origin::Failure => match self.configuration().resource(&cause.chain[0].resource) {
                Some(first) => {
                    self.judge.has_failed(first)
                        || has_step(&|step| step == Step::Crash(first))
                        // a node that is only fenced from its storage keeps its other resources running
                        || (cause.chain[0].reason.contains("several nodes") && truth.has_run_twice(first, at))
                        || since(&truth.troubled).is_some()
                        // a monitor there can outlive its connection, and then find another role than it expects
                        || (host == Some(Host::REMOTE) && is_any_troubled)
                }
                // the connection to a remote node
                None => is_any_troubled,
            },
            Origin::Quorum => truth.troubled.values().filter(|time| **time <= at).count() > 1,
            Origin::Shutdown => has_step(
                &|step| matches!(step, Step::Stop(own) | Step::Kill(own, Daemon::Launcher) if Some(own) == host),
            ),
            // a location also draws a resource back to a node that has returned
            Origin::Configuration => {
                is_any_troubled || has_step(&|step| matches!(step, Step::Run(_, command) if is_a_change(command)))
            }
            // a node was lost with the record of the action's begin, or the acting node's controller was
            Origin::Unseen => {
                let was_lost_at_begin =
                    |time: Millis| since(&truth.troubled).is_some_and(|lost| (at - time - lost).abs() <= DELAY);
                is_any_troubled && own.loss.unnoticed.is_none_or(|time| time > DETECTION || was_lost_at_begin(time))
            }
        };
        let place = Host::named(&own.loss.place.node);
        let is_powered_off =
            truth.has_step(at - DELAY, |step| Some(step) == place.map(Step::PowerOff)) && own.loss.is_presumed;
        let is_direct =
            !is_powered_off || (cause.origin, host) == (Origin::Loss, place) || cause.origin == Origin::Fencing;
        if is_true && is_direct {
            Ok(())
        } else {
            Err(format!("says that {} fell because of {cause:?}", resource.id()))
        }
    }
}

/// Returns a cause without the time of its trigger, which each node sees at another moment.
fn without_time(cause: &Cause) -> Cause {
    let mut cause = cause.clone();
    cause.trigger.iter_mut().for_each(|trigger| trigger.at = 0);
    cause
}

/// Returns whether a command can interrupt a resource.
fn is_a_change(command: Command) -> bool {
    !matches!(command, Command::Push(..) | Command::Maintenance(_) | Command::Refresh(_) | Command::SetNote(..))
}

/// Returns whether the journal's node lacked quorum at `at`, and the interruption's account warns of another partition. A node
/// notices the loss of quorum up to [`DETECTION`] later.
fn admits_other_partition(journal: &Journal, own: &Interruption<'_>, at: Millis) -> bool {
    let changes = journal.entries().iter().filter(|entry| matches!(entry.fact, Fact::Quorum(_)));
    let (earlier, later): (Vec<_>, Vec<_>) =
        changes.filter(|entry| entry.at <= at + DETECTION).partition(|entry| entry.at <= at);
    let account = journal.account(&own.loss.place.resource, own.at, None);
    earlier.last().into_iter().chain(&later).any(|entry| entry.fact == Fact::Quorum(false))
        && account.is_some_and(|account| account.tell(&format_duration).concat().contains("may have run in another"))
}

impl Witnesses {
    /// Records a step of the administrator, or a fault.
    pub(crate) fn record_step(&mut self, step: Step, now: Millis) {
        self.steps.push((now, step));
    }

    /// Records that a node is fenced.
    pub(crate) fn record_fencing(&mut self, node: usize, now: Millis) {
        self.fenced.entry(node).or_insert(now);
        self.absent.insert(node, false);
    }

    fn record_trouble(&mut self, node: usize, now: Millis) {
        self.troubled.entry(node).or_insert(now);
        if let Some(has_gone) = self.absent.get_mut(&node) {
            *has_gone = true;
        } else {
            self.lost.entry(node).or_insert(now);
        }
    }

    /// Records whether an instance may count as down although it has its role.
    pub(crate) fn record_doubt(&mut self, resource: Resource, node: usize, is_doubtful: bool) {
        if is_doubtful {
            self.doubtful.insert((resource, node));
        } else {
            self.doubtful.remove(&(resource, node));
        }
    }

    /// Returns whether a resource has been active on several nodes at once before a time.
    fn has_run_twice(&self, resource: Resource, until: Millis) -> bool {
        let mut earlier = self.states.iter().take_while(|(begin, _)| *begin <= until);
        earlier.any(|(_, state)| {
            state.iter().filter(|((own, _), service)| *own == resource && service.level > Level::Down).count() > 1
        })
    }

    fn has_step(&self, until: Millis, is_meant: impl Fn(Step) -> bool) -> bool {
        self.steps.iter().any(|(at, step)| *at <= until && is_meant(*step))
    }

    /// Returns whether a resource has a level at a time for certain, and whether it may. No journal can know when an instance has
    /// ended on a node that was out of sight until it was fenced or lost its power.
    fn has_level(&self, resource: Resource, level: Level, at: Millis) -> (bool, bool) {
        let (_, state) = &self.states[self.states.partition_point(|(begin, _)| *begin <= at).max(1) - 1];
        let mut instances =
            state.iter().filter(|((own, _), service)| *own == resource && service.level >= level).peekable();
        let is_possible = instances.peek().is_some();
        let is_hidden = |node: &usize| {
            let end = self.fenced.get(node).or(self.powerless.get(node));
            end.is_some_and(|end| at >= self.troubled.get(node).map_or(*end, |time| *time.min(end)))
        };
        (instances.any(|((_, node), service)| !service.is_doubtful && !is_hidden(node)), is_possible)
    }

    /// Checks the outages in a journal in which a resource has lacked a level.
    fn check_downtime(&self, resource: Resource, level: Level, journal: &Journal, end: Millis) -> Result<(), String> {
        let mut outages = journal.interruptions();
        outages
            .retain(|own| own.loss.place.resource == resource.id() && own.loss.left < level && level <= own.loss.from);
        let begin = self.states[0].0;
        let times = |own: &Interruption<'_>| -> Range<Millis> { own.downtime(end) };
        let slack = DELAY + if self.troubled.is_empty() { 0 } else { DETECTION };
        let mut was_up = false;
        for at in (begin..end).step_by(SAMPLE_INTERVAL as usize) {
            let (is_certain, is_possible) = self.has_level(resource, level, at);
            was_up |= is_certain;
            let is_claimed = |own: &&Interruption<'_>| {
                !own.end.is_some_and(|end| end.is_found) && (own.at + slack..times(own).end - slack).contains(&at)
            };
            let is_allowed = |own: &Interruption<'_>| {
                (own.loss.unnoticed.map_or(begin, |time| own.at - time) - slack..times(own).end + DELAY).contains(&at)
            };
            let seconds = (at - begin) / 100;
            if is_certain
                && let Some(own) = outages.iter().find(is_claimed)
                && !admits_other_partition(journal, own, at)
            {
                return Err(format!("has {own:?}, but it was {level:?} {seconds} tenths of a second into the story"));
            }
            if was_up && !is_possible && !outages.iter().any(is_allowed) {
                return Err(format!(
                    "misses that {} was not {level:?} {seconds} tenths of a second into the story",
                    resource.id()
                ));
            }
        }
        Ok(())
    }
}

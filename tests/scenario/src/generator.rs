//! Chooses the steps of a scenario.
//!
//! They come in rounds, after each of which the cluster must become calm. A round has only a few kinds of steps. So these
//! meet each other often, and many rounds give no cause to fence a node or to stop a resource.

use crate::{
    agent::{Action, Misbehaviour},
    configuration::Configuration,
    file::Scenario,
    names::{Daemon, Host, Resource},
    step::{Command, Section, Step},
    variety::Venue,
};
use std::{collections::BTreeSet, time::Duration};
use virtual_hosts::random::Random;

/// Number of chosen steps in each round. Steps that prepare, undo and check them are added.
const ROUNDS: [usize; 4] = [7, 8, 7, 8];
/// Upper limits of the pause before a step, in milliseconds.
const PAUSES: [u64; 6] = [0, 0, 300, 1500, 4000, 8000];
/// Steps of the clock in seconds.
const CLOCK_STEPS: [i32; 6] = [-86_400, -3600, -20, 20, 3600, 86_400];

/// Times for which a remote node is away when it reboots, in seconds. The longer ones outlast the starts of its connection.
const REBOOTS: [u64; 4] = [2, 8, 55, 150];

/// Number of attribute changes in a burst.
const BURST: u32 = 60;

/// A kind of step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Refresh,
    Cleanup,
    Kill,
    Clock,
    Note,
    Maintenance,
    Save,
    Push,
    Burst,
    Move,
    Restart,
    Generation,
    Standby,
    Restore,
    Stop,
    Reboot,
    Misbehave,
    Crash,
    Freeze,
    Fence,
    PowerOff,
    Split,
    KillCorosync,
}

/// The kinds by their harm: they stop nothing, they move resources, they make resources fail, they make hosts fail.
const KINDS: [&[Kind]; 4] = [
    &[
        Kind::Refresh,
        Kind::Cleanup,
        Kind::Kill,
        Kind::Clock,
        Kind::Note,
        Kind::Maintenance,
        Kind::Save,
        Kind::Push,
        Kind::Burst,
    ],
    &[Kind::Move, Kind::Restart, Kind::Generation, Kind::Standby, Kind::Restore, Kind::Stop, Kind::Reboot],
    &[Kind::Misbehave, Kind::Crash],
    &[Kind::Freeze, Kind::Fence, Kind::PowerOff, Kind::Split, Kind::KillCorosync],
];

impl Kind {
    fn is_fault(self) -> bool {
        matches!(self, Kind::Kill | Kind::Clock) || KINDS[2..].concat().contains(&self)
    }
}

impl Scenario {
    /// Returns the scenario of a seed.
    #[must_use]
    pub fn new(seed: u64, venue: Venue) -> Scenario {
        Scenario::generate(seed, venue, |generator| {
            for count in ROUNDS {
                generator.add_round(count);
            }
            generator.add_end();
        })
    }

    /// Returns a scenario with a few commands and at most one fault.
    #[must_use]
    pub fn with_one_fault(seed: u64) -> Scenario {
        Scenario::generate(seed, Venue::Simulator, |generator| {
            let kinds = generator.choose_kinds();
            let (faults, mut chosen): (Vec<Kind>, Vec<Kind>) = kinds.iter().partition(|kind| kind.is_fault());
            if let Some(fault) = faults.first() {
                let place = generator.random.choose(&[0, chosen.len()]);
                chosen.insert(place, *fault);
            }

            for kind in &chosen {
                generator.add_step(*kind, 0);
            }
            generator.end_round(&chosen);
        })
    }

    /// Chooses a configuration, and lets `add_steps` continue after the first calm.
    fn generate(seed: u64, venue: Venue, add_steps: impl FnOnce(&mut Generator<'_>)) -> Scenario {
        let mut random = Random::new(seed);
        let configuration = Configuration::choose(&mut random, venue);

        let mut generator = Generator {
            kinds: KINDS.map(|kinds| random.weigh(kinds)),
            harms: random.weigh(&[0, 1, 2, 3, 3]),
            random,
            configuration: &configuration,
            venue,
            steps: vec![(Duration::ZERO, Step::CheckAll)],
            undo: Vec::new(),
            off: BTreeSet::new(),
            removed: None,
            last_id: 3,
        };
        add_steps(&mut generator);
        let steps = generator.steps;
        Scenario { seed, configuration, steps, ..Scenario::default() }
    }
}

/// The steps so far, and what they have left.
struct Generator<'a> {
    random: Random,
    /// Like [`KINDS`], but each kind as often as its weight in this scenario.
    kinds: [Vec<Kind>; 4],
    /// The same for the harms of rounds.
    harms: Vec<usize>,
    configuration: &'a Configuration,
    venue: Venue,
    steps: Vec<(Duration, Step)>,
    /// Steps that end a fault of this round.
    undo: Vec<Step>,
    /// Hosts that stay without power.
    off: BTreeSet<Host>,
    /// The member that has been removed.
    removed: Option<Host>,
    /// The highest node id so far.
    last_id: u32,
}

impl Generator<'_> {
    /// Adds a step without a pause.
    fn add_at_once(&mut self, step: Step) {
        match step {
            Step::PowerOff(host) | Step::Remove(host) => drop(self.off.insert(host)),
            Step::Boot(host) | Step::Add(host, _) => drop(self.off.remove(&host)),
            _ => {}
        }
        self.steps.push((Duration::ZERO, step));
    }

    /// Adds a step after a random pause.
    fn add(&mut self, step: Step) {
        self.add_at_once(step);
        let longest = self.random.choose(&PAUSES);
        let last = self.steps.len() - 1;
        self.steps[last].0 = Duration::from_millis(self.random.below(longest + 1));
    }

    /// Adds a fault, and remembers the step that ends it.
    fn add_fault(&mut self, fault: Step, end: Step) {
        self.add(fault);
        self.undo.push(end);
    }

    /// Returns a step that runs a command on a random member, which has power if any has.
    fn run(&mut self, command: Command) -> Step {
        let on: Vec<Host> = Host::MEMBERS.into_iter().filter(|host| !self.off.contains(host)).collect();
        Step::Run(self.random.choose(if on.is_empty() { &Host::MEMBERS } else { &on }), command)
    }

    /// Adds a command after a random pause.
    fn add_command(&mut self, command: Command) {
        let step = self.run(command);
        self.add(step);
    }

    /// Returns a number that no earlier step has used.
    fn new_number(&self) -> u32 {
        u32::try_from(self.steps.len()).expect("few steps")
    }

    /// Chooses the kinds of steps for a round: one of a random harm, and up to three that do no more.
    fn choose_kinds(&mut self) -> Vec<Kind> {
        let harm = self.random.choose(&self.harms);
        let mut kinds = vec![self.random.choose(&self.kinds[harm])];
        for _ in 0..=self.random.below(3) {
            kinds.push(self.random.choose(&self.kinds[..=harm].concat()));
        }
        // A node that stops in maintenance leaves its resources running, and a saved CIB would bring maintenance back.
        if kinds.contains(&Kind::Maintenance) {
            kinds.retain(|kind| !matches!(kind, Kind::Stop | Kind::Reboot | Kind::Save | Kind::Restore | Kind::Push));
        }
        // A new member's CIB is empty until it has joined.
        if matches!(self.steps.last(), Some((_, Step::Add(..)))) {
            kinds
                .iter_mut()
                .filter(|kind| matches!(kind, Kind::Save | Kind::Restore | Kind::Push))
                .for_each(|kind| *kind = Kind::Move);
        }
        // Failures could not be cleaned up.
        if !self.configuration.has_probes() {
            let needs_probes = |kind: &&mut Kind| matches!(kind, Kind::Refresh | Kind::Cleanup | Kind::Misbehave);
            kinds.iter_mut().filter(needs_probes).for_each(|kind| *kind = Kind::Kill);
        }
        kinds
    }

    /// Adds a round with `count` chosen steps.
    fn add_round(&mut self, count: usize) {
        // Most other steps in their round would excuse the fencing of a node that reboots.
        if self.can_reboot() && self.off.is_empty() && self.random.permille(250) {
            self.add_reboots();
            self.add_at_once(Step::Repair);
            self.add_at_once(Step::Check);
        }

        self.change_members();
        let kinds = self.choose_kinds();
        let first = self.steps.len();
        for _ in 0..count {
            let kind = self.random.choose(&kinds);
            self.add_step(kind, first);
            if !self.undo.is_empty() && self.random.permille(400) {
                let step = self.undo.remove(0);
                self.add(step);
            }
        }
        self.end_round(&kinds);
    }

    /// Ends the faults of a round with these kinds of steps, and waits for the calm.
    fn end_round(&mut self, kinds: &[Kind]) {
        // recovery must not depend on the return of a host
        let stays_off = self.off.first().copied().filter(|_| self.removed.is_none() && self.random.permille(500));
        let stays_off = stays_off.filter(|host| !host.is_remote() || !self.configuration.connects_for_ever());
        // a host that has begun maintenance while it was cut off may have the newest configuration, and brings it back
        let has_taken = |step| self.steps.iter().any(|(_, taken)| *taken == step);
        let has_own_maintenance =
            |host| has_taken(Step::Split(host)) && has_taken(Step::Run(host, Command::Maintenance(true)));
        let stays_off = stays_off.filter(|host| !has_own_maintenance(*host));
        for step in std::mem::take(&mut self.undo) {
            if Some(step) != stays_off.map(Step::Boot) {
                self.add(step);
            }
        }
        self.add(Step::Repair);
        if kinds.contains(&Kind::Maintenance) {
            self.add_at_once(Step::AwaitCommands);
            self.add_command(Command::Maintenance(false));
            // a late fencing can hit the member that runs the command
            let Some(&(_, Step::Run(first, command))) = self.steps.last() else { unreachable!("a command was added") };
            if let Some(other) = Host::MEMBERS.into_iter().find(|host| *host != first && !self.off.contains(host)) {
                self.add_at_once(Step::AwaitCommands);
                self.add_at_once(Step::Run(other, command));
            }
        }
        self.add_at_once(Step::Check);
        self.undo.extend(self.off.iter().filter(|host| Some(**host) != self.removed).map(|host| Step::Boot(*host)));
    }

    /// Sometimes adds, removes or rebuilds a member of the calm cluster, confirms that one is off, or loses one in maintenance.
    fn change_members(&mut self) {
        let host = self.random.choose(&Host::MEMBERS);
        if let Some(removed) = self.removed.take() {
            return self.add_member(removed);
        }
        match self.random.below(if self.off.is_empty() { 16 } else { 1 }) {
            1 => {
                self.add(Step::Remove(host));
                self.removed = Some(host);
            }
            2 => {
                self.add(Step::PowerOff(host));
                self.add_member(host);
            }
            3 => {
                self.add(Step::BreakSwitch(true));
                self.add_fault(Step::PowerOff(host), Step::Boot(host));
                self.add_command(Command::Confirm(host));
                self.add_at_once(Step::AwaitCommands);
                self.add(Step::BreakSwitch(false));
            }
            4 => {
                self.add_command(Command::NodeMaintenance(host, true));
                self.add_at_once(Step::Check);
                self.add_fault(Step::PowerOff(host), Step::Boot(host));
                self.add_at_once(Step::Check);
                self.add_command(Command::NodeMaintenance(host, false));
                self.add_at_once(Step::Check);
            }
            _ => {}
        }
    }

    /// Returns whether there are remote nodes that can reboot in order.
    fn can_reboot(&self) -> bool {
        self.venue == Venue::Simulator && !self.configuration.remote_hosts().is_empty()
    }

    /// Adds orderly reboots of most remote nodes, which overlap.
    fn add_reboots(&mut self) {
        for host in self.configuration.remote_hosts() {
            if self.random.permille(800) {
                let time = Duration::from_secs(self.random.choose(&REBOOTS));
                self.add(Step::Reboot(*host, time));
            }
        }
    }

    /// Adds the return of a member with an empty disk, under its first id or a new one.
    fn add_member(&mut self, host: Host) {
        self.last_id += 1;
        let first_id = u32::try_from(host.0 + 1).expect("few hosts");
        let id = self.random.choose(&[first_id, self.last_id]);
        self.add(Step::Add(host, id));
    }

    /// Adds a step of a kind, to the round that began with the step `first`.
    fn add_step(&mut self, kind: Kind, first: usize) {
        let resource = self.random.choose(self.configuration.resources());
        let (host, member) = (self.random.choose(self.configuration.hosts()), self.random.choose(&Host::MEMBERS));
        let one_or_all = self.random.permille(800).then_some(resource);
        let is_on = self.random.permille(500);
        let machine = self.configuration.machine_of(host);
        match kind {
            // A guest has no outlet.
            Kind::Fence | Kind::PowerOff if let Some(machine) = machine => self.add(Step::Crash(machine)),
            Kind::Refresh if is_on => self.add_command(Command::RefreshOn(resource, host)),
            Kind::Move if is_on && self.configuration.resources().contains(&Resource::Machine) => {
                self.add_slow_migration(member);
            }
            Kind::Refresh => self.add_command(Command::Refresh(one_or_all)),
            Kind::Cleanup => self.add_command(Command::Cleanup(one_or_all)),
            Kind::Burst => self.add_command(Command::Burst(BURST)),
            // A unit has no parameters.
            Kind::Note | Kind::Generation if resource == Resource::Unit => self.add_command(Command::Burst(1)),
            Kind::Note => self.add_command(Command::SetNote(resource, self.new_number())),
            Kind::Generation => self.add_command(Command::SetGeneration(resource, self.new_number())),
            Kind::Maintenance => self.add_command(Command::Maintenance(is_on)),
            Kind::Standby => self.add_command(Command::Standby(host, is_on)),
            Kind::Restart => self.add_command(Command::Restart(resource)),
            Kind::Restore if self.has_command(0, Command::SaveCib) => {
                self.add_command(Command::RestoreCib(self.new_number() + 1));
            }
            Kind::Save | Kind::Restore => self.add_command(Command::SaveCib),
            Kind::Push => {
                let section = self.random.choose(&Section::ALL);
                self.add_command(Command::Push(section, self.new_number()));
            }
            Kind::Move => {
                let ban = Command::Ban(resource, host);
                let prefer = match resource {
                    Resource::Each | Resource::FirstShard | Resource::SecondShard => ban,
                    Resource::Store => Command::Promote(member),
                    _ => Command::Move(resource, host),
                };
                let command = self.random.choose(&[prefer, ban, Command::Clear(resource)]);
                self.add_command(command);
            }
            Kind::Fence if !self.has_command(first, Command::Fence(host)) => self.add_command(Command::Fence(host)),
            Kind::Fence | Kind::Clock => {
                let seconds = self.random.choose(&CLOCK_STEPS);
                self.add(Step::StepClock(host, seconds));
            }
            Kind::Kill => {
                let daemon =
                    if self.random.permille(100) { Daemon::Launcher } else { self.random.choose(&Daemon::CHILDREN) };
                self.add(Step::Kill(host, if host.is_remote() { Daemon::Executor } else { daemon }));
            }
            Kind::KillCorosync => self.add(Step::Kill(member, Daemon::Corosync)),
            Kind::Freeze if self.random.permille(200) => {
                self.add_fault(Step::Freeze(member, Daemon::Corosync), Step::Thaw(member));
            }
            Kind::Freeze => {
                let daemon = self.random.choose(&Daemon::CHILDREN);
                self.add(Step::Freeze(member, daemon));
                self.undo.extend(is_on.then_some(Step::Thaw(member)));
            }
            Kind::Reboot if self.can_reboot() => self.add_reboots(),
            Kind::Stop | Kind::Reboot => self.add_fault(Step::Stop(member), Step::Start(member)),
            Kind::Split => self.add_fault(Step::Split(host), Step::Heal),
            Kind::PowerOff if !self.off.contains(&host) => self.add_fault(Step::PowerOff(host), Step::Boot(host)),
            Kind::Crash | Kind::PowerOff => self.add(Step::Crash(resource)),
            Kind::Misbehave => self.add_misbehaviour(resource),
        }
    }

    /// Begins a migration that the next steps can interrupt, and sometimes takes the move back.
    fn add_slow_migration(&mut self, target: Host) {
        self.add(Step::Misbehave(Resource::Machine, Action::MigrateTo, Misbehaviour::IsSlow));
        self.add_command(Command::Move(Resource::Machine, target));
        if self.random.permille(500) {
            self.add_command(Command::Ban(Resource::Machine, target));
        }
    }

    /// Returns whether a step from `first` on runs this command.
    fn has_command(&self, first: usize, command: Command) -> bool {
        self.steps[first..].iter().any(|(_, step)| matches!(step, Step::Run(_, own) if *own == command))
    }

    /// Makes an action of a resource misbehave. Adds a step that calls the action, unless it recurs.
    fn add_misbehaviour(&mut self, resource: Resource) {
        let actions: Vec<Action> = Action::ALL.into_iter().filter(|action| resource.has(*action)).collect();
        let action = self.random.choose(&actions);
        let last = if action == Action::Monitor { Misbehaviour::IsDegraded } else { Misbehaviour::IsSlow };
        let how = self.random.choose(&[Misbehaviour::Fails, Misbehaviour::Hangs, Misbehaviour::IsSlow, last]);
        self.add(Step::Misbehave(resource, action, how));
        let command = match action {
            Action::Monitor => return,
            Action::MigrateTo | Action::MigrateFrom => Command::Move(resource, self.random.choose(&Host::MEMBERS)),
            Action::Reload => Command::SetNote(resource, self.new_number()),
            _ if resource == Resource::Unit || self.random.permille(500) => {
                return self.add_at_once(Step::Crash(resource));
            }
            _ => Command::SetGeneration(resource, self.new_number()),
        };
        let trigger = self.run(command);
        self.add_at_once(trigger);
    }

    /// Brings all hosts back, and takes back each command that can keep a resource from running. Then all must run.
    fn add_end(&mut self) {
        if let Some(removed) = self.removed.take() {
            self.add_member(removed);
        }
        for step in std::mem::take(&mut self.undo).into_iter().chain([Step::Repair]) {
            self.add_at_once(step);
        }
        let mut commands = Vec::new();
        for (_, step) in &self.steps {
            let command = match *step {
                Step::Run(_, Command::Move(resource, _) | Command::Ban(resource, _)) => Command::Clear(resource),
                Step::Run(_, Command::Promote(_)) => Command::Clear(Resource::Store),
                Step::Run(_, Command::Restart(resource)) => Command::Enable(resource),
                Step::Run(_, Command::Standby(host, true)) => Command::Standby(host, false),
                // The member was off when its maintenance ended, and may have returned with the newest configuration.
                Step::Run(_, Command::NodeMaintenance(host, true)) => Command::NodeMaintenance(host, false),
                _ => continue,
            };
            commands.extend((!commands.contains(&command)).then_some(command));
        }
        commands.extend(self.configuration.has_probes().then_some(Command::Cleanup(None)));
        for command in commands {
            let step = self.run(command);
            self.add_at_once(step);
        }
        self.add_at_once(if self.configuration.has_probes() { Step::CheckAll } else { Step::Check });
    }
}

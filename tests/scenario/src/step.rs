//! What an administrator does to a cluster, and what happens to it.

use crate::{
    agent::{Action, Misbehaviour},
    configuration::Configuration,
    names::{Daemon, Host, Resource},
    pattern::Pattern,
    syntax::{self, Syntax, Text, keywords},
    variety::Venue,
};
use std::{fmt, time::Duration};

/// A call of a tool. It may fail, for example because its host has been fenced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Command {
    /// `crm_resource --move`, for a resource that is no clone.
    Move(Resource, Host),
    /// `crm_resource --move --promoted`, for [`Resource::Store`].
    Promote(Host),
    /// `crm_resource --ban`
    Ban(Resource, Host),
    /// `crm_resource --clear`
    Clear(Resource),
    /// `crm_resource --cleanup`, for one resource or all.
    Cleanup(Option<Resource>),
    /// `crm_resource --refresh`, for one resource or all.
    Refresh(Option<Resource>),
    /// `crm_resource --refresh --node`
    RefreshOn(Resource, Host),
    /// `crm_resource --restart`
    Restart(Resource),
    /// Sets the `target-role` to `Stopped`.
    Disable(Resource),
    /// Deletes the `target-role`, which an interrupted restart also leaves.
    Enable(Resource),
    /// Sets the `target-role` of the first remote node's connection to `Started` (true) or `Stopped`.
    Connect(bool),
    /// `crm_resource --move` for that connection.
    MoveConnection(Host),
    /// Sets the node attribute `standby` for ever.
    Standby(Host, bool),
    /// Sets the option `maintenance-mode`.
    Maintenance(bool),
    /// Sets the node attribute `maintenance` for ever.
    NodeMaintenance(Host, bool),
    /// Sets the parameter `generation`, which restarts the resource.
    SetGeneration(Resource, u32),
    /// Sets the parameter `note`, which reloads the resource.
    SetNote(Resource, u32),
    /// Saves the whole CIB, with its status, in a place that all hosts share.
    SaveCib,
    /// Replaces the CIB by the saved one, with this `admin_epoch`. Fails if none was saved.
    RestoreCib(u32),
    /// Replaces the CIB by one with the same configuration and an empty status, as a backup has it.
    ClearStatus,
    /// Reads a part of the CIB, gives n1 the attribute `rack` with this value, and replaces the part, as `pcs cluster cib-push` does.
    Push(Section, u32),
    /// Changes a transient attribute that nothing reads this many times, as fast as a script does.
    Burst(u32),
    /// `stonith_admin --reboot`
    Fence(Host),
    /// `stonith_admin --confirm`, for a host without power.
    Confirm(Host),
}

keywords!(Command {
    "move" => Move(resource, host),
    "promote" => Promote(host),
    "ban" => Ban(resource, host),
    "clear" => Clear(resource),
    "cleanup" => Cleanup(resource),
    "refresh" => Refresh(resource),
    "refresh-on" => RefreshOn(resource, host),
    "restart" => Restart(resource),
    "disable" => Disable(resource),
    "enable" => Enable(resource),
    "connect" => Connect(is_on),
    "move-connection" => MoveConnection(host),
    "standby" => Standby(host, is_on),
    "maintenance" => Maintenance(is_on),
    "node-maintenance" => NodeMaintenance(host, is_on),
    "set-generation" => SetGeneration(resource, value),
    "set-note" => SetNote(resource, value),
    "save-cib" => SaveCib,
    "restore-cib" => RestoreCib(epoch),
    "clear-status" => ClearStatus,
    "push" => Push(section, rack),
    "burst" => Burst(count),
    "fence" => Fence(host),
    "confirm" => Confirm(host),
});

/// A part of the CIB that has the nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Section {
    /// `nodes`
    Nodes,
    /// `configuration`
    Configuration,
    /// The whole CIB, with its status.
    Cib,
}

keywords!(Section { "nodes" => Nodes, "configuration" => Configuration, "cib" => Cib });

impl Section {
    /// All parts.
    pub const ALL: [Section; 3] = [Section::Nodes, Section::Configuration, Section::Cib];

    /// Returns the name of its element.
    #[must_use]
    pub fn name(self) -> &'static str {
        ["nodes", "configuration", "cib"][self as usize]
    }
}

/// A step. The next one does not wait for its end, unless that is stated.
///
/// Unless the scenario [is a script](crate::Scenario::is_script), a host that was fenced or has reset itself boots after some seconds and starts its daemons.
/// `pacemakerd` and `pacemaker-remoted` start again a second after they were killed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Runs a command on a member.
    Run(Host, Command),
    /// Makes the next call of this action of a resource misbehave, on whichever host.
    Misbehave(Resource, Action, Misbehaviour),
    /// Ends a resource on the first host where it runs, without its agent.
    Crash(Resource),
    /// Sends SIGKILL to a daemon.
    Kill(Host, Daemon),
    /// Sends SIGSTOP to a daemon.
    Freeze(Host, Daemon),
    /// Sends SIGCONT to all daemons of a host. Without this step, `pacemakerd` must kill a frozen child.
    Thaw(Host),
    /// Moves a host's time of day by this many seconds. The change outlasts a reboot.
    StepClock(Host, i32),
    /// Asks a member's `pacemakerd` or `pacemaker-remoted` to stop. Corosync goes on.
    Stop(Host),
    /// Starts pacemaker on a host, if it has stopped there as requested. The simulator also does so after a fencing from the disks.
    Start(Host),
    /// Asks `pacemaker-remoted` to stop. Its host is then away for this time, as in an orderly reboot. Only the simulator has this step.
    Reboot(Host, Duration),
    /// Cuts a host's power. It stays off until [`Step::Boot`] or [`Step::Add`], whatever fence devices do.
    PowerOff(Host),
    /// Does the same to the first host where a resource runs.
    Lose(Resource),
    /// Boots a host that [`Step::PowerOff`] has turned off, and starts its daemons.
    Boot(Host),
    /// Cuts a host off from all others. All still reach the power switch.
    Split(Host),
    /// Cuts the path from a host to n1, in one direction. Only the simulator has this step.
    CutPath(Host),
    /// Makes the network lose, delay and copy frames at random rates. Only the simulator has this step.
    BadNetwork,
    /// Ends all faults of the network.
    Heal,
    /// Makes all fence devices fail to turn hosts off (true), or repairs them.
    BreakSwitch(bool),
    /// Stops a member, turns it off, removes it from `corosync.conf` and runs `crm_node --remove`. Waits for all of that.
    Remove(Host),
    /// Boots a member without power with an empty disk and this node id, which replaces its entry in `corosync.conf`, if any.
    Add(Host, u32),
    /// From now on, users start Pacemaker again wherever it has stopped as requested. Until [`Step::Recover`], they also change a
    /// node attribute every few seconds.
    BusyUsers,
    /// Ends all faults of hosts and of the network: heals, thaws corosync, and boots or starts whatever does not run.
    Recover,
    /// Waits until all commands have ended.
    AwaitCommands,
    /// Repairs agents, and waits until all commands have ended, all members with power are online and the DC is idle.
    /// Meanwhile, starts pacemaker where it has stopped as requested, and reboots hosts on which it or corosync has ended
    /// otherwise.
    Repair,
    /// Waits until all commands have ended and [`crate::Judge::check_calm`] finds nothing.
    Check,
    /// Does the same, and all resources must run, on all hosts.
    CheckAll,
    /// Waits until [`crate::Judge::check_health`] finds nothing. In the simulator, that must happen within this time, and within
    /// 30 s of the last change of a daemon, a host or the network. Real daemons get as long as for [`Step::Check`].
    AwaitHealth(Duration),
    /// Begins a part of the timeline that is compared with upstream's by itself. Expectations apply to the current one.
    Phase(&'static str),

    /// Runs a shell command on the first running member, and waits for its success.
    Shell(Text),
    /// Does the same on this host.
    ShellOn(Host, Text),
    /// Does the same on all running members at the same time.
    ShellOnAll(Text),
    /// Repeats a shell command on all running members, until it succeeds and prints the same on each.
    AwaitAll(Text),
    /// Takes the steps up to [`Step::End`] for each node that a shell command prints. In them, `%node` stands for that node.
    /// The command runs on the first running member, and is repeated until it succeeds.
    ForEach(Text),
    /// Does the same again and again, until the command prints no node.
    While(Text),
    /// Ends a loop.
    End,
    /// Runs `pacemakerd --shutdown` on a member, and waits until Pacemaker has stopped. Corosync goes on.
    StopPacemaker(Host),
    /// Starts a shell command, which may fail.
    Spawn(Host, Text),
    /// Stops all daemons of these hosts at the same time, and waits for that.
    ShutDown(&'static [Host]),
    /// Boots these hosts and starts their daemons, unless they run. Waits for the ring before it starts pacemaker.
    BringUp(&'static [Host]),
    /// Installs the other stack on a host that is shut down, and cuts its power.
    SwapStack(Host),
    /// Does the same, but the host stays on and its resources keep their roles.
    SwapStackInPlace(Host),
    /// Waits until no agent works, and the DC is idle and knows which nodes are up.
    Settle,
    /// Waits for an event that follows both the last awaited event and the start of the last `run` or `run-on`.
    Await(Pattern),
    /// Demands that these events have happened, and for the first time in this order.
    ExpectOrder(&'static [Pattern]),
    /// Demands that no such event has happened.
    ExpectNone(Pattern),
    /// Demands that the events which match the first pattern, apart from probes, are exactly the others.
    ExpectExactly(&'static [Pattern]),
    /// Skips the remaining steps unless this host runs Systole.
    EndUnlessSystole(Host),
}

keywords!(Step {
    "on" => Run(host, command),
    "next" => Misbehave(resource, action, how),
    "crash" => Crash(resource),
    "kill" => Kill(host, daemon),
    "freeze" => Freeze(host, daemon),
    "thaw" => Thaw(host),
    "clock" => StepClock(host, seconds),
    "stop" => Stop(host),
    "start" => Start(host),
    "reboot-remote" => Reboot(host, time),
    "power-off" => PowerOff(host),
    "lose" => Lose(resource),
    "boot" => Boot(host),
    "split" => Split(host),
    "cut-path" => CutPath(host),
    "bad-network" => BadNetwork,
    "heal" => Heal,
    "break-switch" => BreakSwitch(is_broken),
    "remove" => Remove(host),
    "add" => Add(host, id),
    "busy-users" => BusyUsers,
    "recover" => Recover,
    "await-commands" => AwaitCommands,
    "repair" => Repair,
    "check" => Check,
    "check-all" => CheckAll,
    "await-health" => AwaitHealth(time),
    "phase" => Phase(name),
    "run" => Shell(text),
    "run-on" => ShellOn(host, text),
    "run-all" => ShellOnAll(text),
    "await-all" => AwaitAll(text),
    "for-each" => ForEach(text),
    "while" => While(text),
    "end" => End,
    "stop-pacemaker" => StopPacemaker(host),
    "spawn" => Spawn(host, text),
    "shut-down" => ShutDown(hosts),
    "bring-up" => BringUp(hosts),
    "swap-stack" => SwapStack(host),
    "swap-stack-in-place" => SwapStackInPlace(host),
    "settle" => Settle,
    "await" => Await(event),
    "expect-order" => ExpectOrder(events),
    "expect-none" => ExpectNone(event),
    "expect-exactly" => ExpectExactly(events),
    "end-unless-systole" => EndUnlessSystole(host),
});

impl Step {
    /// Returns the venue that cannot carry out this step, if there is one.
    pub(crate) fn impossible_in(self, is_model: bool) -> Option<Venue> {
        use {Command::*, Step::*};
        match self {
            CutPath(_) | BadNetwork | Reboot(..) => Some(Venue::Hosts),
            Shell(_) | ShellOn(..) | ShellOnAll(_) | AwaitAll(_) | Spawn(..) => Some(Venue::Simulator),
            ForEach(_) | While(_) | End | StopPacemaker(_) | ShutDown(_) | BringUp(_) => Some(Venue::Simulator),
            SwapStack(_) | SwapStackInPlace(_) | EndUnlessSystole(_) => Some(Venue::Simulator),
            Settle | Await(_) | ExpectOrder(_) | ExpectNone(_) | ExpectExactly(_) => Some(Venue::Simulator),
            Run(_, Promote(_) | Connect(_) | MoveConnection(_) | SetGeneration(..) | SetNote(..)) if !is_model => {
                Some(Venue::Simulator)
            }
            _ => None,
        }
    }

    /// Returns whether a runner must ask the judge for this step.
    pub(crate) fn needs_judge(self) -> bool {
        use Step::*;
        matches!(self, Check | CheckAll | AwaitHealth(_) | Repair | Recover | Crash(_) | Lose(_))
    }

    /// Returns 1 if it begins a loop, -1 if it ends one, and otherwise 0.
    #[must_use]
    pub fn nesting(self) -> i32 {
        match self {
            Step::ForEach(_) | Step::While(_) => 1,
            Step::End => -1,
            _ => 0,
        }
    }

    /// Returns the step with this host in the place of `%node`.
    pub fn for_host(self, host: Host, configuration: &Configuration) -> syntax::Result<Step> {
        let line = self.write().replace(Host::CURRENT.name(), host.name());
        Step::read(&mut configuration.custom.words(line.leak()))
    }

    /// Fails if the step means nothing for its host, or in this kind of cluster.
    pub(crate) fn check(self, is_model: bool) -> syntax::Result<()> {
        use Step::*;
        match self {
            Remove(_) | Add(..) if !is_model => {
                Err("this step needs the model cluster; with `nodes`, use `run`".to_owned())
            }
            StepClock(Host::CURRENT, _) => Err("name the node: its daemons must start with a fake clock".to_owned()),
            Reboot(host, _) if !host.is_remote() => Err("name a remote node or a guest".to_owned()),
            Kill(_, Daemon::Executor) | Freeze(_, Daemon::Executor) => Ok(()),
            Kill(host, _) | Freeze(host, _) | Run(host, _) | Remove(host) | Add(host, _) if host.is_remote() => {
                Err("a remote node only has pacemaker-execd: name a member".to_owned())
            }
            _ => Ok(()),
        }
    }
}

impl fmt::Display for Step {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str(&self.write())
    }
}

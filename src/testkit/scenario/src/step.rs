//! What an administrator does to a cluster, and what happens to it.

use crate::{
    agent::{Action, Misbehaviour},
    names::{Daemon, Host, Resource},
};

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
    /// Sets the `target-role` of the remote node's connection to `Started` (true) or `Stopped`.
    Connect(bool),
    /// `crm_resource --move` for that connection.
    MoveConnection(Host),
    /// Sets the node attribute `standby` for ever.
    Standby(Host, bool),
    /// Sets the option `maintenance-mode`.
    Maintenance(bool),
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
    /// `stonith_admin --reboot`
    Fence(Host),
    /// `stonith_admin --confirm`, for a host without power.
    Confirm(Host),
}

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
/// Independently of the steps, a host that was fenced or has reset itself boots after some seconds and starts its daemons.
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
    /// Starts pacemaker on a host, if it has stopped there as requested.
    Start(Host),
    /// Cuts a host's power. It stays off until [`Step::Boot`] or [`Step::Add`], whatever fence devices do.
    PowerOff(Host),
    /// Boots a host that [`Step::PowerOff`] has turned off, and starts its daemons.
    Boot(Host),
    /// Cuts a host off from all others. All still reach the power switch.
    Split(Host),
    /// Ends all splits.
    Heal,
    /// Makes all fence devices fail to turn hosts off (true), or repairs them.
    BreakSwitch(bool),
    /// Stops a member, turns it off, removes it from `corosync.conf` and runs `crm_node --remove`. Waits for all of that.
    Remove(Host),
    /// Boots a member without power with an empty disk and this node id, which replaces its entry in `corosync.conf`, if any.
    Add(Host, u32),
    /// Waits until all commands have ended.
    AwaitCommands,
    /// Repairs agents, and waits until all commands have ended, all members with power are online and the DC is idle.
    /// Meanwhile, starts pacemaker where it has stopped as requested, and reboots hosts on which it or corosync has ended
    /// otherwise.
    Repair,
    /// Waits until all commands have ended and [`crate::Judge::check_calm`] finds nothing. The flag says that all resources
    /// must run, on all hosts.
    Check(bool),
}

/// Returns what the constraint with this id keeps off a host, if it is that of a [`Command::Ban`].
pub fn banned_by(id: &str) -> impl Iterator<Item = (Resource, Host)> {
    let ban = id.strip_prefix("cli-ban-").and_then(|ban| ban.split_once("-on-"));
    Resource::ALL.into_iter().filter_map(move |resource| {
        let (_, host) = ban.filter(|(top, _)| *top == resource.top_id())?;
        Some((resource, Host::named(host)?))
    })
}

//! The stories that `make sim ONLY=fault-points` disturbs: each is one thing that a cluster does, from one calm to the next.

use crate::{
    agent::{Action, Misbehaviour, Pace, Role},
    configuration::{Configuration, Devices, Location, Remote},
    names::{Host, Resource},
    step::{Command, Step},
};

/// The controller's timers, and no `cluster-recheck-interval` that would hide forgotten work.
const OPTIONS: [(&str, &str); 7] = [
    ("cluster-delay", "20s"),
    ("cluster-recheck-interval", "0"),
    ("dc-deadtime", "20s"),
    ("election-timeout", "30s"),
    ("join-finalization-timeout", "60s"),
    ("join-integration-timeout", "40s"),
    ("stonith-timeout", "150s"),
];
/// A slow action outlasts these timers, and the two minutes that the scheduler has.
const PACE: Pace = Pace::in_seconds(150, 125);
/// Scores for the place where a resource begins. They outweigh its stickiness.
const HOME: &str = "1000";

/// The hosts of a story.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cast {
    /// The DC at the story's begin. It runs [`Story::BYSTANDER`].
    pub dc: Host,
    /// The member where the story's resources or the remote node's connection begin.
    pub acting: Host,
    /// The member that they move to.
    pub target: Host,
}

/// What a resource's history holds before a story.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum History {
    /// Only successes.
    Clean,
    /// A degraded result of a monitor.
    Degraded,
    /// A failed monitor with `on-fail=ignore`.
    Ignored,
    /// No monitor.
    Unmonitored,
    /// No probe: `enable-startup-probes=false`.
    Unprobed,
}

/// The action of a story whose duration varies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Main {
    /// The first such action on a host.
    Agent(Resource, Action, Host),
    /// The first fencing by a device that works.
    Fencing,
    /// No agent takes part.
    None,
}

/// A story, for a cast and a history.
#[derive(Clone, Debug)]
pub struct Story {
    /// The cluster.
    pub configuration: Configuration,
    /// What leads to the story's begin. The cluster becomes calm after each step.
    pub preparation: Vec<Step>,
    /// The steps that begin it, all at once.
    pub trigger: Vec<Step>,
    /// See [`Main`].
    pub main: Main,
}

impl Story {
    /// The names of all stories.
    pub const NAMES: [&str; 27] = [
        "start",
        "stop",
        "move",
        "failed-monitor",
        "failed-start",
        "failed-stop",
        "promotion",
        "switch",
        "demote",
        "migration",
        "clone",
        "reload",
        "cleanup",
        "restore",
        "unit",
        "levels",
        "disk",
        "join",
        "shutdown",
        "escalation",
        "remote-start",
        "remote-move",
        "remote-reboot",
        "remote-restart",
        "remote-loss",
        "remote-switch",
        "guest",
    ];
    /// A resource on the DC that has nothing to do with any story.
    pub const BYSTANDER: Resource = Resource::Alone;

    /// Returns the story with a name. Returns `None` if there is none, or if it means nothing with this history.
    #[must_use]
    pub fn new(name: &str, history: History, cast: Cast) -> Option<Story> {
        let mut story = Story::tell(name, cast)?;
        let needs_monitor = matches!(name, "failed-monitor" | "demote" | "remote-reboot");
        let subject = match story.main {
            Main::Agent(resource, _, host) => Some((resource, host)),
            Main::Fencing | Main::None => None,
        };
        let configuration = &mut story.configuration;
        match history {
            History::Clean => {}
            History::Degraded => story.add_earlier_result(subject?.0, Misbehaviour::IsDegraded, cast)?,
            History::Ignored | History::Unmonitored if needs_monitor => return None,
            History::Ignored => {
                configuration.on_fail = Some("ignore");
                story.add_earlier_result(subject?.0, Misbehaviour::Fails, cast)?;
            }
            History::Unmonitored => configuration.on_fail = None,
            // without probes, whoever deletes a history starts its resource twice
            History::Unprobed if matches!(name, "cleanup" | "restore") => return None,
            History::Unprobed => configuration.options.push(("enable-startup-probes", "false")),
        }
        Some(story)
    }

    /// Lets a monitor misbehave once before the story, while its resource is not promoted. Returns `None` for a unit, which has no agent.
    fn add_earlier_result(&mut self, resource: Resource, how: Misbehaviour, cast: Cast) -> Option<()> {
        let result = Step::Misbehave(resource, Action::Monitor, how);
        let run = |command| Step::Run(cast.dc, command);
        let steps = match resource {
            Resource::Unit => return None,
            Resource::Store => vec![run(Command::Promote(cast.target)), result, run(Command::Clear(resource))],
            _ => vec![result],
        };
        self.preparation.splice(..0, steps);
        Some(())
    }

    /// Returns the story with a name, with a clean history.
    fn tell(name: &str, cast: Cast) -> Option<Story> {
        use Action::{Demote, MigrateTo, Monitor, Promote, Reload, Start, Stop};
        use Command::{Connect, Disable, Enable, Move, MoveConnection};
        use Resource::{Address, Database, Each, Machine, Spare, Store, Unit};

        let Cast { acting, target, .. } = cast;
        let run = |command| Step::Run(cast.dc, command);
        let fails = |resource, action| Step::Misbehave(resource, action, Misbehaviour::Fails);
        let here = |resource, action| Main::Agent(resource, action, acting);
        let there = |resource, action| Main::Agent(resource, action, Host::REMOTE);
        let (preparation, trigger, main) = match name {
            "start" => (vec![run(Disable(Address))], vec![run(Enable(Address))], here(Address, Start)),
            "stop" => (vec![], vec![run(Disable(Address))], here(Database, Stop)),
            "move" => (vec![], vec![run(Move(Address, target))], here(Address, Stop)),
            "failed-monitor" => (vec![], vec![Step::Crash(Database)], here(Database, Start)),
            "failed-start" => {
                (vec![run(Disable(Address))], vec![fails(Address, Start), run(Enable(Address))], here(Address, Stop))
            }
            "failed-stop" | "disk" => (vec![], vec![fails(Database, Stop), run(Move(Address, target))], Main::Fencing),
            "promotion" => (vec![run(Disable(Store))], vec![run(Enable(Store))], here(Store, Promote)),
            "switch" => (vec![], vec![run(Command::Promote(target))], here(Store, Demote)),
            "demote" => (vec![], vec![fails(Store, Monitor)], here(Store, Demote)),
            "migration" | "guest" => (vec![], vec![run(Move(Machine, target))], here(Machine, MigrateTo)),
            "clone" => (vec![run(Disable(Each))], vec![run(Enable(Each))], here(Each, Start)),
            "reload" => (vec![], vec![run(Command::SetNote(Store, 1))], here(Store, Reload)),
            "cleanup" => (
                vec![run(Disable(Spare)), fails(Spare, Start), run(Enable(Spare))],
                vec![run(Command::Cleanup(Some(Spare)))],
                here(Spare, Start),
            ),
            "restore" => (vec![], vec![run(Command::ClearStatus)], Main::None),
            "unit" => (vec![], vec![run(Move(Unit, target))], here(Unit, Stop)),
            "levels" => (vec![], vec![Step::Split(acting)], Main::Fencing),
            "join" => (vec![Step::PowerOff(acting)], vec![Step::Boot(acting)], here(Each, Start)),
            "shutdown" | "escalation" => (vec![], vec![Step::Stop(acting)], here(Database, Stop)),
            "remote-start" => (vec![run(Connect(false))], vec![run(Connect(true))], there(Spare, Start)),
            "remote-move" => (vec![], vec![run(MoveConnection(target))], Main::None),
            "remote-reboot" => (
                vec![],
                vec![Step::PowerOff(Host::REMOTE), Step::Boot(Host::REMOTE), run(MoveConnection(target))],
                Main::None,
            ),
            "remote-restart" => (vec![], vec![Step::Stop(Host::REMOTE)], there(Spare, Stop)),
            "remote-loss" => (vec![], vec![Step::Split(Host::REMOTE)], Main::Fencing),
            "remote-switch" => (vec![], vec![run(Command::Promote(target))], there(Store, Demote)),
            _ => return None,
        };
        Some(Story { configuration: configure(name, cast), preparation, trigger, main })
    }
}

/// Returns the cluster of a story.
fn configure(name: &str, cast: Cast) -> Configuration {
    use Resource::{Address, Database, Each, Machine, Spare, Store, Unit};

    let at = |id, role, host| Location { id, role, host, score: HOME };
    let home = |resource: Resource, host| at(resource.top_id(), Role::Started, host);
    let (acting, remote) = (cast.acting, Host::REMOTE);
    let connection = at(remote.name(), Role::Started, acting);
    let (resources, dependencies, locations) = match name {
        "promotion" | "switch" | "demote" | "reload" => {
            (vec![Store, Spare], vec![(Spare, Store)], vec![at(Store.top_id(), Role::Promoted, acting)])
        }
        // only the agent's scores keep the instance promoted
        "restore" => (vec![Store, Spare], vec![(Spare, Store)], vec![]),
        "clone" | "join" => (vec![Each, Spare], vec![(Spare, Each)], vec![home(Spare, acting)]),
        "migration" => (vec![Machine], vec![], vec![home(Machine, acting)]),
        "guest" => (vec![Machine, Spare], vec![], vec![home(Machine, acting), home(Spare, remote)]),
        "unit" => (vec![Unit], vec![], vec![home(Unit, acting)]),
        "cleanup" => (vec![Spare], vec![], vec![home(Spare, acting)]),
        "remote-switch" => (vec![Store], vec![], vec![connection, at(Store.top_id(), Role::Promoted, remote)]),
        _ if name.starts_with("remote-") => (vec![Spare], vec![], vec![connection, home(Spare, remote)]),
        _ => (vec![Address, Database], vec![], vec![home(Address, acting)]),
    };
    let escalation = (name == "escalation").then_some(("shutdown-escalation", "60s"));
    Configuration {
        resources: resources.into_iter().chain([Story::BYSTANDER]).collect(),
        dependencies,
        locations: locations.into_iter().chain([home(Story::BYSTANDER, cast.dc)]).collect(),
        remotes: match name {
            "guest" => vec![Remote::Guest],
            _ if name.starts_with("remote-") => vec![Remote::Node],
            _ => Vec::new(),
        },
        devices: match name {
            "levels" => Devices::Fallback,
            "disk" => Devices::Storage,
            _ => Devices::Shared,
        },
        options: OPTIONS.into_iter().chain(escalation).collect(),
        resource_defaults: vec![("resource-stickiness", "100")],
        notify: if name == "clone" { "true" } else { "false" },
        on_fail: Some(if name == "demote" { "demote" } else { "restart" }),
        pace: PACE,
        ..Configuration::default()
    }
}

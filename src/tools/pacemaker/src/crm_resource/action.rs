//! What the user wants, and the options that say it.

use Value::{Flag, Kind, Level, Text};
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, parser::ValueSource, value_parser};

/// What the tool does. The last one on a command line counts.
#[derive(Clone, Default)]
pub(super) enum Action {
    #[default]
    List,
    ListIds,
    ListForLab,
    ListOperations {
        is_all: bool,
    },
    Locate,
    Why,
    ShowConstraints {
        is_recursive: bool,
    },
    ShowXml {
        is_expanded: bool,
    },
    ShowDigests,
    Get(String),
    Set(String),
    Unset(String),
    GetProperty(String),
    SetProperty(String),
    Delete,
    Move,
    Ban,
    Clear,
    CleanUp,
    Refresh,
    Fail,
    Restart,
    Wait,
    Run(AgentCall),
    Describe(Topic),
}

/// A call of an agent without the cluster.
#[derive(Clone, Copy)]
pub(super) struct AgentCall {
    /// The option that asks for it.
    pub(super) command: &'static str,
    pub(super) action: &'static str,
    /// How deep a check goes.
    pub(super) level: Option<u32>,
}

/// A question about this host's agents.
#[derive(Clone)]
pub(super) enum Topic {
    Options(OptionKind),
    Classes,
    Providers,
    ProvidersOf(String),
    Agents(String),
    Metadata(String),
}

/// The value of an option, and the action that it makes.
enum Value {
    Flag(Action),
    /// With its name in the help.
    Text(&'static str, fn(String) -> Action),
    Level(fn(Option<u32>) -> Action),
    Kind,
}

const fn run(command: &'static str, action: &'static str, level: Option<u32>) -> Action {
    Action::Run(AgentCall { command, action, level })
}

/// The options, each with its help. Those without one are hidden.
#[rustfmt::skip]
static OPTIONS: [(&str, Option<char>, Value, &str); 38] = [
    ("list", Some('L'), Flag(Action::List), "Show all resources; this is the default"),
    ("list-raw", Some('l'), Flag(Action::ListIds), "Show the ids of all primitives"),
    ("list-cts", Some('c'), Flag(Action::ListForLab), ""),
    ("list-operations", Some('O'), Flag(Action::ListOperations { is_all: false }),
        "Show the operations of active resources"),
    ("list-all-operations", Some('o'), Flag(Action::ListOperations { is_all: true }), "Show all recorded operations"),
    ("locate", Some('W'), Flag(Action::Locate), "Show where the resource is active"),
    ("why", Some('Y'), Flag(Action::Why), "Show what keeps resources from running"),
    ("constraints", Some('a'), Flag(Action::ShowConstraints { is_recursive: false }),
        "Show the resource's locations and colocations"),
    ("stack", Some('A'), Flag(Action::ShowConstraints { is_recursive: true }),
        "Show them also for the colocated resources"),
    ("query-xml", Some('q'), Flag(Action::ShowXml { is_expanded: true }),
        "Show the resource's XML, with what it inherits from a template"),
    ("query-xml-raw", Some('w'), Flag(Action::ShowXml { is_expanded: false }),
        "Show the resource's XML as it is configured"),
    ("digests", None, Flag(Action::ShowDigests),
        "Show the digests of the parameters on --node; NAME=VALUE changes a parameter"),
    ("get-parameter", Some('g'), Text("NAME", Action::Get), "Show a parameter"),
    ("set-parameter", Some('p'), Text("NAME", Action::Set), "Set a parameter to --parameter-value"),
    ("delete-parameter", Some('d'), Text("NAME", Action::Unset), "Remove a parameter"),
    ("get-property", Some('G'), Text("NAME", Action::GetProperty), ""),
    ("set-property", Some('S'), Text("NAME", Action::SetProperty), ""),
    ("delete", Some('D'), Flag(Action::Delete), "Remove the resource; needs --resource-type"),
    ("move", Some('M'), Flag(Action::Move), "Keep the resource on --node, or else away from its current node"),
    ("ban", Some('B'), Flag(Action::Ban), "Keep the resource away from --node, or else from its current node"),
    ("clear", Some('U'), Flag(Action::Clear), "Remove the constraints of --move and --ban"),
    ("cleanup", Some('C'), Flag(Action::CleanUp), "Forget failures, by default of all resources on all nodes"),
    ("refresh", Some('R'), Flag(Action::Refresh), "Forget histories, so that resources are probed again"),
    ("fail", Some('F'), Flag(Action::Fail), "Treat the resource as failed on --node"),
    ("restart", None, Flag(Action::Restart), "Stop the resource and all that depends on it, and start them again"),
    ("wait", None, Flag(Action::Wait), "Wait until the cluster has nothing left to do"),
    ("validate", None, Level(|level| run("validate", "validate-all", level)),
        "Have the agent check the parameters; NAME=VALUE changes one"),
    ("force-check", None, Level(|level| run("force-check", "monitor", level)),
        "Run the agent's monitor here, without the cluster"),
    ("force-start", None, Flag(run("force-start", "start", None)),
        "Start the resource here, without the cluster. It must be stopped everywhere"),
    ("force-stop", None, Flag(run("force-stop", "stop", None)), "Stop it here, without the cluster"),
    ("force-promote", None, Flag(run("force-promote", "promote", None)), "Promote it here, without the cluster"),
    ("force-demote", None, Flag(run("force-demote", "demote", None)), "Demote it here, without the cluster"),
    ("list-standards", None, Flag(Action::Describe(Topic::Classes)), "Show the classes of agents"),
    ("list-ocf-providers", None, Flag(Action::Describe(Topic::Providers)), "Show the providers of OCF agents"),
    ("list-ocf-alternatives", None, Text("AGENT", |agent| Action::Describe(Topic::ProvidersOf(agent))),
        "Show the providers that have this agent"),
    ("list-agents", None, Text("CLASS[:PROVIDER]", |name| Action::Describe(Topic::Agents(name))), "Show the agents"),
    ("show-metadata", None, Text("CLASS[:PROVIDER]:AGENT", |name| Action::Describe(Topic::Metadata(name))),
        "Show an agent's metadata"),
    ("list-options", None, Kind, "Show the options that all fence devices or all primitives have"),
];

impl Args for Action {
    fn augment_args(command: Command) -> Command {
        command.args(OPTIONS.iter().map(|(long, short, value, help)| {
            let option = Arg::new(long).long(long).short(*short).help(help).hide(help.is_empty());
            let option = option.help_heading("Commands").overrides_with_all(OPTIONS.iter().map(|other| other.0));
            match value {
                Flag(_) => option.action(ArgAction::SetTrue),
                Text(name, _) => option.value_name(name),
                Level(_) => option.value_name("LEVEL").num_args(0..=1).value_parser(value_parser!(u32)),
                Kind => option.value_name("KIND").value_parser(value_parser!(OptionKind)),
            }
        }))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Action::augment_args(command)
    }
}

impl FromArgMatches for Action {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Action, clap::Error> {
        let given = OPTIONS.iter().find(|(id, ..)| matches.value_source(id) == Some(ValueSource::CommandLine));
        let action = given.and_then(|(id, _, value, _)| match value {
            Flag(action) => Some(action.clone()),
            Text(_, action) => matches.get_one(id).cloned().map(action),
            Level(action) => Some(action(matches.get_one(id).copied())),
            Kind => matches.get_one(id).map(|kind| Action::Describe(Topic::Options(*kind))),
        });
        Ok(action.unwrap_or_default())
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Action::from_arg_matches(matches).map(|action| *self = action)
    }
}

/// A value of `--list-options`.
#[derive(Clone, Copy, clap::ValueEnum)]
pub(super) enum OptionKind {
    Fencing,
    Primitive,
}

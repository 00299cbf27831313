//! `stonith_admin`: fences nodes, and manages the fencer's devices, levels and history.

use crate::{
    agents,
    base::{Explain, Failure, Outcome, Output, Tool, duration, pair},
};
use clap::Args;
use core_agents::ExecStatus;
use core_cib_model::values::{FenceAction, counted};
use core_messages::{
    exit,
    fencer::{Delay, Device, Options, Request, code, errno},
    results::{Code, rc_to_legacy},
};
use core_types::Release;
use pacemaker_admin::fencing::{self, CONNECT_TIMEOUT, Names, Validation};
use pacemaker_client::{
    RequestError,
    fencer::{Client, Order},
};
use std::{
    thread,
    time::{Duration, Instant},
};
use sys_agents::plugins;

/// Delay between attempts to reach a fencer that starts, for a request to fence.
const RETRY_DELAY: Duration = Duration::from_millis(200);

/// Fences nodes, and manages fence devices, their levels and the history
#[derive(Args)]
#[command(group = clap::ArgGroup::new("command").args(ACTIONS))]
pub(crate) struct Arguments {
    /// Turn this node off
    #[arg(short = 'F', long, value_name = "NODE")]
    fence: Option<String>,
    /// Turn this node off and on
    #[arg(short = 'B', long, value_name = "NODE")]
    reboot: Option<String>,
    /// Turn this node on, or give it its access back
    #[arg(short = 'U', long, value_name = "NODE")]
    unfence: Option<String>,
    /// Declare that this node is off. If it is not, data can be destroyed
    #[arg(short = 'C', long, value_name = "NODE")]
    confirm: Option<String>,
    /// Show the last successful fencing of this node, or with -V all attempts; * for all nodes
    #[arg(short = 'H', long, value_name = "NODE")]
    history: Option<String>,
    /// Show when this node was last fenced
    #[arg(short = 'h', long, value_name = "NODE")]
    last: Option<String>,
    /// Show the devices that can fence this node
    #[arg(short, long, value_name = "NODE")]
    list: Option<String>,
    /// Show all devices
    #[arg(short = 'L', long)]
    list_registered: bool,
    /// Show this host's fence agents
    #[arg(short = 'I', long)]
    list_installed: bool,
    /// Show the nodes that this device reports
    #[arg(short = 's', long, value_name = "DEVICE")]
    list_targets: Option<String>,
    /// Check that this device works
    #[arg(short = 'Q', long, value_name = "DEVICE")]
    query: Option<String>,
    /// Show the metadata of --agent
    #[arg(short = 'M', long)]
    metadata: bool,
    /// Have --agent check the parameters
    #[arg(short = 'K', long)]
    validate: bool,
    /// Add a device with --agent and the parameters to this node's fencer
    #[arg(short = 'R', long, value_name = "DEVICE")]
    register: Option<String>,
    /// Remove this device
    #[arg(short = 'D', long, value_name = "DEVICE")]
    deregister: Option<String>,
    /// Add the level --index with each --device, for NODE, @PATTERN or ATTRIBUTE=VALUE
    #[arg(short, long, value_name = "TARGET")]
    register_level: Option<String>,
    /// Remove the level --index, or all levels
    #[arg(short, long, value_name = "TARGET")]
    deregister_level: Option<String>,
    /// With --history: erase it
    #[arg(short, long)]
    cleanup: bool,
    /// With --history: include all nodes' copies
    #[arg(short, long)]
    broadcast: bool,
    /// The fence agent
    #[arg(short, long, value_name = "AGENT")]
    agent: Option<String>,
    /// A parameter; may be repeated
    #[arg(short, long, value_name = "NAME=VALUE", value_parser = pair)]
    option: Vec<(String, String)>,
    /// A parameter with the value of OCF_RESKEY_NAME; may be repeated
    #[arg(short, long, value_name = "NAME", value_parser = from_environment)]
    env_option: Vec<(String, String)>,
    /// A device of the level; may be repeated
    #[arg(short = 'v', long, value_name = "DEVICE")]
    device: Vec<String>,
    /// The level, from 1 to 9
    #[arg(short, long, value_name = "NUMBER", default_value_t = 0)]
    index: i32,
    /// Add this word to the client's name in logs and in the history
    #[arg(short = 'T', long, value_name = "TAG")]
    tag: Option<String>,
    /// Time limit for each action of a device
    #[arg(short, long, value_name = "SECONDS", default_value_t = 120)]
    timeout: i32,
    /// Wait this long before fencing; -1 also skips the devices' delays
    #[arg(short = 'y', long, value_name = "SECONDS", default_value_t = 0)]
    delay: i32,
    /// Do nothing if the node was fenced within this time
    #[arg(long, value_name = "TIME", value_parser = duration, default_value = "0")]
    tolerance: Duration,
    /// With --last: the node is given by its id in corosync
    #[arg(short = 'n', long)]
    as_node_id: bool,
    /// Show less; with --history only the time, in seconds since 1970
    #[arg(short, long)]
    quiet: bool,
}

/// The commands. A command line may have only one, because a wrong guess could fence a node.
const ACTIONS: [&str; 17] = [
    "fence",
    "reboot",
    "unfence",
    "confirm",
    "history",
    "last",
    "list",
    "list_registered",
    "list_installed",
    "list_targets",
    "query",
    "metadata",
    "validate",
    "register",
    "deregister",
    "register_level",
    "deregister_level",
];

fn from_environment(name: &str) -> Result<(String, String), String> {
    let variable = core_agents::ocf_variable(name);
    Ok((name.to_owned(), sys_os::variable(&variable).ok_or(format!("{variable} is not set"))?))
}

impl Tool for Arguments {
    const NAME: &str = "stonith_admin";

    fn error_prefix(_: Release) -> &'static str {
        ""
    }

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        output.is_quiet = self.quiet;
        let fits_millis = u32::try_from(self.timeout).is_ok_and(|seconds| seconds <= u32::MAX / 1000);
        if !fits_millis && release.has(core_types::Change::FenceToolChecksTimeout) {
            return Err(
                output.refuse(exit::USAGE, format_args!("Integer value \"{}\" for -t out of range", self.timeout))
            );
        }

        match &self {
            Arguments { fence: Some(node), .. } => self.fence(node, &FenceAction::Off),
            Arguments { reboot: Some(node), .. } => self.fence(node, &FenceAction::Reboot),
            Arguments { unfence: Some(node), .. } => self.fence(node, &FenceAction::On),
            Arguments { confirm: Some(node), .. } => {
                let request = Request::fence(node.as_str().into(), &FenceAction::Off, Delay::OfDevices);
                fencing::call(&mut self.connect()?, request, Options::CONFIRMED, 0)
                    .map(drop)
                    .or_fail(format_args!("Couldn't confirm that {node} is off"))
            }
            Arguments { history: Some(node), .. } => self.show_history(node, output, release),
            Arguments { last: Some(node), .. } => self.show_last(node, output, release),
            Arguments { list: Some(_), .. } | Arguments { list_registered: true, .. } => {
                let devices = Names::registered(&mut self.connect()?, self.list.as_deref(), self.timeout);
                show_list(&devices.or_fail("Failed to list registered devices")?, output)
            }
            Arguments { list_installed: true, .. } => show_list(&Names::installed(), output),
            Arguments { list_targets: Some(device), .. } => {
                let targets = Names::targets(&mut self.connect()?, device, self.timeout);
                show_list(&targets.or_fail("Couldn't list targets")?, output)
            }
            Arguments { query: Some(device), .. } => {
                let mut fencer = self.connect()?;
                let checked = fencing::execute(&mut fencer, device, "monitor", self.timeout)
                    .or_else(|_| fencing::execute(&mut fencer, device, "list", self.timeout));
                checked.map(drop).map_err(|error| Failure::silent(error.code.exit()))
            }
            Arguments { metadata: true, .. } => {
                let metadata = agents::fence_metadata(self.agent()?, fencing::agent_timeout(self.timeout));
                metadata.map(|text| output.verbatim("metadata", &text)).or_fail("Can't get fence agent meta-data")
            }
            Arguments { validate: true, .. } => self.validate(self.agent()?, output),
            _ => {
                let (request, aim) = self.definition()?;
                fencing::call(&mut self.connect()?, request, Options::empty(), 0)
                    .map(drop)
                    .or_fail(format_args!("Can't {aim}"))
            }
        }
    }
}

fn show_list(list: &Names, output: &mut Output) -> Outcome {
    list.names.iter().for_each(|name| output.line(name));
    output.line(format_args!(
        "{} found",
        counted(list.names.len(), &format!("fence {}", list.label.unwrap_or("target")))
    ));
    output.xml(|markup| list.write(markup));
    Ok(())
}

impl Arguments {
    fn try_connect(&self) -> Result<Client, RequestError> {
        fencing::connect(
            &self.tag.as_ref().map_or_else(|| Self::NAME.to_owned(), |tag| format!("{}.{tag}", Self::NAME)),
            CONNECT_TIMEOUT,
        )
    }

    fn connect(&self) -> Outcome<Client> {
        self.try_connect().or_fail("Could not connect to fencer")
    }

    fn agent(&self) -> Outcome<&str> {
        self.agent.as_deref().ok_or_else(|| Failure::usage("Please specify an agent to query using -a,--agent [value]"))
    }

    fn parameters(&self) -> impl Iterator<Item = (String, String)> {
        self.option.iter().chain(&self.env_option).cloned()
    }

    /// Returns the request that adds or removes a device or a level, and its aim in words.
    fn definition(&self) -> Outcome<(Request, String)> {
        let index = self.index;
        let level = |target: &str| fencing::level(target, index, self.device.clone());
        Ok(match self {
            Arguments { register: Some(id), .. } => {
                let agent = self.agent()?;
                let namespace = sys_agents::fence_agent_exists(agent)
                    .then_some("stonith-ng")
                    .or_else(|| plugins::exists(agent).then_some("heartbeat"));
                let device = Device::new(id.clone(), agent.to_owned(), namespace, self.parameters());
                (Request::AddDevice(device), format!("register device {id} using agent {agent}"))
            }
            Arguments { deregister: Some(id), .. } => {
                (Request::RemoveDevice(id.clone()), format!("unregister device {id}"))
            }
            Arguments { register_level: Some(target), .. } => {
                (Request::AddLevel(level(target)), format!("register topology level {index} for {target}"))
            }
            Arguments { deregister_level: Some(target), .. } => {
                (Request::RemoveLevel(level(target)), format!("unregister topology level {index} for {target}"))
            }
            _ => return Err(Failure::no_command("--list-registered or --reboot")),
        })
    }

    fn fence(&self, node: &str, action: &FenceAction) -> Outcome {
        let deadline = Instant::now() + CONNECT_TIMEOUT;
        let fencer = loop {
            match self.try_connect() {
                Err(_) if Instant::now() < deadline => thread::sleep(RETRY_DELAY),
                fencer => break fencer,
            }
        };

        let order = Order {
            timeout_seconds: self.timeout,
            tolerance_seconds: self.tolerance.as_secs().try_into().unwrap_or(i32::MAX),
            delay_seconds: self.delay,
            ..Order::new(node, action.name())
        };
        let outcome = fencer.and_then(|fencer| fencing::fence(fencer, &order));
        let outcome = outcome.unwrap_or_else(|error| {
            core_agents::Outcome::with_reason(code::ERROR, ExecStatus::NotConnected, error.to_string())
        });
        if outcome.is_success() {
            return Ok(());
        }
        let (code, verb) = (Code::new(errno::of(&outcome)), if action.is_unfencing() { "unfence" } else { "fence" });
        let reason = outcome.reason.filter(|reason| *reason != code.to_string()).map(|reason| format!(" ({reason})"));
        Err(Failure::new(
            code.exit(),
            format_args!("{}: Couldn't {verb} {node}: {code}{}", Self::NAME, reason.unwrap_or_default()),
        ))
    }

    fn show_history(&self, node: &str, output: &mut Output, release: Release) -> Outcome {
        let (mut fencer, mut options) = (self.connect()?, Options::empty());
        if self.cleanup {
            output.remark(format_args!("cleaning up fencing-history for node {node}"));
            options |= Options::CLEANUP;
        }
        if self.broadcast {
            output.remark("gather fencing-history from all nodes");
            options |= Options::BROADCAST;
        }
        let history = fencing::history(&mut fencer, Some(node).filter(|node| *node != "*"), options, release)
            .or_fail("Couldn't get the history")?;
        if self.cleanup {
            return Ok(());
        }
        let is_full = output.verbosity > 0 && !self.quiet;
        let entries = fencing::select_entries(&history, is_full);
        for entry in &entries {
            output.answer(&entry.ended.0.to_string(), history.describe(entry, true, is_full));
        }
        output.xml(|markup| fencing::write_entries(&history, &entries, markup));
        output.line(format_args!("{} found", counted(if self.quiet { 0 } else { entries.len() }, "event")));
        Ok(())
    }

    fn show_last(&self, node: &str, output: &mut Output, release: Release) -> Outcome {
        let last = fencing::find_last(&mut self.connect()?, node, self.as_node_id, release);
        match last.or_fail("Couldn't get the history")? {
            None => output.line(format_args!("Node {node} has never been fenced")),
            Some(time) => {
                output.line(format_args!("Node {node} last fenced at: {}", sys_os::text_of_time(time)));
                output.xml(|markup| fencing::write_last(node, time, markup));
            }
        }
        Ok(())
    }

    fn validate(&self, agent: &str, output: &mut Output) -> Outcome {
        let validation = Validation::run(agent, self.parameters().collect(), self.timeout);
        let Validation { error, stdout, stderr, .. } = &validation;

        output.line(format_args!("Validation of {agent} {}", if error.is_some() { "failed" } else { "succeeded" }));
        [stdout, stderr].into_iter().filter(|text| !text.is_empty()).for_each(|text| output.line(text));
        output.xml(|markup| validation.write(None, error.map_or(0, |code| rc_to_legacy(code.standard())), markup));
        error.map_or(Ok(()), |code| Err(Failure::silent(code.exit())))
    }
}

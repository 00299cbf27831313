//! `stonith_admin`: fences nodes, and manages the fencer's devices, levels and history.

use crate::{
    agents::{self, METADATA_TIMEOUT},
    base::{Explain, Failure, Outcome, Output, Tool, duration, pair, write_list, write_streams},
    cluster::fencer::Fencer,
};
use clap::Args;
use core_agents::{ExecStatus, targets_in};
use core_messages::{
    exit,
    fencer::{Device, FenceResult, Level, Offers, Options, Request, State, Target, code, errno},
    results::{Code, rc_to_legacy},
};
use core_status::Markup;
use core_types::Release;
use core_values::{NodeName, Notation, counted};
use nix::errno::Errno;
use std::{
    thread,
    time::{Duration, Instant},
};
use sys_agents::plugins;
use sys_pacemaker_client::RequestError;

/// Time limit for a connection. A request to fence also waits that long for a fencer that starts.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(18);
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
        match &self {
            Arguments { fence: Some(node), .. } => self.fence(node, "off"),
            Arguments { reboot: Some(node), .. } => self.fence(node, "reboot"),
            Arguments { unfence: Some(node), .. } => self.fence(node, "on"),
            Arguments { confirm: Some(node), .. } => {
                let request =
                    Request::Fence { target: node.as_str().into(), action: "off".to_owned(), tolerance: 0, delay: 0 };
                self.connect()?
                    .call(request, Options::CONFIRMED, 0)
                    .map(drop)
                    .or_fail(format_args!("Couldn't confirm that {node} is off"))
            }
            Arguments { history: Some(node), .. } => self.show_history(node, output, release),
            Arguments { last: Some(node), .. } => self.show_last(node, output, release),
            Arguments { list: Some(_), .. } | Arguments { list_registered: true, .. } => {
                let reply = self.connect()?.call(
                    Request::Query { target: self.list.as_deref().map(NodeName::from) },
                    Options::empty(),
                    self.timeout,
                );
                let offers = Offers::of(&reply.or_fail("Failed to list registered devices")?);
                let ids: Vec<String> =
                    offers.into_iter().flat_map(|offers| offers.devices).map(|device| device.id).collect();
                show_list("registered fence devices", Some("device"), &ids, output)
            }
            Arguments { list_installed: true, .. } => {
                show_list("installed fence devices", Some("device"), &agents::fence_agents(), output)
            }
            Arguments { list_targets: Some(device), .. } => {
                let list = self.execute(&mut self.connect()?, device, "list").or_fail("Couldn't list targets")?;
                show_list(
                    "fence targets",
                    None,
                    &targets_in(&list).into_iter().map(String::from).collect::<Vec<_>>(),
                    output,
                )
            }
            Arguments { query: Some(device), .. } => {
                let mut fencer = self.connect()?;
                let checked =
                    self.execute(&mut fencer, device, "monitor").or_else(|_| self.execute(&mut fencer, device, "list"));
                checked.map(drop).map_err(|error| Failure::silent(error.code.exit()))
            }
            Arguments { metadata: true, .. } => {
                let metadata = agents::fence_metadata(self.agent()?, self.agent_timeout());
                metadata.map(|text| output.verbatim("metadata", &text)).or_fail("Can't get fence agent meta-data")
            }
            Arguments { validate: true, .. } => self.validate(self.agent()?, output),
            _ => {
                let (request, aim) = self.definition()?;
                self.connect()?.call(request, Options::empty(), 0).map(drop).or_fail(format_args!("Can't {aim}"))
            }
        }
    }
}

fn show_list(title: &str, label: Option<&str>, names: &[String], output: &mut Output) -> Outcome {
    write_list(title, label, names, output);
    output.line(format_args!("{} found", counted(names.len(), &format!("fence {}", label.unwrap_or("target")))));
    Ok(())
}

impl Arguments {
    fn try_connect(&self) -> Result<Fencer, RequestError> {
        Fencer::connect(
            &self.tag.as_ref().map_or_else(|| Self::NAME.to_owned(), |tag| format!("{}.{tag}", Self::NAME)),
            CONNECT_TIMEOUT,
        )
    }

    fn connect(&self) -> Outcome<Fencer> {
        self.try_connect().or_fail("Could not connect to fencer")
    }

    fn agent(&self) -> Outcome<&str> {
        self.agent.as_deref().ok_or_else(|| Failure::usage("Please specify an agent to query using -a,--agent [value]"))
    }

    fn agent_timeout(&self) -> Duration {
        u64::try_from(self.timeout).ok().filter(|seconds| *seconds > 0).map_or(METADATA_TIMEOUT, Duration::from_secs)
    }

    fn parameters(&self) -> impl Iterator<Item = (String, String)> {
        self.option.iter().chain(&self.env_option).cloned()
    }

    /// Returns the request that adds or removes a device or a level, and its aim in words.
    fn definition(&self) -> Outcome<(Request, String)> {
        let index = self.index;
        let level = |target: &str| {
            let target = match (target.split_once('='), target.strip_prefix('@')) {
                (Some((name, value)), _) => Target::Attribute { name: name.to_owned(), value: value.to_owned() },
                (None, Some(pattern)) => Target::Pattern(pattern.to_owned()),
                (None, None) => Target::Name(target.to_owned()),
            };
            Level { target, index, devices: self.device.clone() }
        };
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

    /// Has the fencer run an action of a device, and returns the agent's output.
    fn execute(&self, fencer: &mut Fencer, device: &str, action: &str) -> Result<String, RequestError> {
        let request = Request::Execute { device: device.to_owned(), action: action.to_owned(), target: None };
        let reply = fencer.call(request, Options::empty(), self.timeout)?;
        Ok(FenceResult::of(&reply, reply.root()).output.unwrap_or_default())
    }

    fn fence(&self, node: &str, action: &str) -> Outcome {
        let deadline = Instant::now() + CONNECT_TIMEOUT;
        let fencer = loop {
            match self.try_connect() {
                Err(_) if Instant::now() < deadline => thread::sleep(RETRY_DELAY),
                fencer => break fencer,
            }
        };
        let times = [self.timeout, self.tolerance.as_secs().try_into().unwrap_or(i32::MAX), self.delay];
        let outcome = fencer.and_then(|mut fencer| fencer.fence(node, action, times));
        let outcome = outcome.unwrap_or_else(|error| {
            core_agents::Outcome::with_reason(code::ERROR, ExecStatus::NotConnected, error.to_string())
        });
        if outcome.is_success() {
            return Ok(());
        }
        let (code, verb) = (Code::new(errno::of(&outcome)), if action == "on" { "unfence" } else { "fence" });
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
        let history = fencer
            .history(Some(node).filter(|node| *node != "*"), options, release)
            .or_fail("Couldn't get the history")?;
        if self.cleanup {
            return Ok(());
        }
        let is_full = output.verbosity > 0 && !self.quiet;
        let entries = history.entries().iter().filter(|entry| is_full || entry.state == State::Done);
        let entries: Vec<_> = entries.take(if is_full { usize::MAX } else { 1 }).collect();
        output.xml(|markup| {
            _ = markup.begin("list").attribute("name", "fencing history").attribute("count", entries.len());
        });
        for entry in &entries {
            output.answer(&entry.ended.0.to_string(), history.describe(entry, true, is_full));
            output.xml(|markup| history.write(entry, markup));
        }
        output.xml(Markup::end);
        output.line(format_args!("{} found", counted(if self.quiet { 0 } else { entries.len() }, "event")));
        Ok(())
    }

    fn show_last(&self, node: &str, output: &mut Output, release: Release) -> Outcome {
        let options = if self.as_node_id { Options::NODE_ID } else { Options::empty() };
        let history = self.connect()?.history(Some(node), options, release).or_fail("Couldn't get the history")?;
        match history.entries().iter().find(|entry| entry.state == State::Done).map(|entry| entry.ended.0) {
            None => output.line(format_args!("Node {node} has never been fenced")),
            Some(time) => {
                output.line(format_args!("Node {node} last fenced at: {}", sys_os::text_of_time(time)));
                let when = sys_cib::local(time).text(Notation::Calendar);
                output
                    .xml(|markup| markup.begin("last-fenced").attribute("target", node).attribute("when", when).end());
            }
        }
        Ok(())
    }

    fn validate(&self, agent: &str, output: &mut Output) -> Outcome {
        let (error, stdout, stderr) = if sys_agents::fence_agent_exists(agent) {
            let report = agents::validate_device(agent, self.parameters().collect(), self.agent_timeout());
            (report.fence_error(), report.stdout, report.stderr)
        } else if plugins::exists(agent) {
            (Some(Code::new(Errno::EOPNOTSUPP as i32)), String::new(), String::new())
        } else {
            (Some(Code::new(Errno::ENOENT as i32)), String::new(), format!("Agent {agent} not found"))
        };
        output.line(format_args!("Validation of {agent} {}", if error.is_some() { "failed" } else { "succeeded" }));
        output.xml(|markup| _ = markup.begin("validate").attribute("agent", agent).attribute("valid", error.is_none()));
        write_streams(error.map_or(exit::OK.into(), |code| rc_to_legacy(code.standard())), [&stdout, &stderr], output);
        output.xml(Markup::end);
        error.map_or(Ok(()), |code| Err(Failure::silent(code.exit())))
    }
}

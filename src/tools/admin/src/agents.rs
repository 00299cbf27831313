//! This host's agents, which the tools list and run without the cluster.

use core_agents::{
    Agent, AgentDescription, Backend, Class, Ended, FenceCall, HOST_ARGUMENT, Invocation, Outcome, StartError,
    complete_fence_metadata, is_pacemaker_parameter, unit_agents, unit_exists, unit_file, unit_metadata,
};
use core_messages::{
    fencer::errno,
    results::{Code, ERR_GENERIC},
};
use core_status::Markup;
use core_types::{
    Change,
    paths::FENCE_AGENTS,
    text::{from_vec, to_bytes, to_path},
};
use core_xml::{Document, Escapes, Form, Limits};
use nix::errno::Errno;
use pacemaker_client::RequestError;
use pacemaker_client::nearest_release;
use std::{
    collections::BTreeMap,
    ffi::{OsStr, OsString},
    os::unix::ffi::OsStrExt,
    path::Path,
    time::Duration,
};
use sys_agents::{Catalogue, plugins};
use sys_process::{Child, Exit, Input, OUTPUT_MAX, Program, SpawnError, Spawner, Stream};

/// Time limit for metadata, and for an answer of systemd.
pub const METADATA_TIMEOUT: Duration = Duration::from_secs(30);
/// The target for fence agents that require one. Validation does not depend on it.
const ANY_TARGET: &str = "node1";

/// This host's resource agents.
pub const AGENTS: Catalogue =
    Catalogue { units, has_unit: |name| unit_property(name, "LoadState").is_some_and(|state| unit_exists(&state)) };

/// How an agent has ended.
pub struct Report {
    /// The result.
    pub outcome: Outcome,
    /// Its standard output.
    pub stdout: String,
    /// Its standard error.
    pub stderr: String,
}

impl From<Outcome> for Report {
    fn from(outcome: Outcome) -> Report {
        Report { outcome, stdout: String::new(), stderr: String::new() }
    }
}

impl Report {
    /// Returns the reason why a fence agent has failed.
    pub fn fence_error(&self) -> Option<Code> {
        let errno = errno::of_agent(&self.outcome, Some(&*self.stderr).filter(|text| !text.is_empty()));
        Some(errno.unwrap_or(ERR_GENERIC)).filter(|errno| *errno != 0).map(Code::new)
    }
}

/// Returns how a program is called that gets no variables of its own.
pub fn program(path: &str, arguments: &[&str]) -> Invocation {
    let arguments = arguments.iter().copied().map(str::to_owned).collect();
    Invocation { path: path.to_owned(), arguments, environment: Vec::new(), privileged: true }
}

/// Starts a program, with the secrets that its variables refer to.
pub fn start(invocation: &Invocation, input: Input<'_>) -> Result<Child, StartError> {
    let secrets = invocation
        .with_secrets(|resource, name| sys_agents::secret(resource, name, nearest_release()).ok())
        .ok_or(StartError::NoSecrets)?;
    let environment: Vec<_> = secrets
        .variables
        .iter()
        .map(|(name, value)| (OsStr::from_bytes(name), Some(OsStr::from_bytes(value))))
        .collect();
    let arguments: Vec<&OsStr> = invocation.arguments.iter().map(OsStr::new).collect();
    let program = Program {
        path: &to_path(&invocation.path),
        arguments: &arguments,
        environment: &environment,
        user: None,
        input,
    };
    Spawner::for_library(OUTPUT_MAX).spawn(program).map_err(|error| match error {
        SpawnError::NotRun(errno) => StartError::NotRun(errno as i32, errno.desc().to_owned()),
        SpawnError::StatFailed(errno) | SpawnError::NoProcess(errno) => {
            StartError::NoProcess(errno as i32, errno.desc().to_owned())
        }
    })
}

/// Runs an agent's action to its end, and kills it after a time.
pub fn run(class: Class, action: &str, invocation: &Invocation, input: Input<'_>, timeout: Duration) -> Report {
    let mut child = match start(invocation, input) {
        Ok(child) => child,
        Err(error) => {
            let (outcome, stderr, _) = error.outcome(class, action, &invocation.path, action, "");
            return Report { stderr, ..outcome.into() };
        }
    };
    let exit = child.wait(Some(timeout)).ok().flatten();
    let [stdout, stderr] = [Stream::Out, Stream::Err].map(|stream| child.output(stream));
    let timeout = timeout.as_millis().try_into().unwrap_or(i32::MAX);
    let ended = Ended {
        class,
        agent: class.agent_label(),
        action,
        key: action,
        pid: child.pid(),
        timeout,
        timed_out: exit.is_none(),
        cancelled: false,
    };
    let (outcome, ..) = match exit {
        Some(Exit::Code(code)) => ended.outcome(Some(code), None, &stderr),
        Some(Exit::Signal(signal)) => ended.outcome(None, Some((signal, &Exit::describe_signal(signal))), &stderr),
        None => {
            child.kill_and_reap();
            ended.outcome(None, None, &stderr)
        }
    };
    Report { outcome, stdout, stderr }
}

/// Returns what `systemctl` prints, if systemd runs. A link with libdbus would slow down the start of every tool.
fn systemctl(arguments: &[&str]) -> Option<String> {
    let call = || run(Class::Program, "", &program("/bin/systemctl", arguments), Input::Nothing, METADATA_TIMEOUT);
    Path::new("/run/systemd/system")
        .exists()
        .then(call)
        .filter(|report| report.outcome.is_success())
        .map(|report| report.stdout)
}

fn units() -> Vec<String> {
    let list = systemctl(&["list-unit-files", "--no-legend", "--full"]).unwrap_or_default();
    unit_agents(&list.lines().filter_map(|line| line.split(' ').next()).map(str::to_owned).collect::<Vec<_>>())
}

fn unit_property(name: &str, property: &str) -> Option<String> {
    systemctl(&["show", "--value", "--property", property, "--", &unit_file(name, true)])
        .map(|value| value.trim_end().to_owned())
}

/// Converts names of files to texts.
pub fn texts(names: Vec<OsString>) -> Vec<String> {
    names.into_iter().map(|name| from_vec(name.into_encoded_bytes())).collect()
}

/// Returns the Linux-HA plugins, and then the other fence agents.
pub fn fence_agents() -> Vec<String> {
    plugins::names()
        .into_iter()
        .map(|name| from_vec(name.into_bytes()))
        .chain(texts(sys_agents::fence_agents()))
        .collect()
}

fn run_fence_agent(agent: &str, action: &str, parameters: &[(String, String)], timeout: Duration) -> Report {
    let lines: String = parameters.iter().flat_map(|(name, value)| [name, "=", value, "\n"]).collect();
    run(
        Class::Stonith,
        action,
        &program(&format!("{FENCE_AGENTS}/{agent}"), &[]),
        Input::Text(&to_bytes(&lines)),
        timeout,
    )
}

/// Returns a fence agent's metadata, with what a resource needs.
pub fn fence_metadata(agent: &str, timeout: Duration) -> Result<String, RequestError> {
    if !sys_agents::fence_agent_exists(agent) {
        return Ok(plugins::metadata(agent, None, nearest_release()).ok_or(Errno::ENODEV)?);
    }
    let report = run_fence_agent(agent, "metadata", &[("action".to_owned(), "metadata".to_owned())], timeout);
    report.fence_error().map_or(Ok(()), Err)?;
    let mut metadata = Document::parse(&report.stdout, Limits::default())
        .map_err(|error| RequestError::because(Errno::ENODATA, error))?;
    complete_fence_metadata(&mut metadata);
    if nearest_release().has(Change::MetadataTextsHaveLines) {
        return Ok(metadata.text_with(metadata.root(), Form::WithText, Escapes::Standard));
    }

    let mut markup = Markup::new();
    markup.copy(&metadata, metadata.root());
    Ok(markup.into_text())
}

/// Has a fence agent that is a program check a device's parameters.
pub fn validate_device(agent: &str, mut device: BTreeMap<String, String>, timeout: Duration) -> Report {
    device.retain(|name, _| name == HOST_ARGUMENT || !is_pacemaker_parameter(name));
    let description = fence_metadata(agent, timeout).ok().and_then(|text| AgentDescription::parse(&text).ok());
    let host_argument = description.map_or("port", |description| description.host_argument());
    let call = FenceCall { agent, action: "validate-all", target: Some(ANY_TARGET), node_id: None, host_argument };
    run_fence_agent(agent, call.action, &call.parameters(&device, &BTreeMap::new(), &BTreeMap::new()), timeout)
}

/// Returns the class of an agent. That of a `service` depends on what is installed.
pub fn class_of(standard: &str, kind: &str) -> Class {
    match Class::of(standard) {
        Class::Service => AGENTS.service_class(kind).unwrap_or(Class::Lsb),
        class => class,
    }
}

/// Returns the metadata of an agent of any class.
pub fn metadata(standard: &str, provider: Option<&str>, kind: &str) -> Option<String> {
    match class_of(standard, kind) {
        Class::Stonith => fence_metadata(kind, METADATA_TIMEOUT).ok(),
        Class::Lsb => sys_agents::script_metadata(kind, nearest_release()).ok(),
        Class::Nagios => sys_agents::nagios_metadata(OsStr::new(kind)).ok().map(from_vec),
        Class::Systemd => {
            unit_property(kind, "Description").map(|description| unit_metadata(kind, &description, nearest_release()))
        }
        _ => {
            let agent = Agent { resource: kind, class: Some(standard), provider, kind: Some(kind) };
            let Ok(Backend::Process(class, invocation)) = agent.select_backend("meta-data", false, &BTreeMap::new())
            else {
                return None;
            };
            Some(run(class, "meta-data", &invocation, Input::Nothing, METADATA_TIMEOUT).stdout)
                .filter(|text| !text.is_empty())
        }
    }
}

//! Reads agents' meta-data.

use core_agents::{Agent as Name, Backend, Class};
use core_controller::Agent;
use core_types::paths;
use std::{collections::BTreeMap, ffi::OsStr, path::Path, sync::Mutex, time::Duration};
use sys_process::{Exit, Input, Program, Spawner, Stream};

/// Timeout of an agent's `meta-data` action.
const TIMEOUT: Duration = Duration::from_secs(30);
const ACTION: &str = "meta-data";

/// Lets one thread at a time read a Linux-HA plugin, because their library is not thread-safe.
static PLUGINS: Mutex<()> = Mutex::new(());

/// Returns an agent's meta-data; `None` if it has none. Blocks until the agent has ended.
pub(crate) fn metadata(spawner: &Spawner, agent: &Agent) -> Option<String> {
    match Class::of(&agent.class) {
        Class::Nagios => String::from_utf8(sys_agents::nagios_metadata(OsStr::new(&agent.kind)).ok()?).ok(),
        Class::Stonith if !sys_agents::fence_agent_exists(&agent.kind) => {
            let _turn = PLUGINS.lock();
            sys_agents::plugins::metadata(&agent.kind, None, sys_pacemaker_daemon::release())
        }
        Class::Stonith => {
            let path = Path::new(paths::FENCE_AGENTS).join(&agent.kind);
            capture_output(spawner, &path, &[], &[], Input::Text(b"action=metadata\n"))
        }
        _ => {
            let provider = agent.provider.as_deref();
            let name = Name { resource: &agent.kind, class: Some(&agent.class), provider, kind: Some(&agent.kind) };
            let Ok(Backend::Process(_, invocation)) = name.select_backend(ACTION, false, &BTreeMap::new()) else {
                return None;
            };
            let arguments: Vec<&OsStr> = invocation.arguments.iter().map(OsStr::new).collect();
            let environment: Vec<_> = invocation.environment.iter().collect();
            let environment: Vec<(&OsStr, Option<&OsStr>)> =
                environment.iter().map(|(name, value)| (OsStr::new(name), Some(OsStr::new(value)))).collect();
            capture_output(spawner, Path::new(&invocation.path), &arguments, &environment, Input::Nothing)
        }
    }
}

/// Runs an agent and returns its standard output. Returns `None` unless it exits with 0. Kills it after [`TIMEOUT`].
fn capture_output(
    spawner: &Spawner,
    path: &Path,
    arguments: &[&OsStr],
    environment: &[(&OsStr, Option<&OsStr>)],
    input: Input<'_>,
) -> Option<String> {
    let mut child = spawner.spawn(Program { path, arguments, environment, user: None, input }).ok()?;
    match child.wait(Some(TIMEOUT)) {
        Ok(Some(Exit::Code(0))) => Some(child.output(Stream::Out)),
        Ok(Some(_)) => None,
        Ok(None) | Err(_) => {
            child.kill_and_reap();
            None
        }
    }
}

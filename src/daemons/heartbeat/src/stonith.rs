//! Uses the fence device through cluster-glue's `stonith`. Its parameters are in a file, where other users cannot see them.

use crate::disk::{self, Disk};
use crate::failure::Failure;
use core_heartbeat_engine::config::{Config, Problem, StonithParameters};
use core_heartbeat_engine::resources::DeviceCommand;
use core_heartbeat_messages::NodeName;
use core_types::Level;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use std::{
    fs, io,
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};
use tokio::process::{Child, Command};
use tokio::time::{Instant, timeout_at};

/// Time limit for one use of the device.
const TIMEOUT: Duration = Duration::from_secs(600);

/// Fails if the device of `node` lacks its plugin or its values. Each takeover would wait for it in vain.
pub(crate) fn check(config: &Config, node: &NodeName) -> Result<(), Problem> {
    let Some(device) = config.stonith_of(node) else { return Ok(()) };
    let read = |file: &Path| fs::read(file).map_err(|error| format!("cannot read {}: {error}", file.display()));
    let values = sys_heartbeat::plugin_parameters(&device.plugin).and_then(|names| device.values(&names, read));
    values.map(drop).map_err(|reason| config.problem_in(device.line, reason))
}

/// A process of `stonith`. Dropping it kills it, with the plugin that it runs.
struct Call {
    child: Child,
    deadline: Instant,
}

impl Drop for Call {
    fn drop(&mut self) {
        if let Some(pid) = self.child.id() {
            let _ignored = killpg(Pid::from_raw(pid.cast_signed()), Signal::SIGKILL); // it may just have ended
        }
    }
}

/// This node's fence device.
pub(crate) struct Stonith {
    plugin: String,
    /// `None` for a plugin without parameters: `stonith` refuses an empty file.
    parameters: Option<PathBuf>,
    peer: Option<NodeName>,
    call: Option<io::Result<Call>>,
}

impl Stonith {
    /// Returns the device of `node`, if it has one.
    pub(crate) fn of(config: &Config, node: &NodeName) -> Result<Option<Stonith>, Failure> {
        let Some(device) = config.stonith_of(node) else { return Ok(None) };
        let parameters = match &device.parameters {
            StonithParameters::File(path) => Some(path.clone()),
            StonithParameters::Inline(values) if values.is_empty() => None,
            StonithParameters::Inline(values) => {
                Some(disk::write_private("stonith", &core_types::text::to_bytes(&format!("{values}\n")))?)
            }
        };
        let peer = config.peer_of(node).cloned();
        Ok(Some(Stonith { plugin: device.plugin.clone(), parameters, peer, call: None }))
    }

    /// Starts a command instead of the running one.
    pub(crate) fn start(&mut self, command: DeviceCommand, environment: Vec<(String, String)>) {
        self.call = None;
        let mut stonith = Command::new(sys_heartbeat::STONITH);
        stonith.args(["-t", &self.plugin]).envs(environment);
        if let Some(file) = &self.parameters {
            stonith.arg("-F").arg(file);
        }
        match command {
            DeviceCommand::Check => stonith.arg("-S"),
            DeviceCommand::Reset => stonith.args(["-T", "reset"]).args(self.peer.as_ref().map(NodeName::as_str)),
        };
        let child = stonith.stdin(Stdio::null()).stdout(Stdio::null()).process_group(0).spawn();
        self.call = Some(child.map(|child| Call { child, deadline: Instant::now() + TIMEOUT }));
    }

    /// Waits for the running command, and returns whether it has succeeded. `None` if there is none.
    pub(crate) async fn finish(&mut self, disk: &Disk) -> Option<bool> {
        let failure = match self.call.as_mut()? {
            Ok(call) => match timeout_at(call.deadline, call.child.wait()).await {
                Ok(Ok(status)) => (!status.success()).then(|| status.to_string()),
                Ok(Err(error)) => Some(error.to_string()),
                Err(_) => Some(format!("no result after {} s", TIMEOUT.as_secs())),
            },
            Err(error) => Some(error.to_string()),
        };
        self.call = None;
        if let Some(reason) = &failure {
            disk.log(
                Level::Error,
                format!("stonith -t {}: {reason}; check the device and its line in ha.cf", self.plugin),
            );
        }
        Some(failure.is_none())
    }
}

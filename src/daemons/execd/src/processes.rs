//! Starts agents with their user, environment and secrets.

use core_agents::{Invocation, StartError, stop_without_secrets_text};
use core_executor::OperationId;
use core_secrets::Secrets;
use core_types::{Level, text::to_bytes};
use nix::errno::Errno;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::rc::Rc;
use sys_pacemaker_daemon::{Logger, Processes, USER};
use sys_process::{Input, Program};

/// Starts an agent with its secrets, and returns its process id. If the daemon is root, an unprivileged agent runs as
/// the cluster's user.
pub(crate) fn start(
    processes: &Rc<Processes<OperationId>>,
    logger: &Logger,
    id: OperationId,
    invocation: &Invocation,
) -> Result<u32, StartError> {
    let user = match invocation.privileged || sys_os::effective_user() != 0 {
        true => None,
        false => match sys_os::user_ids(USER) {
            Ok(Some(user)) => Some(user),
            _ => return Err(StartError::NoProcess(Errno::EINVAL as i32, format!("no user {USER}"))),
        },
    };
    let arguments: Vec<_> = invocation.arguments.iter().map(|argument| to_bytes(argument)).collect();
    let arguments: Vec<&OsStr> = arguments.iter().map(|argument| OsStr::from_bytes(argument)).collect();
    let with_secrets = invocation.with_secrets(|resource, name| {
        sys_agents::secret(resource, name, sys_pacemaker_daemon::nearest_release()).ok()
    });
    let with_secrets = with_secrets.ok_or(StartError::NoSecrets)?;
    if let Some(resource) = with_secrets.incomplete {
        logger.log(Level::Info, "action_launch_child", &stop_without_secrets_text(resource));
    }
    let variables = with_secrets.variables.iter();
    let environment = variables.map(|(name, value)| (OsStr::from_bytes(name), Some(OsStr::from_bytes(value))));
    let (path, environment) = (Path::new(&invocation.path), environment.collect::<Vec<_>>());
    let program = Program { path, arguments: &arguments, environment: &environment, user, input: Input::Nothing };
    processes.start(id, program, Secrets::of_invocation(invocation, &with_secrets))
}

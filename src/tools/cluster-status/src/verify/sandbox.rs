//! Runs a program in a sandbox. That needs a process with one thread, so this program executes itself again.

use core_diagnosis::verify::{NoReply, Reply};
use std::{
    env,
    ffi::OsString,
    path::Path,
    process::{Command, ExitCode},
};
use sys_namespaces::sandbox::Error;

/// This program, also after an upgrade has replaced its file.
pub(super) const PROGRAM: &str = "/proc/self/exe";
/// The first argument. The mount points, `--` and the command follow.
const OPTION: &str = "--internal-sandbox";

/// What the sandbox adds to the standard error of its program.
const UNAVAILABLE: &str = "cluster-status: cannot set up a sandbox: ";
const NOT_EXECUTED: &str = "cluster-status: cannot execute in the sandbox: ";
const REFUSED: &str = "cluster-status: the sandbox has refused a connection\n";

/// Returns the arguments of [`PROGRAM`] that come before those of the confined program.
pub(super) fn arguments(visible: &[String], program: &Path) -> Vec<OsString> {
    let words = [OPTION].into_iter().chain(visible.iter().map(String::as_str)).chain(["--"]);
    words.map(OsString::from).chain([program.into()]).collect()
}

/// Runs the confined program if this process was started for that.
pub(crate) fn run_if_requested() -> Option<ExitCode> {
    let mut arguments = env::args_os().skip(1);
    arguments.next().filter(|first| first == OPTION)?;
    let visible: Vec<OsString> = arguments.by_ref().take_while(|word| word != "--").collect();
    let visible: Vec<&Path> = visible.iter().map(Path::new).collect();

    let mut command = Command::new(arguments.next()?);
    let (mark, error) =
        match sys_namespaces::sandbox::run(command.args(arguments), &visible, || sys_os::print_error(REFUSED)) {
            Ok(code) => return Some(u8::try_from(code).unwrap_or(u8::MAX).into()),
            Err(Error::Unavailable(error)) => (UNAVAILABLE, error),
            Err(Error::NotExecuted(error)) => (NOT_EXECUTED, error),
        };
    sys_os::print_error(format_args!("{mark}{error}\n"));
    Some(ExitCode::FAILURE)
}

/// Returns the result of a program from its output and exit status, which is `None` after a timeout.
pub(super) fn read_reply(code: Option<i32>, stdout: String, stderr: &str) -> Result<Reply, NoReply> {
    let was_refused = stderr.contains(REFUSED);
    match code {
        _ if stderr.starts_with(UNAVAILABLE) => {
            sys_os::print_error(stderr);
            Err(NoReply::NoSandbox)
        }
        _ if stderr.starts_with(NOT_EXECUTED) => Err(NoReply::NotExecutable),
        None if was_refused => Err(NoReply::Refused),
        None => Err(NoReply::Timeout),
        Some(code) => Ok(Reply { code, stdout, stderr: stderr.replace(REFUSED, ""), was_refused }),
    }
}

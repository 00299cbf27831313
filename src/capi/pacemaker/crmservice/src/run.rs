//! Runs the processes of actions: starts them, reads their output, enforces timeouts and records results.
//!
//! Counterpart: `lib/services/services_linux.c` (2.1.5), and the code of libcrmcommon's main loop that watches children.

use crate::types::{Job, LEAVE_GROUP, Op, Process, Progress};
use crate::{results, units};
use capi_ffi::pacemaker::{Priority, Source, log};
use core_agents::{
    Class, Ended, ExecStatus, NO_SECRETS, NOT_RUN, Outcome, SECRET, missing_secrets_text, output_lines, reason_in,
    runs_without_secrets, stop_without_secrets_text,
};
use core_types::{
    Level,
    text::{from_bytes, from_vec, to_bytes},
};
use nix::errno::Errno;
use std::cell::RefCell;
use std::ffi::{CStr, CString, OsStr, OsString};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;
use sys_process::{Child, Exit, Input, Program, SpawnError, Spawner, Stream};

/// Maximum number of bytes kept of each output stream; the last ones are kept.
const OUTPUT_MAX: usize = 16 << 20;
/// Time that a killed process may take to exit. After it, a warning is logged, or [`cancel`] stops waiting.
const KILL_TIMEOUT: Duration = Duration::from_secs(5);
const EXECUTE: &CStr = c"services__execute_file";
const LAUNCH: &CStr = c"action_launch_child";
const COMPLETE: &CStr = c"async_action_complete";

/// The reason why an action has no process.
enum NotStarted {
    /// No process was created.
    Refused(Outcome),
    /// The child process could not execute the program. Contains the result and the text for standard error.
    ExecFailed(Outcome, String),
}

/// Starts an action's program. For a synchronous action, waits for the end. Returns [`Progress::Ended`] if the result
/// is set already; otherwise the main loop completes the action.
pub(crate) fn start(op: &Op) -> Progress {
    let spawned = spawn(op);
    if op.synchronous.get() != 0 {
        match spawned {
            Ok(mut child) => {
                notify_forked(op, Some(&child));
                wait_for_result(op, &mut child);
            }
            Err(not_started) => record_failure(op, not_started),
        }
        return Progress::Ended;
    }
    match spawned {
        Ok(child) => {
            notify_forked(op, Some(&child));
            watch_process(op, child);
        }
        Err(not_started @ NotStarted::Refused(_)) => {
            record_failure(op, not_started);
            return Progress::Ended;
        }
        Err(not_started @ NotStarted::ExecFailed(..)) => {
            notify_forked(op, None);
            let notification = op.after(0, move |op| {
                op.private().job.take();
                record_failure(op, not_started);
                op.end();
            });
            op.private().job.replace(Some(Job::NotRun { _notification: notification }));
        }
    }
    Progress::Running
}

/// Records the process id, or 0 without a child, and calls the caller's fork callback.
fn notify_forked(op: &Op, child: Option<&Child>) {
    op.pid.set(child.map_or(0, |child| child.pid().cast_signed()));
    op.call(op.private().fork_callback.get());
}

/// Sets the result of an action that could not start. If exec failed, also appends the message to its standard error.
fn record_failure(op: &Op, not_started: NotStarted) {
    let (NotStarted::Refused(outcome) | NotStarted::ExecFailed(outcome, _)) = &not_started;
    results::set(op, outcome);
    if let NotStarted::ExecFailed(_, printed) = &not_started {
        op.stderr_data.add_output(printed.as_bytes());
    }
}

/// Starts the action's program with its arguments, environment and input. Switches to the action's user only if this
/// process runs as root.
fn spawn(op: &Op) -> Result<Child, NotStarted> {
    let private = op.private();
    let exec = private.exec.borrow();
    let Some(exec) = exec.as_ref() else {
        return Err(NotStarted::Refused(results::exec_error_outcome(op, libc::EFAULT)));
    };
    let arguments = private.arguments.borrow();
    let arguments: Vec<&OsStr> = arguments.iter().map(|argument| OsStr::from_bytes(argument.as_bytes())).collect();
    let environment = environment(op)?;
    let environment: Vec<_> = environment.iter().map(|(name, value)| (name.as_os_str(), value.as_deref())).collect();
    let text = if op.class().reads_input() { Some(fence_agent_input(op)) } else { None };
    let program = Program {
        path: Path::new(OsStr::from_bytes(exec.as_bytes())),
        arguments: &arguments,
        environment: &environment,
        user: private.user.get().filter(|(user, _)| *user != 0 && sys_os::effective_user() == 0),
        input: text.as_deref().map_or(Input::Inherit, Input::Text),
    };
    Spawner::for_library(OUTPUT_MAX).spawn(program).map_err(|error| {
        let path = exec.to_string_lossy();
        let (what, errno) = match error {
            SpawnError::StatFailed(errno) => ("stat", errno),
            SpawnError::NoProcess(errno) => ("fork", errno),
            SpawnError::NotRun(errno) => {
                log!(Error, LAUNCH, "Unable to execute {}: {}", op.name(), errno.desc());
                let code = results::exec_error_outcome(op, errno as i32).code;
                let (outcome, printed) = op.class().exec_failure(code, NOT_RUN);
                return NotStarted::ExecFailed(outcome, printed);
            }
        };
        let (reason, number) = (capi_ffi::pacemaker::results::describe(errno as i32), errno as i32);
        log!(Info, EXECUTE, "Cannot execute '{path}': {reason} | {what} rc={number}");
        NotStarted::Refused(results::exec_error_outcome(op, number))
    })
}

/// Environment variables. `None` removes the variable.
type Variables = Vec<(OsString, Option<OsString>)>;

/// Returns the action's parameters, with placeholders replaced by the secrets. Fails if a secret is missing, except for a stop.
fn parameters_with_secrets(op: &Op) -> Result<Vec<(CString, Option<CString>)>, NotStarted> {
    let mut parameters = op.parameters();
    let resource = op.rsc.text().unwrap_or_default();
    let mut missing = false;
    for (name, value) in parameters
        .iter_mut()
        .filter(|(_, value)| value.as_ref().is_some_and(|value| value.as_bytes() == SECRET.as_bytes()))
    {
        let name = name.to_string_lossy();
        match sys_agents::secret(&resource, &name, pacemaker_client::nearest_release()) {
            Ok(secret) => *value = CString::new(secret).ok(),
            Err(error) => {
                log!(Error, c"pcmk__substitute_secrets", "secret for rsc {resource} parameter {name}: {error:?}");
                missing = true;
            }
        }
    }
    let action = op.action.text().unwrap_or_default();
    if missing && !runs_without_secrets(&action) {
        log!(Error, LAUNCH, "{}", missing_secrets_text(&resource));
        let (outcome, printed) = op.class().exec_failure(op.class().invalid_parameter(&action), NO_SECRETS);
        return Err(NotStarted::ExecFailed(outcome, printed));
    }
    if missing {
        log!(Info, LAUNCH, "{}", stop_without_secrets_text(&resource));
    }
    Ok(parameters)
}

/// Returns the environment variables of the program that differ from this process's.
fn environment(op: &Op) -> Result<Variables, NotStarted> {
    let is_ocf = op.class() == Class::Ocf;
    let agent = op.agent.text();
    if agent.is_some() && !is_ocf {
        return Ok(Vec::new());
    }
    let given = parameters_with_secrets(op)?
        .into_iter()
        .filter(|(name, _)| !name.is_empty() && !name.as_bytes().contains(&b'='));
    let mut variables: Variables = given
        .map(|(name, value)| {
            let name = match &agent {
                Some(_) => {
                    OsString::from_vec(to_bytes(&core_agents::ocf_variable(&from_bytes(name.as_bytes()))).into_owned())
                }
                None => OsString::from_vec(name.into_bytes()),
            };
            (name, value.map(|value| OsString::from_vec(value.into_bytes())))
        })
        .collect();
    if let Some(agent) = agent {
        let (resource, provider) = (op.rsc.text().unwrap_or_default(), op.provider.text().unwrap_or_default());
        let fixed = core_agents::ocf_variables(&resource, &provider, &agent);
        variables.extend(fixed.map(|(name, value)| (name.into(), Some(value.into()))));
    }
    Ok(variables)
}

/// Returns a fence agent's input: its parameters, one per line. Leaves out those in which a newline would begin another parameter.
fn fence_agent_input(op: &Op) -> Vec<u8> {
    let mut text = Vec::new();
    for (name, value) in op.parameters() {
        let line = [name.as_bytes(), b"=", value.as_ref().map_or(b"", |value| value.as_bytes())].concat();
        if line.trim_ascii_end().contains(&b'\n') {
            log!(
                Warning,
                EXECUTE,
                "Ignoring parameter {} of {}: it contains a newline",
                name.to_string_lossy(),
                op.name()
            );
            continue;
        }
        text.extend(line);
        text.push(b'\n');
    }
    text
}

/// Waits for the process of a synchronous action and records its output and result. Kills it after its timeout, but not
/// its process group.
fn wait_for_result(op: &Op, child: &mut Child) {
    let (class, action) = (op.class(), op.action.text().unwrap_or_default());
    let (agent, generic) = (class.agent_label(), class.generic_error(&action));
    let key = format!("{}[{}]", op.name(), child.pid());
    let timeout = op.timeout.get();
    let waited = child.wait(u64::try_from(timeout).ok().map(Duration::from_millis));
    let (_, stderr) = take_output(op, child);
    let outcome = match waited {
        Ok(Some(Exit::Code(code))) => {
            log!(Info, c"wait_for_sync_result", "{key} exited with status {code}");
            let reason = reason_in(&stderr).filter(|_| class == Class::Ocf).map(str::to_owned);
            Outcome { code, status: ExecStatus::Done, reason }
        }
        Ok(Some(Exit::Signal(signal))) => {
            let description = Exit::describe_signal(signal);
            log!(Info, c"wait_for_sync_result", "{key} terminated with signal {signal} ({description})");
            Outcome::with_reason(generic, ExecStatus::Error, format!("{agent} interrupted by {description} signal"))
        }
        Ok(None) if timeout > 0 => {
            log!(Info, c"wait_for_sync_result", "{key} timed out after {timeout}ms");
            Outcome::with_reason(generic, ExecStatus::Timeout, format!("{agent} did not exit within specified timeout"))
        }
        Ok(None) => Outcome::new(generic, ExecStatus::Error),
        Err(errno) => Outcome::with_reason(generic, ExecStatus::Error, errno.desc()),
    };
    if !matches!(waited, Ok(Some(_))) {
        child.kill(false);
        let _ignored = child.wait(None); // only reaps the process; the outcome is already known
    }
    results::set(op, &outcome);
}

/// Adds a process's output to its action. Returns standard output and standard error as text, too.
fn take_output(op: &Op, child: &mut Child) -> (String, String) {
    let mut take = |stream| {
        child.read(stream);
        child.output_bytes(stream)
    };
    let (stderr, stdout) = (take(Stream::Err), take(Stream::Out));
    op.stderr_data.add_output(&stderr);
    op.stdout_data.add_output(&stdout);
    (from_vec(stdout), from_vec(stderr))
}

/// Adds the output pipes, the exit and the timeout of an asynchronous action's process to the main loop. A timeout of 0
/// means none.
fn watch_process(op: &Op, mut child: Child) {
    let listen = |child: &mut Child, stream| {
        child.stream(stream).map(|fd| op.on_readable(fd, Priority::Low, move |op| read_output(op, stream)))
    };
    let (out, err) = (listen(&mut child, Stream::Out), listen(&mut child, Stream::Err));
    let end = op.on_readable(child.end_fd(), Priority::Normal, |op| !complete_if_exited(op));
    let timeout = op.timeout.get().cast_unsigned();
    let timer = (timeout != 0).then(|| op.after(timeout, on_timeout));
    let process = Process { out, err, _end: end, timer, timed_out: false, child };
    op.private().job.replace(Some(Job::Process(Box::new(process))));
}

/// Reads a process's output. Returns false at the end of the stream.
fn read_output(op: &Op, stream: Stream) -> bool {
    match &mut *op.private().job.borrow_mut() {
        Some(Job::Process(process)) => {
            process.child.read(stream);
            process.child.stream(stream).is_some()
        }
        _ => false,
    }
}

/// Kills a process after its timeout. Logs a warning if it is still running after [`KILL_TIMEOUT`].
fn on_timeout(op: &Op) {
    let name = op.name();
    let mut job = op.private().job.borrow_mut();
    let Some(Job::Process(process)) = &mut *job else { return };
    let pid = process.child.pid();
    if process.timed_out {
        log!(Warning, c"child_timeout_callback", "{name} process (PID {pid}) will not die!");
        return;
    }
    kill(op, &process.child);
    process.timed_out = true;
    log!(Debug, c"child_timeout_callback", "{name} process (PID {pid}) timed out");
    process.timer = Some(op.after(KILL_TIMEOUT.as_millis() as u32, on_timeout));
}

/// Kills the action's process together with its process group, or alone with `SVC_ACTION_LEAVE_GROUP`. Does not wait.
fn kill(op: &Op, child: &Child) {
    let (group, pid) = (op.flags.get() & LEAVE_GROUP == 0, child.pid());
    log!(Debug, c"child_kill_helper", "{}", core_agents::log::kill_text(pid, group));
    child.kill(group);
}

/// Completes the action if its process has exited, without blocking. Returns false while the process is still running.
fn complete_if_exited(op: &Op) -> bool {
    let waited = match &mut *op.private().job.borrow_mut() {
        Some(Job::Process(process)) => process.child.try_wait(),
        _ => return true,
    };
    match waited {
        Ok(None) => false,
        Ok(Some(exit)) => {
            complete(op, exit);
            true
        }
        Err(errno) => {
            complete(op, unknown_exit(op, errno));
            true
        }
    }
}

/// Returns the result for a process that other code of the program already waited for.
fn unknown_exit(op: &Op, errno: Errno) -> Exit {
    let (pid, name) = (op.pid.get(), op.name());
    log!(Notice, c"child_waitpid", "Wait for child process {pid} ({name}) interrupted: {}", errno.desc());
    Exit::Signal(libc::SIGCHLD)
}

/// Records the output and the result of an asynchronous action's process that has exited, and logs them. Then notifies
/// the caller, after which the action may be freed.
fn complete(op: &Op, exit: Exit) {
    let Some(Job::Process(mut process)) = op.private().job.take() else { return };
    let pid = process.child.pid();
    let (stdout, stderr) = take_output(op, &mut process.child);
    let (key, action) = (op.name(), op.action.text().unwrap_or_default());
    let ended = Ended {
        class: op.class(),
        agent: op.class().agent_label(),
        action: &action,
        key: &key,
        pid,
        timeout: op.timeout.get(),
        timed_out: process.timed_out,
        cancelled: op.cancel.get() != 0,
    };
    drop(process);
    let (code, signal) = match exit {
        Exit::Code(code) => (Some(code), None),
        Exit::Signal(signal) => (None, Some((signal, Exit::describe_signal(signal)))),
    };
    let signal = signal.as_ref().map(|(number, description)| (*number, description.as_str()));
    let (outcome, level, text) = ended.outcome(code, signal, &stderr);
    if level == Level::Debug {
        log!(Debug, COMPLETE, "{text}");
    } else {
        log!(Info, COMPLETE, "{text}");
    }
    results::set(op, &outcome);
    if code.is_some() {
        let prefix = format!("{key}[{pid}]");
        output_lines(&format!("{prefix} error output"), &stderr)
            .for_each(|line| log!(Info, c"log_op_output", "{line}"));
        output_lines(&format!("{prefix} output"), &stdout).for_each(|line| log!(Debug, c"log_op_output", "{line}"));
    }
    op.end();
}

/// Kills the process of a cancelled action and completes the action. If the process takes longer than [`KILL_TIMEOUT`] to exit,
/// the main loop completes the action later. Without a process, drops the action's request to systemd and
/// returns false; then the caller completes the action.
pub(crate) fn cancel(op: &Op) -> bool {
    let waited = match &mut *op.private().job.borrow_mut() {
        Some(Job::Process(process)) => {
            kill(op, &process.child);
            process.child.wait(Some(KILL_TIMEOUT))
        }
        _ => Ok(None),
    };
    match waited {
        Ok(Some(exit)) => complete(op, exit),
        Err(errno) => complete(op, unknown_exit(op, errno)),
        Ok(None) if matches!(&*op.private().job.borrow(), Some(Job::Process(_))) => {}
        Ok(None) => {
            units::abandon_request(op);
            return false;
        }
    }
    true
}

/// Stops reading the output of an action's process, or waiting for systemd.
pub(crate) fn stop_listening(op: &Op) {
    match &mut *op.private().job.borrow_mut() {
        Some(Job::Process(process)) => {
            (process.out, process.err) = (None, None);
            take_output(op, &mut process.child);
            return;
        }
        Some(Job::Unit(_)) => {}
        _ => return,
    }
    units::abandon_request(op);
}

/// Separates an action that is about to be freed from its process. The process continues, and the main loop reaps it.
pub(crate) fn detach(op: &Op) {
    let process = match op.private().job.take() {
        Some(Job::Process(process)) => process,
        job => return drop(op.private().job.replace(job)),
    };
    let Process { child, .. } = *process;
    let process_slot: Rc<RefCell<Option<(Source, Child)>>> = Rc::default();
    let slot = process_slot.clone();
    let end = Source::readable(child.end_fd(), Priority::Normal, move || {
        let ended = match &mut *slot.borrow_mut() {
            Some((_, child)) => !matches!(child.try_wait(), Ok(None)),
            None => true,
        };
        if ended {
            slot.take();
        }
        !ended
    });
    process_slot.replace(Some((end, child)));
}

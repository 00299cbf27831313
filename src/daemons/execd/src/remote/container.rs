//! The first process of a bundle's container (`remoted_pidone.c`, 2.1.5). It starts the daemon with the cluster's settings, and
//! collects the processes that agents leave behind.

use core_executor::read_variables;
use core_types::{
    paths::{CONTAINER_LOG, CONTAINER_SETTINGS},
    text::{from_vec, to_path},
};
use nix::{
    sys::{
        signal::{SigSet, Signal, kill},
        wait::{WaitPidFlag, WaitStatus, waitpid},
    },
    unistd::Pid,
};
use std::{env, fs, io, os::unix::process::CommandExt, process::Command};
use sys_pacemaker_daemon::exit;

/// With `full`, another process does the work of the first one. With `vars`, it only reads the settings.
const MODE: &str = "PCMK_remote_pid1";

/// Runs the daemon as another program if this is the first process, or if the environment asks for that. Returns the exit code then.
pub(crate) fn start_daemon() -> Option<u8> {
    let mode = env::var(MODE).unwrap_or_default();
    let started = if std::process::id() == 1 || mode == "full" {
        daemon().and_then(supervise)
    } else if mode == "vars" {
        daemon().and_then(|mut daemon| Err(daemon.exec()))
    } else {
        return None;
    };
    Some(started.unwrap_or_else(|error| {
        sys_os::print_error(format_args!("pacemaker-remoted: cannot start the daemon: {error}\n"));
        exit::ERROR
    }))
}

/// Returns this program's command line, with the settings that the environment does not have yet.
fn daemon() -> io::Result<Command> {
    let mut command = Command::new(env::current_exe()?);
    command.args(env::args_os().skip(1));
    // the file is optional
    let settings = from_vec(fs::read(CONTAINER_SETTINGS).unwrap_or_default());
    for variable in read_variables(&settings, sys_pacemaker_daemon::nearest_release()) {
        match variable {
            Ok((name, _)) if is_set(&command, name) => {}
            Ok((name, value)) => _ = command.env(name, to_path(&value)),
            Err(line) => sys_os::print_error(format_args!("{CONTAINER_SETTINGS}:{line}: ignored: write NAME=VALUE\n")),
        }
    }
    command.env_remove(MODE);
    Ok(command)
}

fn is_set(command: &Command, name: &str) -> bool {
    env::var_os(name).is_some() || command.get_envs().any(|(other, _)| other == name)
}

/// Runs the daemon and passes signals on to it. Returns its exit code, or 0 after SIGINT.
fn supervise(mut daemon: Command) -> io::Result<u8> {
    // a container may have no /var/log/pacemaker
    if !is_set(&daemon, "PCMK_logfile") && !is_set(&daemon, "HA_logfile") {
        daemon.env("PCMK_logfile", CONTAINER_LOG).env("HA_logfile", CONTAINER_LOG);
    }
    let daemon = Pid::from_raw(daemon.process_group(0).spawn()?.id().cast_signed());
    nix::sys::prctl::set_name(c"pcmk-init")?;
    let signals = SigSet::from_iter([
        Signal::SIGCHLD,
        Signal::SIGINT,
        Signal::SIGTERM,
        Signal::SIGUSR1,
        Signal::SIGUSR2,
        Signal::SIGTRAP,
    ]);
    signals.thread_block()?;
    loop {
        match waitpid(None, Some(WaitPidFlag::WNOHANG)) {
            Ok(WaitStatus::Exited(pid, code)) if pid == daemon => return Ok(u8::try_from(code).unwrap_or(exit::ERROR)),
            Ok(WaitStatus::Signaled(pid, ..)) if pid == daemon => return Ok(exit::ERROR),
            Ok(WaitStatus::StillAlive) => match signals.wait()? {
                Signal::SIGCHLD => {}
                Signal::SIGINT => return Ok(exit::OK),
                signal => kill(daemon, signal)?,
            },
            // EINVAL: a real-time signal has killed the daemon or an orphan
            Err(nix::errno::Errno::EINVAL) if kill(daemon, None).is_err() => return Ok(exit::ERROR),
            Ok(_) | Err(nix::errno::Errno::EINVAL) => {}
            Err(error) => return Err(error.into()),
        }
    }
}

//! The component's process group, and the file by which later actions find it.

use crate::failure::Failure;
use crate::settings;
use core_ais_messages::Name;
use core_ais_messages::amf::NAME_VARIABLE;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use std::fs;
use std::io::{self, ErrorKind, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use sys_process::{Orphan, ProcessIdentity};

/// Time for which a component may go on after its response to the terminate callback.
pub(crate) const EXIT_TIMEOUT: Duration = Duration::from_secs(2);
/// The folder of the files. Only root may write them, because they choose what a stop kills.
const RECORDS: &str = "/run";
const SHELL: &str = "/bin/sh";
/// Runs the command only after a line from the agent, so that no component runs that a stop would not find.
const LAUNCHER: &str = r#"read -r _ && exec "$0" -c "$1" </dev/null"#;

/// A component that was started and not stopped.
pub(crate) struct Instance {
    leader: ProcessIdentity,
    component: Name,
}

fn record_name() -> String {
    format!("aisd-amf-{}", settings::resource().replace('/', "_"))
}

fn record() -> PathBuf {
    Path::new(RECORDS).join(record_name())
}

fn record_failure(error: io::Error) -> Failure {
    Failure::File(record(), error)
}

impl Instance {
    /// Returns the resource's instance on this node.
    pub(crate) fn find() -> Result<Option<Instance>, Failure> {
        match fs::read_to_string(record()) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            text => Ok(Instance::parse(&text.map_err(record_failure)?)),
        }
    }

    fn parse(text: &str) -> Option<Instance> {
        let mut words = text.splitn(3, ' ');
        let leader = ProcessIdentity {
            pid: words.next()?.parse().ok().filter(|pid| *pid > 1)?,
            start: words.next()?.parse().ok()?,
        };
        Some(Instance { leader, component: Name::new(words.next()?).ok()? })
    }

    /// Runs a shell command in a new process group.
    pub(crate) fn start(command: &str, component: &Name) -> Result<Instance, Failure> {
        let name = String::from_utf8_lossy(component.as_bytes());
        let mut shell = Command::new(SHELL);
        shell.args(["-c", LAUNCHER, SHELL, command]).env(NAME_VARIABLE, &*name).current_dir("/").process_group(0);
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        let child = shell.spawn().map_err(|error| Failure::File(SHELL.into(), error))?;
        let leader = ProcessIdentity::of(child.id()).ok_or(Failure::Ended)?;
        let text = format!("{} {} {name}", leader.pid, leader.start);
        sys_os::store_file(Path::new(RECORDS), &record_name(), 0o644, text.as_bytes()).map_err(record_failure)?;
        child.stdin.and_then(|mut input| input.write_all(b"\n").ok()).ok_or(Failure::Ended)?;
        Ok(Instance { leader, component: component.clone() })
    }

    pub(crate) fn component(&self) -> &Name {
        &self.component
    }

    pub(crate) fn is_running(&self) -> bool {
        !self.await_end(Instant::now())
    }

    /// Waits until the command has ended. Returns false at the deadline.
    pub(crate) fn await_end(&self, deadline: Instant) -> bool {
        let timeout =
            PollTimeout::try_from(deadline.saturating_duration_since(Instant::now())).unwrap_or(PollTimeout::MAX);
        Orphan::find(self.leader)
            .is_none_or(|leader| poll(&mut [PollFd::new(leader.end_fd(), PollFlags::POLLIN)], timeout) == Ok(1))
    }

    /// Kills the process group, also if its leader has ended, and removes the file.
    pub(crate) fn kill(&self, deadline: Instant) -> Result<(), Failure> {
        // the kernel gives a group's id to another process only when the group is empty
        if ProcessIdentity::of(self.leader.pid).is_none_or(|found| found == self.leader) {
            let _ignored = killpg(Pid::from_raw(self.leader.pid.cast_signed()), Signal::SIGKILL); // it may be empty
        }
        if !self.await_end(deadline) {
            return Err(Failure::Survived(self.leader.pid));
        }
        fs::remove_file(record()).map_err(record_failure)
    }
}

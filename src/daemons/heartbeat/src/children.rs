//! Starts and signals the programs of `respawn`, `failfast` and `pacemaker`. The engine decides when.

use crate::disk::{self, Disk, PRIVATE};
use crate::failure::Failure;
use crate::leftovers::{Records, find_by_name};
use core_heartbeat_engine::config::{Config, CorosyncLinks, Manager, NodeIds, OnExit, Problem};
use core_heartbeat_engine::{ChildExit, Input, Program, Role};
use nix::sys::signal::{Signal, killpg};
use nix::unistd::{AccessFlags, Pid, access};
use std::collections::BTreeMap;
use std::io;
use std::rc::{Rc, Weak};
use sys_poll::Readable;
use sys_process::{Exit, Watched};
use tokio::sync::mpsc::Sender;

/// The exit of a program that could not be started, as the shell would report it.
pub(crate) const NOT_STARTED: ChildExit = ChildExit::Code(126);

/// Gives corosync and pacemakerd the environment that their own units would.
const AS_SERVICE: &str = "unset NOTIFY_SOCKET STATE_DIRECTORY; set -a; PATH=/usr/local/sbin:/usr/sbin:/sbin:$PATH
[ ! -r /etc/default/pacemaker ] || . /etc/default/pacemaker";

/// A program, and how it is started.
pub(crate) struct Command {
    program: Program,
    user: String,
    ids: (u32, u32),
}

impl Command {
    /// Returns the programs of a configuration in the order of their start.
    pub(crate) fn all(config: &Config) -> Result<Vec<Command>, Problem> {
        let built_in = |user: &str, line: &str, role| {
            let program = Program { name: line.to_owned(), on_exit: OnExit::Respawn, role, has_leftover: false };
            Command::new(program, user).map_err(|reason| config.problem("pacemaker", reason))
        };
        let mut commands = Vec::new();
        if config.manager != Manager::Haresources {
            commands.push(built_in("hacluster", "/usr/libexec/heartbeat/ccm", Role::Client)?);
        }
        if config.manager == Manager::Pacemaker {
            commands.push(built_in("root", &format!("corosync -f -c {PRIVATE}/corosync.conf"), Role::Corosync)?);
            commands.push(built_in("root", "pacemakerd", Role::Pacemaker)?);
        }
        for child in &config.children {
            let problem = |reason| config.problem_in(child.line, reason);
            access(child.program(), AccessFlags::X_OK)
                .map_err(|error| problem(format!("cannot run {}: {}", child.program(), error.desc())))?;
            let program = Program {
                name: child.command.clone(),
                on_exit: child.on_exit,
                role: Role::Client,
                has_leftover: false,
            };
            commands.push(Command::new(program, &child.user).map_err(problem)?);
        }
        Ok(commands)
    }

    fn new(program: Program, user: &str) -> Result<Command, String> {
        let ids = sys_os::user_ids(user).ok().flatten().ok_or_else(|| format!("this machine has no user {user}"))?;
        Ok(Command { program, user: user.to_owned(), ids })
    }
}

/// Writes the file with which corosync starts.
pub(crate) fn configure_corosync(config: &Config, ids: &NodeIds) -> Result<(), Failure> {
    disk::write_private("corosync.conf", config.corosync_conf(ids, CorosyncLinks::Heartbeat).as_bytes()).map(drop)
}

/// The programs and their processes.
pub(crate) struct Children {
    commands: Vec<Command>,
    /// A process is dropped as it is reaped, so its id is never used afterwards.
    running: BTreeMap<usize, Weak<Watched>>,
    records: Records,
    inputs: Sender<Input>,
}

impl Children {
    /// Returns the programs, with the processes that an earlier run has left of them.
    pub(crate) fn new(commands: Vec<Command>, inputs: Sender<Input>, disk: Disk) -> Result<Children, Failure> {
        let (records, mut leftovers) = Records::open("children", disk);
        let mut children = Children { commands, running: BTreeMap::new(), records, inputs };
        for index in 0..children.commands.len() {
            let Program { name, role, .. } = &children.commands[index].program;
            // a node has only one pacemakerd
            if let Some(process) = if *role == Role::Pacemaker { find_by_name(name) } else { leftovers.take(name) } {
                children.commands[index].program.has_leftover = true;
                children.watch(index, process).map_err(Failure::of("a process of an earlier run"))?;
            }
        }
        Ok(children)
    }

    pub(crate) fn programs(&self) -> Vec<Program> {
        self.commands.iter().map(|command| command.program.clone()).collect()
    }

    /// Starts a program, and reports its exit later. Pacemaker would take Heartbeat's `environment` for its own settings.
    pub(crate) fn start(&mut self, index: usize, environment: &[(String, String)]) -> io::Result<()> {
        let Command { program, user, ids } = &self.commands[index];
        let (preamble, environment) =
            if program.role == Role::Client { ("", environment) } else { (AS_SERVICE, &[][..]) };
        let script = format!("{preamble}\nexec {}", program.name);
        let process = Watched::start(&["/bin/sh", "-c", &script], environment, Some((user, ids.0, ids.1)))?;
        self.watch(index, process)
    }

    /// Records a program's process, and reports its exit later. That of another parent's process is [`NOT_STARTED`].
    fn watch(&mut self, index: usize, process: Watched) -> io::Result<()> {
        self.records.set(index, &self.commands[index].program.name, process.pid());
        let process = Rc::new(process);
        let end = Readable::of(process.end_fd()).inspect_err(|_| process.signal(Signal::SIGKILL))?;
        self.running.insert(index, Rc::downgrade(&process));
        let inputs = self.inputs.clone();
        tokio::task::spawn_local(async move {
            let (Ok(_), Ok(room)) = (end.ready().await, inputs.reserve().await) else { return };
            let exit = process.exit().map_or(NOT_STARTED, |exit| match exit {
                Exit::Code(code) => ChildExit::Code(code),
                Exit::Signal(signal) => ChildExit::Signal(signal),
            });
            room.send(Input::ChildExit(index, exit));
        });
        Ok(())
    }

    /// Signals a program with its process group. pacemakerd stops its own children, in order.
    pub(crate) fn signal(&self, index: usize, signal: Signal) {
        let Some(process) = self.running.get(&index).and_then(Weak::upgrade) else { return };
        if self.commands[index].program.role != Role::Client
            || killpg(Pid::from_raw(process.pid().cast_signed()), signal).is_err()
        {
            process.signal(signal);
        }
    }
}

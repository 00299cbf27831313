//! Starts a sandbox's server, and stays until it must end. For `up`, a keeper does that in the background.

use crate::{
    Result, ids,
    nodes::ENVIRONMENT,
    options::{FAILED, Options},
    protocol::{self, Job, Reply, Request},
};
use nix::{
    poll::{PollFd, PollFlags, poll},
    sys::{
        resource::{Resource, getrlimit, setrlimit},
        signal::Signal,
    },
    unistd::{dup2_stderr, dup2_stdin, dup2_stdout, geteuid, getppid, setsid},
};
use std::{
    env,
    ffi::OsString,
    fs::File,
    io::{self, Read, Write},
    os::{
        fd::{AsFd, OwnedFd},
        unix::net::UnixStream,
    },
    process::{Command, Stdio},
};
use sys_process::ProcessIdentity;

/// The first argument of the server.
pub const SERVER_ROLE: &str = "--server";
/// The first argument of the keeper.
pub const KEEPER_ROLE: &str = "--keeper";

/// What to do if the system refuses user namespaces, or something in them.
pub(crate) const NAMESPACE_ADVICE: &str = "\
The sandbox needs unprivileged user namespaces. An administrator can allow them:
  Debian, Red Hat:  sysctl user.max_user_namespaces=15000 kernel.unprivileged_userns_clone=1
  Ubuntu:           sysctl kernel.apparmor_restrict_unprivileged_userns=0
  Docker:           --security-opt seccomp=unconfined --security-opt apparmor=unconfined --security-opt systempaths=unconfined
  Podman:           --security-opt seccomp=unconfined --security-opt unmask=ALL";

/// The variables that choose how the daemons behave. Others could point them at a real cluster, as `CIB_server` does.
const PASSED_TO_DAEMONS: [&str; 2] = ["PCMK_debug", "SYSTOLE_PACEMAKER_RELEASE"];

/// The number of descriptors that the server and each daemon must be able to open.
const DESCRIPTORS: u64 = 1024;

/// How often a keeper looks for its owner, in milliseconds.
const OWNER_INTERVAL: u16 = 100;

/// Starts a sandbox with the options in `words`, and runs its command or trial. Returns the exit status when nothing of the sandbox
/// is left.
pub fn launch(options: &Options, words: &[OsString]) -> Result<u8> {
    with_server(options, words, |socket, request| protocol::ask(socket, request, &[Signal::SIGTERM]))
}

/// Starts a keeper, and returns when its sandbox is ready or has failed.
pub fn start_keeper(options: &Options, words: &[OsString]) -> Result<u8> {
    let start = || -> io::Result<u8> {
        let mut command = Command::new(env::current_exe()?);
        command.arg(KEEPER_ROLE).args(words).stdout(Stdio::piped());
        if options.owner.is_none() {
            command.arg(format!("--owner={}", getppid()));
        }

        let mut keeper = command.spawn()?;
        let is_ready = keeper.stdout.take().is_some_and(|mut output| output.read_exact(&mut [0]).is_ok());
        if is_ready {
            return Ok(0);
        }

        // It has said why.
        keeper.wait().map(|_| FAILED)
    };
    start().map_err(|error| format!("can't start the sandbox's keeper: {error}"))
}

/// Is the keeper: starts a sandbox, writes one byte when that is ready, and ends it when its owner has exited.
pub fn keep(options: &Options, words: &[OsString]) -> Result<u8> {
    let owner = Owner::find(options.owner.unwrap_or_default())?;

    // Ctrl-C in the owner's terminal may be meant for another command.
    setsid().map_err(|error| format!("can't leave the caller's session: {error}"))?;

    with_server(options, words, |socket, request| {
        protocol::send(socket, request)?;
        if !owner.outlives_silence(socket) {
            return Ok(Err("`up` or the sandbox's owner has exited".to_owned()));
        }
        if let Err(reason) = protocol::read::<Reply>(socket)? {
            return Ok(Err(reason));
        }

        // This fails if `up` was interrupted. Afterwards, whoever reads the caller's output must not wait for this process.
        io::stdout().write_all(b"\n")?;
        let null = File::options().read(true).write(true).open("/dev/null")?;
        dup2_stdin(&null)?;
        dup2_stdout(&null)?;
        dup2_stderr(&null)?;
        env::set_current_dir("/")?;

        owner.outlives_silence(socket);
        Ok(Ok(0))
    })
}

/// Starts a server, and has `converse` send it the request. Ends the server afterwards.
fn with_server(
    options: &Options,
    words: &[OsString],
    converse: impl FnOnce(&UnixStream, &Request) -> io::Result<Reply>,
) -> Result<u8> {
    let request = Request::Start(Job::describe(options.host(), &options.command)?, geteuid().into());
    raise_descriptor_limit()?;

    let mut assistant = ids::enter_namespaces()
        .map_err(|error| format!("can't create a user namespace: {error}\n{NAMESPACE_ADVICE}"))?;
    if let Some(warning) = assistant.warning.filter(|_| !options.corosync_only) {
        sys_os::print_error(format_args!("systole-sandbox: {warning}\n"));
    }

    let exchange = || {
        let (socket, servers_end) = UnixStream::pair()?;
        let mut server = Command::new(env::current_exe()?)
            .arg(SERVER_ROLE)
            .args(words)
            .env_clear()
            .envs(ENVIRONMENT)
            .envs(env::vars_os().filter(|(name, _)| PASSED_TO_DAEMONS.iter().any(|passed| name == passed)))
            .stdin(OwnedFd::from(servers_end))
            .stdout(OwnedFd::from(assistant.socket))
            .stderr(if options.name.is_some() { Stdio::null() } else { Stdio::inherit() })
            .spawn()?;

        let reply = converse(&socket, &request);
        drop(socket);
        server.wait()?;
        assistant.process.wait()?;
        reply
    };
    exchange().map_err(|error| format!("the sandbox's server has failed: {error}"))?
}

/// Fails unless processes can have [`DESCRIPTORS`]. With fewer, the cluster may never form.
fn raise_descriptor_limit() -> Result<()> {
    let describe = |error| format!("the limit of open files: {error}");
    let (soft, hard) = getrlimit(Resource::RLIMIT_NOFILE).map_err(describe)?;
    if hard < DESCRIPTORS {
        return Err(format!(
            "the limit of open files is {hard}, but a cluster needs {DESCRIPTORS}; raise it with ulimit -n"
        ));
    }
    setrlimit(Resource::RLIMIT_NOFILE, soft.max(DESCRIPTORS), hard).map_err(describe)
}

/// The process with which a named sandbox ends.
struct Owner(ProcessIdentity);

impl Owner {
    fn find(pid: u32) -> Result<Owner> {
        let process = ProcessIdentity::of(pid).filter(|process| !process.has_exited());
        process.map(Owner).ok_or(format!("the sandbox's owner {pid} does not run; name another one with --owner"))
    }

    /// Waits until a socket is readable. Returns `false` if the owner exits before that, or `up`, which reads the standard output.
    fn outlives_silence(&self, socket: &UnixStream) -> bool {
        let output = io::stdout();
        while !self.0.has_exited() {
            let mut files =
                [PollFd::new(socket.as_fd(), PollFlags::POLLIN), PollFd::new(output.as_fd(), PollFlags::empty())];
            if poll(&mut files, OWNER_INTERVAL).is_ok_and(|ready| ready > 0) {
                // The only event on the output is an error, once its reader has gone.
                let has_lost_reader = files[1].any() != Some(false);
                return !has_lost_reader;
            }
        }
        false
    }
}

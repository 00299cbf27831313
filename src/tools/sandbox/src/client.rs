//! The program as the user calls it: outside to start a sandbox, and inside to give orders.

use crate::{
    Result,
    nodes::ENVIRONMENT,
    options::Options,
    protocol::{self, Job, Request, SOCKET},
};
use nix::{
    sched::{CloneFlags, unshare},
    unistd::{getegid, geteuid},
};
use std::{
    env,
    ffi::OsString,
    fs, io,
    os::{fd::OwnedFd, unix::net::UnixStream},
    process::{Child, Command, Stdio},
};

/// What to do if the system refuses user namespaces, or mounts in them.
pub(crate) const NAMESPACE_ADVICE: &str = "\
The sandbox needs unprivileged user namespaces. An administrator can allow them:
  Debian, Red Hat:  sysctl user.max_user_namespaces=15000 kernel.unprivileged_userns_clone=1
  Ubuntu:           sysctl kernel.apparmor_restrict_unprivileged_userns=0
  Docker:           --security-opt seccomp=unconfined --security-opt apparmor=unconfined --security-opt systempaths=unconfined
  Podman:           --security-opt unmask=ALL";

/// The variables that choose how the daemons behave. Others could point them at a real cluster, as `CIB_server` does.
const PASSED_TO_DAEMONS: [&str; 2] = ["PCMK_debug", "SYSTOLE_PACEMAKER_RELEASE"];

/// Starts a sandbox, and runs the command in it. Returns its exit status when nothing of the sandbox is left.
pub fn launch(options: &Options) -> Result<u8> {
    let mut job = describe_job(&options.on, &options.command)?;
    add_tools_to_path(&mut job);
    enter_namespaces().map_err(|error| format!("can't create a user namespace: {error}\n{NAMESPACE_ADVICE}"))?;

    let exchange = || {
        let (socket, servers_end) = UnixStream::pair()?;
        let mut server = Command::new(env::current_exe()?)
            .arg("--server")
            .args(env::args_os().skip(1))
            .env_clear()
            .envs(ENVIRONMENT)
            .envs(env::vars_os().filter(|(name, _)| PASSED_TO_DAEMONS.iter().any(|passed| name == passed)))
            .stdin(OwnedFd::from(servers_end))
            .stdout(Stdio::null())
            .spawn()?;

        let reply = protocol::ask(&socket, &Request::Run(job));
        drop(socket);
        server.wait()?;
        reply
    };
    exchange().map_err(|error| format!("the sandbox's server has failed: {error}"))?
}

/// Has the server of the sandbox around this process carry out an order.
pub fn order(words: &[OsString]) -> Result<u8> {
    let request = match words {
        [verb, host, command @ ..] if verb == "run" && !command.is_empty() => {
            Request::Run(describe_job(&host.to_string_lossy(), command)?)
        }
        _ => Request::Order(words.iter().map(|word| word.to_string_lossy().into_owned()).collect()),
    };

    let socket = UnixStream::connect(SOCKET).map_err(
        |_| "orders only work inside a sandbox. To start one, put two dashes before a command: systole-sandbox -- bash",
    )?;
    protocol::ask(&socket, &request).map_err(|error| format!("the sandbox does not answer: {error}"))?
}

fn describe_job(host: &str, command: &[OsString]) -> Result<Job> {
    let directory = env::current_dir().map_err(|error| format!("the current directory: {error}"))?;
    Ok(Job {
        host: host.to_owned(),
        command: command.to_vec(),
        environment: env::vars_os().collect(),
        directory: directory.into(),
    })
}

/// Appends the directory of the cluster's tools, which is not in the `PATH` of Debian's users.
fn add_tools_to_path(job: &mut Job) {
    let mut path = env::var_os("PATH").unwrap_or_else(|| "/usr/bin:/bin".into());
    path.push(":/usr/sbin");
    job.environment.push(("PATH".into(), path));
}

/// Makes this process root of a new user namespace, and its next child the first process of a PID namespace.
fn enter_namespaces() -> io::Result<()> {
    let user = geteuid();
    let group = getegid();
    let mapper = user.is_root().then(spawn_mapper).transpose()?;
    let entered = unshare(CloneFlags::CLONE_NEWUSER | CloneFlags::CLONE_NEWPID);

    if let Some(mapper) = mapper {
        let outcome = mapper.wait_with_output()?;
        entered?;
        let reason = String::from_utf8_lossy(&outcome.stderr);
        return if outcome.status.success() { Ok(()) } else { Err(io::Error::other(reason.trim())) };
    }

    entered?;
    fs::write("/proc/self/setgroups", "deny")?;
    fs::write("/proc/self/uid_map", format!("0 {user} 1"))?;
    fs::write("/proc/self/gid_map", format!("0 {group} 1"))
}

/// Starts a process that gives this one's user namespace all ids of the current one, when its input ends. Root would otherwise lose
/// access to other users' files, such as the checkout of someone who runs sudo. Only a process outside the namespace may do this.
fn spawn_mapper() -> io::Result<Child> {
    const SCRIPT: &str =
        "cat; for map in uid_map gid_map; do awk '{ print $1, $1, $3 }' /proc/self/$map >/proc/$PPID/$map; done";
    let mut shell = Command::new("/bin/sh");
    shell.args(["-ec", SCRIPT]).env_clear().envs(ENVIRONMENT);
    shell.stdin(Stdio::piped()).stderr(Stdio::piped()).spawn()
}

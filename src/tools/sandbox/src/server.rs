//! The process that owns a sandbox's nodes. It runs the user's command, and meanwhile carries out the orders from inside.

use crate::{
    Result,
    client::NAMESPACE_ADVICE,
    file_system::{DISKS, FileSystem, HOME},
    mounts::MountWatch,
    nodes::{Nodes, Plan, SYSTEM_PATH, TIMEOUT},
    options::Options,
    orders,
    protocol::{self, Job, Reply, Request, SOCKET},
    saved_cib,
};
use core_types::paths::{DAEMON_PROGRAMS, SCHEMAS};
use core_xml::{Document, Form};
use nix::{
    sched::{CloneFlags, unshare},
    sys::signal::{Signal, killpg},
    unistd::{AccessFlags, Pid, access},
};
use std::{
    env,
    fs::{self, File},
    io::{self, Write},
    net::Shutdown,
    os::{
        fd::{AsFd, OwnedFd},
        unix::{
            net::{UnixListener, UnixStream},
            process::ExitStatusExt,
        },
    },
    path::{Path, PathBuf},
    process::{self, Child, ExitStatus},
    thread,
};
use virtual_hosts::{
    cluster::conf::{NetworkSettings, TWO_NODES},
    lan,
};

/// The network, with Corosync's default token timeout: the daemons get no real-time priority, and the machine may be busy.
const NETWORK: NetworkSettings = NetworkSettings { token: 3000, ..NetworkSettings::KNET };

/// Lets the links come up at once. Their timeout stays that of the token.
const QUICK_LINKS: &str = "totem {\n\tinterface {\n\t\tknet_ping_interval: 100\n\t\tknet_ping_timeout: 1500\n\t}\n";

/// Starts the cluster, runs the command that arrives on standard input, and replies there. Returns only if it was not started by
/// [`crate::client::launch`].
pub fn serve(options: &Options) -> Result<u8> {
    if process::id() != 1 {
        return Err("--server is only for the sandbox's own use".to_owned());
    }
    let receive = || {
        let socket = UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
        protocol::receive(&socket).map(|request| (socket, request))
    };
    let Ok((socket, (Request::Run(job), streams))) = receive() else {
        return Err("the server has got no command".to_owned());
    };

    let reply = prepare(options, &job).and_then(|(plan, configuration, watch)| {
        // A process with threads could not have entered the namespaces.
        thread::spawn(|| {
            let _ignored = io::copy(&mut io::stdin(), &mut io::sink()); // an error also means that the user's process is gone
            process::exit(0);
        });
        let user = socket.try_clone().map_err(|error| format!("the server's socket: {error}"))?;
        thread::spawn(move || {
            let reason = format!("{}, so the sandbox has ended", watch.await_loss());
            let _ignored = protocol::reply(&user, &Err(reason)); // the user's process may be gone
            process::exit(0);
        });
        run_in_cluster(plan, configuration.as_ref(), &job, streams)
    });
    let _ignored = protocol::reply(&socket, &reply); // the user's process may be gone
    process::exit(0)
}

/// Checks the options, and creates a view of the machine for each host and for this process. Returns the cluster to start, the
/// user's configuration for it, and the watch on the file systems that the views hold.
fn prepare(options: &Options, job: &Job) -> Result<(Plan, Option<Document>, MountWatch)> {
    let names: Vec<String> = (0..options.nodes.into()).map(lan::host_name).collect();
    let configuration = options.cib.as_deref().map(|path| read_configuration(path, &names)).transpose()?;
    let agents = options.agents.iter().map(|path| find_agent(path)).collect::<Result<Vec<_>>>()?;
    let logs = options.logs.as_deref().map(create_log_directory).transpose()?;
    let program = env::current_exe().map_err(|error| format!("this program's path: {error}"))?;
    let prefix = program.ancestors().nth(2).unwrap_or(Path::new("/usr"));

    let mut watch = MountWatch::open().map_err(|error| format!("can't read this machine's mounts: {error}"))?;
    let mut files = FileSystem::plan(job, &options.shares, logs)?;
    files
        .install(&program, prefix, &agents)
        .map_err(|error| format!("can't install the programs on the nodes: {error}"))?;

    let namespaces = CloneFlags::CLONE_NEWNS | CloneFlags::CLONE_NEWNET | CloneFlags::CLONE_NEWIPC;
    let roots = unshare(namespaces)
        .map_err(io::Error::from)
        .and_then(|()| files.enter(names.len() + 1, &mut watch))
        .map_err(|error| format!("can't create the nodes' file system: {error}\n{NAMESPACE_ADVICE}"))?;
    check_installation(prefix, options.corosync_only)?;

    let quorum = if names.len() == 2 { TWO_NODES } else { "" };
    let corosync_conf = NETWORK.configuration_with(names.len(), quorum).replacen("totem {\n", QUICK_LINKS, 1);
    let plan = Plan {
        home: Path::new(HOME),
        disks: DISKS.into(),
        roots,
        corosync_conf: corosync_conf.replace("cluster_name: clusters", "cluster_name: sandbox"),
        network: NETWORK,
        has_pacemaker: !options.corosync_only,
        names,
    };
    Ok((plan, configuration, watch))
}

/// Reads the user's CIB. Fails if it has another node, which the cluster would try to fence for ever.
fn read_configuration(path: &Path, names: &[String]) -> Result<Document> {
    let describe = |cause| format!("can't use {}: {cause}", path.display());
    let cib = saved_cib::read(path).map_err(describe)?;

    let configuration = cib.child(cib.root(), Some("configuration"));
    let nodes = configuration.and_then(|configuration| cib.child(configuration, Some("nodes")));
    for node in nodes.into_iter().flat_map(|nodes| cib.elements(nodes)) {
        let id = cib.id(node).unwrap_or_default();
        let name = cib.attribute(node, "uname").unwrap_or_default();
        if name != format!("n{id}") || !names.iter().any(|known| known == name) {
            return Err(describe(format!(
                "it has the node {name} with id {id}, but the sandbox has only {}, with ids from 1. Remove the entry, or change --nodes",
                names.join(" ")
            )));
        }
    }
    Ok(cib)
}

/// Returns the absolute path of an agent.
fn find_agent(path: &Path) -> Result<PathBuf> {
    let describe = |cause| format!("can't use the agent {}: {cause}", path.display());
    let content = fs::read(path).map_err(|error| describe(error.to_string()))?;

    // The kernel would take these bytes for part of the interpreter's path, and the resource would only be "not installed".
    let first_line = content.split(|byte| *byte == b'\n').next().unwrap_or_default();
    if first_line.starts_with("\u{feff}".as_bytes()) || (first_line.starts_with(b"#!") && first_line.ends_with(b"\r")) {
        return Err(describe("it has Windows line ends or a byte order mark; convert it with dos2unix".to_owned()));
    }
    access(path, AccessFlags::X_OK).map_err(|_| describe("it is not executable; use chmod +x".to_owned()))?;
    std::path::absolute(path).map_err(|error| describe(error.to_string()))
}

/// Returns the absolute path of an empty directory.
fn create_log_directory(path: &Path) -> Result<PathBuf> {
    let create = || {
        fs::create_dir_all(path)?;
        if fs::read_dir(path)?.next().is_some() {
            return Err(io::Error::other("it is not empty; remove it, or name another one"));
        }
        path.canonicalize()
    };
    create().map_err(|error| format!("can't keep the logs in {}: {error}", path.display()))
}

/// Fails with advice if a node would lack something.
fn check_installation(prefix: &Path, is_corosync_only: bool) -> Result<()> {
    if let Some(reason) = lan::skip_reason() {
        return Err(format!("can't start virtual nodes: {reason}"));
    }

    let mut programs = vec!["corosync", "corosync-quorumtool"];
    if !is_corosync_only {
        programs.extend(["pacemakerd", "cibadmin", "crm_resource"]);
    }
    let advice = if is_corosync_only { "" } else { ", or use --corosync-only" };
    if let Some(missing) = programs.iter().find(|name| !Path::new("/usr/sbin").join(name).exists()) {
        return Err(format!(
            "{} has no sbin/{missing}; install Systole's daemons and tools there{advice}",
            prefix.display()
        ));
    }
    if is_corosync_only {
        return Ok(());
    }

    if !DAEMON_PROGRAMS.iter().any(|directory| Path::new(directory).join("pacemaker-based").exists()) {
        return Err(format!("{} has no lib/pacemaker; install Systole's daemons there{advice}", prefix.display()));
    }
    if !Path::new(SCHEMAS).join("pacemaker-3.9.rng").exists() {
        return Err(format!(
            "{SCHEMAS} lacks Pacemaker's schemas; install pacemaker-common (Debian) or pacemaker-schemas (Red Hat){advice}"
        ));
    }
    Ok(())
}

fn run_in_cluster(plan: Plan, configuration: Option<&Document>, job: &Job, streams: [OwnedFd; 3]) -> Reply {
    // The nodes end with this process. Dropping them would remove their disks, which may be the logs to keep.
    let nodes: &Nodes = Box::leak(Box::new(Nodes::create(plan)?));
    nodes.find_host(&job.host)?;
    nodes.start(None)?;
    if nodes.has_pacemaker() {
        configure(nodes, configuration)?;
    }

    let listener = UnixListener::bind(SOCKET).map_err(|error| format!("{SOCKET}: {error}"))?;
    thread::spawn(move || {
        for socket in listener.incoming().flatten() {
            thread::spawn(move || answer(nodes, &socket));
        }
    });

    // The command stays in the user's session, so that it can use the terminal.
    let status = spawn(nodes, job, streams, &[])?.wait();
    conclude(nodes, job, status).map_err(|reason| format!("{reason}. To outlive the nodes, run it with --on client"))
}

/// Adds the fence device and the user's configuration, and waits until the cluster has acted on them.
fn configure(nodes: &Nodes, users: Option<&Document>) -> Result<()> {
    let device = include_str!("files/fencing.xml").replace("@hosts@", &nodes.names().join(" "));
    nodes.merge_configuration(&device)?;

    if let Some(cib) = users
        && let Some(configuration) = cib.child(cib.root(), Some("configuration"))
    {
        let text = cib.text(configuration, Form::Formatted);
        nodes.merge_configuration(&text).map_err(|reason| format!("the cluster has refused --cib: {reason}"))?;
    }
    nodes.await_idle(TIMEOUT)
}

/// Carries out the request of a program in the sandbox.
fn answer(nodes: &Nodes, socket: &UnixStream) -> io::Result<()> {
    let reply = match protocol::receive(socket)? {
        (Request::Run(job), streams) => run_for_client(nodes, &job, streams, socket),
        (Request::Order(words), [_, output, _]) => {
            let words: Vec<&str> = words.iter().map(String::as_str).collect();
            orders::execute(nodes, &words).map(|text| {
                let _ignored = writeln!(File::from(output), "{}", text.trim_end()); // the reader may be gone
                0
            })
        }
    };
    protocol::reply(socket, &reply)
}

/// Runs a command until it exits. Kills it if its client goes away first.
fn run_for_client(nodes: &Nodes, job: &Job, streams: [OwnedFd; 3], mut socket: &UnixStream) -> Reply {
    // In the user's session, reading the terminal would stop the whole sandbox while a shell in it is in the foreground.
    let mut nsenter = spawn(nodes, job, streams, &["setsid"])?;
    let children = format!("/proc/{0}/task/{0}/children", nsenter.id());

    thread::scope(|scope| {
        let shutdown = socket;
        scope.spawn(move || {
            let _ignored = io::copy(&mut socket, &mut io::sink()); // an error also means that the client is gone

            // Without nsenter, nobody would reap the command, and its node could never be switched off.
            if let Ok(Ok(command)) = fs::read_to_string(children).map(|text| text.trim().parse()) {
                let _ignored = killpg(Pid::from_raw(command), Signal::SIGKILL); // it may have exited
            }
        });

        let status = nsenter.wait();
        let _ignored = shutdown.shutdown(Shutdown::Read); // the client may be gone
        conclude(nodes, job, status)
    })
}

/// Starts a job on its host, through the programs in `wrapper`.
fn spawn(nodes: &Nodes, job: &Job, [input, output, error]: [OwnedFd; 3], wrapper: &[&str]) -> Result<Child> {
    let mut command = nodes.command(nodes.find_host(&job.host)?, "env")?;
    command.args(wrapper).args(["env", "--chdir"]).arg(&job.directory).arg("--");

    // Other users can read arguments, so only PATH is one: the job's own may lack the programs that lead to it.
    let variables = job.environment.iter().map(|(name, value)| (name, value));
    command.env_clear().envs(variables.clone()).env("PATH", SYSTEM_PATH);
    if let Some((_, path)) = variables.rev().find(|(name, _)| *name == "PATH") {
        command.arg(["PATH=".as_ref(), path.as_os_str()].join("".as_ref()));
    }
    command.args(&job.command);

    command.stdin(input).stdout(output).stderr(error).spawn().map_err(|error| format!("nsenter: {error}"))
}

/// Returns a job's exit status as a shell would.
fn conclude(nodes: &Nodes, job: &Job, status: io::Result<ExitStatus>) -> Reply {
    let status = status.map_err(|error| format!("nsenter: {error}"))?;
    match (status.code(), status.signal()) {
        (Some(code), _) => Ok(code as u8),
        _ if !nodes.has_power(nodes.find_host(&job.host)?) => {
            Err(format!("{} has lost its power while the command ran there", job.host))
        }
        (None, signal) => Ok(128 + signal.unwrap_or_default() as u8),
    }
}

//! The process that owns a sandbox's nodes. It runs the user's command or trial, and meanwhile carries out orders.

use crate::{
    Result, chaos,
    cluster::Cluster,
    ids::Owners,
    jobs::{self, Handle, Running},
    mounts::MountWatch,
    options::Options,
    preparation::{Prepared, prepare},
    protocol::{self, Job, Reply, Request, SOCKET},
    status,
    trial::Trial,
};
use nix::{
    poll::{PollFd, PollFlags, PollTimeout, poll},
    unistd::Uid,
};
use std::{
    fs::File,
    io::{self, Read, Write},
    os::{
        fd::{AsFd, BorrowedFd, OwnedFd},
        unix::net::{UnixListener, UnixStream},
    },
    process,
    sync::OnceLock,
    thread,
    time::Duration,
};

/// The time that the command has to exit after the sandbox has got SIGTERM.
const GRACE: Duration = Duration::from_secs(5);

/// The pause after a connection could not be accepted, as for a lack of descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// The user's command, once it runs.
static COMMAND: OnceLock<Handle> = OnceLock::new();

/// Starts the cluster, carries out the request that arrives on standard input, and replies there. Returns only if it was not started
/// by a [launcher](crate::launcher).
pub fn serve(options: &Options) -> Result<u8> {
    if process::id() != 1 {
        return Err("--server is only for the sandbox's own use".to_owned());
    }
    let open = |stream: BorrowedFd<'_>| stream.try_clone_to_owned().map(UnixStream::from);
    let (Ok(launcher), Ok(assistant)) = (open(io::stdin().as_fd()), open(io::stdout().as_fd())) else {
        return Err("the server has no sockets".to_owned());
    };
    let launcher: &UnixStream = Box::leak(Box::new(launcher));
    let Ok((Request::Start(job, user), streams)) = protocol::receive(launcher) else {
        return Err("the server has got no command".to_owned());
    };

    let caller = Caller { socket: launcher, user: user.into(), job, streams: streams.map(File::from) };
    end(launcher, &run(options, caller, Owners::new(assistant)))
}

/// The launcher, and what it has sent.
struct Caller {
    socket: &'static UnixStream,
    user: Uid,
    job: Job,
    streams: [File; 3],
}

/// The user's standard input, for the time when no thread watches the launcher. Reading fails if that has got a signal or is gone.
struct Input<'a> {
    file: &'a File,
    launcher: &'a UnixStream,
}

impl Read for Input<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut sources =
            [self.launcher.as_fd(), self.file.as_fd()].map(|source| PollFd::new(source, PollFlags::POLLIN));
        poll(&mut sources, PollTimeout::NONE)?;
        if sources[0].any() == Some(true) {
            return Err(io::Error::other("the sandbox was interrupted"));
        }
        self.file.read(buffer)
    }
}

/// Replies to the launcher, and ends the sandbox.
fn end(launcher: &UnixStream, reply: &Reply) -> ! {
    let _ignored = protocol::write(launcher, reply); // it may be gone
    process::exit(0)
}

fn run(options: &Options, caller: Caller, owners: Owners) -> Reply {
    let Caller { socket: launcher, user, job, streams: [input, output, errors] } = caller;
    let say = |text: &str| {
        let _ignored = (&errors).write_all(format!("systole-sandbox: {}\n", text.trim_end()).as_bytes()); // the reader may be gone
    };

    // These two must be opened on the machine.
    let outside = options.name.as_deref().map(|name| listen_outside(user, name)).transpose()?;
    let report =
        options.junit.as_ref().map(|path| File::create(path).map_err(|error| format!("{}: {error}", path.display())));
    let report = report.transpose()?;

    let Prepared { mut recipe, watch, warnings } = prepare(options, &job, owners, Input { file: &input, launcher })?;
    watch_machine(launcher, watch);
    for warning in &warnings {
        say(warning);
    }
    let trial = options.trial.as_deref().zip(recipe.cib.as_mut());
    let trial = trial.map(|(resource, cib)| Trial::prepare(cib, resource, options)).transpose()?;

    // The nodes end with this process. Dropping them would remove their disks, which may be the logs to keep.
    let cluster: &Cluster = Box::leak(Box::new(Cluster::create(recipe)?));
    cluster.nodes.find_host(&job.host)?;

    // The script of --setup and a fence agent may give orders.
    serve_orders(cluster, UnixListener::bind(SOCKET).map_err(|error| format!("{SOCKET}: {error}"))?, None);
    cluster.set_up()?;
    if let Some(trial) = trial {
        return trial.run(cluster, &output, report);
    }
    cluster.start()?;
    if options.cib.is_some() || options.fence_agent.is_some() || options.remotes > 0 {
        let problems = status::describe_problems(&status::read(&cluster.nodes)?);
        if !problems.is_empty() {
            say(&format!("the cluster has started with problems:{problems}"));
        }
    }

    if let Some(listener) = outside {
        // Whoever reads the output of `up` waits until nobody can write to it.
        drop([input, output, errors]);
        serve_orders(cluster, listener, Some(launcher));
        protocol::write(launcher, &Reply::Ok(0)).map_err(|error| error.to_string())?;
        loop {
            thread::park();
        }
    }

    let commands_errors = errors.try_clone().map_err(|error| format!("the standard error: {error}"))?;
    let command = || run_command(cluster, &job, [input, output, commands_errors].map(OwnedFd::from));
    match options.chaos {
        Some(seed) => {
            chaos::accompany(cluster, seed.unwrap_or_else(|| (sys_os::random() as u32).into()), &say, command)
        }
        None => command(),
    }
}

fn listen_outside(user: Uid, name: &str) -> Result<UnixListener> {
    protocol::address(user, name).and_then(|address| UnixListener::bind_addr(&address)).map_err(|error| {
        match error.kind() {
            io::ErrorKind::AddrInUse => {
                format!("the sandbox `{name}` runs already; end it with: systole-sandbox down {name}")
            }
            _ => format!("the socket of the sandbox `{name}`: {error}"),
        }
    })
}

/// Starts the threads that end the sandbox: when the launcher is gone or has got a signal, and when a file system must be released.
fn watch_machine(launcher: &'static UnixStream, watch: MountWatch) {
    thread::spawn(move || end(launcher, &Err(format!("{}, so the sandbox has ended", watch.await_loss()))));

    thread::spawn(move || {
        let Some(signal) = protocol::await_signal(launcher) else { process::exit(0) };
        if let Some(command) = COMMAND.get() {
            command.signal(signal);

            // A further signal, or the launcher's end, shortens this.
            if launcher.set_read_timeout(Some(GRACE)).is_ok() {
                protocol::await_signal(launcher);
            }
        }
        end(launcher, &Ok(128 + signal as u8))
    });
}

fn run_command(cluster: &Cluster, job: &Job, streams: [OwnedFd; 3]) -> Reply {
    // The command stays in the user's session, so that it can use the terminal.
    let running = Running::start(&cluster.nodes, job, streams, &[])?;
    COMMAND.get_or_init(|| running.handle());
    running.wait().map_err(|reason| format!("{reason}. To outlive the nodes, run it with --on client"))
}

/// Answers the clients of a socket in the background. With the socket of the `keeper`, they can end the sandbox.
fn serve_orders(cluster: &'static Cluster, listener: UnixListener, keeper: Option<&'static UnixStream>) {
    thread::spawn(move || {
        for connection in listener.incoming() {
            match connection {
                Ok(socket) if protocol::require_same_user(&socket).is_ok() => {
                    thread::spawn(move || answer(cluster, &socket, keeper));
                }
                Ok(_) => {}
                Err(_) => thread::sleep(ACCEPT_PAUSE),
            }
        }
    });
}

fn answer(cluster: &Cluster, socket: &UnixStream, keeper: Option<&UnixStream>) -> io::Result<()> {
    let reply = match protocol::receive(socket)? {
        (Request::Run(job), streams) => jobs::run_for_client(&cluster.nodes, &job, streams, socket),
        (Request::Order(words), _) if words == ["down"] => match keeper {
            Some(keeper) => {
                (0..=cluster.nodes.client()).for_each(|host| cluster.nodes.power_off(host));
                let _ignored = protocol::write(socket, &Reply::Ok(0)); // the client may be gone
                end(keeper, &Ok(0))
            }
            None => Err("`down NAME` ends a sandbox of `up`, from outside".to_owned()),
        },
        (Request::Order(words), [_, output, _]) => {
            cluster.execute(&words.iter().map(String::as_str).collect::<Vec<_>>()).map(|text| {
                let _ignored = writeln!(File::from(output), "{}", text.trim_end()); // the reader may be gone
                0
            })
        }
        (Request::Start(..), _) => Err("the sandbox runs already".to_owned()),
    };
    protocol::write(socket, &reply)
}

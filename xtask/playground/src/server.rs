//! The process that owns the playground's nodes, and carries out the commands of consoles.
//!
//! A console connects to an abstract socket, which leaves no file behind, and sends one line. The reply is a line with `DONE` or
//! `failed`, and a text.

use super::{
    page, rehearsal,
    setup::{NETWORK, Setup},
};
use core_types::paths::PACEMAKER_FEATURES;
use nix::{
    sched::{CloneFlags, unshare},
    sys::socket::{getsockopt, sockopt::PeerCredentials},
};
use sandbox::{
    mounts::MountWatch,
    nodes::{Nodes, Plan},
    orders,
};
use std::{
    io::{self, BufRead, BufReader, Read, Write},
    os::{
        linux::net::SocketAddrExt,
        unix::net::{SocketAddr, UnixListener, UnixStream},
    },
    path::Path,
    process::{self, Command},
    thread,
    time::Duration,
};
use sys_namespaces::mount;
use virtual_hosts::cluster::power::install_script;
use xtask::{Result, layout, run};

/// The server's last line of output.
pub(super) const READY: &str = "ready";
pub(super) const DONE: &str = "done";

/// The directory with the scripts, the settings and the nodes' disks, in the server's own file system.
const HOME: &str = "/playground";

const SCRIPTS: [(&str, &str); 3] = [
    ("agent", include_str!("files/agent")),
    ("alert", include_str!("files/alert")),
    ("boot.local", include_str!("files/boot.local")),
];

/// The words before a command that take from it the capabilities which no namespace confines.
pub(super) const WITHOUT_MACHINE_RIGHTS: [&str; 3] =
    ["setpriv", "--inh-caps=-all", "--bounding-set=-mknod,-sys_module,-sys_pacct,-sys_rawio,-sys_time,-syslog"];

/// The directories of this machine that the nodes have, copy-on-write.
const SYSTEM: [&str; 7] = ["bin", "etc", "lib", "lib64", "sbin", "usr", "var"];

/// The port of the first node's page. The others follow it.
const FIRST_PORT: u16 = 9671;

/// Maximum length of a request in bytes.
const REQUEST_MAX: u64 = 4096;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

pub(crate) fn address(name: &str) -> io::Result<SocketAddr> {
    SocketAddr::from_abstract_name(format!("systole-playground-{name}"))
}

/// Returns the peer's process id. Fails unless it is root, because any user can bind or reach an abstract socket.
pub(super) fn require_root(stream: &UnixStream) -> io::Result<i32> {
    let peer = getsockopt(stream, PeerCredentials)?;
    if peer.uid() == 0 { Ok(peer.pid()) } else { Err(io::Error::other("its socket belongs to another user")) }
}

/// Runs the cluster until standard input closes. Its first line is the user's CIB as a JSON string, or `null`.
/// Starts the nodes, and answers consoles until its input ends.
pub fn serve(name: &str, stage: &Path) -> Result<()> {
    // Outside of the console's new namespaces, the sandbox would replace this machine's root.
    if process::id() != 1 {
        return Err("only `make playground` can start this server".to_owned());
    }
    let listener = address(name).and_then(|address| UnixListener::bind_addr(&address));
    let listener = listener.map_err(|error| format!("the playground's socket: {error}"))?;

    let line = io::stdin().lines().next().and_then(io::Result::ok).unwrap_or_default();
    let cib: Option<String> = serde_json::from_str(&line).map_err(|error| format!("the console's input: {error}"))?;
    let setup = cib.map_or_else(|| Ok(Setup::example()), |cib| rehearsal::plan(&cib))?;

    // A process with threads could not enter the namespace.
    let watch = leave_machine().map_err(|error| format!("can't create a mount namespace: {error}"))?;
    thread::spawn(move || {
        eprintln!("\n{}, so the playground has ended", watch.await_loss());
        process::exit(1);
    });
    thread::spawn(|| {
        let _ignored = io::copy(&mut io::stdin(), &mut io::sink()); // an error also means that the console is gone
        process::exit(0);
    });

    println!("Starting {} virtual nodes", setup.nodes.len());
    let mut sandbox = Command::new("sh");
    sandbox
        .args(["-ec", include_str!("files/sandbox.sh"), "sh"])
        .arg(stage)
        .arg(layout::root())
        .arg(PACEMAKER_FEATURES)
        .args(SYSTEM);
    run::output(&mut sandbox).map_err(|reason| format!("can't create the nodes' file system: {reason}"))?;
    let nodes = &start_nodes(setup)?;
    println!("{READY}");

    // A shutdown can take minutes, during which another console may want to cut the power.
    thread::scope(|scope| {
        for stream in listener.incoming().flatten().filter(|stream| require_root(stream).is_ok()) {
            scope.spawn(move || answer(nodes, &stream));
        }
    });
    Ok(())
}

/// Gives this process its own mounts. Returns the watch on the file systems that the nodes will hold.
fn leave_machine() -> io::Result<MountWatch> {
    let mut watch = MountWatch::open()?;
    for directory in SYSTEM {
        watch.hold(&Path::new("/").join(directory));
    }

    unshare(CloneFlags::CLONE_NEWNS)?;
    mount::follow_host()?;
    mount::create("proc", Path::new("/proc"), "")?;
    Ok(watch)
}

/// Boots all hosts, and waits until every node has joined the cluster.
fn start_nodes(setup: Setup) -> Result<Nodes> {
    let home = Path::new(HOME);
    let mut nodes = Nodes::create(Plan {
        home,
        disks: home.join("disks"),
        roots: vec!["/".into(); setup.nodes.len() + 1],
        names: setup.nodes.iter().map(|node| node.name.clone()).collect(),
        network: NETWORK,
        corosync_conf: setup.corosync_conf(),
        has_pacemaker: true,
        remotes: 0,
        has_quorum_device: false,
    })?;

    for (name, script) in SCRIPTS {
        install_script(home, name, script).map_err(|error| format!("{HOME}/{name}: {error}"))?;
    }
    for (host, port) in (0..setup.nodes.len()).zip(FIRST_PORT..) {
        let socket = nodes.lan().disk(host, "page");
        let address = page::forward(port, socket).map_err(|error| format!("the status page: {error}"))?;
        nodes.set_remark(host, format!("http://{address}/"));
    }
    if let Some(stubs) = setup.stubs {
        run::output(Command::new("sh").args(["-ec", include_str!("files/stubs.sh"), "sh"]).args(stubs))?;
    }

    nodes.start(Some(&setup.cib))?;
    Ok(nodes)
}

fn answer(nodes: &Nodes, mut stream: &UnixStream) -> io::Result<()> {
    stream.set_read_timeout(Some(REQUEST_TIMEOUT))?;
    stream.set_write_timeout(Some(REQUEST_TIMEOUT))?;
    let mut request = String::new();
    BufReader::new(stream.take(REQUEST_MAX)).read_line(&mut request)?;

    match execute(nodes, &request.split_whitespace().collect::<Vec<_>>()) {
        Ok(text) => write!(stream, "{DONE}\n{text}"),
        Err(reason) => write!(stream, "failed\n{reason}"),
    }
}

fn execute(nodes: &Nodes, words: &[&str]) -> Result<String> {
    let ["entrance", host] = words else { return orders::execute(nodes, words) };

    // These words, put before a command, run it on the host.
    let [setpriv, options @ ..] = WITHOUT_MACHINE_RIGHTS;
    let mut command = nodes.command(nodes.find_host(host)?, setpriv)?;
    command.args(options).arg("env");
    let words = std::iter::once(command.get_program()).chain(command.get_args());
    Ok(words.map(|word| word.to_string_lossy()).collect::<Vec<_>>().join(" ") + " --chdir=/root")
}

//! The process that owns the playground's nodes, and carries out the commands of consoles.
//!
//! A console connects to an abstract socket, which leaves no file behind, and sends one line. The reply is a line with `DONE` or
//! `failed`, and a text.

use super::{nodes::Nodes, rehearsal, setup::Setup};
use core_types::{MILLIS, paths::PACEMAKER_FEATURES};
use nix::sys::socket::{getsockopt, sockopt::PeerCredentials};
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
use virtual_hosts::network_conditions::{NetworkConditions, PathConditions};
use xtask::{Result, layout, run};

/// The server's last line of output.
pub(super) const READY: &str = "ready";
pub(super) const DONE: &str = "done";

/// Maximum length of a request in bytes.
const REQUEST_MAX: u64 = 4096;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum delay of packets in milliseconds.
const DELAY_MAX: u32 = 10_000;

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
        .arg(PACEMAKER_FEATURES);
    run::output(&mut sandbox).map_err(|reason| format!("can't create the nodes' file system: {reason}"))?;
    let nodes = &Nodes::start(setup)?;
    println!("{READY}");

    // A shutdown can take minutes, during which another console may want to cut the power.
    thread::scope(|scope| {
        for stream in listener.incoming().flatten().filter(|stream| require_root(stream).is_ok()) {
            scope.spawn(move || answer(nodes, &stream));
        }
    });
    Ok(())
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
    match *words {
        ["status"] => nodes.status(),
        ["nodes"] => Ok(nodes.describe()),
        ["entrance", host] => nodes.entrance(host),
        ["on", node] => nodes.power_on(node).map(|()| format!("{node} is booting")),
        ["off", node] => nodes.power_off(node).map(|()| format!("{node} is off")),
        ["stop", node] => nodes.shut_down(node).map(|()| format!("{node} has shut down")),
        ["cut", node, ref peers @ ..] => {
            nodes.set_links(node, peers, PathConditions::CUT)?;
            Ok("the link is cut".to_owned())
        }
        ["degrade", node, ref peers @ .., percent] => {
            let percent = parse_number(percent, "%", 100)?;
            nodes.set_links(node, peers, PathConditions { loss: percent * 10, ..PathConditions::OPEN })?;
            Ok(format!("the link drops {percent}% of its packets"))
        }
        ["delay", time] => {
            let milliseconds = parse_number(time, "ms", DELAY_MAX)?;
            let delay = u64::from(milliseconds) * MILLIS;
            nodes.lan().set_conditions(0, NetworkConditions { delay, ..NetworkConditions::default() });
            Ok(format!("every packet takes {milliseconds} ms"))
        }
        ["heal"] => {
            nodes.lan().heal_all();
            Ok("the network has no faults".to_owned())
        }
        _ => Err(format!("unknown or incomplete command `{}`; type help for the list", words.join(" "))),
    }
}

/// Parses a number that may be followed by its unit.
fn parse_number(text: &str, unit: &str, max: u32) -> Result<u32> {
    let number = text.strip_suffix(unit).unwrap_or(text).parse().ok();
    number.filter(|number| *number <= max).ok_or_else(|| format!("`{text}` is not a whole number from 0 to {max}"))
}

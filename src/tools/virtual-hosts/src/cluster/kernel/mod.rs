//! Members with their own kernels: User-Mode Linux runs on the member's virtual host, and takes its place on the networks. So power
//! cuts and network faults work as for other members. A reset restarts only that kernel.
//!
//! Such a member boots systemd and has packages instead of single files. It mounts the cluster's directory at `/shared`, where it
//! can only read and append. `/dev/ubdc` is an empty disk of its own, and `/dev/ubdd` is one that all members share.

use crate::{
    host::{Host, Outcome},
    waiting::{TIMEOUT, poll},
};
use nix::{
    sched::{CpuSet, sched_getaffinity},
    unistd::Pid,
};
use std::{
    io::{self, ErrorKind, Read, Write},
    net::{Shutdown, SocketAddr, TcpStream},
    path::Path,
    sync::atomic::{AtomicUsize, Ordering},
    time::{Duration, Instant},
};

/// The names and texts of the programs that an image must have in `/usr/local/sbin`.
pub const PROGRAMS: [(&str, &str); 2] =
    [("init", include_str!("init")), ("serve-commands", include_str!("serve-commands"))];

/// The address of `serve-commands`, as seen from the member's virtual host.
const SERVER: ([u8; 4], u16) = ([10, 78, 0, 2], 7000);

/// How soon a command notices that its member has lost its power.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Starts the kernel in the directory `images` on a host, without waiting for it. Changes to the images are kept in `disks`.
pub(super) fn boot(host: &Host, images: &Path, disks: &Path, shared: &Path) -> io::Result<()> {
    let mut command = host.command("sh");
    command.args(["-ec", include_str!("boot.sh"), "sh"]).args([images, disks, shared]).arg(next_cpu()?.to_string());
    let outcome = Outcome::of(&command.output()?);
    if outcome.success() { Ok(()) } else { Err(io::Error::other(outcome.stderr)) }
}

/// Returns each of this process's CPUs in turn.
fn next_cpu() -> io::Result<usize> {
    static BOOTS: AtomicUsize = AtomicUsize::new(0);

    let allowed = sched_getaffinity(Pid::from_raw(0))?;
    let cpus: Vec<usize> = (0..CpuSet::count()).filter(|cpu| allowed.is_set(*cpu) == Ok(true)).collect();
    Ok(cpus[BOOTS.fetch_add(1, Ordering::Relaxed) % cpus.len()])
}

/// Waits until a host's kernel has booted, and runs a program there for `seconds` at most.
pub(super) fn run(host: &Host, seconds: u32, arguments: &[&str]) -> io::Result<Outcome> {
    let mut stream = connect(host)?;
    stream.write_all([&["timeout", "-k", "2", &seconds.to_string()], arguments].concat().join("\0").as_bytes())?;
    stream.shutdown(Shutdown::Write)?;

    // A kernel that is gone does not close its connections.
    let deadline = Instant::now() + Duration::from_secs(seconds.into()) + TIMEOUT;
    let mut reply = Vec::new();
    stream.set_read_timeout(Some(POLL_INTERVAL))?;
    while let Err(error) = stream.read_to_end(&mut reply) {
        if !host.is_alive() {
            return Err(io::Error::other("the host has lost its power"));
        }
        if error.kind() != ErrorKind::WouldBlock || Instant::now() > deadline {
            return Err(io::Error::other(format!("the host hangs or was reset: {error}")));
        }
    }

    let reply = String::from_utf8_lossy(&reply);
    let mut parts = reply.splitn(3, '\0');
    let [status, stdout, stderr] = std::array::from_fn(|_| parts.next().unwrap_or_default().to_owned());
    Ok(Outcome { status, stdout, stderr })
}

fn connect(host: &Host) -> io::Result<TcpStream> {
    sys_namespaces::network::inside(host.network()?, || {
        let stream = poll(2 * TIMEOUT, || TcpStream::connect_timeout(&SocketAddr::from(SERVER), POLL_INTERVAL).ok());
        stream.ok_or_else(|| io::Error::other("the host's kernel has not booted; see its console.log"))
    })
}

//! The daemon of the AIS services. It connects `core-ais-engine` to corosync, to Pacemaker's fencer, to its clients and to the clocks.
//!
//! Counterpart: `aisexec` (openais 1.1.4). It keeps nothing on disk and needs no orderly end: the other nodes see it leave
//! the group. Each call passes this loop twice, so it waits in epoll itself and has no runtime.
#![forbid(unsafe_code)]

mod clients;
mod corosync;
mod pacemaker;
mod system;

use clap::Parser;
use clients::Clients;
use core_ais_engine::{Action, Identity, Server};
use core_ais_messages::{SOCKET, Time};
use core_types::{CsError, Level};
use corosync::Corosync;
use nix::errno::Errno;
use nix::sys::epoll::{Epoll, EpollCreateFlags, EpollEvent, EpollFlags};
use pacemaker::Pacemaker;
use std::convert::Infallible;
use std::process::ExitCode;
use sys_os::{LockError, LockFile};
use system::{log, now};

const PID_FILE: &str = "/run/aisd.pid";
/// The real-time priority: ahead of the programs that wait for answers, and behind corosync's token.
const PRIORITY: i32 = 1;
const MILLISECOND: Time = 1_000_000;
/// Longest sleep, in milliseconds. With `qb.ipc_type: socket`, only an attempt to read shows that corosync has ended.
const SLEEP_MAX: Time = 1000;
/// Sleep after corosync has refused a message, in milliseconds.
const RETRY_DELAY: Time = 2;

/// What epoll reports. Clients have lower numbers.
const GROUP: u64 = u64::MAX;
const QUORUM: u64 = GROUP - 1;
const LISTENER: u64 = GROUP - 2;
const FENCING: u64 = GROUP - 3;

/// Provides checkpoints, events, locks, message queues, membership and components to programs that use the AIS libraries
///
/// Runs in the foreground on each node of a corosync cluster, and logs to standard error. See aisd(8).
#[derive(Parser)]
#[command(version)]
struct Arguments;

/// The reason why the daemon ends.
#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error("Another aisd is running; its process id is in {PID_FILE}")]
    AlreadyRunning,
    #[error("Cannot write and lock {PID_FILE}; run aisd as root")]
    PidFile,
    #[error("Cannot listen on {SOCKET}: {0}")]
    Listen(std::io::Error),
    #[error("No connection to corosync ({}); start corosync, and then aisd", .0.name())]
    Corosync(#[from] CsError),
    #[error("Cannot start a thread: {0}")]
    Thread(std::io::Error),
    #[error("Cannot wait for events: {0}")]
    Poll(#[from] Errno),
}

fn main() -> ExitCode {
    sys_os::abort_on_panic(c"aisd");
    Arguments::parse();
    let Err(failure) = run();
    log(Level::Error, &failure);
    ExitCode::FAILURE
}

fn run() -> Result<Infallible, Failure> {
    let _lock = LockFile::acquire(PID_FILE.as_ref()).map_err(|error| match error {
        LockError::AlreadyRunning => Failure::AlreadyRunning,
        _ => Failure::PidFile,
    })?;
    // its thread must not inherit the real-time priority
    let mut pacemaker = Pacemaker::start().map_err(Failure::Thread)?;
    let mut corosync = Corosync::connect()?;
    if corosync.is_real_time()
        && let Err(errno) = sys_os::round_robin(PRIORITY)
    {
        log(Level::Notice, &format!("No real-time scheduling ({errno}); calls are slower on a busy node"));
    }
    let identity =
        Identity { node: corosync.node()?, incarnation: sys_os::random() as u64, boot_time: system::boot_time() };
    let mut server = Server::new(identity, system::processes);
    corosync.join(&mut server)?;
    let epoll = Epoll::new(EpollCreateFlags::EPOLL_CLOEXEC)?;
    let mut clients = Clients::listen(&epoll).map_err(Failure::Listen)?;
    for (fd, token) in [
        (corosync.group_fd(), GROUP),
        (corosync.quorum_fd(), QUORUM),
        (clients.fd(), LISTENER),
        (pacemaker.fd(), FENCING),
    ] {
        epoll.add(fd, EpollEvent::new(EpollFlags::EPOLLIN, token))?;
    }
    sys_os::notify_ready();
    let mut events = [EpollEvent::empty(); 64];
    loop {
        clients.close_silent(&mut server);
        carry_out(&mut server, &mut clients);
        pacemaker.ask(&server);
        corosync.store_survival(&server);
        let time = now();
        let longest = if corosync.send(&mut server, time)? { SLEEP_MAX } else { RETRY_DELAY };
        let left = server.deadline(time).saturating_sub(time.steady).saturating_add(MILLISECOND - 1) / MILLISECOND;
        let count = match epoll.wait(&mut events, left.clamp(0, longest) as u16) {
            Err(Errno::EINTR) => continue,
            result => result?,
        };
        if count == 0 {
            corosync.receive_quorum(&mut server)?;
        }
        for event in &events[..count] {
            match event.data() {
                GROUP => corosync.receive(&mut server)?,
                QUORUM => corosync.receive_quorum(&mut server)?,
                FENCING => {
                    corosync.refresh_settings(&mut server);
                    pacemaker.receive(&mut server);
                }
                LISTENER => clients.accept(|user, group| corosync.admit(user, group)),
                client => clients.serve(client, &mut server),
            }
        }
    }
}

/// Carries out the server's actions, and those that follow from sessions that end meanwhile.
fn carry_out(server: &mut Server, clients: &mut Clients) {
    loop {
        server.tick(now());
        for action in server.take_actions() {
            match action {
                Action::Answer(session, answer) => clients.answer(session, &answer),
                Action::Ring(session) => clients.ring(session),
                Action::Evict(session) => clients.evict(session),
                Action::Revoke(session) => clients.revoke(session),
                Action::Notice(line) => log(Level::Notice, &line),
                Action::Warning(line) => log(Level::Warning, &line),
            }
        }
        let ended = clients.take_ended();
        if ended.is_empty() {
            return;
        }
        for session in ended {
            server.close_session(session);
        }
    }
}

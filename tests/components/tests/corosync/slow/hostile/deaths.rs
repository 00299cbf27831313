//! Kills clients in every state. Each client is a process: this test, run again with its role in the environment.

use super::deaf::{join_group, send_message};
use super::{MESSAGE, SERVICES, Siege, ask, connect, noise};
use crate::slow::daemon::{Conf, Daemon};
use crate::slow::machine::in_namespaces;
use core_corosync_messages::cmap;
use core_corosync_messages::cpg::ipc as cpg;
use core_qb::ConnectionRequest;
use core_qb::ring::CHUNK_WRITING;
use core_types::mar::{MarName, RequestHeader};
use nix::sys::signal::Signal;
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use sys_qb::{Client, Errno};
use testkit::rogue::{Rogue, dial};
use zerocopy::IntoBytes;

/// Environment variable with the state in which a client is killed.
const ROLE: &str = "SYSTOLE_TEST_DIES";
/// The line that a client prints when it reached its state.
const THERE: &str = "ready to die";

/// Everything that a client keeps open until it is killed.
type State = Box<dyn std::any::Any>;
type Role = (&'static str, fn() -> State);

const ROLES: &[Role] = &[
    ("before its handshake", || Box::new(dial("cpg"))),
    ("in its handshake", in_the_handshake),
    ("after its handshake", || Box::new(SERVICES.map(connect))),
    ("with unread answers", answers_waiting),
    ("joined, with messages on their way", talking),
    ("joined, with more messages than it reads", behind),
    ("with a zero-copy buffer", zero_copy),
    ("while iterating", iterating),
    ("while tracking", tracking),
];

/// Roles for connections over ring buffers only.
const RING_ROLES: &[Role] = &[("holding the ring", holding_the_ring), ("in the middle of a request", half_a_request)];

fn in_the_handshake() -> State {
    let mut socket = dial("cpg").expect("a connection");
    socket.write_all(&ConnectionRequest::new(MESSAGE as u32).as_bytes()[..20]).expect("room");
    Box::new(socket)
}

fn header(id: i32) -> RequestHeader {
    RequestHeader::new(id, size_of::<RequestHeader>())
}

fn answers_waiting() -> State {
    let clients = SERVICES.map(connect);
    for client in &clients {
        for _ in 0..100 {
            let _ignored = client.send(&[header(0).as_bytes()]); // the ring buffer may be full
        }
    }
    Box::new(clients)
}

fn talking() -> State {
    let client = join_group(b"dying", 1);
    for _ in 0..50 {
        let _ignored = send_message(&client, &noise(1, 3000)); // the ring buffer may be full
    }
    Box::new(client)
}

/// The client does not read its events, so its own requests must wait.
fn behind() -> State {
    let client = join_group(b"dying", 2);
    let payload = noise(2, 100_000);
    let mut last = Instant::now();
    while last.elapsed() < Duration::from_millis(200) {
        match send_message(&client, &payload) {
            Ok(()) => last = Instant::now(),
            Err(errno) => assert_eq!(errno, Errno::EAGAIN),
        }
        std::thread::sleep(Duration::from_millis(1));
    }
    Box::new(client)
}

fn zero_copy() -> State {
    const SIZE: u64 = 1 << 16;
    let client = join_group(b"dying", 3);
    for name in ["/dev/shm/dying-1", "/dev/shm/dying-2"] {
        std::fs::write(name, [0; SIZE as usize]).expect("a file");
        let mut path = [0; cpg::ZC_PATH_MAX];
        path[..name.len()].copy_from_slice(name.as_bytes());
        let header = RequestHeader::new(cpg::request::ZC_ALLOC, size_of::<cpg::ZcAllocRequest>());
        assert_eq!(ask(&client, cpg::ZcAllocRequest { header, map_size: SIZE, path }.as_bytes()), 1, "a buffer");
    }
    Box::new(client)
}

fn iterating() -> State {
    let clients = (join_group(b"dying", 4), connect("cmap"));
    let group = core_corosync_messages::cpg::GroupName::new(b"dying").expect("a name");
    let groups = cpg::IterationInitializeRequest::new(cpg::iteration::ALL, group);
    let header = RequestHeader::new(cmap::request::ITER_INIT, size_of::<cmap::KeyRequest>());
    let keys = cmap::KeyRequest { header, key: MarName::new(b"").expect("a name") };
    for _ in 0..100 {
        assert_eq!(ask(&clients.0, groups.as_bytes()), 1);
        assert_eq!(ask(&clients.1, keys.as_bytes()), 1);
    }
    Box::new(clients)
}

fn tracking() -> State {
    let [cmap, cfg, quorum, votequorum] = ["cmap", "cfg", "quorum", "votequorum"].map(connect);
    let key = MarName::new(b"").expect("a name");
    let track = cmap::TrackRequest::new(key, 15, 1);
    assert_eq!(ask(&cmap, track.as_bytes()), 1);
    let sized = |id, rest: &[u8]| [RequestHeader::new(id, 16 + rest.len()).as_bytes(), rest].concat();
    let flags = core_types::mar::track::CURRENT | core_types::mar::track::CHANGES;
    assert_eq!(ask(&cfg, &sized(core_corosync_messages::cfg::request::TRACK_START, &[0; 8])), 1);
    let wanted = u64::from(flags);
    assert_eq!(ask(&quorum, &sized(core_corosync_messages::quorum::request::TRACK_START as i32, wanted.as_bytes())), 1);
    let start = core_corosync_messages::votequorum::ipc::request::TRACK_START as i32;
    assert_eq!(ask(&votequorum, &sized(start, [1, wanted].as_bytes())), 1);
    Box::new((cmap, cfg, quorum, votequorum))
}

fn rogue() -> Rogue {
    Rogue::connect("cpg", MESSAGE as u32).expect("a connection")
}

fn holding_the_ring() -> State {
    let rogue = rogue();
    rogue.write_chunk_header(0, 0, CHUNK_WRITING).expect("a file");
    Box::new(rogue)
}

fn half_a_request() -> State {
    let rogue = rogue();
    rogue.write_chunk_header(0, 1 << 19, CHUNK_WRITING).expect("a file");
    rogue.notify(1);
    Box::new(rogue)
}

/// Brings this process into a state and waits to be killed.
fn run_victim(role: &str) -> ! {
    let (_, reach) = ROLES.iter().chain(RING_ROLES).find(|(name, _)| *name == role).expect("a role");
    let _kept = reach();
    println!("\n{THERE}");
    loop {
        std::thread::park();
    }
}

/// Starts a client and waits until it reached its state.
fn start_victim(test: &str, role: &str) -> Child {
    let mut command = Command::new(std::env::current_exe().expect("this program"));
    command.args(["--exact", &format!("slow::{test}"), "--nocapture"]).env(ROLE, role).stdout(Stdio::piped());
    let mut child = command.spawn().expect("a process");
    let output = BufReader::new(child.stdout.take().expect("its output"));
    let there = output.lines().any(|line| line.is_ok_and(|line| line == THERE));
    assert!(there, "{role}: state not reached");
    child
}

fn end(mut child: Child) {
    child.kill().expect("a process to kill");
    child.wait().expect("its end");
}

fn deaths(test: &str, conf: Conf, roles: &[&[Role]]) {
    if let Ok(role) = std::env::var(ROLE) {
        run_victim(&role);
    }
    in_namespaces(test, || {
        conf.write();
        let mut siege = Siege::of(Daemon::start_serving());
        for (role, _) in roles.concat() {
            siege.run_attack(&format!("killed {role}"), || end(start_victim(test, role)));
        }
        during_sync(&mut siege, test, roles);
        siege.end();
    });
}

/// Kills all clients while the daemon is stopped for longer than the token timeout. The daemon forms its ring again,
/// and finds the clients dead afterwards.
fn during_sync(siege: &mut Siege, test: &str, roles: &[&[Role]]) {
    const NEW_RING: &str = "A new membership";
    let formed = siege.daemon.output().matches(NEW_RING).count();
    let children: Vec<Child> = roles.concat().iter().map(|(role, _)| start_victim(test, role)).collect();
    let sender: Client = join_group(b"dying", 99);
    crate::slow::daemon::send(siege.daemon.pid(), Signal::SIGSTOP);
    let _ignored = send_message(&sender, b"into the ring"); // there may be no room
    std::thread::sleep(Duration::from_millis(600));
    children.into_iter().for_each(end);
    drop(sender);
    crate::slow::daemon::send(siege.daemon.pid(), Signal::SIGCONT);
    siege.run_attack("killed during sync", || std::thread::sleep(Duration::from_millis(100)));
    let formed = siege.daemon.output().matches(NEW_RING).count() - formed;
    println!("formed its ring {formed} times meanwhile");
}

const TOKEN: &str = "token: 300";

#[test]
fn killed_clients_leave_nothing_behind_over_rings() {
    deaths(
        "hostile::deaths::killed_clients_leave_nothing_behind_over_rings",
        Conf { totem: TOKEN, ..Conf::default() },
        &[ROLES, RING_ROLES],
    );
}

#[test]
fn killed_clients_leave_nothing_behind_over_sockets() {
    let conf = Conf { totem: TOKEN, system: "qb_ipc_type: socket", ..Conf::default() };
    deaths("hostile::deaths::killed_clients_leave_nothing_behind_over_sockets", conf, &[ROLES]);
}

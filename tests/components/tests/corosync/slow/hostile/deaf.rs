//! Tests clients that never read their events.

use super::{MESSAGE, Siege, ask, connect, descriptors};
use crate::slow::daemon::{Conf, Daemon};
use crate::slow::machine::in_namespaces;
use core_corosync_engine::pace;
use core_corosync_messages::cpg::GroupName;
use core_corosync_messages::cpg::ipc::{JoinRequest, McastRequest};
use std::time::{Duration, Instant};
use sys_qb::{Client, Errno};
use zerocopy::IntoBytes;

/// The number of such clients.
const DEAF: usize = 6;
/// The daemon's maximum backlog for one client and for all clients, in KiB.
const ONE_BACKLOG: u64 = (pace::QUEUED_MAX >> 10) as u64;
const ALL_BACKLOGS: u64 = (pace::QUEUED_TOTAL_MAX >> 10) as u64;
/// Other memory that the daemon may need during the test, in KiB.
const MARGIN: u64 = 64 << 10;

/// Connects a client and joins a group.
pub(crate) fn join_group(group: &[u8], pid: u32) -> Client {
    let client = connect("cpg");
    let join = JoinRequest::new(GroupName::new(group).expect("a group's name"), pid, 0);
    assert_eq!(ask(&client, join.as_bytes()), 1, "join");
    client
}

/// Sends a message to the group, if there is room.
pub(crate) fn send_message(client: &Client, payload: &[u8]) -> Result<(), Errno> {
    client.send(&[McastRequest::new(2, payload.len()).as_bytes(), payload])
}

/// Returns the daemon's private memory in KiB.
pub(crate) fn private_memory(pid: u32) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).expect("its status");
    let line = status.lines().find_map(|line| line.strip_prefix("RssAnon:")).expect("a figure");
    line.trim().trim_end_matches(" kB").parse().expect("a number")
}

/// Sends messages to a group until its other members are disconnected because they do not read. Returns the daemon's
/// highest memory use in KiB.
fn send_until_disconnected(siege: &Siege, payload: &[u8]) -> u64 {
    let (pid, mut highest) = (siege.daemon.pid(), 0);
    let sender = join_group(b"deaf", 1);
    let before = descriptors(pid);
    let deaf: Vec<Client> = (0..DEAF).map(|index| join_group(b"deaf", 2 + index as u32)).collect();
    let (mut last_delivery, mut delivered, mut event) = (Instant::now(), 0, vec![0; MESSAGE]);
    while descriptors(pid) > before {
        let _ignored = send_message(&sender, payload); // there may be no room
        while let Ok(length) = sender.event(&mut event, 0) {
            delivered += length;
            last_delivery = Instant::now();
        }
        sender.drain_notifications().expect("the sender listens and stays");
        highest = highest.max(private_memory(pid));

        // The amount decides, because the time for it depends on how busy the machine is.
        assert!(delivered < pace::QUEUED_MAX * 5 / 4, "a client that never reads is still connected; {highest} KiB");
        assert!(last_delivery.elapsed() < Duration::from_secs(30), "the sender gets no more messages");
    }
    for client in deaf {
        let sent = send_message(&client, b"x");
        assert!(matches!(sent, Err(errno) if errno != Errno::EAGAIN), "the client is still connected: {sent:?}");
    }
    highest
}

fn deaf(test: &str, transport: &str, conf: Conf) {
    in_namespaces(test, || {
        conf.write();
        let mut siege = Siege::of(Daemon::start_serving());
        for length in [2000, 900_000] {
            let (before, mut highest) = (private_memory(siege.daemon.pid()), 0);
            let name = format!("{DEAF} members that never read, {length} bytes, {transport}");
            siege.run_attack(&name, || highest = send_until_disconnected(&siege, &vec![7; length]));
            let after = private_memory(siege.daemon.pid());
            println!("memory of the daemon: {name}: {before} KiB before, {highest} at most, {after} after");
            assert!(highest > ONE_BACKLOG * 9 / 10, "disconnected below the limit of one backlog: {highest} KiB");
            assert!(highest < ALL_BACKLOGS + MARGIN, "above the limit of all backlogs: {highest} KiB");
        }
        for reason in ["its unread events exceed 256 MiB", "all clients' unread events exceed 512 MiB"] {
            siege.daemon.wait_for(&format!("[{}]: {reason}", std::process::id()));
        }
        siege.end();
    });
}

#[test]
fn memory_is_returned_when_clients_that_never_read_have_gone() {
    in_namespaces("hostile::deaf::memory_is_returned_when_clients_that_never_read_have_gone", || {
        Conf::default().write();
        let daemon = Daemon::start_serving();
        let sender = join_group(b"deaf", 1);
        let before = private_memory(daemon.pid());
        let deaf: Vec<Client> = (0..DEAF).map(|index| join_group(b"deaf", 2 + index as u32)).collect();
        let (start, mut event) = (Instant::now(), vec![0; MESSAGE]);
        let mut await_memory = |is_sending: bool, is_reached: &dyn Fn(u64) -> bool| {
            while !is_reached(private_memory(daemon.pid())) {
                let _ignored = is_sending.then(|| send_message(&sender, &[7; 20_000])); // there may be no room
                while sender.event(&mut event, 0).is_ok() {}
                sender.drain_notifications().expect("the sender listens and stays");
                assert!(start.elapsed() < Duration::from_secs(30), "{} KiB", private_memory(daemon.pid()));
            }
        };
        await_memory(true, &|memory| memory > before + MARGIN);
        // a connection that is newer than the backlogs keeps the allocator from returning them unasked
        let _newer: Vec<Client> = (0..20).map(|index| join_group(b"other", 20 + index)).collect();
        drop(deaf);
        await_memory(false, &|memory| memory < before + MARGIN / 4);
    });
}

#[test]
fn clients_that_never_read_are_disconnected_over_rings() {
    deaf("hostile::deaf::clients_that_never_read_are_disconnected_over_rings", "rings", Conf::default());
}

#[test]
fn clients_that_never_read_are_disconnected_over_sockets() {
    let conf = Conf { system: "qb_ipc_type: socket", ..Conf::default() };
    deaf("hostile::deaf::clients_that_never_read_are_disconnected_over_sockets", "sockets", conf);
}

//! Targets for Systole's client libraries. A server sends them replies and events of any contents while they make calls. Any
//! result of a call is right, so that all results are ignored.

use crate::records;
use core_corosync_messages::cpg::GroupName;
use core_types::mar::ResponseHeader;
use core_types::{CsError, RingId};
use corosync_client::{
    Dispatch, EventSource, cfg::Cfg, cmap::Cmap, cpg::Cpg, quorum, quorum::Quorum, votequorum::Votequorum,
};
use nix::sched::{CloneFlags, unshare};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use sys_qb::{Accept, Connection, Server, TransportType};
use zerocopy::IntoBytes;

/// The kinds of steps.
pub mod step {
    /// The server replies to call number `selector`. `arg` is the error in the header, and `bytes` follow the header.
    pub const REPLY: u8 = 0;
    /// The server sends event number `arg`. `bytes` follow the header.
    pub const EVENT: u8 = 1;
    /// The server replies without a header.
    pub const RAW_REPLY: u8 = 2;
    /// The server sends an event without a header.
    pub const RAW_EVENT: u8 = 3;
    /// Number of kinds.
    pub const COUNT: u8 = 4;
}

/// The server's limit for messages, in bytes.
const TERMS: Accept = Accept { message_floor: 0, message_cap: 64 << 10, owner: None };
/// Number of refusals after the replies of the input, so that no call waits forever.
const REFUSALS: usize = 64;
/// Maximum time for a client to connect.
const TIMEOUT: Duration = Duration::from_secs(10);

thread_local! {
    static SERVERS: RefCell<BTreeMap<&'static str, Server>> = const { RefCell::new(BTreeMap::new()) };
}

/// Returns whether this thread can have servers with the names that clients know. It moves the thread to its own network
/// namespace, because a corosync of this machine may use the names.
pub fn can_run() -> bool {
    thread_local!(static ISOLATED: bool = unshare(CloneFlags::CLONE_NEWNET).is_ok());
    ISOLATED.with(|isolated| *isolated)
}

/// Connects a client to a server that sends the input. Returns the server's end of the connection, which must be kept as long
/// as the client, and the client.
fn connect_client<C: Send>(
    service: &'static str,
    input: &[u8],
    connect: impl FnOnce() -> Result<C, CsError> + Send,
) -> Option<(Connection, C)> {
    if !can_run() {
        return None;
    }
    SERVERS.with_borrow_mut(|servers| {
        let server = servers
            .entry(service)
            .or_insert_with(|| Server::bind(service, TransportType::Shm).expect("the namespace has no other server"));
        std::thread::scope(|scope| {
            let client = scope.spawn(connect);
            let connection = accept(server).map(|mut connection| {
                send_input(&mut connection, input);
                connection
            });
            let client = client.join().expect("connecting does not panic").ok();
            connection.zip(client)
        })
    })
}

fn accept(server: &Server) -> Option<Connection> {
    let begin = Instant::now();
    while begin.elapsed() < TIMEOUT {
        let Ok(Some(mut handshake)) = server.accept() else {
            std::thread::yield_now();
            continue;
        };
        while begin.elapsed() < TIMEOUT {
            match handshake.progress() {
                Ok(Some(_)) => return handshake.accept(TERMS).ok(),
                Ok(None) => std::thread::yield_now(),
                Err(_) => return None,
            }
        }
    }
    None
}

/// Sends the replies and events of the input. Leaves out those that do not fit.
fn send_input(connection: &mut Connection, input: &[u8]) {
    for record in records::read(input) {
        let error = i32::from(record.arg);
        let reply = ResponseHeader::new(0, size_of::<ResponseHeader>() + record.bytes.len(), error);
        let mut event = reply;
        (event.id, event.error) = (error, 1);
        let _ignored = match record.kind % step::COUNT {
            step::REPLY => connection.respond(&[reply.as_bytes(), record.bytes]),
            step::EVENT => connection.event(&[event.as_bytes(), record.bytes]),
            step::RAW_REPLY => connection.respond(&[record.bytes]),
            _ => connection.event(&[record.bytes]),
        };
    }
    let refusal = ResponseHeader::new(0, size_of::<ResponseHeader>(), CsError::Library as i32);
    for _ in 0..REFUSALS {
        let _ignored = connection.respond(&[refusal.as_bytes()]);
    }
    let _ignored = connection.flush();
}

/// Makes a call for each reply of the input.
fn each_call(input: &[u8], mut call: impl FnMut(u8)) {
    for record in records::read(input).take(REFUSALS / 2) {
        if matches!(record.kind % step::COUNT, step::REPLY | step::RAW_REPLY) {
            call(record.selector);
        }
    }
}

/// Tests libcpg's calls and events.
pub fn cpg(input: &[u8]) {
    let Some((_server, cpg)) = connect_client("cpg", input, || Cpg::connect_with_flags(1)) else { return };
    let group = GroupName::new(b"group").expect("a short name");
    each_call(input, |call| match call % 7 {
        0 => drop(cpg.join(group)),
        1 => drop(cpg.members(group)),
        2 => drop(cpg.local_node()),
        3 => drop(cpg.iteration_initialize(3, None)),
        4 => drop(cpg.iteration_next(1)),
        5 => drop(cpg.leave(group)),
        _ => drop(cpg.buffer_mcast(1)),
    });
    let _ignored = cpg.dispatch(Dispatch::All, |_| {});
    while let Ok(Some(_)) = cpg.try_next_event() {}
}

/// Tests libcfg's calls and events.
pub fn cfg(input: &[u8]) {
    let Some((_server, cfg)) = connect_client("cfg", input, Cfg::connect) else { return };
    each_call(input, |call| match call % 6 {
        0 => drop(cfg.ring_status()),
        1 => drop(cfg.node_status(1)),
        2 => drop(cfg.node_addresses(1)),
        3 => drop(cfg.local_node()),
        4 => drop(cfg.reload_config()),
        _ => drop(cfg.track_start(1)),
    });
    let _ignored = cfg.dispatch(Dispatch::All, |_| {});
}

/// Tests libcmap's calls and events.
pub fn cmap(input: &[u8]) {
    let Some((_server, cmap)) = connect_client("cmap", input, Cmap::connect) else { return };
    each_call(input, |call| match call % 7 {
        0 => drop(cmap.get(b"totem.version", 0)),
        1 => drop(cmap.get(b"totem.version", 100)),
        2 => drop(cmap.iter_init(Some(b"totem."))),
        3 => drop(cmap.iter_next(1)),
        4 => drop(cmap.track_add(Some(b"totem."), 7, ())),
        5 => drop(cmap.track_delete(1)),
        _ => drop(cmap.set(b"abc", 6, &[1, 2, 3, 4])),
    });
    while let Ok(Some(_)) = cmap.try_next_event() {}
}

/// Tests libquorum's calls and events.
pub fn quorum(input: &[u8]) {
    for model in [quorum::Model::V0, quorum::Model::V1] {
        let Some((_server, quorum)) = connect_client("quorum", input, || Quorum::connect_with_model(model)) else {
            return;
        };
        each_call(input, |call| match call % 3 {
            0 => drop(quorum.is_quorate()),
            1 => drop(quorum.track_start(3)),
            _ => drop(quorum.track_stop()),
        });
        let _ignored = quorum.dispatch(Dispatch::All, |_| {});
    }
}

/// Tests libvotequorum's calls and events.
pub fn votequorum(input: &[u8]) {
    let Some((_server, votes)) = connect_client("votequorum", input, Votequorum::connect) else { return };
    let name = core_corosync_messages::votequorum::encode_name(b"device").expect("a short name");
    each_call(input, |call| match call % 4 {
        0 => drop(votes.info(1)),
        1 => drop(votes.track_start(7, 3)),
        2 => drop(votes.qdevice_poll(name, 1, RingId::default())),
        _ => drop(votes.set_expected(3)),
    });
    let _ignored = votes.dispatch(Dispatch::All, |_| {});
}

//! A target with one service. Its clients, the other nodes and the ring do anything to it, in any order.

use crate::host::{host, pass, run_until_idle};
use crate::records;
use core_corosync_config::map::Value;
use core_corosync_engine::service::{Configuration, Peer, Service, SyncStep};
use core_types::mar::RequestHeader;
use core_types::{ConnId, CsError, NodeId, RingId};
use test_doubles::{FakeBufferFiles, FakeHost, FakeStateDirectory, Shared};
use zerocopy::IntoBytes;

/// The kinds of steps.
pub mod step {
    /// A client sends request number `arg`. `bytes` follow the header.
    pub const REQUEST: u8 = 0;
    /// Another node multicasts message number `arg`. `bytes` follow the header. `selector` is the node, with the flag
    /// [`SWAPPED`] if it has the other byte order.
    pub const DELIVER: u8 = 1;
    /// A client connects if its place is free.
    pub const CONNECT: u8 = 2;
    /// A client disconnects.
    pub const GONE: u8 = 3;
    /// The ring changes. `arg` has a bit for each node. Sync is aborted if `selector` is not 0.
    pub const RING: u8 = 4;
    /// `arg` milliseconds pass.
    pub const PASS: u8 = 5;
    /// A key of the map is set. `bytes` hold its name, a NUL and its value of type `selector`. The key is deleted if there is
    /// no NUL.
    pub const KEY: u8 = 6;
    /// Quorum changes. The partition is quorate if `selector` is not 0. `arg` has a bit for each node.
    pub const QUORUM: u8 = 7;
    /// A reload has ended. It has failed if `selector` is not 0.
    pub const RELOADED: u8 = 8;
    /// Totem's queue is full if `selector` is not 0, else it has room again.
    pub const FULL: u8 = 9;
    /// A reload has loaded new keys for totem.
    pub const CRYPTO: u8 = 10;
    /// Clients of other services have connected or disconnected.
    pub const CLIENTS: u8 = 11;
    /// The state is logged.
    pub const DUMP: u8 = 12;
    /// The contents of the zero-copy buffers change to `bytes`.
    pub const BUFFER: u8 = 13;
    /// Sets keys before the start. `bytes` hold lines `key=value`. Numbers have the type `u32`.
    pub const CONFIGURE: u8 = 14;
    /// Writes the file `ev_tracking` before the start.
    pub const FILE: u8 = 15;
    /// Number of kinds.
    pub const COUNT: u8 = 16;
    /// Flag in `selector` for the other byte order.
    pub const SWAPPED: u8 = 0x80;
}

/// Maximum number of clients at a time.
const CLIENTS: usize = 4;
/// Maximum waiting time of one step, in milliseconds.
const PASS_MAX: u64 = 60_000;

/// The files that some services use.
#[derive(Default)]
pub(crate) struct Files {
    /// The files that clients share as zero-copy buffers.
    pub(crate) buffers: Shared<FakeBufferFiles>,
    /// The state directory.
    pub(crate) state: Shared<FakeStateDirectory>,
}

struct Harness {
    files: Files,
    host: FakeHost,
    ring: RingId,
    service: Box<dyn Service>,
    clients: [Option<ConnId>; CLIENTS],
    next: u64,
}

/// Runs a stream of steps against a new service.
pub(crate) fn run(new: fn(&Files) -> Box<dyn Service>, input: &[u8]) {
    let files = Files::default();
    files.buffers.borrow_mut().shareable_any = Some(Vec::new());
    let service = new(&files);
    let ring = RingId { representative: NodeId(1), seq: 4 };
    let mut harness = Harness { files, host: host(service.id()), ring, service, clients: [None; CLIENTS], next: 1 };
    harness.configure(input);
    if harness.service.start(&mut harness.host).is_err() {
        return;
    }
    harness.run_until_idle();
    harness.connect(0);
    harness.connect(1);
    for record in records::read(input) {
        harness.step(&record);
        harness.run_until_idle();
    }
    harness.finish();
}

fn nodes(mask: u16) -> Vec<NodeId> {
    (0..16).filter(|bit| mask >> bit & 1 == 1 || *bit == 0).map(|bit| NodeId(bit + 1)).collect()
}

impl Harness {
    fn run_until_idle(&mut self) {
        run_until_idle(&mut self.host, &mut *self.service);
        let connected = self.host.clients.get_or_insert_default();
        self.clients.iter_mut().for_each(|place| *place = place.filter(|conn| connected.contains(conn)));
    }

    fn configure(&mut self, input: &[u8]) {
        let map = &mut self.host.map;
        let lines = "quorum.provider=corosync_votequorum\nnodelist.local_node_pos=0\nnodelist.node.0.nodeid=1\n\
                     nodelist.node.1.nodeid=2\nnodelist.node.2.nodeid=3\ntotem.config_version=1";
        let mut set = |lines: &str| {
            for (key, value) in lines.lines().filter_map(|line| line.split_once('=')) {
                let value = value.parse::<u32>().map_or_else(|_| Value::from(value), Value::from);
                // Invalid lines are skipped.
                let _ignored = map.set(key, value);
            }
        };
        set(lines);
        for record in records::read(input) {
            match record.kind % step::COUNT {
                step::CONFIGURE => set(&String::from_utf8_lossy(record.bytes)),
                step::FILE => {
                    drop(self.files.state.borrow_mut().insert("ev_tracking".to_owned(), record.bytes.to_vec()));
                }
                _ => {}
            }
        }
        self.host.map.discard_changes();
    }

    fn connect(&mut self, place: usize) {
        if self.clients[place].is_none() {
            let conn = ConnId(self.next);
            self.next += 1;
            self.clients[place] = Some(conn);
            self.host.clients.get_or_insert_default().insert(conn);
            let peer = Peer { pid: 100 + place as u32, uid: 0, gid: 0 };
            self.service.connected(&mut self.host, conn, peer);
        }
    }

    fn step(&mut self, record: &records::Record<'_>) {
        let place = usize::from(record.selector) % CLIENTS;
        let (host, service) = (&mut self.host, &mut *self.service);
        let on = record.selector != 0;
        match record.kind % step::COUNT {
            step::REQUEST => self.request(place, record),
            step::DELIVER => self.deliver(record),
            step::CONNECT => self.connect(place),
            step::GONE => {
                if let Some(conn) = self.clients[place].take() {
                    host.clients.get_or_insert_default().remove(&conn);
                    service.disconnected(host, conn);
                }
            }
            step::RING => self.ring(&nodes(record.arg), on),
            step::PASS => pass(host, service, u64::from(record.arg).min(PASS_MAX)),
            step::KEY => self.key(record),
            step::QUORUM => {
                host.quorate = on;
                host.quorum_updates.push_back((on, nodes(record.arg), self.ring));
            }
            step::RELOADED => service.reloaded(host, if on { Err(CsError::Library) } else { Ok(()) }),
            step::FULL => host.full = on,
            step::CRYPTO => service.crypto_loaded(host),
            step::CLIENTS => service.clients_changed(host),
            step::DUMP => service.dump(host),
            step::BUFFER => {
                let mut files = self.files.buffers.borrow_mut();
                files.open.values_mut().for_each(|file| *file = record.bytes.to_vec());
                files.shareable_any = Some(record.bytes.to_vec());
            }
            _ => {}
        }
    }

    fn request(&mut self, place: usize, record: &records::Record<'_>) {
        let kinds = self.service.requests().len();
        let (Some(conn), true) = (self.clients[place], kinds > 0) else { return };
        let id = u32::from(record.arg) % kinds as u32;
        let header = RequestHeader::new(id as i32, size_of::<RequestHeader>() + record.bytes.len());
        let message = [header.as_bytes(), record.bytes].concat();
        self.service.request(&mut self.host, conn, id, &message);
    }

    fn deliver(&mut self, record: &records::Record<'_>) {
        let Some(id) = record.arg.checked_rem(self.service.messages()) else { return };
        let swapped = record.selector & step::SWAPPED != 0;
        let number = i32::from(self.service.id() as u16) << 16 | i32::from(id);
        let mut header = RequestHeader::new(number, size_of::<RequestHeader>() + record.bytes.len());
        if swapped {
            (header.id, header.size) = (header.id.swap_bytes(), header.size.swap_bytes());
        }
        let message = [header.as_bytes(), record.bytes].concat();
        let from = NodeId(u32::from(record.selector & 0x0F));
        self.service.deliver(&mut self.host, id, &message, from, swapped);
    }

    /// Reports a transitional and a regular configuration to the service. Then runs a sync, if the service has one.
    fn ring(&mut self, members: &[NodeId], aborted: bool) {
        let (host, service) = (&mut self.host, &mut *self.service);
        let before = std::mem::take(&mut host.members);
        self.ring = RingId { representative: members[0], seq: self.ring.seq + 4 };
        let ring = self.ring;
        let both = |a: &[NodeId], b: &[NodeId], want| {
            a.iter().copied().filter(|node| b.contains(node) == want).collect::<Vec<_>>()
        };
        let (stay, left, joined) =
            (both(&before, members, true), both(&before, members, false), both(members, &before, false));
        host.members = before;
        let view = Configuration { ring, members: &stay, left: &left, joined: &[], transitional: true };
        service.handle_configuration(host, &view);
        host.members = members.to_vec();
        let view = Configuration { ring, members, left: &[], joined: &joined, transitional: false };
        service.handle_configuration(host, &view);
        if !service.takes_part_in_sync() {
            return;
        }
        service.sync_start(host, &stay, members, ring);
        for _ in 0..3 {
            if service.sync_process(host) == SyncStep::Done {
                break;
            }
        }
        run_until_idle(host, service);
        if aborted { service.sync_abort(host) } else { service.sync_activate(host) }
    }

    fn key(&mut self, record: &records::Record<'_>) {
        let mut parts = record.bytes.splitn(2, |&byte| byte == 0);
        let key = String::from_utf8_lossy(parts.next().unwrap_or_default());
        match parts.next().map(|value| Value::from_client(record.selector, value)) {
            Some(Ok(value)) => drop(self.host.map.set(&key, value)),
            Some(Err(_)) => {}
            None => drop(self.host.map.delete(&key)),
        }
    }

    /// Disconnects all clients and stops the service. Checks that it keeps nothing for clients.
    fn finish(mut self) {
        self.host.full = false;
        for conn in self.clients.into_iter().flatten() {
            self.host.clients.get_or_insert_default().remove(&conn);
            self.service.disconnected(&mut self.host, conn);
        }
        self.run_until_idle();
        assert_eq!(self.files.buffers.borrow().open.len(), 0, "buffers end with their clients");
        pass(&mut self.host, &mut *self.service, PASS_MAX);
        self.service.stop(&mut self.host);
        self.run_until_idle();
    }
}

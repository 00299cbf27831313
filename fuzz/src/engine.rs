//! A target with a complete host and its neighbour in a ring. The host receives requests for every service, wrong headers and
//! frames, and whatever the neighbour multicasts. Afterwards it must still answer a well-behaved client, and keep nothing for
//! the others.

use crate::mutate::edges;
use crate::records::{self, Record};

use core_corosync_config::map::Map;
use core_corosync_engine::Engine;
use core_corosync_engine::service::{Peer, Service, SyncStep};
use core_corosync_engine::sync::{Step, Sync};
use core_totem::{Action, Config, Group, Totem};
use core_types::mar::{RequestHeader, ResponseHeader};
use core_types::{ConnId, Guarantee, MILLIS, Nanos, NodeId, ServiceId};
use test_doubles::null_shell::NullShell;
use test_doubles::{FakeBufferFiles, FakeStateDirectory, Shared};
use zerocopy::{FromBytes, IntoBytes};

/// The kinds of steps.
pub mod step {
    /// Client `selector` sends `bytes` as a request, header included.
    pub const REQUEST: u8 = 0;
    /// `bytes` arrive as a frame.
    pub const FRAME: u8 = 1;
    /// The neighbour multicasts `bytes` to the services, or to sync if `selector` is not 0.
    pub const MULTICAST: u8 = 2;
    /// `arg` milliseconds pass.
    pub const PASS: u8 = 3;
    /// Recorded frame number `arg` arrives again. Each `[offset u16, edge, width]` in `bytes` changes it.
    pub const REPLAY: u8 = 4;
    /// Client `selector` connects or disconnects.
    pub const CLIENT: u8 = 5;
    /// The neighbour is cut off or connected again.
    pub const CUT: u8 = 6;
    /// Number of kinds.
    pub const COUNT: u8 = 7;
}

/// The services that have clients.
const CLIENTS: [ServiceId; 5] =
    [ServiceId::Cmap, ServiceId::Cfg, ServiceId::Cpg, ServiceId::Quorum, ServiceId::Votequorum];
const WELL_BEHAVED: ConnId = ConnId(1000);
const PEER: Peer = Peer { pid: 1, uid: 0, gid: 0 };
/// Maximum waiting time of one step and of all steps, in milliseconds.
const PASS_MAX: u64 = 500;
const PASSES_MAX: u64 = 3000;
/// Maximum number of recorded frames.
const SEEN_MAX: usize = 200;
/// Maximum number of frame exchanges at one moment. A token that requests a message in vain would go round forever.
const ROUNDS_MAX: usize = 500;

/// A node without services.
struct Neighbour {
    totem: Totem,
    sync: Sync,
    cut: bool,
}

struct Harness {
    engine: Engine,
    shell: NullShell,
    neighbour: Neighbour,
    seen: Vec<Vec<u8>>,
    /// The clients' connections, by service. `None`: the client has disconnected.
    clients: [Option<ConnId>; CLIENTS.len()],
    next: u64,
}

fn totem(node: u32, now: Nanos) -> Totem {
    let timers = Config { token: 200, token_retransmit: 47, hold: 28, consensus: 240, ..Config::new(NodeId(node)) };
    Totem::new(Config { merge: 50, ..timers }, now)
}

/// Runs a stream of steps.
pub fn run(input: &[u8]) {
    let mut harness = Harness::formed();
    let mut passed = 0;
    for record in records::read(input) {
        let millis = harness.step(&record).min(PASSES_MAX - passed);
        passed += millis;
        harness.pass(millis);
    }
    harness.neighbour.cut = false;
    harness.pass(3000);
    assert!(harness.is_answered(), "a well-behaved client is answered after the input");
    for conn in harness.clients.into_iter().flatten() {
        harness.engine.client_disconnected(&mut harness.shell, conn);
    }
    harness.pass(1000);
    assert!(harness.is_answered(), "a well-behaved client is answered after the others have left");
    assert_eq!(harness.shell.exits, 0, "no input makes the daemon exit");
}

impl Harness {
    fn formed() -> Harness {
        let mut map = Map::new();
        map.set("quorum.provider", "corosync_votequorum").unwrap();
        map.set("nodelist.node.0.nodeid", 1u32).unwrap();
        map.set("nodelist.node.1.nodeid", 2u32).unwrap();
        map.set("nodelist.local_node_pos", 0u32).unwrap();
        let shell = NullShell::at(1_000_000);
        let engine = Engine::new(NodeId(1), map, totem(1, shell.now));
        let neighbour = Neighbour { totem: totem(2, shell.now), sync: Sync::new(&[]), cut: false };
        let mut harness =
            Harness { engine, shell, neighbour, seen: Vec::new(), clients: [None; CLIENTS.len()], next: 0 };
        let services: Vec<Box<dyn Service>> = vec![
            Box::new(core_corosync_engine::cmap::Cmap::new()),
            Box::new(core_corosync_engine::cfg::Cfg::new()),
            Box::new(core_corosync_engine::cpg::Cpg::new(Shared::<FakeBufferFiles>::default())),
            Box::new(core_corosync_engine::monitor::Pload::new()),
            Box::new(core_corosync_engine::quorum::Quorum::new()),
            Box::new(core_corosync_engine::votequorum::Votequorum::new(Shared::<FakeStateDirectory>::default())),
        ];
        harness.engine.load(&mut harness.shell, services).unwrap();
        harness.engine.start(&mut harness.shell);
        harness.neighbour.totem.start(harness.shell.now);
        (0..CLIENTS.len()).for_each(|index| harness.toggle(index));
        harness.engine.client_connected(&mut harness.shell, WELL_BEHAVED, ServiceId::Quorum, PEER);
        harness.pass(1500);
        assert!(harness.engine.has_room() && harness.neighbour.totem.members().len() == 2, "the ring has formed");
        harness
    }

    fn toggle(&mut self, index: usize) {
        match self.clients[index].take() {
            Some(conn) => self.engine.client_disconnected(&mut self.shell, conn),
            None => {
                let conn = ConnId(self.next);
                self.next += 1;
                self.clients[index] = Some(conn);
                self.engine.client_connected(&mut self.shell, conn, CLIENTS[index], PEER);
            }
        }
    }

    /// Carries out a step. Returns how many milliseconds must pass afterwards.
    fn step(&mut self, record: &Record<'_>) -> u64 {
        let client = usize::from(record.selector) % CLIENTS.len();
        match record.kind % step::COUNT {
            step::REQUEST => {
                if let Some(conn) = self.clients[client] {
                    // The request may have to wait.
                    let _ignored = self.engine.client_request(&mut self.shell, conn, record.bytes);
                }
            }
            step::FRAME => self.engine.handle_frame(&mut self.shell, record.bytes),
            step::MULTICAST => {
                let group = if record.selector == 0 { Group::Services } else { Group::Sync };
                let totem = &mut self.neighbour.totem;
                // Totem's queue may be full.
                let _ignored = totem.multicast(self.shell.now, group, Guarantee::Agreed, &[record.bytes]);
            }
            step::PASS => return u64::from(record.arg).min(PASS_MAX),
            step::REPLAY => {
                let Some(at) = usize::from(record.arg).checked_rem(self.seen.len()) else { return 0 };
                let mut frame = self.seen[at].clone();
                edges(&mut frame, record.bytes);
                self.engine.handle_frame(&mut self.shell, &frame);
            }
            step::CLIENT => self.toggle(client),
            _ => self.neighbour.cut = !self.neighbour.cut,
        }
        self.run_until_idle();
        1
    }

    /// Runs both nodes and delivers their frames until nothing is left to do at this moment.
    fn run_until_idle(&mut self) {
        for _ in 0..ROUNDS_MAX {
            self.engine.run(&mut self.shell);
            let sent = self.neighbour.act(self.shell.now);
            if sent.is_empty() && self.shell.frames.is_empty() {
                return;
            }
            for (_, frame) in std::mem::take(&mut self.shell.frames) {
                self.remember(&frame);
                if !self.neighbour.cut {
                    self.neighbour.totem.handle_frame(self.shell.now, &frame);
                }
            }
            for frame in sent {
                self.remember(&frame);
                if !self.neighbour.cut {
                    self.engine.handle_frame(&mut self.shell, &frame);
                }
            }
            // an exchange of frames takes time
            self.shell.now += MILLIS / 5;
        }
    }

    fn remember(&mut self, frame: &[u8]) {
        if self.seen.len() < SEEN_MAX {
            self.seen.push(frame.to_vec());
        }
    }

    fn pass(&mut self, millis: u64) {
        let until = self.shell.now + millis * MILLIS;
        while self.shell.now < until {
            self.run_until_idle();
            let due = [self.engine.next_deadline(), self.neighbour.totem.next_timeout()];
            let next = due.into_iter().flatten().min().unwrap_or(until).min(until);
            self.shell.now = next.max(self.shell.now + MILLIS / 10);
            self.neighbour.totem.handle_timeout(self.shell.now);
        }
        self.run_until_idle();
    }

    fn is_answered(&mut self) -> bool {
        self.shell.answers.clear();
        let request = RequestHeader::new(0, size_of::<RequestHeader>());
        // The answer is checked below.
        let _ignored = self.engine.client_request(&mut self.shell, WELL_BEHAVED, request.as_bytes());
        self.run_until_idle();
        self.shell.answers.iter().any(|(conn, answer)| {
            *conn == WELL_BEHAVED && ResponseHeader::read_from_prefix(answer).is_ok_and(|(header, _)| header.error == 1)
        })
    }
}

impl Neighbour {
    fn multicast(&mut self, now: Nanos, message: Vec<u8>) {
        if self.totem.multicast(now, Group::Sync, Guarantee::Agreed, &[&message]).is_err() {
            self.sync.refused(message);
        }
    }

    /// Carries out the actions of its totem and its sync. Returns the frames that it sends.
    fn act(&mut self, now: Nanos) -> Vec<Vec<u8>> {
        let mut sent = Vec::new();
        loop {
            if let Some(step) = self.sync.next_step() {
                match step {
                    Step::Multicast(message) => self.multicast(now, message),
                    Step::AwaitToken => self.totem.notify_token(now),
                    Step::Process(_) => self.sync.processed(SyncStep::Done),
                    Step::Completed => self.totem.finish_sync(now),
                    _ => {}
                }
                continue;
            }
            let Some(action) = self.totem.next_action(now) else { return sent };
            match action {
                Action::SendToken { frame, .. } | Action::Multicast { frame, .. } => sent.push(frame.to_vec()),
                Action::Deliver(delivery) if delivery.group == Group::Sync => {
                    self.sync.deliver(delivery.from, &delivery.message, delivery.swapped);
                }
                Action::Configuration(configuration) if configuration.transitional => {
                    self.sync.abort();
                    self.sync.transitional(&configuration.members);
                }
                Action::Configuration(configuration) => self.sync.start(&configuration.members, configuration.ring),
                Action::TokenSent => self.sync.token(),
                _ => {}
            }
        }
    }
}

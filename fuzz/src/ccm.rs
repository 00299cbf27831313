//! CCM: what its daemon reads from peers, and what its clients read from the daemon.

use crate::records::{self, Writer};
use core_heartbeat_engine::ccm::{Action, Ccm, Roster, Timing};
use core_heartbeat_messages::client::ccm::{Member, Membership, Notice, Tracker};
use core_heartbeat_messages::{Message, decode, encode, field, frame, kind};
use core_types::Now;
use std::{collections::VecDeque, time::Duration};

const NAMES: [&str; 3] = ["a", "b", "c"];

fn roster(node: usize) -> Roster {
    Roster::new(NAMES.map(str::to_owned).into(), NAMES[node]).expect("valid names")
}

/// Starts a daemon whose cookies are the same each time, so that recorded messages fit.
fn start(node: usize) -> Ccm {
    let timing = Timing { keepalive: Duration::from_secs(1), deadtime: Duration::from_secs(6) };
    let mut daemon = Ccm::new(roster(node), &[], timing, Now { random: (node as u128) << 32, ..Now::default() });
    daemon.tick(Now::default());
    daemon
}

/// Gives each record's message to the selected daemon, after `arg` milliseconds. Clients must accept what the daemon publishes.
pub fn peers(input: &[u8]) {
    let mut daemons = [0, 1, 2].map(start);
    let mut now = Now::default();
    for record in records::read(input) {
        let node = usize::from(record.selector) % NAMES.len();
        let daemon = &mut daemons[node];
        now.monotonic += Duration::from_millis(record.arg.into());
        daemon.tick(now);
        daemon.handle_message(&decode(record.bytes).unwrap_or_default(), now);
        assert!(daemon.deadline() > now.monotonic, "the daemon would not sleep");
        for action in daemon.take_actions() {
            if let Action::Publish { membership, .. } = action {
                assert!(membership.members.iter().any(|member| member.id as usize == node));
                assert!(
                    read_stream(&stream(&[Notice::Nodes(roster(node).list()), Notice::Membership(membership)]))
                        .is_some()
                );
            }
        }
    }
}

/// Returns what each daemon receives while the cluster forms, loses its leader, and gets it back.
pub fn peers_seeds() -> Vec<Vec<u8>> {
    let mut daemons = [0, 1, 2].map(start);
    let mut received = [(); 3].map(|()| Writer::new());
    for status in ["up", "dead", "active"] {
        let mut queue =
            VecDeque::from([Message::new(kind::STATUS).with(field::SOURCE, "c").with(field::STATUS, status)]);
        while let Some(message) = queue.pop_front() {
            for (node, name) in NAMES.into_iter().enumerate() {
                if message.text(field::DESTINATION).is_none_or(|destination| destination == name) {
                    received[node].put(0, node as u8, 0, &encode(&message));
                    daemons[node].handle_message(&message, Now::default());
                }
                for action in daemons[node].take_actions() {
                    if let Action::Send(sent) = action {
                        queue.push_back(sent.with(field::SOURCE, name));
                    }
                }
            }
        }
    }
    received.map(|writer| writer.0).into()
}

/// Reads the input as a client reads its socket.
pub fn client(input: &[u8]) {
    read_stream(input);
}

/// Returns a stream with each kind of notice.
pub fn client_seeds() -> Vec<Vec<u8>> {
    let of = |ids: [u32; 2]| {
        Notice::Membership(Membership {
            instance: 2,
            has_quorum: true,
            members: ids.map(|id| Member { id, born: 1 }).into(),
        })
    };
    vec![stream(&[Notice::Nodes(roster(0).list()), of([0, 1]), Notice::InFlux, of([0, 2]), Notice::Evicted])]
}

fn stream(notices: &[Notice]) -> Vec<u8> {
    notices.iter().flat_map(|notice| frame::wrap(&notice.encode()).expect("a small notice")).collect()
}

/// Returns `None` if a client would end the connection.
fn read_stream(bytes: &[u8]) -> Option<()> {
    let mut frames = frame::Decoder::default();
    let mut tracker = Tracker::default();
    tracker.include_inquorate();
    frames.push(bytes);
    while let Some(payload) = frames.pop().ok()? {
        let notice = Notice::decode(payload).ok()?;
        assert_eq!(Notice::decode(&notice.encode()).as_ref(), Ok(&notice));
        tracker.handle_notice(notice).ok()?;
    }
    Some(())
}

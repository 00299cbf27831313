//! Links between Systole and libknet, with all kinds of encryption and compression.

use core_types::NodeId;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use std::net::{SocketAddr, UdpSocket};
use std::time::{Duration, Instant};
use sys_knet::{Compression, Crypto, Endpoints, FRAME_MAX, Links, Pings, Policy, Protocol, Received};

/// The position of the target node in a frame.
const TARGET: usize = 4;
const TIMEOUT: Duration = Duration::from_secs(20);
const NONE: Compression<'_> = Compression { model: "none", level: 0, threshold: 0 };

/// One end of a link.
struct End {
    links: Box<dyn Links>,
    node: u32,
    buffer: Vec<u8>,
}

/// Builds a frame for one node, or for all (0).
fn frame(target: u32, length: usize, content: u8) -> Vec<u8> {
    let mut frame = vec![content; length.max(TARGET + 4)];
    frame[TARGET..TARGET + 4].copy_from_slice(&target.to_ne_bytes());
    frame.iter_mut().skip(TARGET + 4).step_by(97).enumerate().for_each(|(index, byte)| *byte = index as u8);
    frame
}

impl End {
    /// Runs due work, and returns a frame if one has arrived.
    fn step(&mut self) -> Option<Vec<u8>> {
        while self.links.next_line().is_some() {}
        match self.links.receive(&mut self.buffer).unwrap() {
            Received::Frame(length) => Some(self.buffer[..length].to_vec()),
            Received::Busy | Received::Nothing => None,
        }
    }

    fn other(&self) -> NodeId {
        NodeId(3 - self.node)
    }
}

/// Connects two ends. The second uses libknet; `first_protocol` selects the implementation of the first.
fn connect(first_protocol: Protocol, crypto: &Crypto<'_>, compression: &Compression<'_>) -> [End; 2] {
    let port = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
    let address = |node: u32| SocketAddr::from(([127, 0, 0, node as u8], port));
    let mut ends = [(1, first_protocol), (2, Protocol::Sctp)].map(|(node, protocol)| {
        let links = sys_knet::open(NodeId(node), protocol, TARGET, true).unwrap();
        let mut end = End { links, node, buffer: vec![0; FRAME_MAX] };
        let other = end.other();
        if crypto.hash != "none" {
            end.links.set_crypto(crypto, 1).unwrap();
            end.links.use_crypto(1).unwrap();
            end.links.allow_clear(false).unwrap();
        }
        end.links.set_compression(compression).unwrap();
        end.links.add_node(other, Policy::Passive).unwrap();
        let ends = Endpoints { local: address(node), remote: address(other.0) };
        end.links.add_link(other, 0, Protocol::Udp, ends).unwrap();
        end.links.set_pings(other, 0, Pings { interval: 50, timeout: 5000, precision: 2048 }).unwrap();
        end.links.set_pong_count(other, 0, 1).unwrap();
        end.links.enable_link(other, 0, true).unwrap();
        end
    });
    wait(&mut ends, |ends| ends.iter().all(|end| end.links.is_reachable(end.other()) == Some(true)));
    ends
}

/// Runs both ends until a condition holds.
fn wait(ends: &mut [End; 2], holds: impl Fn(&[End; 2]) -> bool) {
    let start = Instant::now();
    while !holds(ends) {
        assert!(start.elapsed() < TIMEOUT, "the condition does not hold after {TIMEOUT:?}");
        ends.iter_mut().for_each(|end| drop(end.step()));
        std::thread::sleep(Duration::from_millis(5));
    }
}

/// Waits until both ends have found the MTU. Until then, a change of libknet's settings can wait for a probe that the other end
/// does not answer, because it runs in the same thread.
fn await_mtu(ends: &mut [End; 2]) {
    let status = |end: &End| end.links.link_status(end.other(), 0).unwrap();
    wait(ends, |[one, other]| status(one) == status(other) && status(one).mtu > 1500);
}

/// Waits until both ends have new pongs. New keys make libknet probe the MTU again, and such a wait can take the link down.
fn await_pongs(ends: &mut [End; 2]) {
    let pongs = |end: &End| end.links.link_statistics(end.other(), 0).unwrap().rx_pong_packets;
    let before = ends.each_ref().map(pongs);
    let is_up = |(end, before): (&End, _)| pongs(end) > before + 1 && end.links.is_reachable(end.other()) == Some(true);
    wait(ends, |ends| ends.iter().zip(before).all(is_up));
}

/// Waits for the next frame of an end. `what` describes it in the panic message.
fn next(ends: &mut [End; 2], at: usize, what: &str) -> Vec<u8> {
    let start = Instant::now();
    while start.elapsed() < TIMEOUT {
        ends[1 - at].step();
        if let Some(frame) = ends[at].step() {
            return frame;
        }
        let mut fds = [PollFd::new(ends[at].links.fd(), PollFlags::POLLIN)];
        poll(&mut fds, PollTimeout::from(5u8)).unwrap();
    }
    panic!("{what}: no frame after {TIMEOUT:?}");
}

/// Sends frames of many lengths in both directions, to one node and to all.
fn exchange_frames(ends: &mut [End; 2], what: &str) {
    for (index, length) in [8, 99, 101, 1400, 1500, 20_000, 65_000, FRAME_MAX].into_iter().enumerate() {
        for (from, to) in [(0, 1), (1, 0)] {
            let target = if index % 2 == 0 { 0 } else { ends[to].node };
            let frame = frame(target, length, index as u8 + 1);
            ends[from].links.send((target != 0).then_some(NodeId(target)), &frame).unwrap();
            let what = format!("{what}: {length} bytes from {}", ends[from].node);
            assert!(next(ends, to, &what) == frame, "{what}");
        }
    }
}

const CLEAR: Crypto<'_> = Crypto { model: "none", cipher: "none", hash: "none", key: &[] };

#[test]
fn frames_pass_both_ways() {
    exchange_frames(&mut connect(Protocol::Udp, &CLEAR, &NONE), "clear");
    exchange_frames(&mut connect(Protocol::Sctp, &CLEAR, &NONE), "libknet's own");
}

#[test]
fn frames_with_all_ciphers_and_hashes_are_accepted() {
    let key: Vec<u8> = (0..=255).collect();
    // no combination without a cipher: libknet then reads past its own packets at this MTU
    for (model, cipher, hash) in [
        ("openssl", "aes256", "sha256"),
        ("nss", "aes256", "sha512"),
        ("openssl", "aes192", "sha384"),
        ("nss", "aes192", "sha1"),
        ("openssl", "aes128", "md5"),
        ("nss", "aes128", "sha256"),
    ] {
        let crypto = Crypto { model, cipher, hash, key: &key };
        exchange_frames(&mut connect(Protocol::Udp, &crypto, &NONE), &format!("{model} {cipher} {hash}"));
    }
}

#[test]
fn compressed_frames_are_accepted() {
    for model in sys_knet::compression_models() {
        let compression = Compression { model: &model, level: 5, threshold: 0 };
        let mut ends = connect(Protocol::Udp, &CLEAR, &compression);
        exchange_frames(&mut ends, &model);
        for end in &ends {
            let statistics = end.links.statistics().unwrap();
            assert!(statistics.tx_compressed_packets >= 6 && statistics.rx_compressed_packets >= 6, "{model}");
        }
    }
}

#[test]
fn frames_arrive_while_keys_change() {
    let (old, new) = ([7; 128], [9; 200]);
    let crypto = Crypto { model: "openssl", cipher: "aes256", hash: "sha256", key: &old };
    let mut ends = connect(Protocol::Udp, &crypto, &NONE);
    let changed = Crypto { model: "openssl", cipher: "aes128", hash: "sha1", key: &new };
    await_mtu(&mut ends);
    ends.iter_mut().for_each(|end| end.links.set_crypto(&changed, 2).unwrap());
    for turned in 0..2 {
        ends[turned].links.use_crypto(2).unwrap();
        await_pongs(&mut ends);
        exchange_frames(&mut ends, "one of both keys");
    }
    ends.iter_mut().for_each(|end| end.links.set_crypto(&CLEAR, 1).unwrap());
    await_pongs(&mut ends);
    exchange_frames(&mut ends, "new keys");
}

#[test]
fn disabled_links_and_nodes_without_links_can_be_removed() {
    let mut ends = connect(Protocol::Udp, &CLEAR, &NONE);
    await_mtu(&mut ends);
    for end in &mut ends {
        let other = end.other();
        assert!(end.links.remove_node(other).is_err(), "it has a link");
        assert!(end.links.remove_link(other, 0).is_err(), "it is on");
        end.links.enable_link(other, 0, false).unwrap();
        end.links.remove_link(other, 0).unwrap();
        end.links.remove_node(other).unwrap();
        assert!(!end.links.has_node(other) && end.links.links().is_empty());
    }
}

#[test]
fn both_implementations_count_the_same_traffic() {
    let mut ends = connect(Protocol::Udp, &CLEAR, &NONE);
    await_mtu(&mut ends);
    exchange_frames(&mut ends, "counted");
    let counted = [0, 1].map(|end| ends[end].links.link_statistics(ends[end].other(), 0).unwrap());
    let data = |at: usize| (counted[at].tx_data_packets, counted[at].tx_data_bytes);
    assert_eq!(data(0), data(1));
    assert_eq!(counted[0].rx_data_packets, counted[1].rx_data_packets);
    assert_eq!(counted[0].rx_data_bytes, counted[1].rx_data_bytes);
    assert_eq!(counted[0].mtu, counted[1].mtu);
    assert_eq!(counted[0].up_count, counted[1].up_count);
}

/// Pings are sent although packets arrive without a pause.
#[test]
fn pings_are_sent_during_a_flood_of_packets() {
    let mut ends = connect(Protocol::Udp, &CLEAR, &NONE);
    let pings = |end: &End| end.links.link_statistics(end.other(), 0).unwrap().tx_ping_packets;
    let (before, start) = (pings(&ends[0]), Instant::now());
    while pings(&ends[0]) < before + 5 {
        assert!(start.elapsed() < TIMEOUT, "no pings while frames come");
        (0..20).for_each(|_| drop(ends[1].links.send(None, &frame(0, 60_000, 1))));
        ends[0].step();
    }
}

/// A stopping Corosync passes the token on, sends its leave message and exits. The token can come back to its closed port
/// before the leave message is read.
#[test]
fn the_last_frame_of_a_peer_arrives_although_its_port_is_reported_as_closed() {
    let mut ends = connect(Protocol::Udp, &CLEAR, &NONE);
    exchange_frames(&mut ends, "before");
    await_mtu(&mut ends);
    let [mut staying, mut leaving] = ends;

    let last = frame(0, 100, 7);
    leaving.links.send(None, &last).unwrap();
    drop(leaving);
    staying.links.send(None, &frame(0, 100, 8)).unwrap();

    let (start, mut received) = (Instant::now(), Vec::new());
    while staying.links.is_reachable(staying.other()) == Some(true) {
        assert!(start.elapsed() < TIMEOUT, "the closed port is not noticed");
        received.extend(staying.step());
    }
    assert_eq!(received, [last]);
}

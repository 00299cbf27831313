//! Attacks with complete messages: their contents are wrong, or there are too many of them.

use super::{Attack, MESSAGE, SERVICES, ask, connect, noise};
use core_corosync_messages::cmap;
use core_corosync_messages::cpg::ipc as cpg;
use core_types::mar::{MarName, RequestHeader};
use nix::sys::stat::Mode;
use nix::unistd::mkfifo;
use std::os::unix::fs::FileExt;
use std::time::{Duration, Instant};
use sys_qb::{Client, Errno};
use zerocopy::IntoBytes;

pub(super) const ATTACKS: &[Attack] = &[
    ("unknown requests", unknown),
    ("headers with a wrong size", lying_headers),
    ("requests cut short at every length", cut_short),
    ("names and texts without a NUL", without_a_nul),
    ("the largest messages, and larger", largest),
    ("zero-copy files that are none, or change", zero_copy),
    ("answers that are not read", answers_not_taken),
    ("requests without a pause from 20 clients", without_a_pause),
    ("reloads without a pause", reloads),
    ("one change with 4096 trackers", many_trackers),
];

const HEADER: usize = size_of::<RequestHeader>();
/// More than the length of any request without its payload, in bytes.
const LONGEST: usize = 600;
/// The duration of attacks without an end of their own.
const WHILE: Duration = Duration::from_millis(400);

/// Returns the number of a service's requests.
fn count_requests(service: &str) -> i32 {
    match service {
        "cmap" => 10,
        "cfg" => 12,
        "cpg" => 13,
        "quorum" => 5,
        _ => 10,
    }
}

/// Returns the maximum length of a request with random contents. The shortened requests would shut down the node or end
/// its quorum if they were complete.
fn longest(service: &str, id: i32) -> usize {
    if matches!((service, id), ("cfg", 2..=4) | ("votequorum", 1 | 2)) { HEADER + 3 } else { LONGEST }
}

/// A client that connects again whenever it is disconnected.
struct ReconnectingClient {
    service: &'static str,
    client: Client,
    buffer: Vec<u8>,
}

impl ReconnectingClient {
    fn connect(service: &'static str) -> ReconnectingClient {
        ReconnectingClient { service, client: connect(service), buffer: vec![0; MESSAGE] }
    }

    fn send(&mut self, message: &[u8]) {
        match self.client.send(&[message]) {
            Ok(()) | Err(Errno::EAGAIN) => {}
            Err(_) => self.client = connect(self.service),
        }
        while self.client.receive(&mut self.buffer, 0).is_ok() {}
        while self.client.event(&mut self.buffer, 0).is_ok() {}
        let _ignored = self.client.drain_notifications(); // the connection may have ended
    }
}

fn message(id: i32, size: i32, body: &[u8]) -> Vec<u8> {
    let mut header = RequestHeader::new(id, 0);
    header.size = size;
    [header.as_bytes(), body].concat()
}

fn valid_message(id: i32, body: &[u8]) -> Vec<u8> {
    message(id, (HEADER + body.len()) as i32, body)
}

fn unknown() {
    for service in SERVICES {
        let mut client = ReconnectingClient::connect(service);
        let known = count_requests(service);
        for id in [-1, -2, -4, i32::MIN, known, known + 1, 255, 256, 1 << 16, i32::MAX] {
            for length in [0, 8, 300] {
                client.send(&valid_message(id, &noise(length as u64, length)));
            }
        }
        // libqb's request to disconnect
        client.send(&valid_message(-3, &[]));
    }
}

fn lying_headers() {
    for service in SERVICES {
        let mut client = ReconnectingClient::connect(service);
        for id in 0..count_requests(service) {
            for size in [0, 1, 15, 16, 17, 1 << 20, (1 << 20) + 1, i32::MAX, -1, -16, i32::MIN] {
                for length in [0, 1, 8, 280, 5000] {
                    // A correct size is for other attacks.
                    if size as usize != HEADER + length {
                        client.send(&message(id, size, &noise(length as u64, length)));
                    }
                }
            }
        }
    }
}

fn cut_short() {
    for service in SERVICES {
        let mut client = ReconnectingClient::connect(service);
        for id in 0..count_requests(service) {
            for length in 1..longest(service, id) {
                let body = noise(length as u64, length.saturating_sub(HEADER));
                client.send(&valid_message(id, &body)[..length]);
                // Smaller numbers pass more of the checks.
                let small: Vec<u8> = body.iter().enumerate().map(|(at, byte)| byte * u8::from(at % 8 == 0)).collect();
                client.send(&valid_message(id, &small)[..length]);
            }
        }
    }
}

fn without_a_nul() {
    for service in SERVICES {
        let mut client = ReconnectingClient::connect(service);
        for id in 0..count_requests(service) {
            for byte in [b'x', 0xFF] {
                client.send(&valid_message(id, &vec![byte; longest(service, id) - HEADER]));
                // a valid length, but no NUL
                let mut body = vec![byte; longest(service, id) - HEADER];
                body.iter_mut().zip([255, 0, 0, 0, 0, 0, 0, 0]).for_each(|(to, from)| *to = from);
                client.send(&valid_message(id, &body));
            }
        }
    }
    let key = MarName::new(b"hostile.text").expect("a name");
    let cmap = connect("cmap");
    for (length, value) in [(5, &b"xxxxx"[..]), (5, b"x"), (u64::MAX, b"x"), (1 << 32, b"x"), (0, b"x")] {
        let mut set = cmap::SetRequest::new(key, 11, value);
        set.value_len = length;
        let _ignored = ask(&cmap, &[set.as_bytes(), value].concat()); // may be accepted or refused
    }
}

fn largest() {
    for service in SERVICES {
        let mut client = ReconnectingClient::connect(service);
        let most = client.client.max_message();
        for id in (0..count_requests(service)).filter(|&id| longest(service, id) == LONGEST) {
            for length in [most, most - 1, most - 4, most - 24] {
                client.send(&valid_message(id, &noise(3, length - HEADER)));
            }
        }
    }
}

fn zero_copy() {
    const SIZE: u64 = 1 << 16;
    let client = connect("cpg");
    let allocate = |name: &[u8], map_size: u64| {
        let mut path = [b'x'; cpg::ZC_PATH_MAX];
        path[..name.len()].copy_from_slice(name);
        let header = RequestHeader::new(cpg::request::ZC_ALLOC, size_of::<cpg::ZcAllocRequest>());
        ask(&client, cpg::ZcAllocRequest { header, map_size, path }.as_bytes())
    };
    let file = "/dev/shm/hostile";
    std::os::unix::fs::symlink("/etc/corosync/corosync.conf", file).expect("a link");
    assert_ne!(allocate(b"/dev/shm/hostile\0", SIZE), 1, "a link");
    std::fs::remove_file(file).expect("a link");
    mkfifo(file, Mode::S_IRWXU).expect("a pipe");
    assert_ne!(allocate(b"/dev/shm/hostile\0", SIZE), 1, "a pipe");
    std::fs::remove_file(file).expect("a pipe");
    std::fs::write(file, [0; SIZE as usize]).expect("a file");
    for (name, size) in [
        (&b"/dev/shm/hostile"[..], SIZE),
        (b"/dev/shm/../shm/hostile\0", SIZE),
        (b"/etc/corosync/corosync.conf\0", 1),
        (b"/dev/shm\0", SIZE),
        (b"\0", SIZE),
        (b"/dev/shm/hostile\0", SIZE + 1),
        (b"/dev/shm/hostile\0", u64::MAX),
    ] {
        assert_ne!(allocate(name, size), 1, "{name:?}, {size} bytes");
    }
    let kept = std::fs::File::options().read(true).write(true).open(file).expect("a file");
    assert_eq!(allocate(b"/dev/shm/hostile\0", SIZE), 1, "a good one");
    let number = |at| {
        let mut number = [0; 8];
        kept.read_exact_at(&mut number, at).expect("its start");
        u64::from_ne_bytes(number)
    };
    let server_address = number(8);
    let header = RequestHeader::new(cpg::request::ZC_EXECUTE, size_of::<cpg::ZcExecuteRequest>());
    for length in [u32::MAX, 1 << 31, 1 << 20, SIZE as u32] {
        kept.write_all_at(&length.to_ne_bytes(), 16 + 32).expect("a length");
        for server_address in [server_address, server_address + 1, 0, u64::MAX] {
            assert_ne!(ask(&client, cpg::ZcExecuteRequest { header, server_address }.as_bytes()), 1, "{length} bytes");
        }
    }
    kept.set_len(0).expect("an empty file");
    assert_ne!(ask(&client, cpg::ZcExecuteRequest { header, server_address }.as_bytes()), 1, "cut off");
}

fn answers_not_taken() {
    for service in SERVICES {
        let client = connect(service);
        let start = Instant::now();
        while start.elapsed() < WHILE / 4 && !matches!(client.send(&[&valid_message(0, &[])]), Err(Errno::ENOTCONN)) {}
    }
}

fn without_a_pause() {
    let mut clients: Vec<ReconnectingClient> =
        (0..20).map(|index| ReconnectingClient::connect(SERVICES[index % 5])).collect();
    let start = Instant::now();
    while start.elapsed() < WHILE {
        for client in &mut clients {
            for _ in 0..50 {
                let _ignored = client.client.send(&[&valid_message(0, &[])]); // may be full or disconnected
            }
            client.send(&valid_message(0, &[]));
        }
    }
    let disconnecting = std::thread::spawn(|| drop(clients));
    crate::slow::daemon::wait_until("the clients to disconnect", || disconnecting.is_finished());
}

fn reloads() {
    let mut clients: Vec<ReconnectingClient> = (0..4).map(|_| ReconnectingClient::connect("cfg")).collect();
    let start = Instant::now();
    while start.elapsed() < WHILE {
        clients.iter_mut().for_each(|client| client.send(&valid_message(7, &[])));
    }
}

fn many_trackers() {
    let client = connect("cmap");
    let key = MarName::new(b"hostile.").expect("a name");
    for instance in 0..core_corosync_engine::cmap::TRACKERS_MAX as u64 {
        let track = cmap::TrackRequest::new(key, 15, instance);
        assert_eq!(ask(&client, track.as_bytes()), 1, "tracker {instance}");
    }
    let start = Instant::now();
    for value in 0u32.. {
        let key = MarName::new(b"hostile.number").expect("a name");
        let set = cmap::SetRequest::new(key, 6, value.as_bytes());
        match client.send(&[set.as_bytes(), value.as_bytes()]) {
            Err(Errno::ENOTCONN) => break,
            Err(Errno::EAGAIN) => std::thread::sleep(Duration::from_micros(100)),
            _ => assert!(start.elapsed() < Duration::from_secs(60), "a client that never reads is still connected"),
        }
    }
}

//! Clients that break the protocol: each loses only its own connection. Meanwhile a correct client gets every reply, and
//! no files or descriptors are left.

mod common;
#[path = "common/rogue.rs"]
pub mod rogue;

use common::{Echo, leftovers};
use core_qb::ring::{CHUNK_READY, header};
use rogue::{FILES, Part, Ring, Rogue, dial};
use std::io::Write;
use std::os::unix::net::UnixStream;
use std::time::Duration;
use sys_qb::Client;

fn descriptors() -> usize {
    std::fs::read_dir("/proc/self/fd").unwrap().count()
}

/// Runs an attack while a correct client keeps calling, then checks what is left. Keeps the connections that the attack
/// returns open for one more call: a server that waits for them does not answer it.
fn under_attack<T: Send>(name: &str, attack: impl FnOnce(&str) -> T + Send) {
    let before = descriptors();
    let echo = Echo::start(name);
    let client = Client::connect(&echo.name, 4096).unwrap();
    let check = || {
        let mut reply = [0; 64];
        assert_eq!(client.call(&[&[9; 32]], &mut reply, 5000), Ok(32), "{name}");
        assert_eq!(client.event(&mut reply, 5000), Ok(32), "{name}");
        client.drain_notifications().unwrap();
    };
    check();
    std::thread::scope(|scope| {
        let attacking = scope.spawn(|| attack(&echo.name));
        while !attacking.is_finished() {
            check();
        }
        let _open = attacking.join().unwrap();
        check();
    });
    check();
    drop(client);
    drop(echo);
    assert_eq!(leftovers(), Vec::<String>::new(), "{name}");
    assert_eq!(descriptors(), before, "{name}: leaked descriptors");
}

fn connect(service: &str) -> Rogue {
    Rogue::connect(service, 4096).unwrap()
}

#[test]
fn attackers_lose_only_their_own_connection() {
    under_attack("noise", |service| {
        for seed in 0..200u32 {
            let bytes: Vec<u8> = (0..=seed % 97).map(|index| (index * 167 + seed * 31) as u8).collect();
            let _ignored = dial(service).unwrap().write_all(&bytes);
        }
    });
    under_attack("half-open", |service| {
        let mut sockets: Vec<UnixStream> = (0..200).map(|_| dial(service).unwrap()).collect();
        for socket in &mut sockets {
            let _ignored = socket.write_all(&[0xFF; 11]);
        }
        std::thread::sleep(Duration::from_millis(300));
        sockets
    });
    under_attack("greedy", |service| drop(Rogue::connect(service, u32::MAX)));
    under_attack("no-marker", |service| {
        let rogue = connect(service);
        rogue.write_chunk_header(0, 16, 0).unwrap();
        rogue.count(1).unwrap();
        rogue.notify(1);
        assert!(rogue.is_dropped());
    });
    for length in [u32::MAX, 1 << 31, (2 << 20) + 1, 20_000] {
        under_attack("length", |service| {
            let rogue = connect(service);
            rogue.inject(length).unwrap();
            assert!(rogue.is_dropped(), "length {length}");
        });
    }
    under_attack("empty", |service| {
        let rogue = connect(service);
        rogue.inject(0).unwrap();
        assert!(rogue.is_dropped());
    });
    for position in [u32::MAX, 1 << 31, 4096] {
        under_attack("positions", |service| {
            let rogue = connect(service);
            for ring in [Ring::Request, Ring::Response, Ring::Event] {
                let words = [header::READ, header::WRITE, header::WORDS].map(|at| (at, position));
                rogue.write_words(ring, Part::Header, &words).unwrap();
            }
            rogue.inject(32).unwrap();
            assert!(rogue.is_dropped(), "position {position}");
        });
    }
    for (ring, part) in FILES {
        under_attack("truncation", |service| {
            let rogue = connect(service);
            rogue.write_chunk_header(0, 32, CHUNK_READY).unwrap();
            // truncated first: otherwise the server may have finished the request already
            rogue.file(ring, part).unwrap().set_len(0).unwrap();
            if (ring, part) != (Ring::Request, Part::Header) {
                rogue.count(1).unwrap();
            }
            rogue.notify(1);
            assert!(rogue.is_dropped(), "{part:?} of {ring:?}");
        });
    }
    // values that make glibc's sem_post() abort because of an unknown operation, or block, when it wakes a waiter
    for flags in [0x7Fu32, 0x81] {
        under_attack("semaphores", |service| {
            let rogue = connect(service);
            for ring in [Ring::Response, Ring::Event] {
                let words = [(0, u32::MAX), (4, u32::MAX), (8, flags)].map(|(at, word)| (header::SEMAPHORE + at, word));
                rogue.write_words(ring, Part::Header, &words).unwrap();
            }
            rogue.inject(32).unwrap();
            std::thread::sleep(Duration::from_millis(200));
            rogue
        });
    }
    under_attack("deaf", |service| {
        // never reads its events: this service disconnects it when the ring buffer is full
        let rogue = connect(service);
        let mut position = 0;
        for _ in 0..200 {
            let _ignored = rogue.write_chunk_header(position, 2000, CHUNK_READY);
            let _ignored = rogue.count(1);
            rogue.notify(1);
            position = (position + 502) % rogue.words();
            std::thread::sleep(Duration::from_millis(2));
        }
        assert!(rogue.is_dropped());
    });
}

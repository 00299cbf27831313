//! Tests a daemon that runs out of descriptors or shared memory.

use super::{MESSAGE, SERVICES, Siege, ask, connect, measure_answer, raise_descriptor_limit};
use crate::slow::daemon::{Conf, Daemon, READY, binary};
use crate::slow::machine::{in_namespaces, mount};
use core_qb::ring::CHUNK_READY;
use core_types::mar::RequestHeader;
use nix::fcntl::{FallocateFlags, fallocate};
use std::os::unix::net::UnixStream;
use std::process::Command;
use std::time::Duration;
use sys_qb::{Client, Errno};
use testkit::rogue::{Part, Ring, Rogue, dial};
use zerocopy::IntoBytes;

/// The daemon's limit on descriptors.
const FEW: u32 = 100;
const RELOAD: i32 = core_corosync_messages::cfg::request::RELOAD;

/// Connects until the daemon refuses.
fn connect_until_refused() -> (Vec<Client>, Errno) {
    let mut clients = Vec::new();
    for index in 0..1000 {
        match Client::connect(SERVICES[index % 5], MESSAGE) {
            Ok(client) => clients.push(client),
            Err(errno) => return (clients, errno),
        }
    }
    panic!("1000 connections and none refused");
}

fn without_descriptors(test: &str, conf: Conf) {
    in_namespaces(test, || {
        raise_descriptor_limit();
        conf.write();
        let limited = format!("ulimit -n {FEW}; exec {ours} -f", ours = binary());
        let mut daemon = Daemon::start(Command::new("sh").args(["-c", &limited]));
        daemon.wait_for(READY);
        let cfg = connect("cfg");
        let siege = Siege::of(daemon);
        let reload = RequestHeader::new(RELOAD, size_of::<RequestHeader>());
        siege.run_attack("no descriptors left", || {
            let (clients, errno) = connect_until_refused();
            println!("{} connections with {FEW} descriptors, then: {errno}", clients.len());
            assert!(clients.len() > 5 && errno == Errno::EMFILE, "{} connections, then {errno}", clients.len());
            for client in &clients {
                assert!(client.send(&[RequestHeader::new(0, 16).as_bytes()]).is_ok(), "an old connection");
            }
            // The daemon needs descriptors for a reload.
            assert_eq!(ask(&cfg, reload.as_bytes()), 1, "a reload");
            drop(clients);
        });
        siege.run_attack("all descriptors taken by half-open connections", || {
            let sockets: Vec<UnixStream> = (0..500).filter_map(|index| dial(SERVICES[index % 5]).ok()).collect();
            std::thread::sleep(Duration::from_millis(300));
            assert_eq!(ask(&cfg, reload.as_bytes()), 1, "a reload");
            drop(sockets);
        });
        drop(cfg);
        drop(connect("cpg"));
        siege.end();
    });
}

#[test]
fn connections_are_refused_without_descriptors() {
    without_descriptors("hostile::shortage::connections_are_refused_without_descriptors", Conf::default());
}

#[test]
fn connections_are_refused_without_descriptors_over_sockets() {
    let conf = Conf { system: "qb_ipc_type: socket", ..Conf::default() };
    without_descriptors("hostile::shortage::connections_are_refused_without_descriptors_over_sockets", conf);
}

#[test]
fn connections_are_refused_without_shared_memory() {
    in_namespaces("hostile::shortage::connections_are_refused_without_shared_memory", || {
        Conf::default().write();
        mount(&["-t", "tmpfs", "-o", "size=16m", "small", "/dev/shm"]);
        let mut siege = Siege::of(Daemon::start_serving());
        siege.run_attack("shared memory full of connections", || {
            let (clients, errno) = connect_until_refused();
            println!("{} connections in 16 MiB, then: {errno}", clients.len());
            assert!(!clients.is_empty() && errno == Errno::ENOSPC, "{} connections, then {errno}", clients.len());
            for client in &clients {
                assert!(client.send(&[RequestHeader::new(0, 16).as_bytes()]).is_ok(), "an old connection");
            }
        });
        siege.daemon.wait_for("No space left on device (28). Make room in /dev/shm.");
        siege.run_attack("shared memory full, and rings with holes", || {
            for ring in [Ring::Request, Ring::Response, Ring::Event] {
                let rogue = Rogue::connect("cpg", MESSAGE as u32).expect("a connection");
                let file = rogue.file(ring, Part::Data).expect("a file");
                rogue.write_chunk_header(0, 1 << 16, CHUNK_READY).expect("a file");
                let hole = FallocateFlags::FALLOC_FL_PUNCH_HOLE | FallocateFlags::FALLOC_FL_KEEP_SIZE;
                fallocate(&file, hole, 0, 1 << 20).expect("a hole");
                let _ignored = std::fs::write("/dev/shm/full", vec![1; 16 << 20]); // fills what is left
                rogue.count(1).expect("a file");
                rogue.notify(1);
                assert!(ring == Ring::Event || rogue.is_dropped(), "{ring:?} has no memory");
                assert!(Client::connect("cpg", MESSAGE).is_err(), "connected without shared memory");
                std::fs::remove_file("/dev/shm/full").expect("a file");
            }
        });
        measure_answer(&connect("quorum"), "afterwards");
        siege.end();
    });
}

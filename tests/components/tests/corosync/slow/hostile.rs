//! Tests the daemon with clients that break the rules. A well-behaved client is served during and after each attack.
//! Its slowest answer is printed; use `--nocapture` on an idle host. In the end, no descriptors, files or connections
//! of the attackers are left.

mod datagrams;
pub(crate) mod deaf;
mod deaths;
mod handshakes;
mod requests;
mod rings;
mod shortage;
mod users;

use crate::slow::daemon::{Conf, Daemon, names, wait_until};
use crate::slow::machine::in_namespaces;
use core_types::mar::{RequestHeader, ResponseHeader};
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::signal::Signal;
use std::time::{Duration, Instant};
use sys_qb::Client;
use zerocopy::{FromBytes, IntoBytes};

const SERVICES: [&str; 5] = ["cmap", "cfg", "cpg", "quorum", "votequorum"];
/// Maximum time until an answer, in milliseconds.
const TIMEOUT: i32 = 5000;
/// The message size that all corosync libraries request.
const MESSAGE: usize = 8192 * 128;

type Attack = (&'static str, fn());

fn connect(service: &str) -> Client {
    Client::connect(service, MESSAGE).expect("a connection")
}

fn noise(seed: u64, length: usize) -> Vec<u8> {
    let mut state = seed.wrapping_mul(0x9E37_79B9_7F4A_7C15) | 1;
    let next = || {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        state as u8
    };
    std::iter::repeat_with(next).take(length).collect()
}

/// Sends a request and returns the error code of the reply.
#[track_caller]
fn ask(client: &Client, request: &[u8]) -> i32 {
    let mut reply = vec![0; MESSAGE];
    let length = client.call(&[request], &mut reply, TIMEOUT).expect("an answer");
    ResponseHeader::read_from_prefix(&reply[..length]).expect("a header").0.error
}

/// Requests the quorum state. Returns the time until the answer.
#[track_caller]
fn measure_answer(client: &Client, when: &str) -> Duration {
    let (start, mut reply) = (Instant::now(), [0; 256]);
    let length = client.call(&[RequestHeader::new(0, size_of::<RequestHeader>()).as_bytes()], &mut reply, TIMEOUT);
    let took = start.elapsed();
    let header = length.map(|length| ResponseHeader::read_from_prefix(&reply[..length]));
    assert!(matches!(header, Ok(Ok((header, _))) if header.error == 1), "{when}: {header:?}");
    took
}

fn descriptors(pid: u32) -> usize {
    names(&format!("/proc/{pid}/fd")).len()
}

/// Returns the processor time of a process, which does not depend on other load.
fn processor_time(pid: u32) -> Duration {
    let text = std::fs::read_to_string(format!("/proc/{pid}/schedstat")).unwrap_or_default();
    Duration::from_nanos(text.split(' ').next().and_then(|nanos| nanos.parse().ok()).unwrap_or(0))
}

/// A daemon and its well-behaved client.
struct Siege {
    daemon: Daemon,
    client: Client,
    /// The daemon's open descriptors before the first attack.
    descriptors: usize,
    /// The files in /dev/shm before the first attack.
    shared: Vec<String>,
}

impl Siege {
    fn of(daemon: Daemon) -> Siege {
        let client = connect("quorum");
        measure_answer(&client, "before");
        let (descriptors, shared) = (descriptors(daemon.pid()), names("/dev/shm"));
        Siege { daemon, client, descriptors, shared }
    }

    /// Runs an attack while the well-behaved client sends requests, then checks that nothing is left.
    #[track_caller]
    fn run_attack(&self, name: &str, attack: impl FnOnce() + Send) {
        let mut slowest = [Duration::ZERO; 2];
        let mut measure = || {
            let before = processor_time(self.daemon.pid());
            let took = measure_answer(&self.client, name);
            let worked = processor_time(self.daemon.pid()).saturating_sub(before);
            slowest = [slowest[0].max(took), slowest[1].max(worked)];
        };
        std::thread::scope(|scope| {
            let attacking = scope.spawn(attack);
            while !attacking.is_finished() {
                measure();
                std::thread::sleep(Duration::from_millis(1));
            }
            attacking.join().unwrap_or_else(|_| panic!("{name}: the attack failed"));
        });
        let end = Instant::now();
        while end.elapsed() < Duration::from_millis(20) {
            measure();
        }
        let [took, worked] = slowest.map(|time| time.as_secs_f64() * 1000.0);
        println!("slowest answer under attack: {name}: {took:.1} ms, the daemon worked {worked:.1} ms");
        self.assert_clean(name);
    }

    #[track_caller]
    fn assert_clean(&self, name: &str) {
        wait_until(&format!("{name}: descriptors to be closed"), || descriptors(self.daemon.pid()) <= self.descriptors);
        wait_until(&format!("{name}: files to be removed"), || names("/dev/shm") == self.shared);
    }

    fn end(self) {
        drop(self.client);
        let outcome = self.daemon.stop(Signal::SIGTERM);
        outcome.assert("hostile", 0, "exiting normally");
        assert!(!outcome.output.contains("panicked"), "{}", outcome.output);
        assert_eq!(names("/dev/shm"), [""; 0]);
    }
}

/// Raises the limit on descriptors for this process, which plays many clients, and for the daemon that it starts.
fn raise_descriptor_limit() {
    let (_, most) = getrlimit(Resource::RLIMIT_NOFILE).expect("a limit");
    setrlimit(Resource::RLIMIT_NOFILE, most.min(8192), most).expect("a raised limit");
}

fn attacks(test: &str, conf: Conf, attacks: &[&[Attack]]) {
    in_namespaces(test, || {
        raise_descriptor_limit();
        conf.write();
        let siege = Siege::of(Daemon::start_serving());
        for (name, attack) in attacks.concat() {
            siege.run_attack(name, attack);
        }
        siege.end();
    });
}

#[test]
fn hostile_clients_do_not_stop_the_daemon() {
    let all = [handshakes::ATTACKS, rings::ATTACKS, requests::ATTACKS];
    attacks("hostile::hostile_clients_do_not_stop_the_daemon", Conf::default(), &all);
}

#[test]
fn hostile_clients_do_not_stop_the_daemon_over_sockets() {
    let all = [handshakes::ATTACKS, datagrams::ATTACKS, requests::ATTACKS];
    let conf = Conf { system: "qb_ipc_type: socket", ..Conf::default() };
    attacks("hostile::hostile_clients_do_not_stop_the_daemon_over_sockets", conf, &all);
}

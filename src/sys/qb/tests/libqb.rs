//! Clients of the real libqb and of Systole on Systole's server.

mod common;

use common::{Echo, leftovers};
use core_qb::control::Channel;
use nix::sys::socket::{Shutdown, shutdown};
use std::fs::File;
use std::os::fd::AsRawFd;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::process::Command;
use std::sync::Mutex;
use sys_qb::{Accept, Client, Errno, Received, Server, TransportType};

/// The tests check all of this process's files, so only one of them may run at a time.
static ONE_TEST: Mutex<()> = Mutex::new(());

fn lock() -> std::sync::MutexGuard<'static, ()> {
    ONE_TEST.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}

/// Builds a C program with libqb. Systole's own build needs the same packages.
fn build(source: &str) -> PathBuf {
    let program = std::env::temp_dir().join(format!("systole-{source}-{}", std::process::id()));
    let path = format!("{}/tests/c/{source}.c", env!("CARGO_MANIFEST_DIR"));
    let built = Command::new("cc").args(["-O1", "-Wall", "-o"]).arg(&program).args([&path, "-lqb"]).output();
    let built = built.expect("cc runs");
    assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));
    program
}

#[test]
fn libqb_client_works_with_systole_server() {
    let _lock = lock();
    let program = build("client");
    let echo = Echo::start("libqb");
    for _ in 0..3 {
        let output = Command::new(&program).arg(&echo.name).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout), "ok\n");
    }
    let _ignored = Command::new(&program).arg(&echo.name).arg("crash").output().unwrap(); // it aborts
    assert_eq!(leftovers(), Vec::<String>::new());
}

#[test]
fn replies_and_events_of_all_sizes_arrive_in_order() {
    let _lock = lock();
    let echo = Echo::start("systole");
    let client = Client::connect(&echo.name, 1 << 20).unwrap();
    assert!(client.is_systole());
    let mut buffer = vec![0; 1 << 20];
    for size in (16..=1 << 20).step_by(31_337) {
        let message: Vec<u8> = (0..size).map(|index| (index % 251) as u8).collect();
        assert_eq!(client.call(&[&message[..8], &message[8..]], &mut buffer, 5000), Ok(size));
        assert_eq!(buffer[..size], message);
        assert_eq!(client.event(&mut buffer, 5000), Ok(size));
        assert_eq!(buffer[..size], message);
        client.drain_notifications().unwrap();
        assert_eq!(client.event(&mut buffer, 0), Err(Errno::EAGAIN));
    }
    assert_eq!(client.send(&[&[0; 2 << 20]]), Err(Errno::EMSGSIZE));
    drop(client);
    drop(echo);
    assert_eq!(leftovers(), Vec::<String>::new());
}

#[test]
fn clients_notice_the_death_of_the_server_at_once() {
    let _lock = lock();
    let name = format!("systole-dies-{}", std::process::id());
    let server = Server::bind(&name, TransportType::Shm).unwrap();
    let connecting = std::thread::spawn(move || Client::connect(&name, 1 << 16).unwrap());
    let mut handshake = std::iter::repeat_with(|| server.accept().unwrap()).flatten().next().unwrap();
    while handshake.progress().unwrap().is_none() {}
    let connection = handshake.accept(Accept::default()).unwrap();
    let client = connecting.join().unwrap();
    client.send(&[&[0; 16]]).unwrap();
    assert!(client.is_connected());
    // as after the death of a server: its files are unchanged, only its socket is closed
    shutdown(connection.fd().as_raw_fd(), Shutdown::Both).unwrap();
    assert!(!client.is_connected());
    for _ in 0..200 {
        assert_eq!(client.send(&[&[0; 16]]), Err(Errno::ENOTCONN));
    }
    assert_eq!(client.receive(&mut [0; 16], -1), Err(Errno::ENOTCONN));
    drop(client);
    drop(connection);
    assert_eq!(leftovers(), Vec::<String>::new());
}

#[test]
fn requests_sent_without_waiting_arrive_in_order() {
    let _lock = lock();
    let echo = Echo::start("batch");
    let client = Client::connect(&echo.name, 1 << 16).unwrap();
    let mut buffer = [0; 64];
    let (mut sent, mut received) = (0u64, 0u64);
    while received < 100_000 {
        let burst = 50.min(100_000 - sent);
        for _ in 0..burst {
            client.send(&[&[1, 0, 0, 0, 0, 0, 0, 0], &sent.to_ne_bytes()]).unwrap();
            sent += 1;
        }
        for _ in 0..burst {
            assert_eq!(client.receive(&mut buffer, 5000), Ok(16));
            assert_eq!(client.event(&mut buffer, 5000), Ok(16));
            assert_eq!(buffer[8..16], received.to_ne_bytes());
            received += 1;
        }
    }
}

#[test]
fn forked_children_do_not_keep_ended_connections_open() {
    let _lock = lock();
    let echo = Echo::start("fork");
    let client = Client::connect(&echo.name, 1 << 16).unwrap();
    // SAFETY: fork(2): the child only makes calls that are safe in a signal handler
    let child = match unsafe { libc::fork() } {
        // SAFETY: likewise
        0 => unsafe {
            libc::sleep(20);
            libc::_exit(0)
        },
        child => child,
    };
    drop(client);
    let left = leftovers();
    // SAFETY: kill(2), waitpid(2): the child just made; its status is not needed
    unsafe {
        libc::kill(child, libc::SIGKILL);
        libc::waitpid(child, std::ptr::null_mut(), 0);
    }
    assert_eq!(left, Vec::<String>::new());
}

#[test]
fn calls_fail_after_the_end_of_the_server() {
    let _lock = lock();
    let echo = Echo::start("end");
    let client = Client::connect(&echo.name, 1 << 16).unwrap();
    drop(echo);
    assert_eq!(client.send(&[&[0; 16]]), Err(Errno::ENOTCONN));
    assert_eq!(client.event(&mut [0; 16], -1), Err(Errno::ENOTCONN));
    assert_eq!(Client::connect("systole-nobody", 1 << 16).err(), Some(Errno::ECONNREFUSED));
}

#[test]
fn datagrams_sent_before_a_disconnect_are_received() {
    let _lock = lock();
    let name = format!("systole-last-words-{}", std::process::id());
    let server = Server::bind(&name, TransportType::Socket).unwrap();
    let connecting = std::thread::spawn(move || Client::connect(&name, 1 << 16).unwrap());
    let mut handshake = std::iter::repeat_with(|| server.accept().unwrap()).flatten().next().unwrap();
    while handshake.progress().unwrap().is_none() {}
    let mut connection = handshake.accept(Accept::default()).unwrap();
    let client = connecting.join().unwrap();

    let mut request = Vec::new();
    assert_eq!(connection.receive(&mut request), Ok(Received::Empty));

    client.send(&[&[1; 32]]).unwrap();
    client.send(&[&[2; 16]]).unwrap();
    drop(client);
    for expected in [&[1; 32][..], &[2; 16]] {
        assert_eq!(connection.receive(&mut request), Ok(Received::Message));
        assert_eq!(request, expected);
    }
    assert_eq!(connection.receive(&mut request), Ok(Received::Closed));
}

#[test]
fn wrong_counts_in_the_control_file_neither_hide_nor_invent_datagrams() {
    let _lock = lock();
    let echo = Echo::start_with("counts", TransportType::Socket);
    let client = Client::connect(&echo.name, 1 << 16).unwrap();

    let start = format!("qb-{}-", std::process::id());
    let mut directories = std::fs::read_dir("/dev/shm").unwrap().flatten();
    let directory = directories.find(|entry| entry.file_name().to_string_lossy().starts_with(&start)).unwrap();
    let control = File::options().write(true).open(directory.path().join(format!("qb-control-{}", echo.name))).unwrap();

    let mut buffer = [0; 16];
    for count in [1000_i32, -1000] {
        for channel in [Channel::Request, Channel::Response, Channel::Event] {
            control.write_all_at(&count.to_ne_bytes(), channel.sent() as u64).unwrap();
        }

        // in a series of calls, both ends spin
        for byte in 1..=100 {
            assert_eq!(client.call(&[&[byte; 16]], &mut buffer, 5000), Ok(16));
            assert_eq!(buffer, [byte; 16]);
            assert_eq!(client.event(&mut buffer, 5000), Ok(16));
        }
        assert_eq!(client.wait_for_event(1), Err(Errno::EAGAIN));
        assert_eq!(client.receive(&mut buffer, 1), Err(Errno::ETIMEDOUT));
    }
}

#[test]
fn a_datagram_that_exceeds_the_buffer_fails_only_its_own_call() {
    let _lock = lock();
    let echo = Echo::start_with("too-long", TransportType::Socket);
    let client = Client::connect(&echo.name, 1 << 16).unwrap();

    let mut reply = [0; 16];
    assert_eq!(client.call(&[&[1; 17]], &mut reply, 5000), Err(Errno::ENOBUFS));
    assert_eq!(client.call(&[&[2; 16]], &mut reply, 5000), Ok(16));
    assert_eq!(reply, [2; 16]);
}

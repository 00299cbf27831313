//! Tests programs that read their events only after a message of theirs was accepted, as corosync's `cpgbound` does, or after all
//! of them. They repeat a refused message forever, so the daemon must accept it although events wait for them.

use crate::slow::daemon::{Conf, Daemon, wait_until};
use crate::slow::hostile::deaf::{join_group, send_message};
use crate::slow::machine::in_namespaces;
use core_corosync_engine::pace;
use core_corosync_messages::cpg::GroupName;
use core_types::CsError;
use corosync_client::{Dispatch, EventSource, cpg::Cpg};
use nix::sys::signal::Signal;
use std::time::{Duration, Instant};
use sys_qb::Errno;

/// The size of each message in bytes. Only one fits a client's ring buffer for events.
const LENGTH: usize = 1_000_000;

/// Sends more than may wait for a client, and reads after each message what is there.
fn send_and_read(test: &str, conf: Conf) {
    in_namespaces(test, || {
        conf.write();
        let daemon = Daemon::start_serving();
        let (client, payload) = (join_group(b"sender", 1), vec![7; LENGTH]);
        let (start, mut event) = (Instant::now(), vec![0; 2 * LENGTH]);
        for number in 0..2 * pace::QUEUED_MAX / LENGTH {
            while let Err(error) = send_message(&client, &payload) {
                assert_eq!(error, Errno::EAGAIN, "message {number}");
                assert!(start.elapsed() < Duration::from_secs(120), "message {number} is never accepted");
            }
            while client.event(&mut event, 0).is_ok() {}
            client.drain_notifications().expect("the client stays connected");
        }
        daemon.stop(Signal::SIGTERM).assert("a sender", 0, "exiting normally");
    });
}

/// Sends 12 MB before it reads anything, as cluster file systems do in the callback for a membership change.
fn send_before_reading(test: &str, conf: Conf) {
    in_namespaces(test, || {
        conf.write();
        let daemon = Daemon::start_serving();
        let mut event = vec![0; 2 * LENGTH];
        for (count, length) in [(12, LENGTH), (60_000, 200)] {
            let (client, payload) = (join_group(b"state", 1), vec![7; length]);
            let start = Instant::now();
            for number in 0..count {
                while let Err(error) = send_message(&client, &payload) {
                    assert_eq!(error, Errno::EAGAIN, "message {number} of {length} bytes");
                    assert!(
                        start.elapsed() < Duration::from_secs(120),
                        "message {number} of {length} bytes is never accepted"
                    );
                }
            }
            let mut received = 0;
            while received < count {
                let size = client.event(&mut event, 60_000).unwrap_or_else(|error| panic!("event {received}: {error}"));
                received += usize::from(event[..size].ends_with(&payload));
                client.drain_notifications().expect("the client stays connected");
            }
        }
        daemon.stop(Signal::SIGTERM).assert("a sender", 0, "exiting normally");
    });
}

#[test]
fn messages_longer_than_a_ring_buffer_do_not_accumulate() {
    in_namespaces("senders::messages_longer_than_a_ring_buffer_do_not_accumulate", || {
        Conf::default().write();
        let daemon = Daemon::start_serving();
        let client = Cpg::connect().expect("a connection");
        client.join(GroupName::new(b"sender").expect("a name")).expect("a member");
        let payload = vec![7; 1_200_000];
        for number in 0..3 * pace::QUEUED_MAX / payload.len() {
            while let Err(error) = client.mcast(2, &[&payload]) {
                // CS_ERR_INTERRUPT: the ring has changed, here by its start
                let may_repeat = matches!(error, CsError::TryAgain | CsError::Interrupt);
                assert!(may_repeat, "message {number}: {error:?}");
            }
            // each message is two events, of which only one fits the ring buffer
            client.dispatch(Dispatch::All, |_| {}).unwrap_or_else(|error| panic!("message {number}: {error:?}"));
        }
        daemon.stop(Signal::SIGTERM).assert("a sender", 0, "exiting normally");
    });
}

#[test]
fn a_client_that_reads_after_each_message_is_served_over_rings() {
    send_and_read("senders::a_client_that_reads_after_each_message_is_served_over_rings", Conf::default());
}

#[test]
fn a_client_that_reads_after_each_message_is_served_over_sockets() {
    let conf = Conf { system: "qb_ipc_type: socket", ..Conf::default() };
    send_and_read("senders::a_client_that_reads_after_each_message_is_served_over_sockets", conf);
}

#[test]
fn a_client_that_sends_before_it_reads_is_served_over_rings() {
    send_before_reading("senders::a_client_that_sends_before_it_reads_is_served_over_rings", Conf::default());
}

#[test]
fn a_client_that_sends_before_it_reads_is_served_over_sockets() {
    let conf = Conf { system: "qb_ipc_type: socket", ..Conf::default() };
    send_before_reading("senders::a_client_that_sends_before_it_reads_is_served_over_sockets", conf);
}

#[test]
fn a_message_of_too_many_buffers_is_refused() {
    in_namespaces("senders::a_message_of_too_many_buffers_is_refused", || {
        Conf::default().write();
        let daemon = Daemon::start_serving();
        let client = Cpg::connect().expect("a connection");
        assert_ne!(client.mcast(2, &[b"x".as_slice(); 63]), Err(CsError::InvalidParam));
        assert_eq!(client.mcast(2, &[b"x".as_slice(); 64]), Err(CsError::InvalidParam));
        daemon.stop(Signal::SIGTERM).assert("a sender", 0, "exiting normally");
    });
}

#[test]
fn the_daemon_sleeps_while_two_senders_are_held() {
    in_namespaces("senders::the_daemon_sleeps_while_two_senders_are_held", || {
        Conf::default().write();
        let daemon = Daemon::start_serving();
        let clients = [join_group(b"held", 1), join_group(b"held", 2)];
        let payload = vec![7; LENGTH];
        let sleeps = || {
            let status = std::fs::read_to_string(format!("/proc/{}/status", daemon.pid())).expect("its status");
            status.lines().find(|line| line.starts_with("voluntary_ctxt_switches")).expect("a count").to_owned()
        };

        let mut refusals = 0;
        while refusals < 30 {
            let before = sleeps();
            let accepted = clients.iter().filter(|client| send_message(client, &payload).is_ok()).count();
            refusals = if accepted == 0 { refusals + 1 } else { 0 };
            wait_until("a sleep of the daemon", || accepted > 0 || sleeps() != before);
        }
    });
}

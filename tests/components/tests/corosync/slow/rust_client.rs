//! Runs the crate `corosync-client` and its examples with Systole's daemon and with upstream's, over both kinds of IPC.

use crate::slow::daemon::{CONF, Conf, Daemon, READY, binary, send};
use crate::slow::machine::{in_namespaces, report_skipped};
use corosync_client::cmap::{Change, Cmap, Value};
use corosync_client::cpg::{ATOMIC_MAX, Cpg, Event};
use corosync_client::{CsError, EventSource, retry, votequorum::Votequorum};
use nix::sys::signal::Signal;
use std::path::Path;
use std::process::Command;
use std::sync::Mutex;
use std::time::{Duration, Instant};

const UPSTREAM: &str = "/usr/sbin/corosync";
/// Maximum duration of one step, on a busy host too.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Runs `body` with each daemon and kind of IPC. The only node expects two votes, so it is not quorate.
fn with_each_daemon(test: &str, body: impl Fn(Daemon)) {
    in_namespaces(&format!("rust_client::{test}"), || {
        for program in [binary(), UPSTREAM] {
            if program == UPSTREAM && !Path::new(UPSTREAM).exists() {
                return report_skipped(test, &format!("{UPSTREAM} is not installed"));
            }

            for system in ["qb_ipc_type: shm", "qb_ipc_type: socket"] {
                println!("{program} with {system}");
                let conf = Conf { system, ..Conf::default() }.text();
                std::fs::write(CONF, conf.replace("quorum {", "quorum {\n expected_votes: 2"))
                    .expect("a configuration");

                let mut daemon = Daemon::start(Command::new(program).arg("-f"));
                daemon.wait_for(READY);
                body(daemon);
            }
        }
    });
}

#[test]
fn the_examples_receive_their_own_message() {
    with_each_daemon("the_examples_receive_their_own_message", |daemon| {
        for example in [env!("CARGO_BIN_EXE_example-send-message"), env!("CARGO_BIN_EXE_example-send-message-tokio")] {
            let outcome = Daemon::start(&mut Command::new(example)).end();
            outcome.assert(example, 0, "members of greetings: 1\nnode 1 says hello\n");
        }
        daemon.stop(Signal::SIGTERM);
    });
}

#[test]
fn a_message_without_a_group_is_refused() {
    with_each_daemon("a_message_without_a_group_is_refused", |daemon| {
        let group = corosync_client::cpg::GroupName::new(b"brief").expect("a short name");
        let cpg = retry(TIMEOUT, Cpg::connect).expect("a connection");
        assert_eq!(retry(TIMEOUT, || cpg.try_send(b"early")), Err(CsError::NotExist));

        retry(TIMEOUT, || cpg.join(group)).expect("a join");
        retry(TIMEOUT, || cpg.try_send(b"in time")).expect("a message");
        retry(TIMEOUT, || cpg.leave(group)).expect("a leave");
        assert_eq!(retry(TIMEOUT, || cpg.try_send(b"late")), Err(CsError::NotExist));

        drop(cpg);
        daemon.stop(Signal::SIGTERM);
    });
}

#[test]
fn the_examples_follow_quorum_until_the_daemon_exits() {
    with_each_daemon("the_examples_follow_quorum_until_the_daemon_exits", |daemon| {
        let examples = [env!("CARGO_BIN_EXE_example-follow-quorum"), env!("CARGO_BIN_EXE_example-follow-quorum-tokio")];
        let mut followers = examples.map(|example| Daemon::start(&mut Command::new(example)));
        for follower in &mut followers {
            follower.wait_for("members [1], quorate: false");
        }

        retry(TIMEOUT, || Votequorum::connect()?.set_expected(1)).expect("one vote is expected");
        for follower in &mut followers {
            follower.wait_for("members [1], quorate: true");
        }

        daemon.stop(Signal::SIGTERM);
        for (follower, example) in followers.into_iter().zip(examples) {
            follower.end().assert(example, 1, "no connection to Corosync: check that it runs");
        }
    });
}

#[test]
fn a_task_receives_short_and_fragmented_messages_in_order_while_another_sends() {
    with_each_daemon("a_task_receives_short_and_fragmented_messages_in_order_while_another_sends", |daemon| {
        // The short ones exceed the ring buffer for requests, so that the sender has to wait.
        let mut messages: Vec<Vec<u8>> = (0..500_u32).map(|number| number.to_be_bytes().repeat(1000)).collect();
        messages.insert(250, vec![7; 2 * ATOMIC_MAX + 1]);

        let exchange = async {
            let cpg = corosync_client::tokio::Cpg::connect().await.expect("a connection");
            cpg.join("ordered".parse().expect("a name")).await.expect("a member");

            let send = async {
                for message in &messages {
                    cpg.send(message.clone()).await.expect("the message is sent");
                }
            };
            let receive = async {
                let mut received = Vec::new();
                while received.len() < messages.len() {
                    if let Event::Message { bytes, .. } = cpg.next_event().await.expect("an event") {
                        received.push(bytes);
                    }
                }
                received
            };
            tokio::time::timeout(TIMEOUT, async { tokio::join!(send, receive).1 }).await
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        let received = runtime.block_on(exchange).expect("all messages arrive in time");

        let first_wrong = received.iter().zip(&messages).position(|(received, sent)| received != sent);
        assert_eq!(first_wrong, None);
        daemon.stop(Signal::SIGTERM);
    });
}

#[test]
fn a_wait_ends_at_its_timeout_and_the_iterator_after_a_lost_connection() {
    with_each_daemon("a_wait_ends_at_its_timeout_and_the_iterator_after_a_lost_connection", |daemon| {
        let cpg = retry(TIMEOUT, Cpg::connect).expect("a connection");

        let wait = Duration::from_millis(50);
        let start = Instant::now();
        // A connection in no group gets only the event for the first ring, if that formed late.
        while cpg.next_event_timeout(wait).expect("the connection stays").is_some() {}
        assert!(start.elapsed() >= wait);
        assert!(matches!(cpg.try_next_event(), Ok(None)));

        daemon.stop(Signal::SIGTERM);
        let errors: Vec<CsError> = cpg.events().filter_map(Result::err).take(2).collect();
        assert_eq!(errors, [CsError::Library]);
    });
}

#[test]
fn a_tracker_reports_typed_changes() {
    with_each_daemon("a_tracker_reports_typed_changes", |daemon| {
        let map = retry(TIMEOUT, Cmap::connect).expect("a connection");
        map.track_prefix("example.").expect("a tracker");

        let number = Value::U32(7);
        let text = Value::String(b"seven".to_vec());
        map.set_value("example.key", &number).expect("the key is added");
        map.set_value("example.key", &text).expect("the key is changed");
        map.delete(b"example.key").expect("the key is deleted");

        for expected in [
            (Change::Added, None, Some(number.clone())),
            (Change::Modified, Some(number), Some(text.clone())),
            (Change::Deleted, Some(text), None),
        ] {
            let event = map.next_event_timeout(TIMEOUT).expect("the connection stays").expect("an event");
            assert_eq!(event.key, "example.key");
            assert_eq!((event.change, event.old, event.new), expected);
        }
        daemon.stop(Signal::SIGTERM);
    });
}

#[test]
fn threads_that_share_a_client_send_and_receive_whole_messages() {
    const THREADS: u8 = 4;
    const ROUNDS: usize = 5;

    with_each_daemon("threads_that_share_a_client_send_and_receive_whole_messages", |daemon| {
        let cpg = retry(TIMEOUT, Cpg::connect).expect("a connection");
        retry(TIMEOUT, || cpg.join("shared".parse().expect("a name"))).expect("a member");
        while !matches!(cpg.next_event().expect("an event"), Event::Change { .. }) {}

        // All messages have the same length, and no two fragments the same content.
        let message_of = |thread: u8| [0, 1, 2, 3].map(|part| vec![4 * thread + part; ATOMIC_MAX]).concat();
        let senders = Mutex::new(Vec::new());
        let total = usize::from(THREADS) * ROUNDS;
        let start = Instant::now();

        std::thread::scope(|scope| {
            for thread in 0..THREADS {
                let (cpg, message) = (&cpg, message_of(thread));
                scope.spawn(move || (0..ROUNDS).for_each(|_| cpg.send(&message).expect("the message is sent")));
            }
            for _ in 0..THREADS {
                scope.spawn(|| {
                    while senders.lock().unwrap().len() < total && start.elapsed() < 4 * TIMEOUT {
                        let event = cpg.next_event_timeout(Duration::from_millis(50)).expect("the connection stays");
                        if let Some(Event::Message { bytes, .. }) = event {
                            let sender = bytes[0] / 4;
                            let is_whole = bytes == message_of(sender);
                            senders.lock().unwrap().push(is_whole.then_some(sender));
                        }
                    }
                });
            }
        });

        let mut senders = senders.into_inner().unwrap();
        senders.sort_unstable();
        assert_eq!(senders, (0..THREADS).flat_map(|thread| [Some(thread); ROUNDS]).collect::<Vec<_>>());
        daemon.stop(Signal::SIGTERM);
    });
}

#[test]
fn a_second_join_of_a_connection_ends_with_either_daemon() {
    with_each_daemon("a_second_join_of_a_connection_ends_with_either_daemon", |daemon| {
        let program = std::fs::read_link(format!("/proc/{}/exe", daemon.pid())).expect("the daemon's program");
        let expected = if program == Path::new(UPSTREAM) { Err(CsError::Busy) } else { Ok(()) };

        let group = "first".parse().expect("a name");
        let cpg = retry(TIMEOUT, Cpg::connect).expect("a connection");
        retry(TIMEOUT, || cpg.join(group)).expect("a join");
        retry(TIMEOUT, || cpg.leave(group)).expect("a leave");

        let other = "other".parse().expect("a name");
        assert_eq!(retry(TIMEOUT, || cpg.join(other)), expected);

        drop(cpg);
        daemon.stop(Signal::SIGTERM);
    });
}

#[test]
fn cancelled_calls_keep_their_order_hold_no_thread_and_let_the_program_exit() {
    with_each_daemon("cancelled_calls_keep_their_order_hold_no_thread_and_let_the_program_exit", |daemon| {
        for service in ["cmap", "cpg"] {
            let mut program = Command::new("timeout");
            program.args(["120", env!("CARGO_BIN_EXE_cancel-calls"), service, &daemon.pid().to_string()]);
            let output = program.output().expect("the program runs");
            send(daemon.pid(), Signal::SIGCONT);

            assert!(output.status.success(), "{service}: {output:?}");
        }
        daemon.stop(Signal::SIGTERM);
    });
}

//! The steps of the trial on three nodes. Each begins with the cluster that the one before leaves.

use crate::slow::cluster::session::{Session, compile};
use ais_sim::requests::*;
use core_ais_messages::{Change, Error, Event, Mode, Outcome, Reply, Request, TIME_END, ckpt, clm, lck};
use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::thread;
use std::time::Duration;
use testkit::{
    ais::{Ais, Build},
    pacemaker::{prepare, shell},
    waiting::wait_until,
};

pub(crate) const GRANTED: Outcome = Ok(Reply::Lock(lck::Status::Granted));

/// Returns how often a step's program runs. Ten times make 10,000 writes and more than 1,000 holders.
fn repeats() -> u32 {
    std::env::var("ROUNDS").map_or(1, |count| count.parse().expect("a number"))
}

/// Runs a program on the first hosts at once, each with its own arguments.
fn run_together(cluster: &Ais, program: &Path, arguments: &[&[&str]]) {
    thread::scope(|scope| {
        for (host, arguments) in arguments.iter().enumerate() {
            scope.spawn(move || cluster.run(host, program, arguments));
        }
    });
}

fn track_nodes(cluster: &Ais) -> Session {
    Session::open(cluster, 1, &[Request::Clm(clm::Request::Track(CHANGES))])
}

/// Waits for the callback about a change of the first node.
fn await_change(tracker: &mut Session, wanted: Change) {
    let address = testkit::lan::address(0, 0).to_string();
    let is_wanted = |(node, change): &(clm::Node, Change)| {
        (node.id, &node.name, &node.address, *change) == (1, &name("n1"), &address, wanted)
    };
    wait_until(
        &format!("n1 is {wanted:?}"),
        || matches!(tracker.next_event(), Some(Event::Nodes { view, .. }) if view.nodes.iter().any(is_wanted)),
    );
}

pub(crate) fn objects_are_shared(cluster: &Ais) {
    for (text, other, errors) in
        [("equal", ROOMY, &[][..]), ("unequal", ckpt::Attributes { max_sections: 9, ..ROOMY }, &[Error::Exist])]
    {
        let mut sessions = [0, 1].map(|host| Session::open(cluster, host, &[]));
        for (session, attributes) in sessions.iter_mut().zip([ROOMY, other]) {
            session.begin(Mode::Wait, open_checkpoint(text, Some(attributes))).unwrap();
        }
        assert_eq!(sessions.iter_mut().filter_map(|session| session.finish().err()).collect::<Vec<_>>(), errors);
    }
    let _owner = Session::open(cluster, 0, &[open_queue(HANDLE, "busy", 9, 0)]);
    assert_eq!(Session::open(cluster, 2, &[]).call(open_queue(HANDLE, "busy", 9, 0)), Err(Error::Busy));
}

pub(crate) fn writes_precede_later_cpg_messages(cluster: &Ais, build: &Build) {
    let program = compile(build, "order");
    for _ in 0..repeats() {
        run_together(cluster, &program, &[&["writer", "1000"], &["reader", "1000"]]);
    }
}

pub(crate) fn killed_holders_cause_no_double_grant(cluster: &Ais, build: &Build) {
    let program = compile(build, "holders");
    for part in 0..repeats() {
        let counters = build.folder().join(format!("counters{part}"));
        run_together(cluster, &program, &[&[counters.to_str().unwrap(), "3", "34"][..]; 3]);
    }
}

/// The minority has the lowest node id and the lock.
pub(crate) fn the_majority_wins(cluster: &Ais) {
    let opens = [open_checkpoint("split", Some(ROOMY)), open_resource(HANDLE, "split")];
    let [mut holder, mut neighbour, mut majority, mut third] =
        [0, 0, 1, 2].map(|host| Session::open(cluster, host, &opens));
    holder.call(create_section("s", "before")).unwrap();
    third.call(open_queue(HANDLE, "split", 99, TIME_END)).unwrap();
    assert_eq!(holder.call(lock(1, EXCLUSIVE)), GRANTED);

    cluster.hosts.lan().split(&[0]);
    holder.await_end();
    wait_until("the majority has the lock", || majority.call(lock(1, EXCLUSIVE)) == GRANTED);
    assert_eq!(neighbour.call(lock(2, EXCLUSIVE)), Err(Error::TryAgain));
    assert_eq!(neighbour.call(send("split", "minority")), Err(Error::TryAgain));
    majority.insist(&send("split", "majority")).unwrap();
    majority.call(overwrite("s", "majority")).unwrap();
    assert_eq!(neighbour.call(overwrite("s", "minority")), Err(Error::TryAgain));
    Session::open(cluster, 0, &[open_checkpoint("aside", Some(ROOMY))]);

    cluster.hosts.lan().heal_all();
    for session in [&mut neighbour, &mut majority, &mut third] {
        wait_until("each node has the majority's value", || session.read("s") == b"majority");
    }
    Session::open(cluster, 1, &[open_checkpoint("aside", None)]);
    assert!(matches!(third.insist(&get()), Ok(Reply::Message(received)) if received.message.data == b"majority"));
    let rival = neighbour.insist(&lock(3, EXCLUSIVE));
    assert_eq!(rival, Err(Error::Timeout));
    majority.call(unlock(1)).unwrap();
    assert_eq!(neighbour.insist(&lock(4, EXCLUSIVE)), GRANTED);
}

/// After the loss of a node, Corosync delivers nothing until the device has voted. A pause stands for that wait.
pub(crate) fn a_lock_outlasts_the_wait_for_a_quorum_device(cluster: &Ais) {
    let host = cluster.host(0);
    prepare(&host, "corosync-cmapctl -s quorum.device.votes u32 0").unwrap();
    prepare(&host, "corosync-cmapctl -s quorum.device.model str net").unwrap();
    // aisd keeps the settings for a second
    thread::sleep(Duration::from_secs(1));

    let mut holder = Session::open(cluster, 0, &[open_resource(HANDLE, "kept")]);
    assert_eq!(holder.insist(&lock(1, EXCLUSIVE)), GRANTED);

    prepare(&host, "kill -STOP $(cat /run/corosync.pid)").unwrap();
    // without the device, the lease would be 9.9 s
    thread::sleep(Duration::from_secs(12));
    prepare(&host, "kill -CONT $(cat /run/corosync.pid)").unwrap();

    holder.call(unlock(1)).unwrap();
}

pub(crate) fn a_power_loss_closes_handles(cluster: &mut Ais) {
    let _user =
        Session::open(cluster, 0, &[open_checkpoint("brief", Some(ckpt::Attributes { retention: 0, ..ROOMY }))]);
    Session::open(cluster, 1, &[open_checkpoint("brief", None), Request::Finalize]);
    let mut tracker = track_nodes(cluster);
    cluster.hosts.power_off(0);
    await_change(&mut tracker, Change::Removed);
    assert_eq!(tracker.call(open_checkpoint("brief", None)), Err(Error::NotExist));
}

pub(crate) fn a_joiner_gets_16_mb_while_writers_go_on(cluster: &mut Ais) {
    let large: Vec<u8> = (0..2_u64 << 20).flat_map(u64::to_le_bytes).collect();
    Session::open(cluster, 1, &[open_checkpoint("large", Some(ROOMY)), create_section("large", large.clone())]);
    let mut tracker = track_nodes(cluster);
    let joining = Arc::new(());
    let writers = [1, 2].map(|host| {
        let mut session = Session::open(cluster, host, &[open_checkpoint("large", None)]);
        let joining = Arc::downgrade(&joining);
        let write = move |number| session.call(create_section(&format!("{host}-{number}"), "data")).unwrap();
        thread::spawn(move || (0..u32::MAX).map(write).take_while(|_| joining.strong_count() > 0).count() + 1)
    });
    cluster.hosts.restore_power(0).unwrap();
    cluster.hosts.start_corosync(0).unwrap();
    await_change(&mut tracker, Change::Added);
    cluster.start_aisd(0);
    // timeout 0 waits for the transfer
    let mut joiner = Session::open(cluster, 0, &[open_checkpoint("large", None)]);
    assert!(joiner.read("large") == large);
    drop(joining);
    let written: usize = writers.into_iter().map(|writer| writer.join().unwrap()).sum();
    wait_until(
        "the joiner has all sections",
        || matches!(joiner.call(query(ckpt::Query::Status)), Ok(Reply::Checkpoint(status)) if status.sections as usize == 1 + written),
    );
}

/// Without fencing, the survivor of a pair cannot know that the holder is down.
pub(crate) fn the_survivor_of_a_pair_grants_locks_after_the_advised_command(cluster: &mut Ais) {
    let [mut holder, mut waiter] = [0, 1].map(|host| Session::open(cluster, host, &[open_resource(HANDLE, "disk")]));
    assert_eq!(holder.insist(&lock(1, EXCLUSIVE)), GRANTED);
    cluster.hosts.power_off(0);

    let log = cluster.log_of_aisd(1);
    wait_until("aisd gives its advice", || {
        fs::read_to_string(&log).is_ok_and(|text| text.contains("nothing fences it"))
    });
    assert_ne!(waiter.call(lock(1, EXCLUSIVE)), GRANTED);

    let functions = include_str!("../../../../../system/src/status/advice/follow.sh");
    let script = format!("{functions}log={}\n{}", log.display(), include_str!("follow-advice.sh"));
    prepare(&cluster.host(1), &script).unwrap();
    wait_until("the waiter has the lock", || waiter.call(lock(1, EXCLUSIVE)) == GRANTED);
}

/// The peer's daemon has exited before its node went down. A daemon that did not learn that from its predecessor would wait.
pub(crate) fn a_restarted_daemon_knows_that_its_peer_is_down(cluster: &mut Ais) {
    let mut session = Session::open(cluster, 1, &[open_resource(HANDLE, "disk")]);
    let mut holder = Session::open(cluster, 0, &[open_resource(HANDLE, "disk")]);
    assert_eq!(holder.insist(&lock(1, EXCLUSIVE)), GRANTED);
    prepare(&cluster.host(0), "kill $(cat /run/aisd.pid)").unwrap();
    wait_until("the exit has freed the lock", || session.call(lock(1, EXCLUSIVE)) == GRANTED);

    cluster.hosts.power_off(0);
    let host = cluster.host(1);
    wait_until("aisd is alone", || shell(&host, "corosync-cmapctl -g aisd.survived_ring").success());
    assert_eq!(lock_after_restart(cluster), GRANTED);

    prepare(&host, "corosync-cmapctl -d aisd.survived_ring").unwrap();
    assert_eq!(lock_after_restart(cluster), Err(Error::TryAgain));
}

/// Restarts the second node's daemon, and asks it for a lock.
fn lock_after_restart(cluster: &mut Ais) -> Outcome {
    let script = "pid=$(cat /run/aisd.pid); kill $pid; while [ -e /proc/$pid ]; do sleep 0.1; done";
    prepare(&cluster.host(1), script).unwrap();
    cluster.spawn_aisd(1);
    Session::open(cluster, 1, &[open_resource(HANDLE, "disk")]).call(lock(1, EXCLUSIVE))
}

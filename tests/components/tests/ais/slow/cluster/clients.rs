//! Who may use the daemon, and what a faulty client can do to it.

use crate::slow::cluster::session::{Session, compile};
use ais_sim::requests::*;
use core_ais_messages::limits::{BACKLOG_MAX, FRAME_MAX};
use core_ais_messages::{Error, Hello, Mode, Role, VERSION, frame};
use std::io::{Read, Write};
use testkit::{
    ais::{Ais, Build},
    pacemaker::{prepare, shell},
    waiting::wait_until,
};

pub(crate) fn only_root_and_listed_users_get_in(cluster: &Ais, build: &Build) {
    let program = compile(build, "user");
    let results = || [["0", "7"], ["1", "7"], ["7", "2"], ["2", "1"]].map(|ids| cluster.run(0, &program, &ids));
    let only_root = ["1", "100", "100", "100"];
    // pacemaker admits its group to corosync in this way
    prepare(&cluster.host(0), "corosync-cmapctl -s uidgid.gid.1 u8 1").unwrap();
    assert_eq!(results(), only_root);
    for (text, expected) in [("uidgid {\nuid: 1\ngid: 2\n}\n", ["1", "1", "1", "100"]), ("", only_root)] {
        cluster.host(0).write("/etc/corosync/uidgid.d/ais", text).unwrap();
        prepare(&cluster.host(0), "corosync-cfgtool -R").unwrap();
        assert_eq!(results(), expected);
    }
}

pub(crate) fn bad_clients_lose_only_their_own_session(cluster: &Ais) {
    let mut silent = std::os::unix::net::UnixStream::connect(cluster.host(0).path(core_ais_messages::SOCKET)).unwrap();
    let mut good =
        Session::open(cluster, 0, &[open_checkpoint("c", Some(ROOMY)), create_section("s", vec![0; 1 << 20])]);
    for (version, role, error) in
        [(VERSION + 1, Role::Calls, Error::Version), (VERSION, Role::Bell(0), Error::BadHandle)]
    {
        assert_eq!(Session::greet(cluster, 0, Hello { version, role }).1, Err(error));
    }
    for bytes in [frame::encode(&"no request"), (FRAME_MAX as u32).to_le_bytes().to_vec()] {
        let mut stream = Session::open(cluster, 0, &[]).stream;
        stream.write_all(&bytes).unwrap();
        assert_eq!(stream.read(&mut [0]).unwrap(), 0);
    }
    let mut deaf = Session::open(cluster, 0, &[open_checkpoint("c", None)]);
    let limit = BACKLOG_MAX >> 20;
    let unread = (0..2 * limit).find(|_| {
        good.call(query(core_ais_messages::ckpt::Query::Status)).unwrap();
        deaf.begin(Mode::Wait, read("s")).is_err()
    });
    assert!(unread >= Some(limit), "{unread:?}");
    silent.set_read_timeout(Some(std::time::Duration::from_secs(60))).unwrap();
    assert_eq!(silent.read(&mut [0]).unwrap(), 0, "a connection without a hello is closed");
    assert_eq!(good.read("s").len(), 1 << 20);
}

pub(crate) fn the_daemon_runs_once_and_ends_with_corosync(cluster: &Ais, build: &Build) {
    let second = shell(&cluster.host(0), build.aisd().to_str().unwrap());
    assert!(second.status == "exit 1" && second.stderr.contains("Another aisd"), "{second:?}");
    Session::open(cluster, 0, &[open_channel("e")]);
    prepare(&cluster.host(0), "kill -9 $(cat /run/corosync.pid)").unwrap();
    wait_until("aisd has ended", || !shell(&cluster.host(0), "pidof aisd").success());
}

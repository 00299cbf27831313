//! Tests the daemon on a host with a shaped interface or a stalled disk.

use crate::slow::daemon::{CONF, Conf, Daemon, READY, binary, wait_until};
use crate::slow::hostile::deaf::{join_group, send_message};
use crate::slow::machine::{in_namespaces, run};
use nix::sched::{CloneFlags, unshare};
use nix::sys::signal::Signal;
use std::fs;
use std::process::Command;

#[test]
fn a_frame_that_exceeds_the_queue_of_the_interface_arrives() {
    in_namespaces("sick::a_frame_that_exceeds_the_queue_of_the_interface_arrives", || {
        const LENGTH: usize = 60_000;
        let nodes = "192.0.2.2\n name: n2\n nodeid: 2\n }\n node {\n ring0_addr: 192.0.2.1";
        fs::write(CONF, Conf::default().text().replace("127.0.0.1", nodes)).expect("a configuration file");
        let set_up = "ip netns attach first $$; ip link add one type veth peer two
            ip address add 192.0.2.1/24 dev one; ip link set one up";
        run("sh", &["-ec", set_up]);
        let _first = Daemon::start_serving();
        let receiver = join_group(b"long", 1);

        // The queue has room for 10 full packets and for tokens, so the sender of a batch sees no error.
        unshare(CloneFlags::CLONE_NEWNET).expect("a second network");
        let set_up = "ip -n first link set two netns $$; ip link set lo up
            ip address add 192.0.2.2/24 dev two; ip link set two up
            tc qdisc add dev two root tbf rate 10mbit burst 10k limit 16k";
        run("sh", &["-ec", set_up]);
        let mut second = Daemon::start(Command::new(binary()).args(["-f", "-l", "/run/second.pid"]));
        second.wait_for("Members[2]: 1 2");
        let sender = join_group(b"long", 2);

        wait_until("room for the message", || send_message(&sender, &vec![7; LENGTH]).is_ok());
        let mut event = vec![0; 2 * LENGTH];
        wait_until("the message", || receiver.event(&mut event, 0).is_ok_and(|length| length > LENGTH));
    });
}

#[test]
fn start_and_stop_do_not_wait_for_a_sync() {
    in_namespaces("sick::start_and_stop_do_not_wait_for_a_sync", || {
        let source = "#include <unistd.h>
            int fsync(int fd) { write(2, \"syncing\\n\", 8); for (;;) pause(); }
            int fdatasync(int fd) { return fsync(fd); }";
        fs::write("/run/stall.c", source).expect("a file");
        run("cc", &["-shared", "-fPIC", "-o", "/run/stall.so", "/run/stall.c"]);
        Conf::default().write();

        let mut daemon = Daemon::start(Command::new(binary()).arg("-f").env("LD_PRELOAD", "/run/stall.so"));
        daemon.wait_for(READY);
        daemon.wait_for("syncing");
        daemon.stop(Signal::SIGTERM).assert("stalled", 0, "exiting normally");
        assert_eq!(fs::read("/var/lib/corosync/ringid_1").expect("a file"), 5_u64.to_ne_bytes());
    });
}

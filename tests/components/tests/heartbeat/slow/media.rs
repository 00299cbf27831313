//! Each medium and each kind of key, as the only way between Debian's daemon and Systole's.

use crate::slow::pair::{ON_N2, Pair, for_each};
use nix::{pty::openpty, sys::termios, unistd::ttyname};
use std::{fs::File, io, os::fd::OwnedFd, thread};
use testkit::lan::{address, address6};

/// Returns the two ends of a serial cable.
fn cable() -> [OwnedFd; 2] {
    let ends = [(); 2].map(|()| openpty(None, None).unwrap());
    for from in 0..2 {
        let mut settings = termios::tcgetattr(&ends[from].slave).unwrap();
        termios::cfmakeraw(&mut settings);
        termios::tcsetattr(&ends[from].slave, termios::SetArg::TCSANOW, &settings).unwrap();
        let [mut input, mut output] = [from, 1 - from].map(|end| File::from(ends[end].master.try_clone().unwrap()));
        thread::spawn(move || io::copy(&mut input, &mut output));
    }
    ends.map(|end| end.slave)
}

#[test]
fn each_medium_carries_a_handover() {
    let cable = cable();
    let both = |line: String| [line.clone(), line];
    let cases = [
        (both(format!("udpport 695\nucast e0 {}\nucast e0 {}", address(0, 0), address(1, 0))), "md5 secret"),
        (both("mcast e1 239.0.0.7 694 1 0\nmsgfmt netstring".to_owned()), "crc"),
        ([1, 0].map(|peer| format!("ucast6 e0 {}", address6(peer, 0))), "sha1 secret"),
        (both("mcast6 e0 ff12::7 694 1 0".to_owned()), "sha1 secret"),
        (cable.each_ref().map(|end| format!("serial {}", ttyname(end).unwrap().display())), "sha1 secret"),
    ];
    for_each(cases, |(lines, key)| {
        let Some(pair) = Pair::boot("ro", "auto_failback off") else { return };
        for (host, line) in lines.iter().enumerate() {
            pair.cluster.output(host, &format!("mkdir -p /run/lock; echo '{line}' >> /etc/ha.d/ha.cf"));
            pair.cluster.write(host, "/etc/ha.d/authkeys", &format!("auth 3\n3 {key}\n"), 0o600);
        }
        pair.start_both();
        pair.run_script(0, "hb_standby");
        pair.await_placement(ON_N2);
    });
}

#[test]
fn ping_nodes_and_links_follow_their_network() {
    let (near, near6) = (address(0, 1), address6(0, 1));
    let settings =
        format!("auto_failback off\nbcast e0 e1\nping {near}\nping6 {near6}\nping_group any {near} {}", address(0, 0));
    let Some(pair) = Pair::boot("oo", &settings) else { return };
    pair.start_both();
    let states =
        format!("for node in {near} {near6} any n1; do cl_status nodestatus $node; done; cl_status hblinkstatus n1 e1");
    let expect = |words: &str| pair.cluster.await_success(1, &format!("[ \"$(echo $({states}))\" = '{words}' ]"));
    expect("ping ping ping active up");
    pair.cluster.lan().cut(1, 1);
    expect("dead dead ping active dead");
    pair.cluster.lan().heal_all();
    expect("ping ping ping active up");
}

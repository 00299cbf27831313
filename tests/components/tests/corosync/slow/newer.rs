//! Tests what corosync 3.1.8 to 3.1.10 added to the daemon.

use crate::slow::daemon::{CONF, Conf, Daemon, PID_FILE, READY, binary, names, run};
use crate::slow::life::cmapctl;
use crate::slow::live::{CFGTOOL, INVALID, reload, with_peer};
use crate::slow::machine::{self, in_namespaces, report_skipped};
use nix::sys::signal::Signal;
use nix::sys::socket::{ControlMessageOwned, MsgFlags, recvmsg, setsockopt, sockopt};
use std::io::IoSliceMut;
use std::net::{IpAddr, UdpSocket};
use std::os::fd::AsRawFd;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// Returns the configuration of two nodes, with more lines in `totem`.
fn two_nodes(totem: &'static str) -> String {
    with_peer(Conf { totem, ..Conf::default() }, "127.0.0.2")
}

#[test]
fn invalid_ping_timers_stop_the_start() {
    in_namespaces("newer::invalid_ping_timers_stop_the_start", || {
        std::fs::write(CONF, two_nodes("interface {\n knet_ping_timeout: 100\n }")).expect("a configuration file");
        for option in ["-t", "-f"] {
            run(&[option]).assert(option, 8, "Invalid ping timers for link 0");
        }
    });
}

#[test]
fn deprecated_settings_are_accepted_with_a_warning() {
    in_namespaces("newer::deprecated_settings_are_accepted_with_a_warning", || {
        std::fs::write(CONF, two_nodes("interface {\n knet_transport: sctp\n }")).expect("a configuration file");
        run(&["-t"]).assert("sctp", 0, "Link 0 uses SCTP, which is deprecated");
    });
}

#[test]
fn the_lock_file_can_be_named() {
    in_namespaces("newer::the_lock_file_can_be_named", || {
        const LOCK: &str = "/run/other.pid";
        Conf::default().write();
        let mut daemon = Daemon::start(Command::new(binary()).args(["-f", "-l", LOCK]));
        daemon.wait_for(READY);
        assert_eq!(std::fs::read_to_string(LOCK).expect("a pid file").trim(), daemon.pid().to_string());
        assert!(!Path::new(PID_FILE).exists());
        run(&["-f", "-l", LOCK]).assert("twice", 18, "Another Corosync instance is already running.");
        daemon.stop(Signal::SIGTERM).assert("the first", 0, "exiting normally");
        assert!(!Path::new(LOCK).exists());
        run(&["-f", "-l", "/run/missing/pid"]).assert("no directory", 17, "couldn't create lock file");
    });
}

#[test]
fn the_state_directory_comes_from_the_file_or_else_from_the_environment() {
    in_namespaces("newer::the_state_directory_comes_from_the_file_or_else_from_the_environment", || {
        let cases = [
            // the line in `system`, the variable, and the directory that must get the ring id
            ("state_dir: /run/file", "/run/variable", "/run/file"),
            ("", "/run/variable", "/run/variable"),
            ("", "/run/variable:/run/file", "/var/lib/corosync"),
        ];
        for directory in ["/run/file", "/run/variable"] {
            std::fs::create_dir(directory).expect("a directory");
        }
        for (system, variable, expected) in cases {
            assert_eq!(names(expected), [""; 0]);
            Conf { system, ..Conf::default() }.write();
            let mut daemon = Daemon::start(Command::new(binary()).arg("-f").env("STATE_DIRECTORY", variable));
            daemon.wait_for(READY);
            let outcome = daemon.stop(Signal::SIGTERM);
            assert_eq!(outcome.output.contains("Ignoring STATE_DIRECTORY"), variable.contains(':'));
            assert_eq!(names(expected), ["ringid_1"], "{system:?}, {variable}");
        }
    });
}

#[test]
fn clients_can_read_why_a_reload_failed() {
    in_namespaces("newer::clients_can_read_why_a_reload_failed", || {
        if !Path::new(CFGTOOL).exists() {
            return report_skipped("newer::clients_can_read_why_a_reload_failed", "corosync-cfgtool is not installed");
        }
        let reason = || {
            let output = cmapctl().arg("config.reload_error_message").output().expect("the tool runs");
            String::from_utf8_lossy(&output.stdout).into_owned()
        };
        std::fs::write(CONF, two_nodes("")).expect("a configuration file");
        let daemon = Daemon::start_serving();
        assert_eq!(reload(&two_nodes("crypto_cipher: rot13")), Some(INVALID));
        assert!(reason().contains("corosync.conf:3: Invalid cipher type"), "{}", reason());
        // Only knet refuses this value, after the rest of the file is in use.
        assert_eq!(reload(&two_nodes("interface {\n knet_pong_count: 256\n }")), Some(0));
        assert!(reason().contains("knet_link_set_pong_count for nodeid 2, link 0 failed"), "{}", reason());
        assert_eq!(reload(&two_nodes("")), Some(0));
        assert_eq!(reason(), "");
        daemon.stop(Signal::SIGTERM).assert("reloaded", 0, "exiting normally");
    });
}

/// Starts a daemon. Returns the traffic class in the IP header of its first packet to `to`.
fn first_traffic_class(conf: &str, to: &str) -> i32 {
    let socket = UdpSocket::bind((to, 5405)).expect("a socket");
    socket.set_read_timeout(Some(Duration::from_secs(10))).expect("a timeout");
    let enabled = match to.parse().expect("an address") {
        IpAddr::V4(_) => setsockopt(&socket, sockopt::IpRecvTos, &true),
        IpAddr::V6(_) => setsockopt(&socket, sockopt::Ipv6RecvTClass, &true),
    };
    enabled.expect("the socket reports headers");
    std::fs::write(CONF, conf).expect("a configuration file");
    let daemon = Daemon::start_serving();
    let (mut data, mut control) = ([0; 2048], nix::cmsg_space!(i32));
    let mut parts = [IoSliceMut::new(&mut data)];
    let packet = recvmsg::<()>(socket.as_raw_fd(), &mut parts, Some(&mut control), MsgFlags::empty());
    let header = packet.expect("a packet").cmsgs().expect("its header").next();
    daemon.stop(Signal::SIGTERM).assert("captured", 0, "exiting normally");
    match header {
        Some(ControlMessageOwned::Ipv4Tos(class)) => class.into(),
        Some(ControlMessageOwned::Ipv6TClass(class)) => class,
        other => panic!("{other:?} is no traffic class"),
    }
}

#[test]
fn packets_carry_the_configured_code_point() {
    in_namespaces("newer::packets_carry_the_configured_code_point", || {
        machine::run("ip", &["link", "add", "e0", "type", "veth", "peer", "name", "e1"]);
        machine::run("ip", &["link", "set", "e0", "up"]);
        for address in ["10.99.0.1/24", "10.99.0.2/32"] {
            machine::run("ip", &["address", "add", address, "dev", "e0"]);
        }
        for address in ["fd00::1/128", "fd00::2/128"] {
            machine::run("ip", &["address", "add", address, "dev", "lo", "nodad"]);
        }
        let cases = [
            // the lines in `totem`, the addresses without their last digit, and the expected field
            ("", "10.99.0.", 0x10),
            ("ip_dscp: ef", "10.99.0.", 0xb8),
            ("ip_dscp: af41", "fd00::", 0x88),
            ("transport: udpu", "10.99.0.", 0),
            ("transport: udpu\n ip_dscp: cs6", "10.99.0.", 0xc0),
        ];
        for (totem, network, expected) in cases {
            let conf = two_nodes(totem).replace("127.0.0.", network).replace("name: n1", &format!("name: {}", host()));
            assert_eq!(first_traffic_class(&conf, &format!("{network}2")), expected, "{totem}");
        }
    });
}

/// Returns this host's name. With it, the daemon finds its node although it has the addresses of both.
fn host() -> String {
    sys_os::node_name().expect("a host name")
}

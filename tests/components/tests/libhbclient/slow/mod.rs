//! libhbclient on pairs of virtual hosts, with Debian's and Systole's daemons, and under Debian's programs.

use std::{path::Path, process::Command, thread};
use testkit::{
    heartbeat::{
        HeartbeatHosts,
        Origin::{self, Debian, Systole},
        ha_cf,
    },
    library::assert_same_lines,
    needs,
};

/// The ping node, which is the third host on the second network.
const PING: &str = "ping 10.77.1.3\ndeadping 4\n";

/// Succeeds on the host that has the pair's address.
const HAS_ADDRESS: &str = "ip -o address | grep -q 10.77.0.100";

/// Starts a pair with Systole's library, and waits until n1 holds the address. `more` are further lines of `ha.cf`.
fn start_pair(daemons: [Origin; 2], more: &str) -> Option<HeartbeatHosts> {
    needs::has_files(&["/usr/include/heartbeat/ha_msg.h"], "cluster-glue-dev").then_some(())?;
    let cluster = HeartbeatHosts::boot(3, 2)?;
    let clients = ["test", "lost", "plain", "ordered"].map(|name| format!("apiauth {name} uid=root\n")).concat();
    let settings = "keepalive 100ms\ndeadtime 30\ninitdead 60\nauto_failback on\nbcast e0\n";
    cluster.configure(&[&ha_cf(2), settings, &clients, more].concat(), "n1 IPaddr2::10.77.0.100/24/e0\n");
    for (host, daemon) in daemons.into_iter().enumerate() {
        cluster.select_library(host, "hbclient", Systole);
        cluster.start(host, daemon);
    }
    cluster.await_success(0, HAS_ADDRESS);
    (0..2).for_each(|host| cluster.await_success(host, "cl_status rscstatus | grep -qx local"));
    Some(cluster)
}

/// Compiles one of the C programs with Systole's header. Returns its path.
fn compile(cluster: &HeartbeatHosts, name: &str) -> String {
    let program = cluster.shared().join(name);
    let script = r#"cc -Wall -o "$0" "tests/libhbclient/slow/$1.c" -I../../include/heartbeat -I/usr/include/heartbeat \
        -l:libhbclient.so.1 -lplumb $(pkg-config --cflags --libs glib-2.0)"#;
    let mut cc = Command::new("sh");
    cc.args(["-c", script]).arg(&program).arg(name).current_dir(Path::new(env!("CARGO_MANIFEST_DIR")));
    assert!(cc.status().expect("the compiler runs").success());
    program.display().to_string()
}

/// Runs `functions.c` with both libraries, and Systole's under valgrind. `functions.txt` is the output with only Debian's parts.
fn call_all_functions(daemon: Origin) {
    if !needs::has_files(&["/usr/bin/valgrind"], "valgrind") {
        return;
    }
    let Some(cluster) = start_pair([daemon; 2], PING) else { return };
    let program = compile(&cluster, "functions");
    let checker = testkit::memory::checker().join(" ");
    for (library, wrapper) in [(Debian, ""), (Systole, checker.as_str())] {
        println!("with the library of {library:?}");
        cluster.select_library(0, "hbclient", library);
        cluster.await_success(0, "cl_status clientstatus n1 test | grep -qx offline");
        let output = cluster.output(0, &format!("setpriv --regid haclient --clear-groups {wrapper} {program}"));
        assert_same_lines(include_str!("functions.txt"), &output);
    }
}

#[test]
fn both_libraries_print_the_same_on_debians_daemon() {
    call_all_functions(Debian);
}

#[test]
fn both_libraries_print_the_same_on_systoles_daemon() {
    call_all_functions(Systole);
}

#[test]
fn a_client_that_does_not_block_cannot_queue_a_65th_message() {
    let Some(cluster) = start_pair([Systole; 2], "") else { return };
    let program = compile(&cluster, "backlog");
    for library in [Debian, Systole] {
        cluster.select_library(0, "hbclient", library);
        cluster.await_success(0, "cl_status clientstatus n1 test | grep -qx offline");
        assert_eq!(cluster.output(0, &program).trim_end(), "64 wait, connected 1", "{library:?}");
    }
}

#[test]
fn two_thousand_messages_each_way_arrive_once_in_a_mixed_pair_also_with_loss() {
    let Some(cluster) = start_pair([Systole, Debian], "") else { return };
    cluster.select_library(1, "hbclient", Debian);
    let program = compile(&cluster, "flood");
    for (loss, kind) in [(0, "plain"), (20, "plain"), (20, "ordered")] {
        println!("{kind} messages with {loss} % loss");
        cluster.set_loss(loss);
        let flood = |host, peer| {
            cluster.await_success(host, &format!("cl_status clientstatus $(hostname) {kind} | grep -qx offline"));
            assert_eq!(cluster.output(host, &format!("{program} {peer} {kind}")), "2000\n");
        };
        thread::scope(|scope| {
            scope.spawn(|| flood(0, "n2"));
            flood(1, "n1");
        });
    }
}

#[test]
fn debians_cl_status_and_api_test_work() {
    let Some(cluster) = start_pair([Systole; 2], PING) else { return };
    for (command, expected) in [
        ("hbstatus", "Heartbeat is running on this machine.\n"),
        ("listnodes -n", "n2\nn1\n"),
        ("nodetype 10.77.1.3", "ping\n"),
        ("nodeweight n2", "100\n"),
        ("listhblinks n2", "\te0\n"),
        ("hblinkstatus n2 e0", "up\n"),
        ("hbparameter -p deadtime", "30\n"),
    ] {
        assert_eq!(cluster.output(0, &format!("cl_status {command}")), expected);
    }
    // cl_status is set-group-id, and ignores the loader's variables. Only Systole's library has these words.
    let refusal = cluster.run(0, "cl_status listhblinks stranger").stderr;
    assert!(refusal.contains("heartbeat refuses"), "{refusal}");

    let api_test = "setpriv --regid haclient --clear-groups /usr/libexec/heartbeat/api_test";
    cluster.spawn(1, api_test);
    cluster.await_success(0, "cl_status clientstatus n2 ping 5000 | grep -qx online");
    cluster.spawn(0, api_test);
    cluster.await_log(0, "of type [pingreply] from [n2]");
}

#[test]
fn debians_ipfail_moves_the_address_away_from_the_node_that_loses_the_ping_node() {
    let more = format!("{PING}respawn hacluster /usr/libexec/heartbeat/ipfail\n");
    let Some(cluster) = start_pair([Systole; 2], &more) else { return };
    await_client(&cluster, "ipfail");
    // ipfail decides while this hook runs
    cluster.output(0, "echo 'sleep 3' >> /etc/ha.d/rc.d/status");
    cluster.lan().cut(1, 0);
    cluster.await_success(1, HAS_ADDRESS);
    assert!(!cluster.run(0, HAS_ADDRESS).success());
}

#[test]
fn debians_dopd_outdates_the_peers_disk() {
    let more = "respawn hacluster /usr/libexec/heartbeat/dopd\napiauth dopd gid=haclient uid=hacluster\n";
    let Some(cluster) = start_pair([Systole; 2], more) else { return };
    cluster.write(1, "/usr/sbin/drbdadm", "#!/bin/sh\necho \"$*\" > /run/heartbeat/dopd/call\n", 0o755);
    await_client(&cluster, "dopd");
    cluster.await_success(0, "grep -q outdater /proc/net/unix");
    let outcome = cluster.run(0, "/usr/libexec/heartbeat/drbd-peer-outdater -p n2 -r disk0");
    // DRBD's code for an outdated peer
    assert_eq!(outcome.status, "exit 4", "{outcome:?}");
    assert_eq!(cluster.output(1, "cat /run/heartbeat/dopd/call"), "outdate disk0\n");
}

/// Waits until a client has signed on at both nodes.
fn await_client(cluster: &HeartbeatHosts, name: &str) {
    for host in 0..2 {
        cluster.await_success(host, &format!("cl_status clientstatus $(hostname) {name} | grep -qx online"));
    }
}

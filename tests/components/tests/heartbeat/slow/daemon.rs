//! The daemon as administrators handle it: its files, reloads, child programs and crashes.

use crate::slow::pair::{CALLS, HOME, ON_N2, Pair, TIMES, for_each};
use testkit::{
    heartbeat::{HEARTBEAT, HeartbeatHosts, LOG, Origin, ha_cf},
    waiting::wait_until,
};

const SETTINGS: &str = "bcast e0\nauto_failback on";

#[test]
fn a_reload_replaces_debians_daemon_and_back_without_stopping_a_group() {
    let Some(pair) = Pair::boot("rr", &format!("{SETTINGS}\nuuidfrom nodename")) else { return };
    let cluster = &pair.cluster;
    pair.start_both();
    for (round, origin) in [Origin::Systole, Origin::Debian].into_iter().enumerate() {
        cluster.select_program(0, HEARTBEAT, origin);
        // the commands of the guide
        let reload =
            if origin == Origin::Systole { &format!("{HEARTBEAT} -r") } else { "kill -HUP $(cat /run/heartbeat.pid)" };
        cluster.output(0, &format!("touch /etc/ha.d/ha.cf; {reload}"));
        wait_until("the peer accepts the new run", || {
            cluster.log(1).matches("Heartbeat restart on node n1").count() > round
        });
        cluster.await_success(0, "cl_status rscstatus | grep -x local");
        cluster.output(0, &format!("cmp /proc/$(echo $(cat /run/heartbeat.pid))/exe {HEARTBEAT}"));
        pair.await_placement(HOME);
    }
    assert!(!cluster.log(1).contains("changed its uuid"));
    assert!((0..2).all(|host| !cluster.read(host, CALLS).contains("stop")));
    cluster.stop(0);
    pair.await_placement(ON_N2);
}

#[test]
fn reloads_in_quick_succession_move_no_group_and_lose_no_stop() {
    for_each(["or", "oo"], |letters| {
        let settings = format!("{SETTINGS}\nstonith_host * external/outlet SHARED/off");
        let Some(pair) = Pair::boot(letters, &settings) else { return };
        let cluster = &pair.cluster;
        let reload = format!("touch /etc/ha.d/ha.cf; {HEARTBEAT} -r");
        pair.start_both();
        cluster.spawn(0, &format!("while [ ! -e /run/done ]; do {HEARTBEAT} -s | grep -v OK; done"));
        cluster.output(0, &format!("for pause in $(seq 0 0.02 0.3); do {reload} || exit; sleep $pause; done"));
        cluster.output(0, "touch /run/done");
        assert!(!cluster.log(0).contains("heartbeat is stopped"));
        cluster.await_log(1, "Heartbeat restart on node n1");
        cluster.await_success(0, "cl_status rscstatus | grep -x local");
        pair.await_placement(HOME);
        assert!((0..2).all(|host| !cluster.read(host, CALLS).contains("stop")));
        assert!(!cluster.read(1, CALLS).contains("a1 start"));

        let restarts = format!("$(grep -c Restarting {LOG})");
        let await_restart = format!("while [ {restarts} = $before ]; do :; done");
        cluster.output(0, &format!("before={restarts}; {reload}; {await_restart}; {HEARTBEAT} -k"));
        pair.await_placement(ON_N2);
        assert!((0..2).all(|host| !cluster.read(host, CALLS).contains("reset")));
    });
}

#[test]
fn a_stop_at_the_last_moment_of_a_reload_is_carried_out() {
    // The daemon finds the signal and the end of its last child at once. Chance decides which it handles first.
    for_each(0..4, |_| {
        let Some(cluster) = HeartbeatHosts::boot(1, 1) else { return };
        let child = "#!/bin/sh\ntrap 'mkdir /run/once && kill -STOP $PPID; exit' TERM\nsleep 1000 & wait\n";
        cluster.write(0, "/usr/bin/freezer", child, 0o755);
        cluster.configure(&format!("{}{SETTINGS}\nrespawn root /usr/bin/freezer\n", ha_cf(1)), "");
        cluster.start(0, Origin::Systole);
        cluster.await_success(0, "pgrep -x -P $(pgrep -ox freezer) sleep");
        cluster.output(0, &format!("touch /etc/ha.d/ha.cf; {HEARTBEAT} -r"));
        cluster.await_success(0, "pgrep -r Z -x freezer");
        cluster.output(0, "pid=$(cat /run/heartbeat.pid); kill $pid; kill -CONT $pid");
        cluster.await_log(0, "Heartbeat shutdown complete.");
    });
}

#[test]
fn files_from_windows_work_and_a_garbled_message_costs_only_itself() {
    let Some(pair) = Pair::boot("oo", SETTINGS) else { return };
    for host in 0..2 {
        pair.cluster.write(host, "/etc/ha.d/haresources", "N1\tRecord::a1 \\\n\tRecord::a2\nN2 Record::b1\n", 0o644);
        pair.cluster.output(host, "cd /etc/ha.d; sed -i '1s/^/\u{feff}/; s/$/\\r/' ha.cf authkeys haresources");
    }
    pair.start_both();
    pair.cluster.output(0, "printf '>>>\\nt=ask_re' > /var/lib/heartbeat/fifo");
    pair.run_script(0, "hb_standby");
    pair.await_placement(ON_N2);
    pair.cluster.stop(1);
    pair.await_placement([ON_N2[1], ""]);
}

#[test]
fn a_mistake_in_the_files_is_named_with_its_line() {
    let Some(pair) = Pair::boot("oo", SETTINGS) else { return };
    pair.cluster.select_program(0, HEARTBEAT, Origin::Systole);
    for (change, expected) in [
        ("sed -i 's/bcast e0/bcast e9/' ha.cf", "ha.cf:8: this machine has no interface e9"),
        ("sed -i 's/bcast e9/bcast lo/' ha.cf", "ha.cf:8: lo has no broadcast address"),
        ("echo respawn root /missing >> ha.cf", "ha.cf:10: cannot run /missing"),
        ("chmod 644 authkeys", "authkeys: other users can read the keys"),
    ] {
        let output = pair.cluster.output(0, &format!("cd /etc/ha.d; {change}; {HEARTBEAT} 2>&1; [ $? = 6 ]"));
        assert!(output.contains(expected), "{output}");
    }
    pair.cluster.output(0, &format!("{HEARTBEAT} -s; [ $? = 3 ]"));
}

/// Starts a daemon with further lines in ha.cf. Returns whether it runs, or else has refused them.
fn accepts(cluster: &HeartbeatHosts, host: usize, origin: Origin, lines: &str) -> bool {
    let ha_cf = format!("{}{TIMES}{SETTINGS}\n{lines}\n", ha_cf(2));
    cluster.write(host, "/etc/ha.d/ha.cf", &ha_cf, 0o644);
    cluster.select_program(host, HEARTBEAT, origin);
    cluster.output(host, &format!(": > {LOG}; rm -f /run/heartbeat.pid"));
    cluster.spawn(host, &format!("{HEARTBEAT} -f; echo exit code $?"));
    wait_until("the daemon starts or ends", || {
        ["set to: 'up'", "exit code"].iter().any(|text| cluster.log(host).contains(text))
    });
    let is_running = !cluster.log(host).contains("exit code");
    assert!(is_running || cluster.log(host).contains("exit code 6"), "{lines}");
    cluster.await_success(host, "! pkill -KILL -r D,R,S heartbeat");
    cluster.await_log(host, "exit code");
    is_running
}

#[test]
fn both_daemons_accept_the_same_devices_and_media() {
    let cases = [
        ("stonith_host * null n1 n2", true),
        ("stonith null /run/hosts", true),
        ("stonith_host * suicide", true),
        ("stonith_host n2 nonsense n1", true),
        ("stonith_host * nonsense n1", false),
        ("stonith_host * external/nonsense n1", false),
        ("stonith_host * apcmaster 10.77.0.2", false),
        ("stonith null /run/missing", false),
        ("stonith null /run/comment", false),
        ("stonith suicide /run/comment", false),
        ("bcast e1", true),
        ("bcast e9", false),
        ("ping_group routers unknown.invalid 10.77.0.2", true),
        ("ping_group routers unknown.invalid", true),
        ("ping unknown.invalid", false),
        ("ucast e0 unknown.invalid", false),
        ("serial /dev/missing", false),
    ];
    for_each([Origin::Debian, Origin::Systole], |origin| {
        let Some(Pair { cluster, .. }) = Pair::boot("rr", SETTINGS) else { return };
        cluster.output(0, "echo n1 n2 > /run/hosts; echo '# n1 n2' > /run/comment");
        cluster.output(0, "ip -4 address flush e1 && ip address add 10.77.1.1/24 dev e1");
        cluster.output(0, "echo 'hosts: files' > /run/names && mount --bind /run/names /etc/nsswitch.conf");
        let wrong: Vec<_> =
            cases.iter().filter(|(lines, is_valid)| accepts(&cluster, 0, origin, lines) != *is_valid).collect();
        assert!(wrong.is_empty(), "{wrong:?}");
    });
}

#[test]
fn no_file_shows_a_secret_or_is_open_to_others_whatever_the_umask() {
    let Some(pair) = Pair::boot("oo", &format!("{SETTINGS}\nstonith_host * null n1 n2 hush\ndebug 2")) else { return };
    let cluster = &pair.cluster;
    cluster.output(0, "echo debugfile /var/lib/heartbeat/debug >> /etc/ha.d/ha.cf; touch /run/before");
    cluster.select_program(0, HEARTBEAT, Origin::Systole);
    cluster.spawn(0, &format!("umask 0; exec {HEARTBEAT} -f -v"));
    pair.start(1);
    pair.await_placement(HOME);
    let files = format!("find /run/*heartbeat* /var/lib/heartbeat ! -type s ! -path {LOG} -newer /run/before");
    assert_eq!(cluster.output(0, &format!("{files} -perm /022")), "");
    let secrets = format!("{files} -type f | xargs grep -le hush -e key-of-the-tests | xargs stat -c '%n %a'");
    assert_eq!(cluster.output(0, &secrets), "/run/systole-heartbeat/stonith 600\n");
}

#[test]
fn a_child_is_respawned_and_a_crashed_daemon_stops_its_groups_first() {
    let Some(pair) = Pair::boot("oo", &format!("{SETTINGS}\nrespawn hacluster /bin/sleep 1000")) else { return };
    let cluster = &pair.cluster;
    pair.start_both();
    cluster.await_success(0, "pgrep -u hacluster -x sleep");
    let first = cluster.output(0, "pgrep -u hacluster -x sleep && pkill -u hacluster -x sleep");
    cluster.await_success(0, &format!("pgrep -u hacluster -x sleep | grep -vx {first}"));
    // this is how ResourceManager ends the daemon after a failed stop
    cluster.output(0, "pkill -9 heartbeat");
    cluster.await_success(0, &format!("{HEARTBEAT} -s; [ $? = 1 ]"));
    cluster.output(0, HEARTBEAT);
    cluster.await_log(0, "Restarting heartbeat");
    assert!(cluster.read(0, CALLS).contains("a1 stop"));
    pair.await_placement(HOME);
    cluster.await_success(0, "[ $(pgrep -c -r S -u hacluster -x sleep) = 1 ]");
    cluster.stop(0);
    cluster.output(0, "! pgrep -r S -u hacluster -x sleep");
}

#[test]
fn after_a_crash_groups_stop_only_when_the_old_script_has_ended() {
    let Some(pair) = Pair::boot("oo", SETTINGS) else { return };
    let cluster = &pair.cluster;
    let hang = "until [ -e /run/go ]; do sleep 0.1; done";
    cluster.output(0, &format!("sed -i 's,start) :,start) {hang}; :,' /etc/ha.d/resource.d/Record"));
    (0..2).for_each(|host| pair.start(host));
    wait_until("a start hangs", || cluster.read(0, CALLS).contains("a1 start"));
    cluster.await_success(0, "kill -0 $(cut -d' ' -f1 /run/systole-heartbeat/script)");
    cluster.output(0, "pkill -9 heartbeat");
    cluster.await_success(0, &format!("{HEARTBEAT} -s; [ $? = 1 ]"));
    cluster.output(0, HEARTBEAT);
    cluster.await_log(0, "a script of an earlier run");
    cluster.output(0, "touch /run/go");
    cluster.await_log(0, "Restarting heartbeat");
    let calls = cluster.read(0, CALLS);
    assert!(calls.split_once(" stop").is_some_and(|(before, _)| before.contains("a2 start")), "{calls}");
    pair.await_placement(HOME);
}

#[test]
fn keys_change_and_a_broken_file_is_refused_while_the_daemon_runs() {
    let Some(pair) = Pair::boot("oo", SETTINGS) else { return };
    let cluster = &pair.cluster;
    pair.start_both();
    cluster.output(1, &format!("echo nonsense >> /etc/ha.d/ha.cf; ! {HEARTBEAT} -r && pkill -HUP heartbeat"));
    cluster.await_log(1, "keeping the previous configuration");
    cluster.output(0, &format!("sed -i s/tests/other/ /etc/ha.d/authkeys; {HEARTBEAT} -r"));
    cluster.await_log(1, "Dropped a packet on e0: its digest does not match key 1");
    assert!(!cluster.log(0).contains("Restarting"));
}

#[test]
fn clients_that_flood_or_crowd_in_are_refused() {
    use core_heartbeat_messages::{api::Request, encode, frame, paths};
    use std::io::{Read, Write};
    let Some(pair) = Pair::boot("oo", &format!("{SETTINGS}\napiauth test uid=root")) else { return };
    pair.start_both();
    let socket = pair.cluster.host(0).path(paths::SOCKET);
    let connect = || std::os::unix::net::UnixStream::connect(&socket).unwrap();
    let framed = |request: Request| frame::wrap(&encode(&request.to_message("test", 1))).unwrap();
    let mut deaf = connect();
    deaf.write_all(&framed(Request::SignOn { uid: 0, gid: 0 })).unwrap();
    let requests = framed(Request::Nodes).repeat(1000);
    assert!((0..1000).any(|_| deaf.write_all(&requests).is_err()));
    pair.cluster.await_log(0, "it does not read");
    let silent: Vec<_> = (0..300).map(|_| connect()).collect();
    pair.cluster.await_log(0, "Refused a client: 256 are connected");
    for mut stream in silent {
        stream.set_read_timeout(Some(std::time::Duration::from_secs(120))).unwrap();
        assert_eq!(stream.read_to_end(&mut Vec::new()).unwrap(), 0);
    }
    pair.cluster.await_status(0, 1, "active");
}

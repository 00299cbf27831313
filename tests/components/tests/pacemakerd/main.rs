//! Runs Systole's pacemakerd with Debian's daemons and tools on a virtual host. Skipped without root or Debian's packages.

use std::process::Stdio;
use testkit::host::Host;
use testkit::pacemaker::{self, Running, TIMEOUT, shell};
use testkit::waiting::{poll, wait_until};

fn our_program() -> &'static str {
    testkit::library::path_of("pacemakerd")
}

const COROSYNC: &str = "/usr/sbin/corosync";
const DAEMONS: [&str; 6] = ["based", "fenced", "execd", "attrd", "schedulerd", "controld"];

fn host(test: &str) -> Option<(Host, Running)> {
    let needed = ["/usr/sbin/crmadmin", "/usr/lib/pacemaker/pacemaker-controld", COROSYNC];
    let host = pacemaker::host(test, &needed, &[])?;
    let corosync = pacemaker::corosync(&host, COROSYNC).expect("corosync");
    Some((host, corosync))
}

fn start(host: &Host) -> Running {
    start_with(host, &[])
}

fn start_with(host: &Host, settings: &[&str]) -> Running {
    let arguments = [&["PCMK_logfile=/run/log", "PCMK_stderr=no"], settings, &[our_program()]].concat();
    let mut pacemakerd = Running::spawn(host, "env", &arguments, Stdio::null()).expect("nsenter runs");
    pacemakerd.await_socket(host, "pacemakerd");
    pacemakerd
}

/// Returns the process id of one of the daemons.
fn pid(host: &Host, daemon: &str) -> Option<u32> {
    let found = shell(host, &format!("pgrep -f '^/usr/lib/pacemaker/pacemaker-{daemon}'"));
    found.stdout.lines().next()?.parse().ok()
}

fn pids(host: &Host) -> Vec<Option<u32>> {
    DAEMONS.iter().map(|daemon| pid(host, daemon)).collect()
}

fn await_state(host: &Host, what: &str, holds: impl Fn() -> bool) {
    let log = || std::fs::read_to_string(host.path("/run/log")).unwrap_or_default();
    assert!(poll(TIMEOUT, || holds().then_some(())).is_some(), "{what}: {}", log());
}

fn state(host: &Host) -> String {
    shell(host, "crmadmin --pacemakerd --quiet 2>&1").stdout
}

fn all_run(host: &Host) -> bool {
    pids(host).iter().all(Option::is_some) && state(host).contains("running")
}

#[test]
fn daemons_are_started_again_adopted_and_stopped() {
    let Some((host, _corosync)) = host("pacemakerd") else { return };
    let pacemakerd = start(&host);
    await_state(&host, "all daemons run", || all_run(&host));
    let users = shell(&host, "ps -o user= -p $(pgrep -f '^/usr/lib/pacemaker/pacemaker-based')");
    assert_eq!(users.stdout.trim(), "hacluster");
    let environment = shell(&host, &format!("cat /proc/{}/environ", pid(&host, "execd").expect("a process"))).stdout;
    assert!(environment.contains(&format!("{}=Pacemaker ", pacemaker::RELEASE_VARIABLE)), "{environment}");
    assert_eq!(shell(&host, "exec 2>&1; pacemakerd").status, "exit 100", "a second instance");

    let old = pid(&host, "schedulerd");
    let ipc_folder = host.path(&format!("/dev/shm/qb-{}-1-9-client", old.expect("a process")));
    std::fs::create_dir(&ipc_folder).expect("a folder");
    assert!(shell(&host, "pkill -9 -f '^/usr/lib/pacemaker/pacemaker-schedulerd'").success());
    await_state(&host, "the scheduler runs again", || pid(&host, "schedulerd").is_some_and(|new| Some(new) != old));
    assert!(!ipc_folder.exists(), "the IPC files of the dead daemon are removed");

    // the program's own folder may be closed to other users
    let member = "setpriv --reuid nobody --regid nogroup --groups haclient";
    let refused =
        shell(&host, &format!("exec 3<{ours}; timeout 10 {member} /proc/self/fd/3 --shutdown", ours = our_program()));
    assert_eq!(refused.status, "exit 4", "{refused:?}");

    // a new pacemakerd uses the daemons of the killed one
    let before = pids(&host);
    assert!(shell(&host, "pkill -9 -x pacemakerd").success());
    let _ignored = pacemakerd.end(); // its exit code is not what is tested
    let pacemakerd = start(&host);
    await_state(&host, "the state", || all_run(&host));
    assert_eq!(pids(&host), before);
    assert!(shell(&host, "pkill -9 -f '^/usr/lib/pacemaker/pacemaker-schedulerd'").success());
    await_state(&host, "an adopted daemon runs again", || {
        pid(&host, "schedulerd").is_some_and(|new| Some(new) != before[4])
    });

    let stopped = shell(&host, &format!("{ours} --shutdown", ours = our_program()));
    assert!(stopped.success(), "{stopped:?}");
    let _ignored = pacemakerd.end(); // its exit code is not what is tested
    assert_eq!(pids(&host), [None; 6]);
    let log = std::fs::read_to_string(host.path("/run/log")).expect("a log");
    let end = log.split("Shutting down Pacemaker").last().unwrap_or_default();
    let order: Vec<_> = end.lines().filter_map(|line| line.split_once("Stopping pacemaker-")).collect();
    let order: Vec<&str> = order.iter().map(|(_, name)| *name).collect();
    assert_eq!(order, ["controld", "schedulerd", "attrd", "execd", "fenced", "based"]);
}

#[test]
fn daemons_that_are_still_starting_are_adopted() {
    let Some((host, _corosync)) = host("starting daemons") else { return };
    let pacemakerd = start(&host);
    await_state(&host, "the controller starts", || pid(&host, "controld").is_some());
    assert!(shell(&host, "pkill -9 -x pacemakerd").success());
    let started = pids(&host);
    let _ignored = pacemakerd.end(); // its exit code is not what is tested
    let _pacemakerd = start(&host);
    await_state(&host, "the state", || all_run(&host));
    assert_eq!(pids(&host), started);
    assert_eq!(shell(&host, "pgrep -c -f ^/usr/lib/pacemaker/pacemaker-").stdout.trim(), "6");
}

#[test]
fn the_daemon_of_a_container_is_left_alone() {
    let Some((host, _corosync)) = host("a container's daemon") else { return };
    let arguments = ["--net", "sh", "-c", "printf pacemaker-based >/proc/self/comm; sleep 600; true"];
    let _namesake = Running::spawn(&host, "unshare", &arguments, Stdio::null()).expect("nsenter runs");
    let count = || shell(&host, "pgrep -cx pacemaker-based -P 0").stdout;
    await_state(&host, "the container's daemon", || count().trim() == "1");

    let _pacemakerd = start(&host);
    await_state(&host, "the state", || all_run(&host));
    assert_eq!(count().trim(), "1");
}

#[test]
fn a_ping_from_sbd_during_the_search_for_running_daemons_starts_the_others() {
    let Some((host, _corosync)) = host("an early ping") else { return };
    assert!(shell(&host, "cp /bin/sleep /run/sbd; /run/sbd 600 >&- 2>&- & echo $! > /run/sbd.pid").success());

    // A frozen daemon makes the search last.
    let program = "/usr/lib/pacemaker/pacemaker-schedulerd";
    assert!(shell(&host, &format!("PCMK_logfile=none {program} > /dev/null 2>&1 &")).success());
    await_state(&host, "the scheduler serves", || shell(&host, "grep -q @pengine /proc/net/unix").success());
    assert!(shell(&host, &format!("pkill -STOP -f ^{program}")).success());

    let _pacemakerd = start_with(&host, &["SBD_SYNC_RESOURCE_STARTUP=yes"]);
    let answer = shell(&host, "crmadmin --pacemakerd --quiet --ipc-name sbd 2>&1").stdout;
    assert_eq!(answer.trim(), "wait_for_ping");
    await_state(&host, "the controller starts", || pid(&host, "controld").is_some());
}

#[test]
fn valgrind_runs_a_daemon_and_the_end_is_delayed() {
    let Some((host, _corosync)) = host("valgrind") else { return };
    if !shell(&host, "test -x /usr/bin/valgrind").success() {
        testkit::library::skipped("/usr/bin/valgrind is missing");
        return;
    }
    let settings = ["PCMK_valgrind_enabled=pacemaker-schedulerd", "PCMK_shutdown_delay=100ms"];
    let pacemakerd = start_with(&host, &settings);
    let find = "pgrep -f '^[^ ]*valgrind[^ ]* /usr/lib/pacemaker/pacemaker-schedulerd'";
    await_state(&host, "the scheduler in valgrind", || shell(&host, find).success());
    await_state(&host, "the other daemons", || pid(&host, "controld").is_some());
    let stopped = shell(&host, &format!("{ours} --shutdown", ours = our_program()));
    assert!(stopped.success(), "{stopped:?}");
    let _ignored = pacemakerd.end(); // its exit code is not what is tested
    let log = std::fs::read_to_string(host.path("/run/log")).expect("a log");
    assert!(log.contains("Exiting after 100 ms"), "{log}");
}

#[test]
fn corosync_stops_after_a_fatal_error() {
    let Some((host, mut corosync)) = host("a fatal error") else { return };
    host.write("/run/fatal", "#!/bin/sh\nexit 100\n").expect("a file of the host");
    let scheduler = "/usr/lib/pacemaker/pacemaker-schedulerd";
    assert!(shell(&host, &format!("chmod 755 /run/fatal; mount --bind /run/fatal {scheduler}")).success());
    let end = start(&host).end();
    assert_eq!(end.status, "exit 100");
    wait_until("corosync has ended", || !corosync.is_running());
}

#[test]
fn corosync_does_not_stop_below_running_daemons() {
    let Some((host, mut corosync)) = host("corosync below pacemakerd") else { return };
    let _pacemakerd = start(&host);
    await_state(&host, "all daemons run", || all_run(&host));
    let refused = shell(&host, "exec 2>&1; corosync-cfgtool -H");
    assert!(refused.stdout.contains("Could not shutdown") && corosync.is_running(), "{refused:?}");
}

#[test]
fn the_check_of_a_frozen_daemon_fails() {
    let Some((host, _corosync)) = host("a frozen daemon") else { return };
    let _pacemakerd = start(&host);
    await_state(&host, "the scheduler serves", || shell(&host, "grep -q @pengine /proc/net/unix").success());
    let scheduler = pid(&host, "schedulerd").expect("a process");
    assert!(shell(&host, &format!("kill -STOP {scheduler}")).success());
    let line = format!("pacemaker-schedulerd[{scheduler}] is unresponsive to ipc");
    await_state(&host, "a failed check", || shell(&host, &format!("grep -qF '{line}' /run/log")).success());
}

#[test]
fn features_name_the_release_and_an_unknown_one_prevents_the_start() {
    let run = |release: &str, arguments: &[&str]| {
        let mut command = std::process::Command::new(our_program());
        testkit::host::Outcome::of(&command.args(arguments).env(pacemaker::RELEASE_VARIABLE, release).output().unwrap())
    };
    let features = run("Pacemaker 3.0.0 Supporting v3.20.0: concurrent-fencing-default-false", &["--features"]).stdout;
    let expected = "Supporting v3.20.0: agent-manpages cibsecrets concurrent-fencing-default-false corosync-ge-2 \
                    generated-manpages lha lsb monotonic ncurses service systemd\n";
    assert!(features.starts_with("Pacemaker 3.0.0 (Build: ") && features.ends_with(expected), "{features}");
    assert!(run("3.0.0", &["--features", "--output-as=xml"]).stdout.contains("api-version=\"2.38\""));
    assert!(run("2.1.7", &["--version"]).stdout.starts_with("Pacemaker 2.1.7 "));

    let Some(host) = pacemaker::host("an unknown release", &[], &[]) else { return };
    let refused = shell(&host, &format!("{}=1.1.24 timeout 10 {}", pacemaker::RELEASE_VARIABLE, our_program()));
    assert!(refused.status == "exit 100" && refused.stderr.contains("pacemaker 1.1.24"), "{refused:?}");
}

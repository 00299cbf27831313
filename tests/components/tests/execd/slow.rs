//! Runs the same session with Systole's daemon and the reference's on virtual hosts, and compares the messages that a client
//! prints. Skipped without root or Debian's packages.

use crate::peer;
use peer::{TestClient, crowd, session, units};
use std::fs;
use testkit::host::{Host, Outcome};
use testkit::library::child_arguments;
use testkit::needs::has_files;
use testkit::pacemaker::{Running, shell};

fn our_program() -> &'static str {
    testkit::library::path_of("pacemaker-execd")
}

const REFERENCE: &str = "/usr/lib/pacemaker/pacemaker-execd";
const AGENTS: &str = "/usr/lib/ocf/resource.d";
const SCRIPTS: &str = "/etc/init.d";
const AGENT: &str = include_str!("agent.sh");
/// Variable that makes this program the client.
const CLIENT: &str = "SYSTOLE_TEST_CLIENT";
/// Variable that makes this program a simulated systemd: the file for its calls.
const SYSTEMD: &str = "SYSTOLE_TEST_SYSTEMD";
/// Variable with the client's `stonith-watchdog-timeout`.
const WATCHDOG: &str = "SYSTOLE_TEST_WATCHDOG";
const COROSYNC: &str = "/usr/sbin/corosync";
const FENCER: &str = "/usr/lib/pacemaker/pacemaker-fenced";
const BUS: &str = "/usr/bin/dbus-daemon";
const CALLS: &str = "/run/calls";
/// Creates valid and faulty agents, and the pipes that they wait for.
const PREPARE: &str = include_str!("scripts/execd-prepare.sh");

fn host(test: &str) -> Option<Host> {
    let host = testkit::pacemaker::host(test, &[REFERENCE], &[AGENTS, SCRIPTS])?;
    fs::create_dir(host.path(&format!("{AGENTS}/test"))).expect("a folder of the host");
    host.write(&format!("{AGENTS}/test/Agent"), AGENT).expect("a file of the host");
    let made = shell(&host, PREPARE);
    assert!(made.success(), "{made:?}");
    Some(host)
}

/// Starts a daemon and waits until it accepts clients.
fn start(host: &Host, program: &str) -> Running {
    // log to a file, because a pipe would not be read during the session
    let settings = [
        "-u",
        "PCMK_logfacility",
        "PCMK_stderr=no",
        "PCMK_logfile=/run/log",
        "PCMK_debug=yes",
        "NOTIFY_SOCKET=/run/no",
        // a test may put libraries there
        "LD_LIBRARY_PATH=/run/libraries",
        program,
    ];
    let mut daemon = Running::start(host, "env", &settings);
    daemon.await_socket(host, "lrmd");
    daemon
}

/// Runs the client on a host and returns its output.
fn client_on(host: &Host, part: &str) -> String {
    let this = std::env::current_exe().expect("this program");
    let mut client = host.command("timeout");
    client.arg("300").arg(this).args(child_arguments("the_client")).env(CLIENT, part);
    let outcome = Outcome::of(&client.output().expect("nsenter runs"));
    assert!(outcome.success(), "{}\n{}", outcome.stdout, outcome.stderr);
    outcome.stdout
}

/// The client, which runs on the virtual host.
#[test]
#[ignore = "child program"]
fn the_client() {
    match std::env::var(CLIENT).expect("a test starts this program").as_str() {
        "session" => session::run(),
        "units" => units::run(),
        "queued" => units::start_queued(),
        "activating" => units::probe_activating(),
        "reloading" => units::monitor_reloading(),
        "watch" => watch_service(&mut TestClient::sign_on("one")),
        "fencing" => stop_fence_device(&mut TestClient::sign_on("one")),
        "orphans" => start_orphans(&mut TestClient::sign_on("one")),
        "probes" => probe_orphans(&mut TestClient::sign_on("one")),
        "activate" => start_with_port(&mut TestClient::sign_on("one")),
        "activations" => list_activations(&mut TestClient::sign_on("one")),
        "greeting" => drop(TestClient::sign_on("one")),
        "watchdog" => TestClient::sign_on("one").check_watchdog(&std::env::var(WATCHDOG).expect("a value")),
        _ => crowd::run(),
    }
}

fn compare(systole_output: &str, reference_output: &str) {
    for (systole, reference) in systole_output.lines().zip(reference_output.lines()) {
        if !systole.starts_with("test result") {
            assert_eq!(systole, reference);
        }
    }
    assert!(systole_output.lines().count() > 100, "{systole_output}");
    assert_eq!(systole_output.lines().count(), reference_output.lines().count());
}

#[test]
fn debian_s_daemon_sends_the_same_messages_with_systole_s_libcrmservice() {
    let (Some(one), Some(other)) = (host("the library"), host("the library")) else { return };
    let library = testkit::library::folder_with_library("crmservice", 28);
    std::os::unix::fs::symlink(&library.0, one.path("/run/libraries")).expect("a link of the host");
    let (mut systole, mut reference) = (start(&one, REFERENCE), start(&other, REFERENCE));
    let mapped = shell(&one, "cat /proc/$(pgrep -f '[/]usr/lib/pacemaker/pacemaker-execd$')/maps").stdout;
    assert!(mapped.contains("/libcrmservice.so\n") && !mapped.contains("/libcrmservice.so.28."), "{mapped}");
    compare(&client_on(&one, "session"), &client_on(&other, "session"));
    assert!(systole.is_running() && reference.is_running());
    let end = systole.terminate(&one, "pacemaker-execd");
    assert_eq!(end.status, "exit 0", "{end:?}");
}

#[test]
fn both_daemons_send_the_same_messages() {
    let (Some(one), Some(other)) = (host("the session"), host("the session")) else { return };
    let (mut systole, mut reference) = (start(&one, our_program()), start(&other, REFERENCE));
    let (systole_output, reference_output) = (client_on(&one, "session"), client_on(&other, "session"));
    compare(&systole_output, &reference_output);
    assert!(systole.is_running() && reference.is_running());
    let end = systole.terminate(&one, "pacemaker-execd");
    assert_eq!(end.status, "exit 0", "{end:?}");
    assert_eq!(shell(&one, "ls /dev/shm").stdout, "");
}

#[test]
fn invalid_messages_many_resources_and_lost_clients_do_no_harm() {
    let Some(host) = host("the crowd") else { return };
    let mut daemon = start(&host, our_program());
    let output = client_on(&host, "crowd");
    assert!(output.contains("crowd: all results received"), "{output}");
    assert!(daemon.is_running());
    // the daemon may need a moment to notice that the clients have disconnected
    let gone = shell(&host, "for each in $(seq 200); do [ -n \"$(ls /dev/shm)\" ] || exit 0; sleep 0.1; done; exit 1");
    assert!(gone.success(), "the ring buffers of disconnected clients are removed");
    let end = daemon.terminate(&host, "pacemaker-execd");
    assert_eq!(end.status, "exit 0", "{end:?}");
    // the agents of recurring operations are killed with the daemon, but may need a moment to end
    let gone = shell(
        &host,
        "for each in $(seq 200); do pgrep -f '[s]leep 1000' >/dev/null || exit 0; sleep 0.1; done; exit 1",
    );
    assert!(gone.success(), "recurring agents end with the daemon");
}

/// The simulated systemd, which runs on the virtual host.
#[test]
#[ignore = "child program"]
fn the_systemd() {
    system_components::systemd::serve(&std::env::var(SYSTEMD).expect("a test starts this program"));
}

/// Creates a virtual host with a bus and a simulated systemd.
fn host_with_units(test: &str) -> Option<(Host, [Running; 2])> {
    if !has_files(&[BUS], "dbus-daemon") {
        return None;
    }
    let host = host(test)?;
    host.write("/run/bus.conf", system_components::systemd::BUS).expect("a file of the host");
    fs::create_dir(host.path("/run/dbus")).expect("a folder of the host");
    let wait_for_file = |path: &str| {
        let found =
            shell(&host, &format!("for each in $(seq 400); do [ -e {path} ] && exit 0; sleep 0.05; done; exit 1"));
        assert!(found.success(), "no {path}");
    };
    let bus = Running::start(&host, BUS, &["--config-file=/run/bus.conf", "--nofork", "--nopidfile"]);
    wait_for_file("/run/dbus/system_bus_socket");
    let this = std::env::current_exe().expect("this program").display().to_string();
    let calls = format!("{SYSTEMD}={CALLS}");
    let systemd = Running::start(&host, "env", &[&[&*calls, &*this][..], &child_arguments("the_systemd")].concat());
    wait_for_file(system_components::systemd::IS_UP);
    Some((host, [bus, systemd]))
}

/// Prints the different calls to systemd, and the remaining override files. Leaves out checks of jobs, which the reference does
/// not make.
const CALLS_AND_OVERRIDES: &str = "grep -v ' Job$' /run/calls | sort -u; cd /run/systemd/system
for each in *.d/*; do echo \"$each\"; cat \"$each\"; done";

#[test]
fn a_start_that_waits_for_another_unit_succeeds() {
    for (release, uses_signal) in [("2.1.5", false), ("2.1.10", true)] {
        let Some((host, _running)) = host_with_units("the waiting unit") else { return };
        let release = format!("{}={release}", testkit::pacemaker::RELEASE_VARIABLE);
        let mut daemon =
            Running::start(&host, "env", &["PCMK_logfile=/run/log", "PCMK_debug=yes", &release, our_program()]);
        daemon.await_socket(&host, "lrmd");

        let output = client_on(&host, "queued");
        let result = output.lines().find(|line| line.contains("lrmd_rsc_action=\"start\"")).expect("a result");
        assert!(result.contains("lrmd_exec_rc=\"0\"") && result.contains("lrmd_exec_op_status=\"0\""), "{output}");
        let log = fs::read_to_string(host.path("/run/log")).expect("a log");
        assert_eq!(log.contains("systemd ended the job of unit queued"), uses_signal, "{log}");
    }
}

#[test]
fn the_probe_of_a_hanging_unit_times_out_where_debian_s_stays_pending() {
    for (program, status) in [(our_program(), "2"), (REFERENCE, "-1")] {
        let Some((host, _running)) = host_with_units("the hanging unit") else { return };
        let _daemon = start(&host, program);

        let output = client_on(&host, "activating");
        let result = output.lines().find(|line| line.contains("lrmd_rsc_action=\"monitor\"")).expect("a result");
        assert!(result.contains(&format!("lrmd_exec_op_status=\"{status}\"")), "{output}");
    }
}

#[test]
fn the_monitor_of_a_hanging_reload_times_out_after_systemd_s_limit() {
    let Some((host, _running)) = host_with_units("the hanging reload") else { return };
    let _daemon = start(&host, our_program());

    let output = client_on(&host, "reloading");
    let results: Vec<&str> = output.lines().filter(|line| line.contains("lrmd_rsc_action=\"monitor\"")).collect();
    assert!(results[0].contains("lrmd_exec_rc=\"0\""), "{output}");
    assert!(results[1].contains("lrmd_exec_op_status=\"2\""), "{output}");
    assert!(output.contains("waited for systemd's limit: true"), "{output}");
}

fn watch_service(client: &mut TestClient) {
    client.register("db", "Agent");
    client.exec_with("db", "monitor", 3_600_000, "", "", "CRM_meta_monitor_on_exit=\"/run/db.pid\"");
    client.print_events(1);
}

/// Waits until the executor watches the service, kills that, and prints the executor's line about it.
const KILL_SERVICE: &str = "executor=$(pgrep -f '[p]acemaker-execd$') pid=$(cat /run/db.pid)
    for try in $(seq 300); do for each in $executor; do grep -qs \"^Pid:.$pid$\" /proc/$each/fdinfo/* && break 2; done; sleep 0.1; done
    kill $pid
    for try in $(seq 300); do grep 'The service of db has exited' /run/log && break; sleep 0.1; done";

#[test]
fn an_exit_causes_no_monitor_while_systemd_shuts_the_host_down() {
    for (is_shutting_down, expected) in [(false, "; monitoring it now"), (true, "; not monitoring it now")] {
        let Some((host, _running)) = host_with_units("the host's shutdown") else { return };
        let service = "mkdir -p /run/systemd/system; echo 0 >/run/state/db
            setsid sleep 300 </dev/null >/dev/null 2>&1 & echo $! >/run/db.pid";
        assert!(shell(&host, service).success());
        let _daemon = start(&host, our_program());
        client_on(&host, "watch");

        if is_shutting_down {
            host.write(system_components::systemd::IS_SHUTTING_DOWN, "").expect("a file of the host");
        }
        let outcome = shell(&host, KILL_SERVICE);
        assert!(outcome.stdout.contains(expected), "{outcome:?}");
    }
}

#[test]
fn both_daemons_send_the_same_messages_about_units() {
    let (Some((one, _one)), Some((other, _other))) = (host_with_units("units"), host_with_units("units")) else {
        return;
    };
    let (mut systole, mut reference) = (start(&one, our_program()), start(&other, REFERENCE));
    let (systole_output, reference_output) = std::thread::scope(|scope| {
        let systole = scope.spawn(|| client_on(&one, "units"));
        let reference = client_on(&other, "units");
        (systole.join().expect("no panic"), reference)
    });
    compare(&systole_output, &reference_output);
    assert_eq!(shell(&one, CALLS_AND_OVERRIDES).stdout, shell(&other, CALLS_AND_OVERRIDES).stdout);
    assert!(systole.is_running() && reference.is_running());
}

fn stop_fence_device(client: &mut TestClient) {
    client.register_as("device", "stonith", None, "fence_test");
    client.print_events(1);
    client.exec("device", "stop", 0);
    client.print_events(1);
}

/// An agent whose start takes as many seconds as its resource's name says behind the first letter.
const SLOW_AGENT: &str = "#!/bin/sh\nmark=/run/state/$OCF_RESOURCE_INSTANCE\ncase $1 in\n\
                          start) sleep ${OCF_RESOURCE_INSTANCE#r}; : >$mark;;\nmonitor) [ -e $mark ] || exit 7;;\nesac\n";

fn start_orphans(client: &mut TestClient) {
    for (resource, timeout) in [("r2", 60_000), ("r999", 3_000)] {
        client.register(resource, "Slow");
        client.exec_with(resource, "start", 0, "", &format!("lrmd_timeout=\"{timeout}\""), "");
    }
    client.register("last", "Slow");
}

fn probe_orphans(client: &mut TestClient) {
    for resource in ["r2", "r999"] {
        client.register(resource, "Slow");
        client.exec(resource, "monitor", 0);
        client.print_events(1);
    }
}

#[test]
fn probes_wait_for_the_agents_of_a_killed_executor() {
    let Some(host) = host("orphans") else { return };
    host.write(&format!("{AGENTS}/test/Slow"), SLOW_AGENT).expect("a file of the host");
    assert!(shell(&host, &format!("chmod 755 {AGENTS}/test/Slow")).success());
    let killed = start(&host, our_program());
    client_on(&host, "orphans");
    assert!(shell(&host, "kill -9 $(pidof pacemaker-execd)").success());
    let _ignored = killed.end(); // it was killed
    let _executor = start(&host, our_program());
    let output = client_on(&host, "probes");
    let results: Vec<&str> = output.lines().filter(|line| line.contains("lrmd_rsc_action=\"monitor\"")).collect();
    assert!(results[0].contains("lrmd_exec_rc=\"0\"") && results[1].contains("lrmd_exec_rc=\"7\""), "{output}");
    let left = shell(&host, "pgrep -f '^sleep 999'; ls /run/pacemaker-execd").stdout;
    assert_eq!(left, "", "the agent was killed at its timeout, and no record is left");
}

fn start_with_port(client: &mut TestClient) {
    client.register("r0", "Slow");
    client.exec_with("r0", "start", 0, "", "lrmd_rsc_userdata_str=\"key\"", "port=\"80\"");
    client.print_events(1);
}

fn list_activations(client: &mut TestClient) {
    let options = core_messages::executor::options::ANNOUNCE_RUNNING;
    client.request("lrmd_get_recurring", &format!("lrmd_callopt=\"{options}\""), "");
}

#[test]
fn the_parameters_of_a_start_outlive_the_executor_and_are_only_for_root() {
    let Some(host) = host("activations") else { return };
    host.write(&format!("{AGENTS}/test/Slow"), SLOW_AGENT).expect("a file of the host");
    assert!(shell(&host, &format!("chmod 755 {AGENTS}/test/Slow")).success());
    let killed = start(&host, our_program());
    client_on(&host, "activate");
    assert!(shell(&host, "kill -9 $(pidof pacemaker-execd)").success());
    let _ignored = killed.end(); // it was killed

    let _executor = start(&host, our_program());
    let output = client_on(&host, "activations");
    assert!(output.contains("port=\"80\""), "{output}");
    assert_eq!(shell(&host, "stat -c %a /run/pacemaker-execd-active").stdout.trim(), "700");
}

#[test]
fn agents_run_although_their_records_cannot_be_written() {
    for options in ["ro", "size=4k"] {
        let Some(host) = host("no records") else { return };
        host.write(&format!("{AGENTS}/test/Slow"), SLOW_AGENT).expect("a file of the host");
        let script = format!(
            "chmod 755 {AGENTS}/test/Slow; d=/run/pacemaker-execd
             mkdir -p $d && mount -t tmpfs -o {options} none $d && ! head -c 1M /dev/zero >$d/filler"
        );
        let _executor = start(&host, our_program());
        client_on(&host, "greeting");
        assert!(shell(&host, &script).success());

        client_on(&host, "orphans");
        let started = shell(&host, "for try in $(seq 300); do [ -e /run/state/r2 ] && exit; sleep 0.1; done; exit 1");
        assert!(started.success(), "{options}");
        assert!(shell(&host, "grep -q 'Could not record' /run/log").success(), "{options}");
    }
}

#[test]
fn a_stopped_fence_device_has_the_exit_reason_ok() {
    for program in [our_program(), REFERENCE] {
        let needed = [REFERENCE, COROSYNC, FENCER];
        let Some(host) = testkit::pacemaker::host("the fence device", &needed, &[]) else { return };
        let _corosync = testkit::pacemaker::corosync(&host, COROSYNC).expect("corosync");
        let _fencer = testkit::pacemaker::fencer(&host, FENCER, &["-c"]).expect("a fencer");
        let _executor = start(&host, program);
        let output = client_on(&host, "fencing");
        let result = output.lines().find(|line| line.contains("lrmd_rsc_action=\"stop\"")).expect("a result");
        assert!(result.contains("lrmd_exec_rc=\"0\""), "{program}: {output}");
        assert!(result.contains("lrmd_rsc_exit_reason=\"OK\""), "{program}: {output}");
    }
}

/// `PCMK_trace_functions`, `PCMK_blackbox` and the signals for it, with both daemons.
#[test]
fn selected_functions_are_traced_and_recorded_in_a_blackbox() {
    const READER: &str = "/usr/sbin/qb-blackbox";
    const FOLDER: &str = "/var/lib/pacemaker/blackbox";
    let Some(host) = host("the trace").filter(|_| has_files(&[READER], "libqb-tools")) else { return };
    for (number, program) in [our_program(), REFERENCE].into_iter().enumerate() {
        let log = format!("PCMK_logfile=/run/log{number}");
        let trace = ["PCMK_logfacility=none", &log, "PCMK_trace_functions=pcmk__ipc_send_iov", program];
        let mut daemon = Running::start(&host, "env", &trace);
        daemon.await_socket(&host, "lrmd");
        client_on(&host, "greeting");
        let log = || fs::read_to_string(host.path(&format!("/run/log{number}"))).expect("a log");
        let traced = log();
        // the reference also logs file and line
        let is_response = |line: &str| line.contains("(pcmk__ipc_send_iov") && line.contains("trace: Response ");
        assert!(traced.lines().any(is_response), "{traced}");
        assert!(!traced.contains("(crm_ipcs_flush_events"), "{traced}");
        // the log shows when a signal was handled
        for (signal, message) in
            [("USR1", "Initiated blackbox recorder: "), ("TRAP", "Blackbox dump requested, please see ")]
        {
            client_on(&host, "greeting");
            assert!(shell(&host, &format!("kill -{signal} $(pidof pacemaker-execd)")).success());
            let until = std::time::Instant::now() + testkit::pacemaker::TIMEOUT;
            while !log().contains(message) {
                assert!(std::time::Instant::now() < until && daemon.is_running(), "{program}: {signal}");
                std::thread::sleep(testkit::pacemaker::POLL_INTERVAL);
            }
            client_on(&host, "greeting");
        }
        let files = shell(&host, &format!("ls {FOLDER}")).stdout;
        assert!(files.trim().starts_with("pacemaker-execd-") && files.trim().ends_with(".1"), "{program}: {files}");
        let recorded = shell(&host, &format!("{READER} {FOLDER}/*.1; rm {FOLDER}/*")).stdout;
        assert!(recorded.contains("Response "), "{program}: {recorded}");
        let end = daemon.terminate(&host, "pacemaker-execd");
        assert_eq!(end.status, "exit 0", "{program}: {end:?}");
    }
}

/// Returns how a daemon ends with this watchdog timeout, or "continues". `sbd` is sbd's own timeout.
fn end_with_watchdog(host: &Host, program: &str, value: &str, sbd: &str, runs: bool) -> String {
    let sbd = format!("SBD_WATCHDOG_TIMEOUT={sbd}");
    let mut daemon = Running::start(host, "env", &["PCMK_logfacility=none", "PCMK_logfile=/run/log", &sbd, program]);
    daemon.await_socket(host, "lrmd");
    let mut other = runs.then(|| Running::start(host, "/run/sbd", &["1000"]));
    assert!(other.as_mut().is_none_or(Running::is_running));
    let this = std::env::current_exe().expect("this program");
    let mut client = host.command("timeout");
    client.arg("300").arg(this).args(child_arguments("the_client")).env(CLIENT, "watchdog").env(WATCHDOG, value);
    let outcome = Outcome::of(&client.output().expect("nsenter runs"));
    assert!(outcome.success(), "{}\n{}", outcome.stdout, outcome.stderr);
    // the client waits until the daemon replies or ends
    if !outcome.stdout.contains("one is served") {
        return daemon.end().status;
    }
    let end = daemon.terminate(host, "pacemaker-execd");
    assert_eq!(end.status, "exit 0", "{end:?}");
    "continues".to_owned()
}

#[test]
fn the_daemon_ends_if_the_watchdog_acts_too_late() {
    let Some(host) = host("the watchdog") else { return };
    let made = shell(&host, "cp /usr/bin/sleep /run/sbd");
    assert!(made.success(), "{made:?}");
    for (value, sbd, runs, expected) in [
        ("0", "5", false, "continues"),
        ("-1", "", false, "continues"),
        ("10s", "5", false, "exit 100"),
        ("-1", "5", false, "exit 100"),
        ("10s", "5", true, "continues"),
        ("3", "5", true, "exit 100"),
    ] {
        for program in [our_program(), REFERENCE] {
            let case = format!("{program}: {value} {sbd} {runs}");
            assert_eq!(end_with_watchdog(&host, program, value, sbd, runs), expected, "{case}");
        }
    }
}

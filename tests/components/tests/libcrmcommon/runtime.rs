//! Runs C programs that use the log, the main loop and IPC on the reference's libcrmcommon and on Systole's, for both generations.
//! They run on virtual hosts, because they use the daemons' sockets and folders.

use std::{path::PathBuf, process::Stdio};
use testkit::{
    generation::{Generation, Program},
    host::{Host, Outcome},
    library::assert_same_lines,
    pacemaker::{self, Running},
};

const COROSYNC: &str = "/usr/sbin/corosync";
/// Creates a CIB with which the node becomes the DC after a second, and a process that pacemakerd takes for sbd.
const PREPARE: &str = include_str!("scripts/runtime-prepare.sh");

fn source(name: &str) -> PathBuf {
    PathBuf::from(format!("{}/../../capi-tests/crmcommon/{name}.c", env!("CARGO_MANIFEST_DIR")))
}

fn compile(generation: &Generation, name: &str) -> Program {
    generation.compile(&source(name), &["crmcommon"])
}

/// Runs a command on a host. It must succeed.
fn run(host: &Host, words: &[String], arguments: &[&str]) -> String {
    let mut command = host.command("timeout");
    command.arg("120").args(words).args(arguments).env("LC_ALL", "C");
    let outcome = Outcome::of(&command.output().expect("nsenter runs"));
    assert!(outcome.success(), "{words:?}: {}\n{}\n{}", outcome.status, outcome.stdout, outcome.stderr);
    outcome.stdout
}

#[track_caller]
fn assert_contains(output: &str, parts: &[&str]) {
    for part in parts {
        assert!(output.contains(part), "{part:?} is missing:\n{output}");
    }
}

/// Compares a program's output with both libraries, with Systole's headers, and under valgrind. The output shows how each of its children has ended, so
/// valgrind's findings there count, too.
fn compare(name: &str, expected: &[&str]) {
    let Some(host) = pacemaker::host(name, &["/usr/bin/valgrind"], &[]) else { return };
    for generation in Generation::all() {
        let program = compile(&generation, name);
        let reference = run(&host, &program.words(false), &[]);
        assert_contains(&reference, expected);
        assert_same_lines(&reference, &run(&host, &program.words(true), &[]));
        let own = generation.compile_with_own_headers(&source(name), &["crmcommon"]);
        assert_same_lines(&reference, &run(&host, &own.words(true), &[]));
        if let Some(words) = program.valgrind_words() {
            assert_same_lines(&reference, &run(&host, &words, &[]));
        }
    }
}

/// Runs the part of a program in which Systole's library differs on purpose.
fn check_differences(name: &str, expected: &[&str]) {
    let Some(host) = pacemaker::host(name, &[], &[]) else { return };
    for generation in Generation::all() {
        assert_contains(&run(&host, &compile(&generation, name).words(true), &["differences"]), expected);
    }
}

#[test]
fn the_log_has_the_same_lines_in_the_same_targets() {
    let expected = [
        "(all_levels) \terror: own error | details",
        "error: own error \n",
        "name program, level 7 7",
        "pacemaker.log, mode 660, not root's",
        "wanted\ttrace: own line with a tag",
        "server-PID.1 has the trace line",
        "== crash: exit 0, signal 7",
        "== exit: exit 102",
        // CRM_CHECK lets the program continue, and CRM_ASSERT does not
        "== checks: exit 0, signal 6",
        "the program continues\n(log_assertion_as)",
    ];
    compare("runtime_log", &expected);
}

#[test]
fn a_check_does_not_end_a_program_that_wants_a_core_dump() {
    let expected =
        ["exit 0, signal 0", "to record non-fatal assertion", "the failure's action", "the program continues"];
    check_differences("runtime_log", &expected);
}

#[test]
fn sources_of_the_main_loop_run_in_the_same_order() {
    let expected = [
        "trigger high\nmainloop_destroy_trigger",
        "raised\nsignal 15\nsignal 1\n",
        "deleted\nend of adb",
        "child early with data: same 1, core 0, signal 0, code 3, timeout 0",
        "signal 9, code 0, timeout 1",
        "trigger last",
    ];
    compare("runtime_mainloop", &expected);
}

#[test]
fn the_main_loop_neither_spins_nor_misses_a_child_and_lets_threads_exit() {
    check_differences("runtime_mainloop", &["g_main_context_pending(NULL) = 0", "code 2", "the thread's result"]);
}

#[test]
fn requests_and_answers_are_the_same() {
    let expected = [
        "event <one/>, flags 10000",
        "crm_ipc_client_response, 1, NULL) = -114",
        "client: event 10, length 3, flags 10000\nother sources have their turn",
        "crm_sys_from=PID_sbd:pcmk crm_sys_to=pacemakerd crm_task=ping",
        "pacemakerd is 5 since 17, status 0\nfreed in the callback\nlauncher: event 1, status 102",
        "node 1 n1 member",
        "graph <graph<synapse id=0>>",
    ];
    compare("runtime_ipc", &expected);
}

/// Starts corosync and a pacemakerd that waits for sbd, and runs a program in sbd's place.
fn run_as_sbd(program: &Program, is_systole: bool) -> Option<String> {
    let host = pacemaker::host("runtime_sbd", &[COROSYNC, "/usr/sbin/pacemakerd", "/usr/sbin/cibadmin"], &[])?;
    let _corosync = pacemaker::corosync(&host, COROSYNC).expect("corosync starts");
    pacemaker::prepare(&host, PREPARE).expect("a CIB and a process in sbd's place");
    let settings = ["SBD_SYNC_RESOURCE_STARTUP=yes", "PCMK_logfile=none", "PCMK_logfacility=none", "pacemakerd"];
    let launcher = Running::spawn(&host, "env", &settings, Stdio::null()).expect("nsenter runs");
    let output = run(&host, &program.words(is_systole), &[]);
    assert!(launcher.end().success(), "pacemakerd exits once sbd knows that the daemons have stopped");
    Some(output)
}

#[test]
fn pings_like_those_of_sbd_start_pacemaker_and_see_it_stop() {
    let expected = [
        "spins: 0\nfor others: wait_for_ping\nrunning, with 1 thread and less than 4 MB more: 1",
        "node 1 is n1",
        "stopping: 0\nfreed in the callback\ndisconnected in the state shutdown_complete",
    ];
    for generation in Generation::all() {
        let program = compile(&generation, "runtime_sbd");
        let Some(reference) = run_as_sbd(&program, false) else { return };
        assert_contains(&reference, &expected);
        assert_same_lines(&reference, &run_as_sbd(&program, true).expect("a second host"));
    }
}

//! Runs the examples of `pacemaker_client::executor` against Systole's executor and upstream's. Skipped without root or Debian's
//! packages.

use std::fs;
use testkit::{
    host::Host,
    library::path_of,
    pacemaker::{self, shell},
};

const UPSTREAM: &str = "/usr/lib/pacemaker/pacemaker-execd";
const AGENTS: &str = "/usr/lib/ocf/resource.d";
const EXAMPLES: [&str; 2] = [env!("CARGO_BIN_EXE_example-run-agent"), env!("CARGO_BIN_EXE_example-run-agent-tokio")];

/// Returns whether a command has succeeded, and all that it has printed.
fn run(host: &Host, command: &str) -> (bool, String) {
    let outcome = shell(host, &format!("timeout 60 {command} 2>&1"));
    (outcome.success(), outcome.stdout)
}

fn check_examples(executor: &str) {
    let Some(host) = pacemaker::host("the executor's examples", &[UPSTREAM], &[AGENTS]) else { return };
    fs::create_dir(host.path(&format!("{AGENTS}/test"))).expect("a directory of the host");
    host.write(&format!("{AGENTS}/test/Agent"), include_str!("scripts/examples-agent.sh")).expect("a file of the host");
    assert!(shell(&host, &format!("chmod 755 {AGENTS}/test/Agent")).success());

    for example in EXAMPLES {
        let (has_succeeded, output) = run(&host, &format!("{example} ocf:test:Agent"));
        assert!(!has_succeeded);
        assert!(output.contains(": cannot connect: the daemon does not run on this host"), "{output}");
    }

    let mut daemon = pacemaker::executor(&host, executor).expect("the executor starts");
    for example in EXAMPLES {
        let expected = "demo start: ok\ndemo monitor: ok\ndemo monitor: ok\ndemo monitor: not running\n\
                        cancelled the monitor\ndemo stop: ok\n";
        assert_eq!(run(&host, &format!("{example} ocf:test:Agent state=/run/state")), (true, expected.to_owned()));

        let expected = "demo start: not configured (state is not set)\ndemo stop: not configured (state is not set)\n";
        assert_eq!(run(&host, &format!("{example} ocf:test:Agent")), (false, expected.to_owned()));

        let (has_succeeded, output) = run(&host, &format!("{example} ocf:test:Missing"));
        assert!(!has_succeeded);
        assert!(output.starts_with("demo start: Not installed"), "{output}");
    }
    assert!(daemon.is_running());
}

#[test]
fn the_examples_run_an_agent_with_systole_s_executor() {
    check_examples(path_of("pacemaker-execd"));
}

#[test]
fn the_examples_run_an_agent_with_upstream_s_executor() {
    check_examples(UPSTREAM);
}

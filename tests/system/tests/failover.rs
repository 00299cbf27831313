//! Whole clusters with Pacemaker, in the trials of `harness::trials`.

use harness::{Test, hosts, trials};
use xtask::{Result, settings};

fn main() -> std::process::ExitCode {
    harness::Program { set_up: hosts::set_up, width: trials::WIDTH }.run(tests())
}

fn tests() -> Result<Vec<Test>> {
    let mut tests = Vec::new();
    for word in settings::text("ONLY").split(' ') {
        let selected = trials::select_trials(word);
        if selected.is_empty() {
            return Err(format!("no suite or trial has the name or the members `{word}`; make suites lists them"));
        }
        tests.extend(selected.iter().map(|(trial, members)| trials::test(trial, members, trials::on_hosts)));
    }
    Ok(tests)
}

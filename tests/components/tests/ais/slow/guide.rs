//! Builds the counter of `docs/guide/ais.md` with the page's command, and cuts the power of its node.

use std::{fs, path::Path};
use testkit::{
    ais::{Ais, Build, Corosync, can_run, project_file},
    waiting::wait_until,
};

/// Returns the first block of a language in a page.
fn code_block<'a>(page: &'a str, language: &str) -> &'a str {
    let (_, rest) = page.split_once(&format!("```{language}\n")).expect("a block of code");
    rest.split_once("```").expect("the end of the block").0
}

/// Returns the numbers that a counter has printed, or `None` until it has started.
fn counted(log: &Path) -> Option<Vec<u64>> {
    let text = fs::read_to_string(log).expect("a log");
    Some(text.strip_prefix("standby\n")?.lines().map(|line| line.parse().expect(line)).collect())
}

#[test]
fn the_standby_continues_the_count_after_a_power_loss() {
    if !can_run() {
        return;
    }
    let page = fs::read_to_string(project_file("docs/guide/ais.md")).expect("the guide");
    let build = Build::for_tests();
    fs::write(build.folder().join("counter.c"), code_block(&page, "c")).expect("a temporary file");
    build.shell(code_block(&page, "sh"), &[]);
    let counter = build.folder().join("counter");

    let mut cluster = Ais::start(3, &Corosync::Systole.program(), build.aisd());
    let await_numbers = |log: &Path, count| {
        wait_until("a counter prints", || counted(log).is_some_and(|numbers| numbers.len() >= count));
        counted(log).expect("numbers")
    };
    let active = cluster.spawn(0, &counter, &[]);
    await_numbers(&active, 1);
    let standby = cluster.spawn(1, &counter, &[]);
    assert_eq!(await_numbers(&active, 3)[..3], [1, 2, 3]);
    assert!(await_numbers(&standby, 0).is_empty());

    cluster.hosts.power_off(0);
    let after = await_numbers(&standby, 2);
    let last = await_numbers(&active, 3).pop().expect("a number");
    // the power may go during a write, or between it and its line
    assert!((last..=last + 2).contains(&after[0]), "{after:?} follows {last}");
    assert_eq!(after[1], after[0] + 1);
}

//! Builds the counter of `docs/guide/ais.md` with the page's command, and cuts its node's network, and then the next one's power.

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
    let numbers = text.strip_prefix("standby\n")?.lines().take_while(|line| !line.starts_with("saCkpt"));
    Some(numbers.map(|line| line.parse().expect(line)).collect())
}

#[test]
fn the_standby_continues_the_count_after_a_split_and_after_a_power_loss() {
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

    let assert_continues = |old: &Path, new: &Path| {
        let after = await_numbers(new, 2);
        let last = await_numbers(old, 2).pop().expect("a number");
        // the fault may come during a write, or between it and its line
        assert!((last + 1..=last + 2).contains(&after[0]), "{after:?} follows {last}");
        assert_eq!(after[1], after[0] + 1);
    };

    // The counter only uses its checkpoint's handle, which must end with its lock.
    cluster.hosts.lan().split(&[0]);
    assert_continues(&active, &standby);
    let output = fs::read_to_string(&active).expect("a log");
    assert!(output.ends_with(": error 2\n"), "{output}");

    cluster.hosts.lan().heal_all();
    let third = cluster.spawn(0, &counter, &[]);
    let script = "corosync-quorumtool -s | grep -q '^Total votes: *3 *$'";
    wait_until("the first node is back", || testkit::pacemaker::shell(&cluster.host(0), script).success());
    await_numbers(&third, 0);
    await_numbers(&standby, await_numbers(&standby, 2).len() + 2);
    cluster.hosts.power_off(1);
    assert_continues(&standby, &third);
}

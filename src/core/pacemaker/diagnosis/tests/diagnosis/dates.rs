//! The dates of real runs and fencings are kept, and decide no result.

use crate::{
    Setup, device, edited, location, transit,
    verify::{Hosts, Rule, fencing, shop_with},
    with_agent, with_result,
};
use core_diagnosis::{
    Certainty::{self, Broken, NoDefect, NotTested},
    Check,
    verify::Memory,
};
use core_messages::fencer::State;

/// Returns the result of a test on n2, and when its subject has last worked.
fn on_n2(check: &Check, subject: &str) -> (Certainty, Option<i64>) {
    let readiness = check.readiness();
    let (_, evidence) = readiness.tests("n2").find(|(own, _)| own.to_string() == subject).expect("a test");
    (evidence.certainty, evidence.worked_at)
}

fn after_fencing(target: &str, delegate: &str) -> Hosts {
    let mut hosts = Hosts::default();
    hosts.fencing.push(fencing(target, State::Done, 950, delegate));
    hosts
}

#[test]
fn a_fencing_counts_for_the_device_of_its_time_and_outlasts_the_history() {
    const POWER: &str = "fencing of n1 with power";
    let cib = shop_with(&[]).running();
    assert_eq!(on_n2(&after_fencing("n1", "a human").check(&cib, &[]), POWER), (NoDefect, None));

    let mut hosts = after_fencing("n1", "n2");
    hosts.past = Some(cib.clone());
    assert_eq!(on_n2(&hosts.check(&edited(&cib, "\"power", "\"new"), &[]), "fencing of n1 with new").1, None);

    hosts.fencing.clear();
    let check = hosts.check(&cib, &[]);
    assert_eq!(on_n2(&check, POWER), (NoDefect, Some(950)));
    assert_eq!(on_n2(&check, "fencing of n3 with power"), (NoDefect, None));
}

#[test]
fn of_two_devices_only_the_one_in_the_log_has_fenced() {
    let devices = ["a", "b"].map(|id| device(id, &[("pcmk_host_list", "n1 n2 n3")])).concat();
    let cib = Setup { devices, ..Setup::shop() }.running();
    let line = |id| format!("pacemaker-fenced Operation 'reboot' [4] targeting n1 using {id} returned 0\n");
    for (log, expected) in [(String::new(), [None, None]), (line("a") + &line("b"), [None, Some(950)])] {
        let check = after_fencing("n1", "n2").check(&cib, &[(&["fencer's log"], 0, &log)]);
        assert_eq!(["a", "b"].map(|id| on_n2(&check, &format!("fencing of n1 with {id}")).1), expected);
    }
}

fn with_watchdog(setup: Setup) -> Setup {
    let options = vec![("stonith-watchdog-timeout", "10"), ("have-watchdog", "true")];
    Setup { devices: String::new(), options, ..setup }
}

#[test]
fn a_watchdog_has_its_own_date() {
    let cib = with_watchdog(Setup::shop()).running();
    assert_eq!(on_n2(&Hosts::default().check(&cib, &[]), "sbd"), (NoDefect, None));
    assert_eq!(on_n2(&after_fencing("n2", "n1").check(&cib, &[]), "sbd"), (NoDefect, Some(950)));
}

#[test]
fn the_date_of_a_run_outlasts_a_cleanup_and_a_failure() {
    let resources = with_agent("app", "Agent", &[]);
    let cib = Setup { resources, constraints: location("home", "app", "n1", "9"), ..shop_with(&[]) }.running();
    let mut hosts = Hosts::default();
    assert_eq!(on_n2(&hosts.check(&cib, &[]), "app"), (NoDefect, None));

    let moved = |cib, from, to| transit(&edited(cib, &format!(" node=\"{from}"), &format!(" node=\"{to}")));
    let there = moved(&cib, "n1", "n2");
    let back = moved(&there, "n2", "n1");
    hosts.verify(&back, &[]);
    let failed = transit(&with_result(&back, "app_start_0@n2=1"));
    assert_eq!(on_n2(&hosts.check(&failed, &[]), "app"), (NotTested, Some(1000)));
    assert_eq!(on_n2(&hosts.check(&cib, &[]), "app"), (NoDefect, Some(1000)));
}

/// Version 0.3.0 has written the files of n2 for these two clusters, after each node had been fenced and had run all resources.
#[test]
fn the_dates_of_version_0_3_survive_the_upgrade_and_later_changes() {
    let mut files = include_str!("verify-memory-0.3.jsonl").lines();
    let mut upgrade = |cib| {
        let mut hosts = Hosts::default();
        hosts.memories.insert("n2".to_owned(), files.next().expect("a file").into());
        hosts.verify(cib, &[]);
        hosts
    };

    let cib = shop_with(&[("ip", "board"), ("password", "first")]).running();
    let check = upgrade(&cib).check(&edited(&cib, "board", "other"), &[]);
    let subjects = ["db", "web", "fencing of n1 with power", "fencing of n3 with power"];
    assert_eq!(subjects.map(|subject| on_n2(&check, subject).1), [1000, 1000, 950, 975].map(Some));

    let cib = transit(&with_watchdog(Setup::replicated()).running());
    let check = upgrade(&cib).check(&cib, &[]);
    assert_eq!(on_n2(&check, "promotion of db").1, Some(1000));
    assert!(
        check.readiness().tests("n1").any(|(subject, own)| subject.to_string() == "sbd" && own.worked_at == Some(950))
    );
}

#[test]
fn a_device_behind_its_target_is_broken() {
    let cib = shop_with(&[("ip", "board")]).running();
    let rules: [Rule<'_>; 2] = [
        (&["n2: ip -o route get"], 0, "198.51.100.1 via 192.0.2.1 dev e0"),
        (&["n1: ip -o address"], 0, "2: e0    inet 192.0.2.1/24 scope global e0"),
    ];
    let check = Hosts::default().check(&cib, &rules);
    assert_eq!(["n1", "n3"].map(|node| on_n2(&check, &format!("fencing of {node} with power")).0), [Broken, NoDefect]);
}

#[test]
fn a_damaged_memory_is_empty_and_a_later_one_is_left_alone() {
    assert_eq!(Memory::decode(b"{\"format\":1,"), Some(Memory::default()));
    assert_eq!(Memory::decode(b"{\"format\":2}"), None);
}

//! Goes one step beyond each limit of previews and of the journal.

use crate::{Setup, edited, input, location, pairs, primitive, with_result};
use core_diagnosis::{
    Preview, Surroundings,
    journal::{Entry, Fact, Journal, Moment, Recorder},
};
use core_status::Task;

#[test]
fn a_preview_with_201_edits_has_reasons_but_no_causes() {
    let old = Setup::shop().running();
    for (edits, causes) in [(200, 1), (201, 0)] {
        let harmless: String = (1..edits).map(|number| location(&format!("l{number}"), "db", "n3", "0")).collect();
        let new = edited(&Setup::shop().and(&harmless).cib(), "secret", "other");

        let preview = Preview::of(input(&old), &new, &Surroundings::default(), &mut |_, _| ());
        assert_eq!(preview.edits.len(), edits);
        assert_ne!(preview.disruptions[0].reason, "");
        assert_eq!(preview.disruptions[0].causes.len(), causes);
    }
}

#[test]
fn fact_60001_replaces_the_oldest_tenth() {
    let mut journal = Journal::default();
    (0..60_000).for_each(|at| journal.add(Entry { at, fact: Fact::Quorum(true) }));
    assert_eq!(journal.entries().len(), 60_000);

    journal.add(Entry { at: 60_000, fact: Fact::Quorum(true) });
    assert!(journal.entries().iter().map(|entry| entry.at).eq(6000..=60_000));
}

#[test]
fn a_reason_of_401_characters_loses_the_last_one() {
    let kept = "ü".repeat(400);
    let running = Setup::shop().running();
    let failed = with_result(&running, "web_monitor_10000@n1=1");
    let text = failed.text(failed.root(), core_xml::Form::Compact);
    let failed = crate::parse(&text.replace("Simulated action result", &format!("{kept}X")));

    let mut recorder = Recorder::new(&Journal::default(), None);
    for cib in [running, failed] {
        let _update = recorder.handle_cib(cib, Moment { now: 1_000_000, detection: None, read: &input });
    }

    let lines: String = recorder.take_entries().iter().map(Entry::line).collect();
    assert!(lines.contains(&kept), "{lines}");
    assert!(!lines.contains("üX"), "{lines}");
}

#[test]
fn the_11th_transition_is_not_simulated() {
    let add_eleven = |setup: &mut Setup, name: &str, scores: [&str; 2]| {
        for id in (1..=11).map(|number| format!("{name}{number}")) {
            setup.resources += &primitive(&id, &pairs("utilization", &id, &[("slots", "1")]));
            for (node, score) in ["n1", "n2"].into_iter().zip(scores) {
                setup.constraints += &location(&format!("{id}-{node}"), &id, node, score);
            }
        }
    };
    let mut setup = Setup {
        nodes: 2,
        options: vec![("placement-strategy", "utilization")],
        node_content: pairs("utilization", "NODE", &[("slots", "1")]),
        resources: String::new(),
        constraints: String::new(),
        ..Setup::shop()
    };
    let enlarge_n1 = |cib| edited(&cib, r#"name="slots" value="1""#, r#"name="slots" value="11""#);
    add_eleven(&mut setup, "old", ["50", "-INFINITY"]);
    let full = crate::transit(&enlarge_n1(setup.running()));

    // Only a running resource can displace an old one from n1. So the new ones pass through n2, one in each transition.
    add_eleven(&mut setup, "new", ["200", "100"]);
    let preview = Preview::of(input(&full), &enlarge_n1(setup.cib()), &Surroundings::default(), &mut |_, _| ());
    assert_eq!(preview.calls.iter().filter(|call| call.task == Task::Start && call.node == "n2").count(), 10);
}

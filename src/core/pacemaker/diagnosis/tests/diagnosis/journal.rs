//! Reads a stored journal. `make sim ONLY=fault-points` compares what the recorder writes with the truth.

use crate::{Setup, after, input, with_result};
use core_diagnosis::journal::{Entry, Journal, Lane, Millis, Moment, Origin, Phase, Present, Recorder, downtime};
use core_messages::fencer::{Details, FenceResult};
use core_scheduler::Events;

/// A file of the format's version 1. It must never change.
const FILE: &str = include_str!("journal-1.jsonl");

/// Returns the journal as it was at a time.
fn journal_at(time: Millis) -> Journal {
    let (mut whole, mut journal) = (Journal::default(), Journal::default());
    assert_eq!(whole.read(FILE.as_bytes()), None);
    whole.entries().iter().filter(|entry| entry.at <= time).for_each(|entry| journal.add(entry.clone()));
    journal
}

fn why(journal: &Journal, present: Option<&Present>) -> Vec<String> {
    journal.account("db", Millis::MAX, present).expect("an account").tell(&|time| (time / 1000).to_string())
}

#[test]
fn version_1_is_read_and_written_unchanged() {
    let lines: String = journal_at(Millis::MAX).entries().iter().map(Entry::line).collect();
    assert_eq!(Journal::header() + &lines, FILE);
}

#[test]
fn a_file_from_an_editor_is_read_like_a_clean_one() {
    let mut journal = Journal::default();
    assert_eq!(journal.read(format!("\u{feff}{}", FILE.replace('\n', " \r\n")).as_bytes()), None);
    assert_eq!(journal.entries(), journal_at(Millis::MAX).entries());
}

#[test]
fn an_open_outage_names_what_it_waits_for() {
    let lost = after(&Setup::shop().running(), &Events { failed: vec!["n1".to_owned()], ..Events::default() });
    let told = why(&journal_at(150_000), Present::of(input(&lost), "db").as_ref());
    assert_eq!(told[0], "db has been down since 100: n1 was lost, and its fencing has failed 2 times.");
    assert!(
        told[2].starts_with("It waits for the fencing of n1. The last attempt failed with 'no route'."),
        "{told:?}"
    );
    assert_eq!(why(&journal_at(170_000), None)[2], "It waits for the start of db on n2, which began at 160.");
}

#[test]
fn an_ended_outage_is_told_from_its_results() {
    assert_eq!(
        why(&journal_at(Millis::MAX), None),
        [
            "db was down for 90 s to 98 s, as noticed at 100: n1 was lost.",
            "n1 was fenced at 160 at the request of stonith_admin, after fencing had failed \
             2 times. db started on n2 at 190."
        ]
    );
}

#[test]
fn only_real_outages_count_and_only_within_the_period() {
    let journal = journal_at(Millis::MAX);
    assert_eq!(downtime(journal.interruptions(), &(0..200_000)), [("db", 90_000)].into());
    assert_eq!(downtime(journal.interruptions(), &(150_000..170_000)), [("db", 20_000)].into());
}

#[test]
fn an_incident_lasts_while_something_is_awaited() {
    let journal = journal_at(Millis::MAX);
    let incidents = journal.incidents(200_000);
    let causes: Vec<_> = incidents.iter().map(|own| (own.cause.as_str(), own.time.clone())).collect();
    assert_eq!(causes, [("n3 was lost", 40_000..42_000), ("n1 was lost", 100_000..190_000)]);
    let spans = incidents[1].timeline().into_iter().flat_map(|(_, spans)| spans);
    let spans: Vec<_> =
        spans.map(|span| (span.lane, span.phase, span.time.start / 1000, span.time.end / 1000)).collect();
    let (node, resource) = (Lane::Node("n1"), Lane::Resource("db"));
    assert_eq!(spans[..2], [(node, Phase::Detection, 92, 100), (node, Phase::Fencing, 100, 120)]);
    assert_eq!(spans[6..], [(resource, Phase::Down, 100, 190), (resource, Phase::Start, 160, 190)]);
}

#[test]
fn odd_times_in_a_file_are_no_reason_to_panic() {
    for time in [Millis::MIN, -1, Millis::MAX] {
        for field in ["8000", "30000", "100000"] {
            let mut journal = Journal::default();
            journal.read(FILE.replace(&format!(":{field}"), &format!(":{time}")).as_bytes());
            assert!(journal.incidents(200_000).iter().any(|own| !own.timeline().is_empty() || own.is_open()));
            assert!(!why(&journal, None).is_empty());
        }
    }
}

#[test]
fn a_start_after_a_fencing_ends_an_outage_even_if_the_cib_lacks_the_fencing() {
    let (running, mut journal) = (Setup::shop().running(), Journal::default());
    let moment = Moment { now: 1_000_000, detection: Some(1000), read: &input };
    let mut recorder = Recorder::new(&journal, None);
    recorder.handle_cib(running.clone(), moment);
    recorder.handle_fencing(&Details { target: Some("n1".into()), ..Details::new(FenceResult::success()) }, moment);

    // Simulated results name no node, so only its call id tells this start from the one on n1.
    let stopped = with_result(&running, "db_stop_0@n2=0");
    recorder.handle_cib(with_result(&stopped, "db_start_0@n2=0"), moment);

    recorder.take_entries().into_iter().for_each(|entry| journal.add(entry));
    let outage = journal.interruptions().into_iter().find(|own| own.loss.place.resource == "db").expect("an outage");
    assert_eq!((outage.loss.cause.origin, outage.loss.cause.node.as_deref()), (Origin::Loss, Some("n1")));
    assert!(outage.end.is_some());
}

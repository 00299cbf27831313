use crate::{Setup, after, edited, input, input_at, location, meta, plan, primitive, transit, with_result};
use core_diagnosis::{
    NetworkFault,
    journal::{Journal, Millis},
    why::{Explanation, Inquiry, Live, Question, SavedInputs},
    with_configuration,
};
use core_messages::fencer::State;
use core_scheduler::{Events, Tense};
use core_xml::Document;
use std::cell::Cell;

fn clock(time: Millis) -> String {
    (time / 1000).to_string()
}

fn on_n2(cib: &Document) -> Live {
    Live { input: input(cib), node: "n2".to_owned(), fencing: Vec::new(), faults: Vec::new() }
}

/// Searches inputs, which are given from the oldest on. Their times are their numbers. Also returns how many were read.
fn explain<T>(
    (name, until): (&str, Option<i64>),
    (journal, inputs): (Journal, &[&Document]),
    live: Option<Live>,
    show: impl FnOnce(Explanation<'_>) -> T,
) -> (T, usize) {
    let reads = Cell::new(0);
    let read = |index: usize| {
        reads.set(reads.get() + 1);
        let number = inputs.len() - 1 - index;
        Ok(input_at(inputs[number], number.try_into().expect("a small number")))
    };
    let inputs = SavedInputs { count: inputs.len(), read: &read, path: &|index| index.to_string() };
    let until = until.map(|seconds| seconds * 1000);
    let inquiry =
        Inquiry::new(Question { name, until, journal, is_journal_current: false, live, inputs, clock: &clock });
    (show(inquiry.explain().expect("a known name")), reads.get())
}

/// Returns the first paragraph.
fn told(name: &str, until: Option<i64>, inputs: &[&Document], live: Option<&Document>) -> String {
    explain((name, until), (Journal::default(), inputs), live.map(on_n2), |found| found.tell(&clock).remove(0)).0
}

/// Returns the nodes to ask.
fn referred(inputs: &[&Document], live: &Document) -> Vec<String> {
    explain(("db", None), (Journal::default(), inputs), Some(on_n2(live)), |found| found.ask).0
}

fn reconfigured(cib: &Document, setup: &Setup) -> Document {
    with_configuration(cib, &setup.cib()).expect("a configuration")
}

/// Returns the sentences of `crm_simulate --explain`.
fn story(cib: &Document, name: &str) -> String {
    let (plan, _) = plan(cib);
    plan.story(plan.status().resources.find_for_user(name).expect("a resource")).tell(Tense::Present, None)
}

#[test]
fn a_story_begins_with_its_first_cause() {
    let mut inputs = vec![Setup::shop().running()];
    for _ in 0..3 {
        let failed = with_result(&inputs[inputs.len() - 1], "db_monitor_10000@n1=1");
        inputs.extend([failed.clone(), transit(&failed)]);
    }
    let inputs: Vec<&Document> = inputs.iter().collect();
    assert_eq!(
        told("web", None, &inputs, None),
        "web moved from n1 to n2 at 5. It began with db: its monitor failed on n1 for the third time (migration-threshold=3): \
         'Simulated action result'. This affected web, because it was colocated with db (colocation web-with-db)."
    );
    assert_eq!(
        told("web", Some(2), &inputs, None),
        "web restarted on n1 at 1. It began with db: its monitor failed on n1: 'Simulated action result'. \
         This affected web, because it depended on db (order db-first)."
    );
    assert!(told("db", Some(0), &inputs, None).starts_with("db neither stops nor moves"));
}

#[test]
fn a_move_that_takes_two_transitions_has_the_later_reason() {
    let failed = with_result(&Setup::shop().running(), "db_monitor_10000@n1=1");
    let stopped = with_result(&with_result(&failed, "web_stop_0@n1=0"), "db_stop_0@n1=0");
    let banned = reconfigured(&stopped, &Setup::shop().and(&location("away", "db", "n1", "-INFINITY")));
    let inputs = [&failed, &banned, &transit(&banned)];
    assert_eq!(told("db", None, &inputs, None), "db moved from n1 to n2 at 0: location away kept it away from n1.");
    assert!(
        told("web", None, &inputs, None).starts_with("web moved from n1 to n2 at 0. It began with db: location away")
    );
}

#[test]
fn a_move_that_was_only_planned_is_left_out() {
    let cib = Setup::shop().running();
    let planned = reconfigured(&cib, &Setup::shop().and(&location("away", "db", "n1", "-INFINITY")));
    assert!(told("db", None, &[&cib, &planned], None).starts_with("db moved"));
    assert!(told("db", None, &[&cib, &planned, &cib], None).starts_with("db neither stops nor moves"));
}

#[test]
fn a_move_without_an_input_names_the_dc() {
    let cib = Setup::shop().running();
    let planned = reconfigured(&cib, &Setup::shop().and(&location("away", "db", "n1", "-INFINITY")));
    let (plan, graph) = plan(&planned);
    let moved = plan.simulate(&graph, planned.clone(), &[], 2000).cib;
    assert_eq!(referred(&[&cib, &planned], &moved), [""; 0]);
    assert_eq!(referred(&[&cib], &moved), ["n1"]);
    let led_here = edited(&moved, "dc-uuid=\"1\"", "dc-uuid=\"2\"");
    assert_eq!(referred(&[&cib, &led_here], &led_here), ["n1", "n3"]);
}

#[test]
fn groups_are_explained_by_their_members() {
    let last = primitive("c", &meta("c", &[("migration-threshold", "1")]));
    let resources = format!("<group id='shop'>{}{}{last}</group>", primitive("a", ""), primitive("b", ""));
    let constraints = location("home", "shop", "n1", "100") + &location("spare", "shop", "n2", "50");
    let cib = Setup { resources, constraints, ..Setup::shop() }.running();
    assert_eq!(
        story(&cib, "shop"),
        "a stays on n1, because location home prefers n1. The same holds for the whole group shop."
    );
    let failed = with_result(&cib, "c_monitor_10000@n1=7");
    let first =
        "c moves from n1 to n2, because its monitor failed on n1 (migration-threshold=1): 'Simulated action result'.";
    assert_eq!(story(&failed, "c"), first);
    assert_eq!(story(&failed, "b"), format!("{first} b follows it (group shop)."));
}

#[test]
fn a_rule_names_its_attributes() {
    let rule = "<rsc_location id='online' rsc='db'><rule id='r' score='-INFINITY'>\
                <expression id='a' attribute='#uname' operation='eq' value='n1'/>\
                <expression id='b' attribute='pingd' operation='not_defined'/></rule></rsc_location>";
    let changed = reconfigured(&Setup::shop().running(), &Setup::shop().and(rule));
    assert_eq!(
        story(&changed, "db"),
        "db moves from n1 to n2, because location online keeps it away from n1, where pingd is not set."
    );
}

#[test]
fn promotions_are_explained_by_their_scores() {
    let cib = Setup::replicated().running();
    assert_eq!(story(&cib, "dbs"), "db stays promoted on n1, because location lead-n1 prefers n1.");
    let changed = reconfigured(
        &cib,
        &Setup::replicated().and("<rsc_location id='lead-n2' rsc='dbs' role='Promoted' node='n2' score='99'/>"),
    );
    assert_eq!(story(&changed, "db"), "db is demoted on n1, because location lead-n2 prefers n2.");
    let lost = after(&cib, &Events { failed: vec!["n1".to_owned()], ..Events::default() });
    assert_eq!(story(&lost, "db"), "db stops on n1, because n1 is lost.");
}

#[test]
fn a_move_that_waits_for_fencing_has_not_happened() {
    let lost = after(&Setup::shop().running(), &Events { failed: vec!["n1".to_owned()], ..Events::default() });
    let live = Live { fencing: vec![crate::verify::fencing("n1", State::Failed, 900, "n2")], ..on_n2(&lost) };
    let ((text, awaited), _) = explain(("web", None), (Journal::default(), &[&lost]), Some(live), |found| {
        (found.tell(&clock).remove(0), found.awaits_fencing_of)
    });
    assert!(
        text.starts_with("web is not recovered from n1 yet") && text.contains("its fencing has failed once"),
        "{text}"
    );
    assert_eq!(awaited.as_deref(), Some("n1"));
    assert!(!told("web", None, &[&lost], Some(&transit(&lost))).contains("not recovered"));
}

#[test]
fn inputs_in_which_a_resource_rests_are_skipped() {
    let cib = Setup::shop().running();
    let planned = reconfigured(&cib, &Setup::shop().and(&location("away", "db", "n1", "-INFINITY")));
    let moved = transit(&planned);
    let inputs = [vec![&cib; 1000], vec![&planned], vec![&moved; 2999]].concat();

    let (text, reads) =
        explain(("db", None), (Journal::default(), &inputs), None, |found| found.tell(&clock).remove(0));
    assert!(text.starts_with("db moved from n1 to n2 at 1000: location away"), "{text}");
    assert!(reads < 60, "{reads}");
}

/// The loss of n1, its fencing, and its return.
const FENCED: &str = r#"{"at":100000,"fact":{"node":{"node":"n1","state":"lost","unnoticed":6000}}}
    {"at":102000,"fact":{"fencing":{"node":"n1"}}}
    {"at":102100,"fact":{"node":{"node":"n1","state":"stopped"}}}
    {"at":200000,"fact":{"node":{"node":"n1","state":"online"}}}
    "#;

fn about_n1(later: &str, bulletin: &str, live: Option<Live>) -> Vec<String> {
    let mut journal = Journal::default();
    assert_eq!(journal.read([FENCED, later].concat().as_bytes()), None);
    journal.read_bulletin("n3", "n2", bulletin, 400_000).into_iter().for_each(|entry| journal.add(entry));
    explain(("n1", None), (journal, &[]), live, |found| found.tell(&clock)).0
}

#[test]
fn the_latest_event_of_a_node_comes_first() {
    assert!(about_n1("", r#"[[100100,{"lost":"n1"}]]"#, None)[0].starts_with("n1 was lost at"));

    let told = about_n1(r#"{"at":300000,"fact":{"node":{"node":"n1","state":"stopped"}}}"#, "", None);
    assert!(told[0].starts_with("n1 shut down cleanly"), "{told:?}");
    assert!(told[1].starts_with("Before that: n1 was lost"), "{told:?}");
}

#[test]
fn a_missed_loss_names_the_node_that_saw_it() {
    let told = about_n1("", r#"[[300000,{"lost":"n1"}]]"#, None);
    assert_eq!(told[0], "n3 saw n1 leave without a shutdown at 300. For the cause, ask on n3.");
}

#[test]
fn a_wrong_key_or_cipher_comes_before_all_events() {
    for kind in ["key", "encrypted", "unencrypted"] {
        let names = [(1, "n1".to_owned()), (2, "n2".to_owned())].into();
        let fault =
            NetworkFault::read(&format!("runtime.faults.{kind}.1"), "Node 2 cannot hear node 1. Fix it", &names);
        let live = Live { faults: Vec::from_iter(fault), ..on_n2(&Setup::shop().running()) };
        assert_eq!(about_n1("", "", Some(live))[0], "n1 is cut off: n2 cannot hear n1. Fix it.");
    }
}

/// Returns the trigger of a resource's interruption in the second of two inputs.
fn trigger(name: &str, before: &Document, after: &Document) -> String {
    let trigger = |found: Explanation<'_>| found.accounts[0].interruption.loss.cause.trigger.clone();
    explain((name, None), (Journal::default(), &[before, after]), None, trigger).0.expect("a trigger").to_string()
}

#[test]
fn the_trigger_is_the_one_edit_that_matters_with_its_author() {
    let cib = Setup::shop().running();
    let harmless = |id| location(id, "db", "n3", "1");
    let setup = Setup::shop().and(&harmless("a")).and(&location("b", "db", "n2", "900")).and(&harmless("c"));
    let changed = reconfigured(&cib, &setup);
    let signed =
        |epoch| edited(&changed, "<cib ", &format!("<cib epoch='{epoch}' update-origin='n3' update-user='ann' "));

    assert_eq!(trigger("web", &cib, &signed(1)), "location b (one of 3 edits) was added by ann on n3");
    // Somebody else may have made the first of two changes.
    assert_eq!(trigger("web", &cib, &signed(2)), "location b (one of 3 edits) was added");
    assert_eq!(trigger("web", &cib, &edited(&cib, "secret", "other")), "parameter key of web was changed");
}

#[test]
fn a_returning_node_is_the_trigger_and_not_a_simultaneous_edit() {
    let nodes = vec!["n1".to_owned()];
    let away = transit(&after(&Setup::shop().running(), &Events { failed: nodes.clone(), ..Events::default() }));
    let back = after(&away, &Events { up: nodes, ..Events::default() });
    let back = reconfigured(&back, &Setup::shop().and(&location("harmless", "db", "n3", "1")));
    assert_eq!(trigger("web", &away, &back), "n1 joined the cluster");
}

#[test]
fn a_double_run_is_named_whichever_copy_stays() {
    for (home, stray) in [("n1", "n3"), ("n3", "n1")] {
        let cib = Setup::shop().and(&location("home", "db", home, "900")).running();
        let told = story(&with_result(&cib, &format!("db_monitor_0@{stray}=0")), "db");
        assert!(told.contains("active on several nodes"), "{told}");
    }
}

#[test]
fn a_group_s_last_member_gets_the_first_member_s_failure_from_several_transitions() {
    let first = primitive("a", &meta("a", &[("migration-threshold", "1")]));
    let resources = format!("<group id='shop'>{first}{}</group>", ["b", "c", "d"].map(|id| primitive(id, "")).concat());
    let constraints = location("home", "shop", "n1", "100") + &location("spare", "shop", "n2", "50");
    let counted = with_result(&Setup { resources, constraints, ..Setup::shop() }.running(), "a_monitor_10000@n1=1");
    // The DC plans a restart before the fail count arrives, and plans the move after any number of stops.
    let uncounted = edited(&counted, "name=\"fail-count-", "name=\"not-yet-");

    let mut later = counted;
    for member in ["d", "c", "b", "a"] {
        later = with_result(&later, &format!("{member}_stop_0@n1=0"));
        let told = told("d", None, &[&uncounted, &later, &transit(&later)], None);
        assert!(
            told.starts_with("d moved from n1 to n2 at 0. It began with a: its monitor failed"),
            "{member}: {told}"
        );
    }
}

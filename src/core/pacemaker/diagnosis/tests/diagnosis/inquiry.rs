use crate::{Setup, after, edited, input, input_at, location, meta, plan, primitive, transit, with_result};
use core_diagnosis::{Answer, Inquiry, with_configuration};
use core_scheduler::{Events, Tense};
use core_xml::Document;

/// Searches inputs, which are given from the oldest on. Their times and names are their numbers.
fn ask(name: &str, until: Option<i64>, inputs: &[&Document], live: Option<&Document>) -> Answer {
    let mut inquiry = Inquiry::new(name, until, live.map(|cib| (input(cib), "n2")));
    for (time, cib) in (0..).zip(inputs).collect::<Vec<_>>().into_iter().rev() {
        if inquiry.read(input_at(cib, time), &time.to_string()).is_break() {
            break;
        }
    }
    inquiry.finish()
}

fn told(answer: &Answer) -> String {
    answer.tale.as_ref().map_or_default(|tale| tale.story.tell(Tense::Past, Some(&format!("at {}", tale.at))))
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
        told(&ask("web", None, &inputs, None)),
        "db moved from n1 to n2 at 5, because its monitor failed on n1 for the third time (migration-threshold=3): \
         'Simulated action result'. web followed it (colocation web-with-db)."
    );
    assert_eq!(
        told(&ask("web", Some(2), &inputs, None)),
        "db restarted on n1 at 1, because its monitor failed on n1: 'Simulated action result'. \
         web restarted on n1, because it depended on db (order db-first)."
    );
    assert_eq!(ask("db", Some(0), &inputs, None).tale, None);
}

#[test]
fn a_move_that_takes_two_transitions_has_the_later_reason() {
    let failed = with_result(&Setup::shop().running(), "db_monitor_10000@n1=1");
    let stopped = with_result(&with_result(&failed, "web_stop_0@n1=0"), "db_stop_0@n1=0");
    let banned = reconfigured(&stopped, &Setup::shop().and(&location("away", "db", "n1", "-INFINITY")));
    let answer = ask("db", None, &[&failed, &banned, &transit(&banned)], None);
    assert_eq!(told(&answer), "db moved from n1 to n2 at 0, because location away kept it from n1.");
    let follower = told(&ask("web", None, &[&failed, &banned, &transit(&banned)], None));
    assert_eq!(follower, told(&answer) + " web followed it (colocation web-with-db).");
}

#[test]
fn a_move_that_was_only_planned_is_left_out() {
    let cib = Setup::shop().running();
    let planned = reconfigured(&cib, &Setup::shop().and(&location("away", "db", "n1", "-INFINITY")));
    assert!(ask("db", None, &[&cib, &planned], None).tale.is_some());
    assert_eq!(ask("db", None, &[&cib, &planned, &cib], None).tale, None);
}

#[test]
fn a_move_without_an_input_names_the_dc() {
    let cib = Setup::shop().running();
    let planned = reconfigured(&cib, &Setup::shop().and(&location("away", "db", "n1", "-INFINITY")));
    let (plan, graph) = plan(&planned);
    let moved = plan.simulate(&graph, planned.clone(), &[], 2000).cib;
    assert_eq!(ask("db", None, &[&cib, &planned], Some(&moved)).elsewhere, None);
    assert_eq!(ask("db", None, &[&cib], Some(&moved)).elsewhere.expect("another DC").nodes, ["n1"]);
    let led_here = edited(&moved, "dc-uuid=\"1\"", "dc-uuid=\"2\"");
    assert_eq!(ask("db", None, &[&cib, &led_here], Some(&led_here)).elsewhere.expect("another DC").nodes, ["n1", "n3"]);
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
        "db moves from n1 to n2, because location online keeps it from n1, where pingd is not set."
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
    let answer = ask("web", None, &[&lost], Some(&lost));
    assert_eq!((answer.tale, answer.awaited.map(|awaited| awaited.node)), (None, Some("n1".to_owned())));
    assert_eq!(ask("web", None, &[&lost], Some(&transit(&lost))).awaited, None);
}

/// Returns the trigger of a resource's interruption in the second of two inputs.
fn trigger(name: &str, before: &Document, after: &Document) -> String {
    ask(name, None, &[before, after], None).tale.expect("a tale").trigger.expect("a trigger").to_string()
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
        let told = told(&ask("d", None, &[&uncounted, &later, &transit(&later)], None));
        assert!(told.starts_with("a moved from n1 to n2 at 0, because its monitor failed"), "{member}: {told}");
    }
}

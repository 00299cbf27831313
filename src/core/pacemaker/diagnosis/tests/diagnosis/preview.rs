use crate::{Setup, edited, input, location, meta, primitive};
use core_diagnosis::{Preview, Surroundings, with_standby};
use core_xml::Document;

fn preview(old: &Document, new: &Document) -> Preview {
    Preview::of(input(old), new, &Surroundings::default(), &mut |_, _| ())
}

/// Returns each disruption with its causes.
fn disruptions(preview: &Preview) -> Vec<String> {
    let describe = |own: &core_diagnosis::Disruption| {
        format!("{}: {}", own.describe(), own.causes.iter().map(ToString::to_string).collect::<Vec<_>>().join(" + "))
    };
    preview.disruptions.iter().map(describe).collect()
}

#[test]
fn each_disruption_gets_the_edit_that_causes_it() {
    let old = Setup { resources: Setup::shop().resources + &primitive("mail", ""), ..Setup::shop() };
    let new = Setup::shop().and(&location("harmless", "db", "n3", "1"));
    let preview = preview(&old.running(), &edited(&new.cib(), "secret", "other"));
    assert_eq!(preview.edits.len(), 3);
    assert_eq!(
        disruptions(&preview),
        ["web restarts on n1: changed parameter key of web", "mail stops on n2: removed primitive mail"]
    );
    let mut calls: Vec<String> = preview.calls.iter().map(ToString::to_string).collect();
    calls.sort();
    assert_eq!(calls, ["monitor web on n1 every 10 s", "start web on n1", "stop mail on n2", "stop web on n1"]);
    assert!(!format!("{preview:?}").contains("secret"));
}

#[test]
fn edits_count_that_are_necessary_together_or_suffice_alone() {
    let cib = Setup::shop().running();
    let both =
        |score: &str| Setup::shop().and(&(location("a", "db", "n1", score) + &location("b", "web", "n1", score))).cib();
    for score in ["-30", "-1000"] {
        assert_eq!(
            disruptions(&preview(&cib, &both(score)))[0],
            "db moves from n1 to n2: added location a + added location b"
        );
    }
}

#[test]
fn a_resource_with_reloadable_parameters_restarts_once() {
    let digests = "id=\"web_last_0\" op-force-restart=\" key \" op-restart-digest=\"old\"";
    let cib = edited(&Setup::shop().running(), "id=\"web_last_0\"", digests);
    assert_eq!(preview(&cib, &edited(&cib, "secret", "other")).calls.len(), 3);
}

#[test]
fn the_order_of_a_group_is_an_edit() {
    let group = |first: &str, second: &str| Setup {
        resources: format!("<group id='shop'>{}{}</group>", primitive(first, ""), primitive(second, "")),
        constraints: String::new(),
        ..Setup::shop()
    };
    let edits = preview(&group("a", "b").running(), &group("b", "a").cib()).edits;
    assert_eq!(edits.iter().map(ToString::to_string).collect::<Vec<_>>(), ["reordered group shop"]);
}

#[test]
fn what_happens_anyway_is_no_disruption() {
    let cib = crate::with_result(&Setup::shop().running(), "web_monitor_10000@n1=1");
    let preview = preview(&cib, &Setup::shop().and(&location("harmless", "db", "n3", "1")).cib());
    assert_eq!((preview.disruptions.len(), preview.pending.len()), (0, 1));
}

#[test]
fn a_changed_device_that_unfences_restarts_a_resource_once() {
    let mut setup = Setup::shop();
    setup.devices =
        setup.devices.replace("<operations>", &(meta("power", &[("provides", "unfencing")]) + "<operations>"));
    let pair = |name: &str, value| format!("<nvpair id='NODE-{}' name='{name}' value='{value}'/>", &name[1..]);
    let unfenced = pair("#node-unfenced", "1") + &pair("#digests-all", "power:fence_sbd:old,");
    setup.node_content = format!("<instance_attributes id='NODE-a'>{unfenced}</instance_attributes>");
    let cib = setup.running();
    let calls = preview(&cib, &edited(&cib, "n1 n2 n3", "n3 n2 n1")).calls;
    assert_eq!(calls.iter().filter(|call| call.to_string() == "stop db on n1").count(), 1, "{calls:?}");
}

#[test]
fn a_standby_is_previewed_without_a_file_and_a_change_of_primary_leads() {
    let mut setup = Setup::replicated().and(&location("mail-on-n1", "mail", "n1", "100"));
    setup.resources.insert_str(0, &primitive("mail", ""));
    let cib = setup.running();
    let standby = |cib: &Document, node| disruptions(&preview(cib, &with_standby(input(cib), node).expect("a node")));

    let found = standby(&cib, "n1");
    assert_eq!(found[0], "The primary changes from n1 to n2: db stops on n1: added attribute standby of n1");
    assert!(found.iter().any(|own| own.starts_with("mail moves from n1")), "{found:?}");
    assert!(standby(&cib, "n3").iter().all(|own| !own.contains("primary")));
    assert!(with_standby(input(&cib), "n9").is_none());

    let was_in_standby = edited(&cib, "<nvpair", "<nvpair id='old' name='standby' value='off'/><nvpair");
    assert!(standby(&was_in_standby, "n1")[0].ends_with("changed attribute standby of n1"));
}

#[test]
fn a_standby_whose_successors_are_broken_leaves_its_services_down() {
    let cib = Setup::shop().running();
    let outages = |broken: &[&str]| {
        let rules: Vec<[&str; 3]> = broken.iter().map(|node| [node, "validate-all", "INSTANCE=db"]).collect();
        let rules: Vec<crate::verify::Rule<'_>> = rules.iter().map(|parts| (&parts[..], 5, "no key")).collect();
        let (known, _) = crate::verify::Hosts::default().verify(&cib, &rules);
        Preview::of(input(&cib), &with_standby(input(&cib), "n1").expect("a node"), &known, &mut |_, _| ())
    };

    let partly = outages(&["n2:"]);
    assert_eq!(partly.outages, []);
    assert!(disruptions(&partly).iter().any(|own| own.starts_with("db moves from n1 to n3")), "{partly:?}");
    let first = outages(&["n2:", "n3:"]).findings().remove(0);
    assert!(first.text.starts_with("db and web would stay down: db cannot start on n2 and n3"), "{first:?}");
}

#[test]
fn only_a_stop_that_nobody_has_asked_for_is_an_outage() {
    let cib = Setup::shop().running();
    let bans = ["n1", "n2", "n3"].map(|node| location(&format!("no-{node}"), "db", node, "-INFINITY")).concat();
    assert_eq!(preview(&cib, &Setup::shop().and(&bans).cib()).outages[0].resources, ["db", "web"]);

    let resources = primitive("db", &meta("db", &[("target-role", "Stopped")])) + &primitive("web", "");
    assert_eq!(preview(&cib, &Setup { resources, ..Setup::shop() }.cib()).outages, []);
}

#[test]
fn a_change_is_not_blamed_for_a_service_that_is_down_already() {
    let setup = Setup { nodes: 2, resources: Setup::shop().resources + &primitive("mail", ""), ..Setup::shop() };
    let mut cib = setup.and(&location("no-n2", "mail", "n2", "-INFINITY")).running();
    cib = crate::transit(&with_standby(input(&cib), "n1").expect("a node"));

    let outages = preview(&cib, &with_standby(input(&cib), "n2").expect("a node")).outages;
    assert_eq!(Vec::from_iter(outages.iter().flat_map(|outage| &outage.resources)), ["db", "web"]);
}

#[test]
fn changed_parameters_are_not_tested() {
    let cib = Setup::shop().running();
    assert_eq!(
        preview(&cib, &edited(&cib, "secret", "other")).assumptions[0],
        "the new parameters of web are not tested"
    );
}

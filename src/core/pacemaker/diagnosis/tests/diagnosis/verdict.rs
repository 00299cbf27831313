use crate::{
    Setup, after, check::check_cib, edited, input, location, meta, primitive, transit, verify::fencing, with_result,
};
use core_diagnosis::{
    Answers, Corosync, NetworkFault, Preview, Risks, Severity, Surroundings, Survey, Verdict, Votes, with_configuration,
};
use core_messages::fencer::{FenceResult, HistoryEntry, State};
use core_scheduler::Events;
use core_status::Status;
use core_xml::Document;

fn verdict(cib: &Document, fencing: &[HistoryEntry], corosync: Corosync) -> Verdict {
    let answers = Answers { fencing: Ok(fencing.to_vec()), corosync: Ok(Some(corosync)), ..crate::sources::answers() };
    Verdict::of(&Status::read(input(cib)), &Survey::new(answers, None), &[])
}

fn judge(cib: &Document, fencing: &[HistoryEntry]) -> (Severity, Vec<String>) {
    let verdict = verdict(cib, fencing, Corosync::default());
    assert!(verdict.findings.iter().all(|own| own.severity == Severity::Ok || !own.advice.is_empty()), "{verdict:?}");
    (verdict.severity(), verdict.findings.into_iter().map(|finding| finding.text).collect())
}

#[test]
fn a_resource_that_can_start_nowhere_is_critical() {
    let cib = Setup::shop().running();
    assert_eq!(judge(&cib, &[]), (Severity::Ok, Vec::new()));
    let exhausted = ["n1", "n2", "n3"].map(|node| ("db".to_owned(), node.to_owned())).into();
    let (severity, texts) = judge(&transit(&after(&cib, &Events { exhausted, ..Events::default() })), &[]);
    assert_eq!(severity, Severity::Critical);
    assert_eq!(texts, ["db does not run, because it failed on n1, n2 and n3. This also affects web"]);
}

#[test]
fn a_recovered_failure_stays_a_warning() {
    let cib = transit(&with_result(&Setup::shop().running(), "web_monitor_10000@n1=1"));
    assert_eq!(judge(&cib, &[]), (Severity::Warning, vec!["web has a fail count of 1 on n1".to_owned()]));
}

#[test]
fn chosen_states_are_shown_but_well() {
    let resources =
        primitive("db", "") + &primitive("web", &meta("web", &[("target-role", "Stopped")])) + &primitive("far", "");
    let setup = Setup { resources, ..Setup::shop() }.and(&location("cli-ban-db-on-n3", "db", "n3", "-INFINITY"));
    let (severity, texts) = judge(&setup.and("<rsc_ticket id='t' rsc='far' ticket='site'/>").running(), &[]);
    assert_eq!(severity, Severity::Ok);
    for text in [
        "web is disabled (target-role)",
        "far does not run, because the ticket site is not granted, or in standby",
        "cli-ban-db-on-n3 keeps db from running on n3",
    ] {
        assert!(texts.iter().any(|own| own == text), "{text}: {texts:?}");
    }
}

#[test]
fn a_clone_needs_one_instance_and_one_promoted() {
    let setup = Setup::replicated();
    let (_, texts) = judge(&Setup::replicated().and(&location("no-n3", "dbs", "n3", "-INFINITY")).running(), &[]);
    assert_eq!(texts, [""; 0], "a permanent ban is no finding");
    let cib = Setup { node_content: String::new(), constraints: String::new(), ..setup }.running();
    assert_eq!(judge(&cib, &[]), (Severity::Critical, vec!["No instance of db is promoted".to_owned()]));
}

fn entry(state: State) -> HistoryEntry {
    HistoryEntry { delegate: None, result: FenceResult::success(), ..fencing("n3", state, 0, "") }
}

#[test]
fn only_a_partition_that_may_fence_is_told_to() {
    let advises_fencing = |quorum: &str, fencing| {
        let events = Events { failed: vec!["n3".to_owned()], quorum: Some(quorum.to_owned()), ..Events::default() };
        let findings = verdict(&after(&Setup::shop().running(), &events), fencing, Corosync::default()).findings;
        findings.iter().any(|finding| finding.advice.ends_with("to power-cycle n3, run: stonith_admin --reboot n3"))
    };

    let failed = [entry(State::Failed)];
    for history in [&failed[..], &[]] {
        assert!(advises_fencing("1", history));
        assert!(!advises_fencing("0", history));
    }
}

#[test]
fn failed_fencing_counts_until_a_later_attempt_succeeds() {
    let cib = Setup::shop().running();
    assert_eq!(judge(&cib, &[entry(State::Running)]).1, ["Fencing of n3 (reboot) is under way"]);
    assert_eq!(
        judge(&cib, &[entry(State::Failed), entry(State::Failed)]),
        (Severity::Warning, vec!["Fencing of n3 (reboot) failed".to_owned()])
    );
    assert_eq!(judge(&cib, &[entry(State::Done), entry(State::Failed)]).0, Severity::Ok);
    assert_eq!(judge(&edited(&cib, "have-quorum=\"1\"", "have-quorum=\"0\""), &[]).0, Severity::Critical);
}

#[test]
fn a_revoked_ticket_blocks_what_it_freezes() {
    let setup = Setup { resources: primitive("db", ""), constraints: String::new(), ..Setup::shop() };
    let cib = setup.and("<rsc_ticket id='t' rsc='db' ticket='site' loss-policy='freeze'/>").running();
    let cib = transit(&after(&cib, &Events { granted: vec!["site".to_owned()], ..Events::default() }));
    assert_eq!(judge(&cib, &[]).0, Severity::Ok);
    let (severity, texts) = judge(&after(&cib, &Events { revoked: vec!["site".to_owned()], ..Events::default() }), &[]);
    assert_eq!((severity, &texts[0][..16]), (Severity::Critical, "db is blocked on"));
}

#[test]
fn a_fault_that_corosync_works_round_is_a_warning_with_advice() {
    let names = [(1, "ash".to_owned()), (13, "elm".to_owned())].into();
    let fault =
        NetworkFault::read("runtime.faults.lossy.13.1", "Node 1 loses packets of node 13. Check its cables", &names);
    let fault = fault.expect("a fault");
    assert_eq!([&fault.kind, &fault.node, &fault.peer, &fault.link], ["lossy", "13", "elm", "1"]);
    let findings =
        verdict(&Setup::shop().running(), &[], Corosync { faults: vec![fault], ..Corosync::default() }).findings;
    let shown: Vec<_> = findings.iter().map(|found| (found.severity, &*found.text, &*found.advice)).collect();
    assert_eq!(shown, [(Severity::Warning, "ash loses packets of elm", "Check its cables")]);
}

#[test]
fn the_resources_of_a_lost_node_share_one_finding() {
    let cib = after(&Setup::shop().running(), &Events { failed: vec!["n1".to_owned()], ..Events::default() });
    let texts = judge(&cib, &[]).1;
    assert_eq!(texts.len(), 1, "{texts:?}");
    assert!(texts[0].starts_with("n1 is UNCLEAN") && texts[0].ends_with("db and web in an unknown state"), "{texts:?}");
}

#[test]
fn a_silent_quorum_device_is_a_warning() {
    let votes = Votes { is_device_silent: true, ..Votes::default() };
    assert_eq!(
        verdict(&Setup::shop().running(), &[], Corosync { votes, ..Corosync::default() }).severity(),
        Severity::Warning
    );
}

fn with_check(cib: &Document, members: usize) -> Verdict {
    let votes = Votes { members: (0..members).map(|id| (id.to_string(), 1)).collect(), ..Votes::default() };
    verdict(cib, &[], Corosync { votes, ..Corosync::default() })
        .with_risks(&check_cib(cib, &Surroundings::default()).risks())
}

#[test]
fn a_service_without_a_monitor_is_a_warning() {
    let resources = Setup::shop().resources.replace("interval='10s'", "interval='10s' enabled='false'");
    assert!(with_check(&Setup { resources, ..Setup::shop() }.running(), 2).summary().starts_with("db has no monitor"));
}

#[test]
fn a_disabled_fence_device_is_one_warning() {
    let stopped = meta("power", &[("target-role", "Stopped")]) + "<operations>";
    let setup = Setup { devices: Setup::shop().devices.replace("<operations>", &stopped), ..Setup::shop() };

    let verdict = with_check(&setup.running(), 3);

    assert_eq!(verdict.severity(), Severity::Warning);
    let end = "(power is disabled). The same problem arises if n2 or n3 fails. Note: only this node's links";
    assert!(verdict.summary().contains(end), "{verdict:?}");
}

#[test]
fn all_is_only_well_after_a_check_and_with_its_gaps() {
    let cib = Setup::shop().running();
    assert_eq!(verdict(&cib, &[], Corosync::default()).with_risks(&Risks::default()).severity(), Severity::Unknown);
    assert_eq!(with_check(&cib, 2).summary(), "No problem found. Note: verify has not run on n1, n2 and n3");
}

#[test]
fn a_harmful_change_without_disruptions_is_not_well() {
    let old = Setup::shop().running();
    let judge = |setup: Setup| {
        let new = with_configuration(&old, &setup.cib()).expect("a configuration");
        let [before, after] = [&old, &new].map(|cib| check_cib(cib, &Surroundings::default()));
        let preview = Preview::of(input(&old), &new, &Surroundings::default(), &mut |_, _| ());
        preview.judge(after.verdict_at_rest(), &after.worse_than(&before))
    };

    assert_eq!(judge(Setup::shop()).severity(), Severity::Ok);
    let unfenced = judge(Setup { options: vec![("stonith-enabled", "false")], ..Setup::shop() });
    assert_eq!(unfenced.severity(), Severity::Critical);
    assert_eq!(unfenced.findings.len(), 1, "{unfenced:?}");

    let nothing = String::new;
    let empty =
        judge(Setup { nodes: 0, devices: nothing(), resources: nothing(), constraints: nothing(), ..Setup::shop() });
    assert_eq!(empty.severity(), Severity::Critical);
    assert!(empty.findings.iter().any(|finding| finding.kind == "deletion"), "{empty:?}");
}

//! Weighs the evidence about lost nodes. `make status ONLY=journal` does that with real faults.

use crate::{Setup, after, device, edited, input, transit, verify::fencing};
use core_diagnosis::journal::{
    Cause, CorosyncMonitor, Entry, Event, Fact, Finder, Journal, Level, Link, Millis, Observation, Origin, Place,
    Presence, Reason, RoleLoss, Sample, Sign, downtime_of_kind, read_agent_runs, scheduler_reason,
};
use core_messages::fencer::{HistoryEntry, State};
use core_scheduler::Events;
use core_status::Status;
use core_xml::{Document, Limits};

fn journal_of(entries: impl IntoIterator<Item = Entry>) -> Journal {
    let mut journal = Journal::default();
    let file: String = entries.into_iter().map(|entry| entry.line()).collect();
    assert_eq!(journal.read(file.as_bytes()), None);
    journal
}

fn unreachable(node: &str) -> Sign {
    Sign::Unreachable(vec![node.to_owned()])
}

/// Returns the journal of n2, which loses n1 at 100 s, after it has read the bulletin with these signs of n1.
fn survivor(signs: &[(Millis, Sign)]) -> Journal {
    let node = "n1".to_owned();
    let mut journal = journal_of([
        unreachable("n1").noticed_at(96_000),
        Entry { at: 100_000, fact: Fact::Node { node: node.clone(), state: Presence::Lost, unnoticed: Some(6600) } },
        Entry { at: 102_000, fact: Fact::Fencing { node, failure: None, client: None, execution: None } },
    ]);
    let bulletin = journal_of(signs.iter().map(|(at, sign)| sign.clone().noticed_at(*at))).bulletin();
    journal.read_bulletin("n1", "n2", &bulletin, 200_000).into_iter().for_each(|entry| journal.add(entry));
    assert_eq!(journal.read_bulletin("n1", "n2", &bulletin, 300_000), []);
    journal
}

#[test]
fn the_victim_s_journal_tells_losses_apart() {
    for (signs, reason) in [
        (vec![], Reason::Unknown),
        (vec![(93_000, Sign::Halted)], Reason::Halted),
        (vec![(96_000, unreachable("n2")), (99_000, Sign::Halted)], Reason::Network),
        (vec![(94_000, Sign::PacemakerExited), (94_100, Sign::CorosyncExited)], Reason::CorosyncExited),
        (vec![(95_000, Sign::CorosyncHung)], Reason::CorosyncStalled),
        (vec![(150_000, Sign::HostPaused(57_000)), (150_100, Sign::CorosyncPaused(57_000))], Reason::Paused),
        // These are too early, too short, about another node, or caused by the fencing.
        (vec![(20_000, Sign::CorosyncExited)], Reason::Unknown),
        (vec![(92_000, Sign::HostPaused(1600))], Reason::Unknown),
        (vec![(92_000, unreachable("n3")), (93_000, Sign::Halted)], Reason::Halted),
        (vec![(101_500, Sign::Halted)], Reason::Unknown),
        (vec![(Millis::MAX, Sign::HostPaused(Millis::MIN))], Reason::Unknown),
    ] {
        assert_eq!(survivor(&signs).absences()[0].reason(), reason, "{signs:?}");
    }
}

#[test]
fn without_the_victim_s_journal_the_answer_admits_that_it_cannot_tell() {
    let told = survivor(&[]).absences()[0].tell(&|time| (time / 1000).to_string());
    assert!(told[0].starts_with("n1 was lost at 100 and fenced at 102. All links to n1 went down."), "{told:?}");
    assert!(told[0].contains("cannot be told apart"), "{told:?}");

    let early = journal_of([unreachable("n1").noticed_at(96_000), fenced(None, 102_000)]);
    assert!(early.absences()[0].tell(&|_| String::new())[0].contains("cannot be told apart"));
}

#[test]
fn bulletins_are_bounded_and_unknown_items_are_skipped() {
    let long = journal_of((0..100).map(|at| unreachable(&"n".repeat(500)).noticed_at(at))).bulletin();
    assert!((3000..=4000).contains(&long.len()), "{long}");

    let read = |text: &str| Journal::default().read_bulletin("n1", "n2", text, 5).len();
    assert_eq!(read(r#"[[1,"halted"],[2,"of_a_later_release"],7]"#), 1);
    assert_eq!(read(&format!("[{}0]", r#"[1,"halted"],"#.repeat(1000))), 0);
    assert_eq!(read("{"), 0);
}

#[test]
fn the_monitor_tells_a_hung_corosync_from_a_paused_host_and_limits_a_flapping_link() {
    let state = |is_up| {
        Some(Sample::State { name: "n1".to_owned(), links: [(("n2".to_owned(), 0), is_up)].into(), pause: None })
    };
    let mut monitor = CorosyncMonitor::default();
    assert_eq!(monitor.tick(state(true), 0), [Sign::Watching("n1".to_owned())]);
    assert_eq!(monitor.tick(None, 9000), [Sign::HostPaused(9000)]);
    assert_eq!((10..20).flat_map(|second| monitor.tick(None, second * 1000)).collect::<Vec<_>>(), [Sign::CorosyncHung]);

    let flaps = (20..3000).flat_map(|second| monitor.tick(state(second % 2 == 0), second * 1000));
    assert_eq!(flaps.filter(|sign| matches!(sign, Sign::Link { .. })).count(), 200);
}

#[test]
fn an_agent_s_error_is_read_from_the_log_without_credentials() {
    let cib = Setup { devices: device("power", &[("ip", "bmc.example"), ("passwd", "x7")]), ..Setup::shop() }.cib();
    for (message, expected) in [
        ("ERROR: Unable to connect to bmc.example with x7", "ERROR: Unable to connect to <ip> with <passwd>"),
        ("Failed: ipmitool -Pfrom-script chassis", "Failed: ipmitool ..."),
        ("Failed: wrong password=from-script", "Failed: wrong password=..."),
        ("Failed: pwd=from-script", "Failed: pwd=..."),
        ("Failed: https://admin:from-script@bmc", "Failed: https:..."),
    ] {
        let log = format!(
            "pacemaker-fenced [7] (log_action) warning: fence_x[42] stderr: [ {message} ]
             pacemaker-fenced [7] (log_action) warning: fence_x[42] stderr: [ ERROR: Please use '-h' for usage ]
             pacemaker-fenced [7] (log_action) warning: fence_x[43] stderr: [ ERROR: of a monitor ]
             pacemaker-fenced [7] (log_async_result) error: Operation 'reboot' [42] targeting n1 using power returned 1 | call 2"
        );
        let error = Some(expected.to_owned());
        assert_eq!(
            read_agent_runs(&log, &cib),
            [Sign::FenceAgent { target: "n1".to_owned(), device: "power".to_owned(), error }]
        );
    }
}

#[test]
fn an_agent_with_a_stored_secret_is_not_quoted() {
    let cib = Setup { devices: device("power", &[("login", "lrm://")]), ..Setup::shop() }.cib();
    let log = "pacemaker-fenced [7] (log_action) warning: fence_x[42] stderr: [ ERROR: hidden refused ]
        pacemaker-fenced [7] (log_async_result) error: Operation 'off' [42] targeting n1 using power returned 1 | call 2";
    let error = Some("returned 1".to_owned());
    assert_eq!(
        read_agent_runs(log, &cib),
        [Sign::FenceAgent { target: "n1".to_owned(), device: "power".to_owned(), error }]
    );
}

#[test]
fn events_have_no_credentials() {
    let cib = "<cib><status><node_state id='1' uname='n1' in_ccm='true' crmd='online'>\
        <transient_attributes><instance_attributes><nvpair name='bmc_password' value='hidden'/></instance_attributes>\
        </transient_attributes><lrm><lrm_resources><lrm_resource id='db'>ENTRY</lrm_resource></lrm_resources></lrm>\
        </node_state></status></cib>";
    let entry = |call: u8| {
        format!(
            "<lrm_rsc_op operation_key='db_start_0' call-id='{call}' rc-code='1' op-status='0' exit-reason='hidden was refused'/>"
        )
    };
    let [old, new] = [1, 2].map(|call| {
        let text =
            cib.replace("hidden", &format!("hidden{call}")).replace("ENTRY", &entry(call).replace("hidden", "hidden2"));
        Document::parse(&text, Limits::default()).expect("a CIB")
    });

    let events = Finder::knowing(&old).events_in(&new, &new);
    let text = format!("{events:?}");
    assert!(
        events.contains(&Event::Attribute { node: "n1".to_owned(), name: "bmc_password".to_owned(), value: None }),
        "{text}"
    );
    assert!(text.contains("<secret> was refused"), "{text}");
}

#[test]
fn a_planned_move_is_unplanned_from_its_first_failure_on() {
    let file = r#"{"at":1000,"fact":{"fall":{"place":{"resource":"db","node":"n1"},"from":"started","to":"down","left":"down","is_presumed":false,"cause":{"origin":"shutdown","chain":[{"resource":"db","reason":"n1 was in standby"}]}}}}
        {"at":3000,"fact":{"end":{"place":{"resource":"db","node":"n2"},"task":"start","took":5,"failure":"no license"}}}"#;
    let mut journal = Journal::default();
    assert_eq!(journal.read(file.as_bytes()), None);

    let downtime = |is_planned| downtime_of_kind(&journal.interruptions(), is_planned, &(0..60_000))["db"];
    assert_eq!([true, false].map(downtime), [2000, 57_000]);
    assert_eq!(journal.incidents(60_000)[0].cause, "n1 was in standby; then db: its start failed on n2: 'no license'");
}

#[test]
fn a_stop_without_quorum_names_the_missing_nodes() {
    let file = r#"{"at":1,"fact":{"node":{"node":"n2","state":"stopped"}}}
        {"at":2,"fact":{"node":{"node":"n3","state":"lost"}}}
        {"at":3,"fact":{"fall":{"place":{"resource":"db","node":"n1"},"from":"started","to":"down","left":"down","unnoticed":0,"is_presumed":false,"cause":{"origin":"quorum","chain":[]}}}}"#;
    let mut journal = Journal::default();
    assert_eq!(journal.read(file.as_bytes()), None);

    let told = journal.account("db", 9, None).expect("an account").tell(&|time| time.to_string());
    assert_eq!(told[1], "This partition was missing n2 (stopped) and n3 (lost).");
}

fn request(requester: &str, at: Millis) -> Entry {
    let is_manual = requester == "stonith_admin";
    Sign::FenceRequest { target: "n1".to_owned(), requester: requester.to_owned(), is_manual }.noticed_at(at)
}

fn state(state: Presence, at: Millis) -> Entry {
    Entry { at, fact: Fact::Node { node: "n1".to_owned(), state, unnoticed: Some(6600) } }
}

fn fenced(client: Option<&str>, at: Millis) -> Entry {
    Entry {
        at,
        fact: Fact::Fencing {
            node: "n1".to_owned(),
            failure: None,
            client: client.map(str::to_owned),
            execution: None,
        },
    }
}

#[test]
fn a_node_that_rejoins_during_its_fencing_is_fenced_for_its_first_loss() {
    for (second_loss, expected) in [(20_000, vec![1000]), (500_000, vec![1000, 500_000])] {
        let first = [state(Presence::Lost, 1000), request("the controller", 1100), state(Presence::Online, 9000)];
        let journal =
            journal_of(first.into_iter().chain([state(Presence::Lost, second_loss), fenced(None, second_loss)]));
        assert_eq!(journal.absences().iter().map(|own| own.at).collect::<Vec<_>>(), expected);
    }
}

#[test]
fn a_manual_request_is_only_the_cause_if_it_came_before_the_loss() {
    for (at, reason, client) in [(1000, Reason::Requested, Some("stonith_admin")), (7500, Reason::Unknown, None)] {
        let mut entries = [
            request("stonith_admin", at),
            state(Presence::Lost, 7000),
            fenced(None, 8000),
            fenced(Some("stonith_admin"), 8000),
        ];
        entries.sort_by_key(|entry| entry.at);
        let journal = journal_of(entries);

        let absence = &journal.absences()[0];
        assert_eq!(absence.reason(), reason);
        assert_eq!(absence.fencing().expect("a fencing").client.as_deref(), client);
    }
}

#[test]
fn a_fencing_that_the_history_dates_earlier_than_the_journal_counts_once() {
    let history = [HistoryEntry { delegate: None, ..fencing("n1", State::Done, 91, "") }];
    for (mut journal, lost_at) in [(survivor(&[]), Some(100_000)), (Journal::default(), None)] {
        journal.missed_fencings(&history).into_iter().for_each(|entry| journal.add(entry));
        let absence = journal.last_absence("n1", Millis::MAX, None).expect("an absence");
        assert_eq!(absence.attempts.len(), 1);
        assert_eq!(absence.lost_at, lost_at);
    }
}

/// Returns the journal of a peer. It loses n1 with `db` at 100 s, and sees both again at 110 s. `later` follows.
fn rejoined(pause: Option<Millis>, later: &[Entry]) -> Journal {
    let survival = Entry { at: 115_000, fact: Fact::Survival(db_on("n1")) };
    let first = [state(Presence::Lost, 100_000), vanished(100_000, Some(6600)), request("the controller", 100_100)];
    let pause = pause.map(|length| seen_by("n1", 110_000, Sign::HostPaused(length)));
    journal_of(first.into_iter().chain(pause).chain([state(Presence::Online, 110_000), survival]).chain(later.to_vec()))
}

fn db_on(node: &str) -> Place {
    Place { resource: "db".to_owned(), node: node.to_owned() }
}

fn seen_by(node: &str, at: Millis, sign: Sign) -> Entry {
    Entry { at, fact: Fact::Observation(Observation { node: Some(node.to_owned()), at, sign }) }
}

fn vanished(at: Millis, unnoticed: Option<Millis>) -> Entry {
    let cause = Cause { origin: Origin::Loss, node: Some("n1".to_owned()), chain: Vec::new(), trigger: None };
    let loss = RoleLoss {
        place: db_on("n1"),
        from: Level::Started,
        to: Level::Down,
        left: Level::Down,
        unnoticed,
        is_presumed: true,
        cause,
    };
    Entry { at, fact: Fact::RoleLoss(loss) }
}

fn recovered(at: Millis, is_found: bool) -> Entry {
    Entry { at, fact: Fact::RoleGain { place: db_on("n2"), to: Level::Started, is_found, reason: None } }
}

fn headline(journal: &Journal) -> Option<String> {
    Some(journal.account("db", Millis::MAX, None)?.tell(&|time| (time / 1000).to_string()).remove(0))
}

#[test]
fn a_freeze_is_downtime_although_the_resource_survives_it() {
    assert_eq!(headline(&rejoined(None, &[])), None);
    assert_eq!(
        headline(&rejoined(Some(30_000), &[])).as_deref(),
        Some("db was down for at most 35 s, as noticed at 100")
    );
}

#[test]
fn an_outage_lasts_from_the_first_loss_if_the_node_only_returns_to_be_fenced() {
    for (pause, most) in [(None, 97), (Some(30_000), 110)] {
        let journal =
            rejoined(pause, &[fenced(None, 189_000), vanished(189_000, Some(6600)), recovered(190_000, false)]);
        assert_eq!(headline(&journal), Some(format!("db was down for 90 s to {most} s, as noticed at 100")));
        assert_eq!(journal.interruptions().len(), 1);
        assert_eq!(journal.incidents(200_000).len(), 1);
    }
}

#[test]
fn an_outage_without_a_known_beginning_gets_no_upper_bound() {
    let journal = journal_of([vanished(100_000, None), recovered(101_000, true)]);
    assert_eq!(headline(&journal).as_deref(), Some("db was down for an unknown time, as noticed at 100"));
}

#[test]
fn a_node_that_was_lost_twice_for_one_freeze_names_the_freeze_itself() {
    let journal = journal_of([
        Sign::Watching("n1".to_owned()).noticed_at(0),
        seen_by("n2", 100_000, Sign::Lost("n1".to_owned())),
        Sign::HostPaused(20_000).noticed_at(110_000),
        request("the controller", 110_100),
        seen_by("n2", 200_000, Sign::Lost("n1".to_owned())),
        fenced(None, 200_000),
    ]);
    assert_eq!(journal.absences()[0].reason(), Reason::Paused);
}

#[test]
fn reasons_to_fence_that_arise_in_planning_are_known() {
    let reason = |cib: &_, node| scheduler_reason(Status::read(input(cib)), node);
    let cib = Setup::shop().and("<rsc_ticket id='t' rsc='db' ticket='site' loss-policy='fence'/>").running();
    let cib = transit(&after(&cib, &Events { granted: vec!["site".to_owned()], ..Events::default() }));
    assert_eq!(reason(&cib, "n1"), None);

    let revoked = after(&cib, &Events { revoked: vec!["site".to_owned()], ..Events::default() });
    assert_eq!(reason(&revoked, "n1").as_deref(), Some("deadman ticket was lost"));

    let unseen = edited(&cib, "</nodes>", "<node id='4' uname='n4'/></nodes>");
    assert_eq!(reason(&unseen, "n4").as_deref(), Some("node is unclean, as it was never seen (startup-fencing)"));
}

/// Returns the failure of a monitor on n3, and the fall that goes with it.
fn failed(resource: &str, at: Millis) -> [Entry; 2] {
    let place = Place { resource: resource.to_owned(), node: "n3".to_owned() };
    let end = Fact::End { place, task: core_status::Task::Monitor, took: 0, failure: Some("gone".to_owned()) };
    [Entry { at, fact: end }, followed(resource, resource, at)]
}

/// Returns the fall of a resource on n3 that the failure of `first` has caused.
fn followed(resource: &str, first: &str, at: Millis) -> Entry {
    let Fact::RoleLoss(loss) = vanished(at, Some(0)).fact else { unreachable!() };
    let chain = vec![Link { resource: first.to_owned(), reason: "it failed".to_owned() }];
    let cause = Cause { origin: Origin::Failure, node: Some("n3".to_owned()), chain, trigger: None };
    let place = Place { resource: resource.to_owned(), node: "n3".to_owned() };
    Entry { at, fact: Fact::RoleLoss(RoleLoss { place, cause, is_presumed: false, ..loss }) }
}

#[test]
fn an_incident_has_the_consequences_of_its_cause_however_late_and_nothing_else() {
    let loss = [state(Presence::Lost, 100_000), vanished(100_000, Some(6600))];
    let later = [fenced(None, 102_000), followed("list", "mail", 150_000), recovered(170_000, false)];
    let journal = journal_of(loss.into_iter().chain(failed("mail", 100_500)).chain(later));

    let incidents = journal.incidents(200_000);
    let found: Vec<_> = incidents
        .iter()
        .map(|own| (own.id, own.cause.as_str(), own.downtime(200_000).into_keys().collect(), own.entries.len()))
        .collect();
    assert_eq!(found, [(100, "n1 was lost", vec!["db"], 4), (101, "mail: it failed", vec!["list", "mail"], 3)]);
}

#[test]
fn the_fencing_after_a_failure_belongs_to_that_failure() {
    let condemned = Sign::Condemned { target: "n3".to_owned(), reason: "it failed".to_owned() }.noticed_at(100_000);
    let fencing = Fact::Fencing { node: "n3".to_owned(), failure: None, client: None, execution: None };
    let journal =
        journal_of(failed("mail", 100_000).into_iter().chain([condemned, Entry { at: 130_000, fact: fencing }]));
    let incidents = journal.incidents(200_000);
    assert_eq!(incidents.len(), 1);
    assert_eq!(incidents[0].time, 100_000..130_000);
}

const HOUR: Millis = 3_600_000;

fn times(journal: &Journal) -> Vec<Millis> {
    journal.entries().iter().map(|entry| entry.at).collect()
}

#[test]
fn entries_of_a_fast_clock_move_back_and_later_ones_keep_their_times() {
    let early = [state(Presence::Online, HOUR), vanished(9 * HOUR, Some(0)), recovered(9 * HOUR + 4000, false)];
    let journal = journal_of(early.into_iter().chain([vanished(7 * HOUR, Some(0)), recovered(7 * HOUR + 6000, false)]));
    assert_eq!(times(&journal), [HOUR, 7 * HOUR - 4000, 7 * HOUR, 7 * HOUR, 7 * HOUR + 6000]);
}

#[test]
fn a_boot_with_a_slow_clock_leaves_earlier_entries_alone_once_it_is_corrected() {
    let before = [vanished(9 * HOUR, Some(0)), recovered(9 * HOUR + 4000, false)];
    let boot = [state(Presence::Online, 5 * HOUR), Sign::ClockStepped(5 * HOUR).noticed_at(10 * HOUR + 9)];
    let journal = journal_of(before.into_iter().chain(boot));
    assert_eq!(times(&journal), [9 * HOUR, 9 * HOUR + 4000, 10 * HOUR, 10 * HOUR + 9]);
}

#[test]
fn a_rebooted_node_takes_its_fencing_from_the_history() {
    let Fact::RoleLoss(loss) = vanished(0, Some(100_000)).fact else { unreachable!() };
    let unseen = RoleLoss { cause: Cause { origin: Origin::Unseen, ..loss.cause.clone() }, ..loss };
    let boot = [Fact::Gap(Some(100_000)), Fact::RoleLoss(unseen)].map(|fact| Entry { at: 200_000, fact });
    let seen =
        [Sign::Watching("n1".to_owned()).noticed_at(0)].into_iter().chain(boot).chain([recovered(200_000, true)]);
    let missed = journal_of(seen.clone()).missed_fencings(&[fencing("n1", State::Done, 110, "n2")]);

    let journal = journal_of(seen.chain(missed));
    let incidents = journal.incidents(300_000);
    assert_eq!(
        incidents.iter().map(|own| (own.time.start, &*own.cause)).collect::<Vec<_>>(),
        [(110_000, "n1 was fenced")]
    );
    assert!(headline(&journal).expect("an account").contains("n1 was lost"));
}

#[test]
fn a_replaced_daemon_is_an_incident() {
    let journal = journal_of([Sign::DaemonReplaced("pacemaker-fenced".to_owned()).noticed_at(5000)]);
    assert_eq!(journal.incidents(9000)[0].cause, "pacemaker-fenced crashed or hung on this node, and was replaced");
}

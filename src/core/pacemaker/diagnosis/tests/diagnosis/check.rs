use crate::{Setup, after, device, input, location, meta, pairs, primitive, transit};
use core_agents::AgentDescription;
use core_diagnosis::{Accepted, Check, Corosync, DlmProtocol, Sbd, Severity, Surroundings, Votes};
use core_scheduler::Events;
use core_xml::Document;
use std::time::Duration;

fn check_with(setup: &Setup, surroundings: &Surroundings) -> Check {
    check_cib(&setup.cib(), surroundings)
}

pub(crate) fn check_cib(cib: &Document, surroundings: &Surroundings) -> Check {
    let mut check = Check::new(input(cib), surroundings);
    assert_eq!(check.survives_any_loss().is_none(), check.progress().1 > 0);
    while check.step() {}
    check
}

fn check(setup: &Setup) -> Check {
    check_with(setup, &Surroundings::default())
}

/// Returns the texts of the findings of one kind. Each must say what to do.
pub(crate) fn found(check: &Check, kind: &str) -> Vec<String> {
    let findings = check.findings().into_iter().filter(|finding| finding.kind == kind);
    findings.inspect(|finding| assert!(!finding.advice.is_empty(), "{finding:?}")).map(|finding| finding.text).collect()
}

/// Returns corosync with one vote for each of some nodes.
fn corosync(nodes: u32, needed: u32) -> Corosync {
    let members = (1..=nodes).map(|id| (id.to_string(), 1)).collect();
    let votes = Votes { members, total: nodes, expected: nodes, needed, ..Votes::default() };
    Corosync { votes, links: 2, detection: Duration::from_millis(6600), ..Corosync::default() }
}

fn with(corosync: Corosync) -> Surroundings {
    Surroundings { corosync: Some(corosync), ..Surroundings::default() }
}

#[test]
fn a_sound_cluster_only_depends_on_its_fence_device() {
    let check = check(&Setup::shop());
    assert_eq!((check.survives_any_loss(), check.severity()), (Some(true), Severity::Ok));
    let kinds: Vec<&str> = check.findings().iter().map(|finding| finding.kind).collect();
    assert_eq!(kinds, ["device-failure", "unverified", "assumption"]);
    assert_eq!(
        found(&check, "device-failure")[0],
        "If n1 is lost while power does not work, db and web stay down: nothing else can fence n1. The same problem arises if n2 or n3 fails"
    );
    let loss = &check.outlooks()[0];
    assert_eq!((&loss.fenced[..], loss.changed["web"][0].node.as_str()), (&["n1".to_owned()][..], "n2"));
}

#[test]
fn a_second_level_or_a_watchdog_replaces_a_broken_device() {
    let levels = "<fencing-topology><fencing-level id='a' target-pattern='.*' index='1' devices='power'/>\
                  <fencing-level id='b' target='n1' index='1' devices='power,disk'/><fencing-level id='c' target-pattern='.*' index='2' devices='disk'/></fencing-topology>";
    let devices = Setup::shop().devices + &device("disk", &[("pcmk_host_list", "n1 n2 n3")]);
    let texts = found(&check(&Setup { devices, more: levels.to_owned(), ..Setup::shop() }), "device-failure");
    assert!(texts.len() == 1 && texts[0].starts_with("If n1 ") && !texts[0].contains("same problem"), "{texts:?}");
    let options = vec![("have-watchdog", "true"), ("stonith-watchdog-timeout", "10s")];
    assert!(found(&check(&Setup { options, ..Setup::shop() }), "device-failure").is_empty());
}

#[test]
fn the_constraint_that_keeps_a_service_down_is_named() {
    let rule = "<rsc_location id='only-n1' rsc='db'><rule id='r' score='-INFINITY'><expression id='e' attribute='#uname' operation='ne' value='n1'/></rule></rsc_location>";
    let check = check(&Setup::shop().and(rule));
    assert_eq!(check.survives_any_loss(), Some(false));
    let reason = "db and web stay down: db cannot start, because location only-n1 keeps it away from n2 and n3";
    assert_eq!(found(&check, "node-loss"), [format!("If n1 is lost, {reason}. The same problem arises if db fails")]);
    assert_eq!(found(&check, "resource-failure"), [""; 0]);
}

#[test]
fn missing_capacity_is_named() {
    let big = |id: &str| primitive(id, &pairs("utilization", id, &[("memory", "3")]));
    let setup = Setup {
        options: vec![("placement-strategy", "utilization")],
        node_content: pairs("utilization", "NODE", &[("memory", "4")]),
        resources: big("a") + &big("b") + &big("c"),
        constraints: String::new(),
        ..Setup::shop()
    };
    let texts = found(&check(&setup), "node-loss");
    assert!(texts.len() == 3 && texts.iter().all(|text| text.ends_with("are short of capacity")), "{texts:?}");
}

#[test]
fn the_votes_decide_about_the_quorum() {
    let setup = Setup { nodes: 2, ..Setup::shop() };
    assert_eq!(check_with(&setup, &with(corosync(2, 1))).survives_any_loss(), Some(true));
    let texts = found(&check_with(&setup, &with(corosync(2, 2))), "node-loss");
    let reason = "the other nodes have no quorum, and n1 is never fenced. The same problem arises if n2 fails";
    assert_eq!(texts, [format!("If n1 is lost, db and web stay down: {reason}")]);
    let mut tied = corosync(2, 2);
    tied.votes.tie_breaker = Some("1".to_owned());
    let texts = found(&check_with(&setup, &with(tied)), "node-loss");
    assert!(texts.len() == 1 && texts[0].starts_with("If n1 is lost"), "{texts:?}");
}

#[test]
fn a_device_that_only_its_target_may_use_fences_nothing() {
    let devices = device("power", &[("pcmk_host_list", "n2 n3")]) + &device("own", &[("pcmk_host_map", "n1:7")]);
    let setup =
        Setup { devices, ..Setup::shop() }.and(&(location("a", "own", "n2", "-1") + &location("b", "own", "n3", "-1")));
    let check = check(&setup);
    assert_eq!(found(&check, "unfenceable"), [""; 0]);
    assert_eq!(
        found(&check, "node-loss"),
        [
            "If n1 is lost, db and web stay down: no remaining node has a device that can fence n1 (own is banned from n2 by location a and from n3 by location b)"
        ]
    );
}

#[test]
fn a_device_that_a_rule_bans_is_explained_with_the_rule_s_constraint() {
    let devices = device("power", &[("pcmk_host_list", "n2 n3")]) + &device("own", &[("pcmk_host_map", "n1:7")]);
    let ban = "<rsc_location id='all' rsc='own'><rule id='rule' score='-INFINITY'>\
               <expression id='any' attribute='#uname' operation='ne' value='n1'/></rule></rsc_location>";
    let check = check(&Setup { devices, ..Setup::shop() }.and(ban));

    let losses = found(&check, "node-loss").concat();
    assert!(losses.contains("own is banned from n2 and n3 by location all)"), "{losses}");
}

#[test]
fn a_stale_replica_is_named_beside_a_banned_one() {
    let cib = Setup::replicated()
        .and("<rsc_location id='no' rsc='dbs' role='Promoted' node='n3' score='-INFINITY'/>")
        .running();
    let score = r#"id="n2-instance_attributes-master-db" name="master-db" value="#;
    let stale = crate::edited(&cib, &format!("{score}\"5"), &format!("{score}\"-INFINITY"));

    let texts = found(&check_cib(&stale, &Surroundings::default()), "node-loss");
    assert!(
        texts[0].ends_with("(on n3: location no; on n2: its agent has set the promotion score -INFINITY)"),
        "{texts:?}"
    );
}

#[test]
fn a_clone_that_cannot_be_promoted_elsewhere_is_down() {
    assert_eq!(check(&Setup::replicated()).survives_any_loss(), Some(true));
    let ban = |node: &str| {
        format!("<rsc_location id='not-{node}' rsc='dbs' role='Promoted' node='{node}' score='-INFINITY'/>")
    };
    let texts = found(&check(&Setup::replicated().and(&(ban("n2") + &ban("n3")))), "node-loss");
    assert!(
        texts.len() == 1
            && texts[0].contains("no instance of db can be promoted")
            && texts[0].contains("on n2: location not-n2"),
        "{texts:?}"
    );
}

#[test]
fn what_runs_only_on_a_remote_node_is_lost_with_it() {
    let far = "<primitive id='far' class='ocf' provider='pacemaker' type='remote'><operations><op id='far-m' name='monitor' interval='30s'/></operations></primitive>";
    let setup = |score| Setup {
        devices: device("power", &[("pcmk_host_list", "n1 n2 n3 far")]),
        resources: far.to_owned() + &primitive("app", &meta("app", &[])),
        constraints: location("there", "app", "far", "10")
            + &["n1", "n2", "n3"].map(|node| location(node, "app", node, score).replace("id='", "id='l")).concat(),
        ..Setup::shop()
    };
    assert_eq!(check(&setup("0")).survives_any_loss(), Some(true));
    let endless = check(&Setup { options: vec![("start-failure-is-fatal", "false")], ..setup("0") });
    assert!(found(&endless, "node-loss")[0].contains("app stays down: the cluster tries to connect to far forever"));
    let check = check(&setup("-INFINITY"));
    let texts = found(&check, "node-loss");
    assert!(texts.len() == 1 && texts[0].starts_with("If far is lost, app stays down"), "{texts:?}");
    assert!(check.outlooks().iter().any(|outlook| outlook.fenced == ["far"]));
}

#[test]
fn two_nodes_need_different_delays() {
    let count = |parameters: &[(&str, &str)]| {
        let devices = device("power", &[&[("pcmk_host_list", "n1 n2")], parameters].concat());
        found(&check(&Setup { nodes: 2, devices, ..Setup::shop() }), "fence-race").len()
    };
    assert_eq!([count(&[]), count(&[("pcmk_delay_base", "5s")])], [1, 1]);
    assert_eq!([count(&[("pcmk_delay_base", "n1:5s")]), count(&[("pcmk_delay_max", "10s")])], [0, 0]);
    let devices = device("a", &[("pcmk_host_list", "n1"), ("delay", "15")]) + &device("b", &[("pcmk_host_list", "n2")]);
    assert!(found(&check(&Setup { nodes: 2, devices, ..Setup::shop() }), "fence-race").is_empty());
    assert!(found(&check(&Setup::shop()), "fence-race").is_empty());
}

#[test]
fn timeouts_must_fit_together() {
    let advice = |options, sbd, device_sync: Option<u64>| {
        let device_sync = device_sync.map(Duration::from_millis);
        let surroundings = Surroundings { sbd: Some(sbd), ..with(Corosync { device_sync, ..corosync(3, 2) }) };
        let findings = check_with(&Setup { options, ..Setup::shop() }, &surroundings).findings();
        let timeouts = findings.into_iter().filter(|finding| finding.kind == "timeouts");
        timeouts.map(|finding| format!("{}: {}", finding.subject, finding.advice)).collect::<Vec<_>>()
    };
    let disk = |timeouts| Sbd { watchdog_timeout: None, devices: vec![("/dev/a".to_owned(), Some(timeouts))] };
    assert!(advice(Vec::new(), disk([5, 10]), None).is_empty());
    assert_eq!(
        advice(Vec::new(), disk([40, 60]), None),
        ["stonith-timeout: Raise it to 79 s or more", "msgwait of /dev/a: Raise it to 80 s or more"]
    );
    let diskless = Sbd { watchdog_timeout: Some("8".to_owned()), devices: Vec::new() };
    assert_eq!(
        advice(vec![("stonith-watchdog-timeout", "10s")], diskless, Some(30_000)),
        ["SBD_WATCHDOG_TIMEOUT: Raise it to 31 s or more", "stonith-watchdog-timeout: Raise it to 16 s or more"]
    );
}

#[test]
fn well_known_mistakes_are_found() {
    let resources = Setup::shop().resources + "<primitive id='blind' class='ocf' provider='test' type='Other'/>";
    let setup = Setup { resources, options: vec![("stonith-enabled", "false")], ..Setup::shop() }.and(&location(
        "cli-prefer-web",
        "web",
        "n1",
        "INFINITY",
    ));
    let metadata = AgentDescription::parse(
        "<resource-agent><actions><action name='stop' timeout='2m'/><action name='start' timeout='20'/></actions></resource-agent>",
    );
    let agents = [(("test".to_owned(), "Other".to_owned()), metadata.ok())].into();
    let check = check_with(&setup, &Surroundings { agents, ..with(Corosync { links: 1, ..corosync(3, 2) }) });
    let kinds: Vec<&str> = check.findings().iter().map(|finding| finding.kind).collect();
    assert_eq!(kinds, ["no-fencing", "leftover", "no-monitor", "short-timeout", "unverified", "single-link"]);
    assert_eq!(
        found(&check, "short-timeout"),
        ["Timeouts of blind are shorter than its agent recommends: stop (20 s instead of 120 s)"]
    );
}

#[test]
fn the_long_token_of_a_cloud_is_only_a_remark() {
    let check =
        check_with(&Setup::shop(), &with(Corosync { detection: Duration::from_millis(49_500), ..corosync(3, 2) }));
    assert!(found(&check, "timeouts")[0].starts_with("Corosync stops for 50 s"));
    assert_eq!(check.severity(), Severity::Ok);
}

/// Returns the advice of the findings about losses.
fn advice_on_losses(check: &Check) -> Vec<String> {
    check.findings().into_iter().filter(|finding| finding.kind == "node-loss").map(|finding| finding.advice).collect()
}

#[test]
fn a_device_that_has_failed_or_is_disabled_fences_nothing() {
    let failed = |nodes: &[&str]| {
        let exhausted = nodes.iter().map(|node| ("power".to_owned(), (*node).to_owned())).collect();
        let cib = transit(&after(&Setup::shop().running(), &Events { exhausted, ..Events::default() }));
        check_cib(&cib, &Surroundings::default())
    };
    assert_eq!(failed(&["n2"]).survives_any_loss(), Some(true));
    let worst = failed(&["n2", "n3"]);
    assert!(found(&worst, "node-loss")[0].ends_with("can fence n1 (power has failed on n2 and n3)"));
    assert_eq!(
        advice_on_losses(&worst),
        ["Repair power on n2 and n3, then run: crm_resource --cleanup --resource power"]
    );
    let devices =
        Setup::shop().devices.replace("<operations>", &(meta("power", &[("target-role", "Stopped")]) + "<operations>"));
    assert!(found(&check(&Setup { devices, ..Setup::shop() }), "node-loss")[0].contains("n1 (power is disabled)"));
}

#[test]
fn maintenance_and_a_silent_quorum_device_are_named() {
    let running = crate::edited(
        &Setup { options: vec![("maintenance-mode", "no")], ..Setup::shop() }.running(),
        "\"no\"",
        "\"yes\"",
    );
    let texts = found(&check_cib(&running, &Surroundings::default()), "node-loss");
    assert!(texts[0].starts_with("If n1 is lost, db and web stay down: n1 is not fenced during maintenance."));
    let mut silent = corosync(2, 2);
    silent.votes.is_device_silent = true;
    let advice = advice_on_losses(&check_with(&Setup { nodes: 2, ..Setup::shop() }, &with(silent)));
    assert!(advice.len() == 1 && advice[0].starts_with("Repair the quorum device"), "{advice:?}");
}

#[test]
fn the_constraint_of_a_fence_handler_is_named_and_never_weakened() {
    let mut setup = Setup::replicated()
        .and("<rsc_colocation id='with-db' rsc='share' with-rsc='dbs' with-rsc-role='Promoted' score='INFINITY'/>")
        .and(
            "<rsc_location id='drbd-fence-by-handler-r0' rsc='dbs'><rule id='r' role='Promoted' score='-INFINITY'>\
              <expression id='e' attribute='#uname' operation='ne' value='n1'/></rule></rsc_location>",
        );
    setup.resources += &format!("<group id='share'>{}{}</group>", primitive("fs", ""), primitive("nfs", ""));
    let check = check(&setup);
    let reason = "no instance of db can be promoted (on n2 and n3: location drbd-fence-by-handler-r0)";
    assert_eq!(found(&check, "node-loss"), [format!("If n1 is lost, db, fs and nfs stay down: {reason}")]);
    assert!(advice_on_losses(&check)[0].starts_with("Repair the replication to n2 and n3."));
}

#[test]
fn a_remote_node_that_is_tried_again_is_fenced_once() {
    let interval = pairs("instance_attributes", "far", &[("reconnect_interval", "60s")]);
    let far = primitive("far", &interval).replace("provider='test' type='Agent'", "provider='pacemaker' type='remote'");
    let setup = Setup {
        devices: device("power", &[("pcmk_host_list", "n1 n2 n3 far")]),
        resources: far + &primitive("app", ""),
        constraints: location("there", "app", "far", "10"),
        ..Setup::shop()
    };
    let check = check(&setup);
    assert_eq!(check.survives_any_loss(), Some(true));
    assert!(check.outlooks().iter().any(|outlook| outlook.fault.node() == "far" && outlook.fenced == ["far"]));
}

#[test]
fn nothing_recovers_from_the_loss_of_a_remote_node_without_a_monitor() {
    let setup = Setup {
        devices: device("power", &[("pcmk_host_list", "n1 n2 n3 far")]),
        resources: "<primitive id='far' class='ocf' provider='pacemaker' type='remote'/>".to_owned()
            + &primitive("app", ""),
        constraints: location("there", "app", "far", "10"),
        ..Setup::shop()
    };
    assert_eq!(found(&check(&setup), "node-loss"), ["If far is lost, app stays down: its connection has no monitor"]);
}

#[test]
fn a_remote_nodes_services_outlive_the_last_member() {
    let far = primitive("far", "").replace("provider='test' type='Agent'", "provider='pacemaker' type='remote'");
    let setup = Setup {
        nodes: 1,
        devices: device("power", &[("pcmk_host_list", "n1 far")]),
        resources: far + &primitive("app", ""),
        constraints: location("there", "app", "far", "10"),
        ..Setup::shop()
    };
    let texts = found(&check(&setup), "node-loss").join("\n");
    assert!(texts.contains("If n1 is lost, no member is left to monitor or stop app on far"), "{texts}");
    assert!(!texts.contains("If n1 is lost, app stays down"), "{texts}");
}

#[test]
fn only_a_resource_with_a_threshold_moves_when_it_fails() {
    let check = check(&Setup::shop());
    let moves = |name: &str| {
        let outlook = check.outlooks().iter().find(|outlook| outlook.fault.subject() == name);
        outlook.expect("a simulated failure").changed.contains_key(name)
    };
    assert!(moves("db") && !moves("web"));
}

#[test]
fn wrong_options_agents_and_parameters_are_found() {
    let options = vec![("no-quorum-policy", "ignore"), ("stonith-timeout", "soon")];
    let resources = Setup::shop().resources + &primitive("typo", "").replace("Agent", "Agnet");
    let metadata =
        AgentDescription::parse("<resource-agent><parameters><parameter name='keys'/></parameters></resource-agent>");
    let agents =
        [("Agent", metadata.ok()), ("Agnet", None)].map(|(name, found)| (("test".to_owned(), name.to_owned()), found));
    let surroundings = Surroundings { agents: agents.into(), ..Surroundings::default() };
    let findings = check_with(&Setup { options, resources, ..Setup::shop() }, &surroundings).findings();
    let problems = findings.iter().filter(|finding| finding.severity > Severity::Ok);
    assert_eq!(
        problems.map(|finding| finding.id.clone()).collect::<Vec<_>>(),
        ["no-quorum-policy", "invalid-option:stonith-timeout", "unknown-parameter:web", "unknown-agent:typo"]
    );
}

#[test]
fn a_file_system_on_drbd_needs_its_colocation_and_its_order() {
    const WITH: &str = "<rsc_colocation id='w' rsc='fs' with-rsc='dbs' with-rsc-role='Promoted' score='INFINITY'/>";
    const AFTER: &str = "<rsc_order id='a' first='dbs' first-action='promote' then='fs' then-action='start'/>";
    const INDIRECT: &str = "<rsc_order id='s'><resource_set id='1' action='promote'><resource_ref id='dbs'/></resource_set>\
        <resource_set id='2' action='start'><resource_ref id='x'/></resource_set></rsc_order><rsc_order id='o' first='x' then='fs'/>";
    let texts = |constraints: &[&str]| {
        let mut setup = Setup::replicated().and(&constraints.concat());
        let fs = primitive("fs", &pairs("instance_attributes", "fs", &[("device", "/dev/drbd0")]));
        setup.resources =
            setup.resources.replace("Agent", "drbd") + &fs.replace("Agent", "Filesystem") + &primitive("x", "");
        found(&check(&setup), "untied-file-system")
    };
    assert!(texts(&[WITH, AFTER]).is_empty() && texts(&[WITH, INDIRECT]).is_empty());
    assert_eq!(texts(&[WITH]), ["fs is on DRBD, but has no order after its promoted instance"]);
    let without_role = WITH.replace("with-rsc-role='Promoted'", "");
    assert_eq!(texts(&[&without_role, AFTER]), ["fs is on DRBD, but has no colocation with its promoted instance"]);
}

#[test]
fn an_accepted_finding_is_a_remark_with_its_reason() {
    let setup = Setup::shop().and(&location("cli-prefer-web", "web", "n1", "10"));
    assert_eq!(check(&setup).severity(), Severity::Warning);
    for end in ["\n", "\r\n", "\r"] {
        let file = format!("\u{feff}# ours{end}{end} leftover:cli-prefer-web\u{a0} until Monday {end}");
        let accepted = Accepted::parse(file.as_bytes()).expect("a valid file");
        let check = check_with(&setup, &Surroundings { accepted, ..Surroundings::default() });
        assert_eq!(check.severity(), Severity::Ok);
        assert!(check.findings().iter().any(|finding| finding.text.ends_with("moving web (accepted: until Monday)")));
    }
    assert_eq!(
        Accepted::parse(b"\r\nsingle-link"),
        Err("line 2: write after single-link why you accept it".to_owned())
    );
    assert!(Accepted::parse(b"\xff\xfes\0").is_err_and(|error| error.contains("UTF-16")));
}

#[test]
fn a_backup_is_judged_as_if_its_clones_were_promoted() {
    let backup = Setup { nodes: 2, node_content: String::new(), ..Setup::replicated() };
    assert_eq!(check(&backup).survives_any_loss(), Some(true));
    let pinned = backup.and("<rsc_location id='never' rsc='dbs' role='Promoted' node='n2' score='-INFINITY'/>");
    assert!(found(&check(&pinned), "node-loss")[0].ends_with("(on n2: location never)"));
}

#[test]
fn names_in_suggested_commands_are_quoted() {
    let check = check(&Setup::shop().and(&location("cli-prefer-a $(b)", "a $(b)", "n1", "1")));
    assert!(check.findings()[0].advice.ends_with("run: crm_resource --clear --resource 'a $(b)'"));
}

#[test]
fn shared_simulations_of_a_large_cluster_agree_with_separate_ones() {
    let mut small =
        Setup::shop().and(&(location("a", "db", "n2", "-INFINITY") + &location("b", "db", "n3", "-INFINITY")));
    small.resources += &format!("<clone id='bases'>{}</clone>", primitive("base", ""));
    small.resources += &primitive("harsh", "").replace("interval='10s'", "interval='10s' on-fail='fence'");
    small.constraints += &location("c", "harsh", "n3", "9");
    small.constraints += &location("d", "harsh", "n2", "5");
    let mut large = small.clone();
    for id in (0..60).map(|index| format!("r{index}")) {
        large.resources += &primitive(&id, "");
        large.constraints += &location(&format!("{id}-home"), &id, "n2", "9");
        large.constraints += &format!("<rsc_order id='{id}-order' first='bases' then='{id}'/>");
    }

    let mut shared = Check::new(input(&large.cib()), &Surroundings::default());
    assert_eq!(std::iter::from_fn(|| shared.step().then_some(())).count(), 9);
    let separate = check(&small);
    let outlook = |check: &Check, id: &str| {
        check.outlooks().iter().find(|own| own.fault.subject() == id).cloned().expect("a fault")
    };
    for id in ["db", "web", "harsh"] {
        assert_eq!(outlook(&shared, id), outlook(&separate, id));
    }
    for id in (0..60).map(|index| format!("r{index}")) {
        let own = outlook(&shared, &id);
        assert_eq!((own.restarted, own.fenced, own.down), (vec![id], Vec::new(), Vec::new()));
    }
}

#[test]
fn a_second_link_is_not_advised_while_dlm_may_use_tcp() {
    let locking =
        Setup { resources: Setup::shop().resources + &crate::with_agent("locks", "controld", &[]), ..Setup::shop() };
    let judge = |setup: &Setup, links, dlm| {
        let check =
            Check::new(input(&setup.cib()), &Surroundings { dlm, ..with(Corosync { links, ..corosync(3, 2) }) });
        let finding = check.findings().into_iter().find(|finding| finding.kind.ends_with("-link"));
        finding.map(|finding| (finding.severity, finding.advice.contains("ring1_addr")))
    };

    assert_eq!(judge(&Setup::shop(), 1, None), Some((Severity::Ok, true)));
    assert_eq!(judge(&Setup::shop(), 1, Some(DlmProtocol::Tcp)), Some((Severity::Ok, false)));
    assert_eq!(judge(&locking, 1, None), Some((Severity::Ok, false)));
    assert_eq!(judge(&locking, 2, Some(DlmProtocol::Tcp)), Some((Severity::Warning, false)));
    assert_eq!(judge(&locking, 2, Some(DlmProtocol::Sctp)), None);
}

#[test]
fn a_device_without_a_host_list_serves_where_it_may_run() {
    let pair = |devices: String| Setup { nodes: 2, devices, ..Setup::shop() };
    let findings = check(&pair(device("only", &[("pcmk_delay_max", "5")]))).findings();
    assert!(findings.iter().any(|finding| finding.text.starts_with("Only its agent knows")));

    let own = pair(device("f1", &[("port", "n1"), ("pcmk_delay_max", "30")]) + &device("f2", &[("port", "n2")]));
    assert_eq!(check(&own).severity(), Severity::Critical, "f1 would be used for n2");
    let banned = own.and(&(location("a", "f1", "n1", "-INFINITY") + &location("b", "f2", "n2", "-INFINITY")));
    assert_eq!(check(&banned).severity(), Severity::Ok);
}

#[test]
fn only_the_delays_of_the_devices_that_are_used_first_count() {
    let races = |first: &[(&str, &str)], second: &[(&str, &str)], levels: [&str; 2]| {
        let own = |id, more: &[(&str, &str)]| device(id, &[&[("pcmk_host_list", "n1 n2")], more].concat());
        let level = |(index, ids)| {
            format!("<fencing-level id='l{index}' target-pattern='.*' index='{index}' devices='{ids}'/>")
        };
        let levels: String = (1..).zip(levels).filter(|(_, ids)| !ids.is_empty()).map(level).collect();
        let more = format!("<fencing-topology>{levels}</fencing-topology>");
        let setup = Setup { nodes: 2, devices: own("a", first) + &own("b", second), more, ..Setup::shop() };
        !found(&check(&setup), "fence-race").is_empty()
    };

    for delay in [[("pcmk_delay_base", "n1:9")], [("pcmk_delay_max", "9")]] {
        assert!(!races(&delay, &[], ["", ""]));
        assert!(races(&[], &delay, ["", ""]));
        assert!(!races(&[], &delay, ["b", "a"]));
        assert!(races(&[], &delay, ["a", "b"]));
        assert!(!races(&[], &delay, ["a,b", ""]));
    }
    assert!(races(&[("pcmk_delay_base", "n1:9;n2:7"), ("pcmk_delay_max", "5")], &[], ["", ""]));
}

#[test]
fn a_time_that_cannot_be_read_is_a_finding_and_no_zero() {
    let devices = device("power", &[("pcmk_host_list", "n1 n2 n3"), ("pcmk_delay_base", "n1:soon")]);
    let setup = Setup { devices, options: vec![("stonith-watchdog-timeout", "30s")], ..Setup::shop() };
    let sbd = Some(Sbd { watchdog_timeout: Some("15 # note".to_owned()), devices: Vec::new() });

    let check = check_with(
        &setup,
        &Surroundings { sbd, ..with(Corosync { device_sync: Some(Duration::from_secs(9)), ..corosync(3, 2) }) },
    );

    assert_eq!(found(&check, "invalid-option").len(), 2);
    assert_eq!(found(&check, "timeouts"), [""; 0]);
}

#[test]
fn resources_on_one_promoted_clone_share_their_simulations() {
    for threshold in ["INFINITY", "3"] {
        let mut setup = Setup::replicated();
        for id in (0..60).map(|index| format!("r{index}")) {
            setup.resources += &primitive(&id, &meta(&id, &[("migration-threshold", threshold)]));
            setup.constraints += &format!(
                "<rsc_colocation id='{id}-with' rsc='{id}' with-rsc='dbs' with-rsc-role='Promoted' score='INFINITY'/>\
                 <rsc_order id='{id}-after' first='dbs' first-action='promote' then='{id}' then-action='start'/>"
            );
        }

        let mut check = Check::new(input(&setup.cib()), &Surroundings::default());
        assert_eq!(std::iter::from_fn(|| check.step().then_some(())).count(), 8);

        let outlook = check.outlooks().iter().find(|own| own.fault.subject() == "r7").expect("a fault");
        assert!(outlook.is_survived(), "{outlook:?}");
        let moved: &[&str] = if threshold == "3" { &["db", "r7"] } else { &[] };
        assert_eq!(outlook.changed.keys().collect::<Vec<_>>(), moved);
    }
}

#[test]
fn a_bare_configuration_has_the_outlooks_of_its_running_cluster() {
    let bare = crate::edited(&Setup::shop().cib(), "crm_feature_set=\"3.16.1\"", "");
    let [file, running] = [bare, Setup::shop().running()].map(|cib| check_cib(&cib, &Surroundings::default()));
    assert_eq!(file.outlooks(), running.outlooks());
}

#[test]
fn a_finding_names_all_services_with_the_same_remedy() {
    let resources = ["db", "vip", "web"].map(|id| primitive(id, "")).concat();
    let tag = "<tags><tag id='all'><obj_ref id='db'/><obj_ref id='vip'/><obj_ref id='web'/></tag></tags>".to_owned();
    let constraints = location("cli-ban-2", "all", "n2", "-INFINITY");
    let texts = found(&check(&Setup { nodes: 2, resources, constraints, more: tag, ..Setup::shop() }), "node-loss");
    assert!(texts[0].starts_with("If n1 is lost, db, vip and web stay down"), "{texts:?}");
}

#[test]
fn the_last_node_is_told_to_start_the_others() {
    let down = Events { down: vec!["n2".to_owned(), "n3".to_owned()], ..Events::default() };
    let check = check_cib(&transit(&after(&Setup::shop().running(), &down)), &Surroundings::default());
    assert_eq!(advice_on_losses(&check), ["Start n2 and n3"]);
}

#[test]
fn a_file_with_unfencing_restarts_nothing_on_the_survivors() {
    let provides = meta("power", &[("provides", "unfencing")]) + "<operations>";
    let check = check(&Setup { devices: Setup::shop().devices.replace("<operations>", &provides), ..Setup::shop() });
    let loss = check.outlooks().iter().find(|own| own.fault.node() == "n3").expect("a loss");
    assert_eq!(loss.restarted, [""; 0]);
}

#[test]
fn a_long_chain_shares_its_simulations_and_still_shows_a_fatal_failure() {
    let mut setup = Setup { resources: String::new(), constraints: String::new(), ..Setup::shop() };
    for index in 0..60 {
        let policy = if index == 59 { "interval='10s' on-fail='stop'" } else { "interval='10s'" };
        setup.resources += &primitive(&format!("r{index}"), "").replace("interval='10s'", policy);
    }
    let members: String = (0..60).map(|index| format!("<resource_ref id='r{index}'/>")).collect();
    setup.constraints = format!("<rsc_order id='chain'><resource_set id='all'>{members}</resource_set></rsc_order>");

    let mut check = Check::new(input(&setup.cib()), &Surroundings::default());
    assert!(std::iter::from_fn(|| check.step().then_some(())).count() < 20);
    let fatal = check.outlooks().iter().filter(|own| own.fault.kind() == "resource-failure" && !own.is_survived());
    assert_eq!(fatal.map(|own| own.fault.subject()).collect::<Vec<_>>(), ["r59"]);
}

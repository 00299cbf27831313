//! The judgements of `preflight`. `make status ONLY=preflight` runs it on upstream's clusters.

use super::{Setup, device, edited};
use core_agents::AgentDescription;
use core_cib_model::values::DateTime;
use core_diagnosis::{
    Severity, Surroundings,
    preflight::{
        programs::{Linkage, Program, is_part_of_stack},
        replay::Replay,
        safeguards, start,
    },
};
use core_scheduler::{Settings, schedule};
use core_status::{Input, Status};
use core_types::Release;
use core_xml::Document;

fn input(cib: Document) -> Input {
    Input::new(cib, DateTime::from_timestamp(0), Release::OLDEST)
}

#[test]
fn a_difference_is_told_once_and_without_values() {
    let cib = edited(&Setup::shop().running(), "secret", "hunter2");
    let replay = |other: Document| {
        let upstream = schedule(Status::read(input(other)), Settings::default()).write_graph(7);
        let mut replay = Replay::default();
        replay.compare("a", &input(cib.clone()), &upstream);
        replay.compare("b", &input(cib.clone()), &upstream);
        replay
            .findings()
            .map(|finding| format!("{}: {}", core_diagnosis::word(finding.severity), finding.text))
            .collect::<String>()
    };

    assert_eq!(replay(cib.clone()), "");
    assert_eq!(replay(edited(&cib, "hunter2", "other")), "warning: In a and b, the same actions differ in key");
    assert_eq!(
        replay(Setup::shop().running()),
        "critical: In a and b, only Systole would monitor web on n1 every 10 s, start web on n1 and stop web on n1"
    );
}

#[test]
fn a_program_does_not_pass_if_its_library_was_not_found() {
    let user = Linkage { needed: vec!["libcib.so.27".to_owned()], ..Linkage::default() };
    assert_eq!(Program::check(String::new(), &user, &[].into(), Release::OLDEST).finding().kind, "unexamined");
}

#[test]
fn a_missing_symbol_counts_where_its_library_is_replaced() {
    let severity = |soname: &str, symbol: &str, release: &str| {
        let library = Linkage { exports: [symbol.to_owned()].into(), ..Linkage::default() };
        let imports = [symbol, "malloc"].map(str::to_owned).into();
        let user = Linkage { needed: vec![soname.to_owned()], imports, ..Linkage::default() };
        let installed = [(soname.to_owned(), library)].into();
        Program::check(String::new(), &user, &installed, release.parse().unwrap()).finding().severity
    };

    assert_eq!(severity("libcpg.so.4", "cpg_join", "3.0.0"), Severity::Ok);
    assert_eq!(severity("libcpg.so.4", "cpg_of_vendor", "3.0.0"), Severity::Critical);
    assert_eq!(severity("libcrmcommon.so.34", "pcmk__strcmp", "2.1.5"), Severity::Warning);
    assert_eq!(severity("libcib.so.27", "cib__new", "2.1.5"), Severity::Critical);
    assert_eq!(severity("libcib.so.27", "cib__new", "2.1.6"), Severity::Warning);
    assert_eq!(
        ["/usr/sbin/crm_mon.debian", "/usr/sbin/crm_own", "/opt/crm_mon"].map(is_part_of_stack),
        [true, false, false]
    );
}

#[test]
fn only_corosync_3_1_from_7_on_can_be_replaced() {
    let is_refused = |version| {
        let banner = format!("Corosync Cluster Engine, version '{version}'");
        start::judge_corosync_release(&banner, &core_diagnosis::Variables::parse([""])).1.is_some()
    };
    assert_eq!(["3.1.6", "3.1.7", "3.1.10", "3.2.0", "3.3.0"].map(is_refused), [true, false, false, false, true]);
}

#[test]
fn overridden_parameters_and_unknown_classes_are_found() {
    let setup = Setup { devices: device("power", &[("passwd", "one"), ("password", "two")]), ..Setup::shop() };
    let metadata =
        "<resource-agent><parameters><parameter name='password' obsoletes='passwd'/></parameters></resource-agent>";
    let agents = [((String::new(), "fence_sbd".to_owned()), AgentDescription::parse(metadata).ok())].into();

    let status = Status::read(input(edited(&setup.cib(), "ocf", "upstart")));
    let findings = start::judge_configuration(&status, &Surroundings { agents, ..Surroundings::default() });

    assert_eq!(
        findings.iter().map(|finding| finding.id.clone()).collect::<Vec<_>>(),
        ["fence-parameter:power", "agent-class:db"]
    );
}

#[test]
fn safeguards_that_are_off_or_cannot_apply_are_left_out() {
    let has = |options, name| {
        let status = Status::read(input(Setup { options, ..Setup::shop() }.cib()));
        safeguards::find_relevant(&status).iter().any(|finding| finding.subject == name)
    };

    assert!(has(vec![], "HungDelegatesComeLast"));
    assert!(!has(vec![("stonith-enabled", "false")], "HungDelegatesComeLast"));
    assert!(!has(vec![("disabled-safeguards", "all")], "HungDelegatesComeLast"));
    assert!(!has(vec![], "UnguardedNodesStopCleanly"));
    assert!(has(vec![("stonith-watchdog-timeout", "-1")], "UnguardedNodesStopCleanly"));
}

#[test]
fn an_error_of_corosyncs_parser_does_not_show_the_key() {
    for error in
        ["Can't store key \"totem.key: s3cret.a\" into icmap", "Missing closing brace of section totem.key : s3cret"]
    {
        let shown = format!("{:?}", start::judge_corosync("f", Err(format!("parser error: f:3: {error}"))));
        assert!(shown.contains("f:3") && shown.contains("totem.key") && !shown.contains("s3cret"), "{shown}");
    }
}

#[test]
fn a_panic_action_that_upstream_ignores_is_found() {
    let is_found = |file: &str, drop_in: &str, release: &str| {
        let mut settings = core_diagnosis::Variables::parse([file]);
        settings.add_drop_ins([format!("[Service]\nEnvironment=A=b \"{drop_in}\"")]);
        start::judge_panic_action(&settings, release.parse().unwrap()).is_some()
    };

    assert!(is_found("PCMK_panic_action=off", "", "2.1.5"));
    assert!(is_found("", "PCMK_panic_action=Sync-Off", "2.1.5"));
    assert!(!is_found("PCMK_panic_action=crash", "PCMK_panic_action=off", "2.1.5"));
    assert!(!is_found("PCMK_panic_action=off", "", "3.0.0"));
}

#[test]
fn the_host_list_of_a_banned_watchdog_is_found() {
    let ids = |score| {
        let devices = device("watchdog", &[("pcmk_host_list", "n1 n2")]);
        let setup = Setup { devices, options: vec![("stonith-watchdog-timeout", "10s")], ..Setup::shop() };
        let status = Status::read(input(setup.and(&crate::location("l", "watchdog", "n3", score)).cib()));
        let findings = start::judge_configuration(&status, &Surroundings::default());
        findings.iter().map(|finding| finding.id.clone()).collect::<Vec<_>>()
    };

    assert_eq!(ids("-INFINITY"), ["fence-parameter:watchdog"]);
    assert_eq!(ids("5"), [""; 0]);
}

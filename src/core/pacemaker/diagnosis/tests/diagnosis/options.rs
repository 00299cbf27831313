//! Sets each cluster option in each spelling, and asks the daemons and the tools. The controller's own tests do the same.

use crate::{device, parse};
use core_admin::monitor::{Choice, Monitor, Sections};
use core_cib_model::{
    options::{self, ClusterOptions, Daemon},
    values::DateTime,
};
use core_diagnosis::{Check, Sbd, Surroundings};
use core_fencer::Coverage;
use core_scheduler::{Settings, schedule};
use core_status::{Input, Markup, Options, Status, TimeFormat};
use core_types::Release;
use std::collections::{BTreeMap, BTreeSet};
use test_doubles::spellings::find_options_read_by;

/// Returns two nodes with these options. Their fence device waits so long that each fencing option is too short for it.
fn input_with(section: &str, release: Release) -> Input {
    let device = device("disk", &[("pcmk_host_list", "n1 n2"), ("pcmk_delay_max", "100h"), ("pcmk_off_timeout", "0")]);
    let cib = parse(&format!(
        "<cib have-quorum='1'><configuration>{section}<nodes><node id='1' uname='n1'/><node id='2' uname='n2'/></nodes>\
         <resources>{device}</resources><constraints/></configuration><status/></cib>"
    ));
    Input::new(cib, DateTime::EPOCH, release)
}

fn names_of(daemon: Daemon) -> BTreeSet<&'static str> {
    Release::KNOWN.into_iter().flat_map(|release| options::of(daemon, release)).map(|option| option.name).collect()
}

#[test]
fn the_scheduler_reads_each_spelling_of_its_options() {
    let noticed = find_options_read_by(|section, release| {
        let plan = schedule(Status::read(input_with(section, release)), Settings::default());
        let status = plan.status();
        let scores: Vec<_> = status.resources.ids().map(|rsc| &status[rsc].allowed).collect();

        let limits = [options::ERROR_SERIES_MAX, options::WARNING_SERIES_MAX, options::INPUT_SERIES_MAX];
        let limits = limits.map(|key| status.options.all.get(key));
        let has_watchdog = status.options.all.get(options::HAVE_WATCHDOG);

        let without_texts = Options { all: ClusterOptions::new(BTreeMap::new(), release), ..status.options.clone() };
        format!("{scores:?} {limits:?} {has_watchdog} {without_texts:?}")
    });

    // It only passes these on to the controller.
    let unread: Vec<_> = names_of(Daemon::Scheduler).difference(&noticed).copied().collect();
    assert_eq!(unread, ["batch-limit", "cluster-delay", "migration-limit", "stonith-timeout"]);
}

#[test]
fn the_cib_manager_reads_each_spelling_of_its_options() {
    let noticed = find_options_read_by(|section, release| {
        format!("{:?}", core_cib::Options::of(&input_with(section, release).cib, &DateTime::EPOCH))
    });

    assert_eq!(noticed, names_of(Daemon::CibManager));
}

#[test]
fn the_fencer_reads_each_spelling_of_its_options() {
    let noticed = find_options_read_by(|section, release| {
        let coverage = Coverage::read(&input_with(section, release), Some("5"));
        format!("{} {:?}", coverage.has_watchdog("n1"), coverage.means("n1", &["n2"]))
    });

    assert_eq!(noticed, ["stonith-watchdog-timeout", "symmetric-cluster"].into());
}

#[test]
fn crm_mon_shows_the_same_for_each_spelling() {
    let choice = Choice { sections: Sections::OPTIONS, ..Choice::default() };
    let format = TimeFormat { readable: |_| String::new(), local: DateTime::from_timestamp };

    let noticed = find_options_read_by(|section, release| {
        let mut markup = Markup::new();
        Monitor::write_simulated(Status::read(input_with(section, release)), &choice, format, &mut markup);
        markup.into_text()
    });

    let shown = [
        "maintenance-mode",
        "no-quorum-policy",
        "priority-fencing-delay",
        "stonith-enabled",
        "stonith-timeout",
        "stop-all-resources",
        "symmetric-cluster",
    ];
    assert_eq!(noticed, shown.into());
}

/// Returns what `cluster-status check` says, apart from its complaints about invalid values.
fn check_with(section: &str, release: Release) -> String {
    let disk = ("/dev/a".to_owned(), Some([100_000, 200_000]));
    let sbd = Sbd { watchdog_timeout: Some("5".to_owned()), devices: vec![disk] };
    let check = Check::new(input_with(section, release), &Surroundings { sbd: Some(sbd), ..Surroundings::default() });

    let findings = check.findings().into_iter().filter(|finding| finding.kind != "invalid-option");
    findings.map(|finding| finding.text + "\n").collect()
}

#[test]
fn cluster_status_finds_the_same_for_each_spelling() {
    let noticed = find_options_read_by(check_with);

    for name in ["priority-fencing-delay", "stonith-enabled", "stonith-timeout", "stonith-watchdog-timeout"] {
        assert!(noticed.contains(name), "{name} is not in {noticed:?}");
    }
}

#[test]
fn cluster_status_reads_the_fencing_timeout_as_the_controller_does() {
    let pair = "<nvpair id='t' name='stonith-timeout' value='PT2M'/>";
    let section = format!("<crm_config><cluster_property_set id='s'>{pair}</cluster_property_set></crm_config>");

    let findings = check_with(&section, Release::OLDEST);
    assert!(findings.contains("stonith-timeout is 120 s"), "{findings}");
}

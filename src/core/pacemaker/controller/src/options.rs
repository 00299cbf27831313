//! The cluster's options for controllers (`controld_control.c`, 2.1.5).

use core_cib_model::{
    options::{self, ClusterOptions, Daemon, FenceReaction, NoQuorumPolicy, OptionKey, Setting},
    values::{DateTime, WatchdogTimeout},
};
use core_messages::departure::Safeguards;
use core_types::{Level, Release};
use core_xml::Document;
use std::{num::NonZeroU32, time::Duration};

/// The section of the CIB with the options.
pub(crate) const SECTION: &str = "crm_config";

/// The options that this controller uses.
#[derive(Clone, Debug)]
pub(crate) struct Options {
    pub(crate) leader_timeout: Duration,
    pub(crate) election_timeout: Duration,
    /// `cluster-recheck-interval`, unless it is off.
    pub(crate) recheck_interval: Option<Duration>,
    pub(crate) escalation: Duration,
    pub(crate) integration_timeout: Duration,
    pub(crate) finalization_timeout: Duration,
    pub(crate) delay: Duration,
    /// Time that the DC gives a result beyond its action's timeout (`cluster-delay`).
    pub(crate) network_delay: Duration,
    /// `node-pending-timeout`, unless it is off.
    pub(crate) pending_timeout: Option<Duration>,
    /// Load of all processors together that counts as high, as a fraction.
    pub(crate) load_threshold: f64,
    /// `node-action-limit`, unless the number of cores decides.
    pub(crate) jobs_max: Option<NonZeroU32>,
    pub(crate) fencing_attempts_max: u32,
    /// Whether the node is reset when it hears that it was fenced.
    pub(crate) resets_when_fenced: bool,
    /// Whether the node is reset when it loses quorum.
    pub(crate) resets_without_quorum: bool,
    /// Whether a partition without quorum acts as if it had it.
    pub(crate) ignores_quorum: bool,
    /// Whether resources wait for a node that was shut down.
    pub(crate) locks_at_shutdown: bool,
    /// Whether the scheduler looks for resources whose state is unknown (`enable-startup-probes`).
    pub(crate) has_probes: bool,
    /// Whether fencing is enabled (`stonith-enabled`).
    pub(crate) has_fencing: bool,
    /// The text of `stonith-watchdog-timeout`, unless it is off. Remote nodes get it as the user has written it.
    pub(crate) watchdog_timeout: Option<String>,
    pub(crate) has_cluster_name: bool,
    pub(crate) safeguards: Safeguards,
    /// Log lines about invalid values and former names.
    pub(crate) problems: Vec<(Level, String)>,
    /// The options as they are in the CIB.
    pub(crate) section: Document,
}

impl Default for Options {
    fn default() -> Options {
        Options::new(Document::new(SECTION), &DateTime::EPOCH, Release::OLDEST)
    }
}

/// Returns log lines about former names and invalid values. The scheduler reports those of its own options.
fn find_problems(all: &ClusterOptions) -> Vec<(Level, String)> {
    let mut problems = Vec::new();
    for Setting { option, name: used, text } in all.settings(Daemon::Controller) {
        let name = option.name;
        if option.former_name == Some(used) {
            problems.push((Level::Warning, format!("Cluster option '{used}' is deprecated: call it '{name}'")));
        }
        if !option.accepts(text) {
            let text = format!("Using default value for cluster option '{name}' because '{text}' is invalid");
            problems.push((Level::Error, text));
        }
    }
    problems
}

/// Returns the value of a timeout. With 0, a wait would either never end or end at once, so that means the default.
fn timeout(all: &ClusterOptions, key: OptionKey<Duration>) -> Duration {
    match all.get(key) {
        time if time.is_zero() => all.default_of(key),
        time => time,
    }
}

/// Returns the names of the timeouts of elections and joins that are set to 0, each with the time that a controller uses instead.
#[must_use]
pub fn replaced_timeouts(all: &ClusterOptions) -> Vec<(&'static str, Duration)> {
    let keys = [
        options::DC_DEADTIME,
        options::ELECTION_TIMEOUT,
        options::JOIN_INTEGRATION_TIMEOUT,
        options::JOIN_FINALIZATION_TIMEOUT,
    ];
    keys.into_iter().filter(|key| all.get(*key).is_zero()).map(|key| (key.name(), timeout(all, key))).collect()
}

impl Options {
    /// Reads the options in `section` that are in effect at a time. Missing and invalid values have their defaults.
    pub(crate) fn new(section: Document, now: &DateTime, release: Release) -> Options {
        let all = ClusterOptions::in_section(&section, section.root(), now, release);
        let quorum_policy = all.get(options::NO_QUORUM_POLICY);
        let uses_watchdog = all.get(options::WATCHDOG_TIMEOUT) != WatchdogTimeout::Off;

        Options {
            pending_timeout: all.get(options::NODE_PENDING_TIMEOUT),
            leader_timeout: timeout(&all, options::DC_DEADTIME),
            election_timeout: timeout(&all, options::ELECTION_TIMEOUT),
            recheck_interval: all.get(options::RECHECK_INTERVAL),
            escalation: timeout(&all, options::SHUTDOWN_ESCALATION),
            integration_timeout: timeout(&all, options::JOIN_INTEGRATION_TIMEOUT),
            finalization_timeout: timeout(&all, options::JOIN_FINALIZATION_TIMEOUT),
            delay: all.get(options::TRANSITION_DELAY),
            network_delay: all.get(options::CLUSTER_DELAY),
            load_threshold: all.get(options::LOAD_THRESHOLD),
            jobs_max: all.get(options::NODE_ACTION_LIMIT),
            fencing_attempts_max: all.get(options::FENCING_MAX_ATTEMPTS),
            resets_when_fenced: all.get(options::FENCING_REACTION) == FenceReaction::Panic,
            ignores_quorum: quorum_policy == NoQuorumPolicy::Ignore,
            resets_without_quorum: quorum_policy == NoQuorumPolicy::Suicide,
            locks_at_shutdown: all.get(options::SHUTDOWN_LOCK),
            has_probes: all.get(options::ENABLE_STARTUP_PROBES),
            has_fencing: all.get(options::FENCING_ENABLED),
            watchdog_timeout: uses_watchdog.then(|| all.spelling(options::WATCHDOG_TIMEOUT).to_owned()),
            has_cluster_name: all.configured(options::CLUSTER_NAME).is_some(),
            safeguards: Safeguards::of(&all),
            problems: find_problems(&all),
            section,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use test_doubles::spellings::find_options_read_by;

    fn options_in(sets: &str) -> Options {
        let section = Document::parse(&format!("<{SECTION}>{sets}</{SECTION}>"), core_xml::Limits::default());
        Options::new(section.unwrap(), &DateTime::EPOCH, Release::OLDEST)
    }

    #[test]
    fn invalid_options_have_their_defaults() {
        let options = options_in(
            "<cluster_property_set id='s'><nvpair id='a' name='dc-deadtime' value='x'/>
             <nvpair id='b' name='load-threshold' value='50%'/>
             <nvpair id='c' name='stonith-max-attempts' value='INFINITY'/></cluster_property_set>",
        );
        assert_eq!(options.leader_timeout, Duration::from_secs(20));
        assert!((options.load_threshold - 0.5).abs() < f64::EPSILON);
        assert_eq!(options.fencing_attempts_max, 1_000_000);
        assert_eq!(options.finalization_timeout, Duration::from_secs(1800));
    }

    fn options_with(pairs: &[(&str, &str)]) -> Options {
        let pair = |(name, value): &(&str, &str)| format!("<nvpair id='{name}' name='{name}' value='{value}'/>");
        let pairs: String = pairs.iter().map(pair).collect();
        options_in(&format!("<cluster_property_set id='s'>{pairs}</cluster_property_set>"))
    }

    #[test]
    fn each_validator_reports_a_wrong_value() {
        for (name, right, wrong) in [
            ("dc-deadtime", "PT5S", "soon"),
            ("load-threshold", "0%", "50"),
            ("node-action-limit", "INFINITY", "many"),
            ("fence-reaction", "PANIC", "reboot"),
            ("stonith-max-attempts", "1", "0"),
            ("no-quorum-policy", "Suicide", "fence"),
            ("shutdown-lock", "yes", "maybe"),
        ] {
            assert_eq!(options_with(&[(name, right)]).problems, [], "{name}");
            assert_eq!(options_with(&[(name, wrong)]).problems.len(), 1, "{name}");
        }
        assert!((options_with(&[("load-threshold", "50")]).load_threshold - 0.8).abs() < f64::EPSILON);
        assert!(options_with(&[("fence-reaction", "PANIC")]).resets_when_fenced);
    }

    #[test]
    fn timeouts_of_0_have_their_defaults_and_delays_of_0_are_off() {
        let all = options::of(Daemon::Controller, Release::OLDEST).map(options::Description::of);
        let times: Vec<(&str, &str)> =
            all.filter(|option| option.kind == "time").map(|option| (option.name, "0")).collect();
        let options = options_with(&times);
        let Options { leader_timeout, election_timeout, escalation, integration_timeout, finalization_timeout, .. } =
            options;
        let timeouts = [leader_timeout, election_timeout, escalation, integration_timeout, finalization_timeout];
        assert_eq!(timeouts.map(|timeout| timeout.as_secs()), [20, 120, 1200, 180, 1800]);
        assert_eq!(options.recheck_interval, None);
        assert_eq!(options.delay, Duration::ZERO);
        assert_eq!(options.watchdog_timeout, None);
    }

    #[test]
    fn former_names_count_unless_the_current_ones_are_set() {
        let old =
            ["crmd-integration-timeout", "crmd-finalization-timeout", "crmd-transition-delay"].map(|old| (old, "7s"));
        let options = options_with(&[&old[..], &[("transition-delay", "1s")]].concat());
        let times = [options.integration_timeout, options.finalization_timeout, options.delay];
        assert_eq!(times.map(|time| time.as_secs()), [7, 7, 1]);
    }

    #[test]
    fn options_in_several_sets_have_the_same_precedence_as_in_the_scheduler() {
        let sets = "
            <cluster_property_set id='low' score='1'>
              <nvpair id='a' name='no-quorum-policy' value='suicide'/><nvpair id='b' name='node-action-limit' value='1'/>
            </cluster_property_set>
            <cluster_property_set id='high' score='2'><nvpair id='c' name='node-action-limit' value='2'/></cluster_property_set>
            <cluster_property_set id='cib-bootstrap-options'>
              <nvpair id='d' name='no-quorum-policy' value='stop'/>
            </cluster_property_set>";
        let options = options_in(sets);
        assert!(!options.resets_without_quorum);
        assert_eq!(options.jobs_max, NonZeroU32::new(2));
    }

    #[test]
    fn options_and_values_count_since_the_release_that_has_them() {
        let pairs = [("node-pending-timeout", "9s"), ("no-quorum-policy", "fence"), ("fencing-reaction", "panic")];
        let read = |release: &str| {
            let options = Options::new(options_with(&pairs).section, &DateTime::EPOCH, release.parse().unwrap());
            [options.pending_timeout.is_some(), options.resets_without_quorum, options.resets_when_fenced]
        };
        let expected = [[false; 3], [true, false, false], [true, true, false], [true; 3]];
        assert_eq!(["2.1.6", "2.1.7", "3.0.1", "3.0.2"].map(read), expected);
    }

    #[test]
    fn the_controller_reads_each_spelling_of_its_options() {
        let noticed = find_options_read_by(|section, release| {
            let section = Document::parse(section, core_xml::Limits::default()).unwrap();
            let options = Options::new(section, &DateTime::EPOCH, release);

            // This is what its own check and the executors of remote nodes make of the text.
            let watchdog = options.watchdog_timeout.as_deref().map(WatchdogTimeout::parse);
            let section = Document::new(SECTION);
            format!("{watchdog:?} {:?}", Options { watchdog_timeout: None, problems: Vec::new(), section, ..options })
        });

        // The DC writes these itself.
        let unread =
            [options::DC_VERSION, options::CLUSTER_INFRASTRUCTURE, options::CLUSTER_NAME].map(|key| key.name());
        for option in options::of(Daemon::Controller, Release::OLDEST) {
            assert_eq!(noticed.contains(option.name), !unread.contains(&option.name), "{}", option.name);
        }
    }
}

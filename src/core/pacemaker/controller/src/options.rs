//! The cluster's options for controllers (`controld_control.c`, 2.1.5).

use crate::interface::parse_count;
use core_cib_model::{
    options::{self, Daemon},
    rules::{FIRST_OPTION_SET, effective_values, sets_in},
    values::{DateTime, is_true, parse_interval_in, parse_millis, parse_score},
};
use core_messages::departure::Safeguards;
use core_status::Input;
use core_types::{Level, Release};
use core_xml::Document;
use std::{collections::BTreeMap, time::Duration};

/// The section of the CIB with the options.
pub(crate) const SECTION: &str = "crm_config";

/// The options that this controller uses.
#[derive(Clone, Debug)]
pub(crate) struct Options {
    pub(crate) leader_timeout: Duration,
    pub(crate) election_timeout: Duration,
    pub(crate) recheck_interval: Duration,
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
    pub(crate) jobs_max: u32,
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
    /// `stonith-watchdog-timeout`, unless it is off.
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

/// Returns the valid options in `values` under their current names. Adds log lines about the others to `problems`.
fn valid_values<'a>(
    values: &'a BTreeMap<String, String>,
    release: Release,
    problems: &mut Vec<(Level, String)>,
) -> BTreeMap<&'static str, &'a str> {
    let mut valid = BTreeMap::new();
    for option in options::of(Daemon::Controller, release) {
        let name = option.name;
        let used = option.former_name.filter(|_| !values.contains_key(name)).unwrap_or(name);
        let Some(text) = values.get(used) else { continue };
        if used != name {
            problems.push((Level::Warning, format!("Cluster option '{used}' is deprecated: call it '{name}'")));
        }
        if option.accepts(text) {
            valid.insert(name, text.as_str());
        } else {
            let text = format!("Using default value for cluster option '{name}' because '{text}' is invalid");
            problems.push((Level::Error, text));
        }
    }
    valid
}

/// Returns the timeouts of elections and joins that a controller would use, with the names of their options.
#[must_use]
pub fn timeouts(input: &Input) -> Vec<(&'static str, Duration)> {
    let Some(section) = input.section("crm_config") else { return Vec::new() };
    let options = Options::new(input.cib.extract(section), &input.now, input.release);
    vec![
        ("dc-deadtime", options.leader_timeout),
        ("election-timeout", options.election_timeout),
        ("join-integration-timeout", options.integration_timeout),
        ("join-finalization-timeout", options.finalization_timeout),
    ]
}

impl Options {
    /// Reads the options in `section` that are in effect at a time. Missing and invalid values have their defaults.
    pub(crate) fn new(section: Document, now: &DateTime, release: Release) -> Options {
        let sets = sets_in(&section, section.root(), "cluster_property_set", FIRST_OPTION_SET);
        let mut values = effective_values(&section, &sets, &now.for_release(release));
        options::resolve_new_names(&mut values, release);
        let mut problems = Vec::new();
        let valid = valid_values(&values, release, &mut problems);
        let default = |name: &str| options::find(name, release).map_or("", |option| option.default);
        let value = |name: &str| valid.get(name).copied().unwrap_or_else(|| default(name));
        // The scheduler reports invalid values of its own options.
        let of_scheduler = |name: &str| {
            let configured = values.get(name).map(String::as_str);
            options::find(name, release).map(|option| option.value_or_default(configured))
        };
        let time = |text: &str| Duration::from_millis(parse_interval_in(text, release).unwrap_or(0).into());
        // with 0, a wait would either never end or end at once
        let timeout =
            |name: &str| Some(time(value(name))).filter(|time| !time.is_zero()).unwrap_or(time(default(name)));
        let watchdog_timeout = Some(value("stonith-watchdog-timeout")).filter(|text| parse_millis(text) != Some(0));

        Options {
            pending_timeout: of_scheduler("node-pending-timeout").map(time).filter(|time| !time.is_zero()),
            leader_timeout: timeout("dc-deadtime"),
            election_timeout: timeout("election-timeout"),
            recheck_interval: time(value("cluster-recheck-interval")),
            escalation: timeout("shutdown-escalation"),
            integration_timeout: timeout("join-integration-timeout"),
            finalization_timeout: timeout("join-finalization-timeout"),
            delay: time(value("transition-delay")),
            network_delay: of_scheduler("cluster-delay").map_or_default(time),
            load_threshold: f64::from(parse_count(value("load-threshold"))) / 100.0,
            jobs_max: parse_count(value("node-action-limit")),
            fencing_attempts_max: parse_score(value("stonith-max-attempts")).unsigned_abs(),
            resets_when_fenced: value("fence-reaction").eq_ignore_ascii_case("panic"),
            ignores_quorum: value("no-quorum-policy").eq_ignore_ascii_case("ignore"),
            resets_without_quorum: ["suicide", "fence"]
                .iter()
                .any(|policy| value("no-quorum-policy").eq_ignore_ascii_case(policy)),
            locks_at_shutdown: is_true(value("shutdown-lock")),
            has_probes: of_scheduler("enable-startup-probes").is_some_and(is_true),
            has_fencing: of_scheduler("stonith-enabled").is_some_and(is_true),
            watchdog_timeout: watchdog_timeout.map(str::to_owned),
            has_cluster_name: valid.contains_key("cluster-name"),
            safeguards: Safeguards::parse(values.get(Safeguards::PROPERTY).map_or("", String::as_str)),
            problems,
            section,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
        assert!(options.recheck_interval.is_zero() && options.delay.is_zero() && options.watchdog_timeout.is_none());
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
        assert_eq!(options.jobs_max, 2);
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
}

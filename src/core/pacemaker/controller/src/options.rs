//! The cluster's options for controllers (`controld_control.c`, 2.1.5).

use crate::{
    Controller, State,
    cib::{AS_DC, Call, append, modify, query},
};
use core_messages::cib::{CallOptions, concerns};
use core_rules::{FIRST_OPTION_SET, effective_values, sets_in};
use core_types::{Level, PACEMAKER_VERSION, leading_integer};
use core_values::{DateTime, Description, is_true, parse_interval, parse_score};
use core_xml::Document;
use std::time::Duration;

/// The section of the CIB with the options.
const SECTION: &str = "crm_config";

/// Name, type, default, and what the option does.
const OPTIONS: [(&str, &str, &str, &str); 17] = [
    ("dc-version", "string", "none", "Version of Pacemaker on the cluster's Designated Controller (DC)"),
    ("cluster-infrastructure", "string", "corosync", "The messaging layer that the cluster runs on"),
    ("cluster-name", "string", "", "A name for the cluster, which rules can use as #cluster-name"),
    ("dc-deadtime", "time", "20s", "How long a starting node waits for a DC before it votes"),
    ("cluster-recheck-interval", "time", "15min", "Maximum time without a check of the cluster's state; 0 for none"),
    ("load-threshold", "percentage", "80%", "Load of a node's processors from which on it gets fewer operations"),
    (
        "node-action-limit",
        "integer",
        "0",
        "Maximum number of operations at the same time on a node; 0 for twice its cores",
    ),
    ("fence-reaction", "string", "stop", "What a node does when it hears that it was fenced: stop or panic"),
    ("election-timeout", "time", "2min", "Time after which an election ends without the missing votes"),
    ("shutdown-escalation", "time", "20min", "Time after which a node stops without the DC's permission"),
    ("join-integration-timeout", "time", "3min", "How long the DC waits for answers to its offers to join"),
    ("join-finalization-timeout", "time", "30min", "How long the DC waits for nodes to complete their join"),
    ("transition-delay", "time", "0s", "Delay before the cluster reacts to an event, during which others may follow"),
    (
        "stonith-watchdog-timeout",
        "time",
        "0",
        "Time after which a lost node with sbd has reset itself; 0 if this does not count",
    ),
    ("stonith-max-attempts", "integer", "10", "How often fencing of a node may fail in a row before the cluster waits"),
    ("no-quorum-policy", "select", "stop", "What the cluster does with its resources when it does not have quorum"),
    ("shutdown-lock", "boolean", "false", "Whether resources wait for a node that was shut down cleanly"),
];
/// What `no-quorum-policy` can be.
const POLICIES: [&str; 5] = ["stop", "freeze", "ignore", "demote", "suicide"];

/// Returns the metadata of the options, in the format of resource agents.
#[must_use]
pub fn metadata() -> String {
    let options = OPTIONS.map(|(name, kind, default, text)| Description {
        name,
        kind,
        default,
        short: text,
        long: text,
        words: if kind == "select" { &POLICIES } else { &[] },
    });
    let purpose = "Cluster options used by Pacemaker&apos;s controller";
    core_values::metadata("pacemaker-controld", "Pacemaker controller options", purpose, options)
}

/// The options that this controller uses.
#[derive(Clone, Debug)]
pub(crate) struct Options {
    pub(crate) leader_timeout: Duration,
    pub(crate) recheck_interval: Duration,
    pub(crate) escalation: Duration,
    pub(crate) integration_timeout: Duration,
    pub(crate) finalization_timeout: Duration,
    pub(crate) delay: Duration,
    /// Load of all processors together that counts as high, as a fraction.
    pub(crate) load_threshold: f64,
    pub(crate) jobs_max: u32,
    pub(crate) fencing_attempts_max: u32,
    /// Whether the node is reset when it hears that it was fenced.
    pub(crate) resets_when_fenced: bool,
    /// Whether the node is reset when it loses quorum.
    pub(crate) resets_without_quorum: bool,
    /// Whether resources wait for a node that was shut down.
    pub(crate) locks_at_shutdown: bool,
    /// `stonith-watchdog-timeout`, which remote nodes check.
    pub(crate) watchdog_timeout: Option<String>,
    has_cluster_name: bool,
    /// The options as they are in the CIB.
    section: Document,
}

impl Default for Options {
    fn default() -> Options {
        Options::new(Document::new(SECTION), &DateTime::EPOCH)
    }
}

impl Options {
    /// Reads the options in `section` that are in effect at a time. Missing and invalid values have their defaults.
    fn new(section: Document, now: &DateTime) -> Options {
        let sets = sets_in(&section, section.root(), "cluster_property_set", FIRST_OPTION_SET);
        let values = effective_values(&section, &sets, now);
        let default = |name: &str| OPTIONS.iter().find(|row| row.0 == name).map_or("", |row| row.2);
        let value = |name: &str| values.get(name).map_or_else(|| default(name), String::as_str);
        // an invalid value counts as the default
        let number = |name: &str| {
            let of = |text: &str| leading_integer(text).and_then(|(number, _)| u32::try_from(number).ok());
            of(value(name)).or_else(|| of(default(name))).unwrap_or(0)
        };
        let time = |name: &str| {
            let millis = parse_interval(value(name)).or_else(|| parse_interval(default(name)));
            Duration::from_millis(millis.unwrap_or(0).into())
        };
        let attempts = parse_score(value("stonith-max-attempts"));
        Options {
            leader_timeout: time("dc-deadtime"),
            recheck_interval: time("cluster-recheck-interval"),
            escalation: time("shutdown-escalation"),
            integration_timeout: time("join-integration-timeout"),
            finalization_timeout: time("join-finalization-timeout"),
            delay: time("transition-delay"),
            load_threshold: f64::from(number("load-threshold")) / 100.0,
            jobs_max: number("node-action-limit"),
            fencing_attempts_max: u32::try_from(attempts).ok().filter(|attempts| *attempts > 0).unwrap_or(10),
            resets_when_fenced: value("fence-reaction") == "panic",
            resets_without_quorum: value("no-quorum-policy").eq_ignore_ascii_case("suicide"),
            locks_at_shutdown: is_true(value("shutdown-lock")),
            watchdog_timeout: values.get("stonith-watchdog-timeout").cloned(),
            has_cluster_name: values.contains_key("cluster-name"),
            section,
        }
    }
}

impl Controller {
    /// Queries the CIB for the cluster's options. [`Controller::handle_options`] gets the answer.
    pub(crate) fn read_options(&mut self) {
        self.call_cib(Call::Options, query(Some(SECTION), CallOptions::empty()));
    }

    /// Stores the cluster's options from the answer to a query; after an error, the former ones stay. The first answer
    /// ends the startup.
    pub(crate) fn handle_options(&mut self, result: Result<Option<Document>, i32>) {
        match result {
            Ok(section) => {
                let section = section.unwrap_or_else(|| Document::new(SECTION));
                let options = Options::new(section, &DateTime::from_timestamp(self.now.epoch));
                let former = std::mem::replace(&mut self.options, options);
                if former.watchdog_timeout != self.options.watchdog_timeout {
                    self.check_watchdogs();
                }
            }
            Err(rc) => {
                let text = format!("Local CIB query resulted in an error | rc={rc}");
                self.log(Level::Error, "config_query_callback", text);
            }
        }
        if self.state == State::Starting {
            self.finish_startup();
        }
    }

    /// Writes the options `have-watchdog`, `dc-version` and `cluster-infrastructure`, and `cluster-name` if it is
    /// unset.
    pub(crate) fn write_properties(&mut self) {
        // tools compare the version of pacemaker that the DC behaves like
        let version = format!("{PACEMAKER_VERSION}-systole-{}", env!("CARGO_PKG_VERSION"));
        let watchdog = if self.settings.has_watchdog { "true" } else { "false" };
        for (name, value) in
            [("have-watchdog", watchdog), ("dc-version", &version), ("cluster-infrastructure", "corosync")]
        {
            self.write_property(name, value);
        }
        if let Some(name) = self.settings.cluster_name.clone().filter(|_| !self.options.has_cluster_name) {
            self.write_property("cluster-name", &name);
        }
    }

    /// Sets a cluster option in the CIB, in the set that has it or else in the default set. Does nothing if it has this
    /// value.
    pub(crate) fn write_property(&mut self, name: &str, value: &str) {
        let section = &self.options.section;
        let mut all =
            section.elements(section.root()).flat_map(|set| section.elements(set).map(move |pair| (set, pair)));
        let known = all.find(|(_, pair)| section.attribute(*pair, "name") == Some(name));
        if known.is_some_and(|(_, pair)| section.attribute(pair, "value") == Some(value)) {
            return;
        }
        let ids = known.and_then(|(set, pair)| Some((section.id(set)?.to_owned(), section.id(pair)?.to_owned())));
        drop(all);
        let (set, pair) = ids.unwrap_or_else(|| (FIRST_OPTION_SET.to_owned(), format!("{FIRST_OPTION_SET}-{name}")));
        let mut change = Document::new(SECTION);
        let root = change.root();
        let parent = append(&mut change, root, "cluster_property_set", &[("id", &set)]);
        append(&mut change, parent, "nvpair", &[("id", &pair), ("name", name), ("value", value)]);
        let options = if self.leads { AS_DC } else { CallOptions::empty() };
        self.write_cib(format!("the option {name}"), modify(SECTION, change, options | CallOptions::CAN_CREATE));
    }
}

/// Returns whether a notification may report changed options.
pub(crate) fn are_changed(notification: &Document) -> bool {
    concerns(notification, &format!("/cib/configuration/{SECTION}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options_in(sets: &str) -> Options {
        let section = Document::parse(&format!("<{SECTION}>{sets}</{SECTION}>"), core_xml::Limits::default());
        Options::new(section.unwrap(), &DateTime::EPOCH)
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
}

//! Alerts: selects the agents that are notified of an event in the cluster, and their variables.
//!
//! Replaces `lib/pengine/rules_alerts.c`, `lib/common/alerts.c` and the first half of `lib/lrmd/lrmd_alerts.c` (2.1.5). The
//! executor runs the agents.

use core_agents::{ExecStatus, ocf};
use core_cib_model::{
    rules::{effective_values, sets_in},
    values::{DateTime, expand_fraction, is_true, parse_millis},
};
use core_messages::cib::concerns;
use core_types::{Change, Release};
use core_xml::{Document, Element};
use std::collections::BTreeMap;

/// Default timeout of an agent in milliseconds.
const TIMEOUT: i32 = 30_000;
/// Default format of the time.
const TIME_FORMAT: &str = "%H:%M:%S.%06N";
/// The beginnings of variables' names: the old one and the current one.
const PREFIXES: [&str; 2] = ["CRM_notify_", "CRM_alert_"];

/// The XPath of the alerts in a CIB.
pub const PATH: &str = "/cib/configuration/alerts";

/// An event. Its fields become variables.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event<'a> {
    /// A value of an attribute changed.
    Attribute {
        /// Name of the node.
        host: &'a str,
        /// Id of the node; 0 if it has none.
        id: u32,
        /// Name of the attribute.
        name: &'a str,
        /// The new value; empty if it was removed.
        value: &'a str,
    },
    /// A node joined or left the cluster.
    Node {
        /// Name of the node.
        host: &'a str,
        /// Id of the node.
        id: u32,
        /// `member` or `lost`.
        state: &'a str,
    },
    /// A node was fenced, or could not be.
    Fencing {
        /// Name of the node.
        host: &'a str,
        /// Name of the operation in the fencer's messages.
        task: &'a str,
        /// What happened, as a sentence.
        description: &'a str,
        /// 0 or a negative error number.
        rc: i32,
    },
    /// An operation on a resource ended.
    Resource {
        /// Name of the node.
        host: &'a str,
        /// Id of the resource.
        resource: &'a str,
        /// What was done.
        task: &'a str,
        /// Interval in milliseconds.
        interval: u32,
        /// The exit code that means success.
        expected_code: i32,
        /// Exit code.
        code: i32,
        /// Whether and how the operation ended.
        status: ExecStatus,
        /// Duration in milliseconds.
        duration: i32,
    },
}

impl Event<'_> {
    /// Returns the kind of event as the variable `CRM_alert_kind` names it.
    #[must_use]
    pub fn kind(self) -> &'static str {
        match self {
            Event::Attribute { .. } => "attribute",
            Event::Node { .. } => "node",
            Event::Fencing { .. } => "fencing",
            Event::Resource { .. } => "resource",
        }
    }

    /// Returns the names and values of the event's own variables.
    fn variables(self, release: Release) -> Vec<(&'static str, String)> {
        match self {
            Event::Attribute { host, id, name, value } => vec![
                ("node", host.to_owned()),
                ("nodeid", id.to_string()),
                ("attribute_name", name.to_owned()),
                ("attribute_value", value.to_owned()),
            ],
            Event::Node { host, id, state } => {
                vec![("node", host.to_owned()), ("nodeid", id.to_string()), ("desc", state.to_owned())]
            }
            Event::Fencing { host, task, description, rc } => vec![
                ("node", host.to_owned()),
                ("task", task.to_owned()),
                ("desc", description.to_owned()),
                ("rc", rc.to_string()),
            ],
            Event::Resource { host, resource, task, interval, expected_code, code, status, duration } => {
                let description =
                    if status == ExecStatus::Done { ocf::describe_in(release, code) } else { status.name() };
                vec![
                    ("node", host.to_owned()),
                    ("rsc", resource.to_owned()),
                    ("task", task.to_owned()),
                    ("interval", interval.to_string()),
                    ("target_rc", expected_code.to_string()),
                    ("status", (status as i32).to_string()),
                    ("rc", code.to_string()),
                    ("exec_time", duration.to_string()),
                    ("desc", description.to_owned()),
                ]
            }
        }
    }
}

/// The time of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Moment {
    /// Seconds since 1970.
    pub seconds: u64,
    /// Microseconds since then.
    pub micros: u32,
}

/// An alert agent for one recipient.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Alert {
    /// Id of the alert.
    pub id: String,
    /// Path of the agent.
    pub path: String,
    /// Timeout of the agent in milliseconds.
    pub timeout: i32,
    time_format: String,
    recipient: String,
    variables: BTreeMap<String, String>,
    selection: Selection,
    is_enabled: bool,
    release: Release,
}

/// The events of which an agent is notified.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Selection {
    /// Names of attributes. `None` for no attributes, an empty list for all.
    attributes: Option<Vec<String>>,
    nodes: bool,
    fencing: bool,
    resources: bool,
}

impl Alert {
    /// Returns whether the agent is notified of an event. It is never notified of a probe with the expected result.
    #[must_use]
    pub fn is_for(&self, event: Event<'_>) -> bool {
        let Selection { attributes, nodes, fencing, resources } = &self.selection;
        match event {
            Event::Attribute { name, .. } => attributes
                .as_ref()
                .is_some_and(|names| names.is_empty() || names.iter().any(|selected| selected == name)),
            Event::Node { .. } => *nodes,
            Event::Fencing { .. } => *fencing,
            // a probe with the expected result is not reported
            Event::Resource { task, interval, expected_code, code, .. } => {
                *resources && !(interval == 0 && task == "monitor" && code == expected_code)
            }
        }
    }

    /// Returns the agent's environment: the event's fields as `CRM_alert_*` (before 3.0 also as `CRM_notify_*`), then the
    /// configured instance attributes. `format_time` formats the event's time as strftime(3) does.
    #[must_use]
    pub fn variables(
        &self,
        event: Event<'_>,
        at: Moment,
        format_time: impl Fn(&str) -> String,
    ) -> Vec<(String, String)> {
        let mut fields = event.variables(self.release);
        fields.extend([
            ("kind", event.kind().to_owned()),
            ("version", self.release.version().to_string()),
            ("recipient", self.recipient.clone()),
            ("timestamp", format_time(&expand_fraction(&self.time_format, at.micros))),
            ("timestamp_epoch", at.seconds.to_string()),
            ("timestamp_usec", format!("{:06}", at.micros)),
        ]);
        let prefixes = if self.release.has(Change::NoOldAlertVariables) { &PREFIXES[1..] } else { &PREFIXES };
        let fields = fields
            .iter()
            .flat_map(|(name, value)| prefixes.iter().map(move |prefix| (format!("{prefix}{name}"), value.clone())));
        fields.chain(self.variables.clone()).collect()
    }

    /// Reads the instance attributes, meta-attributes and `select` of an alert or recipient. They override earlier
    /// settings, so the alert must be read before its recipient.
    fn read_settings(&mut self, document: &Document, node: Element, now: &DateTime) {
        let child = |name: &str| document.child(node, Some(name));
        let pairs = child("instance_attributes").into_iter().flat_map(|set| document.elements(set));
        for pair in pairs.filter(|pair| document.name(*pair) == Some("nvpair")) {
            if let Some(name) = document.attribute(pair, "name") {
                let value = document.attribute(pair, "value").unwrap_or_default();
                self.variables.insert(name.to_owned(), value.to_owned());
            }
        }
        let meta = effective_values(document, &sets_in(document, node, "meta_attributes", ""), now);
        if self.release.has(Change::AlertsCanBeDisabled) {
            self.is_enabled &= meta.get("enabled").is_none_or(|text| is_true(text));
        }
        if let Some(timeout) = meta.get("timeout") {
            let millis = parse_millis(timeout).and_then(|millis| i32::try_from(millis).ok());
            self.timeout = millis.filter(|millis| *millis > 0).unwrap_or(TIMEOUT);
        }
        if let Some(format) = meta.get("timestamp-format") {
            self.time_format.clone_from(format);
        }
        if let Some(select) = child("select").filter(|select| document.elements(*select).next().is_some()) {
            let is_selected = |name| document.child(select, Some(name)).is_some();
            let attributes = document.child(select, Some("select_attributes")).map(|attributes| {
                let name = |attribute| document.attribute(attribute, "name").map(str::to_owned);
                document.elements(attributes).filter_map(name).collect()
            });
            self.selection = Selection {
                attributes,
                nodes: is_selected("select_nodes"),
                fencing: is_selected("select_fencing"),
                resources: is_selected("select_resources"),
            };
        }
    }
}

/// Returns one [`Alert`] for each recipient in `<alerts>`, and one for each alert without recipients. Skips alerts
/// without `id` or `path`, and what is disabled. Rules are evaluated for `now`.
#[must_use]
pub fn alerts_in(document: &Document, alerts: Element, now: &DateTime, release: Release) -> Vec<Alert> {
    let mut found = Vec::new();
    for node in document.elements(alerts).filter(|node| document.name(*node) == Some("alert")) {
        let (Some(id), Some(path)) = (document.id(node), document.attribute(node, "path")) else { continue };
        let mut alert = Alert {
            id: id.to_owned(),
            path: path.to_owned(),
            timeout: TIMEOUT,
            time_format: TIME_FORMAT.to_owned(),
            recipient: String::new(),
            variables: BTreeMap::new(),
            selection: Selection { attributes: None, nodes: true, fencing: true, resources: true },
            is_enabled: true,
            release,
        };
        alert.read_settings(document, node, now);
        let before = found.len();
        for recipient in document.elements(node).filter(|node| document.name(*node) == Some("recipient")) {
            let value = document.attribute(recipient, "value").unwrap_or_default().to_owned();
            let mut alert = Alert { recipient: value, ..alert.clone() };
            alert.read_settings(document, recipient, now);
            found.push(alert);
        }
        if found.len() == before {
            found.push(alert);
        }
    }
    found.retain(|alert| alert.is_enabled);
    found
}

/// Returns whether a notification of the CIB manager may report that alerts changed.
#[must_use]
pub fn is_relevant(notification: &Document) -> bool {
    concerns(notification, PATH)
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    const ALERTS: &str = "<alerts>
        <alert id='a' path='/a'><select><select_attributes><attribute id='x' name='color'/></select_attributes></select>
          <instance_attributes id='i'><nvpair id='p' name='debug' value='1'/></instance_attributes>
          <meta_attributes id='m'><nvpair id='t' name='timeout' value='5s'/></meta_attributes>
          <recipient id='r1' value='one'/>
          <recipient id='r2' value='two'><select><select_attributes/></select></recipient></alert>
        <alert id='b' path='/b'/><alert id='c'/></alerts>";

    fn event(name: &str) -> Event<'_> {
        Event::Attribute { host: "n1", id: 1, name, value: "red" }
    }

    #[test]
    fn recipients_override_the_settings_of_their_alert() {
        let document = Document::parse(ALERTS, Limits::default()).unwrap();
        let alerts = alerts_in(&document, document.root(), &DateTime::EPOCH, Release::OLDEST);
        let of = |name: &'static str| {
            alerts.iter().filter(move |alert| alert.is_for(event(name))).map(|alert| &*alert.recipient)
        };
        assert_eq!(of("color").collect::<Vec<_>>(), ["one", "two"]);
        assert_eq!(of("other").collect::<Vec<_>>(), ["two"]);
        assert_eq!(alerts.iter().map(|alert| alert.timeout).collect::<Vec<_>>(), [5000, 5000, TIMEOUT]);
    }

    #[test]
    fn agents_get_the_event_and_their_own_variables() {
        let document = Document::parse(ALERTS, Limits::default()).unwrap();
        let alerts = alerts_in(&document, document.root(), &DateTime::EPOCH, Release::OLDEST);
        let at = Moment { seconds: 9, micros: 12_345 };
        let variables: BTreeMap<_, _> = alerts[0].variables(event("color"), at, str::to_owned).into_iter().collect();
        for (name, value) in [
            ("CRM_alert_node", "n1"),
            ("CRM_notify_attribute_value", "red"),
            ("CRM_alert_kind", "attribute"),
            ("CRM_alert_recipient", "one"),
            ("CRM_alert_timestamp", "%H:%M:%S.012345"),
            ("CRM_alert_timestamp_usec", "012345"),
            ("debug", "1"),
        ] {
            assert_eq!(variables.get(name).map(String::as_str), Some(value), "{name}");
        }
    }

    #[test]
    fn agents_without_a_selection_learn_about_all_but_attributes() {
        let document = Document::parse(ALERTS, Limits::default()).unwrap();
        let alerts = alerts_in(&document, document.root(), &DateTime::EPOCH, Release::OLDEST);
        let node = Event::Node { host: "n1", id: 1, state: "lost" };
        assert_eq!(alerts.iter().map(|alert| alert.is_for(node)).collect::<Vec<_>>(), [false, false, true]);
        assert!(!alerts[2].is_for(event("color")));
        let probe = |code| Event::Resource {
            host: "n1",
            resource: "web",
            task: "monitor",
            interval: 0,
            expected_code: 7,
            code,
            status: ExecStatus::Done,
            duration: 1,
        };
        assert!(alerts[2].is_for(probe(0)) && !alerts[2].is_for(probe(7)));
        let variables = alerts[2].variables(probe(0), Moment { seconds: 0, micros: 0 }, str::to_owned);
        assert!(variables.contains(&("CRM_alert_desc".to_owned(), "ok".to_owned())), "{variables:?}");
    }

    #[test]
    fn the_meta_attributes_with_the_highest_score_count() {
        let text = "<alerts><alert id='a' path='/a'>
            <meta_attributes id='m' score='1'><nvpair id='s' name='timeout' value='1s'/></meta_attributes>
            <meta_attributes id='n' score='2'><nvpair id='t' name='timeout' value='2s'/></meta_attributes>
            </alert></alerts>";
        let document = Document::parse(text, Limits::default()).unwrap();
        assert_eq!(alerts_in(&document, document.root(), &DateTime::EPOCH, Release::OLDEST)[0].timeout, 2000);
    }

    #[test]
    fn later_releases_skip_disabled_alerts_and_old_variables() {
        let off = "<meta_attributes id='m'><nvpair id='p' name='enabled' value='false'/></meta_attributes>";
        let text = format!(
            "<alerts><alert id='a' path='/a'>{off}<recipient value='1'/></alert>\
             <alert id='b' path='/b'><recipient value='2'>{off}</recipient></alert>\
             <alert id='c' path='/c'><recipient value='3'/></alert></alerts>"
        );
        let document = Document::parse(&text, Limits::default()).unwrap();
        let read = |release: &str| alerts_in(&document, document.root(), &DateTime::EPOCH, release.parse().unwrap());
        assert_eq!(["2.1.5", "2.1.6"].map(|release| read(release).len()), [3, 1]);
        let variables = read("3.0.0")[0].variables(event("color"), Moment { seconds: 0, micros: 0 }, str::to_owned);
        assert!(variables.contains(&("CRM_alert_version".to_owned(), "3.0.0".to_owned())));
        assert!(variables.iter().all(|(name, _)| name.starts_with("CRM_alert_")));
    }
}

//! Finds values in a CIB that upstream accepts, but does not read as their writer meant them. Upstream has no counterpart.
//!
//! This module knows which attribute has which type, and `values` judges the text. A slip is no error: the value keeps
//! upstream's meaning.

mod text;
mod values;

pub use text::{invisible_in_tags, line_of};

use core_cib_model::values::DateTime;
use core_spelling::{WARNINGS_MAX, name_invisible};
use core_xml::{Document, Element};
use std::fmt;

/// The meta-attributes and attributes of operations that are times, but cannot be ISO 8601 durations.
const TIMEOUTS: [&str; 3] = ["timeout", "start-delay", "remote-connect-timeout"];
/// The meta-attributes that are whole numbers or scores.
const NUMBERS: [&str; 10] = [
    "priority",
    "resource-stickiness",
    "migration-threshold",
    "clone-max",
    "clone-min",
    "clone-node-max",
    "promoted-max",
    "promoted-node-max",
    "master-max",
    "master-node-max",
];

/// How Pacemaker reads a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Type {
    /// A number with a unit.
    Timeout,
    /// The same, or an ISO 8601 duration.
    Interval,
    /// An interval, or one for each node, such as `n1:5s;n2:0`.
    Delays,
    Date,
    /// A field of a `date_spec`.
    Range,
    /// A whole number or a score.
    Number,
    /// A name or a keyword, which must match exactly.
    Word,
    /// Text for an agent. It may be a secret.
    Text,
}

/// A value that is probably not what its writer meant. `Display` describes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Slip {
    /// The id of its element, or of the nearest one around it that has an id.
    pub id: String,
    text: String,
}

impl fmt::Display for Slip {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str(&self.text)
    }
}

/// Returns the first [`WARNINGS_MAX`] slips in a CIB's configuration. `options` has the names and types of the cluster options,
/// as in their metadata. `now` says how dates are read.
#[must_use]
pub fn find(cib: &Document, options: &[(&str, &str)], now: &DateTime) -> Vec<Slip> {
    let search = Search { cib, options, now };
    let configuration = cib.child(cib.root(), Some("configuration"));
    let elements = configuration.into_iter().flat_map(|top| cib.walk(top).nodes());
    let attributes = elements.flat_map(|element| cib.attributes(element).map(move |attribute| (element, attribute)));
    let slips =
        attributes.filter_map(|(element, attribute)| search.judge(element, attribute.name(), attribute.value()));
    slips.take(WARNINGS_MAX).collect()
}

struct Search<'a> {
    cib: &'a Document,
    options: &'a [(&'a str, &'a str)],
    now: &'a DateTime,
}

impl Search<'_> {
    /// Returns the slip in an attribute, if it has one.
    fn judge(&self, element: Element, attribute: &str, value: &str) -> Option<Slip> {
        let cib = self.cib;
        let tag = cib.name(element)?;
        let (name, kind) = match (tag, attribute) {
            (_, "description") => return None,
            ("nvpair", "value") => {
                let name = cib.attribute(element, "name")?;
                (name, self.type_of_pair(element, name)?)
            }
            _ => (attribute, type_of_attribute(tag, attribute)),
        };

        let problem = match name_invisible(value) {
            Some(character) => format!("contains {character}. Remove it"),
            None => self.find_problem(kind, value)?,
        };

        let id = std::iter::successors(Some(element), |node| cib.parent(*node)).find_map(|node| cib.id(node));
        let id = id.unwrap_or_default().to_owned();
        let shown = if kind == Type::Text { String::new() } else { format!("=\"{}\"", value.escape_debug()) };
        let text = format!("{tag} '{}': {}{shown} {problem}", id.escape_debug(), name.escape_debug());
        Some(Slip { id, text })
    }

    /// Describes what is wrong with a value without invisible characters.
    fn find_problem(&self, kind: Type, value: &str) -> Option<String> {
        match kind {
            Type::Timeout => values::judge_time(value, false, self.now.release()),
            Type::Interval => values::judge_time(value, true, self.now.release()),
            Type::Delays if value.contains(':') => {
                let entries = value.split([';', ' ', '\t']).filter_map(|entry| entry.split_once(':'));
                entries.into_iter().find_map(|(node, delay)| {
                    Some(format!("for {node} {}", values::judge_time(delay, true, self.now.release())?))
                })
            }
            Type::Delays => values::judge_time(value, true, self.now.release()),
            Type::Date => values::judge_date(value, self.now),
            Type::Range => values::judge_range(value),
            Type::Number => values::judge_number(value),
            Type::Word => values::judge_word(value),
            Type::Text => None,
        }
    }

    /// Returns the type of the value of an `nvpair`.
    fn type_of_pair(&self, pair: Element, name: &str) -> Option<Type> {
        let set = self.cib.parent(pair)?;
        let owner = self.cib.name(self.cib.parent(set)?)?;
        Some(match self.cib.name(set)? {
            "cluster_property_set" => match self.options.iter().find(|(option, _)| *option == name) {
                Some((_, "time")) => Type::Interval,
                Some((_, "integer")) => Type::Number,
                Some(_) => Type::Word,
                None => Type::Text,
            },
            "meta_attributes" => type_of_meta(name),
            "utilization" => Type::Number,
            _ if owner == "node" && matches!(name, "standby" | "maintenance") => Type::Word,
            _ => type_of_parameter(name),
        })
    }
}

fn type_of_attribute(tag: &str, attribute: &str) -> Type {
    match (tag, attribute) {
        ("date_expression", "start" | "end") => Type::Date,
        ("op" | "op_expression", _) => type_of_meta(attribute),
        (_, "id" | "id-ref") => Type::Word,
        ("date_spec", _) => Type::Range,
        ("duration", _) => Type::Number,
        (_, "options" | "run-command" | "xpath") | ("recipient", "value") => Type::Text,
        _ => Type::Word,
    }
}

fn type_of_meta(name: &str) -> Type {
    match name {
        "interval" | "failure-timeout" => Type::Interval,
        "interval-origin" => Type::Date,
        "description" | "timestamp-format" => Type::Text,
        _ if TIMEOUTS.contains(&name) => Type::Timeout,
        _ if NUMBERS.contains(&name) => Type::Number,
        _ => Type::Word,
    }
}

/// Returns the type of a parameter. Pacemaker itself reads some of those of fence devices and remote nodes.
fn type_of_parameter(name: &str) -> Type {
    match name {
        "pcmk_delay_base" => Type::Delays,
        "pcmk_delay_max" | "reconnect_interval" => Type::Interval,
        _ if name.starts_with("pcmk_") && name.ends_with("_timeout") => Type::Interval,
        _ => Type::Text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    fn slips_in(xml: &str) -> Vec<String> {
        let cib =
            format!("<cib><configuration>{xml}</configuration><status><op id='s' timeout='1.5m'/></status></cib>");
        let cib = Document::parse(&cib, Limits::default()).unwrap();
        let options = [("dc-deadtime", "time"), ("stonith-enabled", "boolean")];
        find(&cib, &options, &DateTime::EPOCH).iter().map(Slip::to_string).collect()
    }

    fn pair(set: &str, name: &str, value: &str) -> String {
        format!("<{set} id='set'><nvpair id='x' name='{name}' value='{value}'/></{set}>")
    }

    #[test]
    fn each_value_is_judged_by_its_type() {
        for (xml, expected) in [
            ("<op id='x' timeout='1.5min'/>".to_owned(), "op 'x': timeout=\"1.5min\" is read as 60s"),
            ("<rsc_location id='x' node='beta '/>".to_owned(), "node=\"beta \" ends with a space"),
            ("<rsc_location id='x' node='be\u{200b}ta'/>".to_owned(), "a zero-width space (U+200B)"),
            ("<date_expression id='x' end='04.03.2030'/>".to_owned(), "end=\"04.03.2030\" is no valid date"),
            ("<date_spec id='x' hours='9:00-17:00'/>".to_owned(), "is no range"),
            ("<duration id='x' hours='1.5'/>".to_owned(), "is read as 1"),
            (pair("cluster_property_set", "dc-deadtime", "1m30s"), "dc-deadtime=\"1m30s\" is read as 60s"),
            (pair("cluster_property_set", "stonith-enabled", "false "), "ends with a space"),
            (pair("meta_attributes", "failure-timeout", "1d"), "is no valid time"),
            (pair("meta_attributes", " target-role", "Stopped"), "starts with a space"),
            (pair("instance_attributes", "pcmk_delay_base", "a:1;b:0.5s"), "for b is read as 0s"),
            (pair("instance_attributes", "password", "secret&#13;"), "'x': password contains a carriage return (CR)"),
        ] {
            let slips = slips_in(&xml);
            assert_eq!(slips.len(), 1, "{xml}: {slips:?}");
            assert!(slips[0].contains(expected), "{xml}: {slips:?}");
        }
    }

    #[test]
    fn texts_of_agents_and_people_are_left_alone() {
        let agent = pair("instance_attributes", "timeout", "1.5") + &pair("instance_attributes", "prompt", "login: ");
        assert_eq!(slips_in(&format!("<primitive id='p' description='a\u{a0}b '>{agent}</primitive>")), [""; 0]);
    }

    #[test]
    fn the_number_of_slips_is_limited() {
        assert_eq!(slips_in(&"<op id='x' timeout='1.5'/>".repeat(2 * WARNINGS_MAX)).len(), WARNINGS_MAX);
    }
}

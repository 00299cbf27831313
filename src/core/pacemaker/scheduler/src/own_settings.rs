//! Finds Systole's own settings in a CIB that have no effect, because they are misspelt, misplaced, invalid or not applicable.
//!
//! Upstream has no counterpart. `audit` reports the unknown names in the value of `disabled-safeguards`.

use core_agents::MonitorOnExit;
use core_messages::departure::Safeguards;
use core_spelling::{WARNINGS_MAX, intended};
use core_status::{RscId, Status};
use core_xml::Element;

/// The names of the settings.
const NAMES: [&str; 2] = [MonitorOnExit::NAME, Safeguards::PROPERTY];
/// The greatest difference in length between a misspelt name and the right one.
const LENGTH_DIFFERENCE_MAX: usize = 2;

/// Returns a warning for each of Systole's own settings that has no effect, up to [`WARNINGS_MAX`].
#[must_use]
pub fn ignored_settings(status: &Status) -> Vec<String> {
    let cib = &status.input.cib;
    let configuration = cib.child(cib.root(), Some("configuration"));
    let elements = configuration.into_iter().flat_map(|top| cib.walk(top).nodes());

    let warn = |pair: Element| {
        let name = cib.attribute(pair, "name")?;
        let reason = find_problem(status, pair, name)?;
        Some(format!("Ignoring {} in nvpair '{}': {reason}", name.escape_debug(), cib.id(pair).unwrap_or_default()))
    };
    elements.filter(|element| cib.is_named(*element, "nvpair")).filter_map(warn).take(WARNINGS_MAX).collect()
}

/// Returns why a pair with this name has no effect; `None` if it has one, or is none of Systole's.
fn find_problem(status: &Status, pair: Element, name: &str) -> Option<String> {
    // This runs for each pair in each transition, and most names need no closer look.
    if NAMES.iter().all(|own| own.len().abs_diff(name.len()) > LENGTH_DIFFERENCE_MAX) {
        return None;
    }

    let cib = &status.input.cib;
    let set = cib.parent(pair)?;
    let owner = cib.parent(set)?;
    let of_operations = matches!(cib.name(owner)?, "op" | "op_defaults");
    let value = cib.attribute(pair, "value").unwrap_or_default();

    // The executor gets an operation's meta-attributes with underscores, so both spellings work there.
    let spelt = if of_operations { name.replace('_', "-") } else { name.to_owned() };
    match (spelt.as_str(), cib.name(set)?) {
        (MonitorOnExit::NAME, "meta_attributes") => judge_watch(status, owner, value),
        (MonitorOnExit::NAME, _) => Some("it must be a meta-attribute of a resource or of its monitor".to_owned()),
        (Safeguards::PROPERTY, "cluster_property_set") => None,
        (Safeguards::PROPERTY, _) => Some("it must be a cluster property".to_owned()),
        _ => intended(name, &NAMES).map(|own| format!("did you mean {own}?")),
    }
}

/// Returns why `monitor-on-exit` has no effect in the meta-attributes of `owner`. Defaults and templates need not apply to anything.
fn judge_watch(status: &Status, owner: Element, value: &str) -> Option<String> {
    let Some(setting) = MonitorOnExit::parse(value) else {
        return Some(format!("'{}' {}", value.escape_debug(), MonitorOnExit::INVALID));
    };
    if setting == MonitorOnExit::Off {
        return None;
    }

    let cib = &status.input.cib;
    let (resource, operation) = match cib.name(owner)? {
        "op" => (cib.parent(cib.parent(owner)?)?, cib.id(owner)),
        "primitive" | "group" | "clone" | "master" | "bundle" => (owner, None),
        _ => return None,
    };

    // One member that is watched justifies the setting of a group.
    let id = cib.id(resource)?;
    let mut members = status.resources.primitives(status.resources.find_for_user(id)?);
    if cib.is_named(resource, "primitive") {
        members.retain(|member| status.resources.definition(*member).id == id);
    }
    let mut obstacles = members.into_iter().map(|member| find_obstacle(status, member, operation, setting));
    let first = obstacles.next()??;
    obstacles.all(|obstacle| obstacle.is_some()).then(|| first.to_owned())
}

/// Returns why a primitive cannot be watched. `operation` is the id of the one that has the setting, if the resource does not.
fn find_obstacle(
    status: &Status,
    rsc: RscId,
    operation: Option<&str>,
    setting: MonitorOnExit<'_>,
) -> Option<&'static str> {
    let definition = status.resources.definition(rsc);
    let mut operations = definition.operations.iter().filter(|own| operation.is_none_or(|id| own.id == id));
    let has_monitor = operations.any(|own| own.name == "monitor" && own.interval > 0 && own.is_enabled);
    let may_be_unit = definition.is_of_class("systemd") || definition.is_of_class("service");

    if status[rsc].is_connection {
        Some("the connection to a remote node has no process to watch")
    } else if !has_monitor {
        Some("it applies only to an enabled, recurring monitor")
    } else if setting == MonitorOnExit::Unit && !may_be_unit {
        Some(MonitorOnExit::NO_UNIT)
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_cib_model::values::DateTime;
    use core_status::Input;
    use core_types::Release;
    use core_xml::{Document, Limits};

    const OCF: &str = "class='ocf' provider='p' type='t'";
    const UNIT: &str = "class='systemd' type='t'";
    const MONITOR: &str = "<operations><op id='m' name='monitor' interval='10s'/></operations>";

    fn status_of(sections: &str) -> Status {
        let text = format!("<cib><configuration>{sections}</configuration><status/></cib>");
        let cib = Document::parse(&text, Limits::default()).unwrap();
        Status::read(Input::new(cib, DateTime::EPOCH, Release::OLDEST))
    }

    fn pair(set: &str, name: &str, value: &str) -> String {
        format!("<{set} id='set'><nvpair id='x' name='{name}' value='{value}'/></{set}>")
    }

    fn watch(value: &str) -> String {
        pair("meta_attributes", "monitor-on-exit", value)
    }

    fn primitive(id: &str, agent: &str, content: &str) -> String {
        format!("<primitive id='{id}' {agent}>{content}</primitive>")
    }

    fn alone(agent: &str, content: &str) -> String {
        format!("<resources>{}</resources>", primitive("r", agent, content))
    }

    fn on_operation(name: &str, interval: &str, set: &str) -> String {
        format!("<operations><op id='o' name='{name}' interval='{interval}'>{set}</op></operations>")
    }

    #[test]
    fn a_setting_without_effect_gets_one_warning() {
        let cloned =
            format!("<resources><clone id='c'>{}</clone></resources>", primitive("r", OCF, &watch("/run/r.pid")));
        for (sections, expected) in [
            (alone(OCF, &(watch("run/r.pid") + MONITOR)), "'run/r.pid' is neither"),
            (format!("<rsc_defaults>{}</rsc_defaults>", watch("ture")), "'ture' is neither"),
            (alone(OCF, &(watch("true") + MONITOR)), "only to systemd units"),
            (alone(UNIT, &watch("true")), "recurring monitor"),
            (cloned, "recurring monitor"),
            (alone(UNIT, &on_operation("start", "0", &watch("true"))), "recurring monitor"),
            (alone("class='ocf' provider='pacemaker' type='remote'", &(watch("/run/r.pid") + MONITOR)), "remote node"),
            (alone(UNIT, &pair("instance_attributes", "monitor-on-exit", "true")), "must be a meta-attribute"),
            (alone(UNIT, &pair("meta_attributes", "monitor_on_exit", "true")), "did you mean monitor-on-exit?"),
            (alone(UNIT, &pair("meta_attributes", "disabled-safeguards", "all")), "must be a cluster property"),
            (
                format!("<crm_config>{}</crm_config>", pair("cluster_property_set", "disable-safeguards", "all")),
                "did you mean disabled-safeguards?",
            ),
        ] {
            let warnings = ignored_settings(&status_of(&sections));
            assert_eq!(warnings.len(), 1, "{sections}: {warnings:?}");
            assert!(warnings[0].contains(expected), "{sections}: {warnings:?}");
        }
    }

    #[test]
    fn a_setting_that_applies_or_is_a_default_gets_none() {
        let members = primitive("ip", OCF, "") + &primitive("web", UNIT, MONITOR);
        for sections in [
            alone(OCF, &(watch("/run/r.pid") + MONITOR)),
            alone(UNIT, &(watch("yes") + MONITOR)),
            alone(OCF, &watch("false")),
            alone(UNIT, &on_operation("monitor", "10s", &pair("meta_attributes", "monitor_on_exit", "true"))),
            format!("<resources><group id='g'>{}{members}</group></resources>", watch("true")),
            format!("{}<rsc_defaults>{}</rsc_defaults>", alone(OCF, MONITOR), watch("true")),
            format!("<crm_config>{}</crm_config>", pair("cluster_property_set", "disabled-safeguards", "all")),
        ] {
            assert_eq!(ignored_settings(&status_of(&sections)), [""; 0], "{sections}");
        }
    }

    #[test]
    fn a_warning_is_logged_but_leaves_the_configuration_valid() {
        let status = status_of(&alone(OCF, &watch("ture")));
        let is_about_it = |text: &str| text.contains("monitor-on-exit");

        assert!(crate::audit::remarks(&status).iter().any(|remark| is_about_it(&remark.line.text)));
        assert!(!crate::errors_and_warnings(&status, false).iter().any(|line| is_about_it(&line.text)));
    }
}

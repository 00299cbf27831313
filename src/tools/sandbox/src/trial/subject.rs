//! The resource of a trial, as its configuration describes it.

use crate::{Result, configuration::find_all};
use core_cib_model::values::{is_true, parse_interval};
use core_types::{Release, paths::OCF_AGENTS};
use core_xml::{Document, Element};
use std::{
    path::{Path, PathBuf},
    time::Duration,
};

#[derive(Clone, Debug)]
pub(super) struct Subject {
    /// The id of the primitive.
    pub(super) id: String,
    /// The id of its outermost group or clone, or its own.
    pub(super) top: String,
    pub(super) agent: PathBuf,
    pub(super) is_clone: bool,
    /// On how many nodes it may run.
    pub(super) active_max: usize,
    /// On how many nodes it may be promoted, if it is promotable.
    pub(super) promoted_max: Option<usize>,
    /// The longest interval of its monitors.
    pub(super) interval: Duration,
}

impl Subject {
    /// Finds a primitive by its id, or by that of a clone or group that has no other one. Fails if a trial cannot test it.
    pub(super) fn find(cib: &Document, name: &str) -> Result<(Subject, Element)> {
        let lineage = |primitive: Element| {
            let ancestors = std::iter::successors(Some(primitive), |element| cib.parent(*element));
            ancestors.take_while(|element| !cib.is_named(*element, "resources")).collect::<Vec<_>>()
        };
        let is_named = |primitive: &Element| lineage(*primitive).iter().any(|element| cib.id(*element) == Some(name));
        let [primitive] = find_all(cib, "primitive").filter(is_named).collect::<Vec<_>>()[..] else {
            let candidates =
                find_all(cib, "primitive").filter(|primitive| cib.attribute(*primitive, "class") == Some("ocf"));
            let ids: Vec<&str> = candidates.filter_map(|primitive| cib.id(primitive)).collect();
            return Err(format!("it is not one primitive; choose one of: {}", ids.join(" ")));
        };

        let top = lineage(primitive).pop().unwrap_or(primitive);
        let attribute = |name| cib.attribute(primitive, name).unwrap_or_default();
        if attribute("class") != "ocf" || cib.is_named(top, "bundle") {
            return Err("it must have the class ocf, and neither a template nor a bundle".to_owned());
        }
        if let Some(option) = ["allow-migrate", "globally-unique"].iter().find(|name| is_set(cib, top, name)) {
            return Err(format!("a trial does not support {option}; remove it"));
        }

        let is_clone = cib.is_named(top, "clone") || cib.is_named(top, "master");
        let is_promotable = cib.is_named(top, "master") || (is_clone && is_set(cib, top, "promotable"));
        let number = |name| find_option(cib, top, name).and_then(|value| value.parse().ok());
        let subject = Subject {
            id: cib.id(primitive).unwrap_or_default().to_owned(),
            top: cib.id(top).unwrap_or_default().to_owned(),
            agent: Path::new(OCF_AGENTS).join(attribute("provider")).join(attribute("type")),
            is_clone,
            active_max: if is_clone { number("clone-max").unwrap_or(usize::MAX) } else { 1 },
            promoted_max: is_promotable.then(|| number("promoted-max").or_else(|| number("master-max")).unwrap_or(1)),
            interval: find_interval(cib, primitive, is_promotable)?,
        };

        // Ids become words of commands.
        if !core_xml::is_name(&subject.id) || !core_xml::is_name(&subject.top) {
            return Err("its id is not valid".to_owned());
        }
        Ok((subject, primitive))
    }
}

/// Returns the first meta attribute of a name in a resource or its children.
fn find_option<'a>(cib: &'a Document, resource: Element, name: &str) -> Option<&'a str> {
    let sets = cib.walk(resource).nodes().filter(|element| cib.is_named(*element, "meta_attributes"));
    let pair = sets.flat_map(|set| cib.elements(set)).find(|pair| cib.attribute(*pair, "name") == Some(name))?;
    cib.attribute(pair, "value")
}

fn is_set(cib: &Document, resource: Element, name: &str) -> bool {
    find_option(cib, resource, name).is_some_and(is_true)
}

/// Returns the longest interval of a primitive's monitors. Fails if the cluster would not notice a crash.
fn find_interval(cib: &Document, primitive: Element, is_promotable: bool) -> Result<Duration> {
    let is_monitor = |op: &Element| cib.is_named(*op, "op") && cib.attribute(*op, "name") == Some("monitor");
    let describe = |op: Element| {
        let interval = parse_interval(cib.attribute(op, "interval")?, Release::OLDEST)?;
        let is_for_promoted = matches!(cib.attribute(op, "role"), Some("Promoted" | "Master"));
        (!interval.is_zero()).then_some((interval, is_for_promoted))
    };
    let monitors: Vec<(Duration, bool)> = cib.walk(primitive).nodes().filter(is_monitor).filter_map(describe).collect();

    if !monitors.iter().any(|(_, is_for_promoted)| *is_for_promoted == is_promotable) {
        let role = if is_promotable { r#" role="Promoted""# } else { "" };
        return Err(format!(
            r#"the cluster would not notice its failure; add <op name="monitor" interval="2s"{role} .../>"#
        ));
    }
    Ok(monitors.into_iter().map(|(interval, _)| interval).max().unwrap_or_default())
}

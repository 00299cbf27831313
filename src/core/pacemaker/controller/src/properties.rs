//! Reads the cluster's options from the CIB, and writes those that the controller sets. `options` interprets them.

use crate::{
    cib::{AS_DC, Call, append, modify, query},
    context::Context,
    decision::Decision,
    interface::Action,
    options::{Options, SECTION},
};
use core_cib_model::{rules::FIRST_OPTION_SET, values::DateTime};
use core_messages::{
    cib::{CallOptions, CibError, concerns},
    exit,
};
use core_types::Level;
use core_xml::Document;

/// Queries the CIB for the cluster's options. [`options_in_reply`] gets the answer.
pub(crate) fn read_options(context: &mut Context) {
    if !context.settings.has_watchdog {
        context.add_action(Action::FindSbd);
    }
    context.call_cib(Call::Options, query(Some(SECTION), CallOptions::empty()));
}

/// Returns the cluster's options in the answer to a query, and logs their new problems. Exits after an error: a
/// controller must not act without its options.
pub(crate) fn options_in_reply(result: Result<Option<Document>, i32>, context: &mut Context) -> Option<Options> {
    const FUNCTION: &str = "config_query_callback";
    let section = match result {
        Ok(section) => section.unwrap_or_else(|| Document::new(SECTION)),
        Err(rc) => {
            context.log(Level::Error, FUNCTION, format!("Local CIB query resulted in an error | rc={rc}"));
            let is_lasting = [CibError::Denied.rc(), CibError::Schema.rc()].contains(&rc);
            context.decide(Decision::Exit(if is_lasting { exit::FATAL } else { exit::ERROR }));
            return None;
        }
    };
    let options = Options::new(section, &DateTime::from_timestamp(context.now.epoch), context.settings.release);
    let former = context.options;
    for (level, text) in options.problems.iter().filter(|line| !former.problems.contains(line)) {
        context.log(*level, FUNCTION, text);
    }
    Some(options)
}

/// Writes the options `have-watchdog`, `dc-version` and `cluster-infrastructure`, and `cluster-name` if it is
/// unset.
pub(crate) fn write_properties(context: &mut Context) {
    let version = context.settings.release.dc_version();
    let watchdog = if context.settings.has_watchdog { "true" } else { "false" };
    for (name, value) in [("have-watchdog", watchdog), ("dc-version", &version), ("cluster-infrastructure", "corosync")]
    {
        write_property(name, value, context);
    }
    if let Some(name) = context.settings.cluster_name.clone().filter(|_| !context.options.has_cluster_name) {
        write_property("cluster-name", &name, context);
    }
}

/// Sets a cluster option in the CIB, in the set that has it or else in the default set. Does nothing if it has this
/// value.
pub(crate) fn write_property(name: &str, value: &str, context: &mut Context) {
    let section = &context.options.section;
    let mut all = section.elements(section.root()).flat_map(|set| section.elements(set).map(move |pair| (set, pair)));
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
    let options = if context.leads { AS_DC } else { CallOptions::empty() };
    context.write_cib(format!("the option {name}"), modify(SECTION, change, options | CallOptions::CAN_CREATE));
}

/// Returns whether a notification may report changed options.
pub(crate) fn are_changed(notification: &Document) -> bool {
    concerns(notification, &format!("/cib/configuration/{SECTION}"))
}

//! Completes command lines for bash, zsh and fish: options, and the names of nodes and resources in the CIB.

use crate::cluster::cib::{Cib, selected_file};
use clap::{Arg, Command};
use clap_complete::{ArgValueCandidates, CompleteEnv, CompletionCandidate};
use core_types::COMPLETION_VARIABLE;
use pacemaker_client::nearest_release;

/// Answers a shell and exits, if this process was started for that.
pub(crate) fn serve(options: impl Fn() -> Command) {
    CompleteEnv::with_factory(|| options().mut_args(offer_names)).var(COMPLETION_VARIABLE).complete();
}

/// Adds the CIB's names to an option that takes one of them.
fn offer_names(option: Arg) -> Arg {
    let value = option.get_value_names().and_then(<[_]>::first).map(clap::builder::Str::as_str);
    let (section, elements, attribute): (_, &[&str], _) = match (option.get_id().as_str(), value) {
        _ if !option.get_action().takes_values() => return option,
        ("node", _) | (_, Some("NODE" | "TARGET")) => ("nodes", &["node"], "uname"),
        ("resource", _) | (_, Some("RESOURCE")) => {
            ("resources", &["primitive", "group", "clone", "master", "bundle"], "id")
        }
        _ => return option,
    };
    option.add(ArgValueCandidates::new(move || names(section, elements, attribute).unwrap_or_default()))
}

/// Returns an attribute of the elements in a section of the CIB, or `None` if that cannot be read.
fn names(section: &str, elements: &[&str], attribute: &str) -> Option<Vec<CompletionCandidate>> {
    let mut cib = Cib::open(selected_file(), "completion", drop, nearest_release()).ok()?;
    let found = cib.query(Some(section)).ok()?;
    let nodes =
        found.walk(found.root()).nodes().filter(|node| found.name(*node).is_some_and(|name| elements.contains(&name)));
    Some(nodes.filter_map(|node| found.attribute(node, attribute)).map(CompletionCandidate::new).collect())
}

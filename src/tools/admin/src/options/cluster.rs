//! `--list-options`: the cluster options of all daemons in one list. pcs and crmsh check users' values against it.

use super::{Entry, OptionList};
use core_cib_model::options::{self, ClusterOption, Description};
use core_types::Release;

const TITLE: &str = "Options of the cluster";
const PURPOSE: &str = "They apply to all nodes, and are stored in the section crm_config of the CIB.";

/// Returns the options, sorted by name.
pub(super) fn list(release: Release) -> OptionList<'static> {
    let mut options: Vec<ClusterOption> = options::all(release).collect();
    options.sort_by_key(|option| option.name);

    let mut entries = Vec::new();
    for option in options {
        let Some(description) = Description::listed(option, release) else { continue };
        entries.extend(description.spellings(release).map(|(spelling, successor)| Entry {
            option: spelling,
            is_advanced: option.is_advanced,
            is_generated: option.is_generated,
            is_deprecated: successor.is_some() || option.is_deprecated(release),
            successor,
        }));
    }
    OptionList { name: "cluster-options", title: TITLE, purpose: PURPOSE, entries }
}

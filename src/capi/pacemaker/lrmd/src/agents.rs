//! Lists this host's agents, as libcrmservice and libstonithd report them.

use crate::connection::EINVAL;
use crate::foreign::{FenceAgents, resources_list_agents, resources_list_providers, resources_list_standards};
use crate::types::{Lrmd, Name};
use capi_ffi::pacemaker::{Chain, elements, entry, log};
use capi_ffi::{Handle, InOut, Text};
use std::ffi::{CStr, c_int};

pub(crate) const STONITH: &CStr = c"stonith";
const OCF: &CStr = c"ocf";

/// Returns whether a standard is that of fence agents, in any case.
pub(crate) fn is_fencing(standard: &CStr) -> bool {
    standard.to_bytes().eq_ignore_ascii_case(STONITH.to_bytes())
}

/// Returns the names of this host's fence agents, as libstonithd lists them without the fencer.
fn fence_agents() -> Vec<Name> {
    let Some(agents) = FenceAgents::new() else {
        log!(Error, c"list_stonith_agents", "Could not list fence agents: API memory allocation failed");
        return Vec::new();
    };
    elements(agents.list().first()).filter_map(|agent| agent.value.get()).map(Name::new).collect()
}

/// Appends names to a caller's list and returns their number. Returns `-EINVAL` for null.
fn append_names(list: InOut<Chain<Name>>, names: Vec<Name>) -> c_int {
    let Some(list) = list else { return EINVAL };
    let count = c_int::try_from(names.len()).unwrap_or(c_int::MAX);
    list.extend(names);
    count
}

/// Returns whether a provider has an agent of that name.
fn provider_has_agent(provider: &CStr, agent: &CStr) -> bool {
    let agents = resources_list_agents(OCF.into(), provider.into());
    agents.items().any(|own| own.to_bytes().eq_ignore_ascii_case(agent.to_bytes()))
}

/// Appends the agents of a standard and a provider to a list; a null standard stands for all, including fence
/// agents. Returns their number, or `-EPROTONOSUPPORT` if there are none.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn list_agents(
    _lrmd: Handle<Lrmd>,
    list: InOut<Chain<Name>>,
    standard: Text,
    provider: Text,
) -> c_int {
    let mut names = Vec::new();
    if !standard.get().is_some_and(is_fencing) {
        names.extend(resources_list_agents(standard, provider).items().map(Name::new));
    }
    if standard.get().is_none_or(is_fencing) {
        names.extend(fence_agents());
    }

    if names.is_empty() {
        let name = standard.decoded().unwrap_or("(null)".into());
        log!(Notice, c"lrmd_api_list_agents", "No agents found for class {name}");
        return -libc::EPROTONOSUPPORT;
    }
    append_names(list, names)
}

/// Appends the OCF providers that have `agent`, or all for null, to a list. Returns their number.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn list_ocf_providers(
    _lrmd: Handle<Lrmd>,
    agent: Text,
    list: InOut<Chain<Name>>,
) -> c_int {
    let providers = resources_list_providers(OCF.into());
    let is_wanted = |provider: &&CStr| agent.get().is_none_or(|agent| provider_has_agent(provider, agent));
    append_names(list, providers.items().filter(is_wanted).map(Name::new).collect())
}

/// Appends this host's standards to a list, including `stonith` if it has fence agents. Returns their number.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn list_standards(_lrmd: Handle<Lrmd>, list: InOut<Chain<Name>>) -> c_int {
    let mut names: Vec<_> = resources_list_standards().items().map(Name::new).collect();
    if !fence_agents().is_empty() {
        names.push(Name::new(STONITH));
    }
    append_names(list, names)
}

//! Lists this host's agents, as libcrmservice and libstonithd report them.

use crate::connection::EINVAL;
use crate::foreign;
use crate::lists::Names;
use crate::types::{List, Lrmd};
use capi_ffi::pacemaker::{entry, log, text};
use glib_sys::GList;
use std::ffi::{CStr, CString, c_char, c_int};

pub(crate) const STONITH: &CStr = c"stonith";
const OCF: &CStr = c"ocf";

/// Copies the names in a list of libcrmservice's, and frees the list.
///
/// # Safety
/// `list` is null or a list of strings allocated with malloc(3), which the caller owns.
unsafe fn take_names(list: *mut GList) -> Vec<CString> {
    // SAFETY: null or an element, by the caller's contract
    let elements = std::iter::successors(unsafe { list.as_ref() }, |each| unsafe { each.next.as_ref() });
    // SAFETY: strings
    let names = elements.map(|each| unsafe { CStr::from_ptr(each.data.cast()) }.to_owned()).collect();
    // SAFETY: g_list_free_full(): allocated with malloc(3), and not used any more
    unsafe { glib_sys::g_list_free_full(list, Some(libc::free)) };
    names
}

/// Returns libcrmservice's list of the agents of a standard and a provider. Null stands for all.
///
/// # Safety
/// The texts are null or strings.
unsafe fn service_agents(standard: *const c_char, provider: *const c_char) -> Vec<CString> {
    // SAFETY: resources_list_agents(): null or strings; this function owns the list
    unsafe { take_names(foreign::resources_list_agents(standard, provider)) }
}

/// Returns the names of this host's fence agents, as libstonithd lists them without the fencer.
fn fence_agents() -> Vec<CString> {
    // SAFETY: stonith_api_new(): always safe; the result is used and freed only by its own functions
    unsafe {
        let fencer = foreign::stonith_api_new();
        let Some(functions) = fencer.as_ref().and_then(|fencer| fencer.functions.as_ref()) else {
            log!(Error, c"list_stonith_agents", "Could not list fence agents: API memory allocation failed");
            return Vec::new();
        };
        let (list, free) = (functions.list_agents, functions.free);
        let mut found = std::ptr::null_mut();
        list(fencer, foreign::SYNC_CALL, std::ptr::null(), &raw mut found, 0);
        free(fencer);
        let elements = std::iter::successors(found.as_ref(), |each| each.next.as_ref());
        let names = elements.filter(|each| !each.value.is_null());
        let names = names.map(|each| CStr::from_ptr(each.value).to_owned()).collect();
        foreign::stonith_key_value_freeall(found, 1, 1);
        names
    }
}

/// Appends names to a caller's list and returns their number. Returns `-EINVAL` for null.
///
/// # Safety
/// `list` is null or points to a list.
unsafe fn append_names(list: *mut *mut List, names: &[CString]) -> c_int {
    if list.is_null() {
        return EINVAL;
    }
    // SAFETY: points to a list, by the caller's contract
    let mut builder = unsafe { Names::new(list) };
    for name in names {
        builder.push(name);
    }
    c_int::try_from(names.len()).unwrap_or(c_int::MAX)
}

/// Returns whether a provider has an agent of that name.
fn provider_has_agent(provider: &CStr, agent: &CStr) -> bool {
    // SAFETY: strings
    let agents = unsafe { service_agents(OCF.as_ptr(), provider.as_ptr()) };
    agents.iter().any(|own| own.to_bytes().eq_ignore_ascii_case(agent.to_bytes()))
}

/// Appends the agents of a standard and a provider to a list; a null standard stands for all, including fence
/// agents. Returns their number, or `-EPROTONOSUPPORT` if there are none.
///
/// # Safety
/// `list` is null or points to a list. The texts are null or strings.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn list_agents(
    _lrmd: *mut Lrmd,
    list: *mut *mut List,
    standard: *const c_char,
    provider: *const c_char,
) -> c_int {
    // SAFETY: null or a string, by the caller's contract
    let named = unsafe { text(standard) };
    let only_fencing = named.as_deref().is_some_and(|name| name.eq_ignore_ascii_case("stonith"));
    let mut names = Vec::new();
    if !only_fencing {
        // SAFETY: null or strings, by the caller's contract
        names = unsafe { service_agents(standard, provider) };
    }
    if only_fencing || named.is_none() {
        names.append(&mut fence_agents());
    }
    if names.is_empty() {
        let name = named.as_deref().unwrap_or("(null)");
        log!(Notice, c"lrmd_api_list_agents", "No agents found for class {name}");
        return -libc::EPROTONOSUPPORT;
    }
    // SAFETY: the caller's contract, passed on
    unsafe { append_names(list, &names) }
}

/// Appends the OCF providers that have `agent`, or all for null, to a list. Returns their number.
///
/// # Safety
/// `agent` is null or a string. `list` is null or points to a list.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn list_ocf_providers(
    _lrmd: *mut Lrmd,
    agent: *const c_char,
    list: *mut *mut List,
) -> c_int {
    // SAFETY: resources_list_providers(): a string; this function owns the list
    let mut names = unsafe { take_names(foreign::resources_list_providers(OCF.as_ptr())) };
    if !agent.is_null() {
        // SAFETY: a string, by the caller's contract
        let agent = unsafe { CStr::from_ptr(agent) };
        names.retain(|provider| provider_has_agent(provider, agent));
    }
    // SAFETY: the caller's contract, passed on
    unsafe { append_names(list, &names) }
}

/// Appends this host's standards to a list, including `stonith` if it has fence agents. Returns their number.
///
/// # Safety
/// `list` is null or points to a list.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn list_standards(_lrmd: *mut Lrmd, list: *mut *mut List) -> c_int {
    // SAFETY: resources_list_standards(): this function owns the list
    let mut names = unsafe { take_names(foreign::resources_list_standards()) };
    if !fence_agents().is_empty() {
        names.push(STONITH.to_owned());
    }
    // SAFETY: the caller's contract, passed on
    unsafe { append_names(list, &names) }
}

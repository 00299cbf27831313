//! Lists and finds resource agents.

use crate::types::class_named;
use crate::units;
use capi_ffi::pacemaker::{entry, malloc_bytes, text};
use core_agents::Class;
use glib_sys::{GFALSE, GList, GTRUE, gboolean};
use std::ffi::{CStr, OsStr, OsString, c_char};
use std::os::unix::ffi::OsStrExt;
use std::ptr::{null, null_mut};
use sys_agents::{Catalogue, EntryFilter};

/// Copies names to a `GList` in the same order. The caller frees the list and its strings.
fn to_glist(names: Vec<OsString>) -> *mut GList {
    names.into_iter().rev().fold(null_mut(), |list, name| {
        let name = malloc_bytes(name.as_bytes());
        // SAFETY: g_list_prepend(): null or a list created here
        unsafe { glib_sys::g_list_prepend(list, name.cast()) }
    })
}

/// This host's agents, with the units that systemd names on its bus.
pub(crate) const AGENTS: Catalogue = Catalogue { units: units::list, has_unit: units::exists };

/// Returns the entries of all folders in a colon-separated list.
///
/// # Safety
/// `root` is null or a string.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_directory_list(
    root: *const c_char,
    files: gboolean,
    executable: gboolean,
) -> *mut GList {
    if root.is_null() {
        return null_mut();
    }
    // SAFETY: a string, by the caller's contract
    let folders = OsStr::from_bytes(unsafe { CStr::from_ptr(root) }.to_bytes());
    let wanted = match (files, executable) {
        (GFALSE, _) => EntryFilter::Folders,
        (_, GFALSE) => EntryFilter::Files,
        _ => EntryFilter::Programs,
    };
    to_glist(sys_agents::list_all(folders, wanted))
}

/// Returns the classes for which this host has agents, and those that are always supported.
///
/// # Safety
/// As every function of this library, only one thread at a time may call this.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn resources_list_standards() -> *mut GList {
    let mut classes = AGENTS.classes();
    classes.retain(|class| class_named(class.name()) != Class::Other);
    if cfg!(pacemaker_3) {
        classes.sort_by_key(|class| !matches!(class, Class::Ocf | Class::Service));
    }
    to_glist(classes.into_iter().map(|class| class.name().into()).collect())
}

/// Returns the providers of a class's agents.
///
/// # Safety
/// `standard` is null or a string.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn resources_list_providers(standard: *const c_char) -> *mut GList {
    // SAFETY: null or a string, by the caller's contract
    match unsafe { text(standard) }.map(|name| Class::of(&name)) {
        Some(class) if class.has_providers() => to_glist(sys_agents::ocf_providers()),
        _ => null_mut(),
    }
}

/// Returns the agents of a class and a provider. Null stands for all.
///
/// # Safety
/// The texts are null or strings.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn resources_list_agents(standard: *const c_char, provider: *const c_char) -> *mut GList {
    // SAFETY: null or strings, by the caller's contract
    let (standard, provider) = unsafe { (text(standard), text(provider)) };
    to_glist(match standard {
        None if cfg!(pacemaker_3) => {
            [Class::Ocf, Class::Service].map(|class| AGENTS.agents(Some(class), None)).concat()
        }
        _ => AGENTS.agents(standard.as_deref().map(class_named), provider.as_deref().map(OsStr::new)),
    })
}

/// Returns the init scripts.
///
/// # Safety
/// As every function of this library, only one thread at a time may call this.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_list() -> *mut GList {
    to_glist(sys_agents::init_scripts())
}

/// Returns whether this host has the agent.
///
/// # Safety
/// The texts are null or strings.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn resources_agent_exists(
    standard: *const c_char,
    provider: *const c_char,
    agent: *const c_char,
) -> gboolean {
    // SAFETY: null or strings, by the caller's contract
    let (standard, provider, agent) = unsafe { (text(standard), text(provider), text(agent)) };
    let (Some(standard), Some(agent)) = (standard, agent) else { return GFALSE };
    let is_known = class_named(&standard) != Class::Other;
    if is_known && AGENTS.contains(&standard, provider.as_deref(), &agent) { GTRUE } else { GFALSE }
}

/// Returns the class of a service, or null if it does not exist.
///
/// # Safety
/// `agent` is null or a string.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn resources_find_service_class(agent: *const c_char) -> *const c_char {
    // SAFETY: null or a string, by the caller's contract
    match unsafe { text(agent) }.and_then(|agent| AGENTS.service_class(&agent)) {
        Some(Class::Lsb) => c"lsb".as_ptr(),
        Some(_) => c"systemd".as_ptr(),
        None => null(),
    }
}

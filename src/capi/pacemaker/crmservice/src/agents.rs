//! Lists and finds resource agents.

use crate::types::class_named;
use crate::units;
use capi_ffi::Text;
use capi_ffi::pacemaker::{self, entry, malloc_bytes};
use core_agents::Class;
use glib_sys::{GFALSE, GList, GTRUE, gboolean};
use std::ffi::{OsStr, OsString, c_char};
use std::os::unix::ffi::OsStrExt;
use std::ptr::{null, null_mut};
use sys_agents::{Catalogue, EntryFilter};

/// Copies names to a `GList` in the same order. The caller frees the list and its strings.
fn to_glist(names: Vec<OsString>) -> *mut GList {
    pacemaker::to_glist(names.into_iter().map(|name| malloc_bytes(name.as_bytes())))
}

/// This host's agents, with the units that systemd names on its bus.
pub(crate) const AGENTS: Catalogue = Catalogue { units: units::list, has_unit: units::exists };

/// Returns the entries of all folders in a colon-separated list.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_directory_list(root: Text, files: gboolean, executable: gboolean) -> *mut GList {
    let Some(root) = root.get() else { return null_mut() };
    let folders = OsStr::from_bytes(root.to_bytes());
    let wanted = match (files, executable) {
        (GFALSE, _) => EntryFilter::Folders,
        (_, GFALSE) => EntryFilter::Files,
        _ => EntryFilter::Programs,
    };
    to_glist(sys_agents::list_all(folders, wanted))
}

/// Returns the classes for which this host has agents, and those that are always supported.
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
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn resources_list_providers(standard: Text) -> *mut GList {
    match standard.decoded().map(|name| Class::of(&name)) {
        Some(class) if class.has_providers() => to_glist(sys_agents::ocf_providers()),
        _ => null_mut(),
    }
}

/// Returns the agents of a class and a provider. Null stands for all.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn resources_list_agents(standard: Text, provider: Text) -> *mut GList {
    let [standard, provider] = [standard, provider].map(Text::decoded);
    to_glist(match standard {
        None if cfg!(pacemaker_3) => {
            [Class::Ocf, Class::Service].map(|class| AGENTS.agents(Some(class), None)).concat()
        }
        _ => AGENTS.agents(standard.as_deref().map(class_named), provider.as_deref().map(OsStr::new)),
    })
}

/// Returns the init scripts.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_list() -> *mut GList {
    to_glist(sys_agents::init_scripts())
}

/// Returns whether this host has the agent.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn resources_agent_exists(standard: Text, provider: Text, agent: Text) -> gboolean {
    let [Some(standard), provider, Some(agent)] = [standard, provider, agent].map(Text::decoded) else { return GFALSE };
    let is_known = class_named(&standard) != Class::Other;
    if is_known && AGENTS.contains(&standard, provider.as_deref(), &agent) { GTRUE } else { GFALSE }
}

/// Returns the class of a service, or null if it does not exist.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn resources_find_service_class(agent: Text) -> *const c_char {
    match agent.decoded().and_then(|agent| AGENTS.service_class(&agent)) {
        Some(Class::Lsb) => c"lsb".as_ptr(),
        Some(_) => c"systemd".as_ptr(),
        None => null(),
    }
}

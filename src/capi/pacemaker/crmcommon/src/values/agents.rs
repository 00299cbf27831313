//! Classes and names of agents (`agents.h`).

use capi_ffi::{
    entry,
    pacemaker::{malloc_text, text},
    set,
};
use core_agents::{AgentName, Class, is_pacemaker_parameter};
use std::{
    ffi::{c_char, c_int},
    ptr::null_mut,
};

/// Returns the class with a name, as far as this generation has it. Upstart's jobs had the properties of services.
pub(super) fn class_of(name: &str) -> Class {
    match Class::of(name) {
        Class::Nagios if cfg!(pacemaker_3) => Class::Other,
        Class::Other if !cfg!(pacemaker_3) && name.eq_ignore_ascii_case("upstart") => Class::Service,
        class => class,
    }
}

/// Returns a class's `enum pcmk_ra_caps`.
fn capabilities(class: Class) -> u32 {
    let bits = [
        class.has_providers(),
        class.action("monitor") == "status",
        class.has_parameters(),
        // the instances of a clone can differ
        matches!(class, Class::Ocf | Class::Stonith),
        // promotable
        class == Class::Ocf,
        class.reads_input(),
        // has pacemaker's parameters for fencing
        class == Class::Stonith,
        // tools can run it
        matches!(class, Class::Ocf | Class::Lsb)
            && (cfg!(pacemaker_3) || pacemaker_client::nearest_release().has(core_types::Change::AgentsRunFromTools)),
    ];
    bits.into_iter().enumerate().map(|(place, is_set)| u32::from(is_set) << place).sum()
}

/// Returns the properties of a class.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_get_ra_caps(class: *const c_char) -> u32 {
    // SAFETY: null or a string
    unsafe { text(class) }.map_or(0, |class| capabilities(class_of(&class)))
}

/// Returns an agent's full name for free(3), or null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_generate_ra_key(
    class: *const c_char,
    provider: *const c_char,
    kind: *const c_char,
) -> *mut c_char {
    // SAFETY: null or strings
    let [class, provider, kind] = [class, provider, kind].map(|part| unsafe { text(part) }.unwrap_or_default());
    AgentName::new(&class, &provider, &kind).map_or(null_mut(), |name| malloc_text(&name.to_string()))
}

/// Splits an agent's full name into strings for free(3). They are null after an error.
#[entry(on_panic = -libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_parse_agent_spec(
    name: *const c_char,
    class: *mut *mut c_char,
    provider: *mut *mut c_char,
    kind: *mut *mut c_char,
) -> c_int {
    let places = [class, provider, kind];
    // SAFETY: null or a string
    let Some(name) = unsafe { text(name) }.filter(|_| !places.contains(&null_mut())) else { return -libc::EINVAL };
    let name = AgentName::parse(&name);
    let parts = name.map_or_default(|name| [Some(name.class), name.provider, Some(name.kind)]);
    for (place, part) in places.into_iter().zip(parts) {
        // SAFETY: a place for the result
        unsafe { set(place, part.map_or(null_mut(), malloc_text)) };
    }
    if name.is_some() { 0 } else { -libc::EINVAL }
}

/// Returns whether a parameter of a fence device is for pacemaker.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_stonith_param(name: *const c_char) -> bool {
    // SAFETY: null or a string
    unsafe { text(name) }.is_some_and(|name| is_pacemaker_parameter(&name))
}

/// Returns whether a class has providers.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_provider_required(class: *const c_char) -> bool {
    // SAFETY: null or a string
    unsafe { text(class) }.is_some_and(|class| Class::of(&class).has_providers())
}

//! Classes and names of agents (`agents.h`).

use capi_ffi::pacemaker::malloc_text;
use capi_ffi::{Out, Text, entry};
use core_agents::{AgentName, Class, is_pacemaker_parameter};
use std::ffi::{c_char, c_int};
use std::ptr::null_mut;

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
unsafe extern "C-unwind" fn pcmk_get_ra_caps(class: Text) -> u32 {
    class.decoded().map_or(0, |class| capabilities(class_of(&class)))
}

/// Returns an agent's full name for free(3), or null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_generate_ra_key(class: Text, provider: Text, kind: Text) -> *mut c_char {
    let [class, provider, kind] = [class, provider, kind].map(|part| part.decoded().unwrap_or_default());
    AgentName::new(&class, &provider, &kind).map_or(null_mut(), |name| malloc_text(&name.to_string()))
}

/// Splits an agent's full name into strings for free(3). They are null after an error.
#[entry(on_panic = -libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_parse_agent_spec(
    name: Text,
    class: Out<*mut c_char>,
    provider: Out<*mut c_char>,
    kind: Out<*mut c_char>,
) -> c_int {
    let (Some(name), Some(class), Some(provider), Some(kind)) = (name.decoded(), class, provider, kind) else {
        return -libc::EINVAL;
    };

    let name = AgentName::parse(&name);
    let parts = name.map_or_default(|name| [Some(name.class), name.provider, Some(name.kind)]);
    for (place, part) in [class, provider, kind].into_iter().zip(parts) {
        place.write(part.map_or(null_mut(), malloc_text));
    }
    if name.is_some() { 0 } else { -libc::EINVAL }
}

/// Returns whether a parameter of a fence device is for pacemaker.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_stonith_param(name: Text) -> bool {
    name.decoded().is_some_and(|name| is_pacemaker_parameter(&name))
}

/// Returns whether a class has providers.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_provider_required(class: Text) -> bool {
    class.decoded().is_some_and(|class| Class::of(&class).has_providers())
}

//! Users, the host, the environment and checksums (`util.h`).

use capi_ffi::pacemaker::{copy, malloc_text, results};
use capi_ffi::{Out, Text, entry, log, write_optional};
use core_messages::DAEMON_USER;
use core_messages::executor::REMOTE_PORT;
use core_messages::programs::message_name;
use core_types::leading_integer;
use libc::{gid_t, uid_t};
use std::ffi::{c_char, c_int, c_void};
use std::ptr::null_mut;

/// Stores a user's ids, and returns a legacy code.
fn store_ids(name: &str, user: Out<uid_t>, group: Out<gid_t>) -> c_int {
    match sys_os::user_ids(name).and_then(|ids| ids.ok_or(nix::errno::Errno::EINVAL)) {
        Ok(ids) => {
            write_optional(user, ids.0);
            write_optional(group, ids.1);
            0
        }
        Err(errno) => {
            log!(Info, c"crm_user_lookup", "User {name} lookup: {}", results::describe(errno as c_int));
            -(errno as c_int)
        }
    }
}

/// Stores a user's ids.
#[entry(on_panic = -libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_user_lookup(name: Text, user: Out<uid_t>, group: Out<gid_t>) -> c_int {
    store_ids(&name.decoded().unwrap_or_default(), user, group)
}

/// Stores the ids of the cluster's user.
#[entry(on_panic = -libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_daemon_user(user: Out<uid_t>, group: Out<gid_t>) -> c_int {
    store_ids(DAEMON_USER, user, group)
}

/// Returns whether a name is that of a daemon.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_is_daemon_name(name: Text) -> bool {
    let given = name.decoded().unwrap_or_default();
    let name = message_name(&given);
    matches!(name, "attrd" | "cib" | "crmd" | "dc" | "lrmd" | "pacemakerd" | "stonith-ng" | "stonithd" | "tengine")
        || (cfg!(pacemaker_3) && matches!(name, "pengine" | "pacemaker-remoted"))
}

/// Returns the name of the attribute with a resource's promotion score for free(3), or null.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_promotion_score_name(resource: Text) -> *mut c_char {
    let mut resources = resource.owned().into_iter().chain(sys_os::variable("OCF_RESOURCE_INSTANCE"));
    let resource = resources.find(|resource| !resource.is_empty() || !cfg!(pacemaker_3));
    resource.map_or(null_mut(), |resource| malloc_text(&core_cib_model::values::promotion_attribute(&resource)))
}

/// Returns the port of remote nodes.
#[entry(on_panic = REMOTE_PORT.into())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_default_remote_port() -> c_int {
    let older = || sys_os::variable("HA_remote_port").filter(|_| cfg!(pacemaker_3));
    let Some(value) = sys_os::variable("PCMK_remote_port").or_else(older) else { return REMOTE_PORT.into() };
    let port = leading_integer(&value).and_then(|(port, _)| u16::try_from(port).ok()).filter(|port| *port > 0);
    if port.is_none() {
        log!(
            Warning,
            c"crm_default_remote_port",
            "Environment variable PCMK_remote_port has invalid value '{value}', using {REMOTE_PORT} instead"
        );
    }
    port.unwrap_or(REMOTE_PORT).into()
}

/// Returns the MD5 checksum of a string for free(3).
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_md5sum(content: Text) -> *mut c_char {
    if cfg!(pacemaker_3) && content.get().is_none() {
        return null_mut();
    }

    let content = content.get().unwrap_or_default().as_ptr();
    // SAFETY: g_compute_checksum_for_string(): a string; returns null or a string for g_free()
    unsafe {
        let sum = glib_sys::g_compute_checksum_for_string(glib_sys::G_CHECKSUM_MD5, content, -1);
        let result = copy(sum);
        glib_sys::g_free(sum.cast());
        result
    }
}

/// Returns a random UUID for free(3).
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_generate_uuid() -> *mut c_char {
    sys_os::uuid().map_or(null_mut(), |uuid| malloc_text(&uuid))
}

/// Ignores SIGPIPE, and initialises GnuTLS if the process has it. If it is loaded later, it initialises itself.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_gnutls_global_init() {
    // SAFETY: signal(2) with a disposition that runs no code; dlsym(3) returns null or GnuTLS's function of this type
    unsafe {
        libc::signal(libc::SIGPIPE, libc::SIG_IGN);
        let found = libc::dlsym(libc::RTLD_DEFAULT, c"gnutls_global_init".as_ptr());
        if let Some(init) = std::mem::transmute::<*mut c_void, Option<unsafe extern "C" fn() -> c_int>>(found) {
            init();
        }
    }
}

/// Returns the host's name for free(3), or null.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_hostname() -> *mut c_char {
    sys_os::node_name().map_or(null_mut(), |name| malloc_text(&name))
}

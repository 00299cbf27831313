//! The names of tasks, roles, reactions and options, which only pacemaker 2.1 has here (crm/pengine/common.h).

use capi_ffi::pacemaker::{Table, log_line_of};
use capi_ffi::{Text, entry};
use capi_scheduling::names::{reaction_name, task_name, task_number};
use capi_scheduling::{lasting_text, role_of};
use core_status::{Role, find_option};
use core_types::Level;
use glib_sys::{GFALSE, gboolean};
use std::ffi::{c_char, c_uint};
use std::ptr::null;

/// Whether `cluster_status()` has found an error since the caller last cleared this.
#[unsafe(export_name = "was_processing_error")]
pub(crate) static mut WAS_PROCESSING_ERROR: gboolean = GFALSE;

/// The same for warnings.
#[unsafe(export_name = "was_processing_warning")]
pub(crate) static mut WAS_PROCESSING_WARNING: gboolean = GFALSE;

/// Logs an error of one of this module's functions.
fn log_error(function: &str, text: &str) {
    log_line_of(Level::Error, function, c"common.c", text);
}

/// Returns the name of a task.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn task2text(task: c_uint) -> *const c_char {
    task_name(task)
}

/// Returns the task with a name, or `no_action`. Ignores case.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn text2task(name: Text) -> c_uint {
    task_number(&name.decoded().unwrap_or_default())
}

/// Returns the name of a role.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn role2text(role: c_uint) -> *const c_char {
    lasting_text(role_of(role).name())
}

/// Returns the role with a name. Logs an invalid one.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn text2role(name: Text) -> c_uint {
    let name = name.decoded().unwrap_or_default();
    let role = Role::parse(&name);
    if role.is_none() {
        log_error("text2role", &format!("Unknown role: {name}"));
    }
    role.unwrap_or_default() as c_uint
}

/// Returns the name of a reaction to a failure.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn fail2text(reaction: c_uint) -> *const c_char {
    reaction_name(reaction)
}

/// Returns a cluster option's value in a table, which gets the default in place of a missing or invalid one. Returns null for
/// an option that the scheduler does not know.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pe_pref(options: Table, name: Text) -> *const c_char {
    let name = name.owned().unwrap_or_default();
    let Some(option) = find_option(pacemaker_client::nearest_release(), &name) else {
        log_error("pe_pref", &format!("The scheduler has no option '{name}'"));
        return null();
    };

    match options.value(option.name) {
        Some(text) if option.accepts(&text) => return options.value_ptr(option.name),
        Some(text) => log_error(
            "pe_pref",
            &format!("Using default value for cluster option '{name}' because '{text}' is invalid"),
        ),
        None => {}
    }

    options.replace(option.name, option.default);
    lasting_text(option.default)
}

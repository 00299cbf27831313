//! Log files. The default one is used only until the program names another one.

use super::filter;
use super::qb::{Setting, Target};
use super::variables::publish;
use crate::runtime::Global;
use capi_ffi::pacemaker::results::describe;
use capi_ffi::pacemaker::{c_text, log};
use core_types::paths;
use core_types::text::to_bytes;
use nix::unistd::{getegid, geteuid};
use pacemaker_client::settings::{LOG_MODE, option, share_log_file};
use std::cell::Cell;
use std::ffi::{CStr, OsStr};
use std::fs::OpenOptions;
use std::os::unix::ffi::OsStrExt;

const FUNCTION: &CStr = c"pcmk__add_logfile";
/// Maximum length of a line in a file, in bytes.
const LINE_MAX: i32 = 800;

/// The files that have been opened.
struct Files {
    default: Cell<Option<Target>>,
    has_any: Cell<bool>,
}

static FILES: Global<Files> = Global(Files { default: Cell::new(None), has_any: Cell::new(false) });

/// Creates a file if necessary. Root shares it with the daemons that do not run as root.
fn open(path: &str) -> Result<Target, i32> {
    let file = OpenOptions::new().append(true).create(true).open(OsStr::from_bytes(&to_bytes(path)));
    let file = file.map_err(|error| error.raw_os_error().unwrap_or(libc::EINVAL))?;
    if geteuid().is_root() {
        let mode = option("logfile_mode").and_then(|mode| u32::from_str_radix(&mode, 8).ok());
        share_log_file(&file, mode.unwrap_or(LOG_MODE));
    }
    Target::file(&c_text(path))
}

/// Logs to one more file. Without a path, that is the default one, unless there is a file already. Returns false if the file
/// cannot be opened.
pub(super) fn add(named: Option<&str>) -> bool {
    let path = named.unwrap_or(paths::LOG);
    let is_default = path == paths::LOG;
    let is_there = if named.is_none() { FILES.has_any.get() } else { is_default && FILES.default.get().is_some() };
    if is_there || path.eq_ignore_ascii_case("none") || path == "/dev/null" {
        return true;
    }
    let target = match open(path) {
        Ok(target) => target,
        Err(errno) => {
            let (reason, user, group) = (describe(errno), geteuid(), getegid());
            log!(Warning, FUNCTION, "Logging to '{path}' is disabled: {reason} \x07 uid={user} gid={group}");
            return false;
        }
    };
    if is_default {
        FILES.default.set(Some(target));
        publish("logfile", path);
    } else if let Some(default) = FILES.default.get() {
        log!(Notice, FUNCTION, "Switching logging to {path}");
        default.set(Setting::IsEnabled, false);
    }
    log!(Notice, FUNCTION, "Additional logging available in {path}");
    FILES.has_any.set(true);
    target.set(Setting::LineMax, LINE_MAX);
    target.set(Setting::IsEnabled, true);
    filter::apply();
    true
}

/// Logs to one more file.
#[cfg(not(pacemaker_3))]
#[capi_ffi::entry(on_panic = glib_sys::GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_add_logfile(path: capi_ffi::Text) -> glib_sys::gboolean {
    add(path.decoded().as_deref()).into()
}

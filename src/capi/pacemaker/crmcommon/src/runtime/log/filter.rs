//! Decides which targets take the lines of a call site. libqb asks for each new one, and [`apply`] makes it ask for all.

use super::qb::{self, Site, Target};
use super::{crm_trace_nonlog, level};
use capi_ffi::InOut;
use capi_ffi::pacemaker::{c_text, entry, guarded};
use core_types::Level;
use glib_sys::{GFALSE, g_quark_from_string, g_quark_to_string, gboolean};
use pacemaker_client::settings::option;
use std::ffi::{CStr, c_char};
use std::sync::atomic::AtomicU8;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{LazyLock, OnceLock};

/// The least severe level that goes to syslog.
pub(super) static SYSLOG_LEVEL: AtomicU8 = AtomicU8::new(Level::Notice as u8);
/// The target whose lines store the blackbox.
pub(super) static ALARM: OnceLock<Result<Target, i32>> = OnceLock::new();

/// The lists in the variables `PCMK_trace_*`.
#[derive(Debug)]
struct Trace {
    files: Option<String>,
    functions: Option<String>,
    formats: Option<String>,
    /// The macro `crm_log_tag()` sets a tag only if GLib knows its name, so it is enough to make these names known.
    has_tags: bool,
    /// Places, as `function:line`, whose lines store the blackbox.
    blackbox: Option<String>,
}

static TRACE: LazyLock<Trace> = LazyLock::new(|| {
    let tags = option("trace_tags");
    for tag in tags.iter().flat_map(|tags| tags.split(',')) {
        // SAFETY: g_quark_from_string(): a string, which is copied
        unsafe { g_quark_from_string(c_text(tag).as_ptr()) };
    }
    Trace {
        files: option("trace_files"),
        functions: option("trace_functions"),
        formats: option("trace_formats"),
        has_tags: tags.is_some(),
        blackbox: option("trace_blackbox"),
    }
});

impl Trace {
    fn selects(&self, site: &Site) -> bool {
        let has = |list: &Option<String>, part: &CStr| {
            list.as_ref().is_some_and(|list| list.contains(&*part.to_string_lossy()))
        };
        has(&self.files, site.file())
            || has(&self.functions, site.function())
            || has(&self.formats, site.format())
            || (self.has_tags && !is_silent(site) && name_of_tag(site.tags) != NO_TAG.as_ptr())
    }

    fn stores_blackbox(&self, site: &Site) -> bool {
        let place = || format!("{}:{}", site.function().to_string_lossy(), site.line);
        self.blackbox.as_ref().is_some_and(|places| places.contains(&place()))
    }
}

/// Returns whether the environment selects lines regardless of their level.
pub(super) fn is_tracing() -> bool {
    ["trace_files", "trace_functions", "trace_formats", "trace_tags"].into_iter().any(|name| option(name).is_some())
}

/// Returns whether a call site only shows whether its place is traced.
fn is_silent(site: &Site) -> bool {
    site.tags == crm_trace_nonlog.load(Relaxed)
}

static NO_TAG: &CStr = c"";

/// Returns the name of a call site's tag, for libqb's format `%g`.
pub(super) extern "C" fn name_of_tag(tag: u32) -> *const c_char {
    // SAFETY: g_quark_to_string(): returns null or a string that stays, for any number
    let name = unsafe { g_quark_to_string(tag) };
    if name.is_null() { NO_TAG.as_ptr() } else { name }
}

/// Returns whether a target takes the lines of a call site.
fn takes(target: Target, site: &Site) -> bool {
    let is_severe = u32::from(site.level) <= level();
    match target {
        Target::SYSLOG => is_severe && site.level <= SYSLOG_LEVEL.load(Relaxed),
        Target::BLACKBOX if !is_silent(site) => true,
        _ if ALARM.get() == Some(&Ok(target)) => site.level <= Level::Error as u8 || TRACE.stores_blackbox(site),
        _ => is_severe || TRACE.selects(site),
    }
}

fn select_targets(site: &mut Site) {
    let targets = Target::all().filter(|target| target.is_enabled() && takes(*target, site));
    site.targets = targets.fold(0, |bits, target| bits | 1 << target.0);
}

/// Selects the targets of all call sites, now and in future.
pub(super) fn apply() {
    LazyLock::force(&TRACE);
    qb::qb_log_filter_fn_set(on_site);
}

/// Selects the targets of a call site for libqb. Must not log.
#[entry]
unsafe extern "C-unwind" fn on_site(site: InOut<Site>) {
    if let Some(site) = site {
        select_targets(site);
    }
}

/// Decides again where the lines of all call sites go.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_update_callsites() {
    apply();
}

/// Sets a call site's level and tags, and returns whether any target takes its lines. Programs call this for each line of the
/// levels debug and trace, so only a change has the cost of the panic boundary.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_is_callsite_active(site: InOut<Site>, level: u8, tags: u32) -> gboolean {
    let Some(site) = site else { return GFALSE };
    if (site.level, site.tags) != (level, tags) {
        site.level = level;
        site.tags = tags;
        guarded((), || select_targets(site));
    }
    (site.targets != 0).into()
}

//! Starts the log, and opens the targets that the program and the environment want.

use super::qb::{self, Setting, Target};
use super::variables::{publish, set_variable};
use super::{arguments, blackbox, crm_log_level, crm_trace_nonlog, enable_stderr, files, filter, glib, log_arguments};
use crate::runtime::{crm_system_name, mainloop, system_name};
use capi_ffi::Text;
use capi_ffi::pacemaker::results::describe;
use capi_ffi::pacemaker::{c_text, entry, log, malloc_text};
use core_messages::DAEMON_USER;
use core_types::{Level, paths};
use glib_sys::{GFALSE, GTRUE, gboolean};
use nix::sys::stat::{Mode, umask};
use pacemaker_client::settings::{applies_to, option, parse_level};
use std::ffi::{CStr, c_int};
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

const FUNCTION: &CStr = c"crm_log_init";
/// Maximum length of a line for syslog, in bytes.
const SYSLOG_LINE_MAX: i32 = 256;
/// Maximum number of characters of the program's name in a line. libqb has a buffer of 256 bytes for a format.
const NAME_MAX: usize = 36;

static IS_DAEMON: AtomicBool = AtomicBool::new(false);

/// Returns whether the program has called itself a daemon, and no other user than root or the cluster's has started it.
pub(crate) fn is_daemon() -> bool {
    IS_DAEMON.load(Relaxed)
}

/// Returns the program's name. If it has none yet, names it after `entity` or its file.
fn name_program(entity: Option<&str>, arguments: &[String]) -> String {
    system_name().unwrap_or_else(|| {
        let file = arguments.first().and_then(|path| path.trim_end_matches('/').rsplit('/').next());
        // libtool runs programs that are not installed under such a name
        let name = entity.or(file.map(|file| file.strip_prefix("lt-").unwrap_or(file))).unwrap_or("Unknown");
        // SAFETY: only one thread uses the library
        unsafe { crm_system_name = malloc_text(name) };
        set_variable("PCMK_service", name);
        name.to_owned()
    })
}

/// Sets the form of the lines of all targets, also of those that are not open yet.
fn set_formats(program: &str) {
    let host = sys_os::node_name().filter(|name| !name.is_empty()).unwrap_or_else(|| "localhost".to_owned());
    let place = if filter::is_tracing() { "%n@%f:%l" } else { "%n" };
    let short = format!("({place}) %g\t%p: %b");
    let long = format!("%T {host} {program:<20.NAME_MAX$}[{}] {short}", std::process::id());
    for target in Target::all() {
        target.set(Setting::IsThreaded, false);
        target.set(Setting::HasEllipsis, true);
        target.set_format(&c_text(match target {
            Target::SYSLOG => "%g %p: %b",
            Target::STDERR => &short,
            _ => &long,
        }));
    }
    Target::SYSLOG.set(Setting::HasDetails, false);
    Target::SYSLOG.set(Setting::LineMax, SYSLOG_LINE_MAX);
}

/// Starts the log without a target, unless that has been done.
fn start(entity: Option<&str>, arguments: &[String]) {
    static IS_STARTED: AtomicBool = AtomicBool::new(false);
    if IS_STARTED.swap(true, Relaxed) {
        return;
    }
    if crm_trace_nonlog.load(Relaxed) == 0 {
        // SAFETY: g_quark_from_string(): a string, which is copied
        let tag = unsafe { glib_sys::g_quark_from_string(c"Pacemaker non-logging tracepoint".as_ptr()) };
        crm_trace_nonlog.store(tag, Relaxed);
    }
    umask(Mode::S_IWGRP | Mode::S_IROTH | Mode::S_IWOTH);
    glib::take_messages();
    let program = name_program(entity, arguments);
    qb::start(&c_text(&program), libc::LOG_LOCAL0, Level::Error as u8);
    Target::SYSLOG.set(Setting::IsEnabled, false);
    crm_log_level.store(Level::Critical as u32, Relaxed);
    qb::qb_log_tags_stringify_fn_set(filter::name_of_tag);
    set_formats(&program);
}

/// What a program wants from its log. The environment may override it.
#[derive(Clone, Copy, Debug)]
struct Wishes {
    level: u8,
    is_daemon: bool,
    has_stderr: bool,
    has_syslog: bool,
}

impl Wishes {
    /// Sets up syslog, and returns whether it is used.
    fn open_syslog(self) -> bool {
        publish("logfacility", if self.is_daemon { "daemon" } else { "none" });
        if let Some(name) = option("logpriority") {
            filter::SYSLOG_LEVEL.store(parse_level(&name) as u8, Relaxed);
        }
        Target::SYSLOG.take_up_to(filter::SYSLOG_LEVEL.load(Relaxed));
        let Some(facility) = option("logfacility").filter(|name| !name.eq_ignore_ascii_case("none")) else {
            return false;
        };
        Target::SYSLOG.set(Setting::Facility, qb::facility(&c_text(&facility)));
        if self.has_syslog {
            Target::SYSLOG.set(Setting::IsEnabled, true);
        }
        self.has_syslog
    }

    /// Starts the log, and opens its targets.
    fn open(self, entity: Option<&str>, arguments: &[String]) {
        start(entity, arguments);
        let program = system_name().unwrap_or_default();
        let is_wanted = |name| option(name).is_some_and(|value| applies_to(&value, &program));
        let level = super::level().max(self.level.min(Level::Trace as u8).into());
        crm_log_level.store(if is_wanted("debug") { Level::Debug as u32 } else { level }, Relaxed);
        let has_syslog = self.open_syslog();
        enable_stderr(self.has_stderr || is_wanted("stderr"));
        let file = option("logfile");
        if self.is_daemon || file.is_some() {
            files::add(file.as_deref());
        }
        if self.is_daemon && is_wanted("blackbox") {
            blackbox::enable();
        }
        filter::apply();
        IS_DAEMON.store(self.is_daemon && sys_os::variable("USER").is_none_or(|user| runs_daemons(&user)), Relaxed);
        if is_daemon() {
            prepare_daemon();
        } else if has_syslog {
            log_arguments(arguments);
        }
    }
}

fn runs_daemons(user: &str) -> bool {
    ["root", DAEMON_USER].iter().any(|name| user.eq_ignore_ascii_case(name))
}

/// Moves to the folder for core dumps, and lets signals control the blackbox.
fn prepare_daemon() {
    let user = sys_os::user_name(nix::unistd::getuid().as_raw()).ok().flatten();
    if user.is_some_and(|user| runs_daemons(&user)) {
        match nix::unistd::chdir(paths::CORES) {
            Ok(()) => log!(Info, FUNCTION, "Changed active directory to {}", paths::CORES),
            Err(errno) => {
                let number = errno as i32;
                log!(
                    Info,
                    FUNCTION,
                    "Cannot change active directory to {}: {} ({number})",
                    paths::CORES,
                    describe(number)
                );
            }
        }
    }
    mainloop::add_signal(libc::SIGUSR1, Some(blackbox::crm_enable_blackbox));
    mainloop::add_signal(libc::SIGUSR2, Some(blackbox::crm_disable_blackbox));
    mainloop::add_signal(libc::SIGTRAP, Some(blackbox::on_request));
}

/// Starts the log without a target.
///
/// # Safety
/// The arguments are those of main(), or 0 and null.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_log_preinit(entity: Text, argc: c_int, argv: *const Text) {
    // SAFETY: the arguments of main() are `argc` strings
    let arguments = unsafe { arguments(argc, argv) };
    start(entity.owned().as_deref(), &arguments);
}

/// Starts the log, and opens its targets.
///
/// # Safety
/// As for `crm_log_preinit()`.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_log_init(
    entity: Text,
    level: u8,
    daemon: gboolean,
    to_stderr: gboolean,
    argc: c_int,
    argv: *const Text,
    quiet: gboolean,
) -> gboolean {
    // SAFETY: the arguments of main() are `argc` strings
    let arguments = unsafe { arguments(argc, argv) };
    let wishes =
        Wishes { level, is_daemon: daemon != GFALSE, has_stderr: to_stderr != GFALSE, has_syslog: quiet == GFALSE };
    wishes.open(entity.owned().as_deref(), &arguments);
    GTRUE
}

/// Starts a tool's log.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_log_cli_init(entity: Text) -> gboolean {
    let wishes = Wishes { level: Level::Error as u8, is_daemon: false, has_stderr: false, has_syslog: false };
    wishes.open(entity.owned().as_deref(), &[]);
    GTRUE
}

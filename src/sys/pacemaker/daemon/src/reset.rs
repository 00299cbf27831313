//! Resets the host, because it must not continue (`lib/common/watchdog.c`, 2.1.5).

use crate::{Logger, exit, option};
use core_types::{Level, paths};
use nix::{
    sys::{
        reboot::{RebootMode, reboot},
        signal::{Signal, kill},
    },
    unistd::{Pid, getppid, sync},
};
use std::{fs, path::Path};

const PID_FILE: &str = "/run/sbd.pid";
/// Name of sbd's process.
const SBD: &str = "sbd";
/// Maximum length of a process's name in bytes. The kernel cuts longer ones.
const PROCESS_NAME_MAX: usize = 15;
/// File through which the kernel gets requests. It is the same on all virtual hosts of a machine, unless it is hidden there.
const TRIGGER: &str = "/proc/sysrq-trigger";

/// Returns the process id of sbd, which controls the host's watchdog; `None` if it does not run. Checks its pid file first, then
/// all processes.
#[must_use]
pub fn sbd_pid() -> Option<u32> {
    let runs_sbd =
        |pid: &u32| fs::read_link(format!("/proc/{pid}/exe")).is_ok_and(|program| program == Path::new(paths::SBD));
    let written = fs::read_to_string(PID_FILE).ok().and_then(|text| text.trim().parse().ok());
    written.filter(runs_sbd).or_else(|| find_process(SBD))
}

/// Returns whether a process is one of sbd's, by its name.
#[must_use]
pub fn is_sbd(pid: u32) -> bool {
    sys_os::process_name(pid).is_some_and(|name| name == SBD)
}

/// Returns the id of a process with this name; `None` if there is none. Ignores case, and compares only the first
/// `PROCESS_NAME_MAX` bytes.
#[must_use]
pub fn find_process(name: &str) -> Option<u32> {
    let name = &name[..name.len().min(PROCESS_NAME_MAX)];
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let mut pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
    pids.find(|pid| sys_os::process_name(*pid).is_some_and(|found| found.eq_ignore_ascii_case(name)))
}

/// Returns whether the settings trace the reference's function for resets, or its file. That turns a reset into an exit.
fn is_traced(setting: &dyn Fn(&str) -> Option<String>) -> bool {
    let names = |name, wanted: &str| setting(name).is_some_and(|list| list.split(',').any(|item| item == wanted));
    names("trace_functions", "pcmk__panic") || names("trace_files", "watchdog.c")
}

/// A value of `PCMK_panic_action`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PanicAction {
    /// Whether the file systems are synced first.
    must_sync: bool,
    /// The request for [`TRIGGER`].
    request: &'static str,
    /// The request for reboot(2), if the host still runs after the first one.
    mode: RebootMode,
}

impl PanicAction {
    const REBOOT: PanicAction = PanicAction { must_sync: false, request: "b", mode: RebootMode::RB_AUTOBOOT };

    /// Parses a value in any case. Returns `None` for an unknown one.
    pub(crate) fn parse(text: &str) -> Option<PanicAction> {
        let text = text.to_ascii_lowercase();
        let after_sync = text.strip_prefix("sync-");
        let reboot = PanicAction { must_sync: after_sync.is_some(), ..PanicAction::REBOOT };
        match after_sync.unwrap_or(&text) {
            "" | "reboot" => Some(reboot),
            "crash" => Some(PanicAction { request: "c", ..reboot }),
            "off" => Some(PanicAction { request: "o", mode: RebootMode::RB_POWER_OFF, ..reboot }),
            _ => None,
        }
    }
}

/// Resets the host at once. If sbd runs, kills it so that its watchdog resets the host. A process that is not root
/// exits and leaves the reset to pacemakerd. `origin` is the name of the reference's function.
pub fn reset_host(origin: &str, logger: &Logger) -> ! {
    const FUNCTION: &str = "pcmk__panic";
    let log = |text: &str| logger.log(Level::Emergency, FUNCTION, text);
    if is_traced(&option) {
        log(&format!("Shutting down instead of panicking the node | origin={origin}"));
        std::process::exit(exit::FATAL.into());
    }
    if let Some(pid) = sbd_pid() {
        log(&format!("Signaling sbd[{pid}] to panic the system: {origin}"));
        if kill(Pid::from_raw(pid.cast_signed()), Signal::SIGKILL).is_ok() {
            exit_for_reset();
        }
    }
    log(&format!("Panicking the system directly: {origin}"));
    if sys_os::effective_user() != 0 {
        if getppid().as_raw() == 1
            && let Some(pid) = find_process("pacemakerd")
        {
            log(&format!("Signaling pacemakerd[{pid}] to panic"));
            let _ignored = kill(Pid::from_raw(pid.cast_signed()), Signal::SIGQUIT); // nothing else can be done
        }
        std::process::exit(exit::RESET.into());
    }
    let action = option("panic_action").and_then(|text| PanicAction::parse(&text)).unwrap_or(PanicAction::REBOOT);
    if action.must_sync {
        sync();
    }
    if let Err(error) = fs::write(TRIGGER, action.request) {
        log(&format!("Opening sysrq-trigger failed: {error}"));
    }
    let Err(error) = reboot(action.mode);
    log(&format!("Reboot failed: {error}"));
    exit_for_reset()
}

/// Ends the process so that pacemakerd resets the host or, without it, the node stays down.
fn exit_for_reset() -> ! {
    let code = if getppid().as_raw() > 1 { exit::RESET } else { exit::FATAL };
    std::process::exit(code.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_choose_the_kind_of_reset() {
        for (text, must_sync, request, mode) in [
            ("", false, "b", RebootMode::RB_AUTOBOOT),
            ("Crash", false, "c", RebootMode::RB_AUTOBOOT),
            ("sync-crash", true, "c", RebootMode::RB_AUTOBOOT),
            ("sync-reboot", true, "b", RebootMode::RB_AUTOBOOT),
            ("off", false, "o", RebootMode::RB_POWER_OFF),
            ("sync-off", true, "o", RebootMode::RB_POWER_OFF),
        ] {
            assert_eq!(PanicAction::parse(text), Some(PanicAction { must_sync, request, mode }), "{text}");
        }
        assert_eq!(PanicAction::parse("sync-other"), None);
        assert!(is_traced(&|name| (name == "trace_functions").then(|| "main,pcmk__panic".to_owned())));
        assert!(!is_traced(&|_| Some("main".to_owned())));
    }
}

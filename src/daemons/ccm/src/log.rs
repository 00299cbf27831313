//! Sets up the log from Heartbeat's environment, and selects the lines for it.

use core_types::Level;
use sys_os::variable;

/// The daemon's log.
pub(crate) struct Log {
    verbosity: u8,
    targets: sys_heartbeat::Log,
}

impl Log {
    /// Returns a log that uses syslog's facility `daemon` until Heartbeat names its own.
    pub(crate) fn new(verbosity: u8) -> Log {
        let inherited = variable("HA_debug").and_then(|level| level.parse().ok()).unwrap_or(0);
        let file = |name| variable(name).map(Into::into);
        let mut targets = sys_heartbeat::Log::new(c"ccm", file("HA_logfile"), file("HA_debugfile"));
        targets.set_facility(Some(nix::libc::LOG_DAEMON));
        Log { verbosity: verbosity.max(inherited), targets }
    }

    /// Selects the facility of syslog. One that is not positive stands for `logfacility none`.
    pub(crate) fn set_facility(&mut self, facility: i32) {
        self.targets.set_facility((facility > 0).then_some(facility));
    }

    pub(crate) fn change_verbosity(&mut self, step: i8) {
        self.verbosity = self.verbosity.saturating_add_signed(step);
    }

    /// Logs a line. Standard error gets all lines of a verbose daemon, and otherwise only errors.
    pub(crate) fn write(&self, level: Level, text: &str) {
        let is_verbose = self.verbosity > 0;
        if is_verbose || level < Level::Debug {
            let line = self.targets.write(level, text);
            if is_verbose || level <= Level::Error {
                sys_os::print_error(line);
            }
        }
    }
}

//! A fake watchdog.

use crate::Shared;
use core_corosync_engine::service::Watchdog;
use core_types::CsError;

/// A `/dev/watchdog` that records what is done with it.
#[derive(Debug, Default)]
pub struct FakeWatchdog {
    /// Whether it is open.
    pub open: bool,
    /// Its timeout, in seconds.
    pub seconds: u32,
    /// The longest timeout that it accepts, in seconds.
    pub max: u32,
    /// Number of times it was kept alive.
    pub kept: u32,
}

impl Watchdog for Shared<FakeWatchdog> {
    fn open(&mut self, device: &str) -> Result<String, CsError> {
        if device != "/dev/watchdog" {
            return Err(CsError::NotExist);
        }
        let mut watchdog = self.borrow_mut();
        (watchdog.open, watchdog.seconds) = (true, 60);
        Ok("Dog".into())
    }
    fn is_open(&self) -> bool {
        self.borrow().open
    }
    fn timeout(&self) -> u32 {
        self.borrow().seconds
    }
    fn set_timeout(&mut self, seconds: u32) {
        let mut watchdog = self.borrow_mut();
        watchdog.seconds = seconds.min(watchdog.max);
    }
    fn enable(&mut self) {}
    fn keep_alive(&mut self) {
        let mut watchdog = self.borrow_mut();
        watchdog.kept += u32::from(watchdog.open);
    }
    fn close(&mut self) -> Result<(), CsError> {
        self.borrow_mut().open = false;
        Ok(())
    }
}

//! Gives the services access to the hardware watchdog.

use core_corosync_engine::service::Watchdog;
use core_types::CsError;
use std::io;

/// The watchdog device, or `None` until a service opens it.
#[derive(Default)]
pub(crate) struct HardwareWatchdog(Option<sys_os::machine::Watchdog>);

impl Watchdog for HardwareWatchdog {
    fn open(&mut self, device: &str) -> Result<String, CsError> {
        let opened = sys_os::machine::Watchdog::open(device).map_err(|error| match error.kind() {
            io::ErrorKind::NotFound | io::ErrorKind::PermissionDenied => CsError::NotExist,
            _ => CsError::Access,
        })?;
        let identity = opened.identity().unwrap_or_default();
        self.0 = Some(opened);
        Ok(identity)
    }

    fn is_open(&self) -> bool {
        self.0.is_some()
    }

    fn timeout(&self) -> u32 {
        self.0.as_ref().and_then(|device| device.timeout().ok()).unwrap_or(0)
    }

    fn set_timeout(&mut self, seconds: u32) {
        self.on_device(|device| device.set_timeout(seconds));
    }

    fn enable(&mut self) {
        self.on_device(sys_os::machine::Watchdog::enable);
    }

    fn keep_alive(&mut self) {
        self.on_device(sys_os::machine::Watchdog::keep_alive);
    }

    fn close(&mut self) -> Result<(), CsError> {
        self.0.take().map_or(Ok(()), |device| device.close().map_err(|_| CsError::FailedOperation))
    }
}

impl HardwareWatchdog {
    /// Sends a request to the device, if it is open. Ignores errors, as not every device supports every request.
    fn on_device(&self, request: impl FnOnce(&sys_os::machine::Watchdog) -> io::Result<()>) {
        let _ignored = self.0.as_ref().map(request); // the device may not support it
    }
}

//! The interface to the hardware watchdog.

use core_types::CsError;

/// The hardware watchdog, which restarts the machine unless it is kept alive. Functions do nothing while it is not open.
pub trait Watchdog {
    /// Opens a device and returns its own name. Returns `NotExist` if there is no writable device, or `Access` if it cannot be
    /// opened.
    fn open(&mut self, device: &str) -> Result<String, CsError>;
    /// Returns whether the device is open.
    fn is_open(&self) -> bool;
    /// Returns the timeout in seconds, or 0 if it is unknown or no device is open.
    fn timeout(&self) -> u32;
    /// Requests a timeout in seconds. The device may ignore it: [`Watchdog::timeout`] returns the actual one.
    fn set_timeout(&mut self, seconds: u32);
    /// Enables the device.
    fn enable(&mut self);
    /// Delays the restart by one timeout.
    fn keep_alive(&mut self);
    /// Disables the device (magic close) and closes it.
    fn close(&mut self) -> Result<(), CsError>;
}

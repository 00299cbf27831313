//! The hardware watchdog (`linux/watchdog.h`).

use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::os::fd::AsRawFd;

/// `struct watchdog_info`.
#[repr(C)]
struct Info {
    options: u32,
    firmware_version: u32,
    identity: [u8; 32],
}

/// `WDIOS_ENABLECARD`
const ENABLE: i32 = 2;

/// The ioctl numbers. Their direction is the one in the kernel's header. The kernel itself differs: it reads the
/// options of a request that is declared to fill them.
mod request {
    use super::Info;
    use nix::{request_code_read, request_code_readwrite};

    const KIND: u8 = b'W';
    pub(super) const GET_SUPPORT: libc::Ioctl = request_code_read!(KIND, 0, size_of::<Info>());
    pub(super) const SET_OPTIONS: libc::Ioctl = request_code_read!(KIND, 4, size_of::<i32>());
    pub(super) const KEEP_ALIVE: libc::Ioctl = request_code_read!(KIND, 5, size_of::<i32>());
    pub(super) const SET_TIMEOUT: libc::Ioctl = request_code_readwrite!(KIND, 6, size_of::<i32>());
    pub(super) const GET_TIMEOUT: libc::Ioctl = request_code_read!(KIND, 7, size_of::<i32>());
}

nix::ioctl_read_bad!(get_support, request::GET_SUPPORT, Info);
nix::ioctl_write_ptr_bad!(set_options, request::SET_OPTIONS, i32);
nix::ioctl_read_bad!(keep_alive, request::KEEP_ALIVE, i32);
nix::ioctl_readwrite_bad!(set_timeout, request::SET_TIMEOUT, i32);
nix::ioctl_read_bad!(get_timeout, request::GET_TIMEOUT, i32);

/// An open watchdog device. If it is dropped without [`Watchdog::close`], the machine restarts.
#[derive(Debug)]
pub struct Watchdog(File);

impl Watchdog {
    /// Opens a device. This switches most devices on.
    pub fn open(device: &str) -> io::Result<Watchdog> {
        Ok(Watchdog(OpenOptions::new().write(true).open(device)?))
    }

    /// Returns the name that the device reports.
    pub fn identity(&self) -> io::Result<String> {
        let mut info = Info { options: 0, firmware_version: 0, identity: [0; 32] };
        // SAFETY: an open descriptor and the structure that this request fills
        unsafe { get_support(self.0.as_raw_fd(), &mut info) }?;
        let name = info.identity.split(|&byte| byte == 0).next().unwrap_or_default();
        Ok(String::from_utf8_lossy(name).into_owned())
    }

    /// Returns the timeout, in seconds.
    pub fn timeout(&self) -> io::Result<u32> {
        let mut seconds = 0;
        // SAFETY: an open descriptor and the int that this request fills
        unsafe { get_timeout(self.0.as_raw_fd(), &mut seconds) }?;
        Ok(u32::try_from(seconds).unwrap_or(0))
    }

    /// Requests a timeout, in seconds.
    pub fn set_timeout(&self, seconds: u32) -> io::Result<()> {
        let mut seconds = i32::try_from(seconds).unwrap_or(i32::MAX);
        // SAFETY: an open descriptor and the int that this request reads and fills
        unsafe { set_timeout(self.0.as_raw_fd(), &mut seconds) }?;
        Ok(())
    }

    /// Switches the device on.
    pub fn enable(&self) -> io::Result<()> {
        // SAFETY: an open descriptor and the int that this request reads
        unsafe { set_options(self.0.as_raw_fd(), &ENABLE) }?;
        Ok(())
    }

    /// Restarts the timeout.
    pub fn keep_alive(&self) -> io::Result<()> {
        let mut unused = 0;
        // SAFETY: an open descriptor and an int that this request may fill
        unsafe { keep_alive(self.0.as_raw_fd(), &mut unused) }?;
        Ok(())
    }

    /// Switches the device off with the "magic close".
    pub fn close(mut self) -> io::Result<()> {
        self.0.write_all(b"V")
    }
}

#[cfg(test)]
mod tests {
    use super::request;
    use std::process::{Command, Stdio};

    /// Prints the ioctl numbers of this architecture's header.
    const HEADER: &str = r#"
#include <linux/watchdog.h>
#include <stdio.h>
#include <sys/ioctl.h>
int main(void) {
    printf("%lu %lu %lu %lu %lu", (unsigned long)WDIOC_GETSUPPORT, (unsigned long)WDIOC_SETOPTIONS,
        (unsigned long)WDIOC_KEEPALIVE, (unsigned long)WDIOC_SETTIMEOUT, (unsigned long)WDIOC_GETTIMEOUT);
}
"#;

    #[test]
    fn ioctl_numbers_match_the_kernel_header() {
        let temporary = tempfile::tempdir().expect("a temporary directory");
        let program = temporary.path().join("watchdog");
        let mut cc = Command::new("cc");
        let mut cc = cc.args(["-x", "c", "-", "-o"]).arg(&program).stdin(Stdio::piped()).spawn().unwrap();
        std::io::Write::write_all(&mut cc.stdin.take().unwrap(), HEADER.as_bytes()).unwrap();
        assert!(cc.wait().unwrap().success());
        let printed = Command::new(&program).output().unwrap().stdout;
        let numbers = [
            request::GET_SUPPORT,
            request::SET_OPTIONS,
            request::KEEP_ALIVE,
            request::SET_TIMEOUT,
            request::GET_TIMEOUT,
        ];
        assert_eq!(String::from_utf8(printed).unwrap(), numbers.map(|number| number.to_string()).join(" "));
    }
}

//! A socket in a program that may close it behind the library's back, as a daemon does with all that it has inherited.

use std::mem::ManuallyDrop;
use std::ops::Deref;
use std::os::fd::{AsRawFd, OwnedFd};

/// A descriptor that is closed on drop. With debug assertions, `OwnedFd` would abort the program if it is closed already.
#[derive(Debug)]
pub(super) struct Socket(ManuallyDrop<OwnedFd>);

impl From<OwnedFd> for Socket {
    fn from(socket: OwnedFd) -> Socket {
        Socket(ManuallyDrop::new(socket))
    }
}

impl Deref for Socket {
    type Target = OwnedFd;

    fn deref(&self) -> &OwnedFd {
        &self.0
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        // SAFETY: close(2): this value owns the descriptor, and nothing uses it afterwards
        unsafe { libc::close(self.0.as_raw_fd()) };
    }
}

//! A program to run, its standard input, and how it ends.

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::sys::memfd::{MFdFlags, memfd_create};
use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, Seek, Write};
use std::os::fd::OwnedFd;
use std::path::Path;

/// A program to run.
#[derive(Clone, Copy, Debug)]
pub struct Program<'a> {
    /// The file.
    pub path: &'a Path,
    /// Its arguments.
    pub arguments: &'a [&'a OsStr],
    /// Changes to the parent's environment. `None` removes a variable.
    pub environment: &'a [(&'a OsStr, Option<&'a OsStr>)],
    /// The user and group that it runs as, without supplementary groups. `None` keeps the parent's.
    pub user: Option<(u32, u32)>,
    /// Its standard input.
    pub input: Input<'a>,
}

/// A child's standard input.
#[derive(Clone, Copy, Debug)]
pub enum Input<'a> {
    /// /dev/null.
    Nothing,
    /// The parent's.
    Inherit,
    /// This text.
    Text(&'a [u8]),
}

/// The way in which a child ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// It exited with this code.
    Code(i32),
    /// It was ended by this signal.
    Signal(i32),
}

impl Exit {
    /// Returns a signal's description from strsignal(3).
    #[must_use]
    pub fn describe_signal(signal: i32) -> String {
        // SAFETY: strsignal(3) returns a text that stays until the thread's next call; it is copied at once.
        let text = unsafe {
            let text = libc::strsignal(signal);
            (!text.is_null()).then(|| std::ffi::CStr::from_ptr(text))
        };
        text.map_or_else(|| format!("Unknown signal {signal}"), |text| text.to_string_lossy().into_owned())
    }
}

/// Returns a descriptor from which a child reads a text: a pipe, or a file in memory if the text is too long for a pipe. The text
/// is written while this process has the pipe's read end, so that SIGPIPE can't occur.
pub(crate) fn readable_text(text: &[u8]) -> io::Result<OwnedFd> {
    let (reader, writer) = nix::unistd::pipe2(OFlag::O_CLOEXEC)?;
    if let Ok(size) = i32::try_from(text.len()) {
        let _ignored = fcntl(&writer, FcntlArg::F_SETPIPE_SZ(size)); // the default size stays
    }
    fcntl(&writer, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
    let mut rest = text;
    while !rest.is_empty() {
        match nix::unistd::write(&writer, rest) {
            Ok(written) => rest = &rest[written.min(rest.len())..],
            Err(Errno::EINTR) => {}
            Err(Errno::EAGAIN) => return file_in_memory(text),
            Err(errno) => return Err(errno.into()),
        }
    }
    Ok(reader)
}

/// Returns an anonymous file (memfd_create(2)) that contains the text, positioned at its start.
fn file_in_memory(text: &[u8]) -> io::Result<OwnedFd> {
    let mut file = File::from(memfd_create(c"input", MFdFlags::MFD_CLOEXEC)?);
    file.write_all(text)?;
    file.rewind()?;
    Ok(file.into())
}

/// Returns an error's errno, or `EINVAL` if it has none.
pub(crate) fn errno(error: &io::Error) -> Errno {
    error.raw_os_error().map_or(Errno::EINVAL, Errno::from_raw)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_in_memory_are_read_from_their_beginning() {
        let file = file_in_memory(b"text").unwrap();
        assert_eq!(io::read_to_string(File::from(file)).unwrap(), "text");
    }
}

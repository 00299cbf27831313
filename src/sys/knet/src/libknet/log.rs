//! libknet's log: fixed-size records from a pipe.

use super::ffi;
use crate::LogLine;
use core_types::Level;
use nix::errno::Errno;
use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

/// The read end of libknet's log pipe. Reads never block.
#[derive(Debug)]
pub(super) struct LogReader(pub(super) OwnedFd);

const RECORD: usize = size_of::<ffi::knet_log_msg>();

impl LogReader {
    /// Returns the next line, or `None` if there is none. A record is written at once and is shorter than a pipe's
    /// atomic size, so it is never read in part.
    pub(super) fn next(&self) -> io::Result<Option<LogLine>> {
        let mut record = [0u8; RECORD];
        match nix::unistd::read(&self.0, &mut record) {
            Ok(RECORD) => Ok(Some(decode(&record))),
            Ok(_) | Err(Errno::EAGAIN) => Ok(None),
            Err(errno) => Err(errno.into()),
        }
    }
}

impl AsFd for LogReader {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

/// Converts a `knet_log_msg` to a log line. Unknown levels become debug.
fn decode(record: &[u8; RECORD]) -> LogLine {
    let at = std::mem::offset_of!(ffi::knet_log_msg, msg);
    let text = record[at..].split(|&byte| byte == 0).next().unwrap_or_default();
    let level = match u32::from(record[std::mem::offset_of!(ffi::knet_log_msg, msglevel)]) {
        ffi::KNET_LOG_ERR => Level::Error,
        ffi::KNET_LOG_WARN => Level::Warning,
        ffi::KNET_LOG_INFO => Level::Info,
        _ => Level::Debug,
    };
    let subsystem = subsystem_name(record[std::mem::offset_of!(ffi::knet_log_msg, subsystem)]);
    LogLine { level, subsystem, text: String::from_utf8_lossy(text).into_owned() }
}

/// Returns libknet's name for the subsystem with this number, such as `link`.
fn subsystem_name(number: u8) -> String {
    // SAFETY: knet_log_get_subsystem_name(3) accepts any number and returns a static string
    let name = unsafe { std::ffi::CStr::from_ptr(ffi::knet_log_get_subsystem_name(number)) };
    name.to_string_lossy().into_owned()
}

//! Keeps the flight data ("blackbox"): the newest log lines of every level. Stores it on demand and when the process
//! crashes.
//!
//! Counterpart: `corosync_blackbox_write_to_file()` and `sigsegv_handler()` in `main.c` (3.1.7). The recorder is
//! global, as a crash handler can reach nothing else. Storing it allocates no memory.

use core_log::Blackbox;
use core_types::Level;
use std::fmt;
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{OpenOptionsExt, symlink};
use std::path::{Path, PathBuf};
use std::str::from_utf8;
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::Duration;

/// The map key whose change stores the flight data.
pub(crate) const TRIGGER: &str = "runtime.blackbox.dump_flight_data";

/// Maximum length of a file's path, in bytes.
const PATH_MAX: usize = 512;

static RECORDER: Mutex<Option<Blackbox>> = Mutex::new(None);
static DIRECTORY: OnceLock<PathBuf> = OnceLock::new();

/// The reason why the flight data was not stored completely.
pub(crate) enum NotStored {
    File(io::Error),
    /// The file was written, but not the link to the newest file.
    Link {
        to: String,
        link: String,
    },
}

/// Starts to record flight data, or stops and discards it.
pub(crate) fn set_enabled(on: bool) {
    let mut recorder = RECORDER.lock().unwrap_or_else(PoisonError::into_inner);
    if on {
        recorder.get_or_insert_with(Blackbox::new);
    } else {
        *recorder = None;
    }
}

/// Sets the directory for flight data. Only the first call counts.
pub(crate) fn set_directory(directory: &Path) {
    DIRECTORY.get_or_init(|| directory.to_owned());
}

/// Adds a log line with the current time to the flight data. Does nothing if recording is disabled.
pub(crate) fn record(subsystem: &str, level: Level, text: fmt::Arguments<'_>) {
    let mut recorder = RECORDER.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(recorder) = &mut *recorder {
        recorder.record(subsystem, level, Duration::from_nanos(crate::clock::wall()), text);
    }
}

/// Writes the flight data to a new file and points the link `fdata` to it.
pub(crate) fn store() -> Result<(), NotStored> {
    let (mut file, mut link) = ([0; PATH_MAX], [0; PATH_MAX]);
    let now = sys_os::log_time();
    let (year, month, day) = (now.year, now.month, now.day);
    let (hour, minute, second, pid) = (now.hour, now.minute, now.second, std::process::id());
    let name = format_args!("fdata-{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}-{pid}");
    let file = format_path(&mut file, name).map_err(NotStored::File)?;
    let link = format_path(&mut link, format_args!("fdata")).map_err(NotStored::File)?;
    write_file(file).map_err(NotStored::File)?;
    let _ignored = fs::remove_file(link); // there may be no link yet
    symlink(file, link).map_err(|_| NotStored::Link { to: file.to_owned(), link: link.to_owned() })
}

/// Writes the flight data to a file in libqb's format. Fails if recording is disabled or a line is being recorded.
fn write_file(path: &str) -> io::Result<()> {
    // The lock is held while a line is recorded. A crash at that moment stores nothing.
    let Ok(recorder) = RECORDER.try_lock() else { return Err(io::ErrorKind::WouldBlock.into()) };
    let Some(recorder) = &*recorder else { return Err(io::Error::from_raw_os_error(libc::ENOENT)) };
    let mut file = OpenOptions::new().write(true).create(true).truncate(true).mode(0o700).open(path)?;
    file.write_all(&recorder.header())?;
    let (first, second) = recorder.records();
    file.write_all(first)?;
    file.write_all(second)?;
    file.set_len(recorder.file_size())
}

/// Formats the path of a file in the state directory into `buffer`, without allocating. Fails if the directory is not
/// set, or if the path is too long or not UTF-8.
fn format_path<'a>(buffer: &'a mut [u8], name: fmt::Arguments<'_>) -> io::Result<&'a str> {
    let directory = DIRECTORY.get().ok_or(io::ErrorKind::NotFound)?;
    let mut rest = &mut *buffer;
    rest.write_all(directory.as_os_str().as_bytes())?;
    rest.write_all(b"/")?;
    rest.write_fmt(name)?;
    let length = PATH_MAX - rest.len();
    from_utf8(&buffer[..length]).map_err(|_| io::ErrorKind::InvalidFilename.into())
}

//! The blackbox: the newest log lines of every level. It is stored on request, after errors and when the process crashes.
//!
//! Counterpart: `crm_enable_blackbox()` and `crm_write_blackbox()` in `lib/common/logging.c` (2.1.5). `qb-blackbox` prints its
//! files. There is one per process, because a crash handler can only find static data.

use core_log::Blackbox;
use core_types::{Level, paths::BLACKBOXES};
use std::fs::OpenOptions;
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Mutex, OnceLock, PoisonError};

static RECORDER: Mutex<Option<Blackbox>> = Mutex::new(None);
/// Avoids the lock when nothing is recorded.
static IS_ENABLED: AtomicBool = AtomicBool::new(false);
static STORED: AtomicU32 = AtomicU32::new(0);
/// The path of the file for a crash. Other files have the same path and a number.
static PATH: OnceLock<PathBuf> = OnceLock::new();

pub(crate) fn is_enabled() -> bool {
    IS_ENABLED.load(Ordering::Relaxed)
}

/// Starts recording. Returns the path of the file for a crash.
pub(crate) fn enable(daemon: &str) -> &'static Path {
    let path = PATH.get_or_init(|| PathBuf::from(format!("{BLACKBOXES}/{daemon}-{}", std::process::id())));
    RECORDER.lock().unwrap_or_else(PoisonError::into_inner).get_or_insert_with(Blackbox::new);
    IS_ENABLED.store(true, Ordering::Relaxed);
    path
}

/// Stores the blackbox, if it is enabled. A signal handler may call this.
pub(crate) fn store_after_crash() {
    if let Some(path) = PATH.get() {
        let _ignored = write(path); // the process is about to end
    }
}

/// Stops recording and discards the recorded lines.
pub(crate) fn disable() {
    IS_ENABLED.store(false, Ordering::Relaxed);
    *RECORDER.lock().unwrap_or_else(PoisonError::into_inner) = None;
}

/// Adds a log line with the current time to the blackbox. Does nothing while the blackbox is disabled.
pub(crate) fn record(function: &str, level: Level, text: &str) {
    let mut recorder = RECORDER.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(recorder) = &mut *recorder {
        let now = crate::time_of_day();
        recorder.record(function, level, now, format_args!("{text}"));
    }
}

/// Writes the recorded lines to a new file and starts an empty record. Returns the file's path.
pub(crate) fn store() -> io::Result<PathBuf> {
    let number = STORED.fetch_add(1, Ordering::Relaxed) + 1;
    let path = PATH.get().ok_or(io::ErrorKind::NotFound)?;
    let path = PathBuf::from(format!("{}.{number}", path.display()));
    write(&path)?;
    if let Some(recorder) = &mut *RECORDER.lock().unwrap_or_else(PoisonError::into_inner) {
        *recorder = Blackbox::new();
    }
    Ok(path)
}

/// Writes the recorded lines to a file. Allocates nothing and waits for no lock, because a crash may happen anywhere.
/// `WouldBlock` if the blackbox is in use, `NotFound` if it is disabled.
fn write(path: &Path) -> io::Result<()> {
    let Ok(recorder) = RECORDER.try_lock() else { return Err(io::ErrorKind::WouldBlock.into()) };
    let Some(recorder) = &*recorder else { return Err(io::ErrorKind::NotFound.into()) };
    let mut file = OpenOptions::new().write(true).create(true).truncate(true).mode(0o700).open(path)?;
    file.write_all(&recorder.header())?;
    let (first, second) = recorder.records();
    file.write_all(first)?;
    file.write_all(second)?;
    file.set_len(recorder.file_size())
}

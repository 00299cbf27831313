//! Reads the state of sbd's devices and of DRBD. Other processes do the reading, because a broken disk may never answer.
//!
//! The web service may open no disk. It gets sbd's timeouts from [`serve_sbd`], which reads nothing from its clients.

use crate::drbd::Drbd;
use core_diagnosis::Variables;
use core_types::paths;
use std::{
    collections::HashMap,
    fs::File,
    io::{self, ErrorKind, Write},
    os::{
        fd::AsFd,
        unix::net::{UnixListener, UnixStream},
    },
    path::Path,
    process::Stdio,
    time::{Duration, Instant},
};
use tokio::{
    process::Command,
    sync::Mutex,
    task::{JoinHandle, spawn_blocking},
    time::timeout,
};

/// How a device of sbd begins: a mark and the version of the format.
const SBD_MARK: &[u8] = b"SBD_SBD_\x02";
/// Where its header has the timeouts `watchdog` and `msgwait`, as big-endian numbers of 32 bits.
const SBD_TIMEOUT_OFFSETS: [usize; 2] = [16, 28];
/// The socket of the unit `cluster-status-sbd`, and the timeout for its answer, which allows for three broken devices.
const SBD_SOCKET: &str = "/run/cluster-status-sbd.socket";
const SBD_TIMEOUT: Duration = TOOL_TIMEOUT.saturating_mul(4);
const DRBDSETUP: &str = "/sbin/drbdsetup";
/// Folder in which DRBD's handler for split-brain leaves a file for each volume, and how their names begin.
const SPLIT_BRAINS: (&str, &str) = ("/var/run/drbd/splitbrain", "drbd-split-brain-detected-");
/// Time limit for a tool. A disk that needs longer counts as broken.
const TOOL_TIMEOUT: Duration = Duration::from_secs(5);
/// Time for which an answer is used again, so that many requests do not start many processes.
const CACHE_TIME: Duration = Duration::from_secs(5);

/// What was found, or `None` if that failed, and the time that it took.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Answer<T> {
    pub(crate) found: Option<T>,
    pub(crate) took: Duration,
}

/// A device of sbd: its path, and the timeouts `watchdog` and `msgwait` in seconds if it can be read.
pub(crate) type Device = (String, Option<[u32; 2]>);

/// The state of all disks. What is not installed is `None`.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct State {
    pub(crate) sbd: Option<Answer<Vec<Device>>>,
    pub(crate) drbd: Option<Answer<Drbd>>,
}

/// Reads the state of disks on request.
#[derive(Debug, Default)]
pub(crate) struct Disks(Mutex<Reader>);

#[derive(Debug, Default)]
struct Reader {
    last: State,
    /// When its parts were read.
    sbd_read_at: Option<Instant>,
    drbd_read_at: Option<Instant>,
    /// Tools that did not end in time, by what they read. They are not started again before that.
    hanging: HashMap<String, JoinHandle<Option<Vec<u8>>>>,
}

impl Disks {
    /// Returns the state of sbd's devices. Reads them only if the last result is older than `age_max`.
    pub(crate) async fn sbd(&self, age_max: Duration) -> Option<Answer<Vec<Device>>> {
        let mut reader = self.0.lock().await;
        if reader.sbd_read_at.is_none_or(|at| at.elapsed() >= age_max) {
            let begin = Instant::now();
            let mut sbd = reader.read_sbd().await;
            if let Some(denied) = sbd.as_mut().filter(|answer| answer.found.is_none()) {
                denied.found =
                    timeout(SBD_TIMEOUT, spawn_blocking(ask_for_sbd)).await.ok().and_then(Result::ok).flatten();
                denied.took = begin.elapsed();
            }
            reader.last.sbd = sbd;
            reader.sbd_read_at = Some(Instant::now());
        }
        reader.last.sbd.clone()
    }

    /// Returns the state of sbd's devices and of DRBD.
    pub(crate) async fn state(&self) -> State {
        self.sbd(CACHE_TIME).await;
        let mut reader = self.0.lock().await;
        if reader.drbd_read_at.is_none_or(|at| at.elapsed() >= CACHE_TIME) {
            reader.last.drbd = reader.read_drbd().await;
            reader.drbd_read_at = Some(Instant::now());
        }
        reader.last.clone()
    }
}

/// Sends each client the timeouts of sbd's devices as JSON, for ever. Standard input is the listening socket.
pub(crate) async fn serve_sbd() -> io::Result<()> {
    let listener = UnixListener::from(io::stdin().as_fd().try_clone_to_owned()?);
    // This fails for a terminal, which must not be left non-blocking.
    listener.local_addr()?;
    listener.set_nonblocking(true)?;
    let listener = tokio::net::UnixListener::from_std(listener)?;

    let mut reader = Reader::default();
    loop {
        let mut client = listener.accept().await?.0.into_std()?;
        let Some(devices) = reader.read_sbd().await.and_then(|answer| answer.found) else { continue };
        // The answer fits into the socket's buffer.
        let _ignored = client.write_all(&serde_json::to_vec(&devices)?); // it may be gone
    }
}

/// Returns the answer of [`serve_sbd`], if there is one.
fn ask_for_sbd() -> Option<Vec<Device>> {
    let server = UnixStream::connect(SBD_SOCKET).ok()?;
    server.set_read_timeout(Some(SBD_TIMEOUT)).ok()?;
    serde_json::from_reader(io::BufReader::new(server)).ok()
}

impl Reader {
    /// Reads the timeouts of each configured device. Returns `None` if sbd or its configuration is missing. The answer is
    /// empty if this user may not open a device or the configuration.
    async fn read_sbd(&mut self) -> Option<Answer<Vec<Device>>> {
        let begin = Instant::now();
        let Ok(configuration) = sbd_configuration() else { return Some(Answer::default()) };
        let mut devices = Vec::new();
        for path in devices_in(&configuration?) {
            if File::open(&path).is_err_and(|error| error.kind() == ErrorKind::PermissionDenied) {
                // the device may be well
                return Some(Answer { found: None, took: begin.elapsed() });
            }
            // `sbd dump` would need the right to write
            let header = self.run_tool("dd", &[&format!("if={path}"), "iflag=direct", "bs=4096", "count=1"]).await;
            devices.push((path, header.as_deref().and_then(timeouts_in)));
        }
        Some(Answer { found: Some(devices), took: begin.elapsed() })
    }

    /// Reads DRBD's resources with `drbdsetup`, and the recorded split-brains. Returns `None` if the tool is not
    /// installed.
    async fn read_drbd(&mut self) -> Option<Answer<Drbd>> {
        let begin = Instant::now();
        if !Path::new(DRBDSETUP).exists() {
            return None;
        }
        let events = self.run_tool(DRBDSETUP, &["events2", "--now", "--statistics"]).await;
        let split_brains = split_brains(Path::new(SPLIT_BRAINS.0));
        let found = events.map(|events| Drbd::parse(&String::from_utf8_lossy(&events), split_brains));
        Some(Answer { found, took: begin.elapsed() })
    }

    /// Returns a tool's output, or `None` if it fails or exceeds [`TOOL_TIMEOUT`]. A tool that hangs is left running,
    /// and the same command is not started again until it ends.
    async fn run_tool(&mut self, tool: &str, arguments: &[&str]) -> Option<Vec<u8>> {
        let name = format!("{tool} {}", arguments.join(" "));
        if self.hanging.get(&name).is_some_and(|earlier| !earlier.is_finished()) {
            return None;
        }
        self.hanging.remove(&name);
        let mut command = Command::new(tool);
        command.args(arguments).stdin(Stdio::null()).stderr(Stdio::null()).kill_on_drop(true);
        let mut run = tokio::spawn(async move {
            let output = command.output().await.ok()?;
            output.status.success().then_some(output.stdout)
        });
        match timeout(TOOL_TIMEOUT, &mut run).await {
            Ok(output) => output.ok().flatten(),
            Err(_) => {
                self.hanging.insert(name, run);
                None
            }
        }
    }
}

/// Returns sbd's configuration, or `None` if it or sbd is missing. The error is a text for users.
pub(crate) fn sbd_configuration() -> Result<Option<Variables>, String> {
    if Path::new(paths::SBD).exists() { read_variables(&paths::SBD_CONFIGS) } else { Ok(None) }
}

/// Returns the variables in those files that exist, or `None` if none does.
fn read_variables(paths: &[&str]) -> Result<Option<Variables>, String> {
    let mut files = Vec::new();
    for path in paths {
        match std::fs::read(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            content => files.push(content.map_err(|error| format!("{path}: {error}"))?),
        }
    }
    Ok((!files.is_empty()).then(|| Variables::parse(files)))
}

/// Returns the paths in `SBD_DEVICE`.
fn devices_in(configuration: &Variables) -> Vec<String> {
    let paths = configuration.get("SBD_DEVICE").unwrap_or_default().split(';').map(str::trim);
    paths.filter(|path| !path.is_empty()).map(str::to_owned).collect()
}

/// Returns the timeouts in the first sector of a device, or `None` if sbd has not initialized it.
fn timeouts_in(header: &[u8]) -> Option<[u32; 2]> {
    let [watchdog, msgwait] =
        SBD_TIMEOUT_OFFSETS.map(|offset| header.get(offset..)?.first_chunk().copied().map(u32::from_be_bytes));
    header.starts_with(SBD_MARK).then_some([watchdog?, msgwait?])
}

/// Returns the resources and volumes for which the handler has left a file.
fn split_brains(folder: &Path) -> Vec<[String; 2]> {
    let names = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.file_name());
    let volume = |name: std::ffi::OsString| {
        let (resource, volume) = name.to_str()?.strip_prefix(SPLIT_BRAINS.1)?.rsplit_once('-')?;
        Some([resource.to_owned(), volume.to_owned()])
    };
    names.filter_map(volume).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn devices_are_found_as_sbd_gets_them() {
        let devices = |text: &str| devices_in(&Variables::parse([text])).join("|");
        assert_eq!(devices("SBD_DEVICE=\"/dev/a; /dev/b\"\r\n"), "/dev/a|/dev/b");
        assert_eq!(devices("SBD_DEVICE=\"/dev/a;\\\n/dev/b\"\n"), "/dev/a|/dev/b");
        assert_eq!(devices("\u{feff}# disks\nSBD_DEVICE=/dev/a\n#SBD_DEVICE=/dev/b\n"), "/dev/a");
        assert_eq!(devices("SBD_DEVICE=/dev/a\nSBD_DEVICE='/dev/b;'\n"), "/dev/b");
        assert_eq!(devices("SBD_PACEMAKER=yes\n"), "");
    }

    #[test]
    fn an_unreadable_configuration_is_not_a_missing_one() {
        let directory = tempfile::tempdir().expect("a directory");
        let path = directory.path().to_string_lossy();
        assert!(read_variables(&[&format!("{path}/missing")]).is_ok_and(|found| found.is_none()));
        assert!(read_variables(&[&path]).is_err());
    }

    #[test]
    fn the_header_of_a_device_has_its_timeouts() {
        let header = b"SBD_SBD_\x02\xff\0\0\0\0\x02\0\0\0\0\x05\0\0\0\x02\0\0\0\x01\0\0\x01\x2c";
        assert_eq!(timeouts_in(header), Some([5, 300]));
        assert_eq!(timeouts_in(&header[..31]), None);
        assert_eq!(timeouts_in(&[0; 512]), None);
    }
}

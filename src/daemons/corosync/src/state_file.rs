//! Writes the files in the state directory. A thread does that, because a busy disk can take longer than the token timeout.
//!
//! A second thread syncs them. Nothing waits for that one, since upstream never syncs.

use core_corosync_engine::service::StateDirectory;
use std::fs::{self, File, OpenOptions};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::time::{Duration, Instant};
use std::{io, thread};
use sys_os::Spool;
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};

/// The mode of services' files.
const SERVICE_MODE: u32 = 0o700;
/// Maximum number of writes, and of syncs, that wait for the disk.
const WAITING_MAX: usize = 1000;
/// Time for which a daemon that exits waits for its last writes.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(30);
/// Stack size of the thread that syncs, in bytes. All of it is locked in memory.
const SYNC_STACK: usize = 128 << 10;

/// The name of each file that was written, with the result.
pub(crate) type Results = UnboundedReceiver<(String, io::Result<()>)>;

struct Write {
    name: String,
    mode: u32,
    content: Vec<u8>,
}

/// The directory's path, and the queue of files to sync.
#[derive(Clone)]
struct Disk {
    directory: PathBuf,
    unsynced: SyncSender<PathBuf>,
}

impl Disk {
    /// Starts the thread that syncs.
    fn start(directory: PathBuf) -> io::Result<Disk> {
        let (unsynced, files) = sync_channel::<PathBuf>(WAITING_MAX);
        thread::Builder::new().stack_size(SYNC_STACK).spawn(move || {
            for file in files {
                // A new file survives a power loss only with its directory.
                for path in file.ancestors().take(2) {
                    let _ignored = File::open(path).and_then(|open| open.sync_all()); // this must not stop the daemon
                }
            }
        })?;
        Ok(Disk { directory, unsynced })
    }

    /// Writes over a file, and has it synced. Each file holds one number and is never emptied, so a crash leaves the old or
    /// the new one, and a full disk needs no free block.
    fn write(&self, name: &str, mode: u32, content: &[u8]) -> io::Result<()> {
        let path = self.directory.join(name);
        let file = OpenOptions::new().write(true).create(true).truncate(false).mode(mode).open(&path)?;
        file.write_all_at(content, 0)?;
        if file.metadata()?.len() > content.len() as u64 {
            file.set_len(content.len() as u64)?;
        }

        let _ignored = self.unsynced.try_send(path); // the kernel also writes the file by itself
        Ok(())
    }
}

/// The state directory.
#[derive(Clone)]
pub(crate) struct StateFiles {
    disk: Disk,
    thread: Rc<Spool<Write>>,
}

impl StateFiles {
    /// Starts the threads. The process must not fork afterwards.
    pub(crate) fn start(directory: PathBuf) -> io::Result<(StateFiles, Results)> {
        let (sender, results) = unbounded_channel();
        let disk = Disk::start(directory)?;
        let writer = disk.clone();
        let thread = Spool::start(WAITING_MAX, move |Write { name, mode, content }| {
            let result = writer.write(&name, mode, &content);
            let _ignored = sender.send((name, result)); // the main loop may have ended
        })?;
        Ok((StateFiles { disk, thread: Rc::new(thread) }, results))
    }

    /// Has a file replaced. Returns false if too many writes wait.
    pub(crate) fn write(&self, name: &str, mode: u32, content: &[u8]) -> bool {
        self.thread.send(Write { name: name.to_owned(), mode, content: content.to_vec() })
    }

    /// Replaces a file at once. This is only for the daemon's start.
    pub(crate) fn write_now(&self, name: &str, mode: u32, content: &[u8]) -> io::Result<()> {
        self.disk.write(name, mode, content)
    }

    /// Waits until all files are written, or for [`FLUSH_TIMEOUT`].
    pub(crate) fn flush(&self) {
        self.thread.flush(Instant::now() + FLUSH_TIMEOUT);
    }
}

impl StateDirectory for StateFiles {
    fn load(&self, name: &str) -> Option<Vec<u8>> {
        fs::read(self.disk.directory.join(name)).ok()
    }

    fn save(&mut self, name: &str, content: &[u8]) -> Result<(), String> {
        if self.write(name, SERVICE_MODE, content) {
            Ok(())
        } else {
            Err("too many writes wait for the disk".to_owned())
        }
    }
}

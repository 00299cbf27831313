//! Writes the files in the state directory. A thread does that, because a busy disk can take longer than the token timeout.

use core_service::StateDirectory;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::{Duration, Instant};
use std::{fs, io};
use sys_os::Spool;
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};

/// The mode of services' files.
const SERVICE_MODE: u32 = 0o700;
/// Maximum number of writes that wait for the disk.
const WAITING_MAX: usize = 1000;
/// Time for which a daemon that exits waits for its last writes.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(30);

/// The name of each file that was written, with the result.
pub(crate) type Results = UnboundedReceiver<(String, io::Result<()>)>;

struct Write {
    name: String,
    mode: u32,
    content: Vec<u8>,
}

/// The state directory.
#[derive(Clone)]
pub(crate) struct StateFiles {
    directory: PathBuf,
    thread: Rc<Spool<Write>>,
}

impl StateFiles {
    /// Starts the thread. The process must not fork afterwards.
    pub(crate) fn start(directory: PathBuf) -> io::Result<(StateFiles, Results)> {
        let (sender, results) = unbounded_channel();
        let path = directory.clone();
        let thread = Spool::start(WAITING_MAX, move |Write { name, mode, content }| {
            let result = sys_os::store_file(&path, &name, mode, &content);
            let _ignored = sender.send((name, result)); // the main loop may have ended
        })?;
        Ok((StateFiles { directory, thread: Rc::new(thread) }, results))
    }

    /// Has a file replaced. Returns false if too many writes wait.
    pub(crate) fn write(&self, name: &str, mode: u32, content: &[u8]) -> bool {
        self.thread.send(Write { name: name.to_owned(), mode, content: content.to_vec() })
    }

    /// Replaces a file, and waits for the disk. This is only for the daemon's start.
    pub(crate) fn write_now(&self, name: &str, mode: u32, content: &[u8]) -> io::Result<()> {
        sys_os::store_file(&self.directory, name, mode, content)
    }

    /// Waits until all files are written, or for [`FLUSH_TIMEOUT`].
    pub(crate) fn flush(&self) {
        self.thread.flush(Instant::now() + FLUSH_TIMEOUT);
    }
}

impl StateDirectory for StateFiles {
    fn load(&self, name: &str) -> Option<Vec<u8>> {
        fs::read(self.directory.join(name)).ok()
    }

    fn save(&mut self, name: &str, content: &[u8]) -> Result<(), String> {
        if self.write(name, SERVICE_MODE, content) {
            Ok(())
        } else {
            Err("too many writes wait for the disk".to_owned())
        }
    }
}

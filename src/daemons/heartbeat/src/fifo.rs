//! The FIFO through which scripts send messages.

use crate::failure::Failure;
use core_heartbeat_messages::{TextStream, paths};
use nix::{fcntl::OFlag, sys::stat::Mode, unistd::mkfifo};
use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use sys_poll::Readable;

/// What a pipe holds, in bytes.
const CAPACITY: usize = 64 << 10;

pub(crate) struct Fifo {
    file: File,
    readable: Readable,
    stream: TextStream,
}

impl Fifo {
    /// Makes a new FIFO. An `hb_standby` that has waited at the old one since the last run must not act now.
    pub(crate) fn create() -> Result<Fifo, Failure> {
        let path = Path::new(paths::STATE).join("fifo");
        let open = || -> io::Result<Fifo> {
            // while the name is free, a script would create a plain file
            let fresh = path.with_extension("new");
            let _ignored = fs::remove_file(&fresh); // it only exists after a crash
            mkfifo(&fresh, Mode::S_IRUSR | Mode::S_IWUSR)?;
            fs::rename(&fresh, &path)?;
            // with a writer of its own, the daemon never reads the end of the file
            let file = File::options().read(true).write(true).custom_flags(OFlag::O_NONBLOCK.bits()).open(&path)?;
            Ok(Fifo { readable: Readable::of(&file)?, file, stream: TextStream::default() })
        };
        open().map_err(Failure::of(path.display()))
    }

    /// Waits until something has been written since the last call.
    pub(crate) async fn changed(&self) {
        if let Ok(mut ready) = self.readable.ready().await {
            ready.clear_ready();
        }
    }

    /// Returns the texts of all messages that are complete.
    pub(crate) fn read(&mut self) -> Vec<Vec<u8>> {
        let mut buffer = vec![0; CAPACITY];
        let length = self.file.read(&mut buffer).unwrap_or(0);
        self.stream.push(&buffer[..length])
    }
}

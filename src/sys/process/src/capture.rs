//! Captures a child's output.

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::sync::Arc;

/// Maximum length of a stream that the executor keeps, in bytes. It keeps the end, where agents report why they fail.
pub const OUTPUT_MAX: usize = 1 << 20;
/// Bytes per read, and maximum number of reads in a row: a child that never stops printing must not delay the others.
const CHUNK: usize = 4 << 10;
const CHUNKS_MAX: usize = 64;

/// The read end of a pipe, and the output received so far.
#[derive(Debug)]
pub(crate) struct Capture {
    /// `None` once the other end is closed.
    pipe: Option<Arc<OwnedFd>>,
    text: Vec<u8>,
    /// Number of bytes to keep.
    max: usize,
}

impl Capture {
    /// Makes a pipe's read end non-blocking and captures it. Only the last `max` bytes are kept.
    pub(crate) fn new(pipe: OwnedFd, max: usize) -> Result<Capture, Errno> {
        fcntl(&pipe, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
        Ok(Capture { pipe: Some(Arc::new(pipe)), text: Vec::new(), max })
    }

    /// Returns the pipe; `None` once it is closed.
    pub(crate) fn fd(&self) -> Option<BorrowedFd<'_>> {
        self.pipe.as_ref().map(AsFd::as_fd)
    }

    /// Returns the pipe, which stays open as long as the caller keeps it.
    pub(crate) fn shared_fd(&self) -> Option<Arc<OwnedFd>> {
        self.pipe.clone()
    }

    /// Reads available output without waiting, and closes the pipe at its end or after an error. Returns whether there
    /// may be more.
    pub(crate) fn read(&mut self) -> bool {
        let mut chunk = [0; CHUNK];
        for _ in 0..CHUNKS_MAX {
            let Some(pipe) = &self.pipe else { return false };
            match nix::unistd::read(pipe, &mut chunk) {
                Ok(0) => self.pipe = None,
                Ok(length) => self.append_output(&chunk[..length]),
                Err(Errno::EINTR) => {}
                Err(Errno::EAGAIN) => return false,
                Err(_) => self.pipe = None,
            }
        }
        true
    }

    /// Appends output. Trims it once it is more than twice as long as the limit.
    fn append_output(&mut self, bytes: &[u8]) {
        self.text.extend_from_slice(bytes);
        // done rarely, because it moves all bytes that are kept
        if self.text.len() > 2 * self.max {
            self.trim();
        }
    }

    /// Discards all but the last `max` bytes.
    fn trim(&mut self) {
        let surplus = self.text.len().saturating_sub(self.max);
        self.text.drain(..surplus);
    }

    /// Closes the pipe and returns the output without NULs.
    pub(crate) fn take_output(&mut self) -> Vec<u8> {
        self.pipe = None;
        self.trim();
        let mut text = std::mem::take(&mut self.text);
        text.retain(|byte| *byte != 0);
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;

    #[test]
    fn the_last_bytes_are_kept() {
        let (reader, mut writer) = std::io::pipe().unwrap();
        let mut capture = Capture::new(reader.into(), OUTPUT_MAX).unwrap();
        let line = [b'x'; 1023];
        for _ in 0..3 * (OUTPUT_MAX / 1024) {
            writer.write_all(&line).unwrap();
            writer.write_all(b"\n").unwrap();
            while capture.read() {}
        }
        writer.write_all(b"\0\xff reason").unwrap();
        drop(writer);
        while capture.read() {}
        assert!(capture.fd().is_none());
        let text = capture.take_output();
        assert!(text.ends_with(b"x\n\xff reason"), "{:?}", &text[text.len() - 20..]);
        assert_eq!(text.len(), OUTPUT_MAX - 1);
    }

    #[test]
    fn read_returns_false_once_the_pipe_is_empty() {
        let (reader, mut writer) = std::io::pipe().unwrap();
        let mut capture = Capture::new(reader.into(), OUTPUT_MAX).unwrap();
        assert!(!capture.read());
        writer.write_all(&[b'x'; 64 << 10]).unwrap();
        assert!(!capture.read());
        assert_eq!(capture.take_output().len(), 64 << 10);
    }
}

//! Fake files of single services.

use crate::Shared;
use core_corosync_engine::service::{BufferFiles, Peer, StateDirectory};
use core_types::CsError;
use std::collections::BTreeMap;

/// The files that clients share as zero-copy buffers.
#[derive(Debug, Default)]
pub struct FakeBufferFiles {
    /// Files that clients could share, by path.
    pub shareable: BTreeMap<Vec<u8>, Vec<u8>>,
    /// The content of files with any other path, if there are any.
    pub shareable_any: Option<Vec<u8>>,
    /// The open files, by number.
    pub open: BTreeMap<u64, Vec<u8>>,
}

impl BufferFiles for Shared<FakeBufferFiles> {
    fn open(&mut self, _: Peer, buffer: u64, path: &[u8], size: usize) -> Result<(), CsError> {
        let mut files = self.borrow_mut();
        let any = files.shareable_any.clone().filter(|_| !path.is_empty());
        let file = files.shareable.remove(path).or(any).filter(|file| file.len() >= size);
        let before = files.open.insert(buffer, file.ok_or(CsError::NotExist)?);
        assert_eq!(before, None, "a buffer's number is its own");
        Ok(())
    }
    fn read(&mut self, buffer: u64, offset: usize, into: &mut [u8]) -> Result<(), CsError> {
        let files = self.borrow();
        let file = files.open.get(&buffer).ok_or(CsError::InvalidParam)?;
        let end = offset.checked_add(into.len()).ok_or(CsError::InvalidParam)?;
        into.copy_from_slice(file.get(offset..end).ok_or(CsError::InvalidParam)?);
        Ok(())
    }
    fn write(&mut self, buffer: u64, offset: usize, from: &[u8]) -> Result<(), CsError> {
        let mut files = self.borrow_mut();
        let file = files.open.get_mut(&buffer).ok_or(CsError::InvalidParam)?;
        let end = offset.checked_add(from.len()).ok_or(CsError::InvalidParam)?;
        file.get_mut(offset..end).ok_or(CsError::InvalidParam)?.copy_from_slice(from);
        Ok(())
    }
    fn close(&mut self, buffer: u64) {
        self.borrow_mut().open.remove(&buffer);
    }
}

/// The content of a state directory, by file name.
pub type FakeStateDirectory = BTreeMap<String, Vec<u8>>;

impl StateDirectory for Shared<FakeStateDirectory> {
    fn load(&self, name: &str) -> Option<Vec<u8>> {
        self.borrow().get(name).cloned()
    }
    fn save(&mut self, name: &str, content: &[u8]) -> Result<(), String> {
        self.borrow_mut().insert(name.to_owned(), content.to_vec());
        Ok(())
    }
}

//! Zero-copy buffers: files that clients map and the daemon reads.

use crate::service::{BufferFiles, Peer};
use core_corosync_messages::cpg::ipc::{McastRequest, ZC_PATH_MAX, ZcHeader};
use core_types::{ConnId, CsError, MESSAGE_SIZE_MAX};
use std::collections::BTreeMap;
use std::mem::offset_of;
use zerocopy::{FromBytes, IntoBytes};

/// Maximum number of buffers of one connection, and of all connections. Each buffer uses a file descriptor.
const BUFFERS_MAX: usize = 64;
const BUFFERS_TOTAL_MAX: usize = 256;

/// All buffers with their owners, by the number that the client knows them by.
pub(crate) struct Buffers {
    files: Box<dyn BufferFiles>,
    owners: BTreeMap<u64, ConnId>,
    last: u64,
    /// Room for a message from a buffer.
    message: Vec<u8>,
}

impl Buffers {
    pub(crate) fn new(files: impl BufferFiles + 'static) -> Self {
        Buffers { files: Box::new(files), owners: BTreeMap::new(), last: 0, message: Vec::new() }
    }

    /// Opens a client's file as a buffer and writes the buffer's number to it. Returns `NoResources` if the connection
    /// or the daemon has too many buffers.
    pub(crate) fn alloc(
        &mut self,
        conn: ConnId,
        process: Peer,
        path: &[u8; ZC_PATH_MAX],
        size: u64,
    ) -> Result<(), CsError> {
        let length = path.iter().position(|&byte| byte == 0).ok_or(CsError::InvalidParam)?;
        let size = usize::try_from(size).map_err(|_| CsError::InvalidParam)?;
        let own = self.owners.values().filter(|&&owner| owner == conn).count();
        if own >= BUFFERS_MAX || self.owners.len() >= BUFFERS_TOTAL_MAX {
            return Err(CsError::NoResources);
        }
        let buffer = self.last + 1;
        self.files.open(process, buffer, &path[..length], size)?;
        self.last = buffer;
        if let Err(error) = self.files.write(buffer, offset_of!(ZcHeader, server_address), buffer.as_bytes()) {
            self.files.close(buffer);
            return Err(error);
        }
        self.owners.insert(buffer, conn);
        Ok(())
    }

    /// Returns a copy of the message in a buffer, since the client may change the buffer at any time. Returns
    /// `InvalidParam` if the connection does not own the buffer, and `TooBig` above [`MESSAGE_SIZE_MAX`].
    pub(crate) fn read_message(&mut self, conn: ConnId, buffer: u64) -> Result<&[u8], CsError> {
        if self.owners.get(&buffer) != Some(&conn) {
            return Err(CsError::InvalidParam);
        }
        let mut head = [0; size_of::<McastRequest>()];
        self.files.read(buffer, size_of::<ZcHeader>(), &mut head)?;
        let head = McastRequest::read_from_bytes(&head).map_err(|_| CsError::InvalidParam)?;
        let length = head.msglen as usize;
        if length > MESSAGE_SIZE_MAX {
            return Err(CsError::TooBig);
        }
        self.message.resize(length, 0);
        self.files.read(buffer, size_of::<ZcHeader>() + size_of::<McastRequest>(), &mut self.message)?;
        Ok(&self.message)
    }

    /// Closes a buffer. Does nothing if the connection does not own it.
    pub(crate) fn free(&mut self, conn: ConnId, buffer: u64) {
        if self.owners.get(&buffer) == Some(&conn) {
            self.owners.remove(&buffer);
            self.files.close(buffer);
        }
    }

    /// Closes all buffers of a connection.
    pub(crate) fn free_all(&mut self, conn: ConnId) {
        self.owners.retain(|&buffer, &mut owner| {
            if owner == conn {
                self.files.close(buffer);
            }
            owner != conn
        });
    }
}

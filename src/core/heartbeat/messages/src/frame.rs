//! Frames on the sockets of Heartbeat and CCM: a length, a fixed number, and the payload. Counterpart: `ipcsocket.c`.

use crate::message::{Error, MESSAGE_MAX};

const MAGIC: u32 = 0xabcd;
const HEADER: usize = 8;

/// Returns the frame for a payload.
///
/// # Errors
/// The payload is larger than [`MESSAGE_MAX`].
pub fn wrap(payload: &[u8]) -> Result<Vec<u8>, Error> {
    let length = u32::try_from(payload.len()).ok().filter(|_| payload.len() <= MESSAGE_MAX).ok_or(Error::TooLarge)?;
    Ok([&length.to_ne_bytes(), &MAGIC.to_ne_bytes(), payload].concat())
}

/// Splits a stream into payloads.
#[derive(Debug, Default)]
pub struct Decoder {
    buffer: Vec<u8>,
    /// Number of bytes at the beginning of the buffer that were returned.
    used: usize,
}

impl Decoder {
    /// Adds received bytes. To bound the memory, call [`Decoder::pop`] until it returns `None` before you add more.
    pub fn push(&mut self, bytes: &[u8]) {
        self.buffer.drain(..std::mem::take(&mut self.used));
        self.buffer.extend_from_slice(bytes);
    }

    /// Returns how many bytes the next header or payload lacks, for readers that leave later frames in their socket.
    #[must_use]
    pub fn missing(&self) -> usize {
        let rest = &self.buffer[self.used..];
        let length = rest.first_chunk().map_or(0, |length| u32::from_ne_bytes(*length) as usize);
        (HEADER + length.min(MESSAGE_MAX)).saturating_sub(rest.len())
    }

    /// Removes and returns the next payload, or `None` if it is incomplete.
    ///
    /// # Errors
    /// The header is invalid. The stream is then unusable.
    pub fn pop(&mut self) -> Result<Option<&[u8]>, Error> {
        let rest = &self.buffer[self.used..];
        let ([length, magic, ..], _) = rest.as_chunks() else { return Ok(None) };
        let length = u32::from_ne_bytes(*length) as usize;
        if u32::from_ne_bytes(*magic) != MAGIC {
            return Err(Error::Malformed);
        }
        if length > MESSAGE_MAX {
            return Err(Error::TooLarge);
        }
        Ok(rest.get(HEADER..HEADER + length).inspect(|_| self.used += HEADER + length))
    }
}

//! Frames on a stream: a length of 32 bits, least significant byte first, and a value in the Borsh format.

use crate::common::Error;
use borsh::{BorshDeserialize, BorshSerialize};

/// Length of a frame's header, in bytes.
pub const HEADER: usize = 4;
/// Memory that an empty [`Reader`] keeps, in bytes.
const IDLE_CAPACITY: usize = 64 << 10;

/// Returns a value's frame. A library answers [`Error::TooBig`] if it is longer than [`crate::limits::FRAME_MAX`].
pub fn encode(value: &impl BorshSerialize) -> Vec<u8> {
    let mut frame = Vec::with_capacity(256);
    frame.extend([0; HEADER]);
    let length = value.serialize(&mut frame).ok().and_then(|()| u32::try_from(frame.len() - HEADER).ok());
    // no reader accepts the greatest length
    frame[..HEADER].copy_from_slice(&length.unwrap_or(u32::MAX).to_le_bytes());
    frame
}

/// The received bytes of a stream that are not decoded yet.
#[derive(Debug, Default)]
pub struct Reader {
    bytes: Vec<u8>,
    start: usize,
}

impl Reader {
    /// Adds received bytes.
    pub fn push(&mut self, bytes: &[u8]) {
        self.bytes.drain(..std::mem::take(&mut self.start));
        self.bytes.extend_from_slice(bytes);
    }

    /// Takes the next value, or `None` if its frame is incomplete. [`Error::TooBig`] for a frame of more than `limit` bytes,
    /// and [`Error::MessageError`] for an invalid one. The stream is useless after an error.
    pub fn take<T: BorshDeserialize>(&mut self, limit: usize) -> Result<Option<T>, Error> {
        let Some((header, rest)) = self.bytes[self.start..].split_first_chunk() else { return Ok(None) };
        let length = u32::from_le_bytes(*header) as usize;
        if length.saturating_add(HEADER) > limit {
            return Err(Error::TooBig);
        }
        let Some(body) = rest.get(..length) else { return Ok(None) };
        let value = borsh::from_slice(body).map_err(|_| Error::MessageError)?;
        self.start += HEADER + length;
        if self.start == self.bytes.len() {
            self.start = 0;
            self.bytes.clear();
            self.bytes.shrink_to(IDLE_CAPACITY);
        }
        Ok(Some(value))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::common::Name;

    #[test]
    fn frames_are_decoded_wherever_the_stream_is_cut() {
        let names = ["one", "", "three"].map(|name| Name::new(name).unwrap());
        let stream: Vec<u8> = names.iter().flat_map(encode).collect();
        for size in 1..=stream.len() {
            let mut reader = Reader::default();
            let mut found = Vec::<Name>::new();
            for piece in stream.chunks(size) {
                reader.push(piece);
                found.extend(std::iter::from_fn(|| reader.take(13).unwrap()));
            }
            assert_eq!(found, names);
        }
    }

    #[test]
    fn long_frames_and_long_names_are_refused() {
        let mut reader = Reader::default();
        reader.push(&encode(&vec![0_u8; 257]));
        assert_eq!(reader.take::<Name>(264), Err(Error::TooBig));
        assert_eq!(reader.take::<Name>(265), Err(Error::MessageError));
    }
}

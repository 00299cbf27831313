//! Compresses text with bzip2 as in pacemaker's messages or with zlib, and converts C strings.

use crate::DecodeError;
use bzip2::{Action, Compress, Compression, Status, read::BzDecoder};
use core_types::text::from_vec;
use flate2::{bufread::ZlibDecoder, read::ZlibEncoder};
use std::io::Read;

/// Parameters of the reference: blocks of 400 KB, and the work factor for the fallback to the slower algorithm.
const BLOCKS: u32 = 4;
const WORK: u32 = 20;
/// The first byte of what [`deflate`] makes. bzip2 begins with `B`.
const ZLIB: u8 = 0x78;

/// Decompresses exactly `length` bytes. Allocates memory for the actual data, not for the claimed length.
///
/// # Errors
/// [`DecodeError`] if the data is invalid or has another length.
pub fn unpack(packed: &[u8], length: usize) -> Result<Vec<u8>, DecodeError> {
    let mut text = Vec::new();
    let stream: &mut dyn Read =
        if packed.starts_with(&[ZLIB]) { &mut ZlibDecoder::new(packed) } else { &mut BzDecoder::new(packed) };
    stream.take(length as u64 + 1).read_to_end(&mut text).map_err(|error| DecodeError::Unpacking(error.to_string()))?;
    if text.len() != length {
        return Err(DecodeError::Length { claimed: length, there: text.len() });
    }
    Ok(text)
}

/// Does the same as [`pack`] in a small part of the time, with a longer result that only Systole reads. Leaves `message` as
/// it is if that does not fit.
pub fn deflate(text: &[u8], limit: usize, message: &mut Vec<u8>) -> Option<()> {
    let mut packed = Vec::new();
    ZlibEncoder::new(text.chain(&[0][..]), flate2::Compression::new(2)).read_to_end(&mut packed).ok()?;
    (message.len() + packed.len() <= limit).then(|| message.append(&mut packed))
}

/// Appends the compressed text with a NUL byte; `None` if `message` would exceed `limit`.
pub fn pack(text: &[u8], limit: usize, message: &mut Vec<u8>) -> Option<()> {
    message.reserve_exact(limit.checked_sub(message.len())?);
    let mut stream = Compress::new(Compression::new(BLOCKS), WORK);
    for (part, last) in [(text, false), (&[0][..], true)] {
        let mut consumed = 0;
        loop {
            let action = if last { Action::Finish } else { Action::Run };
            let before = stream.total_in();
            let status = stream.compress_vec(&part[consumed..], message, action).ok()?;
            consumed += usize::try_from(stream.total_in() - before).ok()?;
            if status == Status::StreamEnd || (!last && consumed == part.len()) {
                break;
            }
            if message.len() >= limit {
                return None;
            }
        }
    }
    (message.len() <= limit).then_some(())
}

/// Converts a C string: cuts the text at the first NUL byte. Replaces bytes that are not UTF-8 by stand-in characters.
///
/// # Errors
/// [`DecodeError::NoEnd`] if the last byte is not NUL.
pub fn as_c_text(mut text: Vec<u8>) -> Result<String, DecodeError> {
    if text.last() != Some(&0) {
        return Err(DecodeError::NoEnd);
    }
    let end = std::ffi::CStr::from_bytes_until_nul(&text).map_or(0, std::ffi::CStr::count_bytes);
    text.truncate(end);
    Ok(from_vec(text))
}

//! The messages with clients about a quorum device's extra information (Corosync 3.2).
//!
//! In the request and the reply, the information follows its length at once, and the padding of the C structure comes last.

use super::EXTRA_INFO_MAX;
use super::ipc::{request, response};
use core_types::CsError;
use core_types::mar::{RequestHeader, ResponseHeader};
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// The flag of a tracking client that understands [`ExtraInfoEvent`]. It is Systole's own, and upstream's daemon ignores it. Libraries
/// before 3.2 report a lost connection if they get that event.
pub const TRACK_EXTRA_INFO: u32 = 1 << 30;

const PADDING: [u8; 4] = [0; 4];
/// What the length and the padding add to a message, in bytes.
const FRAMING: usize = size_of::<u32>() + PADDING.len();

/// Maximum length of the reply, in bytes.
pub const REPLY_MAX: usize = size_of::<ResponseHeader>() + FRAMING + EXTRA_INFO_MAX;

/// Returns the first `length` bytes, or `None` if they are missing or more than [`EXTRA_INFO_MAX`].
pub fn take(bytes: &[u8], length: u32) -> Option<&[u8]> {
    bytes.get(..length as usize).filter(|info| info.len() <= EXTRA_INFO_MAX)
}

fn encode(header: &[u8], info: &[u8]) -> Vec<u8> {
    [header, (info.len() as u32).as_bytes(), info, &PADDING].concat()
}

fn decode(message: &[u8], header_length: usize) -> Option<&[u8]> {
    let (length, rest) = u32::read_from_prefix(message.get(header_length..)?).ok()?;
    take(rest, length)
}

/// Returns `req_lib_votequorum_set_qdevice_extra_info`.
pub fn encode_request(info: &[u8]) -> Vec<u8> {
    let size = size_of::<RequestHeader>() + FRAMING + info.len();
    encode(RequestHeader::new(request::SET_EXTRA_INFO as i32, size).as_bytes(), info)
}

/// Returns the information in a request, or `None` if its length is wrong.
pub fn decode_request(message: &[u8]) -> Option<&[u8]> {
    decode(message, size_of::<RequestHeader>())
}

/// Returns `res_lib_votequorum_get_qdevice_extra_info`. An error has a length, too, because upstream's library reads it.
pub fn encode_reply(result: Result<&[u8], CsError>) -> Vec<u8> {
    let info = result.unwrap_or_default();
    let size = size_of::<ResponseHeader>() + FRAMING + info.len();
    encode(ResponseHeader::new(response::GET_EXTRA_INFO, size, CsError::code(result.map(drop))).as_bytes(), info)
}

/// Returns the information in a reply, or `None` if its length is wrong.
pub fn decode_reply(message: &[u8]) -> Option<&[u8]> {
    decode(message, size_of::<ResponseHeader>())
}

/// `res_lib_votequorum_qdevice_extra_info_notification`; followed by `length` bytes.
#[derive(Clone, Copy, Debug, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C, align(8))]
pub struct ExtraInfoEvent {
    /// Common header.
    pub header: ResponseHeader,
    /// The context that the client chose.
    pub context: u64,
    /// The node whose device has set the information.
    pub nodeid: u32,
    pad0: u32,
    /// The length of the information, or 0 if it was removed.
    pub length: u32,
    pad1: u32,
}

impl ExtraInfoEvent {
    /// Returns an event that `length` bytes follow.
    pub fn new(context: u64, nodeid: u32, length: usize) -> Self {
        let header = ResponseHeader::new(response::EXTRA_INFO, size_of::<Self>() + length, CsError::code(Ok(())));
        ExtraInfoEvent { header, context, nodeid, pad0: 0, length: length as u32, pad1: 0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn information_is_read_as_it_was_written() {
        for info in [&b""[..], b"odd", &[7; EXTRA_INFO_MAX]] {
            assert_eq!(decode_request(&encode_request(info)), Some(info));
            assert_eq!(decode_reply(&encode_reply(Ok(info))), Some(info));
        }
    }

    #[test]
    fn a_wrong_length_is_refused() {
        assert_eq!(decode_request(&encode_request(&[7; EXTRA_INFO_MAX + 1])), None);

        let request = encode_request(b"information");
        for length in 0..request.len() - PADDING.len() {
            assert_eq!(decode_request(&request[..length]), None, "{length} bytes");
        }
    }
}

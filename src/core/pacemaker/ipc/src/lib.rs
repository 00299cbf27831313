//! Pacemaker's messages over libqb's IPC and between hosts. A message consists of a header and XML text with a NUL byte at its
//! end. Long text is compressed.
//!
//! Replaces `lib/common/ipc_common.c`, `ipc_server.c` and `ipc_client.c` (2.1.5). A message is a request, a reply or an event.
//! All lengths in messages are checked, because the sender may be wrong. Decompression stops when the text exceeds its limit.
//!
//! Left to others: sockets and ring buffers (sys/qb), and the content of messages (core/pacemaker/cib).
#![forbid(unsafe_code)]

mod events;
mod message;
mod packing;
mod parts;
mod remote;

pub use events::{EventQueue, Flushed, QUEUE_MAX, Sent};
pub use message::{DecodeError, EncodeError, Flags, HEADER_SIZE, Message, TEXT_MAX, decode, encode};
pub use packing::{as_c_text, deflate, pack, unpack};
pub use parts::Format;
pub use remote::{REMOTE_HEADER_SIZE, RemoteError, StreamDecoder, encode_remote};

/// The number that a server gives to a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClientId(pub u64);

/// Default size of a server's IPC buffers in bytes. `PCMK_ipc_buffer` sets another one.
pub const BUFFER_DEFAULT: u32 = 128 << 10;
/// Minimum size of IPC buffers, because libqb's handshake must fit.
const BUFFER_MIN: u32 = 12336;

/// Returns the size of IPC buffers in bytes for a value of `PCMK_ipc_buffer` (`pcmk__ipc_buffer_size()`).
#[must_use]
pub fn buffer_size(setting: Option<&str>) -> u32 {
    match setting.and_then(|text| text.trim().parse::<i64>().ok()) {
        Some(size) if size > 0 => u32::try_from(size).unwrap_or(u32::MAX).max(BUFFER_MIN),
        _ => BUFFER_DEFAULT,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buffer_sizes_follow_the_setting_but_have_a_minimum() {
        for (setting, size) in [
            (None, BUFFER_DEFAULT),
            (Some("x"), BUFFER_DEFAULT),
            (Some("0"), BUFFER_DEFAULT),
            (Some("-5"), BUFFER_DEFAULT),
            (Some("1"), BUFFER_MIN),
            (Some("500000"), 500_000),
            (Some("99999999999"), u32::MAX),
        ] {
            assert_eq!(buffer_size(setting), size, "{setting:?}");
        }
    }
}

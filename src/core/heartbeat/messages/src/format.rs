//! Chooses between the two formats, and packs and unpacks whole messages.

use crate::message::{Error, Message, Value};
use crate::{classic, netstring};
use std::io::Read;

/// Maximum size of a compressed message after unpacking, in bytes.
pub const UNPACKED_MAX: usize = 2 << 20;

const PAYLOAD: &str = "_compressed_payload";
const ALGORITHM: &str = "_compression_algorithm";

/// An algorithm for whole messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "ha.cf has the same names")]
pub enum Compression {
    Zlib,
    Bz2,
}

impl Compression {
    /// Returns a message that contains `message` in compressed form.
    #[must_use]
    pub fn pack(self, message: &Message) -> Message {
        let plain = &netstring::write(message)[..];
        let mut packed = Vec::new();
        let (name, result) = match self {
            Compression::Zlib => (
                "zlib",
                flate2::bufread::ZlibEncoder::new(plain, flate2::Compression::default()).read_to_end(&mut packed),
            ),
            Compression::Bz2 => {
                ("bz2", bzip2::bufread::BzEncoder::new(plain, bzip2::Compression::fast()).read_to_end(&mut packed))
            }
        };
        result.expect("compressing from memory to memory does not fail");
        Message::default().with_binary(PAYLOAD, packed).with(ALGORITHM, name)
    }
}

/// Encodes a message without a digest. Flat messages get the classic format, which even the simplest clients read.
#[must_use]
pub fn encode(message: &Message) -> Vec<u8> {
    let is_flat = message.fields().all(|(_, value)| !matches!(value, Value::Nested(_) | Value::Compressed(_)));
    match is_flat.then(|| classic::write_lines(message, 0)).flatten() {
        Some(lines) => [classic::START, &lines, classic::END, b"\0"].concat(),
        None => netstring::write(message),
    }
}

/// Decodes a message in either format and unpacks it. Checks no digest.
///
/// # Errors
/// The format is invalid, or the message exceeds a limit.
pub fn decode(bytes: &[u8]) -> Result<Message, Error> {
    let message = read(bytes)?;
    let Some(packed) = message.binary(PAYLOAD) else { return Ok(message) };
    let reader: Box<dyn Read> = match message.text(ALGORITHM) {
        Some("zlib") => Box::new(flate2::bufread::ZlibDecoder::new(packed)),
        Some("bz2") => Box::new(bzip2::bufread::BzDecoder::new(packed)),
        _ => return Err(Error::Malformed),
    };
    let mut plain = Vec::new();
    reader.take(UNPACKED_MAX as u64 + 1).read_to_end(&mut plain).map_err(|_| Error::Malformed)?;
    let inner = read(&plain)?;
    // The next receiver would unpack it again, and lose the fields that the daemon has added.
    if inner.binary(PAYLOAD).is_some() { Err(Error::Malformed) } else { Ok(inner) }
}

fn read(bytes: &[u8]) -> Result<Message, Error> {
    match bytes {
        _ if bytes.len() > UNPACKED_MAX => Err(Error::TooLarge),
        _ if bytes.starts_with(netstring::START) => netstring::read(bytes, 0),
        _ => classic::read(bytes, 0),
    }
}

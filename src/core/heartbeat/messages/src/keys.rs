//! Signs messages, and checks the digest of a packet before anything else in it is parsed.

use crate::message::{Error, Message, split_at_byte};
use crate::{classic, format, names::field, netstring};
use hmac::{Hmac, KeyInit, Mac};
use std::{collections::BTreeMap, fmt};
use subtle::ConstantTimeEq;

/// The beginning of a classic message's line with the digest.
const AUTH_LINE: &[u8] = b"auth=";

static CKSUM: crc::Crc<u32> = crc::Crc::<u32>::new(&crc::CRC_32_CKSUM);

/// A kind of digest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    /// A checksum without a secret.
    Crc,
    /// HMAC-MD5.
    Md5,
    /// HMAC-SHA1.
    Sha1,
}

/// A line of `authkeys`. It keeps no copy of the secret, and is wiped when it is dropped.
#[derive(Clone)]
pub struct Key(State);

#[derive(Clone)]
enum State {
    Crc,
    Md5(Hmac<md5::Md5>),
    Sha1(Hmac<sha1::Sha1>),
}

impl Key {
    /// Returns a key. [`Method::Crc`] ignores the secret.
    #[must_use]
    pub fn new(method: Method, secret: &[u8]) -> Key {
        const ANY_LENGTH: &str = "HMAC accepts keys of any length";
        Key(match method {
            Method::Crc => State::Crc,
            Method::Md5 => State::Md5(Hmac::new_from_slice(secret).expect(ANY_LENGTH)),
            Method::Sha1 => State::Sha1(Hmac::new_from_slice(secret).expect(ANY_LENGTH)),
        })
    }

    fn digest(&self, data: &[u8]) -> String {
        let hex = |bytes: &[u8]| {
            bytes
                .iter()
                .flat_map(|byte| [byte >> 4, byte & 15])
                .filter_map(|half| char::from_digit(half.into(), 16))
                .collect()
        };
        match &self.0 {
            State::Crc => format!("{:x}", CKSUM.checksum(data)),
            State::Md5(mac) => hex(&mac.clone().chain_update(data).finalize().into_bytes()),
            State::Sha1(mac) => hex(&mac.clone().chain_update(data).finalize().into_bytes()),
        }
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("Key")
    }
}

/// The keys that a node accepts, and the one with which it signs.
#[derive(Clone, Debug)]
pub struct Keys {
    sending: u8,
    keys: BTreeMap<u8, Key>,
}

impl Keys {
    /// Returns the keys. `None` if none has the number `sending`.
    #[must_use]
    pub fn new(sending: u8, keys: BTreeMap<u8, Key>) -> Option<Keys> {
        keys.contains_key(&sending).then_some(Keys { sending, keys })
    }

    /// Returns a signed packet for UDP or ICMP.
    #[must_use]
    pub fn seal(&self, message: &Message) -> Vec<u8> {
        let mut packet = netstring::write(message);
        let signature = self.sign(&packet);
        netstring::push(&mut packet, &[signature.as_bytes()]);
        packet
    }

    /// Returns signed text for a serial line. `None` if the message does not fit the classic format.
    #[must_use]
    pub fn seal_as_text(&self, message: &Message) -> Option<Vec<u8>> {
        let lines = classic::write_lines(&message.clone().without(field::AUTH), 0)?;
        Some([classic::START, &lines, AUTH_LINE, self.sign(&lines).as_bytes(), b"\n", classic::END].concat())
    }

    /// Checks the digest of a packet in either format, and only then decodes it.
    ///
    /// # Errors
    /// The digest is missing or wrong, or [`format::decode`] fails.
    pub fn open(&self, packet: &[u8]) -> Result<Message, Error> {
        if packet.starts_with(netstring::START) {
            let end = packet.iter().rposition(|byte| *byte == b'\n').ok_or(Error::Unsigned)?;
            let (signed, mut trailer) = packet.split_at(end + 1);
            self.verify(signed, netstring::pop(&mut trailer).map_err(|_| Error::Unsigned)?)?;
            format::decode(signed)
        } else {
            let (signatures, signed): (Vec<_>, Vec<_>) =
                classic::lines(packet)?.partition(|line| line.starts_with(AUTH_LINE));
            let [signature] = signatures[..] else { return Err(Error::Unsigned) };
            self.verify(&signed.concat(), signature[AUTH_LINE.len()..].trim_ascii_end())?;
            format::decode(packet)
        }
    }

    fn sign(&self, data: &[u8]) -> String {
        format!("{} {}", self.sending, self.keys[&self.sending].digest(data))
    }

    fn verify(&self, data: &[u8], signature: &[u8]) -> Result<(), Error> {
        let (number, digest) = split_at_byte(signature, b' ').map_err(|_| Error::Unsigned)?;
        let number = str::from_utf8(number).ok().and_then(|digits| digits.parse().ok()).ok_or(Error::Unsigned)?;
        let expected = self.keys.get(&number).ok_or(Error::UnknownKey(number))?.digest(data);
        if expected.as_bytes().ct_eq(digest).into() { Ok(()) } else { Err(Error::WrongDigest(number)) }
    }
}

//! Seals packets with keys that all nodes share: encrypts them, signs them or both.
//!
//! Counterparts: `libknet/crypto.c`, `crypto_openssl.c` and `crypto_nss.c` (1.25), which share a wire format. A sealed
//! packet consists of a salt, the text in AES-CBC with the salt as its IV, and an HMAC over both. Without a cipher, it is the
//! plain text and its HMAC. The cipher uses the start of the private key, the HMAC all of it.

use aes::{Aes128, Aes192, Aes256};
use cbc::cipher::{Array, BlockCipherDecrypt, BlockCipherEncrypt, BlockModeDecrypt, BlockModeEncrypt, BlockSizeUser};
use cbc::cipher::{InnerIvInit, KeyInit, block_padding::Pkcs7, consts::U16};
use hmac::{Hmac, Mac};
use md5::Md5;
use sha1::Sha1;
use sha2::{Sha256, Sha384, Sha512};
use std::fmt;

/// Length of the salt before the encrypted text, in bytes.
pub const SALT: usize = 16;
/// Length of AES's blocks, in bytes.
const BLOCK: usize = 16;
/// Valid lengths of a private key, in bytes (`KNET_MIN_KEY_LEN`, `KNET_MAX_KEY_LEN`).
const KEY_LENGTHS: std::ops::RangeInclusive<usize> = 128..=4096;

/// The bytes that sealing adds to a packet.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Overhead {
    /// Maximum length of the padding (`sec_block_size`).
    pub block: usize,
    /// Length of the signature (`sec_hash_size`).
    pub hash: usize,
    /// Length of the salt (`sec_salt_size`).
    pub salt: usize,
}

/// An error for invalid key settings.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidKeys {
    /// Unknown cipher.
    #[error("unknown cipher {0:?}")]
    Cipher(String),
    /// Unknown hash.
    #[error("unknown hash {0:?}")]
    Hash(String),
    /// Cipher without a hash: encrypted packets must be signed, too.
    #[error("a cipher needs a hash")]
    Unsigned,
    /// Invalid length of the private key, in bytes.
    #[error("a private key has 128 to 4096 bytes, not {0}")]
    Length(usize),
}

/// A cipher with its key.
trait Cipher {
    /// Encrypts a buffer with `length` bytes of text, followed by room for padding.
    fn encrypt(&self, salt: &[u8; SALT], buffer: &mut [u8], length: usize);
    /// Decrypts a buffer in place. Returns the text's length, or `None` if the padding is invalid.
    fn decrypt(&self, salt: &[u8; SALT], buffer: &mut [u8]) -> Option<usize>;
}

impl<C: BlockCipherEncrypt + BlockCipherDecrypt + BlockSizeUser<BlockSize = U16>> Cipher for C {
    fn encrypt(&self, salt: &[u8; SALT], buffer: &mut [u8], length: usize) {
        let mode = cbc::Encryptor::inner_iv_init(self, &Array(*salt));
        mode.encrypt_padded::<Pkcs7>(buffer, length).expect("there is room for padding");
    }

    fn decrypt(&self, salt: &[u8; SALT], buffer: &mut [u8]) -> Option<usize> {
        let mode = cbc::Decryptor::inner_iv_init(self, &Array(*salt));
        mode.decrypt_padded::<Pkcs7>(buffer).ok().map(<[u8]>::len)
    }
}

/// An HMAC with its key.
trait Signer {
    /// Returns the length of a signature, in bytes.
    fn size(&self) -> usize;
    /// Appends the signature of the data in `out` from `start` on.
    fn sign(&self, out: &mut Vec<u8>, start: usize);
    /// Returns whether a signature is valid. Compares in constant time.
    fn verify(&self, data: &[u8], signature: &[u8]) -> bool;
}

impl<M: Mac + Clone> Signer for M {
    fn size(&self) -> usize {
        M::output_size()
    }

    fn sign(&self, out: &mut Vec<u8>, start: usize) {
        let signature = self.clone().chain_update(&out[start..]).finalize();
        out.extend_from_slice(signature.as_bytes());
    }

    fn verify(&self, data: &[u8], signature: &[u8]) -> bool {
        self.clone().chain_update(data).verify_slice(signature).is_ok()
    }
}

/// A set of keys, wiped from memory when dropped. With neither cipher nor hash, packets stay unchanged.
pub struct Keys {
    cipher: Option<Box<dyn Cipher>>,
    signer: Option<Box<dyn Signer>>,
}

impl fmt::Debug for Keys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Keys").field("overhead", &self.overhead()).finish_non_exhaustive()
    }
}

impl Keys {
    /// Returns keys for a cipher (none, aes128, aes192, aes256) and a hash (none, md5, sha1, sha256, sha384, sha512). If both
    /// are none, ignores `key`.
    ///
    /// # Errors
    /// See [`InvalidKeys`].
    pub fn new(cipher: &str, hash: &str, key: &[u8]) -> Result<Keys, InvalidKeys> {
        if (cipher, hash) == ("none", "none") {
            return Ok(Keys { cipher: None, signer: None });
        }
        if !KEY_LENGTHS.contains(&key.len()) {
            return Err(InvalidKeys::Length(key.len()));
        }
        let cipher: Option<Box<dyn Cipher>> = match cipher {
            "none" => None,
            "aes128" => Some(Box::new(keyed::<Aes128>(&key[..16]))),
            "aes192" => Some(Box::new(keyed::<Aes192>(&key[..24]))),
            "aes256" => Some(Box::new(keyed::<Aes256>(&key[..32]))),
            _ => return Err(InvalidKeys::Cipher(cipher.into())),
        };
        let signer: Box<dyn Signer> = match hash {
            "none" => return Err(InvalidKeys::Unsigned),
            "md5" => Box::new(keyed::<Hmac<Md5>>(key)),
            "sha1" => Box::new(keyed::<Hmac<Sha1>>(key)),
            "sha256" => Box::new(keyed::<Hmac<Sha256>>(key)),
            "sha384" => Box::new(keyed::<Hmac<Sha384>>(key)),
            "sha512" => Box::new(keyed::<Hmac<Sha512>>(key)),
            _ => return Err(InvalidKeys::Hash(hash.into())),
        };
        Ok(Keys { cipher, signer: Some(signer) })
    }

    /// Returns what [`Keys::seal`] adds to a packet.
    #[must_use]
    pub fn overhead(&self) -> Overhead {
        let (block, salt) = if self.cipher.is_some() { (BLOCK, SALT) } else { (0, 0) };
        Overhead { block, hash: self.signer.as_ref().map_or(0, |signer| signer.size()), salt }
    }

    /// Seals a packet with the plain text `head` and `body`, and appends it to `out`. The salt must be unpredictable and
    /// different for each packet.
    pub fn seal(&self, salt: &[u8; SALT], head: &[u8], body: &[u8], out: &mut Vec<u8>) {
        let start = out.len();
        if self.cipher.is_some() {
            out.extend_from_slice(salt);
        }
        let text = out.len();
        out.extend_from_slice(head);
        out.extend_from_slice(body);
        if let Some(cipher) = &self.cipher {
            let length = out.len() - text;
            out.resize(text + (length / BLOCK + 1) * BLOCK, 0);
            cipher.encrypt(salt, &mut out[text..], length);
        }
        if let Some(signer) = &self.signer {
            signer.sign(out, start);
        }
    }

    /// Checks and decrypts a packet, and replaces the contents of `plain` with the result. Returns false if the packet is
    /// damaged or was not sealed with these keys.
    pub fn open(&self, sealed: &[u8], plain: &mut Vec<u8>) -> bool {
        plain.clear();
        self.open_into(sealed, plain).is_some()
    }

    /// Verifies a packet's signature and decrypts it into the empty `plain`. Returns `None` if the signature, the
    /// length or the padding is wrong.
    fn open_into(&self, mut sealed: &[u8], plain: &mut Vec<u8>) -> Option<()> {
        if let Some(signer) = &self.signer {
            let (data, signature) = sealed.split_at_checked(sealed.len().checked_sub(signer.size())?)?;
            if data.is_empty() || !signer.verify(data, signature) {
                return None;
            }
            sealed = data;
        }
        let Some(cipher) = &self.cipher else {
            plain.extend_from_slice(sealed);
            return Some(());
        };
        let (salt, text) = sealed.split_first_chunk()?;
        plain.extend_from_slice(text);
        let length = cipher.decrypt(salt, plain)?;
        plain.truncate(length);
        Some(())
    }
}

/// Returns a cipher or an HMAC with its key. An HMAC accepts any length, and the caller passes each cipher's length.
fn keyed<K: KeyInit>(key: &[u8]) -> K {
    K::new_from_slice(key).expect("valid key length")
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const CIPHERS: [&str; 4] = ["none", "aes128", "aes192", "aes256"];
    const HASHES: [&str; 5] = ["md5", "sha1", "sha256", "sha384", "sha512"];
    const SALTED: [u8; SALT] = *b"sixteen of salt.";

    fn keys(cipher: &str, hash: &str) -> Keys {
        let key: Vec<u8> = (0..128).collect();
        Keys::new(cipher, hash, &key).expect("valid")
    }

    /// Compares packets with the output of `openssl enc -aes-N-cbc -K ... -iv ...` and
    /// `openssl dgst -HASH -mac HMAC -macopt hexkey:...`, version 3.0.19.
    #[test]
    fn sealed_packets_equal_the_output_of_openssl() {
        for (cipher, hash, text, signature) in [
            ("none", "md5", "6865616420616e6420626f6479", "3243907e6f9ff98c125736d5b8a4a03b"),
            ("none", "sha1", "6865616420616e6420626f6479", "f7a99e182fb171cc38311be9277750c7eef92fb6"),
            (
                "none",
                "sha256",
                "6865616420616e6420626f6479",
                "3428b3ecb0deede32e3dda8b58fe74ca545c95260918a8b676325fb59ad72f3d",
            ),
            (
                "none",
                "sha384",
                "6865616420616e6420626f6479",
                "af107c64b0a40345554610a340fafe4506b788e5e142389df059762f8b7e8be152be92786bd46341a05274e3382df1a2",
            ),
            (
                "none",
                "sha512",
                "6865616420616e6420626f6479",
                "6d2155ba6d5c34767d8b7570bae9c0e2f2cf1e89a15014c43e5d457c19565890e3afa956c417a8547a4e93d548f7a2bd\
                 1af35c0fdafda01768ad16db6f4db998",
            ),
            ("aes128", "md5", "ebb56a7cf883aa9bb3cd4d4999a096e0", "0cf46c32a8a907ff32724b26c7da34b1"),
            ("aes192", "sha1", "a1baf8033c286b640c6f016634e5a161", "b2f7b2388840bb65da40d20e58e3d5065f9afe65"),
            (
                "aes256",
                "sha256",
                "4f951510bbb3eff153866f6b68e91651",
                "1f3b44e232ca11ff619ee7be2ba26c121a115b188a01d140813d01f878623b9a",
            ),
        ] {
            let keys = keys(cipher, hash);
            let mut sealed = b"before".to_vec();
            keys.seal(&SALTED, b"head ", b"and body", &mut sealed);
            let salt = if cipher == "none" { &[][..] } else { &SALTED };
            let hex: String = sealed[6 + salt.len()..].iter().map(|byte| format!("{byte:02x}")).collect();
            assert!(sealed[6..].starts_with(salt));
            assert_eq!(hex, [text, signature].concat(), "{cipher} {hash}");
            let overhead = Overhead { block: salt.len(), hash: signature.len() / 2, salt: salt.len() };
            assert_eq!(keys.overhead(), overhead);
        }
    }

    #[test]
    fn damaged_packets_are_refused() {
        for (cipher, hash) in CIPHERS.into_iter().flat_map(|cipher| HASHES.map(|hash| (cipher, hash))) {
            let keys = keys(cipher, hash);
            let (mut sealed, mut plain) = (Vec::new(), Vec::new());
            keys.seal(&SALTED, b"head ", b"and body", &mut sealed);
            for at in 0..sealed.len() {
                assert!(!keys.open(&sealed[..at], &mut plain), "{cipher} {hash}: {at} bytes");
                sealed[at] ^= 1;
                assert!(!keys.open(&sealed, &mut plain), "{cipher} {hash}: byte {at}");
                sealed[at] ^= 1;
            }
            assert!(keys.open(&sealed, &mut plain));
            assert_eq!(plain, b"head and body");
        }
    }

    #[test]
    fn invalid_settings_are_refused() {
        let refused = |cipher, hash, length| Keys::new(cipher, hash, &vec![1; length]).err();
        assert_eq!(refused("aes512", "md5", 128), Some(InvalidKeys::Cipher("aes512".into())));
        assert_eq!(refused("none", "md4", 128), Some(InvalidKeys::Hash("md4".into())));
        assert_eq!(refused("aes128", "none", 128), Some(InvalidKeys::Unsigned));
        assert_eq!(refused("aes128", "sha1", 127), Some(InvalidKeys::Length(127)));
        assert_eq!(refused("aes128", "sha1", 4097), Some(InvalidKeys::Length(4097)));
        assert_eq!(refused("aes128", "sha1", 4096), None);
        assert_eq!(refused("none", "none", 0), None);
    }

    proptest! {
        #[test]
        fn sealed_packets_are_opened_unchanged(
            cipher in prop::sample::select(&CIPHERS[..]), hash in prop::sample::select(&HASHES[..]), salt: [u8; SALT],
            text in prop::collection::vec(any::<u8>(), 1..3000), cut: prop::sample::Index
        ) {
            let keys = keys(cipher, hash);
            let (head, body) = text.split_at(cut.index(text.len()));
            let (mut sealed, mut plain) = (Vec::new(), b"old".to_vec());
            keys.seal(&salt, head, body, &mut sealed);
            let Overhead { block, hash, salt } = keys.overhead();
            prop_assert!(sealed.len() <= text.len() + block + hash + salt);
            prop_assert!(keys.open(&sealed, &mut plain));
            prop_assert_eq!(plain, text);
        }

        #[test]
        fn random_packets_are_refused(garbage in prop::collection::vec(any::<u8>(), 0..200)) {
            for (cipher, hash) in CIPHERS.into_iter().flat_map(|cipher| HASHES.map(|hash| (cipher, hash))) {
                prop_assert!(!keys(cipher, hash).open(&garbage, &mut Vec::new()));
            }
        }
    }
}

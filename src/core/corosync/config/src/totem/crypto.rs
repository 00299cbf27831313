//! Reads the settings for encryption and authentication of frames, and the key.

use crate::error::Error;
use crate::map::{Map, Type};
use crate::system_info::{KeyError, SystemInfo};
use core_types::paths::COROSYNC_KEY;
use std::{fmt, ops::RangeInclusive};
use zeroize::Zeroize;

/// Minimum length of a key in bytes (`KNET_MIN_KEY_LEN`).
const KEY_MIN: usize = 128;
/// Maximum length of a key in bytes (`KNET_MAX_KEY_LEN`).
const KEY_MAX: usize = 4096;
/// The lengths that a key may have, in bytes.
pub const KEY_LENGTHS: RangeInclusive<usize> = KEY_MIN..=KEY_MAX;
/// The settings that decide whether frames are encrypted and authenticated.
pub(super) const CRYPTO_KEYS: [&str; 3] = ["totem.crypto_hash", "totem.crypto_cipher", "totem.secauth"];

/// The crypto settings.
#[derive(Clone, PartialEq, Eq)]
pub struct Crypto {
    /// knet's crypto library: `nss` or `openssl`.
    pub model: String,
    /// `none`, `aes128`, `aes192` or `aes256`.
    pub cipher: String,
    /// `none`, `md5`, `sha1`, `sha256`, `sha384` or `sha512`.
    pub hash: String,
    /// The shared key. Empty if neither encryption nor authentication is used.
    pub key: Vec<u8>,
}

impl fmt::Debug for Crypto {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut shown = f.debug_struct("Crypto");
        shown.field("model", &self.model).field("cipher", &self.cipher).field("hash", &self.hash);
        shown.field("key", &format_args!("{} bytes", self.key.len())).finish()
    }
}

impl Drop for Crypto {
    fn drop(&mut self) {
        self.key.zeroize();
    }
}

impl Crypto {
    /// Reads the settings, and the key if they need one (`totem_get_crypto`, `totem_config_keyread`). Fails for a cipher
    /// without a hash, the model `none`, and an unusable key.
    pub(crate) fn read(map: &Map, system: &dyn SystemInfo) -> Result<Crypto, Error> {
        let secauth = map.text("totem.secauth") == Some("on");
        let default = |on: &'static str| if secauth { on } else { "none" };
        let chosen = |key, known: &[&str], default| {
            map.text(key).filter(|text| known.contains(text)).unwrap_or(default).to_owned()
        };
        let ciphers = ["none", "aes256", "aes192", "aes128"];
        let hashes = ["none", "md5", "sha1", "sha256", "sha384", "sha512"];
        let cipher = chosen("totem.crypto_cipher", &ciphers, default("aes256"));
        let hash = chosen("totem.crypto_hash", &hashes, default("sha256"));
        let model = map.text("totem.crypto_model").unwrap_or("nss").to_owned();
        if cipher != "none" && hash == "none" {
            let reason = "crypto_cipher requires crypto_hash with value other than none";
            return Err(Error::at_key("totem.crypto_cipher", reason).derived_from(&CRYPTO_KEYS));
        }
        if model == "none" {
            return Err(Error::at_key("totem.crypto_model", "invalid crypto_model"));
        }
        let mut crypto = Crypto { model, cipher, hash, key: Vec::new() };
        if crypto.is_used() {
            crypto.key = read_key(map, system)?;
        }
        Ok(crypto)
    }

    /// Returns whether frames are encrypted or authenticated.
    pub fn is_used(&self) -> bool {
        self.cipher != "none" || self.hash != "none"
    }
}

/// Returns the key from `totem.keyfile`, else from `totem.key`, else from [`COROSYNC_KEY`]. A string in `totem.key`
/// includes its NUL. Fails if the key is unreadable or has an invalid length.
fn read_key(map: &Map, system: &dyn SystemInfo) -> Result<Vec<u8>, Error> {
    if let Some(path) = map.text("totem.keyfile") {
        return read_key_file(path, system);
    }
    let Some(value) = map.get("totem.key") else { return read_key_file(COROSYNC_KEY, system) };
    let mut key = value.with_bytes(<[u8]>::to_vec);
    if value.kind() == Type::String {
        key.push(0);
    }
    match key.len() {
        ..KEY_MIN => Err(Error::at_key("totem.key", "key is too short")),
        KEY_MIN..=KEY_MAX => Ok(key),
        _ => Err(Error::at_key("totem.key", "key is too long")),
    }
}

/// Returns the first [`KEY_MAX`] bytes of a file. Fails if it is unreadable or shorter than [`KEY_MIN`].
fn read_key_file(path: &str, system: &dyn SystemInfo) -> Result<Vec<u8>, Error> {
    let failed = |reason| match reason {
        KeyError::Open(reason) => Error::at_key("totem.keyfile", format!("Could not open {path}: {reason}")),
        KeyError::Read(reason) => Error::at_key("totem.keyfile", format!("Could not read {path}: {reason}")),
    };
    let key = system.read_key(path, KEY_MAX).map_err(failed)?;
    if key.len() < KEY_MIN {
        let (got, minimum) = (key.len() * 8, KEY_MIN * 8);
        let reason = format!("Could only read {got} bits of minimum {minimum} bits from {path}.");
        return Err(Error::at_key("totem.keyfile", reason));
    }
    Ok(key)
}

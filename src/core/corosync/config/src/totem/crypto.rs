//! Reads the settings for encryption and authentication of frames, and the key.

use crate::error::Error;
use crate::map::{Map, Type};
use crate::system_info::{KeyError, SystemInfo};
use core_types::paths::{COROSYNC_KEEP_UNENCRYPTED, COROSYNC_KEY};
use core_types::{CorosyncChange, CorosyncRelease, DefaultEncryption};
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
/// The values of `totem.crypto_cipher`. The long names come from kronosnet 1.34.
pub const CIPHERS: [&str; 7] = ["none", "aes-128-cbc", "aes128", "aes-192-cbc", "aes192", "aes-256-cbc", "aes256"];
/// The values of `totem.crypto_hash`.
pub const HASHES: [&str; 6] = ["none", "md5", "sha1", "sha256", "sha384", "sha512"];
/// The cipher and the hash that apply by default if there is encryption.
const DEFAULT_CIPHER: &str = "aes256";
const DEFAULT_HASH: &str = "sha256";

/// Returns whether a cipher and a hash apply unless the file names others. `setting` returns the value of a key.
pub fn is_encrypted_by_default<'a>(release: CorosyncRelease, setting: impl Fn(&str) -> Option<&'a str>) -> bool {
    if let Some(secauth) = setting("totem.secauth") {
        return secauth == "on";
    }
    release.default_encryption() == DefaultEncryption::On && !rules_out_encryption(setting)
}

/// Returns whether the file asks for what a build that enforces encryption refuses. Such a file works as with earlier releases.
fn rules_out_encryption<'a>(setting: impl Fn(&str) -> Option<&'a str>) -> bool {
    let is_knet = setting("totem.transport").is_none_or(|name| name == "knet");
    !is_knet || setting("totem.crypto_cipher") == Some("none") || setting("totem.crypto_hash") == Some("none")
}

/// Returns the short name of one of [`CIPHERS`].
fn short_name(cipher: &str) -> String {
    cipher.trim_end_matches("-cbc").replace('-', "")
}

/// Returns the short name of the cipher to use.
fn choose_cipher(map: &Map, release: CorosyncRelease, is_default_on: bool) -> String {
    let Some(named) = map.text("totem.crypto_cipher").filter(|name| CIPHERS.contains(name)) else {
        return if is_default_on { DEFAULT_CIPHER } else { "none" }.to_owned();
    };

    // Upstream's nodes use the default in place of a long name, so ours must, too. Where that is no cipher at all, we do not follow.
    let short = short_name(named);
    let is_ignored = short != named && is_default_on && release.has(CorosyncChange::LongCipherNamesAreIgnored);
    if is_ignored { DEFAULT_CIPHER.to_owned() } else { short }
}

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
        let is_default_on = is_encrypted_by_default(system.release(), |key| map.text(key));
        let cipher = choose_cipher(map, system.release(), is_default_on);
        let default_hash = if is_default_on { DEFAULT_HASH } else { "none" };
        let hash =
            map.text("totem.crypto_hash").filter(|name| HASHES.contains(name)).unwrap_or(default_hash).to_owned();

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

    /// Returns a warning if the distribution's Corosync would not do the same with this file, or if the cipher is not the named one.
    pub(super) fn advice(&self, map: &Map, release: CorosyncRelease) -> Option<String> {
        let version = release.version();
        if let Some(named) = map.text("totem.crypto_cipher").filter(|named| short_name(named) != self.cipher) {
            let (used, short) = (&self.cipher, short_name(named));
            return Some(format!(
                "Using {used} in place of totem.crypto_cipher {named}, as Corosync {version} does. To select that cipher, write {short}"
            ));
        }

        // Heartbeat's media have their own authentication.
        if self.cipher != "none" || map.text("totem.transport") == Some("heartbeat") {
            return None;
        }
        let is_asked_for = map.text("totem.secauth").is_some() || rules_out_encryption(|key| map.text(key));
        match release.default_encryption() {
            DefaultEncryption::Off => None,
            DefaultEncryption::KeptOff if !is_asked_for => Some(format!(
                "Packets are not encrypted, as before Systole's upgrade, although Corosync {version} encrypts by default. \
                 Set totem.crypto_cipher and totem.crypto_hash on all nodes, or remove {COROSYNC_KEEP_UNENCRYPTED}"
            )),
            _ => Some(format!(
                "Packets are not encrypted. This system's Corosync {version} would refuse to start with this configuration"
            )),
        }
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

//! Reads authkeys. A secret is the exact bytes of one word, including `#`, quotes and backslashes. Errors quote
//! nothing from the file, because a secret may be anywhere in a wrong line.

use crate::config::{lines, problem::Problem};
use core_heartbeat_messages::{Key, Keys, Method};
use std::collections::BTreeMap;

/// The highest number of a key.
const NUMBER_MAX: u8 = 15;

/// Returns the keys in `content`. `file` is the name for errors. The last line for a number counts.
pub fn parse_authkeys(file: &str, content: &[u8]) -> Result<Keys, Problem> {
    let mut keys = BTreeMap::new();
    let mut sending = None;
    for (text, line) in lines::decode(content).lines().zip(1..) {
        let problem = |reason| Problem::new(file, line, reason);
        let (first, rest) = next_word(text);
        if first.is_empty() || first.starts_with('#') {
            continue;
        }
        if first.eq_ignore_ascii_case("auth") {
            let word = next_word(rest).0.split('#').next().unwrap_or_default();
            sending = Some((line, number(word).map_err(problem)?));
        } else {
            keys.insert(number(first).map_err(problem)?, key(rest).map_err(problem)?);
        }
    }
    let missing = || Problem::new(file, None, "no key is selected; add the line \"auth NUMBER\"");
    let (line, number) = sending.ok_or_else(missing)?;
    let unknown = || Problem::new(file, line, format!("there is no key {number}; add \"{number} sha1 SECRET\""));
    Keys::new(number, keys).ok_or_else(unknown)
}

/// Returns the first word and the unchanged text after its separator.
fn next_word(text: &str) -> (&str, &str) {
    let text = text.trim_start();
    text.split_once(char::is_whitespace).unwrap_or((text, ""))
}

/// Parses the number of a key.
fn number(word: &str) -> Result<u8, &'static str> {
    let number = word.parse().ok().filter(|number| *number <= NUMBER_MAX);
    number.ok_or("expected \"auth NUMBER\" or \"NUMBER METHOD SECRET\", with a number from 0 to 15")
}

/// Parses `METHOD SECRET`. Like the reference, ignores further words.
fn key(text: &str) -> Result<Key, &'static str> {
    let (method, rest) = next_word(text);
    if rest.starts_with(core_types::text::MARK) {
        return Err("the character after the method has an unknown encoding; use a space");
    }
    let secret = core_types::text::to_bytes(rest.split_ascii_whitespace().next().unwrap_or_default());
    match (method.to_ascii_lowercase().as_str(), &*secret) {
        ("crc", [] | [b'#', ..]) => Ok(Key::new(Method::Crc, b"")),
        ("crc", _) => Err("the method crc takes no secret; use sha1 to authenticate messages"),
        ("md5" | "sha1", []) => Err("the secret is missing after the method"),
        ("md5", secret) => Ok(Key::new(Method::Md5, secret)),
        ("sha1", secret) => Ok(Key::new(Method::Sha1, secret)),
        _ => Err("unknown method; use sha1, md5 or crc"),
    }
}

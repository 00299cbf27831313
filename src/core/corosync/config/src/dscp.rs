//! Parses `totem.ip_dscp`, the traffic class of the daemon's packets (RFC 2474).

/// The key. Its type is u8 if the value is valid. Other values stay text, because corosync 3.1.7 starts with them.
pub(crate) const KEY: &str = "totem.ip_dscp";
/// The highest code point.
const MAX: u8 = 63;
/// The code point for expedited forwarding (RFC 3246).
const EXPEDITED: u8 = 46;

/// Returns the code point of a name (`cs0` to `cs7`, `af11` to `af43`, `ef`) or a number. As in C, a number may be
/// hexadecimal or octal. Returns `None` for other texts and for numbers above 63.
pub(crate) fn parse(text: &[u8]) -> Option<u8> {
    let number = |digits, radix| u8::from_str_radix(std::str::from_utf8(digits).ok()?, radix).ok();
    let code_point = match text {
        b"ef" => EXPEDITED,
        [b'c', b's', class @ b'0'..=b'7'] => (class - b'0') * 8,
        [b'a', b'f', class @ b'1'..=b'4', drop @ b'1'..=b'3'] => (class - b'0') * 8 + (drop - b'0') * 2,
        [b'0', b'x' | b'X', digits @ ..] => number(digits, 16)?,
        [b'0', ..] => number(text, 8)?,
        _ => number(text, 10)?,
    };
    (code_point <= MAX).then_some(code_point)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_numbers_up_to_63_are_code_points() {
        let names = [("cs0", 0), ("cs7", 56), ("af11", 10), ("af23", 22), ("af43", 38), ("ef", 46)];
        for (text, code_point) in names.into_iter().chain([("0", 0), ("63", 63), ("0x2e", 46), ("056", 46)]) {
            assert_eq!(parse(text.as_bytes()), Some(code_point), "{text}");
        }
        for text in ["", "64", "256", "-1", "0x", "08", "cs8", "af14", "af51", "EF", "4 6"] {
            assert_eq!(parse(text.as_bytes()), None, "{text}");
        }
    }
}

//! Fractions of a second in time formats, which strftime(3) does not know. Alerts use them.

/// Maximum number of digits of a fraction of a second.
const DIGITS_MAX: usize = 6;

/// Replaces `%1N` to `%6N` in a time format by that many digits of the fraction of a second (`pcmk__time_format_hr()`).
/// Leaves other specifiers to strftime(3).
#[must_use]
pub fn expand_fraction(format: &str, micros: u32) -> String {
    let mut result = String::new();
    let mut rest = format;
    while let Some((text, specifier)) = rest.split_once('%') {
        result += text;
        let width = specifier.bytes().take_while(u8::is_ascii_digit).count();
        let (digits, after) = specifier.split_at(width);
        if let Some(after) = after.strip_prefix('N') {
            let digits = digits.parse().unwrap_or(0).min(DIGITS_MAX);
            result += &format!("{micros:06}")[..digits];
            rest = after;
        } else {
            let end = width + after.chars().next().map_or(0, char::len_utf8);
            result += &format!("%{}", &specifier[..end]);
            rest = &specifier[end..];
        }
    }
    result + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_fraction_of_a_second_is_replaced() {
        for (format, expected) in
            [("%3N", "012"), ("%N", ""), ("%%3N%9Nx", "%%3N012345x"), ("%", "%"), ("%5d %H", "%5d %H")]
        {
            assert_eq!(expand_fraction(format, 12_345), expected, "{format}");
        }
    }
}

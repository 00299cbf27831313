//! Random texts, and what is left of them after programs that escape only part of a text.

use crate::random::Random;

/// Returns a random text of markup, letters in two encodings, spaces and control characters. It contains no complete entity
/// such as `&amp;`, because a test cannot tell whether the user or Debian's pacemaker wrote it.
#[must_use]
pub fn text(random: &mut Random) -> Vec<u8> {
    const PARTS: [&[u8]; 24] = [
        b"a",
        b"b c",
        b"\"",
        b"'",
        b"&",
        b"<",
        b">",
        b"=",
        b"/>",
        b"&amp",
        b"&#9",
        "ü".as_bytes(),
        "ß".as_bytes(),
        "€".as_bytes(),
        "𝄞".as_bytes(),
        b"\x7f",
        b"\\n",
        b"%s",
        b"\xfc",
        b"\xe4\xdf",
        b"\x80",
        b"\x1b[0m",
        b"\n",
        b"\t",
    ];
    (0..=random.below(7)).flat_map(|_| PARTS[random.below(PARTS.len() as u64) as usize]).copied().collect()
}

/// Returns a text as Debian's pacemaker sends it. It escapes the text up to the first two adjacent bytes beyond ASCII.
#[must_use]
pub fn sent_by_reference(text: &[u8]) -> Vec<u8> {
    escape_until(text, text.windows(2).position(|pair| pair[0] >= 0x80 && pair[1] >= 0x80))
}

/// Returns a text as Systole sends it to a program that may pass it on. It escapes the text up to the first byte beyond ASCII.
#[must_use]
pub fn sent_by_systole(text: &[u8]) -> Vec<u8> {
    escape_until(text, text.iter().position(|byte| *byte >= 0x80))
}

/// Returns what is left of a text that Systole's library gives to a program of the reference, which sends or prints it. After a
/// non-ASCII character, Systole replaces markup by similar characters; the reference escapes nothing after two non-ASCII bytes.
#[must_use]
pub fn sent_by_both(text: &[u8]) -> Vec<u8> {
    let text = sent_by_systole(text);
    let first = text.iter().position(|byte| *byte >= 0x80).unwrap_or(text.len());
    let is_wide = |at: usize| text[at] >= 0x80 || at > first && matches!(text[at], b'"' | b'&' | b'<' | ..b' ');
    escape_until(&text, (1..text.len()).find(|at| is_wide(at - 1) && is_wide(*at)).map(|at| at - 1))
}

/// Escapes a text up to the position `end`, or all of it for `None`. After `end`, only replaces tabs and line ends with
/// spaces.
fn escape_until(text: &[u8], end: Option<usize>) -> Vec<u8> {
    let end = end.unwrap_or(text.len());
    let mut sent = Vec::new();
    for byte in &text[..end] {
        match byte {
            b'\t' => sent.extend(b"    "),
            b'\n' => sent.extend(b"\\n"),
            b' '..=b'~' => sent.push(*byte),
            0x80.. => sent.extend(format!("\\{:o}", i32::from(byte.cast_signed())).bytes()),
            _ => sent.extend(format!("\\{byte:03o}").bytes()),
        }
    }
    sent.extend(text[end..].iter().map(|byte| if matches!(byte, b'\t' | b'\n') { b' ' } else { *byte }));
    sent
}

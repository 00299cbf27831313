//! Reads files such as `/etc/default/sbd` as systemd reads an `EnvironmentFile=`, because that is how the daemons get them.
//!
//! This is not the shell's syntax: nothing is expanded, no comment can follow a value, and `export` spoils its line. As since
//! systemd 254, a backslash does not continue a comment.

use std::{collections::BTreeMap, iter::Peekable};

const BLANKS: [u8; 2] = *b" \t";
const LINE_ENDS: [u8; 2] = *b"\r\n";

/// The variables that a service gets from its files. It has no `Debug`, because they can be secret.
#[derive(Clone, Default)]
pub struct Variables(BTreeMap<String, String>);

impl Variables {
    /// Reads the contents of files. A later assignment overrides an earlier one.
    pub fn parse(files: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Variables {
        let assignments = files.into_iter().filter_map(|content| read_assignments(content.as_ref())).flatten();
        Variables(assignments.filter(|(name, _)| is_name(name)).collect())
    }

    /// Adds what the lines `Environment=` in a unit's drop-ins set. As in systemd, the files read before override that.
    pub fn add_drop_ins(&mut self, drop_ins: impl IntoIterator<Item = String>) {
        let mut all = BTreeMap::new();
        for text in drop_ins {
            let lists =
                text.lines().filter_map(|line| line.trim().strip_prefix("Environment")?.trim().strip_prefix('='));
            for word in lists.filter_map(shlex::split).flatten() {
                all.extend(word.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned())));
            }
        }
        all.append(&mut self.0);
        self.0 = all;
    }

    /// Returns the value of a variable.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// Returns the value of one of Pacemaker's options, whose variable begins with `PCMK_` or, in old files, `HA_`.
    #[must_use]
    pub fn option(&self, name: &str) -> Option<&str> {
        ["PCMK_", "HA_"].iter().find_map(|prefix| self.get(&format!("{prefix}{name}")))
    }

    /// Returns all names with their values.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// Returns what systemd skips in a file although it looks like a setting, each with the cause. No text contains a value.
    #[must_use]
    pub fn find_skipped(content: &[u8]) -> Vec<String> {
        let Some(assignments) = read_assignments(content) else {
            return vec!["all settings, because the file is not in UTF-8".to_owned()];
        };

        let causes = [("export ", "`export`"), ("\u{feff}", "a byte-order mark"), ("\u{a0}", "a non-breaking space")];
        let describe = |(text, _): &(String, String)| {
            let (name, cause) =
                causes.iter().find_map(|(mark, cause)| Some((text.strip_prefix(mark)?.trim(), cause)))?;
            is_name(name).then(|| format!("{name}, because {cause} precedes it"))
        };
        assignments.iter().filter_map(describe).collect()
    }
}

fn is_name(text: &str) -> bool {
    text.starts_with(|first: char| !first.is_ascii_digit())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}

/// Returns the texts on both sides of each assignment, or `None` if systemd refuses the whole file.
fn read_assignments(content: &[u8]) -> Option<Vec<(String, String)>> {
    if content.contains(&0) {
        return None;
    }

    let mut bytes = content.iter().copied().peekable();
    let mut assignments = Vec::new();
    while let Some(first) = bytes.find(|byte| !BLANKS.contains(byte) && !LINE_ENDS.contains(byte)) {
        let is_comment = b"#;".contains(&first);
        let mut name = vec![first];
        while let Some(byte) = bytes.next_if(|byte| !LINE_ENDS.contains(byte) && (is_comment || *byte != b'=')) {
            name.push(byte);
        }

        if bytes.next() == Some(b'=') {
            let name = str::from_utf8(name.trim_ascii_end()).ok()?.to_owned();
            assignments.push((name, String::from_utf8(read_value(&mut bytes)).ok()?));
        }
    }
    Some(assignments)
}

/// Reads a value: any number of quoted parts, and then the rest of the line, in which quotes have no meaning.
fn read_value(bytes: &mut Peekable<impl Iterator<Item = u8>>) -> Vec<u8> {
    let mut value = Vec::new();
    while let Some(opening) = bytes.next_if(|byte| BLANKS.contains(byte) || b"'\"".contains(byte)) {
        match opening {
            b'\'' => value.extend(bytes.take_while(|byte| *byte != b'\'')),
            b'"' => read_double_quoted(bytes, &mut value),
            _ => {}
        }
    }

    // Blanks at the end only stay if a backslash follows or precedes them.
    let mut length = value.len();
    while let Some(byte) = bytes.next_if(|byte| !LINE_ENDS.contains(byte)) {
        if byte == b'\\' {
            value.extend(bytes.next().filter(|escaped| !LINE_ENDS.contains(escaped)));
        } else {
            value.push(byte);
        }
        if !BLANKS.contains(&byte) {
            length = value.len();
        }
    }
    value.truncate(length);
    value
}

fn read_double_quoted(bytes: &mut impl Iterator<Item = u8>, value: &mut Vec<u8>) {
    while let Some(byte) = bytes.next().filter(|byte| *byte != b'"') {
        if byte != b'\\' {
            value.push(byte);
            continue;
        }
        match bytes.next() {
            Some(escaped @ (b'"' | b'\\' | b'`' | b'$')) => value.push(escaped),
            Some(b'\n') | None => {}
            Some(other) => value.extend([byte, other]),
        }
    }
}

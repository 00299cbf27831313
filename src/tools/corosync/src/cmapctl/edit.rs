//! Changes of keys, and the files that list them.

use super::{Map, keys_of, notation};
use crate::tool::{Explain, Failure, Outcome};
use core_corosync_messages::cmap::Value;
use core_types::text::{from_bytes, to_bytes, to_path};
use std::fs;

/// A change of the map.
#[derive(Debug, PartialEq)]
pub(super) enum Edit {
    Set(String, Value),
    Delete(String),
    /// Deletes a key. If that is not possible, the tool says so and goes on.
    TryDelete(String),
    /// Tries to delete each key that begins so.
    DeletePrefix(String),
}

impl Edit {
    pub(super) fn apply(&self, map: &Map) -> Outcome {
        let delete = |key: &str| map.delete(&to_bytes(key)).or_named(format_args!("Can't delete key {key}. Error"));
        let try_delete = |key: &String| delete(key).unwrap_or_else(|failure| failure.warn());
        match self {
            Edit::Set(key, value) => {
                map.set_value(key, value).or_named(format_args!("Failed to set key {key}. Error"))?;
            }
            Edit::Delete(key) => delete(key)?,
            Edit::TryDelete(key) => try_delete(key),
            Edit::DeletePrefix(prefix) => keys_of(map, prefix)?.iter().for_each(try_delete),
        }
        Ok(())
    }

    /// Reads a line of a file. Returns `None` if it is blank or a comment. Words after the value are ignored.
    fn parse(line: &str) -> Outcome<Option<Edit>> {
        let mut words = line.split_whitespace();
        let Some(key) = words.next().filter(|key| !key.starts_with('#')) else { return Ok(None) };
        Ok(Some(match (key.strip_prefix("^^"), key.strip_prefix('^'), words.next().zip(words.next())) {
            (Some(prefix), ..) => Edit::DeletePrefix(prefix.to_owned()),
            (_, Some(key), _) => Edit::TryDelete(key.to_owned()),
            (.., Some((kind, value))) => Edit::Set(key.to_owned(), notation::parse(kind, value)?),
            _ => return Err(Failure::new(format_args!("Both type and value for key {key} are required"))),
        }))
    }
}

/// Reads all changes in a file.
pub(super) fn read_file(name: &str) -> Outcome<Vec<Edit>> {
    parse_file(name, &fs::read(to_path(name)).map_err(|error| Failure::new(error).at(name))?)
}

fn parse_file(name: &str, bytes: &[u8]) -> Outcome<Vec<Edit>> {
    if bytes.contains(&0) {
        return Err(Failure::new("the file has NUL bytes, as UTF-16 has. Save it as UTF-8.").at(name));
    }
    let text = from_bytes(bytes).replace("\r\n", "\n");
    let lines = (1..).zip(text.trim_start_matches('\u{feff}').split(['\n', '\r']));
    let parse = |(number, line): (usize, &str)| {
        Edit::parse(line).map_err(|failure| failure.at(format_args!("{name}, line {number}"))).transpose()
    };
    lines.filter_map(parse).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_read_as_people_save_them() {
        let clean = "# remark\n\na.b u8 7\n ^a.c\n^^a.d str x\n";
        let expected = vec![
            Edit::Set("a.b".to_owned(), Value::U8(7)),
            Edit::TryDelete("a.c".to_owned()),
            Edit::DeletePrefix("a.d".to_owned()),
        ];
        let spaced = [" \t", "\u{a0}"].map(|space| clean.replace(' ', space));
        let ended = ["\r\n", "\r"].map(|end| clean.replace('\n', end));
        for text in [clean.to_owned(), format!("\u{feff}{}", clean.trim_end())].iter().chain(&spaced).chain(&ended) {
            assert_eq!(parse_file("f", text.as_bytes()).as_ref(), Ok(&expected), "{text:?}");
        }
    }

    #[test]
    fn errors_name_the_line_or_the_encoding() {
        let failure = |text: &str| Err(Failure::new(text));
        assert_eq!(
            parse_file("f", b"a.b u8 1\r\na.c u8\r\n"),
            failure("f, line 2: Both type and value for key a.c are required")
        );
        assert_eq!(
            parse_file("f", b"\xff\xfea\0"),
            failure("f: the file has NUL bytes, as UTF-16 has. Save it as UTF-8.")
        );
    }
}

//! Reads the variables that the cluster passes into a bundle's container: a file such as `/etc/default/pacemaker`.

use core_types::{Change, Release};

/// Returns the name and value of each assignment, or else the number of a line that is neither that, empty nor a comment.
///
/// A value may be in quotes, and a comment may follow it. Nothing is expanded. Backslashes stay, except in releases that read
/// values as a shell does.
pub fn read_variables(text: &str, release: Release) -> impl Iterator<Item = Result<(&str, String), usize>> {
    let lines = (1..).zip(text.trim_start_matches('\u{feff}').lines().map(str::trim));
    lines.filter(|(_, line)| !is_empty(line)).map(move |(number, line)| assignment(line, release).ok_or(number))
}

fn is_empty(text: &str) -> bool {
    text.trim_start().chars().next().is_none_or(|first| first == '#')
}

fn assignment(line: &str, release: Release) -> Option<(&str, String)> {
    let (name, text) = line.split_once('=')?;
    let is_name = name.starts_with(|first: char| !first.is_ascii_digit())
        && name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_');

    let value = if release.has(Change::ContainerVariablesAreShellWords) {
        let [word] = <[String; 1]>::try_from(shlex::split(line)?).ok()?;
        word.split_once('=')?.1.to_owned()
    } else {
        literal_value(text)?.to_owned()
    };
    (is_name && !value.contains('\0')).then_some((name, value))
}

/// Returns the value in the text after `=`, without its outer quotes. `None` if anything but a comment follows it.
fn literal_value(text: &str) -> Option<&str> {
    let first_unescaped = |text: &str, wanted: &dyn Fn(char) -> bool| {
        text.char_indices().find(|(at, letter)| wanted(*letter) && !text[..*at].ends_with('\\')).map(|(at, _)| at)
    };
    let (value, rest) = match text.chars().next().filter(|first| ['"', '\''].contains(first)) {
        Some(quote) => {
            let end = 1 + first_unescaped(&text[1..], &|letter| letter == quote)?;
            (&text[1..end], &text[end + 1..])
        }
        None => text.split_at(first_unescaped(text, &char::is_whitespace).unwrap_or(text.len())),
    };
    is_empty(rest).then_some(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read<'a>(text: &'a str, release: &str) -> Vec<Result<(&'a str, String), usize>> {
        read_variables(text, release.parse().unwrap()).collect()
    }

    #[test]
    fn since_3_0_2_values_are_read_as_a_shell_reads_them() {
        let text = "C='x y' # why\nD=\"a\\\"b\"\nE= # none\nF=a\\ b#c\nG='a'\"b\"=c";
        let expected = [("C", "x y"), ("D", "a\"b"), ("E", ""), ("F", "a b#c"), ("G", "ab=c")];
        assert_eq!(read(text, "3.0.2"), expected.map(|(name, value)| Ok((name, value.to_owned()))));
    }

    #[test]
    fn assignments_are_read_as_people_write_them() {
        let text = "\u{feff}A=1\r\n\n # B=2\n\tC='x y' # why\nD=\"a\\\"b\"\nE=\nF=a\\ b#c\nG=last";
        let expected = [("A", "1"), ("C", "x y"), ("D", "a\\\"b"), ("E", ""), ("F", "a\\ b#c"), ("G", "last")];
        assert_eq!(read(text, "3.0.1"), expected.map(|(name, value)| Ok((name, value.to_owned()))));
    }

    #[test]
    fn other_lines_are_reported_by_their_numbers() {
        let text = "A = 1\n1A=1\n=1\nA='open\nA=one two\nA=\0\nword";
        for release in ["3.0.1", "3.0.2"] {
            assert_eq!(read(text, release), (1..=7).map(Err).collect::<Vec<_>>(), "{release}");
        }
    }
}

//! Reads the variables that the cluster passes into a bundle's container: a file such as `/etc/default/pacemaker`.

/// Returns the name and value of each assignment, or else the number of a line that is neither that, empty nor a comment.
///
/// A value may be in quotes, and a comment may follow it. Nothing is expanded, and backslashes stay.
pub fn read_variables(text: &str) -> impl Iterator<Item = Result<(&str, &str), usize>> {
    let lines = (1..).zip(text.trim_start_matches('\u{feff}').lines().map(str::trim));
    lines.filter(|(_, line)| !is_empty(line)).map(|(number, line)| assignment(line).ok_or(number))
}

fn is_empty(text: &str) -> bool {
    text.trim_start().chars().next().is_none_or(|first| first == '#')
}

fn assignment(line: &str) -> Option<(&str, &str)> {
    let (name, text) = line.split_once('=')?;
    let is_name = name.starts_with(|first: char| !first.is_ascii_digit())
        && name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_');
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
    (is_name && is_empty(rest) && !value.contains('\0')).then_some((name, value))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn assignments_are_read_as_people_write_them() {
        let text = "\u{feff}A=1\r\n\n # B=2\n\tC='x y' # why\nD=\"a\\\"b\"\nE=\nF=a\\ b#c\nG=last";
        let expected = [("A", "1"), ("C", "x y"), ("D", "a\\\"b"), ("E", ""), ("F", "a\\ b#c"), ("G", "last")];
        assert_eq!(read_variables(text).collect::<Vec<_>>(), expected.map(Ok));
    }

    #[test]
    fn other_lines_are_reported_by_their_numbers() {
        let text = "A = 1\n1A=1\n=1\nA='open\nA=one two\nA=\0\nword";
        assert_eq!(read_variables(text).collect::<Vec<_>>(), (1..=7).map(Err).collect::<Vec<_>>());
    }
}

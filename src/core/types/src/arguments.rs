//! Reads command lines as getopt(3) and getopt_long(3) do.

use std::ffi::OsString;
use std::fmt;
use std::os::unix::ffi::{OsStrExt, OsStringExt};

/// An option that a program accepts.
#[derive(Clone, Copy, Debug)]
pub struct OptionSpec {
    /// The letter after one dash.
    pub short: u8,
    /// The name after two dashes. It may be abbreviated as long as it is unambiguous. If no option of a program has a long name,
    /// its command line is read as by getopt(3).
    pub long: Option<&'static str>,
    /// Whether the option takes a value.
    pub takes_value: bool,
    /// Description for the help text.
    pub help: &'static str,
}

/// A part of a command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Argument {
    /// An option by its short name, with its value.
    Option(u8, Option<OsString>),
    /// An argument that belongs to no option.
    Operand(OsString),
    /// A mistake.
    Mistake(UsageError),
}

/// A mistake in a command line. Its text is that of getopt(3).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UsageError {
    /// There is no option with this letter.
    UnknownLetter(char),
    /// There is no option with this name.
    UnknownName(String),
    /// Several options begin with this text.
    Ambiguous(String),
    /// The option with this letter has no value.
    LetterWithoutValue(char),
    /// The option with this name has no value.
    NameWithoutValue(String),
    /// The option with this name has a value, but takes none.
    UnexpectedValue(String),
}

impl fmt::Display for UsageError {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            UsageError::UnknownLetter(letter) => write!(to, "invalid option -- '{letter}'"),
            UsageError::UnknownName(name) => write!(to, "unrecognized option '--{name}'"),
            UsageError::Ambiguous(name) => write!(to, "option '--{name}' is ambiguous"),
            UsageError::LetterWithoutValue(letter) => write!(to, "option requires an argument -- '{letter}'"),
            UsageError::NameWithoutValue(name) => write!(to, "option '--{name}' requires an argument"),
            UsageError::UnexpectedValue(name) => write!(to, "option '--{name}' doesn't allow an argument"),
        }
    }
}

/// Reads the parts of a command line one after another.
#[derive(Debug)]
pub struct Arguments<'a, I> {
    known: &'a [OptionSpec],
    arguments: I,
    /// The rest of an argument with several options.
    letters: Vec<u8>,
    only_operands: bool,
}

impl<'a, I: Iterator<Item = OsString>> Arguments<'a, I> {
    /// Creates a reader for arguments without the program's name.
    pub fn new(known: &'a [OptionSpec], arguments: I) -> Arguments<'a, I> {
        Arguments { known, arguments, letters: Vec::new(), only_operands: false }
    }

    /// Reads the first of the remaining `letters` as an option. Its value, if it needs one, is the other letters or
    /// else the next argument.
    fn short_option(&mut self) -> Argument {
        let letter = self.letters.remove(0);
        match self.known.iter().find(|option| option.short == letter) {
            None => Argument::Mistake(UsageError::UnknownLetter(char::from(letter))),
            Some(option) if !option.takes_value => Argument::Option(letter, None),
            Some(_) => {
                let joined = std::mem::take(&mut self.letters);
                let value = if joined.is_empty() { self.arguments.next() } else { Some(OsString::from_vec(joined)) };
                match value {
                    Some(value) => Argument::Option(letter, Some(value)),
                    None => Argument::Mistake(UsageError::LetterWithoutValue(char::from(letter))),
                }
            }
        }
    }

    /// Reads an option without its two dashes; the name may be abbreviated. Its value, if it needs one, follows `=` or
    /// is the next argument.
    fn long_option(&mut self, text: &[u8]) -> Argument {
        let mut parts = text.splitn(2, |byte| *byte == b'=');
        let (name, value) = (parts.next().unwrap_or_default(), parts.next());
        let is_exact = self.known.iter().any(|option| option.long.is_some_and(|long| long.as_bytes() == name));
        let has_name = |long: &str| if is_exact { long.as_bytes() == name } else { long.as_bytes().starts_with(name) };
        let mut matching =
            self.known.iter().filter_map(|option| Some((option, option.long.filter(|long| has_name(long))?)));
        let shown = String::from_utf8_lossy(name).into_owned();
        let (option, long) = match (matching.next(), matching.next()) {
            (Some(found), None) => found,
            (None, _) => return Argument::Mistake(UsageError::UnknownName(shown)),
            (Some(_), Some(_)) => return Argument::Mistake(UsageError::Ambiguous(shown)),
        };
        match value.map(|value| OsString::from_vec(value.to_vec())) {
            value if option.takes_value => match value.or_else(|| self.arguments.next()) {
                Some(value) => Argument::Option(option.short, Some(value)),
                None => Argument::Mistake(UsageError::NameWithoutValue(long.to_owned())),
            },
            None => Argument::Option(option.short, None),
            Some(_) => Argument::Mistake(UsageError::UnexpectedValue(shown)),
        }
    }
}

impl<I: Iterator<Item = OsString>> Iterator for Arguments<'_, I> {
    type Item = Argument;

    fn next(&mut self) -> Option<Argument> {
        if !self.letters.is_empty() {
            return Some(self.short_option());
        }
        let argument = self.arguments.next()?;
        if self.only_operands {
            return Some(Argument::Operand(argument));
        }
        let has_long_options = self.known.iter().any(|option| option.long.is_some());
        match argument.as_bytes() {
            b"--" => {
                self.only_operands = true;
                self.next()
            }
            [b'-', b'-', long @ ..] if has_long_options => Some(self.long_option(long)),
            [b'-', letters @ ..] if !letters.is_empty() => {
                self.letters = letters.to_vec();
                Some(self.short_option())
            }
            _ => Some(Argument::Operand(argument)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn known(long: Option<&'static str>, short: u8, takes_value: bool) -> OptionSpec {
        OptionSpec { short, long, takes_value, help: "" }
    }

    const KNOWN: [OptionSpec; 4] = [
        known(Some("verbose"), b'V', false),
        known(Some("version"), b'$', false),
        known(Some("logfile"), b'l', true),
        known(Some("logfile-size"), b's', true),
    ];

    fn read(known: &[OptionSpec], arguments: &[&str]) -> Vec<Argument> {
        Arguments::new(known, arguments.iter().map(OsString::from)).collect()
    }

    #[test]
    fn short_long_and_abbreviated_options_are_accepted() {
        let expected = [Argument::Option(b'V', None), Argument::Option(b'l', Some("x".into()))];
        for arguments in
            [&["-V", "-l", "x"][..], &["-Vlx"], &["--verb", "--logfile=x"], &["--verbose", "--logfile", "x"]]
        {
            assert_eq!(read(&KNOWN, arguments), expected, "{arguments:?}");
        }
        let operands = ["a", "-V", "--"].map(|operand| Argument::Operand(operand.into()));
        assert_eq!(read(&KNOWN, &["a", "--", "-V", "--"]), operands);
    }

    #[test]
    fn mistakes_are_reported() {
        for (arguments, reason) in [
            (&["-x"][..], "invalid option -- 'x'"),
            (&["-l"], "option requires an argument -- 'l'"),
            (&["--logfile"], "option '--logfile' requires an argument"),
            (&["--ver"], "option '--ver' is ambiguous"),
            (&["--no"], "unrecognized option '--no'"),
            (&["--verbose=1"], "option '--verbose' doesn't allow an argument"),
        ] {
            let [Argument::Mistake(mistake)] = &read(&KNOWN, arguments)[..] else { panic!("{arguments:?}") };
            assert_eq!(mistake.to_string(), reason);
        }
    }

    #[test]
    fn without_long_names_two_dashes_begin_short_options() {
        let read = read(&[known(None, b'v', false)], &["--v"]);
        assert_eq!(read, [Argument::Mistake(UsageError::UnknownLetter('-')), Argument::Option(b'v', None)]);
    }
}

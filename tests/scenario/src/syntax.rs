//! How values are read from the words of a line, and written back. One declaration of a type's syntax serves both directions.

use crate::definition::Definition;
use std::time::Duration;

/// Why a line is invalid.
pub(crate) type Result<T> = std::result::Result<T, String>;

/// The unread part of a line.
pub(crate) struct Words {
    rest: &'static str,
    /// The nodes and resources that were read. The configuration must have them.
    pub(crate) names: Vec<&'static str>,
    /// The resources that earlier `cib` lines have defined. They take the place of the model's.
    pub(crate) definitions: Vec<&'static Definition>,
}

fn is_separator(letter: char) -> bool {
    letter.is_whitespace() || letter == ','
}

impl Words {
    pub(crate) fn new(line: &'static str) -> Words {
        Words { rest: line, names: Vec::new(), definitions: Vec::new() }
    }

    /// Returns the next word without reading it. It is empty at the end of the line.
    pub(crate) fn peek(&self) -> &'static str {
        self.rest.split(is_separator).find(|word| !word.is_empty()).unwrap_or_default()
    }

    /// Reads up to a letter for which `is_end` holds. `wanted` says what is missing if the line has ended.
    pub(crate) fn take_until(&mut self, wanted: &str, is_end: fn(char) -> bool) -> Result<&'static str> {
        let text = self.rest.trim_start_matches(is_separator);
        let (taken, rest) = text.split_at(text.find(is_end).unwrap_or(text.len()));
        self.rest = rest;
        if taken.is_empty() { Err(format!("the line ends too early: add {wanted}")) } else { Ok(taken.trim_end()) }
    }

    /// Reads a word and converts it. `wanted` describes the valid words.
    pub(crate) fn take<T>(&mut self, wanted: &str, convert: impl FnOnce(&'static str) -> Option<T>) -> Result<T> {
        let word = self.take_until(wanted, is_separator)?;
        convert(word).ok_or_else(|| format!("`{word}` is invalid here: use {wanted}"))
    }

    /// Reads one of these words, and returns its index.
    pub(crate) fn choose(&mut self, known: &[&str]) -> Result<usize> {
        self.take(&format!("one of {}", known.join(" ")), |word| known.iter().position(|own| *own == word))
    }

    /// Reads the next word only if it is this one.
    pub(crate) fn skip(&mut self, word: &str) -> bool {
        self.peek() == word && self.choose(&[word]).is_ok()
    }
}

/// A value in a scenario file.
pub(crate) trait Syntax: Sized {
    fn read(words: &mut Words) -> Result<Self>;

    fn write(&self) -> String;

    /// Takes the value of a later line with the same setting.
    fn update(&mut self, later: Self) {
        *self = later;
    }
}

/// Declares an enum's syntax: a keyword for each variant, followed by its fields.
macro_rules! keywords {
    ($type:ident { $($word:literal => $variant:ident $(($($field:ident),+))?),+ $(,)? }) => {
        impl $crate::syntax::Syntax for $type {
            fn read(words: &mut $crate::syntax::Words) -> $crate::syntax::Result<Self> {
                let known = [$($word),+];
                match known[words.choose(&known)?] {
                    $($word => {
                        $($(let $field = $crate::syntax::Syntax::read(words)?;)+)?
                        Ok($type::$variant $(($($field),+))?)
                    })+
                    _ => unreachable!("each known word has a variant"),
                }
            }

            fn write(&self) -> String {
                let parts: &[String] = match self {
                    $($type::$variant $(($($field),+))? => &[$word.to_owned() $($(, $crate::syntax::Syntax::write($field))+)?],)+
                };
                parts.join(" ").trim_end().to_owned()
            }
        }
    };
}

/// Declares a struct's syntax: its fields, one after another.
macro_rules! fields {
    ($type:ident { $($field:ident),+ }) => {
        impl $crate::syntax::Syntax for $type {
            fn read(words: &mut $crate::syntax::Words) -> $crate::syntax::Result<Self> {
                Ok($type { $($field: $crate::syntax::Syntax::read(words)?),+ })
            }

            fn write(&self) -> String {
                [$($crate::syntax::Syntax::write(&self.$field)),+].join(" ")
            }
        }
    };
}

/// Declares the settings of a struct: for each field, a line that begins with a keyword. Defaults are not written.
macro_rules! settings {
    ($type:ident { $($word:literal => $field:ident),+ $(,)? }) => {
        impl $type {
            pub(crate) const SETTINGS: &[&str] = &[$($word),+];

            pub(crate) fn read_setting(&mut self, words: &mut $crate::syntax::Words) -> $crate::syntax::Result<()> {
                use $crate::syntax::Syntax;
                match Self::SETTINGS[words.choose(Self::SETTINGS)?] {
                    $($word => self.$field.update(Syntax::read(words)?),)+
                    _ => unreachable!("each known word has a field"),
                }
                Ok(())
            }

            pub(crate) fn write_settings(&self, to: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                let default = Self::default();
                $(if self.$field != default.$field {
                    writeln!(to, "{}", [$word, &$crate::syntax::Syntax::write(&self.$field)].join(" ").trim_end())?;
                })+
                Ok(())
            }
        }
    };
}

/// Declares the syntax of a type that is one word: its description, and the conversions from and to that word.
macro_rules! word {
    ($type:ty, $wanted:expr, $read:expr, $write:expr) => {
        impl $crate::syntax::Syntax for $type {
            fn read(words: &mut $crate::syntax::Words) -> $crate::syntax::Result<Self> {
                words.take($wanted, $read)
            }

            fn write(&self) -> String {
                let write: fn(&Self) -> String = $write;
                write(self)
            }
        }
    };
}

pub(crate) use {fields, keywords, settings};

word!(i32, "a whole number", |word| word.parse().ok(), i32::to_string);
word!(u32, "a number from 0 up", |word| word.parse().ok(), u32::to_string);
word!(u64, "a number from 0 up", |word| word.parse().ok(), u64::to_string);
word!(bool, "true or false", |word| word.parse().ok(), bool::to_string);
word!(Duration, "a time such as 12s or 300ms", read_time, write_time);
// Such words become XML attributes.
word!(
    &'static str,
    "a word without quotes, < or &",
    |word| (!word.contains(['\'', '"', '<', '&'])).then_some(word),
    |word| (*word).to_owned()
);

fn read_time(word: &str) -> Option<Duration> {
    let milliseconds: u32 = match word.strip_suffix("ms") {
        Some(number) => number.parse().ok()?,
        None => word.strip_suffix('s')?.parse::<u32>().ok()?.checked_mul(1000)?,
    };
    Some(Duration::from_millis(milliseconds.into()))
}

fn write_time(time: &Duration) -> String {
    if time.subsec_millis() == 0 { format!("{}s", time.as_secs()) } else { format!("{}ms", time.as_millis()) }
}

/// The rest of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Text(pub &'static str);

impl Syntax for Text {
    fn read(words: &mut Words) -> Result<Self> {
        words.take_until("its text", |_| false).map(Text)
    }

    fn write(&self) -> String {
        self.0.to_owned()
    }
}

impl<T: Syntax> Syntax for Option<T> {
    fn read(words: &mut Words) -> Result<Self> {
        (!words.peek().is_empty()).then(|| T::read(words)).transpose()
    }

    fn write(&self) -> String {
        self.as_ref().map_or_default(T::write)
    }
}

impl<A: Syntax, B: Syntax> Syntax for (A, B) {
    fn read(words: &mut Words) -> Result<Self> {
        Ok((A::read(words)?, B::read(words)?))
    }

    fn write(&self) -> String {
        format!("{} {}", self.0.write(), self.1.write())
    }
}

impl<T: Syntax> Syntax for Vec<T> {
    fn read(words: &mut Words) -> Result<Self> {
        let mut items = vec![T::read(words)?];
        while let Some(item) = Syntax::read(words)? {
            items.push(item);
        }
        Ok(items)
    }

    fn write(&self) -> String {
        self.iter().map(T::write).collect::<Vec<_>>().join(", ")
    }

    fn update(&mut self, later: Self) {
        self.extend(later);
    }
}

impl<T: Syntax + Clone> Syntax for &'static [T] {
    fn read(words: &mut Words) -> Result<Self> {
        Ok(Vec::read(words)?.leak())
    }

    fn write(&self) -> String {
        self.to_vec().write()
    }

    fn update(&mut self, later: Self) {
        *self = [*self, later].concat().leak();
    }
}

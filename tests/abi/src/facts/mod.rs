//! What a C program can use of a project's headers: names, types, values and layouts.
//!
//! `read` collects these facts from installed headers, and `check` has the compiler test each against other headers. `stored` keeps
//! those of upstream's releases, so that tests need none of them installed.

mod check;
mod compiler;
mod read;
pub mod stored;

pub use check::Checker;
pub use read::read;

use std::{collections::BTreeSet, fmt};

/// Something that a program can rely on.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Fact {
    /// The header that declares it, as programs include it. For an export, the library without `lib`.
    pub place: String,
    /// What it is.
    pub kind: Kind,
    /// Its identifier. That of a field is its structure, a dot and its path.
    pub name: String,
    /// See [`Kind`].
    pub value: String,
}

/// The kinds of facts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// A header.
    Header,
    /// Another header that this one includes.
    Include,
    /// An enumerator or a macro, with its number or its quoted text.
    Constant,
    /// Any other macro, with the number of its arguments in parentheses if it takes some.
    Macro,
    /// A typedef with its type, or an enumeration without a value.
    Type,
    /// A structure, with its size.
    Record,
    /// A field, with its offset and its type. A nested structure has no type.
    Field,
    /// A function of a library, with its type.
    Function,
    /// A function that the header defines, with its type.
    Inline,
    /// A variable, with its type.
    Variable,
    /// A public function or variable that a library has.
    Export,
}

/// The word for each kind.
const WORDS: [(Kind, &str); 11] = [
    (Kind::Header, "header"),
    (Kind::Include, "include"),
    (Kind::Constant, "constant"),
    (Kind::Macro, "macro"),
    (Kind::Type, "type"),
    (Kind::Record, "record"),
    (Kind::Field, "field"),
    (Kind::Function, "function"),
    (Kind::Inline, "inline"),
    (Kind::Variable, "variable"),
    (Kind::Export, "export"),
];

/// The facts of one release.
pub type Facts = BTreeSet<Fact>;

impl Fact {
    fn new(place: &str, kind: Kind, name: &str, value: &str) -> Fact {
        Fact { place: place.to_owned(), kind, name: name.to_owned(), value: value.to_owned() }
    }

    /// Returns the fact of a library's public symbol.
    pub fn export(library: &str, symbol: &str) -> Fact {
        Fact::new(library, Kind::Export, symbol, "")
    }

    /// Reads what `Display` writes. Returns `None` for any other line.
    fn parse(place: &str, line: &str) -> Option<Fact> {
        let (word, rest) = line.split_once(' ')?;
        let (kind, _) = WORDS.into_iter().find(|(_, known)| *known == word)?;
        let (name, value) = rest.split_once(" = ").unwrap_or((rest, ""));
        Some(Fact::new(place, kind, name, value))
    }

    /// Returns whether the linker must find it in a library.
    pub fn is_symbol(&self) -> bool {
        matches!(self.kind, Kind::Function | Kind::Variable)
    }
}

/// Writes the fact without its place.
impl fmt::Display for Fact {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let word = WORDS.into_iter().find(|(kind, _)| *kind == self.kind).map_or("", |(_, word)| word);
        let separator = if self.value.is_empty() { "" } else { " = " };
        write!(formatter, "{word} {}{separator}{}", self.name, self.value)
    }
}

/// Returns the release of Pacemaker that has these facts, such as `3.0.1`.
pub fn pacemaker_version(facts: &Facts) -> Option<&str> {
    facts.iter().find(|fact| fact.name == "PACEMAKER_VERSION").map(|fact| fact.value.trim_matches('"'))
}

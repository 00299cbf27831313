//! The lines of ha.cf by directive. The reader takes each directive that it knows, so what remains is unknown.

use super::values::{Parsed, checked, list};
use crate::config::lines::{Statement, split_word};
use crate::config::problem::Problem;
use std::collections::BTreeMap;

/// A directive with its arguments.
pub(super) struct Directive {
    pub(super) line: usize,
    /// The name in lower case. Aliases are replaced.
    pub(super) name: String,
    pub(super) arguments: String,
}

/// The directives that have not been read yet, and the text of the values that have.
pub(super) struct Directives<'a> {
    file: &'a str,
    unread: Vec<Directive>,
    parameters: BTreeMap<&'static str, String>,
}

impl<'a> Directives<'a> {
    /// Returns the directives of the statements in `file`.
    pub(super) fn new(file: &'a str, statements: &[Statement]) -> Directives<'a> {
        let directive = |statement: &Statement| {
            let (name, arguments) = split_word(&statement.text);
            let name = match name.to_ascii_lowercase().as_str() {
                "crm" => "pacemaker".into(),
                "udp" => "bcast".into(),
                name => name.into(),
            };
            Directive { line: statement.line, name, arguments: arguments.into() }
        };
        Directives { file, unread: statements.iter().map(directive).collect(), parameters: BTreeMap::new() }
    }

    /// Returns the last line of each unread directive.
    pub(super) fn lines(&self) -> BTreeMap<String, usize> {
        self.unread.iter().map(|directive| (directive.name.clone(), directive.line)).collect()
    }

    /// Reads the directives with these names, in the file's order. Adds the place to an error of `read`.
    pub(super) fn each<T>(
        &mut self,
        names: &[&str],
        mut read: impl FnMut(&Directive) -> Result<T, String>,
    ) -> Result<Vec<T>, Problem> {
        let taken = self.unread.extract_if(.., |directive| names.contains(&directive.name.as_str()));
        let problem = |at: &Directive, reason| Problem::new(self.file, at.line, format!("{}: {reason}", at.name));
        taken.map(|directive| read(&directive).map_err(|reason| problem(&directive, reason))).collect()
    }

    /// Reads all values of a parameter, by line. The last one is the parameter's text.
    pub(super) fn history<T>(
        &mut self,
        name: &'static str,
        parse: impl Fn(&str) -> Parsed<T>,
    ) -> Result<BTreeMap<usize, T>, Problem> {
        let mut last = None;
        let values = self.each(&[name], |directive| match list(&directive.arguments).collect::<Vec<_>>()[..] {
            [] => Ok(None), // templates leave such lines, and the reference skips them
            [text] => {
                last = Some((name, text.to_owned()));
                Ok(Some((directive.line, checked(text, &parse)?)))
            }
            _ => Err(format!("expected one value without spaces or commas, found {:?}", directive.arguments)),
        })?;
        self.parameters.extend(last);
        Ok(values.into_iter().flatten().collect())
    }

    /// Reads a parameter without a default.
    pub(super) fn optional<T>(
        &mut self,
        name: &'static str,
        parse: impl Fn(&str) -> Parsed<T>,
    ) -> Result<Option<T>, Problem> {
        Ok(self.history(name, parse)?.into_values().next_back())
    }

    /// Reads a parameter with a default.
    pub(super) fn value<T>(
        &mut self,
        name: &'static str,
        default: &str,
        parse: impl Fn(&str) -> Parsed<T>,
    ) -> Result<T, Problem> {
        self.set_default(name, default);
        match self.optional(name, &parse)? {
            Some(value) => Ok(value),
            None => {
                checked(default, parse).map_err(|reason| Problem::new(self.file, None, format!("{name}: {reason}")))
            }
        }
    }

    /// Sets the text of a parameter unless the file does.
    pub(super) fn set_default(&mut self, name: &'static str, text: &str) {
        self.parameters.entry(name).or_insert_with(|| text.into());
    }

    /// Returns the text of all parameters. Fails if a directive was not read.
    pub(super) fn finish(self) -> Result<BTreeMap<&'static str, String>, Problem> {
        match self.unread.first() {
            Some(Directive { line, name, .. }) => {
                Err(Problem::new(self.file, *line, format!("unknown directive {name:?}; see ha.cf(5)")))
            }
            None => Ok(self.parameters),
        }
    }
}

//! Reads haresources: a group of resources per line, after the name of its preferred node.

use crate::config::lines::{Continuation, Statement, split_word, statements};
use crate::config::problem::Problem;
use crate::config::settings::Config;
use core_heartbeat_messages::NodeName;
use core_types::text::{from_bytes, to_bytes};
use std::collections::BTreeMap;
use std::fmt;

/// A resource: `SCRIPT::ARGUMENT::...`, or an IPv4 address for the script `IPaddr`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Resource(String);

impl Resource {
    /// Returns the resource as written.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the name of its script in `resource.d` or `init.d`.
    pub fn script(&self) -> &str {
        if self.is_address() { "IPaddr" } else { self.0.split("::").next().unwrap_or_default() }
    }

    /// Returns the arguments that the script gets before the operation. Empty ones do not reach it.
    pub fn arguments(&self) -> impl Iterator<Item = &str> {
        self.0.split("::").skip(usize::from(!self.is_address())).filter(|argument| !argument.is_empty())
    }

    /// Returns whether it has four parts between dots that start with a digit, the first included.
    fn is_address(&self) -> bool {
        let is_number = |part: &&str| part.starts_with(|c: char| c.is_ascii_digit());
        is_number(&self.as_str()) && self.0.split('.').filter(is_number).count() >= 4
    }
}

/// Resources that run on one node. They start in order and stop in reverse.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    line: usize,
    node: NodeName,
    resources: Vec<Resource>,
}

impl Group {
    /// Parses a line. Fails for an unknown node or an impossible resource.
    fn parse(statement: &Statement, config: &Config) -> Result<Group, String> {
        let (name, items) = split_word(&statement.text);
        let node = config.node(name).ok_or_else(|| {
            format!("{name:?} is not a node of ha.cf; start the line with a node, or end the line above with \\")
        })?;
        let resources: Vec<_> = items.split_whitespace().map(|item| Resource(item.into())).collect();
        match resources.iter().find(|resource| resource.script().is_empty() || resource.0.ends_with('\\')) {
            Some(Resource(item)) => Err(format!("invalid resource {item:?}; expected SCRIPT::ARGUMENT::...")),
            None => Ok(Group { line: statement.line, node: node.clone(), resources }),
        }
    }

    /// Returns the number of its first line.
    pub fn line(&self) -> usize {
        self.line
    }

    /// Returns the preferred node.
    pub fn node(&self) -> &NodeName {
        &self.node
    }

    /// Returns the resources; there is at least one.
    pub fn resources(&self) -> &[Resource] {
        &self.resources
    }

    /// Returns the name by which scripts and messages know the group: its first resource as written.
    pub fn key(&self) -> &str {
        self.resources[0].as_str()
    }
}

impl fmt::Display for Group {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.node)?;
        self.resources.iter().try_for_each(|resource| write!(f, " {}", resource.0))
    }
}

/// The content of haresources.
#[derive(Clone, Debug)]
pub struct Resources {
    file: String,
    groups: Vec<Group>,
    needs_cleaning: bool,
}

impl Resources {
    /// Parses the content of haresources. `file` is the name for errors. Skips lines with only a node.
    pub fn parse(file: &str, content: &[u8], config: &Config) -> Result<Resources, Problem> {
        let statements = statements(file, content, Continuation::Anywhere)?;
        let group = |at: &Statement| Group::parse(at, config).map_err(|reason| Problem::new(file, at.line, reason));
        let mut groups = statements.iter().map(group).collect::<Result<Vec<_>, _>>()?;
        groups.retain(|group| !group.resources.is_empty());
        let words = statements.iter().flat_map(|statement| statement.text.split_whitespace());
        let strict = read_strictly(&from_bytes(content));
        // A line with only a carriage return is harmless, because it names no node.
        let strict_words = strict.split('\n').filter(|line| *line != "\r").flat_map(|line| line.split([' ', '\t']));
        let needs_cleaning = !words.eq(strict_words.filter(|word| !word.is_empty()));
        Ok(Resources { file: file.into(), groups, needs_cleaning })
    }

    /// Returns the groups in the file's order.
    pub fn groups(&self) -> &[Group] {
        &self.groups
    }

    /// Returns whether `ResourceManager` would misread the file, and needs [`Resources::clean_text`] instead.
    pub fn needs_cleaning(&self) -> bool {
        self.needs_cleaning
    }

    /// Returns the file with one plain line per group.
    pub fn clean_text(&self) -> Vec<u8> {
        to_bytes(&self.groups.iter().map(|group| group.to_string() + "\n").collect::<String>()).into_owned()
    }

    /// Returns a problem in the line of a group.
    pub fn problem(&self, group: &Group, reason: impl Into<String>) -> Problem {
        Problem::new(&self.file, group.line, reason)
    }

    /// Returns a warning for each group that contains another's key. `ResourceManager` takes both for one group.
    pub fn warnings(&self) -> Vec<Problem> {
        let keys: BTreeMap<_, _> = self.groups.iter().rev().map(|group| (group.key(), group.line)).collect();
        let warning = |group: &Group| {
            let mut contained = group.resources.iter().filter_map(|resource| keys.get_key_value(resource.as_str()));
            let (key, line) = contained.find(|(_, line)| **line != group.line)?;
            Some(self.problem(group, format!("{key:?} also names the group in line {line}; start that with another")))
        };
        self.groups.iter().filter_map(warning).collect()
    }
}

/// Returns the text that `ResourceManager` sees. It knows comments only in the first line of a group, and a backslash
/// only directly before a newline.
fn read_strictly(text: &str) -> String {
    let mut seen = String::new();
    let mut is_continued = false;
    let mut lines = text.split_terminator('\n').peekable();
    while let Some(line) = lines.next() {
        let line = if is_continued { line } else { line.split('#').next().unwrap_or_default() };
        let start = line.strip_suffix('\\').filter(|_| lines.peek().is_some());
        is_continued = start.is_some();
        seen.extend(start.map_or([line, "\n"], |start| [start, ""]));
    }
    seen
}

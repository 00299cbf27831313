//! Holds a corosync.conf as it is written, for programs that compare, show or edit its settings.

use crate::error::Error;
use crate::language::{self, Item, Sink};
use std::{fmt, mem};

/// A file, or a section in it, without comments. Keys may have sections in front, as in `totem.token`.
#[derive(Clone, Debug, Default)]
pub struct Section {
    /// The keys and their values. Of several with one name, the last applies.
    pub values: Vec<(String, String)>,
    /// The inner sections with their names.
    pub sections: Vec<(String, Section)>,
}

impl Section {
    /// Parses a file, and checks only its syntax. `file` is the name for messages.
    pub fn parse(file: &str, contents: &[u8]) -> Result<Section, Error> {
        let mut reader = Reader::default();
        language::read(file, contents, &mut reader)?;
        Ok(reader.current)
    }

    /// Returns the settings of this section and of each one within it, by their full names.
    #[must_use]
    pub fn settings(&self) -> Vec<Vec<(String, String)>> {
        let mut all = vec![self.values.clone()];
        for (name, section) in &self.sections {
            let qualify = |(key, value)| (format!("{name}.{key}"), value);
            all.extend(section.settings().into_iter().map(|values| values.into_iter().map(qualify).collect()));
        }
        all
    }

    /// Returns the inner sections of a name.
    pub fn sections_named(&self, name: &str) -> impl Iterator<Item = &Section> {
        self.sections.iter().filter(move |(own, _)| own == name).map(|(_, section)| section)
    }

    /// Returns the value of a key.
    #[must_use]
    pub fn get(&self, key: &str) -> Option<&str> {
        match key.split_once('.') {
            Some((name, rest)) => self.sections_named(name).filter_map(|section| section.get(rest)).last(),
            None => self.values.iter().rfind(|(own, _)| own == key).map(|(_, value)| value.as_str()),
        }
    }

    /// Returns the last section of a name, which is added if there is none.
    pub fn open(&mut self, name: &str) -> &mut Section {
        let index = self.sections.iter().rposition(|(own, _)| own == name).unwrap_or(self.sections.len());
        if index == self.sections.len() {
            self.sections.push((name.to_owned(), Section::default()));
        }
        &mut self.sections[index].1
    }

    /// Sets a key, and adds the sections that it needs.
    pub fn set(&mut self, key: &str, value: &str) {
        if let Some((name, rest)) = key.split_once('.') {
            self.open(name).set(rest, value);
        } else {
            self.values.retain(|(own, _)| own != key);
            self.values.push((key.to_owned(), value.to_owned()));
        }
    }
}

impl fmt::Display for Section {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.values.iter().try_for_each(|(key, value)| writeln!(f, "{key}: {value}"))?;
        for (name, section) in &self.sections {
            writeln!(f, "{name} {{")?;
            section.to_string().lines().try_for_each(|line| writeln!(f, "\t{line}"))?;
            writeln!(f, "}}")?;
        }
        Ok(())
    }
}

#[derive(Default)]
struct Reader {
    current: Section,
    /// The sections around it, each with the name of the next one.
    outer: Vec<(Section, String)>,
}

impl Sink for Reader {
    /// The length of the prefix that the section gives to full names.
    type State = usize;

    fn open(&mut self, path: &str, _: usize, prefix: usize) -> Result<usize, String> {
        self.outer.push((mem::take(&mut self.current), path.get(prefix..).unwrap_or_default().to_owned()));
        Ok(path.len() + 1)
    }

    fn item(&mut self, item: &Item<'_>, _: usize) -> Result<(), String> {
        self.current.values.push((item.key.to_owned(), String::from_utf8_lossy(item.value).into_owned()));
        Ok(())
    }

    fn close(&mut self, _: usize) -> Result<(), String> {
        if let Some((parent, name)) = self.outer.pop() {
            let section = mem::replace(&mut self.current, parent);
            self.current.sections.push((name, section));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_setting_applies_although_its_section_occurs_twice() {
        let text = "\u{feff}totem {\r\n token: 1\r\n interface {\r\n ttl: 2\r\n }\r\n}\r\ntotem {\r\n token: 3\r\n}";
        let mut file = Section::parse("f", text.as_bytes()).unwrap();
        assert_eq!([file.get("totem.token"), file.get("totem.interface.ttl")], [Some("3"), Some("2")]);

        file.set("totem.token", "4");
        assert_eq!(
            file.to_string(),
            "totem {\n\ttoken: 1\n\tinterface {\n\t\tttl: 2\n\t}\n}\ntotem {\n\ttoken: 4\n}\n"
        );
    }
}

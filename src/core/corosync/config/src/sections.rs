//! Lists the settings of a corosync.conf as they are written, for programs that compare or show them.

use crate::error::Error;
use crate::language::{self, Item, Sink};

/// The full names and the values of the keys in one section, such as `totem.token` and `3000`.
pub type Section = Vec<(String, String)>;

struct Sections(Vec<Section>);

impl Sink for Sections {
    /// The section's place in the list. The first place is for keys outside any section.
    type State = usize;

    fn open(&mut self, _: &str, _: usize, _: usize) -> Result<usize, String> {
        self.0.push(Section::new());
        Ok(self.0.len() - 1)
    }

    fn item(&mut self, item: &Item<'_>, section: usize) -> Result<(), String> {
        self.0[section].push((item.path.to_owned(), String::from_utf8_lossy(item.value).into_owned()));
        Ok(())
    }

    fn close(&mut self, _: usize) -> Result<(), String> {
        Ok(())
    }
}

/// Returns the sections of a file in the order in which they start. Checks only the syntax. `file` is the name for messages.
pub fn read_sections(file: &str, contents: &[u8]) -> Result<Vec<Section>, Error> {
    let mut sections = Sections(vec![Section::new()]);
    language::read(file, contents, &mut sections)?;
    Ok(sections.0)
}

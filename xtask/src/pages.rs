//! Finds the manual pages of programs.

use crate::{
    Result,
    layout::{self, Layout},
};
use std::{fs, path::PathBuf};

/// The manual page of a program.
pub struct ProgramPage {
    program: &'static str,
    section: u8,
}

impl ProgramPage {
    /// Finds a program's page in the folder `man`. It is in section 8, in section 7 where upstream has it there, or in 1 if it is for all users.
    pub fn find(program: &'static str) -> Result<ProgramPage> {
        let mut pages = [8, 7, 1].into_iter().map(|section| ProgramPage { program, section });
        pages.find(|page| page.source().is_file()).ok_or_else(|| format!("{program} has no manual page in man/"))
    }

    /// Returns the name of the page's file, such as `corosync.8`.
    pub(crate) fn file_name(&self) -> String {
        format!("{}.{}", self.program, self.section)
    }

    fn source(&self) -> PathBuf {
        layout::root().join("man").join(self.file_name())
    }

    /// Returns the page's text.
    pub fn read(&self) -> Result<String> {
        fs::read_to_string(self.source()).map_err(|error| format!("{}: {error}", self.source().display()))
    }

    /// Returns the page's path on Debian before it is compressed. `suffix` follows the program's name.
    pub fn installed_path(&self, suffix: &str) -> String {
        let ProgramPage { program, section } = self;
        format!("{}/man{section}/{program}{suffix}.{section}", Layout::default().mandir())
    }
}

//! The sections of a report, and how users select them.

use super::Choice;
use bitflags::bitflags;

bitflags! {
    /// Sections of a report. Users write their names in lower case and with hyphens.
    #[derive(Clone, Copy, Debug, Default)]
    pub struct Sections: u32 {
        /// The cluster layer.
        const STACK = 1;
        /// The DC and the quorum.
        const DC = 1 << 1;
        /// The times of the report and of the last change.
        const TIMES = 1 << 2;
        /// The numbers of nodes and resources.
        const COUNTS = 1 << 3;
        /// The warning that resources are not managed.
        const MAINT_MODE = 1 << 4;
        /// The main cluster options.
        const OPTIONS = 1 << 5;
        /// Nodes.
        const NODES = 1 << 6;
        /// Resources.
        const RESOURCES = 1 << 7;
        /// Attributes of nodes.
        const ATTRIBUTES = 1 << 8;
        /// Fail counts.
        const FAILCOUNTS = 1 << 9;
        /// Recorded operations.
        const OPERATIONS = 1 << 10;
        /// Failed operations.
        const FAILURES = 1 << 11;
        /// Tickets.
        const TICKETS = 1 << 12;
        /// Location constraints with negative scores.
        const BANS = 1 << 13;
        /// Fencing that has failed.
        const FENCING_FAILED = 1 << 14;
        /// Fencing that has not ended.
        const FENCING_PENDING = 1 << 15;
        /// Fencing that has succeeded.
        const FENCING_SUCCEEDED = 1 << 16;
        /// All fencing.
        const FENCING = Self::FENCING_FAILED.bits() | Self::FENCING_PENDING.bits() | Self::FENCING_SUCCEEDED.bits();
        /// Everything before the options.
        const SUMMARY = Self::OPTIONS.bits() - 1;
        /// What a text has by default, apart from fencing.
        const DEFAULT = Self::SUMMARY.bits() | Self::NODES.bits() | Self::RESOURCES.bits() | Self::FAILURES.bits();
    }
}

impl Choice {
    /// Adds or removes the sections in a list with commas. `all` and `default` are what these words mean in the format.
    ///
    /// # Errors
    /// The message for an unknown name.
    pub fn select(&mut self, list: &str, is_wanted: bool, [all, default]: [Sections; 2]) -> Result<(), String> {
        for word in list.split(',').filter(|word| !word.is_empty()) {
            match word.split_once(':').unwrap_or((word, "")) {
                ("all" | "none", _) => {
                    self.sections = if (word == "all") == is_wanted { all } else { Sections::empty() }
                }
                ("default" | "defaults", _) => self.sections.set(default, is_wanted),
                ("bans", prefix) => {
                    self.sections.set(Sections::BANS, is_wanted);
                    prefix.clone_into(&mut self.ban_prefix);
                }
                _ => {
                    let named = Sections::from_name(&word.to_ascii_uppercase().replace('-', "_"));
                    self.sections.set(named.ok_or_else(|| unknown(word))?, is_wanted);
                }
            }
        }
        Ok(())
    }
}

fn unknown(word: &str) -> String {
    let names: Vec<&str> = <Sections as bitflags::Flags>::FLAGS.iter().map(bitflags::Flag::name).collect();
    format!(
        "There is no section '{word}'. Choose from: {}, all, none",
        names.join(", ").to_ascii_lowercase().replace('_', "-")
    )
}

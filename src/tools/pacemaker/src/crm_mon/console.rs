//! The report on a terminal, where keys select what is shown.

use super::terminal::Terminal;
use core_admin::monitor::{Choice, Sections};
use core_status::Details;
use std::{
    io,
    ops::ControlFlow,
    os::fd::{AsFd, BorrowedFd},
};

/// Each key with what it shows or hides.
const KEYS: [(u8, Sections, Details, &str); 13] = [
    (b'D', Sections::SUMMARY, Details::empty(), "the summary"),
    (b'n', Sections::empty(), Details::BY_NODE, "resources below their nodes"),
    (b'r', Sections::empty(), Details::INACTIVE, "inactive resources"),
    (b'b', Sections::empty(), Details::BRIEF, "only numbers of resources"),
    (b'R', Sections::empty(), Details::INTERNALS.union(Details::TECHNICAL), "details"),
    (b'j', Sections::empty(), Details::PENDING, "pending operations"),
    (b'A', Sections::ATTRIBUTES, Details::empty(), "attributes of nodes"),
    (b'f', Sections::FAILCOUNTS, Details::empty(), "fail counts"),
    (b'o', Sections::OPERATIONS, Details::empty(), "operations"),
    (b't', Sections::OPERATIONS, Details::TIMING, "operations with their times"),
    (b'c', Sections::TICKETS, Details::empty(), "tickets"),
    (b'L', Sections::BANS, Details::empty(), "bans"),
    (b'm', Sections::FENCING_SUCCEEDED, Details::empty(), "successful fencing"),
];

pub(super) struct Console {
    terminal: Terminal,
    shows_keys: bool,
}

fn is_on(choice: &Choice, sections: Sections, details: Details) -> bool {
    choice.sections.contains(sections) && choice.details.contains(details)
}

impl Console {
    /// Takes over the terminal, if there is one.
    pub(super) fn open() -> Option<Console> {
        Some(Console { terminal: Terminal::open()?, shows_keys: false })
    }

    /// Reads a key that has been pressed. Breaks if the user quits or the terminal is gone.
    pub(super) fn read_key(&mut self, choice: &mut Choice) -> ControlFlow<()> {
        let Some(pressed) = self.terminal.read_key().filter(|key| *key != b'q') else { return ControlFlow::Break(()) };
        if let Some((_, sections, details, _)) = KEYS.into_iter().find(|(key, ..)| pressed == *key) {
            let was_on = is_on(choice, sections, details);
            choice.sections.set(sections, !was_on);
            choice.details.set(details, !was_on);
        } else {
            self.shows_keys = pressed == b'?';
        }
        ControlFlow::Continue(())
    }

    /// Shows a report, unless the user wants the list of keys.
    pub(super) fn show(&self, report: &str, choice: &Choice) -> io::Result<()> {
        if !self.shows_keys {
            return self.terminal.show(report);
        }
        let lines = KEYS.map(|(key, sections, details, text)| {
            format!("{} {}  {text}\n", if is_on(choice, sections, details) { '*' } else { ' ' }, char::from(key))
        });
        self.terminal.show(&format!(
            "These keys show or hide:\n\n{}\nq quits. Any other key returns to the status.",
            lines.concat()
        ))
    }
}

/// The descriptor is readable if a key has been pressed.
impl AsFd for Console {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.terminal.as_fd()
    }
}

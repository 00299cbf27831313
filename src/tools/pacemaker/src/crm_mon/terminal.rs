//! A terminal that shows one page at a time, and passes each key on at once.

use crossterm::{
    cursor::{Hide, MoveTo, Show},
    event::{self, Event, KeyCode, KeyEvent, KeyModifiers},
    execute, queue,
    style::Print,
    terminal::{self, Clear, ClearType, EnterAlternateScreen, LeaveAlternateScreen},
};
use std::{
    io::{self, IsTerminal, PipeReader, PipeWriter, Read, Write, stdin, stdout},
    os::fd::{AsFd, BorrowedFd},
    thread,
};
use unicode_width::UnicodeWidthChar;

/// Columns and rows of a terminal that does not know its size.
const DEFAULT_SIZE: (u16, u16) = (80, 24);
/// Columns between tab stops.
const TAB: usize = 8;

/// The terminal at standard input and output. It gets its settings and its content back on drop.
pub(super) struct Terminal {
    /// A byte for each key with a character.
    keys: PipeReader,
}

/// Passes keys on until the user interrupts or the terminal is gone. This needs a thread, because half an escape sequence blocks.
fn pass_keys(mut keys: PipeWriter) -> io::Result<()> {
    loop {
        let Event::Key(KeyEvent { code, modifiers, .. }) = event::read()? else { continue };
        let character = match (code, modifiers - KeyModifiers::SHIFT) {
            // the second is Ctrl-\
            (KeyCode::Char('c' | '4'), KeyModifiers::CONTROL) => return Ok(()),
            (KeyCode::Char(character), KeyModifiers::NONE) => character,
            (KeyCode::Enter | KeyCode::Esc, _) => ' ',
            _ => continue,
        };
        keys.write_all(&[u8::try_from(character).unwrap_or(b' ')])?;
    }
}

/// Breaks a text into rows of at most `width` columns. Expands tabs, and leaves out other control characters.
fn wrap(text: &str, width: usize) -> Vec<String> {
    let mut rows = Vec::new();
    for line in text.lines() {
        let (mut row, mut used) = (String::new(), 0);
        for character in line.chars() {
            let (character, count) = if character == '\t' { (' ', TAB - used % TAB) } else { (character, 1) };
            let Some(columns) = character.width() else { continue };
            for _ in 0..count {
                if used + columns > width {
                    rows.push(std::mem::take(&mut row));
                    used = 0;
                }
                row.push(character);
                used += columns;
            }
        }
        rows.push(row);
    }
    rows
}

impl Terminal {
    /// Takes over the terminal. Returns `None` if there is none.
    pub(super) fn open() -> Option<Terminal> {
        if !stdin().is_terminal() || !stdout().is_terminal() {
            return None;
        }
        let (keys, writer) = io::pipe().ok()?;
        let terminal = Terminal { keys };
        terminal::enable_raw_mode().and_then(|()| execute!(stdout(), EnterAlternateScreen, Hide)).ok()?;
        thread::Builder::new().spawn(|| pass_keys(writer)).ok()?;
        Some(terminal)
    }

    /// Waits for a key. Returns `None` if the user has interrupted the program, or the terminal is gone.
    pub(super) fn read_key(&mut self) -> Option<u8> {
        let mut key = [0];
        self.keys.read_exact(&mut key).ok().map(|()| key[0])
    }

    /// Replaces the page by as much of a text as fits. Long lines continue in the next row.
    pub(super) fn show(&self, text: &str) -> io::Result<()> {
        let size = terminal::window_size().map(|size| (size.columns, size.rows));
        let (width, height) = size.ok().filter(|(width, height)| *width > 0 && *height > 0).unwrap_or(DEFAULT_SIZE);
        let (rows, mut page) = (wrap(text, width.into()), Vec::new());
        for number in 0..height {
            let row = rows.get(usize::from(number)).map_or("", String::as_str);
            queue!(page, MoveTo(0, number), Clear(ClearType::UntilNewLine), Print(row))?;
        }
        stdout().write_all(&page).and_then(|()| stdout().flush())
    }
}

/// The descriptor is readable if [`Terminal::read_key`] would not wait.
impl AsFd for Terminal {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.keys.as_fd()
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        let _ignored = (execute!(stdout(), Show, LeaveAlternateScreen), terminal::disable_raw_mode()); // it may be gone
    }
}

#[cfg(test)]
mod tests {
    use super::wrap;

    #[test]
    fn long_lines_continue_in_the_next_row() {
        assert_eq!(wrap("0123456789ab\n\n0123456789", 10), ["0123456789", "ab", "", "0123456789"]);
        assert_eq!(wrap("a\tb\u{1b}\u{9b}c日本", 10), ["a       bc", "日本"]);
        assert_eq!(wrap("a日本", 4), ["a日", "本"]);
    }
}

//! A terminal that shows one page at a time, and passes each key on at once.

use nix::libc;
use std::io::{self, IsTerminal, Write};

/// Switches to the second screen, hides the cursor and stops wrapping lines.
const ENTER: &str = "\x1b[?1049h\x1b[?25l\x1b[?7l";
const LEAVE: &str = "\x1b[?7h\x1b[?25h\x1b[?1049l";

/// The terminal at standard input and output. It gets its settings and its content back on drop.
pub struct Terminal(libc::termios);

impl Terminal {
    /// Takes over the terminal. Returns `None` if there is none.
    #[must_use]
    pub fn open() -> Option<Terminal> {
        // SAFETY: the structure has only numbers, for which zero is valid
        let mut settings: libc::termios = unsafe { std::mem::zeroed() };
        // SAFETY: tcgetattr(3): a structure that is valid for a write
        if !io::stdout().is_terminal() || unsafe { libc::tcgetattr(libc::STDIN_FILENO, &raw mut settings) } != 0 {
            return None;
        }
        let terminal = Terminal(settings);
        settings.c_lflag &= !(libc::ICANON | libc::ECHO);
        // a suspended program would leave the shell on the second screen
        (settings.c_cc[libc::VMIN], settings.c_cc[libc::VSUSP]) = (1, libc::_POSIX_VDISABLE);
        apply(&settings, ENTER);
        Some(terminal)
    }

    /// Replaces the page by as many lines of a text as fit. Control characters other than tabs are left out.
    pub fn show(&self, text: &str) {
        let mut size = libc::winsize { ws_row: 0, ws_col: 0, ws_xpixel: 0, ws_ypixel: 0 };
        // SAFETY: TIOCGWINSZ writes a `winsize`
        unsafe { libc::ioctl(libc::STDOUT_FILENO, libc::TIOCGWINSZ, &raw mut size) };
        let lines = text.lines().take(if size.ws_row == 0 { usize::MAX } else { size.ws_row.into() });
        let lines: Vec<String> = lines.map(|line| line.replace(|c: char| c.is_control() && c != '\t', "")).collect();
        write(&format!("\x1b[H\x1b[K{}\x1b[J", lines.join("\n\x1b[K")));
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        apply(&self.0, LEAVE);
    }
}

fn apply(settings: &libc::termios, commands: &str) {
    // SAFETY: tcsetattr(3) only reads the structure
    unsafe { libc::tcsetattr(libc::STDIN_FILENO, libc::TCSANOW, settings) };
    write(commands);
}

fn write(text: &str) {
    let _ignored = io::stdout().write_all(text.as_bytes()).and_then(|()| io::stdout().flush()); // a lost terminal sends SIGHUP
}

//! Builds, installs and packages Systole, and starts its [`suites`]. System tests use the same code to set themselves up.
#![forbid(unsafe_code)]

/// Prints a line like the standard macro, but does not panic if the output is closed, as in `make bench | head`: the task
/// continues to its end.
#[macro_export]
macro_rules! println {
    ($($text:tt)*) => {{
        use std::io::Write as _;
        let _ignored = writeln!(std::io::stdout(), $($text)*); // closed pipe
    }};
}

/// Does the same for standard error.
#[macro_export]
macro_rules! eprintln {
    ($($text:tt)*) => {{
        use std::io::Write as _;
        let _ignored = writeln!(std::io::stderr(), $($text)*); // closed pipe
    }};
}

pub mod audit;
pub mod browser;
pub mod build;
mod crates;
pub mod deb;
mod debian_12;
pub mod debian_13;
pub mod debian_testing;
pub mod debootstrap;
pub mod declarations;
pub mod families;
pub mod format;
pub mod fuzz;
pub mod generation;
pub mod install;
pub mod layout;
pub mod libraries;
mod manual;
pub mod members;
pub mod packages;
pub mod pages;
pub mod pool;
mod requirements;
pub mod run;
pub mod sanitize;
pub mod settings;
pub mod stage;
pub mod suites;
pub mod tally;
pub mod tarball;
pub mod version;

use std::process::ExitCode;

/// The error is the message for the user.
pub type Result<T> = std::result::Result<T, String>;

/// Prints a program's error, and returns its exit code.
pub fn exit_code(outcome: Result<()>) -> ExitCode {
    outcome.inspect_err(|reason| eprintln!("error: {reason}")).map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}

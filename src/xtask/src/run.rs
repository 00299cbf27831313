//! Runs other programs. If one is missing, the error names the package to install.

use crate::{Result, requirements};
use std::{ffi::OsStr, process::Command};

/// Runs a command and shows its output. If it fails, the error has the command line.
pub(crate) fn run(command: &mut Command) -> Result<()> {
    let name = command.get_program().to_string_lossy().into_owned();
    let command_line: Vec<String> =
        std::iter::once(command.get_program()).chain(command.get_args()).map(to_text).collect();
    let status = command.status().map_err(|error| describe_spawn_error(&name, &error))?;
    if status.success() { Ok(()) } else { Err(format!("`{}` failed: {status}", command_line.join(" "))) }
}

/// Runs a command and returns its standard output. If it fails, the error has its standard error.
pub(crate) fn output(command: &mut Command) -> Result<String> {
    let name = command.get_program().to_string_lossy().into_owned();
    let found = command.output().map_err(|error| describe_spawn_error(&name, &error))?;
    if found.status.success() {
        Ok(String::from_utf8_lossy(&found.stdout).into_owned())
    } else {
        Err(format!("{name}: {}", String::from_utf8_lossy(&found.stderr).trim()))
    }
}

/// Returns a command for the cargo that runs this program, in the project's folder.
pub(crate) fn cargo() -> Command {
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    command.current_dir(crate::layout::root());
    command
}

fn to_text(word: &OsStr) -> String {
    word.to_string_lossy().into_owned()
}

/// Returns the message for a program that could not be started. It names the Debian package to install, if that is
/// known.
fn describe_spawn_error(name: &str, error: &std::io::Error) -> String {
    match requirements::find_package(name) {
        Some(package) => format!("{name}: {error}; apt-get install {package}"),
        None => format!("{name}: {error}"),
    }
}

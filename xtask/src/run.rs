//! Runs other programs. If one is missing, the error names the package to install.

use crate::{Result, layout, requirements};
use std::{
    ffi::OsStr,
    fs::{self, File},
    process::{Command, Stdio},
    sync::mpsc::{self, RecvTimeoutError},
    thread,
    time::{Duration, Instant},
};
use virtual_hosts::waiting::tail;

/// Interval between two lines of progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(30);

/// Lines at the end of a log that an error shows.
pub(crate) const LINES_SHOWN: usize = 60;

/// Runs a command and shows its output. If it fails, the error has the command line.
pub fn run(command: &mut Command) -> Result<()> {
    let name = command.get_program().to_string_lossy().into_owned();
    let command_line: Vec<String> =
        std::iter::once(command.get_program()).chain(command.get_args()).map(to_text).collect();
    let status = command.status().map_err(|error| describe_spawn_error(&name, &error))?;
    if status.success() { Ok(()) } else { Err(format!("`{}` failed: {status}", command_line.join(" "))) }
}

/// Runs a command and returns its standard output. If it fails, the error has its standard error.
pub fn output(command: &mut Command) -> Result<String> {
    let name = command.get_program().to_string_lossy().into_owned();
    let found = command.output().map_err(|error| describe_spawn_error(&name, &error))?;
    if found.status.success() {
        Ok(String::from_utf8_lossy(&found.stdout).into_owned())
    } else {
        Err(format!("{name}: {}", String::from_utf8_lossy(&found.stderr).trim()))
    }
}

/// Runs a talkative command, such as apt or cargo, with its output in a log that is named after the `activity`. Shows its progress.
pub fn logged(activity: &str, command: &mut Command) -> Result<()> {
    logged_with_output(activity, command, None)
}

/// Does the same as [`logged`], but may write the standard output to another file.
pub(crate) fn logged_with_output(activity: &str, command: &mut Command, output: Option<File>) -> Result<()> {
    let path = layout::target()?.join(format!("{activity}.log"));
    let failed = |error| format!("{}: {error}", path.display());
    let log = File::create(&path).map_err(failed)?;
    command.stdin(Stdio::null()).stdout(output.map_or_else(|| log.try_clone(), Ok).map_err(failed)?).stderr(log);

    println!("{activity}; the output is in {}", path.display());
    let last = |count| tail(&String::from_utf8_lossy(&fs::read(&path).unwrap_or_default()), count);
    let status = || last(1).split(" (").next().unwrap_or_default().trim().to_owned();
    with_progress(status, || run(command)).map_err(|reason| format!("{reason}\n{}", last(LINES_SHOWN)))
}

/// Does long work, and prints its duration and `status` from time to time.
pub(crate) fn with_progress<T>(status: impl Fn() -> String + Send, work: impl FnOnce() -> T) -> T {
    let begin = Instant::now();
    thread::scope(|scope| {
        let (_working, end) = mpsc::channel::<()>();
        scope.spawn(move || {
            while end.recv_timeout(PROGRESS_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                let seconds = begin.elapsed().as_secs();
                println!("  {}:{:02}  {}", seconds / 60, seconds % 60, status());
            }
        });
        work()
    })
}

/// Waits until no other process does the set-up with this name, and keeps them out while the result lives.
pub fn lock(name: &str) -> Result<File> {
    let path = layout::target()?.join(format!("{name}.lock"));
    File::create(&path)
        .and_then(|file| file.lock().map(|()| file))
        .map_err(|error| format!("{}: {error}", path.display()))
}

/// Returns the compiler's name for this machine's target.
pub(crate) fn host_triple() -> Result<String> {
    let mut rustc = Command::new("rustc");
    output(rustc.args(["--print", "host-tuple"]).current_dir(layout::root())).map(|name| name.trim().to_owned())
}

/// Returns a command for the cargo that runs this program, in the project's folder.
pub fn cargo() -> Command {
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

//! The command line.

use crate::startup::FEATURES;
use core_types::{
    COROSYNC_VERSION,
    arguments::{self, Argument, OptionSpec},
    paths,
};
use std::ffi::OsString;
use std::path::PathBuf;

const OPTIONS: [OptionSpec; 5] = [
    option(b'c', "Read this configuration file"),
    option(b'f', "Stay in the foreground"),
    option(b'l', "Lock this file and write the process id to it"),
    option(b't', "Only check whether the configuration is valid"),
    option(b'v', "Print the version and the built-in features, then exit"),
];

/// Describes a short option. Only `-c` and `-l` take a value.
const fn option(short: u8, help: &'static str) -> OptionSpec {
    OptionSpec { short, long: None, takes_value: matches!(short, b'c' | b'l'), help }
}

/// Returns the list of options, which is printed after an invalid argument.
fn usage() -> String {
    let options = OPTIONS.iter().map(|option| format!("  -{}  {}\n", char::from(option.short), option.help));
    "usage: corosync [-c FILE] [-f] [-l FILE] [-t] [-v]\n".to_owned() + &options.collect::<String>()
}

/// The options for running the daemon: `-c`, `-f`, `-l` and `-t`.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Arguments {
    pub(crate) file: PathBuf,
    pub(crate) lock_file: PathBuf,
    pub(crate) foreground: bool,
    pub(crate) test: bool,
}

/// What the command line requests: to run the daemon, or to print its version.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Command {
    Run(Arguments),
    Version,
}

/// Parses the arguments. The error is the text to print. Operands are ignored, as by the reference.
pub(crate) fn parse(arguments: impl Iterator<Item = OsString>) -> Result<Command, String> {
    let mut parsed = Arguments {
        file: paths::COROSYNC_CONFIG.into(),
        lock_file: paths::COROSYNC_LOCK.into(),
        foreground: false,
        test: false,
    };
    for argument in arguments::Arguments::new(&OPTIONS, arguments) {
        match argument {
            Argument::Option(b'f', _) => parsed.foreground = true,
            Argument::Option(b't', _) => parsed.test = true,
            Argument::Option(b'v', _) => return Ok(Command::Version),
            Argument::Option(b'l', file) => parsed.lock_file = file.unwrap_or_default().into(),
            Argument::Option(_, file) => parsed.file = file.unwrap_or_default().into(),
            Argument::Operand(_) => {}
            Argument::Mistake(reason) => return Err(format!("corosync: {reason}\n{}", usage())),
        }
    }
    Ok(Command::Run(parsed))
}

/// Returns what `-v` prints.
pub(crate) fn version() -> String {
    let (crypto, compression) = (sys_knet::crypto_models().join(" "), sys_knet::compression_models().join(" "));
    format!(
        "Corosync Cluster Engine, version '{COROSYNC_VERSION}' (Systole {})\n\nBuilt-in features: {FEATURES}\n\
         Available crypto models: {crypto}\nAvailable compression models: {compression}\n",
        env!("CARGO_PKG_VERSION")
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(arguments: &[&str]) -> Result<Command, String> {
        parse(arguments.iter().map(OsString::from))
    }

    #[test]
    fn flags_may_be_joined_and_the_file_attached() {
        let command = |file: &str, foreground, test| {
            Ok(Command::Run(Arguments { file: file.into(), lock_file: paths::COROSYNC_LOCK.into(), foreground, test }))
        };
        assert_eq!(parsed(&[]), command(paths::COROSYNC_CONFIG, false, false));
        assert_eq!(parsed(&["-ft", "-c", "x"]), command("x", true, true));
        assert_eq!(parsed(&["operand", "-fcy"]), command("y", true, false));
        assert_eq!(parsed(&["-fv"]), Ok(Command::Version));
        assert!(parsed(&["-h"]).unwrap_err().starts_with("corosync: invalid option -- 'h'\nusage:"));
        assert!(parsed(&["-c"]).is_err());
        assert!(parsed(&["-l"]).is_err());
    }
}

//! The command line.

use core_cib::cluster_options::metadata;
use std::ffi::OsString;
use std::path::PathBuf;
use sys_pcmk::arguments::{Command, CommandLine, VERBOSE, option, option_with_value};

const COMMAND_LINE: CommandLine = CommandLine {
    program: "pacemaker-based",
    description: "Keeps the cluster's configuration and status (the CIB) equal on all nodes.\n\
                  With the argument `metadata`, it describes its cluster options as XML and exits.",
    options: &[
        VERBOSE,
        option(b's', "stand-alone", "Run without a cluster and write nothing to disk, for tests"),
        option(b'w', "disk-writes", "After --stand-alone: write to disk nevertheless"),
        option_with_value(b'r', "cib-root", "Keep the CIB's files in this folder"),
    ],
};

/// Options for running the daemon.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Options {
    pub(crate) stand_alone: bool,
    pub(crate) writes: bool,
    pub(crate) root: Option<PathBuf>,
    pub(crate) verbose: u8,
}

/// Reads the arguments. As in the reference, `-s` turns writes off and `-w` after it turns them on again.
pub(crate) fn parse(arguments: impl Iterator<Item = OsString>) -> Command<Options> {
    let parsed = match COMMAND_LINE.parse(arguments) {
        Ok(parsed) => parsed,
        Err(text) => return Command::Print(text),
    };
    let mut options = Options { stand_alone: false, writes: true, root: None, verbose: 0 };
    for (letter, value) in parsed.options {
        match letter {
            b'V' => options.verbose = options.verbose.saturating_add(1),
            b's' => (options.stand_alone, options.writes) = (true, false),
            b'w' => options.writes = true,
            _ => options.root = value.map(PathBuf::from),
        }
    }
    match parsed.operands.as_slice() {
        [one] if one.eq_ignore_ascii_case("metadata") => Command::Print(metadata(sys_pcmk::nearest_release())),
        _ => parsed.mistakes.map_or(Command::Run(options), Command::Refuse),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(arguments: &[&str]) -> Command<Options> {
        parse(arguments.iter().map(OsString::from))
    }

    fn options(arguments: &[&str]) -> Options {
        match parsed(arguments) {
            Command::Run(options) => options,
            other => panic!("{arguments:?}: {other:?}"),
        }
    }

    #[test]
    fn stand_alone_disables_writes_unless_disk_writes_follows() {
        assert!(options(&[]).writes && !options(&["-s"]).writes && options(&["-sw"]).writes);
        assert!(!options(&["-w", "--stand"]).writes);
        assert_eq!(options(&["-VV", "--verbose"]).verbose, 3);
    }

    #[test]
    fn the_cib_root_is_accepted_in_every_form() {
        for arguments in [&["-r", "/x"][..], &["-r/x"], &["--cib-root=/x"], &["--cib", "/x"]] {
            assert_eq!(options(arguments).root, Some("/x".into()), "{arguments:?}");
        }
        assert!(matches!(parsed(&["-r"]), Command::Refuse(_)));
    }

    #[test]
    fn the_operand_metadata_prints_the_cluster_options() {
        assert_eq!(parsed(&["metadata"]), Command::Print(metadata(sys_pcmk::nearest_release())));
        assert!(matches!(parsed(&["--version"]), Command::Refuse(_)));
    }
}

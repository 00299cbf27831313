//! The command line.

use core_types::Change;
use std::ffi::OsString;
use std::path::PathBuf;
use sys_pcmk::arguments::{Command, CommandLine, LOG_FILE, VERBOSE, VERSION, option};

const COMMAND_LINE: CommandLine = CommandLine {
    program: "pacemaker-fenced",
    description: "Turns off or restarts nodes that the cluster has lost.\n\
                  With the argument `metadata`, it describes the parameters of all devices as XML and exits.",
    options: &[
        option(b's', "stand-alone", "Fence without a cluster; since pacemaker 3.0, the same as -c"),
        option(b'c', "stand-alone-w-cpg", "Run without the CIB manager, for tests"),
        LOG_FILE,
        VERBOSE,
        VERSION,
    ],
};

/// Options for running the daemon.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Options {
    /// Whether there are no other fencers.
    pub(crate) is_alone: bool,
    /// Whether devices and levels come only from clients.
    pub(crate) ignores_cib: bool,
    pub(crate) log_files: Vec<PathBuf>,
    pub(crate) verbose: u8,
}

/// Reads the arguments. The last one of `-s` and `-c` counts.
pub(crate) fn parse(arguments: impl Iterator<Item = OsString>) -> Command<Options> {
    let parsed = match COMMAND_LINE.parse(arguments) {
        Ok(parsed) => parsed,
        Err(text) => return Command::Print(text),
    };
    let mut options = Options::default();
    for (letter, value) in parsed.options {
        match letter {
            b's' if !sys_pcmk::nearest_release().has(Change::StandAloneFencerHasPeers) => options.is_alone = true,
            b's' | b'c' => (options.is_alone, options.ignores_cib) = (false, true),
            b'V' => options.verbose = options.verbose.saturating_add(1),
            _ => options.log_files.extend(value.map(PathBuf::from)),
        }
    }
    match parsed.operands.as_slice() {
        [one] if one.eq_ignore_ascii_case("metadata") => {
            Command::Print(core_fencer::metadata(sys_pcmk::nearest_release()))
        }
        [] => parsed.mistakes.map_or(Command::Run(options), Command::Refuse),
        operands => COMMAND_LINE.refuse_operands(operands),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(arguments: &[&str]) -> Command<Options> {
        parse(arguments.iter().map(OsString::from))
    }

    #[test]
    fn options_select_what_the_fencer_is_connected_to() {
        let alone = Options { is_alone: true, ..Options::default() };
        assert_eq!(parsed(&["-s"]), Command::Run(alone));
        let tested = Options { ignores_cib: true, log_files: vec!["/a".into()], verbose: 1, ..Options::default() };
        assert_eq!(parsed(&["-c", "-V", "-l", "/a"]), Command::Run(tested));
        assert_eq!(parsed(&["Metadata"]), Command::Print(core_fencer::metadata(sys_pcmk::nearest_release())));
        assert!(matches!(parsed(&["other"]), Command::Refuse(_)));
        assert!(matches!(parsed(&["-x"]), Command::Refuse(_)));
    }
}

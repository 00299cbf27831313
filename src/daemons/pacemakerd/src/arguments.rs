//! The command line.

use crate::features;
use clap::Args;
use std::ffi::OsString;
use sys_pacemaker_daemon::arguments::{self, Command};

/// Starts, watches and stops the daemons that manage resources on this node
#[derive(Args)]
struct Arguments {
    /// Print the version and the built-in features, then exit
    #[arg(short = 'F', long)]
    features: bool,
    /// No effect: pacemakerd never moves to the background
    #[arg(short, long = "foreground")]
    _foreground: bool,
    /// No effect: pacemakerd writes no such file
    #[arg(short, long = "pid-file", value_name = "FILE")]
    _pid_file: Option<OsString>,
    /// Stop the pacemakerd that runs on this node
    #[arg(short = 'S', long)]
    shutdown: bool,
    /// Join in standby, so that the node gets no resources
    #[arg(short, long)]
    standby: bool,
    /// The format of the features
    #[arg(long, value_name = "FORMAT", value_parser = ["text", "xml"], default_value = "text")]
    output_as: String,
}

/// What the command line requests.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Options {
    /// How often `--verbose` was given.
    pub(crate) verbose: u8,
    /// Whether to stop the running instance.
    pub(crate) stops: bool,
    /// Whether the node starts in standby.
    pub(crate) is_standby: bool,
}

/// Reads the arguments.
pub(crate) fn parse(words: impl Iterator<Item = OsString>) -> Command<Options> {
    let words: Vec<OsString> = words.collect();
    arguments::parse("pacemakerd", words.iter().cloned(), |own: Arguments, line| {
        if !own.features {
            Command::Run(Options { verbose: line.verbose, stops: own.shutdown, is_standby: own.standby })
        } else if own.output_as == "xml" {
            let request = format!("pacemakerd {}", words.join(" ".as_ref()).display());
            Command::Print(features::xml(&request, sys_pacemaker_daemon::nearest_release()))
        } else {
            Command::Print(features::text(sys_pacemaker_daemon::nearest_release()))
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(arguments: &[&str]) -> Command<Options> {
        parse(arguments.iter().map(OsString::from))
    }

    #[test]
    fn options_are_read_and_old_ones_ignored() {
        let options = Options { verbose: 2, is_standby: true, stops: false };
        assert_eq!(parsed(&["-VV", "-f", "-p", "/run/x", "--standby"]), Command::Run(options));
        assert!(matches!(parsed(&["--nothing"]), Command::Refuse(_)));
        assert!(matches!(parsed(&["--output-as=yaml"]), Command::Refuse(_)));
    }

    #[test]
    fn features_name_the_version_that_programs_look_for() {
        assert_eq!(parsed(&["--features"]), Command::Print(features::text(sys_pacemaker_daemon::nearest_release())));
        let text = features::text(core_types::Release::OLDEST);
        assert!(text.starts_with("Pacemaker 2.1.5 (Build: ") && text.contains("\n Supporting v3.16.1: "), "{text}");
        let Command::Print(xml) = parsed(&["-F", "--output-as=xml"]) else { panic!("a text") };
        assert!(xml.contains("request=\"pacemakerd -F --output-as=xml\"") && xml.contains("<feature>"), "{xml}");
    }
}

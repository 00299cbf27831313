//! The command line.

use crate::features;
use std::ffi::OsString;
use sys_pcmk::arguments::{Command, CommandLine, VERBOSE, VERSION, option, option_with_value};

/// Stands for `--output-as`, which has no letter.
const OUTPUT: u8 = 1;

const COMMAND_LINE: CommandLine = CommandLine {
    program: "pacemakerd",
    description: "Starts, watches and stops the daemons that manage resources on this node.",
    options: &[
        VERSION,
        VERBOSE,
        option(b'F', "features", "Print the version and the built-in features, then exit"),
        option(b'f', "foreground", "No effect: pacemakerd never moves to the background"),
        option_with_value(b'p', "pid-file", "No effect: pacemakerd writes no such file"),
        option(b'S', "shutdown", "Stop the pacemakerd that runs on this node"),
        option(b's', "standby", "Join in standby, so that the node gets no resources"),
        option_with_value(OUTPUT, "output-as", "Print the features as text (the default) or xml"),
    ],
};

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
pub(crate) fn parse(arguments: impl Iterator<Item = OsString>) -> Command<Options> {
    let arguments: Vec<OsString> = arguments.collect();
    let parsed = match COMMAND_LINE.parse(arguments.iter().cloned()) {
        Ok(parsed) => parsed,
        Err(text) => return Command::Print(text),
    };
    if let Some(mistakes) = parsed.mistakes {
        return Command::Refuse(mistakes);
    }
    let mut options = Options::default();
    let (mut wants_features, mut format) = (false, OsString::from("text"));
    for (letter, value) in parsed.options {
        match letter {
            b'V' => options.verbose = options.verbose.saturating_add(1),
            b'F' => wants_features = true,
            b'S' => options.stops = true,
            b's' => options.is_standby = true,
            OUTPUT => format = value.unwrap_or_default(),
            _ => {}
        }
    }
    let request = || {
        let words = arguments.iter().map(|argument| argument.to_string_lossy());
        std::iter::once("pacemakerd".into()).chain(words).collect::<Vec<_>>().join(" ")
    };
    match format.to_str() {
        Some("text") if wants_features => Command::Print(features::text(sys_pcmk::nearest_release())),
        Some("xml") if wants_features => Command::Print(features::xml(&request(), sys_pcmk::nearest_release())),
        Some("text" | "xml") => Command::Run(options),
        _ => Command::Refuse(format!("pacemakerd: --output-as: no format {}\n", format.to_string_lossy())),
    }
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
        let Command::Print(text) = parsed(&["--features"]) else { panic!("a text") };
        assert!(text.starts_with("Pacemaker 2.1.5 (Build: ") && text.contains("\n Supporting v3.16.1: "), "{text}");
        let Command::Print(xml) = parsed(&["-F", "--output-as=xml"]) else { panic!("a text") };
        assert!(xml.contains("request=\"pacemakerd -F --output-as=xml\"") && xml.contains("<feature>"), "{xml}");
    }
}

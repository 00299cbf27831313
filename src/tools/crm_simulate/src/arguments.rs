//! The command line.

mod known;

use core_scheduler::Events;
use core_types::arguments::{Argument, Arguments, UsageError};
use known::{EXPLAIN, GROUPS, HELP_GROUP, IGNORED, ON, OUTPUT_AS, OUTPUT_TO, TEXT_FANCY, help, known_options};
use std::{
    ffi::{OsStr, OsString},
    path::PathBuf,
};

/// Where the CIB comes from.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Source {
    /// A file.
    File(PathBuf),
    /// Standard input.
    #[default]
    Pipe,
    /// The CIB manager, or what stands for it in the environment.
    Live,
}

/// How far the future is shown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Depth {
    /// Only the current state.
    #[default]
    Status,
    /// Also the planned transition.
    Plan,
    /// Also what the transition does, and the state afterwards.
    Simulation,
}

/// The format of the output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Format {
    /// Text with titles and indentation.
    #[default]
    Text,
    /// Lines without titles and indentation.
    PlainText,
    /// XML for programs.
    Xml,
}

/// What to show.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Sections {
    /// See [`Depth`].
    pub depth: Depth,
    /// Whether only what was asked for is printed.
    pub is_quiet: bool,
    /// Whether scores are printed.
    pub scores: bool,
    /// Whether the capacity of nodes and its use are printed.
    pub utilization: bool,
    /// Whether attributes of nodes are printed.
    pub attributes: bool,
    /// Whether fail counts and failed operations are printed.
    pub failures: bool,
}

/// What the program does.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Options {
    /// See [`Source`].
    pub source: Source,
    /// See [`Sections`].
    pub sections: Sections,
    /// See [`Format`].
    pub format: Format,
    /// File for the output instead of standard output.
    pub output_to: Option<PathBuf>,
    /// Number of additional log levels that are printed to standard error. The drawing of the graph has ids of actions then.
    pub verbosity: u8,
    /// The resource whose scores and actions are explained.
    pub explain: Option<String>,
    /// The node for which the smallest change is searched that places the explained resource there.
    pub on: Option<String>,
    /// The time for which to plan.
    pub date: Option<String>,
    /// What happens before the transition.
    pub events: Events,
    /// Operations that fail during the transition.
    pub failing: Vec<String>,
    /// Folder with CIBs that are planned to measure the time this takes.
    pub profile: Option<PathBuf>,
    /// How often each of these CIBs is planned.
    pub repeat: u32,
    /// File for the CIB before the transition.
    pub input: Option<PathBuf>,
    /// File for the CIB after the transition.
    pub output: Option<PathBuf>,
    /// File for the transition graph.
    pub graph: Option<PathBuf>,
    /// File for the drawing of the graph.
    pub dot: Option<PathBuf>,
    /// Whether the drawing has optional actions.
    pub all_actions: bool,
}

/// What a command line requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Show the state and the future of a cluster.
    Show(Box<Options>),
    /// Print the version.
    Version(Box<Options>),
    /// Print a text.
    Print(String),
    /// Refuse to run.
    Refuse(Refusal),
}

/// Why a command line is refused.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// An option or its value is wrong.
    #[error("crm_simulate: {0}")]
    Usage(String),
    /// There is no such output format.
    #[error("Error creating output format {0}: Unknown output format")]
    Format(String),
}

/// Describes a mistake as GLib does, because scripts may search for it.
fn describe(mistake: &UsageError) -> String {
    match mistake {
        UsageError::UnknownLetter(letter) => format!("Unknown option -{letter}"),
        UsageError::UnknownName(name) => format!("Unknown option --{name}"),
        UsageError::LetterWithoutValue(letter) => format!("Missing argument for -{letter}"),
        UsageError::NameWithoutValue(name) => format!("Missing argument for --{name}"),
        UsageError::Ambiguous(_) | UsageError::UnexpectedValue(_) => mistake.to_string(),
    }
}

/// Reads the arguments. Those that belong to no option are ignored.
pub fn parse(arguments: impl Iterator<Item = OsString>) -> Command {
    let known = known_options();
    let usage = |reason: String| Command::Refuse(Refusal::Usage(reason));
    let mut options = Options { repeat: 1, ..Options::default() };
    let (mut format, mut is_in_place, mut is_fancy, mut is_version) = (None, false, false, false);
    for argument in Arguments::new(&known, arguments) {
        let (letter, value) = match argument {
            Argument::Option(letter, value) => (letter, value),
            Argument::Operand(_) => continue,
            Argument::Mistake(mistake) => return usage(describe(&mistake)),
        };
        let path = || value.clone().map(PathBuf::from);
        let text = || value.as_deref().map(|value| value.to_string_lossy().into_owned());
        match letter {
            b'h' | b'?' => return Command::Print(help(None)),
            HELP_GROUP.. => return Command::Print(help(GROUPS.get(usize::from(letter - HELP_GROUP)))),
            b'$' => is_version = true,
            b'V' => options.verbosity = options.verbosity.saturating_add(1),
            b'X' => is_in_place = true,
            b't' => options.date = text(),
            b'P' => options.profile = path(),
            b'N' => match value.as_deref().and_then(OsStr::to_str).map(str::parse::<i64>) {
                Some(Ok(count)) => options.repeat = u32::try_from(count.max(0)).unwrap_or(u32::MAX),
                _ => return usage(format!("Cannot parse integer value “{}” for -N", text().unwrap_or_default())),
            },
            b'F' => options.failing.extend(text()),
            b'I' => options.input = path(),
            b'O' => options.output = path(),
            b'G' => options.graph = path(),
            b'D' => options.dot = path(),
            b'a' => options.all_actions = true,
            b'L' => options.source = Source::Live,
            b'p' => options.source = Source::Pipe,
            b'x' if value.as_deref() == Some(OsStr::new("-")) => options.source = Source::Pipe,
            b'x' => options.source = path().map_or(Source::Pipe, Source::File),
            EXPLAIN => options.explain = text(),
            ON => options.on = text(),
            OUTPUT_AS => format = text(),
            OUTPUT_TO => options.output_to = path().filter(|path| path.as_os_str() != "-"),
            TEXT_FANCY => is_fancy = true,
            IGNORED => {}
            _ => add_event(&mut options.events, letter, text()),
        }
        options.sections.add(letter);
    }
    let sections = options.sections;
    options.format = match format.as_deref() {
        // scores are for programs, too
        None | Some("text") if (sections.scores || sections.utilization) && !is_fancy => Format::PlainText,
        None | Some("text") => Format::Text,
        Some("xml") => Format::Xml,
        Some(other) => return Command::Refuse(Refusal::Format(other.to_owned())),
    };
    if is_version {
        return Command::Version(Box::new(options));
    }
    if options.on.is_some() && options.explain.is_none() {
        return usage("--on needs --explain, which names the resource".to_owned());
    }
    if is_in_place {
        // what comes from elsewhere cannot be stored there
        options.output = match &options.source {
            Source::File(path) => Some(path.clone()),
            Source::Pipe | Source::Live => None,
        };
    }
    Command::Show(Box::new(options))
}

impl Sections {
    /// Raises the depth and enables the section that the option `letter` requires. Ignores other options.
    fn add(&mut self, letter: u8) {
        let depth = match letter {
            b'R' | b's' | b'U' | b'G' | b'D' | EXPLAIN => Depth::Plan,
            b'S' | b'X' | b'F' => Depth::Simulation,
            _ => Depth::Status,
        };
        self.depth = self.depth.max(depth);
        match letter {
            b'Q' => self.is_quiet = true,
            b's' => self.scores = true,
            b'U' => self.utilization = true,
            b'A' => self.attributes = true,
            b'c' => self.failures = true,
            _ => {}
        }
    }
}

/// Stores the value of an option that injects an event, such as `--node-down`. Ignores other options.
fn add_event(events: &mut Events, letter: u8, value: Option<String>) {
    let list = match letter {
        b'q' => return events.quorum = value,
        b'w' => return events.watchdog = value,
        b'u' => &mut events.up,
        b'd' => &mut events.down,
        b'f' => &mut events.failed,
        b'i' => &mut events.results,
        b'g' => &mut events.granted,
        b'r' => &mut events.revoked,
        b'b' => &mut events.standby,
        b'e' => &mut events.activated,
        _ => return,
    };
    list.extend(value);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(arguments: &str) -> Command {
        parse(arguments.split_whitespace().map(OsString::from))
    }

    fn options(arguments: &str) -> Options {
        match parsed(arguments) {
            Command::Show(options) => *options,
            other => panic!("{arguments}: {other:?}"),
        }
    }

    #[test]
    fn letters_can_be_combined() {
        let options = options("-x cib.xml -sQ -G graph -t 2005-020");
        assert_eq!(options.source, Source::File("cib.xml".into()));
        assert!(options.sections.scores);
        assert_eq!(options.date.as_deref(), Some("2005-020"));
        assert_eq!(options.sections.depth, Depth::Plan);
        assert_eq!(options.format, Format::PlainText);
    }

    #[test]
    fn events_can_be_repeated() {
        let options = options("-d node1 --node-down node2 -F web_start_0@node3=1");
        assert_eq!(options.events.down, ["node1", "node2"]);
        assert_eq!(options.sections.depth, Depth::Simulation);
    }

    #[test]
    fn last_source_counts_and_only_files_are_changed_in_place() {
        for (arguments, source, output) in [
            ("-L -X -x cib.xml", Source::File("cib.xml".into()), Some("cib.xml")),
            ("-x cib.xml -XL", Source::Live, None),
            ("-X", Source::Pipe, None),
        ] {
            let options = options(arguments);
            assert_eq!(options.source, source, "{arguments}");
            assert_eq!(options.output, output.map(PathBuf::from), "{arguments}");
        }
    }

    #[test]
    fn mistakes_are_described_as_by_the_reference() {
        for (arguments, text) in [
            ("-z", "crm_simulate: Unknown option -z"),
            ("-S --foo", "crm_simulate: Unknown option --foo"),
            ("-x", "crm_simulate: Missing argument for -x"),
            ("--xml-file", "crm_simulate: Missing argument for --xml-file"),
            ("-N many", "crm_simulate: Cannot parse integer value “many” for -N"),
            ("--output-as=html", "Error creating output format html: Unknown output format"),
        ] {
            let Command::Refuse(refusal) = parsed(arguments) else { panic!("{arguments} is accepted") };
            assert_eq!(refusal.to_string(), text);
        }
    }
}

//! What all tools share: the command line, the output, and the exit code.

mod command_line;
mod failure;
mod output;
mod signals;

pub(crate) use command_line::{CommandLine, duration, given, pair};
pub(crate) use failure::{Explain, Failure, Outcome};
pub(crate) use output::{Output, write_list, write_streams};
pub(crate) use pacemaker_admin::{
    TIMES,
    input::{Origin, Xml},
};
pub(crate) use signals::Signals;

use clap::{
    Arg, ArgAction, Args, Command, FromArgMatches,
    error::{ContextKind, ContextValue, ErrorKind},
};
use core_messages::exit;
use core_types::Release;
use nix::sys::stat::{Mode, umask};
use output::Settings;

/// Permissions that new files do not have, whatever the caller's umask is. A CIB contains the passwords of fence devices.
const UMASK: Mode = Mode::from_bits_truncate(0o026);

/// The options of a tool, and what it does with them.
pub(crate) trait Tool: Args {
    /// The tool's name.
    const NAME: &str;
    /// The ids of the options that are commands. The last one on a command line counts.
    const COMMANDS: &[&str] = &[];
    /// The exit code for a wrong command line.
    const USAGE: u8 = exit::USAGE;

    /// Returns the word before the tool's error messages, which may be empty.
    fn error_prefix(_release: Release) -> &'static str {
        Self::NAME
    }

    /// Takes what the options' fields cannot hold, such as their order, and selects the output.
    fn prepare(&mut self, _line: &mut CommandLine, _release: Release) -> Outcome {
        Ok(())
    }

    /// Does the work.
    fn run(self, output: &mut Output, release: Release) -> Outcome;
}

#[derive(Args)]
#[command(next_help_heading = "Options of all tools")]
struct Common {
    #[command(flatten)]
    output: Settings,
    /// Show the version and exit
    #[arg(short = '$', long)]
    version: bool,
    /// Describe the options and exit
    #[arg(short = '?', long, action = ArgAction::Help)]
    help: (),
    /// Scripts pass words that belong to no option, and most of the reference's tools ignore them
    #[arg(hide = true)]
    others: Vec<String>,
}

/// Returns all options of a tool.
pub(crate) fn options_of<T: Tool>() -> Command {
    let own = T::augment_args(Command::new(T::NAME)).mut_args(|option| {
        // such as -INFINITY
        let needs_value = option.get_action().takes_values() && option.get_num_args().is_none();
        let is_command = T::COMMANDS.contains(&option.get_id().as_str());
        option.allow_hyphen_values(needs_value).overrides_with_all(if is_command { T::COMMANDS } else { &[] })
    });
    let is_h_free = own.get_arguments().all(|option| option.get_short() != Some('h'));
    let all = Common::augment_args(own).mut_arg("help", |help| help.visible_short_alias(is_h_free.then_some('h')));
    all.disable_help_flag(true).args_override_self(true).infer_long_args(true)
}

/// Replaces a refused word that the reference accepts by its usual spelling. Returns `None` if there is none.
fn respell<T: Tool>(error: &clap::Error, words: &mut [String]) -> Option<()> {
    let refused = error.get(ContextKind::InvalidArg)?.to_string();
    let (spelling, usual) = match error.kind() {
        // crm_attribute demands a value there, and ignores it
        ErrorKind::TooManyValues => {
            *words.iter_mut().find(|word| word.starts_with("--delete-attr="))? = "--delete".to_owned();
            return Some(());
        }
        // each group of options has a help of its own
        ErrorKind::UnknownArgument if refused.starts_with("--help-") => (refused, "--help".to_owned()),
        // hidden options and those of all tools must not make an abbreviation ambiguous
        ErrorKind::UnknownArgument => {
            let (start, own) = (refused.strip_prefix("--")?, T::augment_args(Command::new(T::NAME)));
            let names = own.get_arguments().filter(|option| !option.is_hide_set()).filter_map(Arg::get_long);
            let [name] = names.filter(|name| name.starts_with(start)).collect::<Vec<_>>()[..] else { return None };
            (refused, format!("--{name}"))
        }
        _ => return None,
    };
    let word = words.iter_mut().find(|word| spelling != usual && word.split('=').next() == Some(&spelling))?;
    word.replace_range(..spelling.len(), &usual);
    Some(())
}

/// Reads a command line. Also returns whether it asks for the version.
pub(crate) fn parse<T: Tool>(words: &[String]) -> Result<(T, CommandLine, bool), clap::Error> {
    let mut words = words.to_vec();
    let matches = loop {
        match options_of::<T>().try_get_matches_from(&words) {
            Ok(matches) => break matches,
            Err(error) => respell::<T>(&error, &mut words).ok_or(error)?,
        }
    };
    let (tool, Common { output, others, version, .. }) =
        (T::from_arg_matches(&matches)?, Common::from_arg_matches(&matches)?);
    Ok((tool, CommandLine { matches, output, others }, version))
}

/// Describes a wrong command line. Scripts search for the reference's words about an unknown option and a missing value.
fn describe(error: &clap::Error, words: &[String]) -> String {
    let lacks_value = error.get(ContextKind::InvalidValue) == Some(&ContextValue::String(String::new()));
    match (error.kind(), error.get(ContextKind::InvalidArg), words.last()) {
        (ErrorKind::UnknownArgument, Some(option), _) => format!("Unknown option {option}\n"),
        (ErrorKind::InvalidValue, _, Some(option)) if lacks_value && option.starts_with('-') => {
            format!("Missing argument for {option}\n")
        }
        _ => error.to_string().trim_start_matches("error: ").to_owned(),
    }
}

/// Runs a tool with a command line, and returns its exit code.
pub(crate) fn run<T: Tool>(words: &[String]) -> u8 {
    umask(UMASK);
    let (mut tool, mut line, wants_version) = match parse::<T>(words) {
        Ok(parsed) => parsed,
        Err(error) if error.use_stderr() => {
            sys_os::print_error(format_args!("{}: {}", T::NAME, describe(&error, words)));
            return T::USAGE;
        }
        Err(help) => {
            sys_os::print(help);
            return exit::OK;
        }
    };
    let release = pacemaker_client::nearest_release();
    let prefix = T::error_prefix(release);
    let prepared = if wants_version { Ok(()) } else { tool.prepare(&mut line, release) };
    let finished = prepared.and_then(|()| Output::open(line.output, prefix, release)).and_then(|mut output| {
        if wants_version {
            output.version(release);
            return output.finish(Ok(()));
        }
        let outcome = tool.run(&mut output, release);
        output.finish(outcome)
    });
    finished.unwrap_or_else(|failure| {
        sys_os::print_error(format_args!("{}\n", failure.message(prefix)));
        failure.code
    })
}

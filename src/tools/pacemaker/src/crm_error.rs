//! `crm_error`: explains pacemaker's result codes.

use crate::base::{CommandLine, Failure, Outcome, Output, Tool};
use clap::Args;
use core_admin::report::write_code;
use core_messages::results::Family;
use core_types::Release;

/// Explains the result codes that follow the options, or lists all of them
#[derive(Args)]
pub(crate) struct Arguments {
    /// Show the names that the codes have in C
    #[arg(short, long)]
    name: bool,
    /// Show all codes
    #[arg(short, long)]
    list: bool,
    /// Explain exit codes of programs
    #[arg(short = 'X', long)]
    exit: bool,
    /// Explain standard codes of functions, instead of those of older functions
    #[arg(short, long)]
    rc: bool,
    #[arg(skip)]
    codes: Vec<i32>,
}

impl Tool for Arguments {
    const NAME: &str = "crm_error";
    const COMMANDS: &[&str] = &["exit", "rc"];

    fn prepare(&mut self, line: &mut CommandLine, _: Release) -> Outcome {
        let number = |word: &String| word.parse().map_err(|_| Failure::usage(format_args!("'{word}' is not a number")));
        self.codes = line.others.iter().map(number).collect::<Outcome<_>>()?;
        Ok(())
    }

    fn run(mut self, output: &mut Output, release: Release) -> Outcome {
        let is_list = self.list || self.codes.is_empty();
        let family = match self {
            Arguments { exit: true, .. } => Family::Exit,
            Arguments { rc: true, .. } => Family::Standard,
            _ => Family::Legacy,
        };
        if is_list {
            self.codes = family.codes(release).collect();
        }

        for &code in &self.codes {
            let name = self.name.then(|| family.name(code, release));
            let text = family.describe(code, release);
            match (is_list || output.verbosity > 0, &name) {
                (true, Some(name)) => output.line(format_args!("{code:5}: {name:26}  {text}")),
                (true, None) => output.line(format_args!("{code:5}: {text}")),
                (false, Some(name)) => output.line(format_args!("{name} - {text}")),
                (false, None) => output.line(&text),
            }
            output.xml(|markup| write_code(code, name, Some(text), markup));
        }
        Ok(())
    }
}

//! `crm_error`: explains pacemaker's result codes.

use crate::base::{CommandLine, Failure, Outcome, Output, Tool};
use clap::Args;
use core_messages::{
    exit,
    results::{describe, describe_standard, legacy_name, own_codes, standard_name},
};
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
        if is_list {
            self.codes = own_codes(release)
                .filter(|_| self.rc)
                .chain(0..=255)
                .filter(|code| self.explain(*code).0.is_some())
                .collect();
        }
        for &code in &self.codes {
            let (name, text) = self.explain(code);
            let name =
                self.name.then(|| name.as_deref().unwrap_or(if self.exit { "CRM_EX_UNKNOWN" } else { "Unknown" }));
            match (is_list || output.verbosity > 0, name) {
                (true, Some(name)) => output.line(format_args!("{code:5}: {name:26}  {text}")),
                (true, None) => output.line(format_args!("{code:5}: {text}")),
                (false, Some(name)) => output.line(format_args!("{name} - {text}")),
                (false, None) => output.line(&text),
            }
            output.xml(|markup| {
                markup
                    .begin("result-code")
                    .attribute("code", code)
                    .optional("name", name)
                    .attribute("description", text)
                    .end();
            });
        }
        Ok(())
    }
}

impl Arguments {
    /// Returns a code's name if it has one, and its description.
    fn explain(&self, code: i32) -> (Option<String>, String) {
        match self {
            Arguments { exit: true, .. } => {
                let name = u8::try_from(code).ok().and_then(exit::symbol);
                (name.map(str::to_owned), exit::describe_any(code).to_owned())
            }
            Arguments { rc: true, .. } => (standard_name(code), describe_standard(code)),
            _ => (legacy_name(code), describe(code)),
        }
    }
}

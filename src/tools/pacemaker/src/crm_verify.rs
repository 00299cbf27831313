//! `crm_verify`: checks a configuration against its schema, and with the scheduler.

use crate::{
    base::{Explain, Failure, Origin, Outcome, Output, Tool, Xml},
    cluster::cib,
};
use clap::Args;
use core_log::level_name;
use core_messages::exit;
use core_types::{
    Change::{VerifyListsProblems, WarningsNeedAttention},
    Level, LogLine, Release,
    text::to_path,
};
use pacemaker_admin::verify::{INVALID, problems_in, slips_in};

/// Checks a whole CIB. Exits with 78 if it has errors or warnings; -V shows the errors, -VV also the warnings
#[derive(Args)]
pub(crate) struct Arguments {
    /// Check the cluster's CIB
    #[arg(short = 'L', long)]
    live_check: bool,
    /// Check this file
    #[arg(short, long, value_name = "FILE")]
    xml_file: Option<String>,
    /// Check standard input
    #[arg(short = 'p', long)]
    xml_pipe: bool,
    /// Check this text
    #[arg(short = 'X', long, value_name = "XML")]
    xml_text: Option<String>,
    /// Also save the CIB to this file
    #[arg(short = 'S', long, value_name = "FILE")]
    save_xml: Option<String>,
    /// Leave out the summary, and the warnings about likely slips
    #[arg(short, long)]
    quiet: bool,
}

impl Tool for Arguments {
    const NAME: &str = "crm_verify";

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        let is_new = release.has(VerifyListsProblems);
        let place = Xml::first(self.xml_file.as_deref(), self.xml_text.as_deref(), self.xml_pipe);
        // the file that stands in for a cluster opens only if it is valid
        let is_validated = place.is_none() && cib::selected_file().is_some();
        let (cib, origin) = match place {
            Some(place) => place
                .read_with_origin()
                .map_err(|cause| Failure::new(if is_new { exit::CONFIGURATION } else { exit::ERROR }, cause))?,
            None if self.live_check => (cib::read(Self::NAME, "CIB query failed", output, release)?, Origin::default()),
            None => {
                return Err(Failure::new(exit::ERROR, "A CIB is missing: add --live-check or --xml-file; see --help"));
            }
        };
        if !cib.is_named(cib.root(), "cib") {
            let reason = "This tool can only check complete configurations (i.e. those starting with <cib>).";
            return Err(Failure::new(if is_new { exit::CONFIGURATION } else { exit::PROTOCOL }, reason));
        }
        if let Some(path) = &self.save_xml {
            sys_cib::write_plain(&to_path(path), &cib).or_fail(format_args!("Could not write {path}"))?;
        }

        // Upstream does not count these as problems, so they change neither the exit status nor the XML output.
        if !self.quiet {
            for slip in slips_in(&cib, &origin, release) {
                sys_os::print_error(format_args!("warning: {slip}\n"));
            }
        }

        let problems = problems_in(cib, (!is_validated).then_some(origin), |fault| output.error(fault), release);
        if problems.is_empty() {
            return Ok(());
        }
        let has_errors = problems.iter().any(|line| line.level == Level::Error);
        output.verbosity = output.verbosity.saturating_sub(self.quiet.into());
        output.is_quiet = self.quiet;
        if is_new {
            report(&problems, has_errors, output, release);
        } else {
            log(&problems, has_errors, output);
        }
        Err(Failure::silent(exit::CONFIGURATION))
    }
}

/// Shows problems as lines of a log, on standard error in all formats.
fn log(problems: &[LogLine], has_errors: bool, output: &mut Output) {
    for LogLine { level, function, text } in problems {
        if output.verbosity > u8::from(*level != Level::Error) {
            sys_os::print_error(format_args!("({function}) \t{}: {text}\n", level_name(*level)));
        }
    }
    let summary = if has_errors {
        "Errors found during check: config not valid"
    } else {
        "Warnings found during check: config may not be valid"
    };
    let hint = if output.verbosity == 0 { "-V may provide more details\n" } else { "" };
    if !output.is_quiet {
        sys_os::print_error(format_args!("{}: {summary}\n{hint}", Arguments::NAME));
    }
}

/// Shows problems as errors of the output.
fn report(problems: &[LogLine], has_errors: bool, output: &mut Output, release: Release) {
    let is_verbose = output.verbosity > 0 || output.is_xml();
    let lines = problems.iter().map(|line| (line.level, line.text.as_str())).filter(|(_, text)| *text != INVALID);
    for (level, text) in lines.chain(has_errors.then_some((Level::Error, INVALID))).filter(|_| is_verbose) {
        output.error(format_args!("{}: {text}", level_name(level)));
    }
    let hint = if is_verbose { "" } else { " (-V may provide more detail)" };
    let verdict = match (release.has(WarningsNeedAttention), has_errors) {
        (true, true) => "invalid",
        (true, false) => "may need attention",
        (false, true) => "invalid (with errors)",
        (false, false) => "invalid (with warnings)",
    };
    if !output.is_quiet {
        output.error(format_args!("Configuration {verdict}{hint}"));
    }
}

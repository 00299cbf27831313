//! `crm_simulate`: shows what a cluster does, and what it would do after events.
//!
//! Replaces `tools/crm_simulate.c` (2.1.5); core/pacemaker/scheduler decides. The parts are public, so that
//! tests can plan many transitions in one process.

mod arguments;
mod files;
mod input;
mod profile;
mod text;

pub(crate) use arguments::Arguments;
pub use input::{InputError, Reader, Source};
pub use pacemaker_admin::simulation::{Depth, Host, Item, Phase, Report, Request, Sections, simulate};
pub use text::Text;

use crate::base::{CommandLine, Failure, Outcome, Output, Tool};
use core_log::level_name;
use core_messages::exit;
use core_types::{Level, LogLine, Release, text::to_path};
use core_xml::cib_digest;
use pacemaker_admin::simulation::write_item;
use std::fmt::Display;

impl Tool for Arguments {
    const NAME: &str = "crm_simulate";
    const COMMANDS: &[&str] = &["live_check", "xml_file", "xml_pipe"];

    fn error_prefix(_: Release) -> &'static str {
        ""
    }

    fn prepare(&mut self, line: &mut CommandLine, _: Release) -> Outcome {
        self.complete(line)
    }

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        let reader = Reader::open(&sys_xml::schema_folder())
            .map_err(|error| failure(exit::ERROR, format_args!("Could not read the schemas: {error}")))?
            .for_release(release);
        let host = Host { clock: sys_cib::now().for_release(release), release };
        match self.wanted.profile.as_deref().map(to_path) {
            Some(folder) => self.profile(&folder, &reader, &host, output),
            None => self.show(reader, &host, output),
        }
    }
}

impl Arguments {
    /// Simulates one CIB, and writes the files. Fails before any output if the input cannot be read or the result has no place.
    fn show(&self, reader: Reader, host: &Host, output: &mut Output) -> Outcome {
        let cib = reader.read(&self.source()).map_err(|error| failure(error.code(), error))?;
        // a schema in memory is larger than all that a small cluster needs
        drop(reader);
        sys_os::trim_heap();
        self.files.check()?;
        let request = self.request(output.verbosity > 0);
        // events and simulated actions change a shadow CIB, also without --in-place
        let shadow = request.is_live.then(|| sys_cib::selected_shadow(&mut Vec::new())).flatten();
        let shadow = shadow.map(|path| (path, cib_digest(&cib, cib.root())));
        let mut text = Text::new(request.sections, host.release_for(&cib), self.is_fancy);
        let report = simulate(cib, &request, host, &mut |item| add(item, request.sections, &mut text, output));
        output.text(&text.finish());
        if output.verbosity == 0
            && sys_os::variable("PCMK_stderr").is_some_and(|value| core_cib_model::values::is_true(&value))
        {
            print_log(&report.option_errors, 1);
        }
        print_log(&report.log, output.verbosity);
        report.warning.iter().for_each(|warning| sys_os::print_error(format_args!("{warning}\n")));
        report.errors.iter().for_each(|error| output.error(error));
        let (code, result) = (report.code, &report.output.cib);
        let changed = shadow.filter(|(_, before)| *before != cib_digest(result, result.root()));
        self.files.write(&report, changed.map(|(path, _)| path))?;
        // the program is about to end, which releases large clusters faster
        std::mem::forget(report);
        if code == exit::OK { Ok(()) } else { Err(Failure::silent(code)) }
    }
}

/// Adds an item to the document if the output is one, or else to the text.
fn add(item: Item<'_>, sections: Sections, text: &mut Text, output: &mut Output) {
    if output.is_xml() { output.xml(|markup| write_item(item, sections, markup)) } else { text.add(item) }
}

/// Returns a failure with the tool's name. That of an unknown format lacks it.
fn failure(code: u8, reason: impl Display) -> Failure {
    Failure::new(code, format_args!("{}: {reason}", Arguments::NAME))
}

/// Prints log lines to standard error. Errors need a verbosity of 1, warnings one of 2.
fn print_log(log: &[LogLine], verbosity: u8) {
    let least = (Level::Critical as u8).saturating_add(verbosity);
    let is_shown = |line: &&LogLine| line.level as u8 <= least;
    // with tracing, readers of the reference's lines expect a place in its sources
    let place = if std::env::var_os("PCMK_trace_functions").is_some() { "@crm_simulate.c:0" } else { "" };
    for LogLine { level, function, text } in log.iter().filter(is_shown) {
        sys_os::print_error(format_args!("({function}{place}) \t{}: {text}\n", level_name(*level)));
    }
}

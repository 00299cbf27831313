//! The output as a sequence of items, which a text or a document is made from.

mod text;
mod xml;

use crate::{Format, Options, Sections};
use core_scheduler::{Advice, Obstacle, Plan, Step};
use core_status::{RscId, Show, Status, TimeFormat};
use core_types::{Change, Release};
use std::path::Path;
use text::TextWriter;
use xml::XmlWriter;

/// When the cluster has a state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    /// Now.
    Current,
    /// After the simulated transition.
    Revised,
}

/// A part of the output.
pub(crate) enum Item<'a> {
    /// The time for which the state of the cluster is evaluated, in a sentence.
    Time(&'a str),
    /// The state of the cluster.
    Status(Phase, &'a Status),
    /// Events that the user wants to see the consequences of.
    Events(&'a [Step]),
    /// The numbers behind the choice of nodes.
    Placement(&'a Plan),
    /// What will happen.
    Summary(&'a Plan),
    /// The steps of the simulated transition.
    Transition(&'a [Step]),
    /// How long it took to plan the transition for a file, in seconds. There is a plan if the file was planned at least once.
    Timing(&'a Path, Option<&'a Plan>, f32),
    /// What the scores of a resource consist of, and why actions on it are necessary. With a node, also how it gets there.
    Explanation(&'a Plan, RscId, Option<&'a Result<Advice, Obstacle>>),
    /// The program's version.
    Version,
}

/// What the program writes to standard output and standard error.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Text {
    /// For standard output or a file.
    pub output: String,
    /// For standard error.
    pub errors: String,
}

/// The output that is being made.
#[derive(Clone, Debug)]
pub struct Output {
    writer: Writer,
    warnings: String,
}

#[derive(Clone, Debug)]
enum Writer {
    Text(TextWriter),
    Xml(XmlWriter),
}

impl Output {
    /// Begins an output. `request` is the command line.
    #[must_use]
    pub fn new(options: &Options, release: Release, request: &str) -> Output {
        let writer = match options.format {
            Format::Xml => Writer::Xml(XmlWriter::new(options.sections, release, request)),
            Format::Text | Format::PlainText => {
                let is_for_programs =
                    !release.has(Change::NewWording) || (options.sections.scores && options.sections.is_quiet);
                Writer::Text(TextWriter::new(
                    options.sections,
                    release,
                    options.format == Format::Text || !is_for_programs,
                ))
            }
        };
        Output { writer, warnings: String::new() }
    }

    /// Adds an item in the selected format.
    pub(crate) fn add(&mut self, item: Item<'_>) {
        match &mut self.writer {
            Writer::Text(writer) => writer.add(item),
            Writer::Xml(writer) => writer.add(item),
        }
    }

    /// Adds a warning to standard error.
    pub(crate) fn add_warning(&mut self, warning: &str) {
        self.warnings += warning;
        self.warnings.push('\n');
    }

    /// Adds an error. A text has it on standard error, a document in its status.
    pub(crate) fn add_error(&mut self, error: &str) {
        match &mut self.writer {
            Writer::Text(_) => self.add_warning(error),
            Writer::Xml(writer) => writer.add_error(error),
        }
    }

    /// Adds the problems in the steps of a simulation.
    pub(crate) fn add_errors(&mut self, steps: &[Step]) {
        for step in steps {
            if let Step::Error(reason) = step {
                self.add_error(reason);
            }
        }
    }

    /// Ends the output. `code` is the exit code.
    #[must_use]
    pub fn finish(self, code: u8) -> Text {
        let output = match self.writer {
            Writer::Text(writer) => writer.finish(),
            Writer::Xml(writer) => writer.finish(code),
        };
        Text { output, errors: self.warnings }
    }
}

/// Returns an output that only has the program's version.
#[must_use]
pub fn version(options: &Options, release: Release, request: &str) -> Output {
    let mut output = Output::new(options, release, request);
    output.add(Item::Version);
    output
}

/// Returns what is shown of a cluster's state. Operations that have not ended are only known before a simulation.
fn status_options(sections: Sections, phase: Phase) -> Show {
    const FORMAT: TimeFormat = TimeFormat { readable: sys_os::text_of_time, local: sys_cib::local };
    Show {
        pending: phase == Phase::Current,
        attributes: sections.attributes,
        failures: sections.failures.then_some(FORMAT),
    }
}

//! A tool's output, as text or XML. It is collected, so that a slow reader does not delay requests to the daemons.

use super::failure::{Failure, Outcome};
use clap::{ArgAction, Args};
use core_admin::report;
use core_messages::exit;
use core_status::{Markup, command_line, version_line};
use core_types::{
    Release,
    text::{escape_c1, to_bytes, to_path},
};
use core_xml::{Document, Element, Escapes, Form};
use pacemaker_client::Log;
use std::{
    fmt::Display,
    fs::File,
    io::{self, ErrorKind, IsTerminal, Write},
};

/// The exit code of a program that SIGPIPE has ended.
const READER_IS_GONE: u8 = 141;

#[derive(Args)]
pub(crate) struct Settings {
    /// Write text (default), xml or none
    #[arg(long, value_name = "FORMAT")]
    pub(crate) output_as: Option<String>,
    /// Write to this file instead of standard output
    #[arg(long, value_name = "FILE")]
    pub(crate) output_to: Option<String>,
    /// Show more details; may be repeated
    #[arg(short = 'V', long, action = ArgAction::Count)]
    verbose: u8,
    /// Keep the titles and indentation that some texts for programs lack
    #[arg(long, hide = true)]
    pub(crate) text_fancy: bool,
    #[arg(long = "xml-simple-list", alias = "xml-substitute", hide = true)]
    _style: bool,
}

enum Content {
    Text(String),
    /// A document, and the errors for its status.
    Xml(Markup, Vec<String>),
    None,
}

/// The output that is being made.
pub(crate) struct Output {
    content: Content,
    destination: Box<dyn Write>,
    /// Whether C1 control characters are escaped. Files and pipes get values as they are.
    is_terminal: bool,
    /// The word before the reason of a failure.
    prefix: &'static str,
    release: Release,
    /// The first error of writing.
    written: io::Result<()>,
    /// How often `--verbose` is given.
    pub(crate) verbosity: u8,
    /// Whether remarks are left out.
    pub(crate) is_quiet: bool,
}

impl Output {
    /// Fails before the tool has changed anything if the format is unknown or the file cannot be created.
    pub(super) fn open(settings: Settings, prefix: &'static str, release: Release) -> Outcome<Output> {
        let format = settings.output_as.as_deref().unwrap_or("text");
        let refuse =
            |cause: &str| Failure::new(exit::ERROR, format_args!("Error creating output format {format}: {cause}"));
        let content = match format {
            "text" => Content::Text(String::new()),
            "xml" => Content::Xml(Markup::for_result(release, &command_line(std::env::args_os())), Vec::new()),
            "none" => Content::None,
            _ => return Err(refuse("Unknown output format")),
        };
        let path = settings.output_to.filter(|path| path != "-");
        let is_terminal = path.is_none() && io::stdout().is_terminal();
        let destination: Box<dyn Write> = match path {
            Some(path) => Box::new(File::create(to_path(&path)).map_err(|error| refuse(&format!("{path}: {error}")))?),
            None => Box::new(io::stdout()),
        };
        Ok(Output {
            content,
            destination,
            is_terminal,
            prefix,
            release,
            written: Ok(()),
            verbosity: settings.verbose,
            is_quiet: false,
        })
    }

    pub(crate) fn is_xml(&self) -> bool {
        matches!(self.content, Content::Xml(..))
    }

    /// Adds to a text. Does nothing in other formats.
    pub(crate) fn text(&mut self, more: &str) {
        if let Content::Text(text) = &mut self.content {
            text.push_str(more);
        }
    }

    /// Adds a line to a text.
    pub(crate) fn line(&mut self, line: impl Display) {
        self.text(&format!("{line}\n"));
    }

    /// Adds a line to a text that is not quiet.
    pub(crate) fn remark(&mut self, line: impl Display) {
        if !self.is_quiet {
            self.line(line);
        }
    }

    /// Adds a line to a text: the bare value if it is quiet, and else the sentence.
    pub(crate) fn answer(&mut self, value: &str, sentence: impl Display) {
        if self.is_quiet { self.line(value) } else { self.line(sentence) }
    }

    /// Returns an element with a line for each one inside it, as the release writes it.
    pub(crate) fn formatted(&self, document: &Document, element: Element) -> String {
        document.text_with(element, Form::Formatted, Escapes::of_release(self.release))
    }

    /// Adds XML that is text: as it is to a text, and inside an element to a document.
    pub(crate) fn verbatim(&mut self, name: &str, content: &str) {
        self.text(content);
        self.xml(|markup| markup.verbatim_element(name, content));
    }

    /// Adds a whole document as [`Output::verbatim`] does.
    pub(crate) fn document(&mut self, name: &str, document: &Document) {
        self.verbatim(name, &self.formatted(document, document.root()));
    }

    /// Writes a text as far as it is, before the tool waits for something.
    pub(crate) fn flush(&mut self) {
        if let Content::Text(text) = &mut self.content
            && self.written.is_ok()
        {
            let text = std::mem::take(text);
            let shown = if self.is_terminal { escape_c1(&text) } else { text.as_str().into() };
            self.written = self.destination.write_all(&to_bytes(&shown)).and_then(|()| self.destination.flush());
        }
    }

    /// Returns whether writing has failed. The end of the tool reports that.
    pub(crate) fn is_broken(&self) -> bool {
        self.written.is_err()
    }

    /// Adds an error without the tool's name, and returns the failure.
    pub(crate) fn refuse(&mut self, code: u8, reason: impl Display) -> Failure {
        self.error(reason);
        Failure::silent(code)
    }

    /// Adds to a document. Does nothing in other formats.
    pub(crate) fn xml(&mut self, write: impl FnOnce(&mut Markup)) {
        if let Content::Xml(markup, _) = &mut self.content {
            write(markup);
        }
    }

    /// Adds an error. A text has it on standard error, a document in its status.
    pub(crate) fn error(&mut self, line: impl Display) {
        match &mut self.content {
            Content::Text(_) => sys_os::print_error(format_args!("{line}\n")),
            Content::Xml(_, errors) => errors.push(line.to_string()),
            Content::None => {}
        }
    }

    /// Adds the reason of a failure as an error.
    pub(crate) fn explain(&mut self, failure: &Failure) {
        if !failure.reason.is_empty() {
            self.error(failure.message(self.prefix));
        }
    }

    /// Returns the function that receives details of connections.
    pub(crate) fn log(&self) -> Log {
        if self.verbosity > 0 { |line| sys_os::print_error(format_args!("{}\n", line.text)) } else { drop }
    }

    pub(super) fn version(&mut self, release: Release) {
        self.line(version_line(release));
        self.xml(|markup| markup.begin_version(release).end());
    }

    /// Writes everything, and returns the exit code. Fails if the output is incomplete.
    pub(super) fn finish(mut self, outcome: Outcome) -> Outcome<u8> {
        let code =
            outcome.inspect_err(|failure| self.explain(failure)).map_or_else(|failure| failure.code, |()| exit::OK);
        if let Content::Xml(markup, errors) = self.content {
            self.content = Content::Text(markup.into_result(code, &errors));
        }
        self.flush();
        match self.written {
            Ok(()) => Ok(code),
            Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(READER_IS_GONE),
            Err(error) => Err(Failure::new(exit::IO, format_args!("Could not write the output: {error}"))),
        }
    }
}

/// Adds names that have no element of their own: a line for each, or a `list` whose items have a label.
pub(crate) fn write_list(title: &str, label: Option<&str>, items: &[impl Display], output: &mut Output) {
    items.iter().for_each(|item| output.line(item));
    output.xml(|markup| report::write_list(title, label, items, markup));
}

/// Adds what an agent has written to its standard output and standard error.
pub(crate) fn write_streams(code: i32, streams: [&str; 2], output: &mut Output) {
    streams.iter().filter(|text| !text.is_empty()).for_each(|text| output.line(text));
    output.xml(|markup| report::write_streams(code, streams, markup));
}

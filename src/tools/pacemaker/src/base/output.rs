//! A tool's output, as text or XML. It is collected, so that a slow reader does not delay requests to the daemons.

use super::failure::{Failure, Outcome};
use clap::{ArgAction, Args};
use core_messages::exit;
use core_status::{Markup, command_line, version_line};
use core_types::{
    Release,
    text::{to_bytes, to_path},
};
use std::{
    fmt::Display,
    fs::File,
    io::{self, ErrorKind, Write},
};
use sys_pcmk_client::Log;

/// The exit code of a program that SIGPIPE has ended.
const READER_IS_GONE: u8 = 141;

#[derive(Args)]
pub(super) struct Settings {
    /// Write text, xml or none
    #[arg(long, value_name = "FORMAT", default_value = "text")]
    output_as: String,
    /// Write to this file instead of standard output
    #[arg(long, value_name = "FILE")]
    output_to: Option<String>,
    /// Show details of connections to other hosts
    #[arg(short = 'V', long, action = ArgAction::Count)]
    verbose: u8,
    #[arg(long = "text-fancy", aliases = ["xml-simple-list", "xml-substitute"], hide = true)]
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
    /// The word before the reason of a failure.
    prefix: &'static str,
    is_verbose: bool,
}

impl Output {
    /// Fails before the tool has changed anything if the format is unknown or the file cannot be created.
    pub(super) fn open(settings: Settings, prefix: &'static str, release: Release) -> Outcome<Output> {
        let format = settings.output_as;
        let refuse =
            |cause: &str| Failure::new(exit::ERROR, format_args!("Error creating output format {format}: {cause}"));
        let content = match format.as_str() {
            "text" => Content::Text(String::new()),
            "xml" => Content::Xml(Markup::for_result(release, &command_line(std::env::args_os())), Vec::new()),
            "none" => Content::None,
            _ => return Err(refuse("Unknown output format")),
        };
        let destination: Box<dyn Write> = match settings.output_to.filter(|path| path != "-") {
            Some(path) => Box::new(File::create(to_path(&path)).map_err(|error| refuse(&format!("{path}: {error}")))?),
            None => Box::new(io::stdout()),
        };
        Ok(Output { content, destination, prefix, is_verbose: settings.verbose > 0 })
    }

    /// Adds a line to a text. Does nothing in other formats.
    pub(crate) fn line(&mut self, line: impl Display) {
        if let Content::Text(text) = &mut self.content {
            text.extend([&line.to_string(), "\n"]);
        }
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
            self.error(format!("{}: {}", self.prefix, failure.reason));
        }
    }

    /// Returns the function that receives details of connections.
    pub(crate) fn log(&self) -> Log {
        if self.is_verbose { |line| sys_os::print_error(format_args!("{}\n", line.text)) } else { drop }
    }

    pub(super) fn version(&mut self, release: Release) {
        self.line(version_line(release));
        self.xml(|markup| markup.begin_version(release).end());
    }

    /// Writes everything, and returns the exit code. Fails if the output is incomplete.
    pub(super) fn finish(mut self, outcome: Outcome) -> Outcome<u8> {
        let code =
            outcome.inspect_err(|failure| self.explain(failure)).map_or_else(|failure| failure.code, |()| exit::OK);
        let text = match self.content {
            Content::Text(text) => text,
            Content::Xml(markup, errors) => markup.into_result(code, &errors),
            Content::None => return Ok(code),
        };
        match self.destination.write_all(&to_bytes(&text)).and_then(|()| self.destination.flush()) {
            Ok(()) => Ok(code),
            Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(READER_IS_GONE),
            Err(error) => Err(Failure::new(exit::IO, format_args!("Could not write the output: {error}"))),
        }
    }
}

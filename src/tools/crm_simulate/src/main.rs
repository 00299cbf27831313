//! The program `crm_simulate`.
#![forbid(unsafe_code)]

use core_log::level_name;
use core_types::{Level, LogLine};
use core_xml::{Document, Form};
use crm_simulate::{Command, Options, Output, Reader, Refusal, Report, exit, parse, profile, quote, report, version};
use nix::errno::Errno;
use std::{
    fs, io,
    path::{Path, PathBuf},
    process::ExitCode,
};

/// A reason to end the program, with its exit code.
type Failure = (u8, String);

fn main() -> ExitCode {
    let request = quote(std::env::args_os());
    let code = match parse(std::env::args_os().skip(1)) {
        Command::Print(text) => {
            sys_os::print(&text);
            exit::OK
        }
        Command::Refuse(refusal) => {
            sys_os::print_error(format_args!("{refusal}\n"));
            if matches!(refusal, Refusal::Format(_)) { exit::NO_SUCH_OBJECT } else { exit::USAGE }
        }
        Command::Version(options) => print(version(&options, &request), exit::OK, &options),
        Command::Show(options) => run(&options, &request).unwrap_or_else(|(code, reason)| {
            sys_os::print_error(format_args!("crm_simulate: {reason}\n"));
            print(Output::new(&options, &request), code, &options)
        }),
    };
    ExitCode::from(code)
}

fn run(options: &Options, request: &str) -> Result<u8, Failure> {
    let reader = Reader::open().map_err(|error| (exit::ERROR, format!("Could not read the schemas: {error}")))?;
    let clock = sys_cib::now();
    if let Some(folder) = &options.profile {
        let output = profile(folder, options, &reader, &clock, request)
            .map_err(|error| (exit::NO_SUCH_OBJECT, format!("Could not read {}: {error}", folder.display())))?;
        return Ok(print(output, exit::OK, options));
    }
    let cib = reader.read(&options.source).map_err(|error| (error.code(), error.to_string()))?;
    // a schema in memory is larger than all that a small cluster needs
    drop(reader);
    sys_os::trim_heap();
    if let Some(path) = &options.output {
        // a long simulation would be in vain
        let opened = fs::OpenOptions::new().append(true).create(true).open(path);
        opened.map_err(|error| (exit::NO_SUCH_OBJECT, cannot_write(path, &error)))?;
    }
    let report = report(cib, options, &clock, request);
    print_log(&report.log, options.verbosity);
    let code = write_files(&report, options).map_or_else(
        |(code, reason)| {
            sys_os::print_error(format_args!("crm_simulate: {reason}\n"));
            code
        },
        |()| report.code,
    );
    let Report { text, output, graph, plan, .. } = report;
    // the program is about to end, which releases large clusters faster
    std::mem::forget((output, graph, plan));
    Ok(print(text, code, options))
}

/// Prints to standard output or a file, and to standard error. Returns the exit code, which is another one if this fails.
fn print(output: Output, code: u8, options: &Options) -> u8 {
    let text = output.finish(code);
    sys_os::print_error(&text.errors);
    let Some(path) = &options.output_to else {
        sys_os::print(&text.output);
        return code;
    };
    match fs::write(path, &text.output) {
        Ok(()) => code,
        Err(error) => {
            sys_os::print_error(format_args!("crm_simulate: {}\n", cannot_write(path, &error)));
            exit::NO_SUCH_OBJECT
        }
    }
}

/// Prints log lines to standard error. Errors need a verbosity of 1, warnings one of 2.
fn print_log(log: &[LogLine], verbosity: u8) {
    let least = (Level::Critical as u8).saturating_add(verbosity);
    let is_shown = |line: &&LogLine| line.level as u8 <= least;
    for LogLine { level, function, text } in log.iter().filter(is_shown) {
        sys_os::print_error(format_args!("({function}) \t{}: {text}\n", level_name(*level)));
    }
}

fn write_files(report: &Report, options: &Options) -> Result<(), Failure> {
    let text = |document: &Document| document.text(document.root(), Form::Formatted);
    // a large CIB becomes a text only if it is wanted
    let write = |path: &Option<PathBuf>, content: &dyn Fn() -> Option<String>, code| match path {
        None => Ok(()),
        Some(path) => match content() {
            None => Ok(()),
            Some(content) => fs::write(path, content).map_err(|error| (code, cannot_write(path, &error))),
        },
    };
    write(&options.output, &|| Some(text(&report.output.cib)), exit::NO_SUCH_OBJECT)?;
    write(&options.input, &|| report.input.as_ref().map(text), exit::NO_SUCH_OBJECT)?;
    write(&options.graph, &|| report.graph.as_ref().map(text), exit::IO)?;
    write(&options.dot, &|| report.dot.clone(), exit::IO)
}

fn cannot_write(path: &Path, error: &io::Error) -> String {
    let reason =
        error.raw_os_error().map_or_else(|| error.to_string(), |number| Errno::from_raw(number).desc().to_owned());
    format!("Could not create '{}': {reason}", path.display())
}

//! The program `crm_simulate`.
#![forbid(unsafe_code)]

use core_log::level_name;
use core_types::Release;
use core_types::{Level, LogLine};
use core_xml::{Document, Escapes, Form, cib_digest};
use crm_simulate::{Command, Options, Output, Reader, Refusal, Report, Source, exit, parse, profile, report, version};
use nix::errno::Errno;
use std::{
    env, fs, io,
    path::{Path, PathBuf},
    process::ExitCode,
};

/// A reason to end the program, with its exit code.
type Failure = (u8, String);

fn main() -> ExitCode {
    let request = core_status::command_line(env::args_os());
    let release = sys_pcmk_client::nearest_release();
    let code = match parse(env::args_os().skip(1)) {
        Command::Print(text) => {
            sys_os::print(&text);
            exit::OK
        }
        Command::Refuse(refusal) => {
            sys_os::print_error(format_args!("{refusal}\n"));
            if matches!(refusal, Refusal::Format(_)) { exit::NO_SUCH_OBJECT } else { exit::USAGE }
        }
        Command::Version(options) => print_output(version(&options, release, &request), exit::OK, &options),
        Command::Show(options) => run(&options, release, &request).unwrap_or_else(|(code, reason)| {
            sys_os::print_error(format_args!("crm_simulate: {reason}\n"));
            print_output(Output::new(&options, release, &request), code, &options)
        }),
    };
    ExitCode::from(code)
}

/// Profiles a folder or simulates one CIB, writes the requested files, and prints the output. Returns the exit code.
/// Fails before any output if the input cannot be read or the output CIB cannot be created.
fn run(options: &Options, release: Release, request: &str) -> Result<u8, Failure> {
    let reader = Reader::open(&sys_xml::schema_folder())
        .map_err(|error| (exit::ERROR, format!("Could not read the schemas: {error}")))?;
    let host = crm_simulate::Host { clock: sys_cib::now(), release };
    if let Some(folder) = &options.profile {
        let output = profile(folder, options, &reader, &host, request)
            .map_err(|error| (exit::NO_SUCH_OBJECT, format!("Could not read {}: {error}", folder.display())))?;
        return Ok(print_output(output, exit::OK, options));
    }
    let cib = reader.read(&options.source).map_err(|error| (error.code(), error.to_string()))?;
    // a schema in memory is larger than all that a small cluster needs
    drop(reader);
    sys_os::trim_heap();
    if let Some(path) = &options.output {
        // a long simulation would be in vain
        let opened = fs::OpenOptions::new().append(true).create(true).open(path);
        opened.map_err(|error| (exit::NO_SUCH_OBJECT, describe_write_error(path, &error)))?;
    }
    // events and simulated actions change a shadow CIB, also without --in-place
    let shadow = if options.source == Source::Live { sys_cib::selected_shadow(&mut Vec::new()) } else { None };
    let shadow = shadow.map(|path| (path, cib_digest(&cib, cib.root())));
    let report = report(cib, options, &host, request);
    if options.verbosity == 0 && env::var("PCMK_stderr").is_ok_and(|value| core_values::is_true(&value)) {
        print_log(&report.option_errors, 1);
    }
    print_log(&report.log, options.verbosity);
    let result = &report.output.cib;
    let changed_shadow =
        shadow.filter(|(_, before)| *before != cib_digest(result, result.root())).map(|(path, _)| path);
    let code = write_files(&report, options, changed_shadow.as_ref()).map_or_else(
        |(code, reason)| {
            sys_os::print_error(format_args!("crm_simulate: {reason}\n"));
            code
        },
        |()| report.code,
    );
    let Report { text, output, graph, plan, .. } = report;
    // the program is about to end, which releases large clusters faster
    std::mem::forget((output, graph, plan));
    Ok(print_output(text, code, options))
}

/// Prints to standard output or a file, and to standard error. Returns the exit code, which is another one if this fails.
fn print_output(output: Output, code: u8, options: &Options) -> u8 {
    let text = output.finish(code);
    sys_os::print_error(&text.errors);
    let Some(path) = &options.output_to else {
        sys_os::print(&text.output);
        return code;
    };
    match fs::write(path, &text.output) {
        Ok(()) => code,
        Err(error) => {
            sys_os::print_error(format_args!("crm_simulate: {}\n", describe_write_error(path, &error)));
            exit::NO_SUCH_OBJECT
        }
    }
}

/// Prints log lines to standard error. Errors need a verbosity of 1, warnings one of 2.
fn print_log(log: &[LogLine], verbosity: u8) {
    let least = (Level::Critical as u8).saturating_add(verbosity);
    let is_shown = |line: &&LogLine| line.level as u8 <= least;
    // with tracing, readers of the reference's lines expect a place in its sources
    let place = if env::var_os("PCMK_trace_functions").is_some() { "@crm_simulate.c:0" } else { "" };
    for LogLine { level, function, text } in log.iter().filter(is_shown) {
        sys_os::print_error(format_args!("({function}{place}) \t{}: {text}\n", level_name(*level)));
    }
}

/// Writes the CIBs, the graph and the drawing that the options request, and the result to `shadow`. Stops at the first
/// error.
fn write_files(report: &Report, options: &Options, shadow: Option<&PathBuf>) -> Result<(), Failure> {
    for path in options.output.iter().chain(shadow) {
        let written = sys_cib::write_plain(path, &report.output.cib);
        written.map_err(|error| (exit::NO_SUCH_OBJECT, describe_write_error(path, &error)))?;
    }
    let escapes = Escapes::of_cib(&report.output.cib);
    let text = |document: &Document| document.text_with(document.root(), Form::Formatted, escapes);
    // a large CIB becomes a text only if it is wanted
    let write = |path: &Option<PathBuf>, content: &dyn Fn() -> Option<String>, code| match path {
        None => Ok(()),
        Some(path) => match content() {
            None => Ok(()),
            Some(content) => fs::write(path, content).map_err(|error| (code, describe_write_error(path, &error))),
        },
    };
    write(&options.input, &|| report.input.as_ref().map(text), exit::NO_SUCH_OBJECT)?;
    write(&options.graph, &|| report.graph.as_ref().map(text), exit::IO)?;
    write(&options.dot, &|| report.dot.clone(), exit::IO)
}

/// Returns the message that a file could not be created, with the system's text for the error.
fn describe_write_error(path: &Path, error: &io::Error) -> String {
    let reason =
        error.raw_os_error().map_or_else(|| error.to_string(), |number| Errno::from_raw(number).desc().to_owned());
    format!("Could not create '{}': {reason}", path.display())
}

//! The installed schemas, which are compiled once.

use capi_ffi::Spare;
use capi_ffi::pacemaker::{log, log_level, log_line_of};
use core_cib::schema::{Line, NONE, Schemas, Severity, Subject};
use core_cib::{CallOptions, CibError};
use core_types::{Change, Release};
use core_xml::{Document, Form};
use std::path::Path;
use sys_xml::Folder;

static SCHEMAS: Spare<Schemas<Folder>> = Spare::empty();

/// Calls a function with the schemas, which are loaded on first use. Logs their messages afterwards.
pub(crate) fn with_schemas<T>(body: impl FnOnce(&Schemas<Folder>) -> T) -> T {
    let load = || Box::new(Folder::of_host(|reason| log!(Error, c"crm_schema_init", "{reason}")));
    let schemas = SCHEMAS.take().unwrap_or_else(load);

    let outcome = body(&schemas);
    schemas.take_lines().iter().for_each(log_line);
    SCHEMAS.put(schemas);
    outcome
}

/// Logs a validator's or stylesheet's message as if it came from the reference's `schemas.c`.
fn log_line(entry: &Line) {
    log_line_of(entry.message.severity.level(), entry.function, c"schemas.c", &entry.message.text);
}

/// Prints the validator's and the stylesheets' messages on standard error, the latter up to the program's log level
/// (`cib_upgrade_err()`). Logs all other messages.
fn print_line(entry: &Line) {
    const MORE: u32 = 4;
    let message = &entry.message;
    let mark = match message.severity {
        Severity::Info => "INFO: ",
        Severity::Debug => "DEBUG: ",
        _ => "",
    };
    if !entry.is_of_stylesheet() {
        log_line(entry);
    } else if message.place.is_some() {
        sys_os::print_error(format_args!("{message}\n"));
    } else if log_level().saturating_add(MORE) >= message.severity.level() as u32 {
        sys_os::print_error(format_args!("{mark}{}\n", message.text));
    }
}

/// Returns the name of the newest schema.
pub(crate) fn newest() -> String {
    with_schemas(|schemas| schemas.catalogue().latest_name().to_owned())
}

/// Returns whether a CIB from a file is valid. Before pacemaker 3.0, accepts a CIB that names no schema and sets "none".
pub(crate) fn is_valid(document: &mut Document, path: &Path) -> bool {
    let root = document.root();
    if document.attribute(root, "validate-with").is_none() {
        if pacemaker_client::nearest_release().has(Change::SchemaIsRequired) {
            return false;
        }
        // uses the file's own line numbers if it is plain text
        let text = std::fs::read_to_string(path).unwrap_or_else(|_| document.text(root, Form::Formatted));
        print_faults(Subject::Text { name: &path.to_string_lossy(), text: &text });
        document.set_attribute(root, "validate-with", NONE);
        return true;
    }
    with_schemas(|schemas| schemas.is_valid(document))
}

/// Prints the errors in a CIB that names no schema. Such a CIB is accepted nevertheless.
fn print_faults(subject: Subject<'_>) {
    for fault in with_schemas(|schemas| schemas.validate_against_all(subject)) {
        sys_os::print_error(format_args!("{fault}\n"));
    }
}

/// The installed schemas, as `core_cib` uses them.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Installed {
    /// Whether stylesheets write to standard error instead of the log.
    verbose: bool,
}

impl Installed {
    /// Returns the schemas for a call with these options.
    pub(crate) fn for_call(options: CallOptions) -> Installed {
        Installed { verbose: options.contains(CallOptions::VERBOSE) }
    }
}

impl core_cib::Schemas for Installed {
    fn is_valid(&self, cib: &Document) -> bool {
        if cib.attribute(cib.root(), "validate-with").is_none() {
            print_faults(Subject::Tree(cib));
        }
        with_schemas(|schemas| schemas.is_valid(cib))
    }

    fn allows_change_origin(&self, schema: &str) -> bool {
        with_schemas(|schemas| core_cib::Schemas::allows_change_origin(schemas, schema))
    }

    fn release(&self) -> Release {
        pacemaker_client::nearest_release()
    }

    fn upgrade(&self, cib: &Document, newest: Option<&str>) -> Result<Option<core_cib::Upgraded>, CibError> {
        with_schemas(|schemas| {
            let upgraded = core_cib::Schemas::upgrade(schemas, cib, newest);
            if self.verbose {
                schemas.take_lines().iter().for_each(print_line);
            }
            upgraded
        })
    }
}

/// Returns whether a path stands for standard input.
pub(crate) fn is_standard_input(path: &Path) -> bool {
    path == Path::new("-")
}

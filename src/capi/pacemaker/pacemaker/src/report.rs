//! What every function has in common: its report, its result code, and its access to the CIB.

use capi_ffi::pacemaker::log_line_of;
use capi_ffi::{InOut, Text};
use capi_scheduling::OwnedXml;
use core_admin::report::LibraryForm;
use core_messages::results::{self, Code, RC_ERROR, RC_NO_INPUT, RC_SCHEMA_VALIDATION};
use core_status::Markup;
use core_types::{Change, LogLine, Release};
use core_xml::{Document, Limits};
use pacemaker_admin::cib::{Cib, NO_CIB, selected_file};
use pacemaker_client::RequestError;
use std::ffi::{c_char, c_int};
use std::fmt::Display;

const NAME: &str = "libpacemaker";

unsafe extern "C" {
    static mut crm_system_name: *const c_char;
}

/// A standard code other than 0.
#[derive(Clone, Copy)]
pub(crate) struct Failure(pub(crate) c_int);

pub(crate) type Outcome<T = ()> = Result<T, Failure>;

/// The failure for a missing or malformed argument.
pub(crate) const INVALID: Failure = Failure(libc::EINVAL);

impl From<Code> for Failure {
    fn from(code: Code) -> Failure {
        Failure(code.standard())
    }
}

impl From<RequestError> for Failure {
    fn from(error: RequestError) -> Failure {
        // a code cannot carry the cause
        if error.cause.is_some() {
            capi_ffi::log!(Error, c"libpacemaker", "{error}");
        }
        error.code.into()
    }
}

impl Display for Failure {
    fn fmt(&self, to: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        to.write_str(&results::describe_standard(self.0))
    }
}

/// Returns the name under which the daemons know this program.
pub(crate) fn client_name() -> String {
    // SAFETY: crm/crm.h: null or a string
    unsafe { Text::from_ptr(crm_system_name) }.owned().unwrap_or_else(|| NAME.to_owned())
}

/// Writes a line to the program's log.
pub(crate) fn log(line: LogLine) {
    log_line_of(line.level, line.function, c"libpacemaker", &line.text);
}

/// An `xmlNode **`: null, or the caller's variable for a report. The caller gives up the previous one.
#[repr(transparent)]
pub(crate) struct Place<'a>(InOut<'a, OwnedXml>);

impl Place<'_> {
    /// Frees the previous report, for a function that has no new one.
    #[cfg(pacemaker_3)]
    pub(crate) fn clear(self) {
        drop(self.0.map(std::mem::take));
    }

    /// Runs a command, stores its report, and returns its standard code.
    pub(crate) fn fill(self, command: impl FnOnce(&mut Report) -> Outcome) -> c_int {
        let Some(place) = self.0 else { return INVALID.0 };
        // Other arguments may point into the previous report, so it stays until the command has run.
        let _previous = std::mem::take(place);

        let release = capi_scheduling::library_release(pacemaker_client::nearest_release(), cfg!(pacemaker_3));
        let mut report =
            Report { markup: Markup::for_result(release, NAME), release, has_operations: false, errors: Vec::new() };

        let code = command(&mut report).map_or_else(|failure| failure.0, |()| 0);
        *place = report.finish(code).as_ref().map_or_default(OwnedXml::new);
        if place.as_ptr().is_null() { RC_ERROR } else { code }
    }
}

/// A report that is being written.
pub(crate) struct Report {
    /// The content, as a tool would write it.
    pub(crate) markup: Markup,
    pub(crate) release: Release,
    /// See [`LibraryForm::has_operations`].
    pub(crate) has_operations: bool,
    errors: Vec<String>,
}

impl Report {
    pub(crate) fn add_error(&mut self, message: impl Display) {
        self.errors.push(message.to_string());
    }

    /// Adds an error, and returns a failure with this code.
    pub(crate) fn fail(&mut self, code: c_int, message: impl Display) -> Failure {
        self.add_error(message);
        Failure(code)
    }

    /// Adds an error that ends with a failure's description, and returns the failure.
    pub(crate) fn explain(&mut self, label: &str, failure: impl Into<Failure>) -> Failure {
        let failure = failure.into();
        self.fail(failure.0, format_args!("{label}: {failure}"))
    }

    /// Adds the reason why a CIB cannot be upgraded, and returns the failure.
    pub(crate) fn refuse_schema(&mut self, refusal: impl Display) -> Failure {
        self.fail(RC_SCHEMA_VALIDATION, format_args!("Upgrade failed: {refusal}"))
    }

    fn open_cib(&self) -> Outcome<Cib> {
        Ok(Cib::open(selected_file(), &client_name(), log, self.release)?)
    }

    /// Returns the whole CIB that the environment selects.
    pub(crate) fn read_cib(&mut self) -> Outcome<Document> {
        let (label, failure) = match self.open_cib().map(Cib::into_whole) {
            Ok(Ok(whole)) => return Ok(whole),
            Ok(Err(code)) => ("CIB query failed", code.into()),
            Err(failure) => (NO_CIB, failure),
        };

        Err(if self.release.has(Change::UnreadCibHasItsCause) {
            self.explain(label, failure)
        } else {
            Failure(RC_NO_INPUT)
        })
    }

    /// Works with the CIB that the environment selects. A file changes only if all of the work succeeds.
    pub(crate) fn with_cib(&mut self, work: impl FnOnce(&mut Report, &mut Cib) -> Outcome) -> Outcome {
        let mut cib = self.open_cib()?;
        work(self, &mut cib)?;
        cib.save(self.release).map_err(|reason| self.fail(libc::EIO, reason))
    }

    /// Returns the document. Logs the reason and returns `None` if it is beyond the limits for XML.
    fn finish(self, code: c_int) -> Option<Document> {
        let Report { markup, release, has_operations, errors } = self;
        let exit = results::exit_code(code, release);

        let parsed = Document::parse_owned(markup.into_result(exit, &errors), Limits::any_width());
        let parsed =
            parsed.inspect_err(|error| capi_ffi::log!(Error, c"libpacemaker", "Could not create a report: {error}"));
        Some(LibraryForm { release, has_operations }.convert(&parsed.ok()?))
    }
}

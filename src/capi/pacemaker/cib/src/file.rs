//! Reads and changes CIBs in files, without a CIB manager.
//!
//! Counterpart: the file variant in `lib/cib/cib_file.c` (2.1.5). The file is read at sign-on and written at sign-off. Each
//! `cib_t` has its own CIB; in the reference, all file variants of a process share one.

use crate::codes::{ENOTCONN, ENXIO, UNSUPPORTED};
use crate::connection::{ClientIds, Connection, Outcome, Variant};
use crate::perform::{finish_patchset, trace_decisions};
use crate::types::variant;
use crate::xml::Tree;
use crate::{disk, schemas};
use capi_ffi::Text;
use capi_ffi::pacemaker::{c_text, call, log, results};
use core_cib::{CibError, Failure};
use core_messages::cib::{Command, Operation};
use core_xml::{Document, Form};
use std::cell::RefCell;
use std::ffi::{CStr, CString, c_int, c_uint};
use std::path::PathBuf;
use std::rc::Rc;
use sys_cib::{CibFile, FileError, Outcome as Done};

/// The variant for a file.
pub(crate) struct FileCib {
    path: PathBuf,
    /// A random id. Only callers use it.
    id: CString,
    /// The content between sign-on and sign-off. A change replaces it as a whole, so that a signal handler can still save it.
    open: RefCell<Option<Rc<CibFile>>>,
}

impl Variant for FileCib {
    fn kind(&self) -> u32 {
        variant::FILE
    }

    /// Reads the file. Ignores the purpose: the connection is always for commands.
    fn sign_on(&self, cib: &Rc<Connection>, name: Text, _purpose: c_uint) -> c_int {
        const FUNCTION: &CStr = c"cib_file_signon";
        let path = self.path.display();
        let name = name.decoded().unwrap_or("(null)".into());

        match self.read() {
            Ok(open) => {
                log!(Debug, FUNCTION, "Opened connection to local file '{path}' for {name}");
                self.open.replace(Some(Rc::new(open)));
                cib.set_signed_on();
                0
            }
            Err(code) => {
                let reason = results::describe(code);
                log!(Info, FUNCTION, "Connection to local file '{path}' for {name} failed: {reason}");
                code
            }
        }
    }

    /// Writes the file if the CIB has changed.
    fn sign_off(&self, cib: &Connection) -> c_int {
        const FUNCTION: &CStr = c"cib_file_signoff";
        log!(Debug, FUNCTION, "Disconnecting from the CIB manager");
        cib.set_signed_off();
        let Some(open) = self.open.take() else { return 0 };

        let mut lines = Vec::new();
        let saved = open.save(pacemaker_client::nearest_release(), &mut lines);
        disk::log_lines(&lines, disk::SOURCE);

        let path = self.path.display();
        match saved {
            Ok(false) => 0,
            Ok(true) => {
                log!(Info, FUNCTION, "Wrote CIB to {path}");
                0
            }
            Err(reason) => {
                log!(Error, FUNCTION, "Could not write CIB to {path}: {reason}");
                results::ERR_GENERIC
            }
        }
    }

    fn shut_down(&self, cib: &Connection) -> c_int {
        let result = if cib.is_signed_on() { self.sign_off(cib) } else { 0 };
        if result != 0 {
            sys_os::print_error(format_args!("Couldn't sign off: {result}\n"));
        }
        result
    }

    /// Carries out the request at once, also if it is asynchronous, and tells the callback for all replies.
    fn perform(&self, cib: &Connection, command: Command) -> Outcome {
        if CibFile::operation_of(&command).is_none() {
            return Outcome::Code(UNSUPPORTED);
        }

        let call_id = cib.next_call();
        let (result, output) = self.carry_out(&command);

        if let Some(callback) = cib.op_callback() {
            let tree = output.as_ref().and_then(Tree::of);
            // SAFETY: crm/cib.h: the XML that a callback gets is freed when it returns, so it keeps no node
            let root = tree.as_ref().map(|tree| unsafe { tree.root() });
            call(|| callback(None, call_id.0, result, root));
        }
        Outcome::new(result, output)
    }

    fn client_ids(&self) -> ClientIds {
        ClientIds { for_async: self.id.as_ptr(), for_sync: self.id.as_ptr() }
    }
}

impl FileCib {
    /// Creates the variant, without reading the file yet.
    pub(crate) fn new(path: PathBuf) -> FileCib {
        FileCib { path, id: c_text(&sys_os::uuid().unwrap_or_default()), open: RefCell::default() }
    }

    /// Reads and validates the file, and adds a missing status section. Fails with `-ENXIO` if the file does not exist,
    /// and with the schema error for every other problem.
    fn read(&self) -> Result<CibFile, c_int> {
        let (mut document, original) = CibFile::read(&self.path).map_err(|error| match error {
            FileError::Io(_) if !schemas::is_standard_input(&self.path) && !self.path.exists() => ENXIO,
            error => {
                log!(Error, c"filename2xml", "Couldn't parse {}: {error}", self.path.display());
                CibError::Schema.rc()
            }
        })?;
        let root = document.root();
        if !schemas::is_valid(&mut document, &self.path) {
            let schema = document.attribute(root, "validate-with").unwrap_or("(null)");
            log!(Error, c"load_file_cib", "CIB does not validate against {schema}");
            return Err(CibError::Schema.rc());
        }
        Ok(CibFile::new(&self.path, document, original))
    }

    /// Carries out a query or a change on the CIB in memory. The result is `-ENOTCONN` before sign-on. If the new CIB is rejected,
    /// pacemaker 2.1 prints it with line numbers to standard error.
    fn carry_out(&self, request: &Command) -> (c_int, Option<Document>) {
        log!(
            Info,
            c"cib_file_perform_op_delegate",
            "Handling {} operation for {} as {}",
            request.operation,
            request.section.as_deref().unwrap_or("entire CIB"),
            request.user.as_deref().unwrap_or("default user")
        );
        let Some(mut open) = self.open.borrow().clone() else { return (ENOTCONN, None) };
        let done = if CibFile::operation_of(request) == Some(Operation::Query) {
            open.find(request, pacemaker_client::nearest_release()).map(Done::Found)
        } else {
            Rc::make_mut(&mut open).perform(request, &schemas::Installed::for_call(request.options), trace_decisions)
        };

        match done {
            Ok(Done::Found(found)) => (0, Some(found)),
            Ok(Done::Changed(patch)) => {
                self.open.replace(Some(Rc::clone(&open)));
                if let Some(mut patch) = patch {
                    finish_patchset(&mut patch, open.cib(), request.options);
                }
                (0, None)
            }
            Err(Failure { error, answer, rejected, .. }) => {
                if cfg!(not(pacemaker_3))
                    && let Some(rejected) = rejected
                {
                    // the log contains the validator's messages
                    sys_os::print_error(core_cib::schema::numbered(&rejected.text(rejected.root(), Form::Formatted)));
                }
                (error.rc(), answer.map(|answer| *answer))
            }
        }
    }
}

//! Reads and changes CIBs in files, without a CIB manager.
//!
//! Counterpart: the file variant in `lib/cib/cib_file.c` (2.1.5). The file is read at sign-on and written at sign-off. Each
//! `cib_t` has its own CIB; in the reference, all file variants of a process share one.

use crate::convert::{EINVAL, ENOTCONN, ENXIO, UNSUPPORTED, c_text, set, text, to_c_node};
use crate::object::{self, Variant};
use crate::perform::{finish_patchset, trace_decisions};
use crate::requests::read_command;
use crate::types::{Cib as CibHandle, Dnotify, connection, state, variant};
use crate::{disk, schemas};
use capi_ffi::pacemaker::{entry, log, results};
use core_cib::{CibError, Failure};
use core_messages::cib::{Command, Operation};
use core_xml::{Document, Form};
use std::cell::RefCell;
use std::ffi::{CStr, CString, c_char, c_int, c_uint};
use std::path::{Path, PathBuf};
use std::ptr::{null, null_mut};
use std::rc::Rc;
use sys_cib::{CibFile, FileError, Outcome as Done};
use sys_xml::node::XmlNode;

/// The private data of a file variant.
struct FileCib {
    path: PathBuf,
    /// A random id. Only callers use it.
    id: CString,
    /// The content between sign-on and sign-off. A change replaces it as a whole, so that a signal handler can still save it.
    open: RefCell<Option<Rc<CibFile>>>,
}

/// Creates a disconnected `cib_t` for a file, which is not read yet.
pub(crate) fn new_handle(path: &Path) -> *mut CibHandle {
    let id = c_text(&sys_os::uuid().unwrap_or_default());
    let own = Box::into_raw(Box::new(FileCib { path: path.to_owned(), id, open: RefCell::default() }));
    object::new_handle(FileCib::KIND, own.cast(), |cib, operations| {
        cib.delegate = Some(cib_file_perform_op_delegate);
        operations.signon = Some(cib_file_signon);
        operations.signoff = Some(cib_file_signoff);
        operations.free = Some(cib_file_free);
        #[cfg(not(pacemaker_3))]
        {
            operations.inputfd = Some(no_descriptor);
        }
        operations.client_id = Some(client_ids);
        operations.register_notification = Some(no_notification);
        operations.set_connection_dnotify = Some(no_dnotify);
    })
}

impl Variant for FileCib {
    const KIND: u32 = variant::FILE;
}

impl FileCib {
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
}

/// The outcome of a request.
struct Outcome {
    result: c_int,
    output: Option<Document>,
}

/// Carries out a query or a change on the CIB in memory. The result is `-ENOTCONN` before sign-on. If the new CIB is rejected,
/// pacemaker 2.1 prints it with line numbers to standard error.
fn perform(own: &FileCib, request: &Command) -> Outcome {
    log!(
        Info,
        c"cib_file_perform_op_delegate",
        "Handling {} operation for {} as {}",
        request.operation,
        request.section.as_deref().unwrap_or("entire CIB"),
        request.user.as_deref().unwrap_or("default user")
    );
    let Some(mut open) = own.open.borrow().clone() else { return Outcome { result: ENOTCONN, output: None } };
    let done = if CibFile::operation_of(request) == Some(Operation::Query) {
        open.find(request, pacemaker_client::nearest_release()).map(Done::Found)
    } else {
        Rc::make_mut(&mut open).perform(request, &schemas::Installed::for_call(request.options), trace_decisions)
    };

    match done {
        Ok(Done::Found(found)) => Outcome { result: 0, output: Some(found) },
        Ok(Done::Changed(patch)) => {
            own.open.replace(Some(Rc::clone(&open)));
            if let Some(mut patch) = patch {
                finish_patchset(&mut patch, open.cib(), request.options);
            }
            Outcome { result: 0, output: None }
        }
        Err(Failure { error, answer, rejected, .. }) => {
            if let Some(rejected) = rejected.filter(|_| cfg!(not(pacemaker_3))) {
                // the log contains the validator's messages
                sys_os::print_error(core_cib::schema::numbered(&rejected.text(rejected.root(), Form::Formatted)));
            }
            Outcome { result: error.rc(), output: answer.map(|answer| *answer) }
        }
    }
}

/// Gives the id of this `cib_t` for both kinds of requests (`client_id()`).
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn client_ids(
    cib: *const CibHandle,
    for_async: *mut *const c_char,
    for_sync: *mut *const c_char,
) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe {
        let Some(own) = FileCib::of(cib) else { return EINVAL };
        object::report_ids([for_async, for_sync], [own.id.as_ptr(); 2])
    }
}

/// Returns `-EPROTONOSUPPORT` for `inputfd()`: a file has no descriptor to poll.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = UNSUPPORTED)]
unsafe extern "C-unwind" fn no_descriptor(_cib: *mut CibHandle) -> c_int {
    UNSUPPORTED
}

/// Returns `-EPROTONOSUPPORT` for `register_notification()`: a file sends no events.
#[entry(on_panic = UNSUPPORTED)]
unsafe extern "C-unwind" fn no_notification(_cib: *mut CibHandle, _event: *const c_char, _enabled: c_int) -> c_int {
    UNSUPPORTED
}

/// Returns `-EPROTONOSUPPORT` for `set_connection_dnotify()`: a file has no connection to lose.
#[entry(on_panic = UNSUPPORTED)]
unsafe extern "C-unwind" fn no_dnotify(_cib: *mut CibHandle, _notify: Option<Dnotify>) -> c_int {
    UNSUPPORTED
}

/// Reads the file (`signon()` of file variants).
///
/// # Safety
/// `cib` is null or of this library; `name` is null or a string.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_file_signon(cib: *mut CibHandle, name: *const c_char, _kind: c_uint) -> c_int {
    const FUNCTION: &CStr = c"cib_file_signon";
    // SAFETY: the caller's contract, passed on
    let (Some(own), name) = (unsafe { (FileCib::of(cib), text(name)) }) else { return EINVAL };
    let (path, name) = (own.path.display(), name.as_deref().unwrap_or("(null)"));
    match own.read() {
        Ok(open) => {
            log!(Debug, FUNCTION, "Opened connection to local file '{path}' for {name}");
            *own.open.borrow_mut() = Some(Rc::new(open));
            // SAFETY: of this library
            unsafe {
                (*cib).state = state::CONNECTED_COMMAND;
                (*cib).kind = connection::COMMAND;
            }
            0
        }
        Err(code) => {
            let reason = results::describe(code);
            log!(Info, FUNCTION, "Connection to local file '{path}' for {name} failed: {reason}");
            code
        }
    }
}

/// Writes the file if the CIB changed (`signoff()` of file variants).
///
/// # Safety
/// `cib` is null or of this library.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_file_signoff(cib: *mut CibHandle) -> c_int {
    const FUNCTION: &CStr = c"cib_file_signoff";
    // SAFETY: the caller's contract, passed on
    let Some(own) = (unsafe { FileCib::of(cib) }) else { return EINVAL };
    log!(Debug, FUNCTION, "Disconnecting from the CIB manager");
    // SAFETY: of this library
    unsafe { object::set_signed_off(cib) };
    let Some(open) = own.open.take() else { return 0 };
    let path = own.path.display();
    let mut lines = Vec::new();
    let saved = open.save(pacemaker_client::nearest_release(), &mut lines);
    disk::log_lines(&lines, disk::SOURCE);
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

/// Signs off and frees the `cib_t` (`free()` of file variants).
///
/// # Safety
/// `cib` is null or of this library. It is not used any more.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_file_free(cib: *mut CibHandle) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        if FileCib::of(cib).is_none() {
            return EINVAL;
        }
        let result = if (*cib).state == state::DISCONNECTED { 0 } else { cib_file_signoff(cib) };
        if result != 0 {
            sys_os::print_error(format_args!("Couldn't sign off: {result}\n"));
        }
        drop(Box::from_raw((*cib).own.cast::<FileCib>()));
        object::free(cib);
        result
    }
}

/// Carries out a request of a file variant for the default user.
///
/// # Safety
/// As `cib_internal_op()`.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_file_perform_op(
    cib: *mut CibHandle,
    operation: *const c_char,
    host: *const c_char,
    section: *const c_char,
    data: *mut XmlNode,
    output: *mut *mut XmlNode,
    options: c_int,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { cib_file_perform_op_delegate(cib, operation, host, section, data, output, options, null()) }
}

/// Carries out a request of a file variant.
///
/// # Safety
/// As `cib_internal_op()`.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_file_perform_op_delegate(
    cib: *mut CibHandle,
    operation: *const c_char,
    host: *const c_char,
    section: *const c_char,
    data: *mut XmlNode,
    output: *mut *mut XmlNode,
    options: c_int,
    user: *const c_char,
) -> c_int {
    // SAFETY: the caller's contract, passed on
    let Some(own) = (unsafe { FileCib::of(cib) }) else { return EINVAL };
    // SAFETY: of this library
    if unsafe { (*cib).state } == state::DISCONNECTED {
        if cfg!(pacemaker_3) {
            // SAFETY: null or valid for a write, by the caller's contract
            unsafe { set(output, null_mut()) };
        }
        return ENOTCONN;
    }
    // SAFETY: null or valid for a write, by the caller's contract
    unsafe { set(output, null_mut()) };
    // SAFETY: the caller's contract, passed on
    let Some(request) = (unsafe { read_command(operation, host, section, data, options, user) }) else { return EINVAL };
    if CibFile::operation_of(&request).is_none() {
        return UNSUPPORTED;
    }
    // SAFETY: of this library
    let (call, callback) = unsafe { ((*cib).next_call(), (*cib).op_callback()) };
    let done = perform(own, &request);
    let answer = done.output.as_ref().map_or(null_mut(), to_c_node);
    if let Some(callback) = callback {
        // SAFETY: the caller's function
        capi_ffi::pacemaker::call(|| unsafe { callback(null(), call, done.result, answer) });
    }
    if output.is_null() {
        // SAFETY: null or created above, and not used any more
        unsafe { sys_xml::node::free(answer) };
    } else {
        // SAFETY: valid for a write, by the caller's contract
        unsafe { set(output, answer) };
    }
    done.result
}

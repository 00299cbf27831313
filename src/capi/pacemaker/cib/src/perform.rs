//! `cib_perform_op()`: runs a caller's operation on a CIB and adds what all changes have in common, such as the version, the
//! patchset and access control.
//!
//! Counterpart: `lib/cib/cib_utils.c` (2.1.5). The operation changes nodes and may be any function. Its changes are found by
//! comparing the CIB before and after.

use crate::convert::{EINVAL, ENOMSG, set, text, to_c_node};
use crate::schemas::Installed;
use crate::types::Process;
use capi_ffi::Lock;
use capi_ffi::pacemaker::{entry, log};
use core_cib::{Access, CallOptions, Change, Cib, Failure, Operation, Options, Origin, Request, Versioning};
use core_messages::cib::{CLIENT_NAME, ORIGIN, USER};
use core_types::Level;
use core_xml::{Document, patched_digest};
use glib_sys::{GFALSE, GTRUE, gboolean};
use std::ffi::{c_char, c_int};
use std::ptr::null_mut;
use std::time::{Duration, Instant};
use sys_xml::node::{self, XmlNode};

/// Interval between patchsets with a digest, which receivers check after they have applied the patchset.
const DIGEST_INTERVAL: Duration = Duration::from_secs(60);

/// The arguments of an operation.
#[derive(Clone, Copy)]
struct Call {
    operation: *const c_char,
    options: c_int,
    section: *const c_char,
    request: *mut XmlNode,
    input: *mut XmlNode,
}

/// Calls a `cib_op_t` function with the arguments in `call`, and returns its result code.
///
/// # Safety
/// `process` is an operation that accepts these arguments.
unsafe fn call_operation(
    process: Process,
    call: Call,
    existing: *mut XmlNode,
    result: *mut *mut XmlNode,
    output: *mut *mut XmlNode,
) -> c_int {
    let Call { operation, options, section, request, input } = call;
    // SAFETY: the caller's contract
    unsafe { process(operation, options, section, request, input, existing, result, output) }
}

/// Returns the user's access rules, or `None` if none apply.
fn access(cib: &Document, user: Option<&str>) -> Option<Access> {
    let user = user.filter(|user| Access::is_needed_by(user))?;
    Options::of(cib, &sys_cib::now())
        .access_rules
        .then(|| Access::of(cib, user, &|group| sys_os::is_listed_in_group(user, group)))
}

/// Logs the recorded ACL decisions at trace level and clears them.
pub(crate) fn trace_decisions(access: Option<&Access>) {
    for (function, text) in access.map_or_default(Access::take_decisions) {
        capi_ffi::pacemaker::log_line_of(Level::Trace, function, c"acl.c", &text);
    }
}

/// Runs a read-only operation on the part of the CIB that the user's ACLs allow, or returns `-EACCES`. The caller owns
/// the output, unless it is `current` itself.
///
/// # Safety
/// As `cib_perform_op()`.
unsafe fn run_query(
    process: Process,
    call: Call,
    current: *mut XmlNode,
    user: Option<&str>,
    result: *mut *mut XmlNode,
    output: *mut *mut XmlNode,
) -> c_int {
    let mut filtered = null_mut();
    if user.is_some_and(Access::is_needed_by) {
        // SAFETY: null or a node, by the caller's contract
        let Some(cib) = unsafe { node::read(current) }.map(Cib::with_any_root) else {
            return EINVAL;
        };
        if let Some(access) = access(cib.document(), user) {
            match cib.readable_by(&access) {
                Ok(Some(readable)) => filtered = to_c_node(readable.document()),
                _ => return -libc::EACCES,
            }
        }
    }
    let visible = if filtered.is_null() { current } else { filtered };
    // SAFETY: the caller's contract
    let code = unsafe { call_operation(process, call, visible, result, output) };
    // SAFETY: a pointer that the operation may have written a node to
    let found = unsafe { *output };
    if found == filtered && !found.is_null() {
        return code;
    }
    // SAFETY: null or live nodes
    let is_part = |whole: *mut XmlNode| unsafe {
        !whole.is_null() && found != whole && found.as_ref().is_some_and(|found| found.doc == (*whole).doc)
    };
    if is_part(filtered) || is_part(current) {
        // SAFETY: a node, as it is a part of one of them
        let copy = unsafe { node::read(found) }.map_or(null_mut(), |found| to_c_node(&found));
        // SAFETY: valid for a write, by the caller's contract
        unsafe { set(output, copy) };
    }
    // SAFETY: null or created above, and not used any more
    unsafe { node::free(filtered) };
    code
}

/// Returns whether the next patchset gets a digest. If so, restarts `DIGEST_INTERVAL` for the whole process.
fn claim_digest() -> bool {
    static LAST: Lock<Option<Instant>> = Lock::new(None);
    let mut last = LAST.lock();
    let due = last.is_none_or(|last| last.elapsed() > DIGEST_INTERVAL);
    if due {
        *last = Some(Instant::now());
    }
    due
}

/// Adds the CIB's digest to a patchset if one is due, and logs the patchset.
pub(crate) fn finish_patchset(patch: &mut Document, cib: &Cib, options: CallOptions) {
    if !options.contains(CallOptions::ZERO_COPY) && claim_digest() {
        patch.set_attribute(
            patch.root(),
            "digest",
            &patched_digest(cib.document(), core_xml::Escapes::of_release(pacemaker_client::nearest_release())),
        );
    }
    for line in core_cib::patch_lines(patch) {
        log!(Info, c"cib_perform_op", "{line}");
    }
}

/// Replaces `cib` with `after`, the result of an operation: checks ACLs and schema, updates the version and creates the
/// patchset.
fn commit_change(
    cib: &mut Cib,
    after: &Document,
    (request_fields, section, options): (&Document, Option<&str>, CallOptions),
    versioning: Versioning,
) -> Result<Change, Failure> {
    let attribute = |name| request_fields.attribute(request_fields.root(), name);
    let user = attribute(USER);
    let access = access(cib.document(), user);
    let now = sys_os::local_time().text();
    let origin =
        Origin { host: attribute(ORIGIN).unwrap_or_default(), client: attribute(CLIENT_NAME), user, time: &now };
    // the operation's result replaces the CIB, whatever the operation was
    let request = Request {
        operation: Operation::Replace,
        section,
        options,
        data: None,
        digest: None,
        origin,
        access: access.as_ref(),
        newest_schema: None,
    };
    let applied = cib.apply_result(after, &request, versioning, &Installed::for_call(options));
    trace_decisions(access.as_ref());
    let mut change = applied?;
    if let Some(patch) = &mut change.patch {
        finish_patchset(patch, cib, options);
    }
    Ok(change)
}

/// Runs an operation on a CIB. With `cib_zero_copy`, changes the CIB in place, and restores it after an error. Otherwise,
/// `result` is a new CIB that the caller frees.
///
/// # Safety
/// Texts are null or strings. Nodes are null or live, and nothing else uses them. `function` is null or points to an
/// operation that accepts the other arguments. `current` is a CIB's root. `changed`, `result`, `output` and `diff` are null
/// or valid for writes.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_perform_op(
    operation: *const c_char,
    options: c_int,
    function: *mut Option<Process>,
    is_query: gboolean,
    section: *const c_char,
    request: *mut XmlNode,
    input: *mut XmlNode,
    manage_counters: gboolean,
    changed: *mut gboolean,
    current: *mut XmlNode,
    result: *mut *mut XmlNode,
    diff: *mut *mut XmlNode,
    output: *mut *mut XmlNode,
) -> c_int {
    if output.is_null() || result.is_null() || changed.is_null() {
        return ENOMSG;
    }
    // SAFETY: valid for writes, by the caller's contract
    unsafe {
        set(output, null_mut());
        set(result, null_mut());
        set(changed, GFALSE);
    }
    // SAFETY: null or valid for a read, by the caller's contract
    let Some(process) = (unsafe { function.as_ref() }).copied().flatten() else { return EINVAL };
    // SAFETY: null or a node, by the caller's contract
    let request_fields = unsafe { node::attributes_of(request) }.unwrap_or_else(|| Document::new("none"));
    let user = request_fields.attribute(request_fields.root(), USER);
    let call = Call { operation, options, section, request, input };
    if is_query != GFALSE {
        // SAFETY: the caller's contract, passed on
        return unsafe { run_query(process, call, current, user, result, output) };
    }
    // SAFETY: null or a node, by the caller's contract
    let Some(before) = (unsafe { node::read(current) }) else { return EINVAL };
    let flags = CallOptions::from_bits_retain(options.cast_unsigned());
    let in_place = flags.contains(CallOptions::ZERO_COPY);
    let mut scratch = if in_place { current } else { to_c_node(&before) };
    // SAFETY: the caller's contract, and either a copy or the caller's CIB
    let mut code = unsafe { call_operation(process, call, current, &mut scratch, output) };
    // SAFETY: null or the operation's result, which this function owns
    let mut after = unsafe { node::read(scratch) };
    let mut cib = Cib::with_any_root(before);
    if code == 0 {
        // SAFETY: null or a string, by the caller's contract
        let section = unsafe { text(section) };
        let versioning = if manage_counters == GFALSE { Versioning::Given } else { Versioning::Managed };
        let outcome = match &after {
            Some(after) => commit_change(&mut cib, after, (&request_fields, section.as_deref(), flags), versioning),
            None => Err(core_cib::CibError::Invalid.into()),
        };
        match outcome {
            Ok(change) => {
                // SAFETY: the root of a copy, or of the caller's CIB, which is to be changed in place
                if !unsafe { node::overwrite(scratch, cib.document()) } {
                    code = EINVAL;
                }
                // SAFETY: valid for writes, by the caller's contract
                unsafe {
                    set(changed, if change.configuration { GTRUE } else { GFALSE });
                    if !diff.is_null() {
                        set(diff, change.patch.as_ref().map_or(null_mut(), to_c_node));
                    }
                    set(result, scratch);
                }
                return code;
            }
            Err(failure) => {
                code = failure.error.rc();
                if let Some(rejected) = failure.rejected {
                    // SAFETY: the root of a copy, or of the caller's CIB, which is restored below
                    let _ignored = unsafe { node::overwrite(scratch, &rejected) }; // `code` already reports a failure
                    after = Some(*rejected);
                }
            }
        }
    }
    if in_place {
        // SAFETY: the caller's CIB, which is restored; `code` already reports a failure
        let _ignored = unsafe { node::overwrite(scratch, cib.document()) };
    } else if let Some(access) = access(cib.document(), user) {
        let readable = after.map(Cib::with_any_root).and_then(|after| after.readable_by(&access).ok().flatten());
        // SAFETY: null or a CIB that this function owns
        unsafe { node::free(scratch) };
        scratch = readable.map_or(null_mut(), |readable| to_c_node(readable.document()));
    }
    // SAFETY: valid for writes, by the caller's contract
    unsafe {
        set(result, scratch);
        set(diff, null_mut());
    }
    code
}

//! `cib_perform_op()`: runs a caller's operation on a CIB and adds what all changes have in common, such as the version, the
//! patchset and access control.
//!
//! Counterpart: `lib/cib/cib_utils.c` (2.1.5). The operation changes nodes and may be any function. Its changes are found by
//! comparing the CIB before and after.

use crate::codes::{EINVAL, ENOMSG};
use crate::requests::call_options;
use crate::schemas::Installed;
use crate::xml::{Tree, XmlOut, overwrite, read, to_node};
use capi_ffi::pacemaker::{entry, log};
use capi_ffi::{In, Lock, Out, Text, write_optional};
use core_cib::{Access, CallOptions, Change, Cib, Failure, Operation, Options, Origin, Request, Versioning};
use core_messages::cib::{CLIENT_NAME, ORIGIN, USER};
use core_types::Level;
use core_xml::{Document, patched_digest};
use glib_sys::{GFALSE, gboolean};
use std::ffi::c_int;
use std::time::{Duration, Instant};
use sys_xml::live::Node;

/// Interval between patchsets with a digest, which receivers check after they have applied the patchset.
const DIGEST_INTERVAL: Duration = Duration::from_secs(60);

/// A `cib_op_t`: operation, options, section, request, input, CIB, result, answer. Only C callers create one.
///
/// It may free the nodes of its result, also if that is the CIB itself. It keeps no node of its other arguments.
#[repr(transparent)]
#[derive(Clone, Copy)]
struct Process(
    unsafe extern "C-unwind" fn(
        Text,
        c_int,
        Text,
        Option<Node>,
        Option<Node>,
        Option<Node>,
        &mut Option<Node>,
        &mut Option<Node>,
    ) -> c_int,
);

/// An operation with its arguments.
#[derive(Clone, Copy)]
struct Call<'a> {
    process: Process,
    operation: Text<'a>,
    options: c_int,
    section: Text<'a>,
    request: Option<Node>,
    input: Option<Node>,
}

impl Call<'_> {
    /// Runs the operation, and returns its result code.
    ///
    /// # Safety
    /// No node that `result` has before the call is used afterwards.
    unsafe fn run(self, existing: Option<Node>, result: &mut Option<Node>, output: &mut Option<Node>) -> c_int {
        let Call { process, operation, options, section, request, input } = self;
        // SAFETY: a `Process` frees only the nodes of its result, which the caller has given up
        unsafe { process.0(operation, options, section, request, input, existing, result, output) }
    }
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
fn run_query(
    call: Call,
    current: Option<Node>,
    user: Option<&str>,
    result: XmlOut,
    output: &mut Option<Node>,
) -> c_int {
    let mut filtered = None;
    if user.is_some_and(Access::is_needed_by) {
        let Some(cib) = read(current).map(Cib::with_any_root) else { return EINVAL };
        if let Some(access) = access(cib.document(), user) {
            let Ok(Some(readable)) = cib.readable_by(&access) else { return -libc::EACCES };
            filtered = Tree::of(readable.document());
        }
    }

    // SAFETY: only `output` can keep a node of the tree, and then it gets a copy or the whole tree below
    let readable = filtered.as_ref().map(|tree| unsafe { tree.root() });
    let mut created = None;
    // SAFETY: the result has no nodes yet
    let code = unsafe { call.run(readable.or(current), &mut created, output) };
    write_optional(result, created);

    let Some(found) = *output else { return code };
    let is_part_of = |whole: Node| found != whole && found.document() == whole.document();
    if *output == readable {
        *output = filtered.map(Tree::into_node);
    } else if readable.is_some_and(is_part_of) || current.is_some_and(is_part_of) {
        *output = found.read().as_ref().and_then(to_node);
    }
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
/// `current` is a CIB's root. With `cib_zero_copy`, the caller uses none of the nodes below it again.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_perform_op(
    operation: Text,
    options: c_int,
    function: In<Option<Process>>,
    is_query: gboolean,
    section: Text,
    request: Option<Node>,
    input: Option<Node>,
    manage_counters: gboolean,
    changed: Out<gboolean>,
    current: Option<Node>,
    result: XmlOut,
    diff: XmlOut,
    output: XmlOut,
) -> c_int {
    let (Some(output), Some(result), Some(changed)) = (output, result, changed) else { return ENOMSG };
    let output = output.write(None);
    let changed = changed.write(GFALSE);
    result.write(None);
    let Some(&Some(process)) = function else { return EINVAL };

    let fields = request.and_then(Node::read_attributes).unwrap_or_else(|| Document::new("none"));
    let user = fields.attribute(fields.root(), USER);
    let call = Call { process, operation, options, section, request, input };
    if is_query != GFALSE {
        return run_query(call, current, user, Some(result), output);
    }

    let Some(before) = read(current) else { return EINVAL };
    let options = call_options(options);
    let is_in_place = options.contains(CallOptions::ZERO_COPY);
    let result = result.write(if is_in_place { current } else { to_node(&before) });
    // SAFETY: the result is a new copy, or the CIB that the caller has given up; `current` is not used again
    let mut code = unsafe { call.run(current, result, output) };

    // SAFETY: as for the operation itself, nobody uses the nodes below the result's root again
    let store = |root: Option<Node>, cib: &Document| root.is_some_and(|root| unsafe { overwrite(root, cib) });
    let mut after = read(*result);
    let mut cib = Cib::with_any_root(before);

    if code == 0 {
        let versioning = if manage_counters == GFALSE { Versioning::Given } else { Versioning::Managed };
        let outcome = match &after {
            Some(after) => commit_change(&mut cib, after, (&fields, section.owned().as_deref(), options), versioning),
            None => Err(core_cib::CibError::Invalid.into()),
        };

        match outcome {
            Ok(change) => {
                *changed = change.configuration.into();
                if let Some(diff) = diff {
                    diff.write(change.patch.as_ref().and_then(to_node));
                }
                return if store(*result, cib.document()) { 0 } else { EINVAL };
            }
            Err(failure) => {
                code = failure.error.rc();
                if let Some(rejected) = failure.rejected {
                    store(*result, &rejected);
                    after = Some(*rejected);
                }
            }
        }
    }

    // The change has failed. A copy shows it, as far as the user may read it.
    if is_in_place {
        store(*result, cib.document());
    } else if let Some(access) = access(cib.document(), user) {
        let readable = after.map(Cib::with_any_root).and_then(|after| after.readable_by(&access).ok().flatten());
        if let Some(whole) = std::mem::replace(result, readable.and_then(|readable| to_node(readable.document()))) {
            // SAFETY: the copy from above, or what the operation has put in its place; the caller never sees it
            unsafe { whole.free() };
        }
    }
    write_optional(diff, None);
    code
}

//! The history of fencing: gets it from the fencer, sorts it and searches it.
//!
//! Counterpart: parts of `lib/fencing/st_client.c` (2.1.5).

use crate::client::{Answer, Client, EINVAL};
use crate::types::{History, Stonith};
use capi_ffi::pacemaker::{Builder, allocate, entry, free, malloc_text, text};
use core_agents::{ExecStatus, Outcome};
use core_cib_model::values::NodeName;
use core_messages::fencer::{HistoryEntry, Options, Request, State, sort_history};
use std::ffi::{c_char, c_int, c_void};
use std::ptr::{null, null_mut};

/// A caller's function that selects operations. The second parameter is the caller's data.
type Matches = unsafe extern "C-unwind" fn(*mut History, *mut c_void) -> bool;

/// Returns the elements of a list.
///
/// # Safety
/// `list` is null or a list, which does not change as long as the iterator is used.
pub(crate) unsafe fn elements(list: *mut History) -> impl Iterator<Item = *mut History> {
    let each = |element: &*mut History| {
        // SAFETY: an element of the list, by the caller's contract
        let next = unsafe { (**element).next };
        (!next.is_null()).then_some(next)
    };
    std::iter::successors((!list.is_null()).then_some(list), each)
}

/// Returns whether an operation has ended.
fn has_ended(operation: &History) -> bool {
    State::of(operation.state).has_ended()
}

/// Copies an entry to a new `stonith_history_t`, which the caller frees. Returns null if there is no memory.
fn to_c_history(entry: &HistoryEntry) -> *mut History {
    let place = allocate::<History>();
    // SAFETY: null, or cleared and not shared yet
    if let Some(element) = unsafe { place.as_mut() } {
        let given = |text: Option<&str>| text.map_or(null_mut(), malloc_text);
        *element = History {
            target: malloc_text(&entry.target),
            action: malloc_text(&entry.action),
            origin: given(entry.origin.as_deref()),
            delegate: given(entry.delegate.as_deref()),
            client: given(entry.client_name.as_deref()),
            state: entry.state as c_int,
            completed: entry.ended.0,
            next: null_mut(),
            nanoseconds: entry.ended.1,
            exit_reason: given(entry.result.outcome.reason.as_deref()),
        };
    }
    place
}

/// Copies a `stonith_history_t`, which has only the reason of a result.
///
/// # Safety
/// Its strings are null or live.
pub(crate) unsafe fn to_entry(history: &History) -> HistoryEntry {
    // SAFETY: null or strings, by the caller's contract
    let read = |field: *mut c_char| unsafe { text(field) };
    HistoryEntry {
        id: None,
        target: read(history.target).unwrap_or_default().into(),
        action: read(history.action).unwrap_or_default(),
        origin: read(history.origin).map(NodeName::from),
        delegate: read(history.delegate),
        client_name: read(history.client),
        ended: (history.completed, history.nanoseconds),
        state: State::of(history.state),
        result: Outcome { code: 0, status: ExecStatus::Unknown, reason: read(history.exit_reason) }.into(),
    }
}

/// Returns the delegate that later succeeded with the same action on the target of `failed`, or null. Prefers the
/// delegate that failed. Searches only the elements before `failed`, so the list must be sorted.
///
/// # Safety
/// `failed` is an element of `list`.
pub(crate) unsafe fn later_success(failed: *const History, list: *mut History) -> *const c_char {
    // SAFETY: the caller's contract, passed on; elements and their strings are live
    let ((delegates, before), failed): ((Vec<_>, Vec<_>), _) = unsafe {
        let before = elements(list).take_while(|each| each.cast_const() != failed);
        (before.map(|each| ((*each).delegate, to_entry(&*each))).unzip(), to_entry(&*failed))
    };
    match failed.later_success(&before).map(|place| delegates[place]) {
        Some(delegate) if delegate.is_null() && failed.delegate.is_some() => c"some node".as_ptr(),
        Some(delegate) => delegate,
        None => null(),
    }
}

/// Queries the fencing operations on `target`, or on all nodes for null, always synchronously. The caller frees the
/// list. Returns 0 or a negative errno.
///
/// # Safety
/// `st` is null or of this library; `target` is null or a string; `history` is null or valid for a write.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn history(
    st: *mut Stonith,
    options: c_int,
    target: *const c_char,
    history: *mut *mut History,
    timeout: c_int,
) -> c_int {
    // SAFETY: null or valid for a write, by the caller's contract
    unsafe { capi_ffi::set(history, null_mut()) };
    // SAFETY: the caller's contract, passed on
    let (Some(client), target) = (unsafe { (Client::of(st), text(target)) }) else { return EINVAL };
    let options = options | Options::SYNCHRONOUS.bits();
    let answer = match client.request(Request::History { target: target.map(NodeName::from) }, options, timeout) {
        Ok(answer) => answer,
        Err(code) => return code,
    };
    if let (Answer::Done(reply), false) = (&answer, history.is_null())
        && reply.result.is_success()
    {
        // SAFETY: points to the empty list above; elements are of this library
        let mut list = unsafe { Builder::new(history, |element| &raw mut (*element).next) };
        reply.history().iter().for_each(|entry| list.push(to_c_history(entry)));
    }
    answer.code()
}

/// Frees a list of operations.
///
/// # Safety
/// `history` is null or a list of this library. It is not used any more.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_history_free(history: *mut History) {
    let mut list = history;
    // SAFETY: null or an element, by the caller's contract
    while let Some(element) = unsafe { list.as_ref() } {
        let History { target, action, origin, delegate, client, exit_reason, next, .. } = *element;
        // SAFETY: null or allocated with malloc(3), and not used any more
        unsafe {
            [target, action, origin, delegate, client, exit_reason].into_iter().for_each(|text| free(text));
            libc::free(list.cast());
        }
        list = next;
    }
}

/// Sorts a list: pending operations first, then the others, from the last one that ended to the first. Returns its first
/// element.
///
/// # Safety
/// `history` is null or a list.
#[entry(on_panic = history, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__sort_history(history: *mut History) -> *mut History {
    // SAFETY: the caller's contract, passed on; elements are live
    let mut sorted: Vec<_> = unsafe { elements(history) }.collect();
    // SAFETY: elements are live
    sort_history(&mut sorted, |each| unsafe { has_ended(&**each).then(|| ((**each).completed, (**each).nanoseconds)) });
    let mut next = null_mut();
    for element in sorted.into_iter().rev() {
        // SAFETY: elements are live, and nothing else uses them
        unsafe { (*element).next = next };
        next = element;
    }
    next
}

/// Returns the name of the node that later succeeded with an operation that failed, or null. The list is sorted.
///
/// # Safety
/// `event` is an element of the list `history`.
#[entry(on_panic = null(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__later_succeeded(event: *mut History, history: *mut History) -> *const c_char {
    // SAFETY: the caller's contract, passed on
    if event.is_null() { null() } else { unsafe { later_success(event, history) } }
}

/// Returns the first operation for which a function returns true, or null.
///
/// # Safety
/// `history` is null or a list. The function accepts the data.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__first_matching_event(
    history: *mut History,
    matches: Option<Matches>,
    data: *mut c_void,
) -> *mut History {
    let Some(matches) = matches else { return null_mut() };
    // SAFETY: the caller's function
    let is_match = |event: &*mut History| capi_ffi::pacemaker::call(|| unsafe { matches(*event, data) }) == Some(true);
    // SAFETY: the caller's contract, passed on
    unsafe { elements(history) }.find(is_match).unwrap_or(null_mut())
}

/// Returns whether an operation has not ended.
///
/// # Safety
/// `event` is live.
#[entry(on_panic = false, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__event_state_pending(event: *mut History, _data: *mut c_void) -> bool {
    // SAFETY: null or live, by the caller's contract
    unsafe { event.as_ref() }.is_some_and(|event| !has_ended(event))
}

/// Returns whether an operation has the state that is given in place of the data.
///
/// # Safety
/// `event` is live.
#[entry(on_panic = false, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__event_state_eq(event: *mut History, data: *mut c_void) -> bool {
    // SAFETY: null or live, by the caller's contract
    unsafe { event.as_ref() }.is_some_and(|event| event.state == data.addr() as c_int)
}

/// Returns whether an operation has another state than the one that is given in place of the data.
///
/// # Safety
/// `event` is live.
#[entry(on_panic = false, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__event_state_neq(event: *mut History, data: *mut c_void) -> bool {
    // SAFETY: null or live, by the caller's contract
    unsafe { event.as_ref() }.is_some_and(|event| event.state != data.addr() as c_int)
}

//! The history of fencing: gets it from the fencer, sorts it and searches it.
//!
//! Counterpart: parts of `lib/fencing/st_client.c` (2.1.5).

use crate::client::{Answer, EINVAL};
use crate::types::{History, Stonith};
use capi_ffi::pacemaker::{Chain, OwnedText, call, elements, entry};
use capi_ffi::{Handle, In, Out, Text};
use core_agents::{ExecStatus, Outcome};
use core_cib_model::values::NodeName;
use core_messages::fencer::{HistoryEntry, Options, Request, State, sort_history};
use std::ffi::{c_char, c_int, c_void};
use std::ptr::{self, null, null_mut};

/// A caller's function that selects operations without changing them. The second parameter is the caller's data.
type Matches = unsafe extern "C-unwind" fn(&History, *mut c_void) -> bool;

/// Returns whether an operation has ended.
fn has_ended(operation: &History) -> bool {
    State::of(operation.state).has_ended()
}

/// Copies an entry to a `stonith_history_t`.
fn to_c_history(entry: &HistoryEntry) -> History {
    History {
        target: OwnedText::from(&*entry.target),
        action: OwnedText::from(&*entry.action),
        origin: entry.origin.as_deref().into(),
        delegate: entry.delegate.as_deref().into(),
        client: entry.client_name.as_deref().into(),
        state: entry.state as c_int,
        completed: entry.ended.0,
        next: Chain::default(),
        nanoseconds: entry.ended.1,
        exit_reason: entry.result.outcome.reason.as_deref().into(),
    }
}

/// Copies a `stonith_history_t`, which has only the reason of a result.
pub(crate) fn to_entry(history: &History) -> HistoryEntry {
    HistoryEntry {
        id: None,
        target: history.target.owned().unwrap_or_default().into(),
        action: history.action.owned().unwrap_or_default(),
        origin: history.origin.owned().map(NodeName::from),
        delegate: history.delegate.owned(),
        client_name: history.client.owned(),
        ended: (history.completed, history.nanoseconds),
        state: State::of(history.state),
        result: Outcome { code: 0, status: ExecStatus::Unknown, reason: history.exit_reason.owned() }.into(),
    }
}

/// Returns the delegate that later succeeded with the same action on the target of `failed`, or null. Prefers the
/// delegate that failed. Searches only the elements before `failed`, so the list must be sorted.
pub(crate) fn later_success<'a>(failed: &History, list: In<'a, History>) -> Text<'a> {
    let before: Vec<_> = elements(list).take_while(|each| !ptr::eq(*each, failed)).collect();
    let entries: Vec<_> = before.iter().copied().map(to_entry).collect();
    let Some(place) = to_entry(failed).later_success(&entries) else { return Text::NULL };

    match before[place].delegate.get() {
        None if failed.delegate.get().is_some() => c"some node".into(),
        delegate => delegate.into(),
    }
}

/// Queries the fencing operations on `target`, or on all nodes for null, always synchronously. The caller frees the
/// list. Returns 0 or a negative errno.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn history(
    st: Handle<Stonith>,
    options: c_int,
    target: Text,
    history: Out<Chain<History>>,
    timeout: c_int,
) -> c_int {
    let history = history.map(|history| history.write(Chain::default()));
    let Some(client) = st.state() else { return EINVAL };

    let request = Request::History { target: target.owned().map(NodeName::from) };
    let answer = match client.request(request, options | Options::SYNCHRONOUS.bits(), timeout) {
        Ok(answer) => answer,
        Err(code) => return code,
    };

    if let (Answer::Done(reply), Some(history)) = (&answer, history)
        && reply.result.is_success()
    {
        history.extend(reply.history().iter().map(to_c_history));
    }
    answer.code()
}

/// Frees a list of operations.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_history_free(history: Chain<History>) {
    drop(history);
}

/// Sorts a list: pending operations first, then the others, from the last one that ended to the first. Returns its first
/// element.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__sort_history(mut history: Chain<History>) -> *mut History {
    let mut sorted: Vec<_> = history.drain().collect();
    sort_history(&mut sorted, |each| has_ended(each).then_some((each.completed, each.nanoseconds)));
    history.append(sorted);
    history.into_raw()
}

/// Returns the name of the node that later succeeded with an operation that failed, or null. The list is sorted.
#[entry(on_panic = null(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__later_succeeded(event: In<History>, history: In<History>) -> *const c_char {
    event.map_or(null(), |event| later_success(event, history).as_ptr())
}

/// Returns the first operation for which a function returns true, or null.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__first_matching_event(
    history: In<History>,
    matches: Option<Matches>,
    data: *mut c_void,
) -> *mut History {
    let Some(matches) = matches else { return null_mut() };
    // SAFETY: the caller passes `data` for this function
    let is_match = |event: &&History| call(|| unsafe { matches(event, data) }) == Some(true);
    elements(history).find(is_match).map_or(null_mut(), |event| ptr::from_ref(event).cast_mut())
}

/// Returns whether an operation has not ended.
#[entry(on_panic = false, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__event_state_pending(event: In<History>, _data: *mut c_void) -> bool {
    event.is_some_and(|event| !has_ended(event))
}

/// Returns whether an operation has the state that is given in place of the data.
#[entry(on_panic = false, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__event_state_eq(event: In<History>, data: *mut c_void) -> bool {
    event.is_some_and(|event| event.state == data.addr() as c_int)
}

/// Returns whether an operation has another state than the one that is given in place of the data.
#[entry(on_panic = false, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__event_state_neq(event: In<History>, data: *mut c_void) -> bool {
    event.is_some_and(|event| event.state != data.addr() as c_int)
}

//! Fencing, its devices, levels and history. Callers give timeouts in milliseconds.
//!
//! # Safety
//! Each pointer is null or as `pacemaker.h` describes it.

use crate::report::{Failure, INVALID, Outcome, Place, Report, client_name, texts_in};
use capi_ffi::{
    entry,
    pacemaker::{malloc_text, text},
    set,
};
use capi_scheduling::strings_in;
use core_messages::{
    fencer::{Options, Request, errno},
    results::{Code, RC_ERROR, RC_NO_OUTPUT},
};
use glib_sys::{GHashTable, GList};
use pacemaker_admin::{
    agents::fence_metadata,
    fencing::{self, CONNECT_TIMEOUT, Names, Validation},
};
use pacemaker_client::fencer::{Client, Order};
use std::{
    ffi::{c_char, c_int, c_uint},
    ptr::null_mut,
};
use sys_xml::node::XmlNode;

/// Rounds milliseconds to seconds. Only 0 becomes 0, because that selects a default.
fn seconds(millis: c_uint) -> i32 {
    let rounded = (millis.saturating_add(500) / 1000).max(millis.min(1));
    rounded.cast_signed()
}

/// Runs a command as the client `name`. Without a fencer there is no report, even if the command would not need it.
fn with_fencer_as(name: &str, place: Place<'_>, command: impl FnOnce(&mut Report, Client) -> Outcome) -> c_int {
    match fencing::connect(name, CONNECT_TIMEOUT) {
        Ok(fencer) => place.fill(|report| command(report, fencer)),
        Err(error) => Failure::from(error).0,
    }
}

fn with_fencer(place: Place<'_>, command: impl FnOnce(&mut Report, Client) -> Outcome) -> c_int {
    with_fencer_as(&client_name(), place, command)
}

fn list(place: Place<'_>, find: impl FnOnce(&mut Client) -> Outcome<Names>) -> c_int {
    with_fencer(place, |report, mut fencer| find(&mut fencer).map(|names| names.write(&mut report.markup)))
}

fn change_level(place: Place<'_>, request: Option<Request>) -> c_int {
    with_fencer(place, |_, mut fencer| {
        fencing::call(&mut fencer, request.ok_or(INVALID)?, Options::empty(), 0)?;
        Ok(())
    })
}

/// Fences a node, and waits for the result. `delay` is in seconds.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_request_fencing(
    xml: *mut *mut XmlNode,
    target: *const c_char,
    action: *const c_char,
    client: *const c_char,
    timeout: c_uint,
    tolerance: c_uint,
    delay: c_int,
    reason: *mut *mut c_char,
) -> c_int {
    // SAFETY: the module's contract
    let (target, action, client, place) = unsafe { (text(target), text(action), text(client), Place::clear(xml)) };

    let mut explanation = None;
    let code = with_fencer_as(&client.unwrap_or_else(client_name), place, |_, fencer| {
        let (target, action) = target.zip(action).ok_or(INVALID)?;
        let order = Order {
            timeout_seconds: seconds(timeout),
            tolerance_seconds: seconds(tolerance),
            delay_seconds: delay,
            ..Order::new(&target, &action)
        };
        let outcome = fencing::fence(fencer, &order)?;

        explanation.clone_from(&outcome.reason);
        if outcome.is_success() { Ok(()) } else { Err(Code::new(errno::of(&outcome)).into()) }
    });

    if !reason.is_null() {
        // SAFETY: a place for a string that the caller frees
        unsafe { set(reason, explanation.as_deref().map_or(null_mut(), malloc_text)) };
    }
    code
}

/// Reports or erases the history of a node, or of all. The fencer answers at once, so the timeout has no use.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_fence_history(
    xml: *mut *mut XmlNode,
    target: *const c_char,
    _timeout: c_uint,
    _is_quiet: bool,
    verbosity: c_int,
    is_broadcast: bool,
    is_cleanup: bool,
) -> c_int {
    // SAFETY: the module's contract
    let (target, place) = unsafe { (text(target), Place::clear(xml)) };

    with_fencer(place, |report, mut fencer| {
        let mut options = Options::empty();
        options.set(Options::BROADCAST, is_broadcast);
        options.set(Options::CLEANUP, is_cleanup);

        let target = target.as_deref().filter(|node| *node != "*");
        let history = fencing::history(&mut fencer, target, options, report.release)?;
        if !is_cleanup {
            fencing::write_entries(&history, &fencing::select_entries(&history, verbosity != 0), &mut report.markup);
        }
        Ok(())
    })
}

/// Reports when a node was last fenced.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_fence_last(xml: *mut *mut XmlNode, target: *const c_char, is_id: bool) -> c_int {
    // SAFETY: the module's contract
    let (target, place) = unsafe { (text(target), Place::clear(xml)) };

    place.fill(|report| {
        let Some(target) = target else { return Ok(()) };
        let last = fencing::connect(&client_name(), CONNECT_TIMEOUT)
            .and_then(|mut fencer| fencing::find_last(&mut fencer, &target, is_id, report.release));

        // as upstream, treat a missing fencer like an empty history
        fencing::write_last(&target, last.ok().flatten().ok_or(Failure(RC_NO_OUTPUT))?, &mut report.markup);
        Ok(())
    })
}

/// Lists this host's fence agents.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_fence_installed(xml: *mut *mut XmlNode, _timeout: c_uint) -> c_int {
    // SAFETY: the module's contract
    let place = unsafe { Place::clear(xml) };
    list(place, |_| Ok(Names::installed()))
}

/// Lists the devices that can fence a node, or all.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_fence_registered(
    xml: *mut *mut XmlNode,
    target: *const c_char,
    timeout: c_uint,
) -> c_int {
    // SAFETY: the module's contract
    let (target, place) = unsafe { (text(target), Place::clear(xml)) };
    list(place, |fencer| Ok(Names::registered(fencer, target.as_deref(), seconds(timeout))?))
}

/// Lists the nodes that a device reports.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_fence_list_targets(
    xml: *mut *mut XmlNode,
    device: *const c_char,
    timeout: c_uint,
) -> c_int {
    // SAFETY: the module's contract
    let (device, place) = unsafe { (text(device), Place::clear(xml)) };
    list(place, |fencer| Ok(Names::targets(fencer, &device.ok_or(INVALID)?, seconds(timeout))?))
}

/// Reports a fence agent's metadata.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_fence_metadata(
    xml: *mut *mut XmlNode,
    agent: *const c_char,
    timeout: c_uint,
) -> c_int {
    // SAFETY: the module's contract
    let (agent, place) = unsafe { (text(agent), Place::clear(xml)) };

    with_fencer(place, |report, _| {
        let metadata = fence_metadata(&agent.ok_or(INVALID)?, fencing::agent_timeout(seconds(timeout)))?;
        report.markup.verbatim_element("metadata", &metadata);
        Ok(())
    })
}

/// Has a fence agent check a device's parameters.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_fence_validate(
    xml: *mut *mut XmlNode,
    agent: *const c_char,
    device: *const c_char,
    parameters: *mut GHashTable,
    timeout: c_uint,
) -> c_int {
    // SAFETY: the module's contract
    let (agent, device, parameters, place) =
        unsafe { (text(agent), text(device), strings_in(parameters), Place::clear(xml)) };

    with_fencer(place, |report, _| {
        let agent = agent.ok_or(INVALID)?;
        let validation = Validation::run(&agent, parameters, seconds(timeout));

        validation.write(device.as_deref(), validation.error.map_or(0, Code::standard), &mut report.markup);
        validation.error.map_or(Ok(()), |code| Err(code.into()))
    })
}

/// Adds a fencing level.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_fence_register_level(
    xml: *mut *mut XmlNode,
    target: *const c_char,
    index: c_int,
    devices: *mut GList,
) -> c_int {
    // SAFETY: the module's contract
    let (target, devices, place) = unsafe { (text(target), texts_in(devices), Place::clear(xml)) };
    change_level(place, target.map(|target| Request::AddLevel(fencing::level(&target, index, devices))))
}

/// Removes a fencing level.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_fence_unregister_level(
    xml: *mut *mut XmlNode,
    target: *const c_char,
    index: c_int,
) -> c_int {
    // SAFETY: the module's contract
    let (target, place) = unsafe { (text(target), Place::clear(xml)) };
    change_level(place, target.map(|target| Request::RemoveLevel(fencing::level(&target, index, Vec::new()))))
}

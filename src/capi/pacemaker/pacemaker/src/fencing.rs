//! Fencing, its devices, levels and history. Callers give timeouts in milliseconds.

use crate::report::{Failure, INVALID, Outcome, Place, Report, client_name};
use capi_ffi::pacemaker::{Table, TextList, malloc_text};
use capi_ffi::{Out, Text, entry, write_with};
use core_messages::fencer::{Options, Request, errno};
use core_messages::results::{Code, RC_ERROR, RC_NO_OUTPUT};
use pacemaker_admin::agents::fence_metadata;
use pacemaker_admin::fencing::{self, CONNECT_TIMEOUT, Names, Validation};
use pacemaker_client::fencer::{Client, Order};
use std::ffi::{c_char, c_int, c_uint};
use std::ptr::null_mut;

/// Rounds milliseconds to seconds. Only 0 becomes 0, because that selects a default.
fn seconds(millis: c_uint) -> i32 {
    let rounded = (millis.saturating_add(500) / 1000).max(millis.min(1));
    rounded.cast_signed()
}

/// Runs a command as the client `name`. Without a fencer there is no report, even if the command would not need it.
fn with_fencer_as(name: &str, place: Place<'_>, command: impl FnOnce(&mut Report, Client) -> Outcome) -> c_int {
    match fencing::connect(name, CONNECT_TIMEOUT) {
        Ok(fencer) => place.fill(|report| command(report, fencer)),
        Err(error) => {
            place.clear();
            Failure::from(error).0
        }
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
    place: Place,
    target: Text,
    action: Text,
    client: Text,
    timeout: c_uint,
    tolerance: c_uint,
    delay: c_int,
    reason: Out<*mut c_char>,
) -> c_int {
    let mut explanation = None;
    let code = with_fencer_as(&client.owned().unwrap_or_else(client_name), place, |_, fencer| {
        let (target, action) = target.decoded().zip(action.decoded()).ok_or(INVALID)?;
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

    write_with(reason, || explanation.as_deref().map_or(null_mut(), malloc_text));
    code
}

/// Reports or erases the history of a node, or of all. The fencer answers at once, so the timeout has no use.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_fence_history(
    place: Place,
    target: Text,
    _timeout: c_uint,
    _is_quiet: bool,
    verbosity: c_int,
    is_broadcast: bool,
    is_cleanup: bool,
) -> c_int {
    let target = target.decoded();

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
unsafe extern "C-unwind" fn pcmk_fence_last(place: Place, target: Text, is_id: bool) -> c_int {
    place.fill(|report| {
        let Some(target) = target.decoded() else { return Ok(()) };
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
unsafe extern "C-unwind" fn pcmk_fence_installed(place: Place, _timeout: c_uint) -> c_int {
    list(place, |_| Ok(Names::installed()))
}

/// Lists the devices that can fence a node, or all.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_fence_registered(place: Place, target: Text, timeout: c_uint) -> c_int {
    list(place, |fencer| Ok(Names::registered(fencer, target.decoded().as_deref(), seconds(timeout))?))
}

/// Lists the nodes that a device reports.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_fence_list_targets(place: Place, device: Text, timeout: c_uint) -> c_int {
    list(place, |fencer| Ok(Names::targets(fencer, &device.decoded().ok_or(INVALID)?, seconds(timeout))?))
}

/// Reports a fence agent's metadata.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_fence_metadata(place: Place, agent: Text, timeout: c_uint) -> c_int {
    with_fencer(place, |report, _| {
        let metadata = fence_metadata(&agent.decoded().ok_or(INVALID)?, fencing::agent_timeout(seconds(timeout)))?;
        report.markup.verbatim_element("metadata", &metadata);
        Ok(())
    })
}

/// Has a fence agent check a device's parameters.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_fence_validate(
    place: Place,
    agent: Text,
    device: Text,
    parameters: Table,
    timeout: c_uint,
) -> c_int {
    with_fencer(place, |report, _| {
        let agent = agent.decoded().ok_or(INVALID)?;
        let validation = Validation::run(&agent, parameters.texts(), seconds(timeout));

        validation.write(device.decoded().as_deref(), validation.error.map_or(0, Code::standard), &mut report.markup);
        validation.error.map_or(Ok(()), |code| Err(code.into()))
    })
}

/// Adds a fencing level.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_fence_register_level(
    place: Place,
    target: Text,
    index: c_int,
    devices: TextList,
) -> c_int {
    let target = target.decoded();
    change_level(place, target.map(|target| Request::AddLevel(fencing::level(&target, index, devices.texts()))))
}

/// Removes a fencing level.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_fence_unregister_level(place: Place, target: Text, index: c_int) -> c_int {
    let target = target.decoded();
    change_level(place, target.map(|target| Request::RemoveLevel(fencing::level(&target, index, Vec::new()))))
}

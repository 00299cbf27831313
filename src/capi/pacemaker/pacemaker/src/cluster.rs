//! The state of the cluster, its nodes and its daemons.

use crate::report::{Failure, Outcome, Place, Report, client_name, log};
use capi_ffi::pacemaker::malloc_text;
use capi_ffi::{InOut, Out, Text, entry, write_optional, write_with};
use core_admin::monitor::{Choice, Sections};
use core_admin::nodes::{find_configured, write_configured, write_controller, write_dc, write_info};
use core_messages::nodes::Pong;
use core_messages::results::{RC_ERROR, RC_NO_DC, RC_NODE_UNKNOWN};
use core_status::Details;
use core_types::Change;
use pacemaker_admin::cib::{NO_CIB, selected_file};
use pacemaker_admin::nodes::{self, Asked, DEFAULT_TIMEOUT};
use pacemaker_admin::status::{OPTIONAL_DAEMON_TIMEOUT, Source, Unavailable};
use pacemaker_client::RequestError;
use std::ffi::{c_char, c_int, c_uint};
use std::ptr::null_mut;
use std::time::Duration;

/// Adds the reason why a daemon has not answered, and returns the failure.
fn explain(report: &mut Report, daemon: Asked<'_>, error: RequestError, timeout: Duration) -> Failure {
    let (error, message) = daemon.explain(error, timeout, report.release);
    message.iter().for_each(|message| report.add_error(message));
    error.into()
}

/// Makes a request with the caller's timeout, in milliseconds.
fn ask<T>(
    report: &mut Report,
    daemon: Asked<'_>,
    timeout: c_uint,
    request: impl FnOnce(Duration) -> Result<T, RequestError>,
) -> Outcome<T> {
    let timeout = if timeout == 0 { DEFAULT_TIMEOUT } else { Duration::from_millis(timeout.into()) };
    request(timeout).map_err(|error| explain(report, daemon, error, timeout))
}

fn ping(report: &mut Report, node: Option<&str>, timeout: c_uint) -> Outcome<Pong> {
    ask(report, Asked::Controller(node.unwrap_or("DC")), timeout, |timeout| nodes::ping(node, timeout))
}

fn show_status(report: &mut Report) -> Outcome {
    let source = Source { file: selected_file(), client: client_name(), release: report.release };
    let details = Details::PENDING | Details::INACTIVE | Details::TIMING;
    let choice = Choice { sections: Sections::all(), details, ..Choice::default() };
    report.has_operations = true;

    match source.snapshot(&choice, log, |warning| capi_ffi::log!(Warning, c"pcmk_status", "{warning}")) {
        Ok(mut snapshot) => {
            // unlike crm_mon, the library also misses the fencer for a file or a remote CIB
            if let Some((_, surroundings)) = &mut snapshot.cluster {
                surroundings.fencing.get_or_insert(Err(core_messages::exit::DISCONNECT));
            }
            snapshot.write(&choice, &mut report.markup);
        }
        Err(Unavailable::Launcher(error)) => {
            return Err(explain(report, Asked::Launcher, error, OPTIONAL_DAEMON_TIMEOUT));
        }
        Err(Unavailable::Cib(error)) => return Err(report.explain(NO_CIB, error)),
        Err(Unavailable::Schema(refusal)) => return Err(report.refuse_schema(refusal)),
    }
    Ok(())
}

/// Reports all that `crm_mon` can show.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_status(place: Place) -> c_int {
    place.fill(show_status)
}

/// Lists the configured nodes of some kinds.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_list_nodes(place: Place, kinds: Text) -> c_int {
    place.fill(|report| {
        let cib = report.read_cib()?;
        let nodes = find_configured(&cib, &kinds.decoded().unwrap_or_default(), report.release)
            .map_err(|error| report.fail(RC_ERROR, error))?;
        write_configured(&nodes, &mut report.markup);
        Ok(())
    })
}

/// Reports the state of a node's controller, by default of the DC's.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_controller_status(place: Place, node: Text, timeout: c_uint) -> c_int {
    let node = node.decoded();

    place.fill(|report| {
        let pong = ping(report, node.as_deref(), timeout)?;
        write_controller(&pong, node.is_none(), &mut report.markup);
        Ok(())
    })
}

/// Reports which node is the DC.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_designated_controller(place: Place, timeout: c_uint) -> c_int {
    place.fill(|report| {
        let pong = ping(report, None, timeout)?;
        write_dc(&pong, &mut report.markup);
        if pong.host.is_empty() && report.release.has(Change::MissingDcIsAnError) {
            Err(Failure(RC_NO_DC))
        } else {
            Ok(())
        }
    })
}

/// Reports the state of the local pacemakerd.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_pacemakerd_status(place: Place, client: Text, timeout: c_uint) -> c_int {
    place.fill(|report| {
        let client = client.owned().unwrap_or_else(client_name);
        let health = ask(report, Asked::Launcher, timeout, |timeout| nodes::health(&client, timeout))?;
        nodes::write_health(&health, &mut report.markup);
        Ok(())
    })
}

/// Stores what the controller knows about a node. After a failure, the strings are null.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_query_node_info(
    place: Place,
    id: InOut<u32>,
    name: Out<*mut c_char>,
    uuid: Out<*mut c_char>,
    state: Out<*mut c_char>,
    has_quorum: Out<bool>,
    is_remote: Out<bool>,
    is_shown: bool,
    timeout: c_uint,
) -> c_int {
    let wanted = id.as_deref().copied();
    let mut strings = [None, None, None];
    let code = place.fill(|report| {
        let describe = |timeout| nodes::describe(wanted.filter(|id| *id != 0), timeout);
        let node = ask(report, Asked::Controller("local node"), timeout, describe)?;
        let node = node.ok_or_else(|| report.fail(RC_NODE_UNKNOWN, "Node is not known to cluster"))?;
        if is_shown {
            write_info(&node, &mut report.markup);
        }

        if let Some(id) = id {
            *id = node.id;
        }
        write_optional(has_quorum, node.has_quorum);
        write_optional(is_remote, node.is_remote);
        strings = [Some(node.name), node.uuid, node.state];
        Ok(())
    });

    for (place, string) in [name, uuid, state].into_iter().zip(strings) {
        write_with(place, || string.as_deref().map_or(null_mut(), malloc_text));
    }
    code
}

//! Tickets of clusters at several sites.

use crate::report::{Failure, INVALID, Outcome, Place, Report};
use capi_ffi::pacemaker::{Table, TextList};
use capi_ffi::{Text, entry};
use core_messages::results::{RC_DUPLICATE_ID, RC_ERROR};
use core_scheduler::Constraints;
use core_status::Status;
use core_xml::Document;
use pacemaker_admin::cib::status_of;
use pacemaker_admin::tickets::{self, Edit};
use std::collections::BTreeMap;
use std::ffi::c_int;

const UNKNOWN: Failure = Failure(libc::ENXIO);
const NEEDS_FORCE: Failure = Failure(libc::EACCES);

/// Returns the cluster's state, with the tickets that only constraints name.
fn read_status(cib: Document, report: &mut Report) -> Outcome<Status> {
    let status = status_of(cib, report.release).map_err(|refusal| report.refuse_schema(refusal))?;
    Ok(Constraints::read(status).status)
}

fn change(report: &mut Report, id: Text, edit: &Edit<'_>, is_forced: bool) -> Outcome {
    report.with_cib(|_, cib| {
        let id = id.decoded().ok_or(INVALID)?;
        if !edit.names().all(|name| tickets::is_attribute_name(name)) {
            return Err(INVALID);
        }
        if edit.needs_force() && !is_forced {
            return Err(NEEDS_FORCE);
        }

        // only setting an attribute creates a ticket
        if !edit.removed.is_empty() {
            tickets::find_states(cib, Some(&id))?;
        }
        Ok(edit.apply(cib, &id)?)
    })
}

/// Reports whether a ticket is granted, or all tickets.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_ticket_info(place: Place, id: Text) -> c_int {
    place.fill(|report| {
        let status = read_status(report.read_cib()?, report)?;
        tickets::write_summaries(&tickets::select(&status, id.decoded().as_deref())?, &mut report.markup);
        Ok(())
    })
}

/// Reports the stored state of a ticket, or of all.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_ticket_state(place: Place, id: Text) -> c_int {
    place.fill(|report| {
        report.with_cib(|report, cib| {
            let found = tickets::find_states(cib, id.decoded().as_deref())?;
            tickets::write_states(&found, &mut report.markup);
            if found.len() > 1 { Err(Failure(RC_DUPLICATE_ID)) } else { Ok(()) }
        })
    })
}

/// Reports the constraints that depend on a ticket, or on any.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_ticket_constraints(place: Place, id: Text) -> c_int {
    place.fill(|report| {
        report.with_cib(|report, cib| {
            tickets::write_constraints(&tickets::find_constraints(cib, id.decoded().as_deref())?, &mut report.markup);
            Ok(())
        })
    })
}

/// Reports a ticket's attribute, or else a default.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_ticket_get_attr(place: Place, id: Text, name: Text, default: Text) -> c_int {
    let [id, name, default] = [id, name, default].map(Text::decoded);

    place.fill(|report| {
        let status = read_status(report.read_cib()?, report)?;
        let (id, name) = id.zip(name).ok_or(INVALID)?;
        let value = tickets::find_attribute(&status, &id, &name).or(default.as_deref()).ok_or(UNKNOWN)?;

        tickets::write_attribute(&id, &name, value, &mut report.markup);
        Ok(())
    })
}

/// Sets attributes of a ticket.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_ticket_set_attr(place: Place, id: Text, values: Table, is_forced: bool) -> c_int {
    place.fill(|report| change(report, id, &Edit { values: &values.texts(), removed: &[] }, is_forced))
}

/// Removes attributes of a ticket.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_ticket_remove_attr(place: Place, id: Text, names: TextList, is_forced: bool) -> c_int {
    place.fill(|report| change(report, id, &Edit { values: &BTreeMap::new(), removed: &names.texts() }, is_forced))
}

/// Removes a ticket's state.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_ticket_delete(place: Place, id: Text, is_forced: bool) -> c_int {
    let id = id.decoded();

    place.fill(|report| {
        report.with_cib(|report, cib| {
            let id = id.ok_or(INVALID)?;
            if !is_forced && read_status(cib.query(None)?, report)?.tickets.get(&*id).ok_or(UNKNOWN)?.is_granted {
                return Err(NEEDS_FORCE);
            }

            tickets::delete(cib, &id)?;
            Ok(())
        })
    })
}

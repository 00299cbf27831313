//! Checks of rules and of whole CIBs, and single resources.

use crate::report::{Failure, INVALID, Outcome, Place, Report, log};
use capi_ffi::pacemaker::{Table, TextArray};
use capi_ffi::{In, Text, entry};
#[cfg(pacemaker_3)]
use capi_scheduling::objects::{Node, Resource};
#[cfg(not(pacemaker_3))]
use capi_scheduling::objects_2::{Node, Resource};
use capi_scheduling::{Filled, Time};
use core_admin::digests::Digests;
use core_admin::rule::Verdict;
use core_cib_model::values::DateTime;
use core_messages::results::{RC_ERROR, RC_SCHEMA_VALIDATION, RC_UNPACK_ERROR};
use core_status::{Input, Status};
use core_types::Change;
use core_xml::{Document, is_name};
use pacemaker_admin::input::{Origin, Xml};
use pacemaker_admin::verify::problems_in;
use std::ffi::c_int;
use sys_xml::live;

fn check_rules(report: &mut Report, cib: Option<Document>, now: &DateTime, ids: &[String]) -> Outcome {
    let cib = match cib.map_or_else(|| report.read_cib(), Ok) {
        Err(failure) if !report.release.has(Change::UnreadCibHasItsCause) => {
            return Err(report.explain("CIB query failed", failure));
        }
        cib => cib?,
    };

    let mut outcome = Ok(());
    for id in ids {
        let verdict = Verdict::of(&cib, id, now, report.release);
        verdict.write(&mut report.markup);
        if let Err(reason) = &verdict.sentence {
            report.add_error(reason);
        }
        if verdict.code != 0 {
            outcome = Err(Failure(verdict.code));
        }
    }
    outcome
}

/// Reads XML text, a file, or by default the cluster's CIB.
fn read_source(report: &mut Report, source: Option<&str>) -> Outcome<Document> {
    let Some(source) = source else { return report.read_cib() };
    let place = if source.trim_start().starts_with('<') { Xml::Text(source) } else { Xml::File(source) };

    place.read().map_err(|cause| {
        capi_ffi::log!(Error, c"pcmk_verify", "{cause}");
        Failure(RC_UNPACK_ERROR)
    })
}

fn verify(report: &mut Report, source: Option<&str>) -> Outcome {
    let cib = read_source(report, source).map_err(|failure| report.explain("Verification failed", failure))?;
    if let Some(name) = cib.name(cib.root()).filter(|name| *name != "cib") {
        let message = format!("Input is not a CIB (outermost element is {name} not cib)");
        return Err(report.fail(RC_SCHEMA_VALIDATION, message));
    }

    let release = report.release;
    let problems = problems_in(
        cib,
        Some(Origin::default()),
        |fault| report.add_error(format_args!("{}\n", fault.text.trim_end())),
        release,
    );
    if problems.is_empty() {
        return Ok(());
    }

    problems.into_iter().for_each(log);
    Err(Failure(RC_SCHEMA_VALIDATION))
}

/// A resource on a node, with what its scheduler was filled from.
struct Instance {
    cib: Document,
    now: DateTime,
    resource: String,
    node: String,
}

impl Instance {
    /// Copies what libpe_status has. Its own status is a Rust value, which cannot pass between libraries.
    fn read(rsc: &Filled<Resource>, node: &Filled<Node>) -> Option<Instance> {
        let (cib, now) = rsc.source()?;
        let resource = rsc.text(|fields| &fields.id).owned()?;
        Some(Instance { cib, now: now.unwrap_or_else(sys_cib::now), resource, node: node.name().owned()? })
    }
}

/// Tells whether rules are in effect. Returns the last result other than 0.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_check_rules(
    place: Place,
    cib: Option<live::Node>,
    date: In<Time>,
    ids: TextArray,
) -> c_int {
    let Some(ids) = ids.items() else { return place.fill(|_| Ok(())) };
    let ids: Vec<String> = ids.filter_map(|id| Text::from(id).owned()).collect();

    place.fill(|report| {
        // unreadable input must not be taken for a request to check the cluster's CIB
        let input = cib.map(|cib| cib.read().ok_or(INVALID)).transpose()?;
        let now = date.and_then(Time::read).unwrap_or_else(sys_cib::now).for_release(report.release);
        check_rules(report, input, &now, &ids)
    })
}

/// Checks a CIB against its schema, and with the scheduler.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_verify(place: Place, source: Text) -> c_int {
    place.fill(|report| verify(report, source.decoded().as_deref()))
}

/// Removes a resource from the CIB.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_resource_delete(place: Place, id: Text, kind: Text) -> c_int {
    place.fill(|report| {
        report.with_cib(|_, cib| {
            let kind = kind.decoded().filter(|kind| is_name(kind)).ok_or(INVALID)?;
            Ok(cib.delete_resource(&kind, &id.decoded().ok_or(INVALID)?)?)
        })
    })
}

/// Reports the digests of a primitive on a node. Programs for 2.1.7 and earlier also pass the working set, which is not read.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_resource_digests(
    place: Place,
    rsc: In<Filled<Resource>>,
    node: In<Filled<Node>>,
    overrides: Table,
) -> c_int {
    let instance = rsc.zip(node).and_then(|(rsc, node)| Instance::read(rsc, node));
    let overrides = overrides.texts();

    place.fill(|report| {
        let Instance { cib, now, resource, node } = instance.ok_or(INVALID)?;
        let status = Status::read(Input::new(cib, now, report.release));
        let rsc = status.resources.ids().find(|rsc| status[*rsc].id == resource).ok_or(INVALID)?;
        let node = status.nodes.find(&node).ok_or(INVALID)?;

        Digests::of(&status, rsc, node, &overrides).ok_or(Failure(libc::EOPNOTSUPP))?.write(&mut report.markup);
        Ok(())
    })
}

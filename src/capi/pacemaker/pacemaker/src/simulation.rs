//! Simulations of events and transitions.

use crate::report::{Failure, INVALID, Outcome, Place, Report};
use capi_ffi::pacemaker::{Owned, OwnedList, OwnedText};
use capi_ffi::{In, Text, entry};
use capi_scheduling::OwnedXml;
#[cfg(pacemaker_3)]
use capi_scheduling::objects::Scheduler;
#[cfg(not(pacemaker_3))]
use capi_scheduling::objects_2::WorkingSet as Scheduler;
use core_admin::monitor::{Choice, Monitor, Sections};
use core_messages::cib::Operation;
use core_messages::exit;
use core_messages::results::{RC_DOT_ERROR, RC_ERROR, RC_GRAPH_ERROR, RC_INVALID_TRANSITION};
use core_scheduler::Events;
use core_status::{Details, Input};
use core_types::text::to_path;
use glib_sys::gboolean;
use pacemaker_admin::simulation::{self, Depth, Host, Item, Phase, Request};
use pacemaker_admin::{TIMES, cib};
use std::ffi::{c_int, c_uint};

/// The bits of `enum pcmk_sim_flags`.
const ALL_ACTIONS: c_uint = 1;
const SHOW_PENDING: c_uint = 1 << 1;
const PROCESS: c_uint = 1 << 2;
const SHOW_SCORES: c_uint = 1 << 3;
const SHOW_UTILIZATION: c_uint = 1 << 4;
const SIMULATE: c_uint = 1 << 5;
const SANITIZED: c_uint = 1 << 6;
const VERBOSE: c_uint = 1 << 7;

/// The bits of `pcmk_section_e` that add something to a simulated status.
const SECTION_BITS: [(c_uint, Sections); 10] = [
    (1, Sections::STACK),
    (1 << 1, Sections::DC),
    (1 << 2, Sections::TIMES),
    (1 << 3, Sections::COUNTS),
    (1 << 4, Sections::OPTIONS),
    (1 << 7, Sections::ATTRIBUTES),
    (1 << 8, Sections::FAILCOUNTS),
    (1 << 9, Sections::OPERATIONS),
    (1 << 13, Sections::TICKETS),
    (1 << 15, Sections::FAILURES),
];

unsafe extern "C-unwind" {
    fn pe_reset_working_set(scheduler: *mut Scheduler);
    fn cluster_status(scheduler: *mut Scheduler) -> gboolean;
}

/// `pcmk_injections_t`, which its caller owns. Its values need to be from malloc(3) only for `pcmk_free_injections()`.
#[repr(C)]
pub(crate) struct Injections {
    node_up: OwnedList<OwnedText>,
    node_down: OwnedList<OwnedText>,
    node_fail: OwnedList<OwnedText>,
    op_inject: OwnedList<OwnedText>,
    op_fail: OwnedList<OwnedText>,
    ticket_grant: OwnedList<OwnedText>,
    ticket_revoke: OwnedList<OwnedText>,
    ticket_standby: OwnedList<OwnedText>,
    ticket_activate: OwnedList<OwnedText>,
    watchdog: OwnedText,
    quorum: OwnedText,
}

impl Injections {
    /// Returns a request with the events and the failing operations.
    fn read(&self) -> Request {
        let events = Events {
            quorum: self.quorum.owned(),
            watchdog: self.watchdog.owned(),
            up: self.node_up.as_list().texts(),
            down: self.node_down.as_list().texts(),
            failed: self.node_fail.as_list().texts(),
            results: self.op_inject.as_list().texts(),
            granted: self.ticket_grant.as_list().texts(),
            revoked: self.ticket_revoke.as_list().texts(),
            standby: self.ticket_standby.as_list().texts(),
            activated: self.ticket_activate.as_list().texts(),
            ..Events::default()
        };
        Request { events, failing: self.op_fail.as_list().texts(), ..Request::default() }
    }
}

/// What a caller wants to see and to save.
struct Job {
    flags: c_uint,
    sections: c_uint,
    date: Option<String>,
    input_file: Option<String>,
    graph_file: Option<String>,
    dot_file: Option<String>,
}

impl Job {
    fn has(&self, flag: c_uint) -> bool {
        self.flags & flag != 0
    }

    /// Completes a request that has the events.
    fn request(&self, events: Request) -> Request {
        let depth = match (self.has(SIMULATE), self.has(PROCESS)) {
            (true, _) => Depth::Simulation,
            (false, true) => Depth::Plan,
            (false, false) => Depth::Status,
        };

        Request {
            sections: simulation::Sections {
                depth,
                scores: self.has(SHOW_SCORES),
                utilization: self.has(SHOW_UTILIZATION),
                ..events.sections
            },
            is_live: !self.has(SANITIZED),
            is_verbose: self.has(VERBOSE),
            date: self.date.clone(),
            keeps_input: self.input_file.is_some(),
            draws: self.dot_file.is_some(),
            draws_all: self.has(ALL_ACTIONS),
            ..events
        }
    }

    /// Adds an item as `crm_simulate` does, except that a status can have any section.
    fn add(&self, item: Item<'_>, request: &Request, report: &mut Report) {
        let Item::Status(phase, status) = item else {
            simulation::write_item(item, request.sections, &mut report.markup);
            return;
        };

        let mut choice = Choice {
            sections: Sections::NODES | Sections::RESOURCES,
            details: Details::INACTIVE | Details::TECHNICAL,
            ..Choice::default()
        };
        choice.details.set(Details::PENDING, phase == Phase::Current && self.has(SHOW_PENDING));
        for (bit, section) in SECTION_BITS {
            choice.sections.set(section, self.sections & bit != 0);
        }

        report.has_operations = choice.sections.contains(Sections::OPERATIONS);
        Monitor::write_simulated(status.clone(), &choice, TIMES, report.markup.begin(phase.element()));
        report.markup.end();
    }

    /// Simulates, writes the files, and passes the resulting cluster to `keep`.
    fn run(&self, events: Request, report: &mut Report, keep: impl FnOnce(&Input)) -> Outcome {
        let request = self.request(events);
        let host = Host { clock: sys_cib::now().for_release(report.release), release: report.release };
        let before = cib::upgrade(report.read_cib()?, host.release).map_err(|refusal| report.refuse_schema(refusal))?;

        let result = simulation::simulate(before, &request, &host, &mut |item| self.add(item, &request, report));
        result.errors.iter().for_each(|error| report.add_error(error));
        keep(&result.output);
        if result.code == exit::NO_SUCH_OBJECT {
            return Err(Failure(libc::ENXIO));
        }
        self.save(&result, report)?;

        // Upstream writes simulated results into any CIB. In a running cluster, they would cause real recovery and fencing.
        let is_changed = self.has(SIMULATE) || request.events != Events::default();
        if is_changed && cib::selected_file().is_some() {
            report.with_cib(|_, cib| Ok(cib.change(Operation::Replace, "cib", result.output.cib.clone())?))?;
        }
        if result.code == exit::OK { Ok(()) } else { Err(Failure(RC_INVALID_TRANSITION)) }
    }

    fn save(&self, result: &simulation::Report, report: &mut Report) -> Outcome {
        let mut check = |path: &str, code: Option<c_int>, written: std::io::Result<()>| {
            written.map_err(|error| {
                let code = code.or(error.raw_os_error()).unwrap_or(libc::EIO);
                report.fail(code, format_args!("Could not write {path}: {error}"))
            })
        };

        if let (Some(path), Some(input)) = (&self.input_file, &result.input) {
            check(path, None, sys_cib::write_plain(&to_path(path), input))?;
        }
        if let (Some(path), Some(graph)) = (&self.graph_file, &result.graph) {
            check(path, Some(RC_GRAPH_ERROR), sys_cib::write_plain(&to_path(path), graph))?;
        }
        if let (Some(path), Some(dot)) = (&self.dot_file, &result.dot) {
            check(path, Some(RC_DOT_ERROR), std::fs::write(to_path(path), dot))?;
        }
        Ok(())
    }
}

/// Replaces the content of a scheduler.
///
/// # Safety
/// `scheduler` is one of libpe_status, and the caller no longer uses its content.
unsafe fn refill(scheduler: *mut Scheduler, cluster: &Input) {
    // SAFETY: a scheduler whose content the caller gives up; after the reset, its fields are null
    unsafe {
        pe_reset_working_set(scheduler);
        (*scheduler).input = OwnedXml::new(&cluster.cib);
        #[cfg(not(pacemaker_3))]
        {
            (*scheduler).now = capi_scheduling::OwnedTime::new(cluster.now);
        }
        cluster_status(scheduler);
    }
}

/// Reports what the cluster would do after some events.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_simulate(
    place: Place,
    scheduler: *mut Scheduler,
    injections: In<Injections>,
    flags: c_uint,
    sections: c_uint,
    date: Text,
    input_file: Text,
    graph_file: Text,
    dot_file: Text,
) -> c_int {
    let events = injections.map_or_default(Injections::read);
    let [date, input_file, graph_file, dot_file] = [date, input_file, graph_file, dot_file].map(Text::owned);
    let job = Job { flags, sections, date, input_file, graph_file, dot_file };

    place.fill(|report| {
        if scheduler.is_null() {
            return Err(INVALID);
        }
        // SAFETY: pacemaker.h: a scheduler of libpe_status, whose content the simulation replaces
        job.run(events, report, |cluster| unsafe { refill(scheduler, cluster) })
    })
}

/// Frees injections with their lists and strings.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_free_injections(injections: Option<Owned<Injections>>) {
    drop(injections);
}

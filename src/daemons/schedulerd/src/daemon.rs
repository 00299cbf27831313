//! The state that all clients share, and the handling of their requests.

use crate::{
    inputs::{ERRORS, Inputs, OTHERS, WARNINGS},
    saver::{Job, PLAN, Saver},
};
use core_cib::schema::{Acceptance, Schemas};
use core_ipc::ClientId;
use core_messages::scheduler::{ACK, ACK_INVALID, NACK, Request, reply};
use core_scheduler::{Settings, first_transition, schedule};
use core_status::{Input, Options, Status};
use core_types::{Change, Level, Release, paths};
use core_xml::{Document, Escapes, Form};
use std::{
    cell::{Cell, RefCell},
    collections::HashSet,
    rc::Rc,
};
use sys_pacemaker_daemon::{Connections, Delivery, Environment, Logger, Service};
use sys_xml::Folder;

/// The scheduler's daemon.
pub(crate) struct Daemon {
    connections: Connections,
    logger: Rc<Logger>,
    schemas: Schemas<Folder>,
    release: Release,
    inputs: RefCell<Inputs>,
    /// Number of the next transition.
    next_transition: Cell<u32>,
    longest_message: Cell<usize>,
    /// Names of remarks that were logged and are not logged again.
    reported: RefCell<HashSet<&'static str>>,
}

impl Daemon {
    pub(crate) fn new(environment: Environment, logger: Rc<Logger>, saver: Saver) -> Daemon {
        let release = sys_pacemaker_daemon::release();
        let schemas = Folder::of_host(|reason| logger.log(Level::Error, "crm_schema_init", &reason));
        Daemon {
            connections: Connections::new(environment, logger.clone()),
            logger,
            schemas,
            release,
            inputs: RefCell::new(Inputs::new(paths::SCHEDULER_INPUTS.into(), saver)),
            next_transition: Cell::new(first_transition(release)),
            longest_message: Cell::new(0),
            reported: RefCell::default(),
        }
    }

    /// Plans the transition for a CIB, sends it, and has the CIB saved. `length` is that of the request, in bytes.
    fn reply_with_transition(&self, to: ClientId, request: &Document, cib: Document, length: usize) {
        let outcome = self.plan(&cib);
        let (series, level, remark) = match (outcome.has_errors, outcome.has_warnings) {
            (true, _) => (ERRORS, Level::Error, " (with errors)"),
            (false, true) => (WARNINGS, Level::Warning, " (with warnings)"),
            (false, false) => (OTHERS, Level::Notice, ""),
        };
        let limit = match &outcome.options {
            Some(options) => options.all.get(series.option),
            None => series.option.read(None, self.release),
        };
        let time = sys_pacemaker_daemon::time_of_day().as_secs();
        let mut inputs = self.inputs.borrow_mut();
        let slot = inputs.reserve(&cib, series, limit);
        let file = slot.as_ref().and_then(|slot| slot.file.to_str());
        let place = file.map_or_else(String::new, |file| format!(", saving inputs in {file}"));
        let text = format!("Calculated transition {}{remark}{place}", outcome.number);
        self.log(level, "pcmk__log_transition_summary", &text);
        let mut reply = reply(request, &outcome.graph, self.release);
        let has_flags = !self.release.has(Change::RepliesWithoutProblems);
        let flag = |flag| has_flags.then_some(if flag { "1" } else { "0" });
        for (name, value) in [
            ("crm-tgraph-in", file),
            ("graph-errors", flag(outcome.has_errors)),
            ("graph-warnings", flag(outcome.has_warnings)),
            ("config-errors", flag(outcome.has_config_errors)),
            ("config-warnings", flag(outcome.has_config_warnings)),
        ] {
            if let Some(value) = value {
                reply.set_attribute(reply.root(), name, value);
            }
        }
        self.send(to, Delivery::Event, &reply, Escapes::of_cib(&cib));
        match slot {
            Some(slot) => inputs.save(Job { slot, cib, length, time }),
            None => self.log(Level::Debug, PLAN, "Not saving input to disk (disabled by configuration)"),
        }
    }

    /// Blocks until the inputs of all plans are saved.
    pub(crate) fn flush_inputs(&self) {
        self.inputs.borrow_mut().flush();
    }

    /// Plans the transition for a CIB, after upgrading its schema if necessary, and logs the scheduler's messages. A
    /// CIB that the schemas refuse gets an empty transition.
    fn plan(&self, cib: &Document) -> Outcome {
        let accepted = match self.schemas.accept(cib) {
            Ok(Acceptance::Upgraded(upgraded)) => upgraded,
            Ok(Acceptance::AsItIs | Acceptance::Unchecked) => cib.clone(),
            Err(refusal) => {
                self.log(Level::Error, "cli_config_update", &refusal.to_string());
                return Outcome::of_refused(self.next_transition.get());
            }
        };
        let mut input = Input::new(accepted, sys_cib::now(), self.release);
        input.time_text = Some(sys_os::text_of_time);
        let mut plan = schedule(Status::read(input), Settings::default());
        let number = self.next_transition.replace(self.next_transition.get().wrapping_add(1));
        let graph = plan.write_graph(number);
        let mut remarks = plan.audit();
        remarks.retain(|remark| remark.once.is_none_or(|name| self.reported.borrow_mut().insert(name)));
        self.logger.log_all(&plan.log(&remarks));
        remarks.retain(|remark| !remark.is_harmless);
        let has = |level| plan.status().log.problems().iter().any(|line| line.level == level);
        let has_remark =
            |level| plan.has_config_problem(level) || remarks.iter().any(|remark| remark.line.level == level);
        Outcome {
            number,
            graph,
            has_errors: has(Level::Error),
            has_warnings: has(Level::Warning) || remarks.iter().any(|remark| remark.once.is_some()),
            has_config_errors: has_remark(Level::Error),
            has_config_warnings: has_remark(Level::Warning),
            options: Some(plan.status().options.clone()),
        }
    }

    /// Sends a message to a client with the escapes of its release, and records the message's length.
    fn send(&self, to: ClientId, delivery: Delivery, message: &Document, escapes: Escapes) {
        let text = message.text_with(message.root(), Form::Compact, escapes);
        self.longest_message.set(self.longest_message.get().max(text.len()));
        if let Err(error) = self.connections.try_send_text(to, delivery, &text) {
            self.connections.log_too_long(error);
        }
    }
}

/// A planned transition.
struct Outcome {
    number: u32,
    graph: Document,
    has_errors: bool,
    has_warnings: bool,
    has_config_errors: bool,
    has_config_warnings: bool,
    /// The cluster's options, unless the CIB cannot be used.
    options: Option<Options>,
}

impl Outcome {
    /// Returns an empty transition for a CIB that cannot be used.
    fn of_refused(number: u32) -> Outcome {
        let mut graph = Document::new("transition_graph");
        for name in ["transition_id", "cluster-delay"] {
            graph.set_attribute(graph.root(), name, "0");
        }
        Outcome {
            number,
            graph,
            has_errors: false,
            has_warnings: false,
            has_config_errors: true,
            has_config_warnings: false,
            options: None,
        }
    }
}

impl Service for Daemon {
    const ACCEPT_FUNCTION: &'static str = "pe_ipc_accept";

    fn connections(&self) -> &Connections {
        &self.connections
    }

    fn longest_message(&self) -> usize {
        self.longest_message.get()
    }

    fn handle_request(self: &Rc<Daemon>, received: sys_pacemaker_daemon::Request) {
        let (from, message) = (received.client, &received.message);
        let request = message.as_ref().map(Request::of);
        let ack = match request {
            Err(_) => NACK,
            Ok(Request::Unknown(_)) => ACK_INVALID,
            Ok(_) => ACK,
        };
        if let Some(id) = received.awaited_id() {
            self.send(from, Delivery::Reply(id), &ack.document(), Escapes::Legacy);
        }
        match (message, request) {
            (Ok(message), Ok(Request::Plan(cib))) => {
                self.reply_with_transition(from, message, message.extract(cib), received.size);
            }
            (_, Ok(Request::Hello | Request::Plan(_))) => {}
            (_, Ok(Request::Reply)) => self.log(Level::Info, "pe_ipc_dispatch", "Ignoring IPC reply"),
            (_, Ok(Request::Misdirected(to))) => {
                self.log(
                    Level::Info,
                    "pe_ipc_dispatch",
                    &format!("Ignoring invalid IPC message: to '{to}' not pengine"),
                );
            }
            (_, Ok(Request::Unknown(task))) => {
                self.log(Level::Warning, "pe_ipc_dispatch", &format!("Unknown IPC request type '{task}'"));
            }
            (_, Err(reason)) => self.log(Level::Error, "pcmk__client_data2xml", &reason.to_string()),
        }
    }
}

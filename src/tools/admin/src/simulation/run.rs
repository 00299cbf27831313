//! Shows the state and the future of a cluster (`pcmk__simulate()`).

use super::{Item, Phase};
use core_cib_model::values::DateTime;
use core_messages::exit;
use core_scheduler::{Events, Plan, Settings, Step, first_transition, inject, option_errors, schedule};
use core_status::{Input, Status};
use core_types::{Change, LogLine, Release, leading_integer};
use core_xml::Document;
use std::sync::Arc;

/// How far the future is shown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Depth {
    /// Only the current state.
    #[default]
    Status,
    /// Also the planned transition.
    Plan,
    /// Also what the transition does, and the state afterwards.
    Simulation,
}

/// What to show.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Sections {
    /// See [`Depth`].
    pub depth: Depth,
    /// Whether only what was asked for is printed.
    pub is_quiet: bool,
    /// Whether scores are printed.
    pub scores: bool,
    /// Whether the capacity of nodes and its use are printed.
    pub utilization: bool,
    /// Whether attributes of nodes are printed.
    pub attributes: bool,
    /// Whether fail counts and failed operations are printed.
    pub failures: bool,
}

/// What to simulate.
#[derive(Clone, Debug, Default)]
pub struct Request {
    /// See [`Sections`].
    pub sections: Sections,
    /// Whether the CIB is that of a running cluster.
    pub is_live: bool,
    /// Whether the log is wanted. The drawing of the graph has ids of actions then.
    pub is_verbose: bool,
    /// The resource whose scores and actions are explained.
    pub explain: Option<String>,
    /// The node for which the smallest change is searched that places the explained resource there.
    pub on: Option<String>,
    /// The time for which to plan.
    pub date: Option<String>,
    /// What happens before the transition.
    pub events: Events,
    /// Operations that fail during the transition.
    pub failing: Vec<String>,
    /// Whether the CIB after the events is wanted.
    pub keeps_input: bool,
    /// Whether a drawing of the graph is wanted.
    pub draws: bool,
    /// Whether the drawing has optional actions.
    pub draws_all: bool,
}

impl Request {
    /// Returns the scheduler's settings.
    pub fn settings(&self) -> Settings {
        Settings {
            show_scores: self.sections.scores,
            show_utilization: self.sections.utilization,
            explain: self.explain.is_some(),
            // only the cluster itself knows private parameters
            ignore_private_changes: !self.is_live,
            // so that the output is reproducible
            sort_names: true,
        }
    }
}

/// What a simulation takes from the host that it runs on.
#[derive(Clone, Copy, Debug)]
pub struct Host {
    /// The current time.
    pub clock: DateTime,
    /// The host's release of pacemaker. A CIB from a newer cluster gets the rules of that cluster's.
    pub release: Release,
}

impl Host {
    /// Returns the scheduler's input for a CIB, and whether its time is from the CIB. A `date` that the user gives comes first.
    pub fn input(&self, cib: Document, date: Option<&str>) -> (Input, bool) {
        let recorded = cib.attribute(cib.root(), "execution-date").and_then(leading_integer);
        let recorded = recorded.filter(|(time, _)| *time != 0).map(|(time, _)| sys_cib::local(time));
        let (now, is_recorded) = match date.and_then(|date| DateTime::parse(date, &self.clock)) {
            Some(date) => (date, false),
            None => (recorded.unwrap_or(self.clock), recorded.is_some()),
        };
        let release = self.release_for(&cib);
        (Input::new(cib, now, release), is_recorded)
    }

    /// Returns the release whose rules apply to a CIB.
    #[must_use]
    pub fn release_for(&self, cib: &Document) -> Release {
        self.release.for_feature_set(cib.attribute(cib.root(), "crm_feature_set").unwrap_or_default())
    }

    /// Plans the transition for a CIB in the newest schema, and shows nothing.
    #[must_use]
    pub fn plan(&self, cib: Document, request: &Request) -> Plan {
        schedule(Status::read(self.input(cib, request.date.as_deref()).0), request.settings())
    }
}

/// What a run of the program results in.
#[derive(Clone, Debug)]
pub struct Report {
    /// A remark on the CIB, for standard error in all formats.
    pub warning: Option<String>,
    /// What went wrong.
    pub errors: Vec<String>,
    /// The exit code.
    pub code: u8,
    /// Lines for the log, if the user wants them.
    pub log: Vec<LogLine>,
    /// The errors in the cluster's options, for each state of the cluster that was read.
    pub option_errors: Vec<LogLine>,
    /// The CIB with the events that the user wants, if it is to be saved.
    pub input: Option<Document>,
    /// The cluster after the transition, or else as before.
    pub output: Arc<Input>,
    /// The transition graph, if a transition was planned.
    pub graph: Option<Document>,
    /// The drawing of the graph.
    pub dot: Option<String>,
    /// The planned transition. A program that ends does not need to release it, which takes time.
    pub plan: Option<Plan>,
}

/// Passes the state and the future of a cluster to `show`.
pub fn simulate(cib: Document, request: &Request, host: &Host, show: &mut dyn FnMut(Item<'_>)) -> Report {
    let warning = (cib.attribute(cib.root(), "validate-with") == Some("none")).then(|| {
        let remark = match host.release_for(&cib).has(Change::NewWording) {
            true => "support for validate-with set to \"none\" is deprecated and will be removed in a future release",
            false => "enabling is encouraged and prevents common misconfigurations",
        };
        format!("Schema validation of configuration is disabled ({remark})")
    });
    let mut run = Run {
        request,
        host,
        show,
        errors: Vec::new(),
        log: Vec::new(),
        option_errors: Vec::new(),
        code: exit::OK,
        input: None,
        graph: None,
        dot: None,
        plan: None,
    };
    let output = run.simulate_cluster(cib);
    let Run { errors, log, option_errors, code, input, graph, dot, plan, .. } = run;
    Report { warning, errors, code, log, option_errors, input, output, graph, dot, plan }
}

/// A run of the program.
struct Run<'a> {
    request: &'a Request,
    host: &'a Host,
    show: &'a mut dyn FnMut(Item<'_>),
    errors: Vec<String>,
    log: Vec<LogLine>,
    option_errors: Vec<LogLine>,
    code: u8,
    input: Option<Document>,
    graph: Option<Document>,
    dot: Option<String>,
    plan: Option<Plan>,
}

impl Run<'_> {
    /// Shows the current status, injects events, and plans the transition if the request requires it. Returns the CIB
    /// after the last of these steps that ran, or after the simulation.
    fn simulate_cluster(&mut self, cib: Document) -> Arc<Input> {
        let request = self.request;
        let mut status = self.read_status(cib);
        (self.show)(Item::Status(Phase::Current, &status));
        if request.events != Default::default() {
            match inject(&status, status.input.cib.clone(), &request.events, self.host.clock.timestamp()) {
                Ok((cib, steps)) => {
                    (self.show)(Item::Events(&steps));
                    self.add_errors(&steps);
                    status = self.read_status(cib);
                }
                Err(unknown) => {
                    self.fail(exit::NO_SUCH_OBJECT, &unknown.to_string());
                    return status.input;
                }
            }
        }
        self.input = request.keeps_input.then(|| status.annotated_cib());
        if request.sections.depth >= Depth::Plan {
            self.plan(status)
        } else {
            self.log = [status.log.notes(), status.log.problems()].concat();
            status.input
        }
    }

    /// Plans the transition, and simulates it if the user wants that. Returns the cluster afterwards.
    fn plan(&mut self, status: Status) -> Arc<Input> {
        let sections = self.request.sections;
        let mut plan = schedule(status, self.request.settings());
        let graph = plan.write_graph(first_transition(plan.status().input.release));
        if sections.scores || sections.utilization {
            (self.show)(Item::Placement(&plan));
        }
        if let Some(name) = &self.request.explain {
            match plan.status().resources.find_for_user(name) {
                Some(rsc) => {
                    let advice = self.request.on.as_ref().map(|node| plan.advise(rsc, node));
                    (self.show)(Item::Explanation(&plan, rsc, advice.as_ref()));
                    if let Some(Err(_)) = advice {
                        self.code = exit::NO_SUCH_OBJECT;
                    }
                }
                None => self.fail(exit::NO_SUCH_OBJECT, &format!("Could not explain {name}: no such resource")),
            }
        }
        self.dot = self.request.draws.then(|| plan.write_dot(self.request.draws_all, self.request.is_verbose));
        (self.show)(Item::Summary(&plan));
        let mut output = plan.status().input.clone();
        if sections.depth == Depth::Simulation {
            let simulation =
                plan.simulate(&graph, output.cib.clone(), &self.request.failing, self.host.clock.timestamp());
            (self.show)(Item::Transition(&simulation.steps));
            self.add_errors(&simulation.steps);
            if !simulation.is_complete {
                self.errors.push("Transition failed: terminated".to_owned());
                self.fail(exit::ERROR, "An invalid transition was produced");
            }
            let status = self.read_status(simulation.cib);
            (self.show)(Item::Status(Phase::Revised, &status));
            output = status.input;
        }
        if self.request.is_verbose {
            let remarks = plan.audit();
            self.log = plan.log(&remarks);
        }
        self.graph = Some(graph);
        self.plan = Some(plan);
        output
    }

    /// Stores the problems in the steps of a simulation.
    fn add_errors(&mut self, steps: &[Step]) {
        for step in steps {
            if let Step::Error(reason) = step {
                self.errors.push(reason.clone());
            }
        }
    }

    /// Stores an error and sets the exit code. The run continues.
    fn fail(&mut self, code: u8, reason: &str) {
        self.errors.push(reason.to_owned());
        self.code = code;
    }

    /// Reads the state of the cluster, and shows the time for which it is evaluated unless that is now.
    fn read_status(&mut self, cib: Document) -> Status {
        let date = self.request.date.as_deref();
        let (mut input, is_recorded) = self.host.input(cib, date);
        if let Some(date) = date {
            (self.show)(Item::Time(&format!("Setting effective cluster time: {date}")));
        } else if is_recorded {
            let utc = DateTime::from_timestamp(input.now.timestamp());
            let (date, seconds) = (utc.date(), utc.seconds());
            let (hours, minutes) = (seconds / 3600, seconds / 60 % 60);
            (self.show)(Item::Time(&format!(
                "Using the original execution date of: {date} {hours:02}:{minutes:02}:{:02}Z",
                seconds % 60
            )));
        }
        if self.request.is_verbose {
            input.time_text = Some(sys_os::text_of_time);
        }
        let status = Status::read(input);
        self.option_errors.extend(option_errors(&status));
        status
    }
}

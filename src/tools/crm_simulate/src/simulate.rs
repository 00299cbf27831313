//! Shows the state and the future of a cluster (`pcmk__simulate()`).

use crate::{
    Depth, Host, Options, Source, exit,
    output::{Item, Output, Phase},
    plan_status,
};
use core_scheduler::{Plan, Settings, first_transition, inject, option_errors};
use core_status::{Input, Status};
use core_types::{Change, LogLine};
use core_xml::Document;
use std::sync::Arc;

/// What a run of the program results in.
#[derive(Clone, Debug)]
pub struct Report {
    /// What is printed.
    pub text: Output,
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

/// Shows the state and the future of a cluster. `request` is the command line.
#[must_use]
pub fn report(cib: Document, options: &Options, host: &Host, request: &str) -> Report {
    let release = host.release_for(&cib);
    let mut output = Output::new(options, release, request);
    if cib.attribute(cib.root(), "validate-with") == Some("none") {
        let remark = match release.has(Change::NewWording) {
            true => "support for validate-with set to \"none\" is deprecated and will be removed in a future release",
            false => "enabling is encouraged and prevents common misconfigurations",
        };
        output.add_warning(&format!("Schema validation of configuration is disabled ({remark})"));
    }
    let mut run = Run {
        options,
        host,
        output,
        log: Vec::new(),
        option_errors: Vec::new(),
        code: exit::OK,
        input: None,
        graph: None,
        dot: None,
        plan: None,
    };
    let output = run.simulate_cluster(cib);
    let Run { output: text, log, option_errors, code, input, graph, dot, plan, .. } = run;
    Report { text, code, log, option_errors, input, output, graph, dot, plan }
}

/// A run of the program.
struct Run<'a> {
    options: &'a Options,
    host: &'a Host,
    output: Output,
    log: Vec<LogLine>,
    option_errors: Vec<LogLine>,
    code: u8,
    input: Option<Document>,
    graph: Option<Document>,
    dot: Option<String>,
    plan: Option<Plan>,
}

impl Run<'_> {
    /// Shows the current status, injects events, and plans the transition if the options require it. Returns the CIB
    /// after the last of these steps that ran, or after the simulation.
    fn simulate_cluster(&mut self, cib: Document) -> Arc<Input> {
        let options = self.options;
        let mut status = self.read_status(cib);
        self.output.add(Item::Status(Phase::Current, &status));
        if options.events != Default::default() {
            match inject(&status, status.input.cib.clone(), &options.events, self.host.clock.timestamp()) {
                Ok((cib, steps)) => {
                    self.output.add(Item::Events(&steps));
                    self.output.add_errors(&steps);
                    status = self.read_status(cib);
                }
                Err(unknown) => {
                    self.fail(exit::NO_SUCH_OBJECT, &unknown.to_string());
                    return status.input;
                }
            }
        }
        self.input = options.input.is_some().then(|| status.annotated_cib());
        if options.sections.depth >= Depth::Plan {
            self.plan(status)
        } else {
            self.log = [status.log.notes(), status.log.problems()].concat();
            status.input
        }
    }

    /// Plans the transition, and simulates it if the user wants that. Returns the cluster afterwards.
    fn plan(&mut self, status: Status) -> Arc<Input> {
        let Options { sections, .. } = self.options;
        let settings = Settings {
            show_scores: sections.scores,
            show_utilization: sections.utilization,
            explain: self.options.explain.is_some(),
            // only the cluster itself knows private parameters
            ignore_private_changes: self.options.source != Source::Live,
            ..Settings::default()
        };
        let mut plan = plan_status(status, settings);
        let graph = plan.write_graph(first_transition(plan.status().input.release));
        if sections.scores || sections.utilization {
            self.output.add(Item::Placement(&plan));
        }
        if let Some(name) = &self.options.explain {
            match plan.status().resources.find_for_user(name) {
                Some(rsc) => {
                    let advice = self.options.on.as_ref().map(|node| plan.advise(rsc, node));
                    self.output.add(Item::Explanation(&plan, rsc, advice.as_ref()));
                    if let Some(Err(_)) = advice {
                        self.code = exit::NO_SUCH_OBJECT;
                    }
                }
                None => self.fail(exit::NO_SUCH_OBJECT, &format!("Could not explain {name}: no such resource")),
            }
        }
        self.dot =
            self.options.dot.is_some().then(|| plan.write_dot(self.options.all_actions, self.options.verbosity > 0));
        self.output.add(Item::Summary(&plan));
        let mut output = plan.status().input.clone();
        if sections.depth == Depth::Simulation {
            let simulation =
                plan.simulate(&graph, output.cib.clone(), &self.options.failing, self.host.clock.timestamp());
            self.output.add(Item::Transition(&simulation.steps));
            self.output.add_errors(&simulation.steps);
            if !simulation.is_complete {
                self.output.add_error("Transition failed: terminated");
                self.output.add_error("An invalid transition was produced");
                self.code = exit::ERROR;
            }
            let status = self.read_status(simulation.cib);
            self.output.add(Item::Status(Phase::Revised, &status));
            output = status.input;
        }
        if self.options.verbosity > 0 {
            let remarks = plan.audit();
            self.log = plan.log(&remarks);
        }
        self.graph = Some(graph);
        self.plan = Some(plan);
        output
    }

    /// Adds an error to the output and sets the exit code. The run continues.
    fn fail(&mut self, code: u8, reason: &str) {
        self.output.add_error(reason);
        self.code = code;
    }

    /// Reads the state of the cluster, and shows the time for which it is evaluated unless that is now.
    fn read_status(&mut self, cib: Document) -> Status {
        let date = self.options.date.as_deref();
        let (mut input, is_recorded) = self.host.input(cib, date);
        if let Some(date) = date {
            self.output.add(Item::Time(&format!("Setting effective cluster time: {date}")));
        } else if is_recorded {
            let (date, seconds) = (input.now.date(), input.now.seconds());
            let (hours, minutes) = (seconds / 3600, seconds / 60 % 60);
            self.output.add(Item::Time(&format!(
                "Using the original execution date of: {date} {hours:02}:{minutes:02}:{:02}Z",
                seconds % 60
            )));
        }
        if self.options.verbosity > 0 {
            input.time_text = Some(sys_os::text_of_time);
        }
        let status = Status::read(input);
        self.option_errors.extend(option_errors(&status));
        status
    }
}

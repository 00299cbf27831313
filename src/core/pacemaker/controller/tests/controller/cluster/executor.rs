//! Executors that accept requests at once. Their operations end when a test says so.

use super::Cluster;
use core_agents::ExecStatus;
use core_messages::executor::{self, Activation, Command, Operation, Request, ResultNotice};
use std::collections::{BTreeMap, BTreeSet};

/// The answer to an operation on a resource that is not registered.
const NO_RESOURCE: i32 = -19;

/// An operation that an executor has accepted.
#[derive(Clone, Debug)]
pub(crate) struct Run {
    pub(super) node: u32,
    remote: Option<String>,
    /// Resource, action and interval, as in `db_monitor_5000`.
    pub(crate) key: String,
    resource: String,
    action: String,
    interval: u32,
    call: i32,
    transition: Option<String>,
    pub(crate) parameters: BTreeMap<String, String>,
}

#[derive(Default)]
pub(crate) struct Executors {
    pub(crate) registered: BTreeSet<(u32, String)>,
    /// All operations so far.
    pub(crate) runs: Vec<Run>,
    /// The agents of all registrations so far.
    pub(crate) agents: Vec<String>,
    /// The nodes whose executors were told of a shutdown.
    pub(crate) stopping: Vec<u32>,
    /// The number of pokes of remote nodes so far, and whether they stay without an answer.
    pub(crate) pokes: usize,
    pub(crate) is_silent: bool,
    /// The values that remote nodes were asked to check their watchdogs against.
    pub(crate) checks: Vec<Option<String>>,
    /// What node 2 and its remote nodes list as active.
    pub(crate) activations: Vec<Activation>,
}

impl Cluster {
    pub(super) fn call_executor(&mut self, node: u32, remote: Option<String>, number: u32, command: &Command) {
        let document = command.document("");
        let request = Request::new(&document);
        let resource = request.resource_id().unwrap_or_default().to_owned();
        let (action, interval) = (request.action().unwrap_or_default().to_owned(), request.interval());
        let key = format!("{resource}_{action}_{interval}");
        let executors = &mut self.executors;
        let mut result = 0;
        match command.operation() {
            Operation::Register => {
                executors.agents.extend(request.registration().kind.map(str::to_owned));
                executors.registered.insert((node, resource));
            }
            Operation::Unregister => drop(executors.registered.remove(&(node, resource))),
            Operation::Execute if !executors.registered.contains(&(node, resource.clone())) => result = NO_RESOURCE,
            Operation::Execute => {
                result = i32::try_from(executors.runs.len()).unwrap() + 1;
                let transition = request.user_data().map(str::to_owned);
                let parameters = request.parameters();
                executors.runs.push(Run {
                    node,
                    remote,
                    key,
                    resource,
                    action,
                    interval,
                    call: result,
                    transition,
                    parameters,
                });
            }
            Operation::Cancel => self.notify_result(&key, 0, ExecStatus::Cancelled),
            Operation::Check => executors.checks.push(request.watchdog().map(str::to_owned)),
            Operation::Poke if request.options() & executor::options::STOPPING != 0 => executors.stopping.push(node),
            Operation::Poke if executors.is_silent => return,
            Operation::Poke => executors.pokes += 1,
            _ => {}
        }
        let mut reply = executor::reply("test", result, 0);
        for activation in self.executors.activations.iter().filter(|_| node == 2) {
            activation.append_to(&mut reply);
        }
        self.with(node, |controller, now| controller.handle_executor_reply(number, Some(&reply), now));
    }

    /// Reports an exit code for the last operation with this key.
    pub(crate) fn finish(&mut self, key: &str, code: i32) {
        self.notify_result(key, code, ExecStatus::Done);
        self.run_until_idle();
    }

    /// Reports a result for the last operation with this key. The actions that follow wait for [`Cluster::run_until_idle`].
    pub(crate) fn notify_result(&mut self, key: &str, code: i32, status: ExecStatus) {
        let run = self.executors.runs.iter().rfind(|run| run.key == key).expect("the operation runs").clone();
        let time = self.now(run.node).epoch;
        let fields = ResultNotice {
            interval: run.interval,
            code,
            status: status as i32,
            call: run.call,
            run: time,
            changed: time,
            resource: Some(&run.resource),
            action: Some(&run.action),
            user_data: run.transition.as_deref(),
            ..ResultNotice::default()
        };
        let notice = executor::result(&fields, &run.parameters);
        self.with(run.node, |controller, now| controller.handle_executor_event(run.remote.as_deref(), &notice, now));
    }
}

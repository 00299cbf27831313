//! Reads the scheduler's transition graph into types. `transition` runs it.

use crate::operation::Operation;
use core_agents::ocf;
use core_cib_model::{
    options::{self, OptionKey},
    status::names::{MIGRATE_SOURCE, MIGRATE_TARGET, NODE_IN_MAINTENANCE, ON_NODE, OPERATION_KEY},
    values::{FenceAction, NodeName, pairs_in, parse_score},
};
use core_messages::{controller::TransitionKey, fencer::Delay, scheduler::ASSUMED_CODE};
use core_scheduler_base::graph::{Action, ActionKind, Transition};
use core_status::{IF_UNREACHABLE, Task, split_operation_key};
use core_types::{Release, leading_integer};
use core_xml::{Document, Element};
use std::{collections::BTreeMap, num::NonZeroU32, time::Duration};

/// Timeout of an action that has none.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(60);

/// An action of a graph.
#[derive(Clone, Debug)]
pub(crate) struct Step {
    pub(crate) action: Action,
    pub(crate) task: Task,
    /// The operation key, such as `db:0_start_0`.
    pub(crate) key: String,
    /// The name of its node; empty for most pseudo actions.
    pub(crate) node: String,
    /// That node's id in the CIB.
    pub(crate) node_id: String,
    /// The member through which a remote node is reached.
    pub(crate) router: Option<String>,
    /// The members whose job limits apply: the router, else both nodes of a migration, else its own node.
    pub(crate) hosts: Vec<String>,
    /// The ids of the nodes that it takes down.
    pub(crate) downed: Vec<String>,
    pub(crate) expected_code: i32,
    /// The code on which the plan relies, if that is another one.
    pub(crate) assumed_code: Option<i32>,
    /// Whether the transition waits for its result.
    pub(crate) is_awaited: bool,
    /// Whether it has `on-fail=ignore`.
    pub(crate) is_failure_ignored: bool,
    pub(crate) is_unfencing: bool,
    /// Whether it completes the move of a guest's connection.
    pub(crate) is_guest_arrival: bool,
    /// Whether it is an unfencing that is only for a remote node that does not answer.
    pub(crate) is_for_unreachable: bool,
    /// Whether it only deletes a history from the CIB, which the DC does itself.
    pub(crate) is_cib_only: bool,
    /// The resource's id, with the number of a clone's instance.
    instance: String,
    timeout: Option<Duration>,
    start_delay: Duration,
}

impl Step {
    fn read(graph: &Document, action: Action) -> Step {
        let text = |name| graph.attribute(action.element, name);
        let owned = |name| text(name).unwrap_or_default().to_owned();
        let of_resource = |name| graph.attribute(graph.child(action.element, Some("primitive"))?, name);
        let meta = meta_attributes(graph, &action);
        let has_meta = |name, value: &str| meta.get(name).is_some_and(|own| own.eq_ignore_ascii_case(value));
        let millis = |name| Duration::from_millis(meta.get(name).and_then(|text| text.parse().ok()).unwrap_or(0));

        let hosts = match (text("router_node"), meta.get(MIGRATE_SOURCE), meta.get(MIGRATE_TARGET)) {
            (Some(router), ..) => vec![router],
            (None, Some(source), Some(target)) => vec![*source, *target],
            _ => text(ON_NODE).into_iter().collect(),
        };
        let downed = graph.child(action.element, Some("downed")).into_iter().flat_map(|list| graph.elements(list));

        Step {
            action,
            task: Task::of(text("operation").unwrap_or_default()),
            key: owned(OPERATION_KEY),
            node: owned(ON_NODE),
            node_id: owned("on_node_uuid"),
            router: text("router_node").map(str::to_owned),
            hosts: hosts.into_iter().map(str::to_owned).collect(),
            downed: downed.filter_map(|node| graph.id(node)).map(str::to_owned).collect(),
            expected_code: meta.get("op_target_rc").and_then(|code| code.parse().ok()).unwrap_or(ocf::OK).max(0),
            assumed_code: meta.get(ASSUMED_CODE).and_then(|code| code.parse().ok()),
            is_awaited: !meta.get("op_no_wait").is_some_and(|value| core_cib_model::values::is_true(value)),
            is_failure_ignored: has_meta("on_fail", "ignore"),
            is_unfencing: meta.get("stonith_action").is_some_and(|name| FenceAction::of(name).is_unfencing()),
            is_for_unreachable: has_meta(IF_UNREACHABLE, "true"),
            is_guest_arrival: text("operation") == Some(Task::MigrateFrom.name()) && meta.contains_key("container"),
            is_cib_only: text("mode") == Some("cib"),
            instance: of_resource("long-id").or_else(|| of_resource("id")).unwrap_or_default().to_owned(),
            timeout: Some(millis("timeout")).filter(|time| !time.is_zero()),
            start_delay: millis("start_delay"),
        }
    }

    /// Returns whether it is a monitor that runs once.
    pub(crate) fn is_probe(&self) -> bool {
        self.task == Task::Monitor && split_operation_key(&self.key).is_some_and(|(.., interval)| interval == 0)
    }

    /// Returns the time after which the start of a connection takes its node for unreachable. The rest is for the unfencing.
    pub(crate) fn time_to_answer(&self) -> Duration {
        self.start_delay + self.timeout.unwrap_or_default() / 4
    }

    /// Returns the id of an operation's resource, which differs for each instance of a clone.
    pub(crate) fn instance(&self) -> &str {
        &self.instance
    }
}

/// Returns the time that controllers allow an action with this `timeout`. Without one, its executor sets no limit.
pub(crate) fn allowed_time(timeout: Option<Duration>, network_delay: Duration) -> Duration {
    timeout.unwrap_or(network_delay.max(DEFAULT_TIMEOUT))
}

/// Returns an action's meta-attributes, without their prefix.
fn meta_attributes<'a>(graph: &'a Document, action: &Action) -> BTreeMap<&'a str, &'a str> {
    pairs_in(graph, action.element).filter_map(|(name, value)| Some((name.strip_prefix("CRM_meta_")?, value))).collect()
}

/// Returns a cluster option that the scheduler has copied into a graph, under any of its names.
fn option_in<T>(graph: &Document, key: OptionKey<T>, release: Release) -> T {
    key.read(key.option.names().find_map(|name| graph.attribute(graph.root(), name)), release)
}

/// A transition graph with its limits and timeouts.
#[derive(Clone, Debug)]
pub(crate) struct Graph {
    pub(crate) number: i64,
    /// Maximum number of operations at the same time; `None` for any number.
    pub(crate) jobs_max: Option<usize>,
    /// The same for the migrations of one node.
    pub(crate) migrations_max: Option<usize>,
    /// Fail count after a failed start, and after a failed stop.
    pub(crate) start_failures: i32,
    pub(crate) stop_failures: i32,
    /// When a rule may change the result, in seconds since 1970.
    pub(crate) recheck_by: Option<i64>,
    /// Time that messages may take.
    network_delay: Duration,
    fencing_timeout: Duration,
    steps: BTreeMap<i64, Step>,
    /// Members get the XML of their actions as the scheduler has written it.
    document: Document,
}

impl Graph {
    /// Reads a graph. Missing limits and timeouts have defaults.
    pub(crate) fn read(document: Document, release: Release) -> Graph {
        let text = |name| document.attribute(document.root(), name);
        let number = |name| text(name).and_then(leading_integer).map(|(number, _)| number);
        let limit =
            |key: OptionKey<Option<NonZeroU32>>| option_in(&document, key, release).map(|limit| limit.get() as usize);
        let failures = |name| text(name).map_or(core_cib_model::values::INFINITY, parse_score);

        Graph {
            number: number("transition_id").unwrap_or(-1),
            jobs_max: limit(options::BATCH_LIMIT),
            migrations_max: limit(options::MIGRATION_LIMIT),
            start_failures: failures("failed-start-offset"),
            stop_failures: failures("failed-stop-offset"),
            recheck_by: number("recheck-by").filter(|at| *at > 0),
            network_delay: option_in(&document, options::CLUSTER_DELAY, release),
            fencing_timeout: option_in(&document, options::FENCING_TIMEOUT, release),
            steps: Transition::read(&document)
                .actions()
                .map(|action| (action.id, Step::read(&document, *action)))
                .collect(),
            document,
        }
    }

    /// Returns a new run through the graph; see [`Transition::read_queued`].
    pub(crate) fn transition<N: Ord>(&self, needs: impl FnMut(&Action) -> N) -> Transition {
        Transition::read_queued(&self.document, needs)
    }

    pub(crate) fn step(&self, number: i64) -> Option<&Step> {
        self.steps.get(&number)
    }

    pub(crate) fn steps(&self) -> impl Iterator<Item = &Step> {
        self.steps.values()
    }

    /// Returns the steps that executors run.
    pub(crate) fn operations(&self) -> impl Iterator<Item = &Step> {
        self.steps().filter(|step| step.action.kind == ActionKind::Resource)
    }

    /// Returns how long the DC waits for a step's result: its timeout, its start delay and `cluster-delay`.
    pub(crate) fn timeout(&self, step: &Step) -> Duration {
        allowed_time(step.timeout, self.network_delay) + step.start_delay + self.network_delay
    }

    /// Returns the XML of a step, for the controller that carries it out.
    pub(crate) fn data(&self, step: &Step) -> Document {
        self.document.extract(step.action.element)
    }

    /// Returns the operation of a step as its node reads it, or `None` if it has no resource.
    pub(crate) fn operation(&self, step: &Step, key: &TransitionKey) -> Option<Operation> {
        let operation = Operation::read(&self.document, step.action.element, step.task.clone(), &step.node)?;
        Some(Operation { key: Some(key.to_string()), ..operation })
    }

    /// Returns what a fencing step asks for, or `None` if it is incomplete.
    pub(crate) fn fencing_order(&self, step: &Step) -> Option<FencingOrder> {
        let meta = meta_attributes(&self.document, &step.action);
        let owned = |name| meta.get(name).map(|value| (*value).to_owned());
        Some(FencingOrder {
            target: Some(step.node.as_str()).filter(|node| !node.is_empty())?.into(),
            action: FenceAction::of(meta.get("stonith_action")?),
            timeout: self.fencing_timeout,
            delay: meta
                .get("priority_fencing_delay")
                .and_then(|text| text.parse().ok())
                .map_or_default(Delay::from_seconds),
            all_digests: owned("digests_all"),
            secure_digests: owned("digests_secure"),
        })
    }
}

/// A remote node that enters or leaves maintenance mode.
#[derive(Clone, Debug)]
pub(crate) struct Maintenance {
    pub(crate) node: String,
    pub(crate) is_in_maintenance: bool,
}

impl Maintenance {
    /// Reads the nodes that an action of a transition lists.
    pub(crate) fn read_all(document: &Document, action: Element) -> Vec<Maintenance> {
        let list = document.child(action, Some("maintenance"));
        let read = |node| {
            let is_in_maintenance = document.integer(node, NODE_IN_MAINTENANCE).unwrap_or(0) != 0;
            Some(Maintenance { node: document.id(node)?.to_owned(), is_in_maintenance })
        };
        list.into_iter().flat_map(|list| document.elements(list)).filter_map(read).collect()
    }
}

/// What the fencer is to do.
#[derive(Clone, Debug)]
pub(crate) struct FencingOrder {
    pub(crate) target: NodeName,
    pub(crate) action: FenceAction,
    pub(crate) timeout: Duration,
    pub(crate) delay: Delay,
    /// The digests of the unfencing devices' parameters, with and without the private ones.
    pub(crate) all_digests: Option<String>,
    pub(crate) secure_digests: Option<String>,
}

impl FencingOrder {
    /// Returns whether the order gives the node its access back.
    pub(crate) fn is_unfencing(&self) -> bool {
        self.action.is_unfencing()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_cib_model::values::DateTime;
    use core_status::{Input, Status};
    use test_doubles::spellings::find_options_read_by;

    #[test]
    fn each_spelling_of_an_option_survives_the_graph() {
        let noticed = find_options_read_by(|section, release| {
            let cib = format!("<cib><configuration>{section}</configuration><status/></cib>");
            let cib = Document::parse(&cib, core_xml::Limits::default()).unwrap();
            let status = Status::read(Input::new(cib, DateTime::EPOCH, release));
            let graph = core_scheduler::schedule(status, core_scheduler::Settings::default()).write_graph(0);

            let Graph { jobs_max, migrations_max, network_delay, fencing_timeout, .. } = Graph::read(graph, release);
            format!("{jobs_max:?} {migrations_max:?} {network_delay:?} {fencing_timeout:?}")
        });

        assert_eq!(noticed, ["batch-limit", "cluster-delay", "migration-limit", "stonith-timeout"].into());
    }
}

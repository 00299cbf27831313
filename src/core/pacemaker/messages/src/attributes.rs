//! Messages between attribute daemons and with their clients (`daemons/attrd/attrd_messages.c`, `lib/common/ipc_attrd.c`, 2.1.5).

use crate::{cib::Acknowledgement, exit, nodes::NodeKey, set_attributes, set_root_attributes};
use core_types::Release;
use core_xml::{Document, Element};
use std::collections::BTreeMap;

/// Name of the daemon's socket and CPG group, and type of its messages.
pub const NAME: &str = "attrd";
/// First version with `clear-failure` between daemons.
pub const CLEARS_FAILURES: u32 = 2;
/// First version with several changes in one message.
pub const HAS_LISTS: u32 = 4;
/// First version in which a daemon confirms a message on request.
pub const CONFIRMS: u32 = 5;
/// How the names of attributes with fail counts begin.
pub const FAIL_COUNT: &str = "fail-count-";
/// How the names of attributes with the time of the last failure begin.
pub const LAST_FAILURE: &str = "last-failure-";
/// Private attribute with which each daemon announces its [`protocol`].
pub const PROTOCOL_ATTRIBUTE: &str = "#attrd-protocol";
/// Attribute with the feature set of a node's controller. The writer writes it after the node's other values.
pub const FEATURE_SET_ATTRIBUTE: &str = "#feature-set";
/// Attribute that makes the scheduler stop a node. Its value is the time of the request.
pub const SHUTDOWN_ATTRIBUTE: &str = "shutdown";
/// Attribute with the time at which a node was unfenced.
pub const UNFENCED_ATTRIBUTE: &str = "#node-unfenced";
/// Attribute with the digests of all parameters of the devices that have unfenced a node.
pub const ALL_DIGESTS_ATTRIBUTE: &str = "#digests-all";
/// Attribute with the digests of those parameters that are not private.
pub const SECURE_DIGESTS_ATTRIBUTE: &str = "#digests-secure";

/// Returns whether the controller or the scheduler gives an attribute a meaning.
#[must_use]
pub fn is_used_by_cluster(name: &str) -> bool {
    ["#", FAIL_COUNT, LAST_FAILURE, "master-"].iter().any(|prefix| name.starts_with(prefix))
        || matches!(name, SHUTDOWN_ATTRIBUTE | "terminate" | "standby" | "maintenance" | "probe_complete")
}

/// Returns the version of the protocol between the daemons that a release announces.
#[must_use]
pub fn protocol(release: Release) -> &'static str {
    use core_types::Change::{AttributesAreConfirmed, FlushIsGone, RemovalCanKeepNode};
    let versions = [(FlushIsGone, "7"), (RemovalCanKeepNode, "6"), (AttributesAreConfirmed, "5")];
    versions.into_iter().find(|(change, _)| release.has(*change)).map_or("4", |(_, version)| version)
}

/// Acknowledges a request. Unless it has a [`SyncPoint`], the daemon has not handled it yet.
#[must_use]
pub fn ack(release: Release) -> Acknowledgement {
    let protocol = Some(protocol(release));
    Acknowledgement { function: "handle_update_request", line: 144, status: 112, protocol, ..NACK }
}

/// Reports that a request has not reached its [`SyncPoint`] in time.
#[must_use]
pub fn timed_out(release: Release) -> Acknowledgement {
    Acknowledgement { status: exit::TIMEOUT.into(), ..ack(release) }
}

/// Refuses an unreadable message or an unknown task.
pub const NACK: Acknowledgement =
    Acknowledgement { name: "ack", function: "attrd_ipc_dispatch", line: 473, status: 76, protocol: None };

const TYPE: &str = "t";
const TASK: &str = "task";
const SUBTYPE: &str = "subt";
const VERSION: &str = "attr_version";
const WRITER: &str = "attr_writer";
const ATTRIBUTE: &str = "attr_name";
const PATTERN: &str = "attr_regex";
const VALUE: &str = "attr_value";
const HOST: &str = "attr_host";
const HOST_ID: &str = "attr_host_id";
const DAMPENING: &str = "attr_dampening";
const SET: &str = "attr_set";
const SET_TYPE: &str = "attr_set_type";
const KEY: &str = "attr_key";
const USER: &str = "attr_user";
const IS_PRIVATE: &str = "attr_is_private";
const IS_REMOTE: &str = "attr_is_remote";
const IS_FORCED: &str = "attrd_is_force_write";
const SYNC_POINT: &str = "attr_sync_point";
const CALL_ID: &str = "call-id";
const WANTS_CONFIRMATION: &str = "confirm";
const FORGETS_NODE: &str = "reap";
const RESOURCE: &str = "attr_resource";
const OPERATION: &str = "attr_clear_operation";
const INTERVAL: &str = "attr_clear_interval";
/// Marks a message with the values that a restarted daemon has recovered, or with corrections of them. Only Systole's daemons
/// use it.
const IS_RECOVERED: &str = "attr_is_recovered";
/// Marks recovered values that are from a backup.
const IS_RESTORED: &str = "attr_is_restored";
/// The [`Revisions`] of a table, as `name=count` with spaces between. Only Systole's daemons use it.
const REVISIONS: &str = "attr_revisions";
/// The [`Witnesses`] of a backup. Only Systole's daemons use it.
const WITNESSES: &str = "attr_witnesses";
/// The sender's number for a message that stems from a client's request. Only Systole's daemons use it.
const NUMBER: &str = "attr_number";
/// Type of the set for capacities, and name of its element in the CIB.
pub const UTILIZATION: &str = "utilization";
/// Element for one of several changes.
const CHANGE: &str = "op";
/// Element for the value of a node in the reply to a query.
const NODE: &str = "node";

/// The task of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Task {
    /// Set or remove a value.
    Update,
    /// Set the dampening and a value.
    UpdateBoth,
    /// Set the dampening.
    UpdateDelay,
    /// Remove fail counts and times of failures.
    ClearFailure,
    /// Forget a node and its values.
    RemovePeer,
    /// Return the values of an attribute.
    Query,
    /// Write all values to the CIB.
    Refresh,
    /// Send all values to the sender.
    Sync,
    /// Values that a daemon sends to others, after an election or when one joins.
    SyncResponse,
    /// An obsolete task of old daemons, which has no effect.
    Flush,
    /// The sender has handled a message that requested this.
    Confirm,
}

const TASKS: [(Task, &str); 11] = [
    (Task::Update, "update"),
    (Task::UpdateBoth, "update-both"),
    (Task::UpdateDelay, "update-delay"),
    (Task::ClearFailure, "clear-failure"),
    (Task::RemovePeer, "peer-remove"),
    (Task::Query, "query"),
    (Task::Refresh, "refresh"),
    (Task::Sync, "sync"),
    (Task::SyncResponse, "sync-response"),
    (Task::Flush, "flush"),
    (Task::Confirm, "confirm"),
];

impl Task {
    /// Returns the task of a message.
    ///
    /// # Errors
    /// The name of the task if it is unknown. It is empty if the message has none.
    pub fn of(message: &Document) -> Result<Task, &str> {
        let name = message.attribute(message.root(), TASK).unwrap_or_default();
        Task::named(name).ok_or(name)
    }

    /// Returns the task with this name in messages, or `None`.
    fn named(name: &str) -> Option<Task> {
        TASKS.iter().find(|row| row.1 == name).map(|row| row.0)
    }

    /// Returns the task's name in messages.
    #[must_use]
    pub fn name(self) -> &'static str {
        TASKS.iter().find(|row| row.0 == self).expect("every task has a row").1
    }
}

/// A change of an attribute, or one of its values.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Change {
    /// What to change. `None` stands for both value and dampening, as in synchronized values.
    pub task: Option<Task>,
    /// Name of the attribute.
    pub name: Option<String>,
    /// A regular expression instead of a name.
    pub pattern: Option<String>,
    /// The new value; `None` removes the value.
    pub value: Option<String>,
    /// Name of the node. `None` stands for all nodes, in requests for the local one.
    pub host: Option<String>,
    /// Id of the node, if known.
    pub host_id: Option<u32>,
    /// Delay before the value is written, as a time with a unit. The default unit is seconds.
    pub dampening: Option<String>,
    /// Id of the set in the CIB, if it is not the default.
    pub set: Option<String>,
    /// Id of the attribute in the CIB, if it is not the default.
    pub key: Option<String>,
    /// The user whose access rules apply.
    pub user: Option<String>,
    /// Whether the attribute is a capacity, which belongs in a [`UTILIZATION`] set.
    pub is_utilization: bool,
    /// Whether the attribute is never written to the CIB.
    pub is_private: bool,
    /// Whether the node runs pacemaker_remote and no attribute daemon.
    pub is_remote: bool,
    /// Whether the writer has to write the value even if it knows it.
    pub is_forced: bool,
}

impl Change {
    /// Reads an element. Attributes that it does not have are those of the message's root.
    fn of(message: &Document, node: Element) -> Change {
        let attribute = |name| message.attribute(node, name).or_else(|| message.attribute(message.root(), name));
        let text = |name| attribute(name).map(str::to_owned);
        let is_set = |name| attribute(name).is_some_and(|value| !matches!(value, "" | "0"));
        Change {
            task: attribute(TASK).and_then(Task::named).filter(|task| *task != Task::SyncResponse),
            name: text(ATTRIBUTE),
            pattern: text(PATTERN),
            value: text(VALUE),
            host: text(HOST),
            host_id: attribute(HOST_ID).and_then(|id| id.parse().ok()).filter(|id| *id > 0),
            dampening: text(DAMPENING),
            set: text(SET),
            key: text(KEY),
            user: text(USER),
            is_utilization: attribute(SET_TYPE) == Some(UTILIZATION),
            is_private: is_set(IS_PRIVATE),
            is_remote: is_set(IS_REMOTE),
            is_forced: is_set(IS_FORCED),
        }
    }

    /// Sets the change's fields as attributes of an element. Leaves out those that are `None`; flags are always
    /// written.
    fn write(&self, message: &mut Document, node: Element) {
        let host_id = self.host_id.map(|id| id.to_string());
        let flag = |is_set| Some(if is_set { "1" } else { "0" });
        let attributes = [
            (TASK, self.task.map(Task::name)),
            (ATTRIBUTE, self.name.as_deref()),
            (PATTERN, self.pattern.as_deref()),
            (SET, self.set.as_deref()),
            (SET_TYPE, self.is_utilization.then_some(UTILIZATION)),
            (KEY, self.key.as_deref()),
            (USER, self.user.as_deref()),
            (HOST, self.host.as_deref()),
            (HOST_ID, host_id.as_deref()),
            (VALUE, self.value.as_deref()),
            (DAMPENING, self.dampening.as_deref()),
            (IS_PRIVATE, flag(self.is_private)),
            (IS_REMOTE, flag(self.is_remote)),
            (IS_FORCED, flag(self.is_forced)),
        ];
        set_attributes(message, node, &attributes);
    }
}

/// Returns the changes in a message: one for each child element, or else the one in the root.
#[must_use]
pub fn changes_in(message: &Document) -> Vec<Change> {
    let changes: Vec<Change> = message.elements(message.root()).map(|node| Change::of(message, node)).collect();
    if changes.is_empty() { vec![Change::of(message, message.root())] } else { changes }
}

/// Creates a message with one or more changes of the same kind.
#[must_use]
pub fn update(changes: &[Change]) -> Document {
    let mut message = empty_message("attrd_update");
    let root = message.root();
    match changes {
        [change] => change.write(&mut message, root),
        changes => {
            let task = changes.first().and_then(|change| change.task);
            set_root_attributes(&mut message, &[(TASK, task.map(Task::name))]);
            append_changes(&mut message, CHANGE, changes);
        }
    }
    message
}

/// Creates a message with values. `is_recovered` marks those that a restarted daemon found in the CIB.
#[must_use]
pub fn sync_response(values: &[Change], is_recovered: bool) -> Document {
    let mut message = empty_message("attrd_peer_sync");
    set_root_attributes(
        &mut message,
        &[(TASK, Some(Task::SyncResponse.name())), (IS_RECOVERED, is_recovered.then_some("1"))],
    );
    append_changes(&mut message, "attrd_add_value_xml", values);
    message
}

/// The number of requests that a daemon has seen about each remote node, by its name in lower case.
pub type Revisions = BTreeMap<String, u64>;

/// Adds counts to a [`sync_response`]. It must have all values of these nodes.
pub fn add_revisions(message: &mut Document, revisions: &Revisions) {
    let words: Vec<String> = revisions.iter().map(|(host, count)| format!("{host}={count}")).collect();
    set_root_attributes(message, &[(REVISIONS, Some(&words.join(" ")))]);
}

/// Returns the counts in a [`sync_response`]. `None` if it is from the reference's daemon.
#[must_use]
pub fn revisions_in(message: &Document) -> Option<Revisions> {
    let words = message.attribute(message.root(), REVISIONS)?.split(' ').filter_map(|word| word.rsplit_once('='));
    Some(words.filter_map(|(host, count)| Some((host.to_owned(), count.parse().ok()?))).collect())
}

/// The ids of the members that a daemon saw last before its crash. Only these can know of changes that it has missed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Witnesses(pub Vec<u32>);

impl Witnesses {
    /// Reads ids with spaces between.
    #[must_use]
    pub fn parse(text: &str) -> Witnesses {
        Witnesses(text.split(' ').filter_map(|id| id.parse().ok()).collect())
    }

    /// Reads those of [`values_from_backup`]. `None` if the message names none.
    #[must_use]
    pub fn of(message: &Document) -> Option<Witnesses> {
        message.attribute(message.root(), WITNESSES).map(Witnesses::parse)
    }
}

impl std::fmt::Display for Witnesses {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(&self.0.iter().map(u32::to_string).collect::<Vec<_>>().join(" "))
    }
}

/// Creates the message with the values of a restarted daemon that are from its backup, not from the CIB.
#[must_use]
pub fn values_from_backup(values: &[Change], witnesses: Option<&Witnesses>) -> Document {
    let mut message = sync_response(values, true);
    let witnesses = witnesses.map(Witnesses::to_string);
    set_root_attributes(&mut message, &[(IS_RESTORED, Some("1")), (WITNESSES, witnesses.as_deref())]);
    message
}

/// Returns whether a message has values from a restarted daemon's backup ([`values_from_backup`]).
#[must_use]
pub fn is_from_backup(message: &Document) -> bool {
    message.attribute(message.root(), IS_RESTORED).is_some()
}

/// Creates an update of values that a restarted daemon has recovered, to those that it had before.
#[must_use]
pub fn correction(changes: &[Change]) -> Document {
    let mut message = update(changes);
    set_root_attributes(&mut message, &[(IS_RECOVERED, Some("1"))]);
    message
}

/// Returns whether a message has the values that a restarted daemon has recovered, or is a [`correction`] of them.
#[must_use]
pub fn is_after_restart(message: &Document) -> bool {
    message.attribute(message.root(), IS_RECOVERED).is_some()
}

/// Appends a child with the name `element` to the message's root for each change.
fn append_changes(message: &mut Document, element: &str, changes: &[Change]) {
    for change in changes {
        let node = message.append_element(message.root(), element);
        change.write(message, node);
    }
}

/// Creates a message of the type [`NAME`] without a task. `element` is the name of its root.
fn empty_message(element: &str) -> Document {
    let mut message = Document::new(element);
    set_root_attributes(&mut message, &[(TYPE, Some(NAME))]);
    message
}

/// Creates a message that only names a task and perhaps a node.
#[must_use]
pub fn command(task: Task, host: Option<&str>) -> Document {
    let mut message = empty_message("attrd_op");
    set_root_attributes(&mut message, &[(TASK, Some(task.name())), (HOST, host)]);
    message
}

/// Creates a query for an attribute's value on one node, or on all.
#[must_use]
pub fn query(name: &str, host: Option<&str>) -> Document {
    let mut message = command(Task::Query, host);
    set_root_attributes(&mut message, &[(ATTRIBUTE, Some(name))]);
    message
}

/// Creates a client's request to forget a node and its values.
#[must_use]
pub fn forget(node: NodeKey<'_>) -> Document {
    let mut message = command(Task::RemovePeer, None);
    add_node(&mut message, node);
    set_root_attributes(&mut message, &[(FORGETS_NODE, Some("true"))]);
    message
}

/// Names a node in a client's request.
pub fn add_node(request: &mut Document, node: NodeKey<'_>) {
    node.write_as(request, HOST_ID, HOST);
}

/// Creates the message for peers from a client's `request` to remove a node's values. Passes on whether they forget the node.
#[must_use]
pub fn removal(request: &Document, host: &str) -> Document {
    let mut message = command(Task::RemovePeer, Some(host));
    set_root_attributes(&mut message, &[(FORGETS_NODE, request.attribute(request.root(), FORGETS_NODE))]);
    message
}

/// What a client waits for before its request is acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncPoint {
    /// The local daemon has made the change.
    Local,
    /// All daemons that can confirm it have made the change.
    Cluster,
}

impl SyncPoint {
    /// Returns the point that a request or one of its changes names; `None` if there is none or an unknown one.
    #[must_use]
    pub fn of(request: &Document) -> Option<SyncPoint> {
        let mut nodes = std::iter::once(request.root()).chain(request.elements(request.root()));
        match nodes.find_map(|node| request.attribute(node, SYNC_POINT))? {
            "local" => Some(SyncPoint::Local),
            "cluster" => Some(SyncPoint::Cluster),
            _ => None,
        }
    }

    /// Makes a client's request wait for this point.
    pub fn add_to(self, request: &mut Document) {
        let name = if self == SyncPoint::Local { "local" } else { "cluster" };
        set_root_attributes(request, &[(SYNC_POINT, Some(name))]);
    }
}

/// Adds the number of a waiting request to a message for peers. For [`SyncPoint::Cluster`], requests their confirmations.
pub fn add_call(message: &mut Document, call: i32, point: SyncPoint) {
    let wants_confirmation = (point == SyncPoint::Cluster).then_some("true");
    set_root_attributes(message, &[(CALL_ID, Some(&call.to_string())), (WANTS_CONFIRMATION, wants_confirmation)]);
}

/// Returns the number of the request that a peer's message belongs to, or that it confirms.
#[must_use]
pub fn call_of(message: &Document) -> Option<i32> {
    message.integer(message.root(), CALL_ID)
}

/// Adds the number by which a daemon recognizes its message when it comes back.
pub fn add_number(message: &mut Document, number: u64) {
    set_root_attributes(message, &[(NUMBER, Some(&number.to_string()))]);
}

/// Returns the number that [`add_number`] has added.
#[must_use]
pub fn number_of(message: &Document) -> Option<u64> {
    message.attribute(message.root(), NUMBER)?.parse().ok()
}

/// Creates the confirmation of a peer's message. Returns `None` if the message requests none.
#[must_use]
pub fn confirmation(message: &Document) -> Option<Document> {
    message.attribute(message.root(), WANTS_CONFIRMATION).filter(|wanted| core_cib_model::values::is_true(wanted))?;
    let mut confirmation = command(Task::Confirm, None);
    set_root_attributes(&mut confirmation, &[(CALL_ID, Some(&call_of(message)?.to_string()))]);
    Some(confirmation)
}

/// Returns the attribute that a query names.
#[must_use]
pub fn name_of(message: &Document) -> Option<&str> {
    message.attribute(message.root(), ATTRIBUTE)
}

/// Returns the user for whom a client sends a message.
#[must_use]
pub fn user_of(message: &Document) -> Option<&str> {
    message.attribute(message.root(), USER)
}

/// Names the user for whom a client sends a message.
pub fn set_user(message: &mut Document, user: Option<&str>) {
    set_root_attributes(message, &[(USER, user)]);
}

/// Returns the node that a message names.
#[must_use]
pub fn host_of(message: &Document) -> Option<&str> {
    message.attribute(message.root(), HOST)
}

/// Returns the id of the node that a message names.
#[must_use]
pub fn host_id_of(message: &Document) -> Option<u32> {
    message.attribute(message.root(), HOST_ID)?.parse().ok()
}

/// Adds the protocol version and the sender's election state (`standing`) to a message for peers.
pub fn add_sender_state(message: &mut Document, standing: u32, release: Release) {
    set_root_attributes(message, &[(VERSION, Some(protocol(release))), (WRITER, Some(&standing.to_string()))]);
}

/// Returns the election state that [`add_sender_state`] added; `None` if it is missing or not a number.
#[must_use]
pub fn election_state_of(message: &Document) -> Option<i32> {
    message.integer(message.root(), WRITER)
}

/// The failures that a message removes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Failures {
    /// Name of the node; `None` for all nodes.
    pub host: Option<String>,
    /// Id of the resource; `None` for all resources.
    pub resource: Option<String>,
    /// Name of the operation; `None` for all operations.
    pub operation: Option<String>,
    /// Interval of the operation, with a unit; `None` for operations that run once.
    pub interval: Option<String>,
    /// The user whose access rules apply.
    pub user: Option<String>,
    /// Whether the node runs pacemaker_remote.
    pub is_remote: bool,
}

impl Failures {
    /// Reads which failures a `clear-failure` message removes. Does not check the message's task.
    #[must_use]
    pub fn of(message: &Document) -> Failures {
        let attribute = |name| message.attribute(message.root(), name).map(str::to_owned);
        Failures {
            host: attribute(HOST),
            resource: attribute(RESOURCE),
            operation: attribute(OPERATION),
            interval: attribute(INTERVAL),
            user: attribute(USER),
            is_remote: attribute(IS_REMOTE).is_some_and(|value| value != "0"),
        }
    }

    /// Creates the `clear-failure` message for these failures.
    #[must_use]
    pub fn document(&self) -> Document {
        let mut message = command(Task::ClearFailure, self.host.as_deref());
        let attributes = [
            (RESOURCE, self.resource.as_deref()),
            (OPERATION, self.operation.as_deref()),
            (INTERVAL, self.interval.as_deref()),
            (USER, self.user.as_deref()),
            (IS_REMOTE, Some(if self.is_remote { "1" } else { "0" })),
        ];
        set_root_attributes(&mut message, &attributes);
        message
    }
}

/// The values of an attribute: names of nodes, and `None` where a node has no value.
pub type Values = Vec<(String, Option<String>)>;

/// Creates the reply to a query. `values` is `None` for an unknown attribute.
#[must_use]
pub fn reply(attribute: &str, values: Option<&Values>, release: Release) -> Document {
    let mut reply = empty_message("build_query_reply");
    let name = values.map(|_| attribute);
    set_root_attributes(
        &mut reply,
        &[(SUBTYPE, Some(Task::Query.name())), (VERSION, Some(protocol(release))), (ATTRIBUTE, name)],
    );
    for (host, value) in values.into_iter().flatten() {
        let node = reply.append_element(reply.root(), NODE);
        set_attributes(&mut reply, node, &[(HOST, Some(host)), (VALUE, value.as_deref())]);
    }
    reply
}

/// Returns the values in the reply to a query. `None` if the attribute is unknown.
#[must_use]
pub fn values_in(reply: &Document) -> Option<Values> {
    reply.attribute(reply.root(), ATTRIBUTE)?;
    let value = |node| Some((reply.attribute(node, HOST)?.to_owned(), reply.attribute(node, VALUE).map(str::to_owned)));
    Some(reply.elements(reply.root()).filter_map(value).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::{Form, Limits};

    fn parse(text: &str) -> Document {
        Document::parse(text, Limits::default()).unwrap()
    }

    fn change(name: &str) -> Change {
        Change {
            task: Some(Task::Update),
            name: Some(name.to_owned()),
            value: Some("1".to_owned()),
            host: Some("n1".to_owned()),
            ..Change::default()
        }
    }

    #[test]
    fn changes_are_read_as_they_were_sent() {
        let one = change("a");
        let alone = std::slice::from_ref(&one);
        assert_eq!(changes_in(&update(alone)), alone);
        let both = [one, Change { dampening: Some("5s".to_owned()), is_private: true, ..change("b") }];
        let message = update(&both);
        assert_eq!(Task::of(&message), Ok(Task::Update));
        assert_eq!(changes_in(&message), both);
        let values = sync_response(&both, true);
        assert!(is_after_restart(&values) && !is_after_restart(&message));
        assert_eq!(Task::of(&values), Ok(Task::SyncResponse));
        assert_eq!(changes_in(&values), both);
    }

    #[test]
    fn children_have_the_attributes_of_the_message_unless_they_have_their_own() {
        let message = parse(
            "<m task='update' attr_host='n1' attr_user='u'><op attr_name='a'/><op attr_name='b' attr_host='n2'/></m>",
        );
        let changes = changes_in(&message);
        let hosts: Vec<_> = changes.iter().map(|change| (change.host.as_deref(), change.user.as_deref())).collect();
        assert_eq!(hosts, [(Some("n1"), Some("u")), (Some("n2"), Some("u"))]);
    }

    #[test]
    fn failures_are_read_as_they_were_sent() {
        let failures = Failures { resource: Some("r".to_owned()), is_remote: true, ..Failures::default() };
        assert_eq!(Failures::of(&failures.document()), failures);
    }

    #[test]
    fn a_reply_without_a_name_is_about_an_unknown_attribute() {
        let values = vec![("n1".to_owned(), Some("5".to_owned())), ("n2".to_owned(), None)];
        let known = reply("a", Some(&values), Release::OLDEST);
        let text = known.text(known.root(), Form::Compact);
        let end = "t=\"attrd\" subt=\"query\" attr_version=\"4\" attr_name=\"a\"><node attr_host=\"n1\" attr_value=\"5\"/>\
                   <node attr_host=\"n2\"/></build_query_reply>";
        assert!(text.ends_with(end), "{text}");
        assert_eq!(values_in(&known), Some(values));
        assert_eq!(values_in(&reply("a", None, Release::OLDEST)), None);
    }

    #[test]
    fn daemons_read_tasks_and_standings() {
        assert_eq!(Task::of(&parse("<m task='fly'/>")), Err("fly"));
        assert_eq!(Task::of(&parse("<m/>")), Err(""));
        let mut message = command(Task::RemovePeer, Some("n3"));
        add_sender_state(&mut message, 3, Release::OLDEST);
        assert_eq!(election_state_of(&message), Some(3));
        assert_eq!(host_of(&message), Some("n3"));
    }
}

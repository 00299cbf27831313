//! Notifications of clients.

use super::{
    ACTION, CALL_ID, CODE, INTERVAL, OPERATION, ORIGIN, Operation, RESOURCE_ID, START_DELAY, TIMEOUT, USER_DATA,
    set_number, set_root_attributes,
};
use core_cib_model::values::{append_pairs, pairs_in};
use core_xml::Document;
use std::collections::BTreeMap;

const OUTPUT: &str = "lrmd_rsc_output";
const REASON: &str = "lrmd_rsc_exit_reason";
const EXIT_CODE: &str = "lrmd_exec_rc";
const STATUS: &str = "lrmd_exec_op_status";
const DELETED: &str = "lrmd_rsc_deleted";
const RUN: &str = "lrmd_run_time";
const CHANGED: &str = "lrmd_rcchange_time";
const EXECUTION: &str = "lrmd_exec_time";
const QUEUE: &str = "lrmd_queue_time";

/// Creates a notification that has only its origin, the name of the reference's function.
fn empty_notification(origin: &str) -> Document {
    let mut notice = Document::new("lrmd_notify");
    set_root_attributes(&mut notice, &[(ORIGIN, Some(origin))]);
    notice
}

/// Creates the notification of a new client.
#[must_use]
pub fn new_client() -> Document {
    let mut notice = empty_notification("notify_of_new_client");
    set_root_attributes(&mut notice, &[(OPERATION, Some(Operation::NewClient.name()))]);
    notice
}

/// Creates the notification of a processed request.
#[must_use]
pub fn request_done(code: i32, call: i32, operation: &str, resource: Option<&str>) -> Document {
    let mut notice = empty_notification("send_generic_notify");
    set_number(&mut notice, CODE, code);
    set_number(&mut notice, CALL_ID, call);
    set_root_attributes(&mut notice, &[(OPERATION, Some(operation)), (RESOURCE_ID, resource)]);
    notice
}

/// What all notifications have in common.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Event<'a> {
    /// The operation that it is about. [`Operation::Execute`] has a [`ResultNotice`].
    pub operation: Operation,
    /// Number of the call; 0 if there is none.
    pub call: i32,
    /// Id of the resource.
    pub resource: Option<&'a str>,
}

impl<'a> Event<'a> {
    /// Reads a notification. Returns `None` for an unknown operation.
    #[must_use]
    pub fn of(notice: &'a Document) -> Option<Event<'a>> {
        let attribute = |name| notice.attribute(notice.root(), name);
        let call = notice.integer(notice.root(), CALL_ID).unwrap_or(0);
        Some(Event { operation: Operation::named(attribute(OPERATION)?)?, call, resource: attribute(RESOURCE_ID) })
    }
}

/// The notification of an operation's result.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ResultNotice<'a> {
    /// Timeout in milliseconds; 0 for none.
    pub timeout: i32,
    /// Interval in milliseconds; 0 runs once.
    pub interval: u32,
    /// Start delay in milliseconds.
    pub start_delay: i32,
    /// Exit code of the agent.
    pub code: i32,
    /// Status of the attempt to run the agent (`enum pcmk_exec_status`).
    pub status: i32,
    /// Number of the call.
    pub call: i32,
    /// Whether the resource was removed meanwhile.
    pub deleted: bool,
    /// Start of the last run, in seconds since 1970.
    pub run: i64,
    /// Last change of the result, in seconds since 1970.
    pub changed: i64,
    /// Duration of the last run in milliseconds.
    pub execution: i32,
    /// Time in the queue in milliseconds.
    pub queue: i32,
    /// Id of the resource.
    pub resource: Option<&'a str>,
    /// Action of the agent.
    pub action: Option<&'a str>,
    /// Text from the request.
    pub user_data: Option<&'a str>,
    /// Reason of a failure.
    pub reason: Option<&'a str>,
    /// Output of the agent.
    pub output: Option<&'a str>,
}

impl<'a> ResultNotice<'a> {
    /// Reads a notification. Invalid and missing numbers are 0.
    #[must_use]
    pub fn of(notice: &'a Document) -> ResultNotice<'a> {
        let attribute = |name| notice.attribute(notice.root(), name);
        let number = |name| notice.integer(notice.root(), name).unwrap_or(0);
        let seconds = |name| attribute(name).and_then(|text| text.parse().ok()).unwrap_or(0);
        ResultNotice {
            timeout: number(TIMEOUT),
            interval: attribute(INTERVAL).and_then(|text| text.parse().ok()).unwrap_or(0),
            start_delay: number(START_DELAY),
            code: number(EXIT_CODE),
            status: number(STATUS),
            call: number(CALL_ID),
            deleted: number(DELETED) != 0,
            run: seconds(RUN),
            changed: seconds(CHANGED),
            execution: number(EXECUTION),
            queue: number(QUEUE),
            resource: attribute(RESOURCE_ID),
            action: attribute(ACTION),
            user_data: attribute(USER_DATA),
            reason: attribute(REASON),
            output: attribute(OUTPUT),
        }
    }

    /// Returns the agent's parameters in a notification.
    pub fn parameters_in(notice: &Document) -> impl Iterator<Item = (&str, &str)> {
        pairs_in(notice, notice.root())
    }
}

/// Creates the notification of an operation's result, with the agent's parameters.
#[must_use]
pub fn result(fields: &ResultNotice<'_>, parameters: &BTreeMap<String, String>) -> Document {
    let mut notice = empty_notification("send_cmd_complete_notify");
    for (name, number) in [
        (TIMEOUT, i64::from(fields.timeout)),
        (INTERVAL, fields.interval.into()),
        (START_DELAY, fields.start_delay.into()),
        (EXIT_CODE, fields.code.into()),
        (STATUS, fields.status.into()),
        (CALL_ID, fields.call.into()),
        (DELETED, fields.deleted.into()),
        (RUN, fields.run),
        (CHANGED, fields.changed),
        (EXECUTION, fields.execution.into()),
        (QUEUE, fields.queue.into()),
    ] {
        set_number(&mut notice, name, number);
    }
    let attributes = [
        (OPERATION, Some(Operation::Execute.name())),
        (RESOURCE_ID, fields.resource),
        (ACTION, fields.action),
        (USER_DATA, fields.user_data),
        (REASON, fields.reason),
        (OUTPUT, fields.output),
    ];
    set_root_attributes(&mut notice, &attributes);
    let root = notice.root();
    append_pairs(&mut notice, root, parameters);
    notice
}

/// Creates the notification that an operation has not ended, which [`super::Registration::of`] tells from a result by its class. Its
/// `execution` is the time that it has had. Without an agent in `resource`, the operation is an earlier executor's, and ends as cancelled.
#[must_use]
pub fn under_way(
    fields: &ResultNotice<'_>,
    parameters: &BTreeMap<String, String>,
    resource: &super::Registration<'_>,
) -> Document {
    let mut notice = result(fields, parameters);
    let resource = super::Registration { class: resource.class.or(Some("")), ..*resource };
    set_root_attributes(&mut notice, &resource.attributes());
    notice
}

/// Returns a notification without the agent's output, for use when it is too long to send. Returns `None` if it has no output.
#[must_use]
pub fn without_output(notice: &Document) -> Option<Document> {
    notice.attribute(notice.root(), OUTPUT)?;
    let mut shorter = notice.clone();
    shorter.remove_attribute(shorter.root(), OUTPUT);
    Some(shorter)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clients_read_what_the_executor_writes() {
        let fields = ResultNotice {
            timeout: 1,
            interval: 2,
            start_delay: 3,
            code: 4,
            status: 5,
            call: 6,
            deleted: true,
            run: 7,
            changed: 8,
            execution: 9,
            queue: 10,
            resource: Some("r"),
            action: Some("start"),
            user_data: Some("u"),
            reason: None,
            output: Some("text"),
        };
        let parameters = BTreeMap::from([("ip".to_owned(), "1".to_owned())]);
        let notice = result(&fields, &parameters);
        assert_eq!(Event::of(&notice), Some(Event { operation: Operation::Execute, call: 6, resource: Some("r") }));
        assert_eq!(ResultNotice::of(&notice), fields);
        assert_eq!(ResultNotice::parameters_in(&notice).collect::<Vec<_>>(), [("ip", "1")]);
        let shorter = without_output(&notice).expect("a notification with output");
        assert_eq!(ResultNotice::of(&shorter).output, None);
        assert!(without_output(&shorter).is_none());
        let client = new_client();
        assert_eq!(Event::of(&client).map(|event| event.operation), Some(Operation::NewClient));
    }
}

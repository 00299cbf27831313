//! Sends alerts: the executor runs alert agents when something has happened in the cluster.

use crate::connection::Connection;
use crate::types::{Event, Lrmd};
use capi_ffi::pacemaker::{Chain, KeyValue, List, Table, TextArray, entry, log, results};
use capi_ffi::{Handle, In, Text};
use core_agents::{ExecStatus, ocf};
use core_cib_model::values::expand_fraction;
use std::ffi::{CStr, c_int};
use std::time::{Duration, UNIX_EPOCH};

unsafe extern "C" {
    // libcrmcommon
    safe fn rsc_op_expected_rc(event: &Event) -> c_int;
}

/// A flag of `enum pcmk__alert_flags` and the kind's name, which alert agents receive.
type Kind = (u32, &'static str);
const NODE: Kind = (1 << 0, "node");
const FENCING: Kind = (1 << 1, "fencing");
const RESOURCE: Kind = (1 << 2, "resource");
const ATTRIBUTE: Kind = (1 << 3, "attribute");

/// Results if all alerts failed, or only some.
const ALL_FAILED: c_int = -2;
const SOME_FAILED: c_int = -1;

/// `pcmk__alert_t` (`crm/common/alerts_internal.h`).
#[repr(C)]
struct Alert<'a> {
    id: Text<'a>,
    path: Text<'a>,
    time_format: Text<'a>,
    recipient: Text<'a>,
    /// Names of attributes. Null stands for all attributes.
    attributes: TextArray<'a>,
    environment: Table<'a>,
    /// Milliseconds.
    timeout: c_int,
    /// Flags of the alert's kinds.
    kinds: u32,
}

/// The variables that describe an event, by their names without a prefix.
#[derive(Clone)]
struct Variables(Vec<(&'static str, String)>);

impl Variables {
    /// Creates variables with a caller's values. Null becomes an empty string.
    fn of(texts: &[(&'static str, Text)]) -> Variables {
        Variables(texts.iter().map(|(name, value)| (*name, value.owned().unwrap_or_default())).collect())
    }

    fn add(&mut self, name: &'static str, value: impl ToString) {
        self.0.push((name, value.to_string()));
    }

    /// Adds `timestamp_epoch` and `timestamp_usec` and, with a format, `timestamp`. `time` counts from 1970.
    fn add_timestamps(&mut self, time: Duration, format: Option<&str>) {
        if let Some(format) = format {
            self.add("timestamp", sys_os::format_time(&expand_fraction(format, time.subsec_micros()), time.as_secs()));
        }
        self.add("timestamp_epoch", time.as_secs());
        self.add("timestamp_usec", format!("{:06}", time.subsec_micros()));
    }

    /// Returns a list that has each variable twice, as `CRM_notify_NAME` and `CRM_alert_NAME`.
    fn to_list(&self) -> Chain<KeyValue> {
        let mut list = Chain::default();
        list.extend(self.0.iter().flat_map(|(name, value)| {
            ["CRM_notify", "CRM_alert"].map(|prefix| KeyValue::new(&*format!("{prefix}_{name}"), &**value))
        }));
        list
    }
}

impl Alert<'_> {
    /// Returns whether the alert is configured for this kind of event and, for an attribute change, for this attribute.
    fn is_for(&self, kind: Kind, attribute: Option<&CStr>) -> bool {
        let is_selected =
            |attribute| self.attributes.items().is_none_or(|mut names| names.any(|name| name == attribute));
        self.kinds & kind.0 != 0 && (kind != ATTRIBUTE || attribute.is_some_and(is_selected))
    }

    /// Returns the environment for the alert agent: `common`, the recipient, the timestamps and the alert's own
    /// variables.
    fn environment(&self, common: &Variables, time: Duration) -> Chain<KeyValue> {
        let mut variables = common.clone();
        variables.add("recipient", self.recipient.decoded().unwrap_or_default());
        variables.add_timestamps(time, self.time_format.decoded().as_deref());

        let mut list = variables.to_list();
        let own = self.environment.entries();
        list.extend(own.iter().filter_map(|(name, value)| Some(KeyValue::new(name.as_c_str(), value.as_deref()?))));
        list
    }

    /// Requests that the executor run the alert's agent, through the connection's function table. A negative result is an
    /// error.
    fn request(&self, connection: &Connection, environment: Chain<KeyValue>) -> c_int {
        let of_table = connection.handle.get(|lrmd| lrmd.operations.as_ref()?.exec_alert).flatten();
        let function = of_table.unwrap_or(crate::operations::exec_alert);
        // SAFETY: a backlink is null or leads to a living object; a caller's replacement takes the same arguments
        unsafe { function(Handle::from_ptr(connection.handle.as_ptr()), self.id, self.path, self.timeout, environment) }
    }
}

/// Requests that the executor run the agents of all alerts for this kind of event. Returns 0, -1 if some requests
/// failed, or -2 if all failed.
fn send_alerts(
    connection: &Connection,
    alerts: &List<Alert>,
    kind: Kind,
    attribute: Option<&CStr>,
    mut common: Variables,
) -> c_int {
    const FUNCTION: &CStr = c"exec_alert_list";
    common.add("kind", kind.1);
    common.add("version", pacemaker_client::nearest_release().version());
    let now = UNIX_EPOCH.elapsed().unwrap_or_default();

    let mut has_sent = false;
    let mut has_failed = false;
    for alert in alerts.items().filter(|alert| alert.is_for(kind, attribute)) {
        let id = alert.id.owned().unwrap_or_default();
        log!(Info, FUNCTION, "Sending {} alert via {id} to {}", kind.1, alert.recipient.decoded().unwrap_or_default());

        let code = alert.request(connection, alert.environment(&common, now));
        if code < 0 {
            log!(Error, FUNCTION, "Could not execute alert {id}: {} | rc={code}", results::describe(code));
            has_failed = true;
        } else {
            has_sent = true;
        }
    }

    match (has_failed, has_sent) {
        (false, _) => 0,
        (true, true) => SOME_FAILED,
        (true, false) => ALL_FAILED,
    }
}

/// Returns the alert variables for an operation's result. Returns `None` for a probe with the expected result.
fn operation_variables(node: Text, event: &Event) -> Option<Variables> {
    let expected = rsc_op_expected_rc(event);
    let is_monitor = event.action.decoded().is_some_and(|action| action.eq_ignore_ascii_case("monitor"));
    if event.interval == 0 && expected == event.code && is_monitor {
        return None;
    }

    let status = ExecStatus::of(event.status);
    let timed_out = status == ExecStatus::Timeout;
    // for a recurring operation that timed out, the executor reports no execution time
    let execution = if timed_out && event.execution == 0 { event.timeout } else { event.execution.cast_signed() };

    let mut variables =
        Variables::of(&[("node", node), ("rsc", event.resource.as_text()), ("task", event.action.as_text())]);
    variables.add("interval", event.interval);
    variables.add("target_rc", expected);
    variables.add("status", event.status);
    variables.add("rc", event.code);
    variables.add("exec_time", execution);
    variables.add("desc", if status == ExecStatus::Done { ocf::describe(event.code) } else { status.name() });
    Some(variables)
}

/// Sends alerts about a changed node attribute. Returns 0, -1 if some alerts failed, or -2 if all failed.
#[entry(on_panic = ALL_FAILED)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_send_attribute_alert(
    lrmd: Handle<Lrmd>,
    alerts: List<Alert>,
    node: Text,
    id: u32,
    name: Text,
    value: Text,
) -> c_int {
    let Some(connection) = lrmd.state() else { return ALL_FAILED };

    let mut variables = Variables::of(&[("node", node)]);
    variables.add("nodeid", id.cast_signed());
    variables.add("attribute_name", name.decoded().unwrap_or_default());
    variables.add("attribute_value", value.decoded().unwrap_or_default());
    send_alerts(&connection, &alerts, ATTRIBUTE, name.to_c_string().as_deref(), variables)
}

/// Sends alerts about a node that joined or left. Returns the same as `lrmd_send_attribute_alert()`.
#[entry(on_panic = ALL_FAILED)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_send_node_alert(
    lrmd: Handle<Lrmd>,
    alerts: List<Alert>,
    node: Text,
    id: u32,
    state: Text,
) -> c_int {
    let Some(connection) = lrmd.state() else { return ALL_FAILED };

    let mut variables = Variables::of(&[("node", node), ("desc", state)]);
    variables.add("nodeid", id.cast_signed());
    send_alerts(&connection, &alerts, NODE, None, variables)
}

/// Sends alerts about a fencing result. Returns the same as `lrmd_send_attribute_alert()`.
#[entry(on_panic = ALL_FAILED)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_send_fencing_alert(
    lrmd: Handle<Lrmd>,
    alerts: List<Alert>,
    target: Text,
    task: Text,
    description: Text,
    code: c_int,
) -> c_int {
    let Some(connection) = lrmd.state() else { return ALL_FAILED };

    let mut variables = Variables::of(&[("node", target), ("task", task), ("desc", description)]);
    variables.add("rc", code);
    send_alerts(&connection, &alerts, FENCING, None, variables)
}

/// Sends alerts about an operation's result. Returns the same as `lrmd_send_attribute_alert()`.
#[entry(on_panic = ALL_FAILED)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_send_resource_alert(
    lrmd: Handle<Lrmd>,
    alerts: List<Alert>,
    node: Text,
    event: In<Event>,
) -> c_int {
    let (Some(connection), Some(event)) = (lrmd.state(), event) else { return ALL_FAILED };
    operation_variables(node, event).map_or(0, |variables| send_alerts(&connection, &alerts, RESOURCE, None, variables))
}

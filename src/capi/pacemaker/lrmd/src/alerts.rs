//! Sends alerts: the executor runs alert agents when something has happened in the cluster.

use crate::types::{Event, Lrmd};
use capi_ffi::pacemaker::{Builder, KeyValue, c_text, entry, log, results, text};
use core_agents::{ExecStatus, ocf};
use core_cib_model::values::expand_fraction;
use glib_sys::{GHashTable, GList, gpointer};
use std::ffi::{CStr, CString, c_char, c_int};
use std::ptr::null_mut;
use std::time::{Duration, UNIX_EPOCH};

unsafe extern "C" {
    // libcrmcommon
    fn rsc_op_expected_rc(event: *mut Event) -> c_int;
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
struct Alert {
    id: *mut c_char,
    path: *mut c_char,
    time_format: *mut c_char,
    recipient: *mut c_char,
    /// Names of attributes, terminated by null. Null stands for all attributes.
    attributes: *mut *mut c_char,
    environment: *mut GHashTable,
    /// Milliseconds.
    timeout: c_int,
    /// Flags of the alert's kinds.
    kinds: u32,
}

/// Keys and values that Rust code owns.
struct Pairs(Vec<(CString, CString)>);

impl Pairs {
    /// Returns a copy as a C list, for a function that frees it.
    fn to_list(&self) -> *mut KeyValue {
        let mut head = null_mut();
        // SAFETY: a local variable
        let mut builder = unsafe { Builder::pairs(&raw mut head) };
        for (key, value) in &self.0 {
            builder.pair(Some(key), Some(value));
        }
        head
    }

    /// Adds a variable for an alert agent twice, as `CRM_notify_NAME` and `CRM_alert_NAME`.
    fn add(&mut self, name: &str, value: &str) {
        for prefix in ["CRM_notify", "CRM_alert"] {
            self.0.push((c_text(&format!("{prefix}_{name}")), c_text(value)));
        }
    }
}

/// Adds the variables `timestamp_epoch` and `timestamp_usec` and, with a format, `timestamp`. `time` counts from 1970.
fn add_timestamps(variables: &mut Pairs, time: Duration, format: Option<&str>) {
    if let Some(format) = format {
        variables
            .add("timestamp", &sys_os::format_time(&expand_fraction(format, time.subsec_micros()), time.as_secs()));
    }
    variables.add("timestamp_epoch", &time.as_secs().to_string());
    variables.add("timestamp_usec", &format!("{:06}", time.subsec_micros()));
}

/// Copies an entry of an alert's environment to the [`Pairs`] in `variables`, for `g_hash_table_foreach()`. Skips null.
unsafe extern "C" fn add_variable(name: gpointer, value: gpointer, variables: gpointer) {
    if name.is_null() || value.is_null() {
        return;
    }
    // SAFETY: g_hash_table_foreach(): strings of the alert's table, and the list passed with them
    unsafe {
        let variables = &mut *variables.cast::<Pairs>();
        variables.0.push((CStr::from_ptr(name.cast()).to_owned(), CStr::from_ptr(value.cast()).to_owned()));
    }
}

impl Alert {
    /// Returns whether the alert is configured for this kind of event and, for an attribute change, for this attribute.
    ///
    /// # Safety
    /// The alert is valid, as libcrmcommon creates it.
    unsafe fn is_for(&self, kind: Kind, attribute: Option<&CStr>) -> bool {
        let named = |attribute: &CStr| {
            // SAFETY: not null: names, terminated by null
            let names = (0..).map(|index| unsafe { *self.attributes.add(index) });
            // SAFETY: strings
            names.take_while(|name| !name.is_null()).any(|name| unsafe { CStr::from_ptr(name) } == attribute)
        };
        self.kinds & kind.0 != 0
            && (kind != ATTRIBUTE || attribute.is_some_and(|attribute| self.attributes.is_null() || named(attribute)))
    }

    /// Returns the environment for the alert agent: `common`, the recipient, the timestamps and the alert's own
    /// variables.
    ///
    /// # Safety
    /// The alert is valid, as libcrmcommon creates it.
    unsafe fn variables(&self, common: &Pairs, time: Duration) -> Pairs {
        let mut variables = Pairs(common.0.clone());
        // SAFETY: null or strings; null or a table
        unsafe {
            variables.add("recipient", &text(self.recipient).unwrap_or_default());
            add_timestamps(&mut variables, time, text(self.time_format).as_deref());
            if !self.environment.is_null() {
                glib_sys::g_hash_table_foreach(self.environment, Some(add_variable), (&raw mut variables).cast());
            }
        }
        variables
    }
}

/// Requests that the executor run the agents of all alerts for this kind of event. Returns 0, -1 if some requests
/// failed, or -2 if all failed.
///
/// # Safety
/// `lrmd` is of this library; `list` is null or a list of alerts.
unsafe fn send_alerts(
    lrmd: *mut Lrmd,
    list: *mut GList,
    kind: Kind,
    attribute: Option<&CStr>,
    mut common: Pairs,
) -> c_int {
    const FUNCTION: &CStr = c"exec_alert_list";
    common.add("kind", kind.1);
    common.add("version", &pacemaker_client::nearest_release().version().to_string());
    let now = UNIX_EPOCH.elapsed().unwrap_or_default();
    let (mut sent, mut failed) = (false, false);
    // SAFETY: null or an element of a list, by the caller's contract
    let elements = std::iter::successors(unsafe { list.as_ref() }, |each| unsafe { each.next.as_ref() });
    for element in elements {
        // SAFETY: the list's data are alerts
        let Some(alert) = (unsafe { element.data.cast::<Alert>().as_ref() }) else { continue };
        // SAFETY: a valid alert
        if !unsafe { alert.is_for(kind, attribute) } {
            continue;
        }
        // SAFETY: a valid alert
        let (id, to, variables) = unsafe {
            let variables = alert.variables(&common, now);
            (text(alert.id).unwrap_or_default(), text(alert.recipient).unwrap_or_default(), variables)
        };
        log!(Info, FUNCTION, "Sending {} alert via {id} to {to}", kind.1);
        // SAFETY: of this library, by the caller's contract; the called function frees the list
        let code = unsafe { request_alert(lrmd, alert, variables.to_list()) };
        if code < 0 {
            log!(Error, FUNCTION, "Could not execute alert {id}: {} | rc={code}", results::describe(code));
            failed = true;
        } else {
            sent = true;
        }
    }
    match (failed, sent) {
        (false, _) => 0,
        (true, true) => SOME_FAILED,
        (true, false) => ALL_FAILED,
    }
}

/// Requests that the executor run one alert's agent, through the connection's function table. A negative result is an
/// error.
///
/// # Safety
/// `lrmd` is of this library. `variables` is a list, which is freed.
unsafe fn request_alert(lrmd: *mut Lrmd, alert: &Alert, variables: *mut KeyValue) -> c_int {
    // SAFETY: of this library; a caller may have replaced the function in its table
    unsafe {
        let operations = lrmd.as_ref().and_then(|lrmd| lrmd.operations.as_ref());
        let function = operations.and_then(|operations| operations.exec_alert);
        let function = function.unwrap_or(crate::operations::exec_alert);
        function(lrmd, alert.id, alert.path, alert.timeout, variables)
    }
}

/// Returns variables with a caller's values. Null becomes an empty string.
///
/// # Safety
/// The values are null or strings.
unsafe fn variables_of<const N: usize>(pairs: [(&str, *const c_char); N]) -> Pairs {
    let mut variables = Pairs(Vec::new());
    for (name, value) in pairs {
        // SAFETY: null or a string, by the caller's contract
        variables.add(name, &unsafe { text(value) }.unwrap_or_default());
    }
    variables
}

/// Returns the alert variables for an operation's result. Returns `None` for a probe with the expected result.
///
/// # Safety
/// `event` is an event of this library.
unsafe fn operation_variables(node: *const c_char, event: *mut Event) -> Option<Pairs> {
    // SAFETY: rsc_op_expected_rc(): an event
    let expected = unsafe { rsc_op_expected_rc(event) };
    // SAFETY: an event, by the caller's contract
    let event = unsafe { event.as_ref() }?;
    // SAFETY: null or a string
    let is_monitor = unsafe { text(event.action) }.is_some_and(|action| action.eq_ignore_ascii_case("monitor"));
    if event.interval == 0 && expected == event.code && is_monitor {
        return None;
    }
    // SAFETY: null or strings
    let mut variables = unsafe {
        variables_of([("node", node), ("rsc", event.resource.cast_const()), ("task", event.action.cast_const())])
    };
    let status = ExecStatus::of(event.status);
    let timed_out = status == ExecStatus::Timeout;
    // for a recurring operation that timed out, the executor reports no execution time
    let execution = if timed_out && event.execution == 0 { event.timeout } else { event.execution.cast_signed() };
    variables.add("interval", &event.interval.to_string());
    variables.add("target_rc", &expected.to_string());
    variables.add("status", &event.status.to_string());
    variables.add("rc", &event.code.to_string());
    variables.add("exec_time", &execution.to_string());
    variables.add("desc", if status == ExecStatus::Done { ocf::describe(event.code) } else { status.name() });
    Some(variables)
}

/// Sends alerts about a changed node attribute. Returns 0, -1 if some alerts failed, or -2 if all failed.
///
/// # Safety
/// `lrmd` is null or of this library; `list` is null or a list of alerts; the texts are null or strings.
#[entry(on_panic = ALL_FAILED)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_send_attribute_alert(
    lrmd: *mut Lrmd,
    list: *mut GList,
    node: *const c_char,
    id: u32,
    name: *const c_char,
    value: *const c_char,
) -> c_int {
    if lrmd.is_null() {
        return ALL_FAILED;
    }
    // SAFETY: the caller's contract
    unsafe {
        let mut variables = variables_of([("node", node)]);
        variables.add("nodeid", &id.cast_signed().to_string());
        variables.0.append(&mut variables_of([("attribute_name", name), ("attribute_value", value)]).0);
        let name: Option<CString> = if name.is_null() { None } else { Some(CStr::from_ptr(name).to_owned()) };
        send_alerts(lrmd, list, ATTRIBUTE, name.as_deref(), variables)
    }
}

/// Sends alerts about a node that joined or left. Returns the same as `lrmd_send_attribute_alert()`.
///
/// # Safety
/// As `lrmd_send_attribute_alert()`.
#[entry(on_panic = ALL_FAILED)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_send_node_alert(
    lrmd: *mut Lrmd,
    list: *mut GList,
    node: *const c_char,
    id: u32,
    state: *const c_char,
) -> c_int {
    if lrmd.is_null() {
        return ALL_FAILED;
    }
    // SAFETY: the caller's contract
    unsafe {
        let mut variables = variables_of([("node", node), ("desc", state)]);
        variables.add("nodeid", &id.cast_signed().to_string());
        send_alerts(lrmd, list, NODE, None, variables)
    }
}

/// Sends alerts about a fencing result. Returns the same as `lrmd_send_attribute_alert()`.
///
/// # Safety
/// As `lrmd_send_attribute_alert()`.
#[entry(on_panic = ALL_FAILED)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_send_fencing_alert(
    lrmd: *mut Lrmd,
    list: *mut GList,
    target: *const c_char,
    task: *const c_char,
    description: *const c_char,
    code: c_int,
) -> c_int {
    if lrmd.is_null() {
        return ALL_FAILED;
    }
    // SAFETY: the caller's contract
    unsafe {
        let mut variables = variables_of([("node", target), ("task", task), ("desc", description)]);
        variables.add("rc", &code.to_string());
        send_alerts(lrmd, list, FENCING, None, variables)
    }
}

/// Sends alerts about an operation's result. Returns the same as `lrmd_send_attribute_alert()`.
///
/// # Safety
/// As `lrmd_send_attribute_alert()`; `event` is an event of this library.
#[entry(on_panic = ALL_FAILED)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd_send_resource_alert(
    lrmd: *mut Lrmd,
    list: *mut GList,
    node: *const c_char,
    event: *mut Event,
) -> c_int {
    if lrmd.is_null() || event.is_null() {
        return ALL_FAILED;
    }
    // SAFETY: the caller's contract
    unsafe {
        operation_variables(node, event).map_or(0, |variables| send_alerts(lrmd, list, RESOURCE, None, variables))
    }
}

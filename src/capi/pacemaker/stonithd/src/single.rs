//! Functions that connect to the fencer for a single request.
//!
//! `stonith_api_kick()` and `stonith_api_time()` are for programs such as dlm_controld, which load this library at run time. They
//! write to syslog, because such programs do not set up pacemaker's log.

use crate::client::{Answer, Client, ENOTCONN};
use crate::new;
use crate::types::Stonith;
use capi_ffi::pacemaker::{c_text, entry, log, results::describe};
use capi_ffi::{Handle, Text};
use core_agents::targets_in;
use core_messages::fencer::{Options, Request, State};
use glib_sys::{GFALSE, gboolean};
use std::ffi::{CStr, c_int};
use std::mem::MaybeUninit;
use std::rc::Rc;
use std::time::{SystemTime, UNIX_EPOCH};

/// Name of the connections.
const NAME: &str = "stonith-api";
/// Id of the device with which nodes fence themselves by their watchdog.
const WATCHDOG: &str = "watchdog";
/// Timeout of a request for the history in seconds.
const HISTORY_TIMEOUT: c_int = 120;

/// A connection for one request. It ends on drop.
struct Connection {
    client: Rc<Client>,
}

impl Connection {
    /// Connects to the fencer.
    ///
    /// # Errors
    /// A negative errno.
    fn open() -> Result<Connection, c_int> {
        let connection = Connection { client: new::create().ok_or(-libc::ENOMEM)? };
        // Asking for the descriptor keeps the connection out of the main loop.
        connection.client.connect(Some(NAME), Some(&mut MaybeUninit::uninit()))?;
        Ok(connection)
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        new::delete(&self.client);
    }
}

/// Writes a line to syslog, for a function of this library.
fn write_syslog(priority: c_int, function: &str, line: &str) {
    let line = c_text(&format!("{function}: {line}"));
    // SAFETY: syslog(3): the format takes one string
    unsafe { libc::syslog(priority, c"%s".as_ptr(), line.as_ptr()) };
}

/// A node as a caller names it: by its id or its name.
struct Node {
    id: u32,
    name: Option<String>,
}

impl Node {
    /// Returns the target for a request, and the option that says what it is.
    fn target(&self) -> (String, Options) {
        let options = if self.name.is_none() && self.id > 0 { Options::NODE_ID } else { Options::empty() };
        (self.name.clone().unwrap_or_else(|| self.id.to_string()), options | Options::SYNCHRONOUS)
    }

    /// Returns `ID/NAME` for syslog lines.
    fn describe(&self) -> String {
        format!("{}/{}", self.id, self.name.as_deref().unwrap_or("(null)"))
    }
}

/// Fences a node and waits for the end. Returns 0 or a negative errno.
fn kick(node: &Node, timeout: c_int, action: &str) -> c_int {
    const FUNCTION: &str = "stonith_api_kick";
    let described = node.describe();
    let connection = match Connection::open() {
        Ok(connection) => connection,
        Err(code) => {
            let reason = format!("{} ({code})", describe(code));
            let line = format!("Connection failed, could not kick ({action}) node {described} : {reason}");
            write_syslog(libc::LOG_ERR, FUNCTION, &line);
            return code;
        }
    };
    let (target, options) = node.target();
    let request = Request::Fence { target: target.into(), action: action.to_owned(), tolerance: 0, delay: 0 };
    let code = connection.client.send(request, (options | Options::ALLOW_SELF).bits(), timeout);
    if code == 0 {
        write_syslog(libc::LOG_NOTICE, FUNCTION, &format!("Node {described} kicked: {action}"));
    } else {
        let line = format!("Could not kick ({action}) node {described} : {} ({code})", describe(code));
        write_syslog(libc::LOG_ERR, FUNCTION, &line);
    }
    code
}

/// Returns when a node was last fenced successfully, in seconds since 1970, or 0. With `in_progress`, returns the
/// current time if the node is being fenced, and otherwise 0.
fn last_fenced(node: &Node, in_progress: bool) -> Result<i64, c_int> {
    let connection = Connection::open()?;
    let (target, options) = node.target();
    let answer =
        connection.client.request(Request::History { target: Some(target.into()) }, options.bits(), HISTORY_TIMEOUT)?;
    let Answer::Done(reply) = &answer else { return Err(ENOTCONN) };
    if !reply.result.is_success() {
        return Err(answer.code());
    }
    let operations = reply.history();
    if in_progress {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |now| now.as_secs().cast_signed());
        return Ok(if operations.iter().any(|operation| !operation.state.has_ended()) { now } else { 0 });
    }
    let successful = operations.iter().filter(|operation| operation.state == State::Done);
    Ok(successful.map(|operation| operation.ended.0).max().unwrap_or(0))
}

/// Queries the fencer whether the watchdog device covers a node; an empty list covers all. Returns false if there is no
/// such device or the query fails.
fn uses_watchdog_fencing(client: &Client, node: &str) -> bool {
    const FUNCTION: &CStr = c"stonith__watchdog_fencing_enabled_for_node_api";
    let request = Request::Execute { device: WATCHDOG.to_owned(), action: "list".to_owned(), target: None };
    let answer = client.request(request, Options::SYNCHRONOUS.bits(), 0);
    match &answer {
        // without a list, all nodes do
        Ok(Answer::Done(reply)) if reply.result.is_success() => reply.result.output.as_deref().is_some_and(|list| {
            list.is_empty() || targets_in(list).iter().any(|target| target.eq_ignore_ascii_case(node))
        }),
        _ => {
            let code = answer.map_or_else(|code| code, |answer| answer.code());
            if code == -libc::ENODEV {
                log!(Notice, FUNCTION, "Cluster does not have watchdog fencing device");
            } else {
                log!(Warning, FUNCTION, "Could not check for watchdog fencing device: {}", describe(code));
            }
            false
        }
    }
}

/// Does the same over a connection of its own.
fn uses_watchdog_fencing_alone(node: &str) -> bool {
    Connection::open().is_ok_and(|connection| uses_watchdog_fencing(&connection.client, node))
}

/// Fences a node, given by its id or its name, and waits for the end. Returns 0 or a negative errno.
#[entry(on_panic = -libc::EPROTO)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_api_kick(node: u32, name: Text, timeout: c_int, off: bool) -> c_int {
    // SAFETY: openlog(3): a string that lives as long as the library
    unsafe {
        libc::openlog(c"stonith-api".as_ptr(), libc::LOG_CONS | libc::LOG_NDELAY | libc::LOG_PID, libc::LOG_DAEMON);
    };
    let node = Node { id: node, name: name.owned() };
    kick(&node, timeout, if off { "off" } else { "reboot" })
}

/// Returns when a node, given by its id or its name, was last fenced successfully, or 0. If `in_progress` is set, returns the
/// current time if the node is being fenced, and else 0.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith_api_time(node: u32, name: Text, in_progress: bool) -> libc::time_t {
    const FUNCTION: &str = "stonith_api_time";
    let node = Node { id: node, name: name.owned() };
    let described = node.describe();
    match last_fenced(&node, in_progress) {
        Ok(0) => 0,
        Ok(when) => {
            write_syslog(libc::LOG_INFO, FUNCTION, &format!("Node {described} last kicked at: {when}"));
            when
        }
        Err(code) => {
            let line = format!("Could not retrieve fence history for {described}: {} ({code})", describe(code));
            write_syslog(libc::LOG_ERR, FUNCTION, &line);
            0
        }
    }
}

/// Returns whether a node fences itself by its watchdog.
#[entry(on_panic = GFALSE, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__watchdog_fencing_enabled_for_node(node: Text) -> gboolean {
    uses_watchdog_fencing_alone(&node.decoded().unwrap_or_default()).into()
}

/// Like `stonith__watchdog_fencing_enabled_for_node()`, with an existing connection. Connects it if necessary.
#[entry(on_panic = GFALSE, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__watchdog_fencing_enabled_for_node_api(
    st: Handle<Stonith>,
    node: Text,
) -> gboolean {
    let node = node.decoded().unwrap_or_default();
    let Some(client) = st.state() else { return uses_watchdog_fencing_alone(&node).into() };

    let is_connected = client.is_connected() || client.connect(Some(NAME), None).is_ok();
    (is_connected && uses_watchdog_fencing(&client, &node)).into()
}

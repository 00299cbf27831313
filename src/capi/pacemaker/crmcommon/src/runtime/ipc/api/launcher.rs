//! Requests to pacemakerd, and its answers (`crm/common/ipc_pacemakerd.h`). sbd resets the node if they stay away.

use super::event::{Storage, Zeroed, status_of};
use super::{Api, Expect, code_of};
use crate::runtime::ipc::own_request;
use capi_ffi::pacemaker::entry;
use capi_ffi::pacemaker::results::RC_ERROR;
use capi_ffi::{Handle, Text};
use core_messages::client::{Answer, Call, Fault, LauncherAnswer};
use core_messages::controller::task;
use core_messages::launcher::{NAME, STOP};
use core_types::Change;
use core_xml::Document;
use std::ffi::{CStr, c_char, c_int, c_uint};

/// The names of the values of `enum pcmk_pacemakerd_state`.
const STATES: &[&CStr] =
    &[c"init", c"starting_daemons", c"wait_for_ping", c"running", c"shutting_down", c"shutdown_complete", c"remote"];
/// `pcmk_pacemakerd_state_invalid`.
const INVALID: c_int = -1;

/// `pcmk_pacemakerd_api_reply_t`.
#[repr(C)]
struct Reply {
    /// `enum pcmk_pacemakerd_api_reply`; 0 is unknown.
    kind: c_uint,
    data: Data,
}

// SAFETY: it has only numbers and pointers
unsafe impl Zeroed for Reply {}

#[repr(C)]
union Data {
    ping: Ping,
    stop_code: c_int,
}

#[derive(Clone, Copy)]
#[repr(C)]
struct Ping {
    part: *const c_char,
    state: c_int,
    last_success: libc::time_t,
    code: c_int,
}

/// Returns the names of the states that the host's release has.
fn states() -> &'static [&'static CStr] {
    let has_last = cfg!(pacemaker_3) || pacemaker_client::nearest_release().has(Change::LauncherStateRemote);
    if has_last { STATES } else { &STATES[..STATES.len() - 1] }
}

fn state_named(name: Option<&str>) -> c_int {
    (0..)
        .zip(states())
        .find(|(_, state)| Some(state.to_bytes()) == name.map(str::as_bytes))
        .map_or(INVALID, |(number, _)| number)
}

impl Reply {
    fn fill<'a>(&mut self, message: &'a Document, storage: &mut Storage) -> Result<(), Fault<'a>> {
        self.kind = match Answer::of(message, NAME)?.of_launcher()? {
            LauncherAnswer::State(status, last_success) => {
                let code =
                    if status.result.is_some_and(|result| result.eq_ignore_ascii_case("ok")) { 0 } else { RC_ERROR };
                self.data.ping =
                    Ping { part: storage.text(status.part), state: state_named(status.state), last_success, code };
                1
            }
            LauncherAnswer::Stop(code) => {
                self.data.stop_code = code;
                2
            }
        };
        Ok(())
    }
}

/// Passes one of pacemakerd's messages to the callback.
pub(super) fn deliver(api: &Api, message: &Document) {
    let (mut reply, mut storage) = (Reply::zeroed(), Storage::default());
    api.deliver(status_of(reply.fill(message, &mut storage), NAME), &mut reply);
}

/// Sends a request under a client's name, by default under the program's. pacemakerd recognises sbd by it.
fn ask(api: Handle<Api>, task: &str, client: Text) -> c_int {
    let Some(api) = api.state() else { return libc::EINVAL };
    let client = client.decoded();
    let call = Call { task: Some(task), to: Some(NAME), client: client.as_deref(), ..Call::default() };
    let request = own_request(NAME, call, None);

    code_of(api.send(&request, Expect::Reply))
}

/// Asks for pacemakerd's state.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_pacemakerd_api_ping(api: Handle<Api>, client: Text) -> c_int {
    ask(api, task::PING, client)
}

/// Asks pacemakerd to stop all daemons.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_pacemakerd_api_shutdown(api: Handle<Api>, client: Text) -> c_int {
    ask(api, STOP, client)
}

/// Returns the state with this name.
#[entry(on_panic = INVALID)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_pacemakerd_api_daemon_state_text2enum(name: Text) -> c_int {
    state_named(name.decoded().as_deref())
}

/// Returns a state's name.
#[entry(on_panic = c"invalid".as_ptr())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_pacemakerd_api_daemon_state_enum2text(state: c_int) -> *const c_char {
    usize::try_from(state).ok().and_then(|state| states().get(state)).unwrap_or(&c"invalid").as_ptr()
}

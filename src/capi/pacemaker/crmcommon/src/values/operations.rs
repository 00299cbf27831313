//! Keys, results and elements of operations (`util.h`; `actions.h` and `probes.h` of 3.0).

use super::agents::class_of;
use capi_ffi::pacemaker::{Table, c_text, malloc_text};
use capi_ffi::{In, Out, Text, entry, log, write_optional, write_with};
use core_agents::{ExecStatus, has_failed, is_impossible, is_probe, records_parameters, split_operation_key};
use core_cib_model::status::names;
use core_messages::controller::TransitionKey;
use core_types::leading_integer;
use core_xml::{is_name, sanitize_id};
use glib_sys::gboolean;
use std::ffi::{CStr, c_char, c_int, c_uint};
use std::ptr::{null, null_mut};
use sys_xml::live::Node;

/// Length of a UUID as text.
const UUID_LENGTH: usize = 36;

/// The beginning of `lrmd_event_data_t`, which is the same in both generations.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Event<'a> {
    kind: c_uint,
    resource: *const c_char,
    task: *const c_char,
    /// Null, or the transition key.
    user_data: Text<'a>,
    call_id: c_int,
    timeout: c_int,
    interval: c_uint,
    start_delay: c_int,
    is_deleted: c_int,
    code: c_int,
    status: c_int,
}

/// The caller's places for the parts of a transition key. Each may be null.
struct KeyPlaces<'a> {
    uuid: Out<'a, *mut c_char>,
    transition: Out<'a, c_int>,
    action: Out<'a, c_int>,
    expected_code: Out<'a, c_int>,
}

impl KeyPlaces<'_> {
    /// Stores the parts of a key, or null and -1 if it is invalid. Returns whether it is valid.
    fn decode(self, text: &str) -> bool {
        let key = TransitionKey::parse(text);
        let key = key.as_ref().and_then(|key| {
            // short ids are padded with blanks
            let uuid: String = key.controller.split_ascii_whitespace().next()?.chars().take(UUID_LENGTH).collect();
            Some((uuid, [key.transition.try_into().ok()?, key.action.try_into().ok()?, key.expected_code]))
        });
        let [transition, action, expected_code] = key.as_ref().map_or([-1; 3], |(_, numbers)| *numbers);

        write_with(self.uuid, || key.as_ref().map_or(null_mut(), |(uuid, _)| malloc_text(uuid)));
        write_optional(self.transition, transition);
        write_optional(self.action, action);
        write_optional(self.expected_code, expected_code);

        if key.is_none() {
            log!(Error, c"decode_transition_key", "Invalid transition key '{text}'");
        }
        key.is_some()
    }
}

/// Replaces the characters that an id cannot have. 3.0 replaces all that no name of XML has.
fn valid_id(id: &str) -> String {
    if !cfg!(pacemaker_3) {
        return sanitize_id(id);
    }
    let valid = |(place, letter): (usize, char)| match place {
        0 if !is_name(&letter.to_string()) => '_',
        _ if !is_name(&format!("_{letter}")) => '.',
        _ => letter,
    };
    id.char_indices().map(valid).collect()
}

/// Returns the number in an attribute.
fn number(entry: Node, name: &CStr) -> Option<i64> {
    Some(leading_integer(&entry.value(name)?.to_string_lossy())?.0)
}

/// Returns whether an entry of a history is a probe.
fn is_probe_entry(entry: Node) -> bool {
    let interval = u32::try_from(number(entry, c"interval").unwrap_or(0).max(0)).unwrap_or(u32::MAX);
    entry.value(c"operation").is_some_and(|task| is_probe(&task.to_string_lossy(), interval))
}

/// Splits an operation's key. The results are null and 0 if it is invalid.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn parse_op_key(
    key: Text,
    resource: Out<*mut c_char>,
    task: Out<*mut c_char>,
    interval: Out<c_uint>,
) -> gboolean {
    let key = key.decoded().unwrap_or_default();
    let parts = split_operation_key(&key);

    write_with(resource, || parts.map_or(null_mut(), |(resource, ..)| malloc_text(resource)));
    write_with(task, || parts.map_or(null_mut(), |(_, task, _)| malloc_text(task)));
    write_optional(interval, parts.map_or(0, |(.., interval)| interval));

    parts.is_some().into()
}

/// Splits a transition key.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn decode_transition_key(
    key: Text,
    uuid: Out<*mut c_char>,
    transition: Out<c_int>,
    action: Out<c_int>,
    expected_code: Out<c_int>,
) -> gboolean {
    KeyPlaces { uuid, transition, action, expected_code }.decode(&key.decoded().unwrap_or_default()).into()
}

/// Splits a result with its transition key.
#[entry(on_panic = 0)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn decode_transition_magic(
    magic: Text,
    uuid: Out<*mut c_char>,
    transition: Out<c_int>,
    action: Out<c_int>,
    status: Out<c_int>,
    code: Out<c_int>,
    expected_code: Out<c_int>,
) -> gboolean {
    let magic = magic.decoded().unwrap_or_default();
    let Some((found_status, found_code, key)) = TransitionKey::split_magic(&magic) else {
        log!(Warning, c"decode_transition_magic", "Transition information '{magic}' incomplete");
        return 0;
    };

    write_optional(status, found_status);
    write_optional(code, found_code);
    KeyPlaces { uuid, transition, action, expected_code }.decode(key).into()
}

/// Returns the exit code that an operation's transition key expects.
#[entry(on_panic = -1)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn rsc_op_expected_rc(event: In<Event>) -> c_int {
    let key = event.and_then(|event| event.user_data.decoded());
    key.map_or(0, |key| TransitionKey::parse_expected_code(&key).unwrap_or(-1))
}

/// Returns whether an operation has failed.
#[entry(on_panic = 1)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn did_rsc_op_fail(event: In<Event>, expected_code: c_int) -> gboolean {
    event.is_none_or(|event| has_failed(ExecStatus::of(event.status), event.code, expected_code)).into()
}

/// Returns whether an operation's entry needs the agent's metadata.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_op_needs_metadata(class: Text, task: Text) -> bool {
    let class = class.decoded();
    let task = task.decoded();
    (class.is_some() || task.is_some())
        && class.is_none_or(|class| class_of(&class).has_parameters())
        && task.is_none_or(|task| records_parameters(&task))
}

/// Creates the element that configures an operation.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_create_op_xml(
    parent: Option<Node>,
    prefix: Text,
    task: Text,
    interval: Text,
    timeout: Text,
) -> Option<Node> {
    let [prefix, task, interval, timeout] = [prefix, task, interval, timeout].map(Text::owned);
    let (Some(prefix), Some(task), Some(interval)) = (prefix, task, interval) else { return None };
    let operation = parent.map_or_else(|| Node::new_root(c"op"), |parent| parent.append_element(c"op"))?;
    let id = valid_id(&format!("{prefix}-{task}-{interval}"));
    for (name, value) in
        [(c"id", Some(id)), (c"interval", Some(interval)), (c"name", Some(task)), (c"timeout", timeout)]
    {
        if let Some(value) = value {
            operation.set(name, c_text(&value));
        }
    }
    Some(operation)
}

/// Returns whether an action is a probe.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_is_probe(task: Text, interval: c_uint) -> bool {
    task.decoded().is_some_and(|task| is_probe(&task, interval))
}

/// Returns whether an entry of a history is a probe.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_xe_is_probe(entry: Option<Node>) -> bool {
    entry.is_some_and(is_probe_entry)
}

/// Returns whether an entry is a probe that shows that the resource cannot run on its node.
#[entry(on_panic = false)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_xe_mask_probe_failure(entry: Option<Node>) -> bool {
    let field = |name| entry.and_then(|entry| number(entry, &c_text(name))?.try_into().ok()).unwrap_or(0);
    entry.is_some_and(is_probe_entry) && is_impossible(field(names::OP_STATUS), field(names::RC_CODE))
}

/// Returns the name of a meta-attribute's parameter for free(3).
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_meta_name(name: Text) -> *mut c_char {
    name.decoded().map_or(null_mut(), |name| malloc_text(&core_cib_model::values::meta_parameter(&name)))
}

/// Returns the value of a meta-attribute's parameter in a table.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_meta_value(table: Table, name: Text) -> *const c_char {
    name.decoded().map_or(null(), |name| table.value_ptr(&core_cib_model::values::meta_parameter(&name)))
}

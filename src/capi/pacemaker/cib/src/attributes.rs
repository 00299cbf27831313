//! Reads and writes attributes of nodes and of the cluster: names and values in sets of the CIB.
//!
//! Counterpart: `lib/cib/cib_attrs.c` (2.1.5).

use crate::codes::EINVAL;
use crate::connection::Connection;
use crate::printer::{Printer, ToolOutput};
use crate::requests::call_options;
use crate::types::Cib;
use crate::xml::{XmlOut, to_node};
use capi_ffi::pacemaker::{CText, entry, results};
use capi_ffi::{Handle, In, Text};
use core_cib::attribute::{AttributeError, Location, Node, Store};
use core_messages::{
    cib::{CallOptions, Command},
    results::Code,
};
use core_types::text::to_bytes;
use core_xml::Document;
use glib_sys::{GFALSE, gboolean};
use std::ffi::c_int;
use std::rc::Rc;

/// Standard code for invalid arguments.
const INVALID: c_int = libc::EINVAL;

/// A caller's connection, and the destination of its messages.
pub(crate) struct Caller {
    cib: Option<Rc<Connection>>,
    printer: Printer,
}

impl Store for Caller {
    fn perform(&mut self, command: Command) -> Result<Option<Document>, Code> {
        let cib = self.cib.as_ref().ok_or(Code::new(EINVAL))?;
        let (code, output) = cib.submit(Some(command)).into_parts();
        if code < 0 { Err(Code::new(code)) } else { Ok(output) }
    }
}

impl Caller {
    pub(crate) fn new(cib: Handle<Cib>, printer: Printer) -> Caller {
        Caller { cib: cib.state(), printer }
    }

    /// Writes an error's lines for the user, and returns its standard code.
    fn report(&self, error: &AttributeError) -> c_int {
        match error {
            AttributeError::Ambiguous(lines) => {
                lines.iter().for_each(|line| self.printer.info(c"handle_multiples", line));
            }
            AttributeError::Refused(_, line) => self.printer.error(c"cib__update_node_attr", line),
            AttributeError::Other(_) => {}
        }
        error.code().standard()
    }

    /// Sets an attribute. Returns a standard code.
    pub(crate) fn update(
        mut self,
        mut at: Location,
        value: &str,
        node_type: Option<&str>,
        options: CallOptions,
    ) -> c_int {
        if let Some(node) = &mut at.node {
            node.is_remote = node_type.is_some_and(|kind| kind.eq_ignore_ascii_case("remote"));
        }
        let done = at.update(&mut self, value, options, pacemaker_client::nearest_release());
        done.map_or_else(|error| self.report(&error), |()| 0)
    }

    /// Deletes an attribute. Returns a standard code. Several matches are only listed, which counts as success.
    fn delete(mut self, at: &Location, value: Option<&str>, options: CallOptions) -> c_int {
        match at.delete(&mut self, value, options) {
            Ok(line) => self.printer.info(c"cib__delete_node_attr", &line),
            Err(error @ AttributeError::Ambiguous(_)) => _ = self.report(&error),
            Err(error) => return self.report(&error),
        }
        0
    }
}

/// Reads a C function's arguments. Returns `None` without a section.
fn read_location(section: Text, others: [Text; 6]) -> Option<Location> {
    let [node, set_type, set, id, name, user] = others.map(Text::owned);
    let node = node.map(|id| Node { id, is_remote: false });
    Some(Location { section: section.owned()?, node, set_type, set, id, name, user })
}

/// Returns the destination of messages that a C caller's `to_console` argument selects.
fn console_or_log(console: gboolean) -> Printer {
    if console == GFALSE { Printer::LOG } else { Printer::CONSOLE }
}

/// Frees the string that a caller's `char **` points to, and stores a new one in its place.
fn replace_string(place: In<CText>, new: Option<&str>) {
    match (place, new) {
        (Some(place), Some(new)) => place.set(&to_bytes(new)),
        (Some(place), None) => place.clear(),
        (None, _) => {}
    }
}

/// Sets an attribute, and creates it if necessary. Returns a standard code.
#[entry(on_panic = INVALID, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib__update_node_attr(
    out: ToolOutput,
    cib: Handle<Cib>,
    options: c_int,
    section: Text,
    node: Text,
    set_type: Text,
    set: Text,
    id: Text,
    name: Text,
    value: Text,
    user: Text,
    node_type: Text,
) -> c_int {
    let Some(at) = read_location(section, [node, set_type, set, id, name, user]) else { return INVALID };
    let Some(value) = value.owned() else { return INVALID };
    Caller::new(cib, out.into()).update(at, &value, node_type.owned().as_deref(), call_options(options))
}

/// Finds attributes. Returns a standard code.
#[entry(on_panic = INVALID, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib__get_node_attrs(
    _out: ToolOutput,
    cib: Handle<Cib>,
    section: Text,
    node: Text,
    set_type: Text,
    set: Text,
    id: Text,
    name: Text,
    user: Text,
    result: XmlOut,
) -> c_int {
    let result = result.map(|place| place.write(None));
    let Some(at) = read_location(section, [node, set_type, set, id, name, user]) else { return INVALID };

    match (at.query(&mut Caller::new(cib, Printer::LOG)), result) {
        (Err(code), _) => return code.standard(),
        (Ok(found), Some(result)) => *result = to_node(&found),
        (Ok(_), None) => {}
    }
    0
}

/// Deletes an attribute. Returns a standard code.
#[entry(on_panic = INVALID, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib__delete_node_attr(
    out: ToolOutput,
    cib: Handle<Cib>,
    options: c_int,
    section: Text,
    node: Text,
    set_type: Text,
    set: Text,
    id: Text,
    name: Text,
    value: Text,
    user: Text,
) -> c_int {
    let Some(at) = read_location(section, [node, set_type, set, id, name, user]) else { return INVALID };
    Caller::new(cib, out.into()).delete(&at, value.owned().as_deref(), call_options(options))
}

/// Gets a field of an attribute's `nvpair`. The caller frees the string.
#[entry(on_panic = EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn find_nvpair_attr_delegate(
    cib: Handle<Cib>,
    field: Text,
    section: Text,
    node: Text,
    set_type: Text,
    set: Text,
    id: Text,
    name: Text,
    console: gboolean,
    value: In<CText>,
    user: Text,
) -> c_int {
    let Some(at) = read_location(section, [node, set_type, set, id, name, user]) else { return EINVAL };
    let Some(field) = field.owned() else { return EINVAL };

    let mut caller = Caller::new(cib, console_or_log(console));
    let found = at.find_one(&mut caller).map(|pair| replace_string(value, pair.field(&field)));
    found.map_or_else(|error| results::rc_to_legacy(caller.report(&error)), |()| 0)
}

/// Like `cib__update_node_attr()`, but returns a negative errno or `pcmk_err` code.
#[entry(on_panic = EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn update_attr_delegate(
    cib: Handle<Cib>,
    options: c_int,
    section: Text,
    node: Text,
    set_type: Text,
    set: Text,
    id: Text,
    name: Text,
    value: Text,
    console: gboolean,
    user: Text,
    node_type: Text,
) -> c_int {
    let Some(at) = read_location(section, [node, set_type, set, id, name, user]) else { return EINVAL };
    let Some(value) = value.owned() else { return EINVAL };

    let caller = Caller::new(cib, console_or_log(console));
    results::rc_to_legacy(caller.update(at, &value, node_type.owned().as_deref(), call_options(options)))
}

/// Gets an attribute's value. The caller frees the string.
#[entry(on_panic = EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn read_attr_delegate(
    cib: Handle<Cib>,
    section: Text,
    node: Text,
    set_type: Text,
    set: Text,
    id: Text,
    name: Text,
    value: In<CText>,
    _console: gboolean,
    user: Text,
) -> c_int {
    let Some(at) = read_location(section, [node, set_type, set, id, name, user]) else { return EINVAL };
    let found = at.find_one(&mut Caller::new(cib, Printer::LOG)).map(|pair| replace_string(value, pair.field("value")));
    found.map_or_else(|error| results::rc_to_legacy(error.code().standard()), |()| 0)
}

/// Like `cib__delete_node_attr()`, but returns a negative errno or `pcmk_err` code.
#[entry(on_panic = EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn delete_attr_delegate(
    cib: Handle<Cib>,
    options: c_int,
    section: Text,
    node: Text,
    set_type: Text,
    set: Text,
    id: Text,
    name: Text,
    value: Text,
    console: gboolean,
    user: Text,
) -> c_int {
    let Some(at) = read_location(section, [node, set_type, set, id, name, user]) else { return EINVAL };
    let caller = Caller::new(cib, console_or_log(console));
    results::rc_to_legacy(caller.delete(&at, value.owned().as_deref(), call_options(options)))
}

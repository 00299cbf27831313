//! Formats fencing for the tools, as messages of libcrmcommon's output objects.
//!
//! Counterpart: `lib/fencing/st_output.c` (2.1.5).

use crate::descriptions::{describe, format_time};
use crate::history::{elements, later_success, to_entry};
use crate::types::History;
use capi_ffi::pacemaker::{OutputMessage, OutputObject, c_text, call, entry, text};
use core_messages::fencer::State;
use glib_sys::GList;
use std::ffi::{CStr, VaList, c_char, c_int};
use sys_xml::node::{self, XmlNode};

/// Standard code if nothing was printed (`pcmk_rc_no_output`).
const NO_OUTPUT: c_int = -1026;
/// Sections of a status that show fencing (`pcmk_section_fencing_all`).
const ALL_SECTIONS: u32 = 7 << 10;

/// The operations in a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Failed,
    /// All that have not failed.
    Others,
    All,
    Pending,
}

/// The arguments of a message with a list.
#[derive(Debug)]
struct ListArguments {
    /// The result of the request for the history.
    code: c_int,
    history: *mut History,
    /// Names of nodes, or `*`.
    nodes: *mut GList,
    sections: u32,
    options: u32,
    /// Whether to separate the list from what is before it.
    spacer: bool,
}

impl ListArguments {
    /// # Safety
    /// `arguments` has the fields in their order. Only the full history has a code.
    unsafe fn read(kind: Kind, mut arguments: VaList<'_>) -> ListArguments {
        // SAFETY: the caller's contract; C passes a bool as an int
        unsafe {
            ListArguments {
                code: if kind == Kind::All { arguments.next_arg() } else { 0 },
                history: arguments.next_arg(),
                nodes: arguments.next_arg(),
                sections: arguments.next_arg(),
                options: arguments.next_arg(),
                spacer: arguments.next_arg::<c_int>() != 0,
            }
        }
    }
}

/// Adds an element with attributes to XML output.
///
/// # Safety
/// `out` is live.
unsafe fn add_element(out: *mut OutputObject, name: &CStr, attributes: &[(&str, Option<&str>)]) -> *mut XmlNode {
    // SAFETY: a live object, by the caller's contract; a new node
    unsafe {
        let node = OutputObject::add_element(out, name, None).cast::<XmlNode>();
        for (name, value) in attributes.iter().filter(|_| !node.is_null()) {
            node::set_attribute(node, name, *value);
        }
        node
    }
}

/// Prints a line, in a block of its own in HTML.
///
/// # Safety
/// `out` is live.
unsafe fn print_line(out: *mut OutputObject, line: &str) {
    // SAFETY: a live object, by the caller's contract
    unsafe {
        if OutputObject::format(out) == c"html" {
            OutputObject::add_block(out, &c_text(line));
        } else {
            OutputObject::print_indented(out, &c_text(&format!("{line}\n")));
        }
    }
}

/// Returns whether a list of names contains a node's name, or `*`.
///
/// # Safety
/// `names` is null or a list of strings; `node` is null or a string.
unsafe fn contains_node(names: *mut GList, node: *const c_char) -> bool {
    // SAFETY: null or an element, by the caller's contract
    let mut elements = std::iter::successors(unsafe { names.as_ref() }, |each| unsafe { each.next.as_ref() });
    // SAFETY: null or a string
    let node = unsafe { text(node) }.unwrap_or_default();
    elements.any(|each| {
        // SAFETY: a string of the list
        let name = unsafe { text(each.data.cast()) }.unwrap_or_default();
        name == "*" || name.eq_ignore_ascii_case(&node)
    })
}

/// Returns the operations of this kind whose target is in `arguments.nodes`. For pending ones, the history must be
/// sorted.
///
/// # Safety
/// The lists in `arguments` are live.
unsafe fn select_operations(kind: Kind, arguments: &ListArguments) -> Vec<*mut History> {
    // SAFETY: the caller's contract, passed on; elements are live
    let all = unsafe { elements(arguments.history) }
        .filter(|each| unsafe { contains_node(arguments.nodes, (**each).target) })
        .map(|each| (each, State::of(unsafe { (*each).state })));
    let is_wanted = |(each, state): (*mut History, State)| match kind {
        Kind::Failed => (state == State::Failed).then_some(each),
        Kind::Others => (state != State::Failed).then_some(each),
        Kind::All | Kind::Pending => Some(each),
    };
    // pending operations come first in a sorted history
    all.take_while(|(_, state)| kind != Kind::Pending || !state.has_ended()).filter_map(is_wanted).collect()
}

/// Returns the date and time in the C library's form, without its line end.
fn format_ctime(time: libc::time_t) -> String {
    let mut buffer = [0; 26];
    // SAFETY: ctime_r(3): a time and 26 bytes; null or a string in the buffer
    let formatted = unsafe { text(libc::ctime_r(&raw const time, buffer.as_mut_ptr())) };
    formatted.unwrap_or_default().trim_end().to_owned()
}

/// Prints the fencing operations that `arguments` selects, as a list with a title. Returns [`NO_OUTPUT`] if there
/// are none. For the full history in XML, prints only the status if its request failed.
///
/// # Safety
/// `out` is a live object. `arguments` are as for [`ListArguments::read`], with lists that are null or live.
unsafe fn print_list(out: *mut OutputObject, kind: Kind, arguments: VaList<'_>) -> c_int {
    // SAFETY: the caller's contract, passed on
    let arguments = &unsafe { ListArguments::read(kind, arguments) };
    let title = match kind {
        Kind::Failed => c"Failed Fencing Actions",
        Kind::Others | Kind::All => c"Fencing History",
        Kind::Pending => c"Pending Fencing Actions",
    };
    // SAFETY: the caller's contract, passed on
    unsafe {
        if kind == Kind::All && arguments.code != 0 && OutputObject::format(out) == c"xml" {
            add_element(out, c"fence_history", &[("status", Some(&arguments.code.to_string()))]);
            return 0;
        }
        let selected = select_operations(kind, arguments);
        let (Some(message), false) = ((*out).message, selected.is_empty()) else { return NO_OUTPUT };
        if arguments.spacer {
            OutputObject::print_spacer(out);
        }
        OutputObject::begin_list(out, title);
        let is_full = c_int::from(arguments.sections & ALL_SECTIONS == ALL_SECTIONS);
        for event in selected {
            let later = later_success(event, arguments.history);
            let options = arguments.options;
            call(|| message(out, c"stonith-event".as_ptr(), event, is_full, 0, later, options));
            OutputObject::count_item(out);
        }
        OutputObject::end_list(out);
    }
    0
}

/// Prints `failed-fencing-list`.
///
/// # Safety
/// As for [`print_list`].
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn failed_list(out: *mut OutputObject, arguments: VaList<'_>) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { print_list(out, Kind::Failed, arguments) }
}

/// Prints `fencing-list`.
///
/// # Safety
/// As for [`print_list`].
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn others_list(out: *mut OutputObject, arguments: VaList<'_>) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { print_list(out, Kind::Others, arguments) }
}

/// Prints `full-fencing-list`.
///
/// # Safety
/// As for [`print_list`].
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn full_list(out: *mut OutputObject, arguments: VaList<'_>) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { print_list(out, Kind::All, arguments) }
}

/// Prints `pending-fencing-list`.
///
/// # Safety
/// As for [`print_list`].
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn pending_list(out: *mut OutputObject, arguments: VaList<'_>) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe { print_list(out, Kind::Pending, arguments) }
}

/// Prints one fencing operation in the object's format. With `only_time`, text output has only the completion time
/// in seconds since 1970.
///
/// # Safety
/// `out` is a live object. The arguments are a live operation, `is_full` and `only_time` as ints, null or a string, and the
/// options.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn event(out: *mut OutputObject, mut arguments: VaList<'_>) -> c_int {
    // SAFETY: the caller's contract
    let (event, is_full, only_time, later, options) = unsafe {
        (
            &*arguments.next_arg::<*const History>(),
            arguments.next_arg::<c_int>() != 0,
            arguments.next_arg::<c_int>() != 0,
            arguments.next_arg::<*const c_char>(),
            arguments.next_arg::<u32>(),
        )
    };
    // SAFETY: the caller's contract, passed on
    let (format, later) = unsafe { (OutputObject::format(out), text(later)) };
    let state = State::of(event.state);
    // SAFETY: null or strings; a live object
    unsafe {
        if format == c"xml" {
            print_xml_event(out, event);
        } else if format == c"html" {
            let class = match state {
                State::Done => c"successful-stonith-event",
                State::Failed => c"failed-stonith-event",
                _ => c"pending-stonith-event",
            };
            let described = c_text(&describe(event, is_full, later.as_deref(), options));
            OutputObject::item(out, Some(class), &described);
        } else if only_time {
            OutputObject::print(out, &c_text(&format!("{}\n", event.completed)));
        } else {
            print_line(out, &describe(event, is_full, later.as_deref(), options));
        }
    }
    0
}

/// Prints when a node was last fenced. `when` is 0 for never; then XML and HTML get nothing and [`NO_OUTPUT`] is
/// returned.
///
/// # Safety
/// `out` is a live object. The arguments are null or a string for the node, and `when` as a `time_t`.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn last_fenced(out: *mut OutputObject, mut arguments: VaList<'_>) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        let target = text(arguments.next_arg()).unwrap_or_default();
        let when: libc::time_t = arguments.next_arg();

        let format = OutputObject::format(out);
        let is_text = format != c"xml" && format != c"html";
        if when == 0 && !is_text {
            return NO_OUTPUT;
        }
        if when == 0 {
            print_line(out, &format!("Node {target} has never been fenced"));
        } else if format == c"xml" {
            add_element(out, c"last-fenced", &[("target", Some(&target)), ("when", Some(&format_time(when)))]);
        } else {
            // in HTML, the line end is part of the text
            let end = if is_text { "" } else { "\n" };
            print_line(out, &format!("Node {target} last fenced at: {}{end}", format_ctime(when)));
        }
    }
    0
}

/// Prints the result and the output of an agent's validation. Returns `code`, which is 0 for a success.
///
/// # Safety
/// `out` is a live object. The arguments are the agent, the device, its output and its errors, each null or a string, and `code`.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn validation(out: *mut OutputObject, mut arguments: VaList<'_>) -> c_int {
    // SAFETY: the caller's contract, passed on
    unsafe {
        let agent = text(arguments.next_arg()).unwrap_or_default();
        let device = text(arguments.next_arg());
        let stdout = arguments.next_arg();
        let stderr = arguments.next_arg();
        let code: c_int = arguments.next_arg();

        if OutputObject::format(out) == c"xml" {
            let valid = if code == 0 { "true" } else { "false" };
            let attributes = [("agent", Some(&*agent)), ("valid", Some(valid)), ("device", device.as_deref())];
            OutputObject::enter_element(out, add_element(out, c"validate", &attributes).cast());
            OutputObject::print_program_output(out, code, stdout, stderr);
            OutputObject::leave_element(out);
            return code;
        }
        let device = device.map_or_else(String::new, |device| format!(" on {device}"));
        let result = if code == 0 { "succeeded" } else { "failed" };
        print_line(out, &format!("Validation of {agent}{device} {result}"));
        OutputObject::print_program_output(out, code, stdout, stderr);
        code
    }
}

/// Registers this library's messages with an output object.
///
/// # Safety
/// `out` is a live object.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__register_messages(out: *mut OutputObject) {
    let mut messages = vec![
        OutputMessage::new(c"failed-fencing-list", c"default", failed_list),
        OutputMessage::new(c"fencing-list", c"default", others_list),
        OutputMessage::new(c"full-fencing-list", c"default", full_list),
        OutputMessage::new(c"pending-fencing-list", c"default", pending_list),
    ];
    // Other formats, such as crm_mon's own, leave these out.
    for format in [c"html", c"log", c"text", c"xml"] {
        messages.extend([
            OutputMessage::new(c"stonith-event", format, event),
            OutputMessage::new(c"last-fenced", format, last_fenced),
            OutputMessage::new(c"validate", format, validation),
        ]);
    }

    // SAFETY: a live object, by the caller's contract
    unsafe { OutputObject::register_messages(out, &messages) };
}

/// Adds a `fence_event` element for one fencing operation to XML output.
///
/// # Safety
/// `out` is live. The strings of `event` are null or live.
unsafe fn print_xml_event(out: *mut OutputObject, event: &History) {
    // SAFETY: the caller's contract, passed on
    let attributes = unsafe { to_entry(event) }.attributes(&format_time(event.completed));
    let attributes = attributes.each_ref().map(|(name, value)| (*name, value.as_deref()));
    // SAFETY: live, by the caller's contract
    unsafe { add_element(out, c"fence_event", &attributes) };
}

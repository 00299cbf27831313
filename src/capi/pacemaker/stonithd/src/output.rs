//! Formats fencing for the tools, as messages of libcrmcommon's output objects.
//!
//! Counterpart: `lib/fencing/st_output.c` (2.1.5).

use crate::descriptions::{describe, format_time};
use crate::history::{later_success, to_entry};
use crate::types::History;
use capi_ffi::pacemaker::{OutputMessage, Printer, TextList, c_text, call, elements, entry};
use capi_ffi::{In, Text};
use core_messages::fencer::State;
use std::ffi::{VaList, c_int};
use std::ptr;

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
struct ListArguments<'a> {
    kind: Kind,
    /// The result of the request for the history.
    code: c_int,
    history: In<'a, History>,
    /// Names of nodes, or `*`.
    nodes: TextList<'a>,
    sections: u32,
    options: u32,
    /// Whether to separate the list from what is before it.
    spacer: bool,
}

impl<'a> ListArguments<'a> {
    /// # Safety
    /// `arguments` has the fields after `kind` in their order. Only the full history has a code.
    unsafe fn read(kind: Kind, mut arguments: VaList<'a>) -> ListArguments<'a> {
        // SAFETY: the arguments that this function requires; C passes a bool as an int
        unsafe {
            ListArguments {
                kind,
                code: if kind == Kind::All { arguments.next_arg() } else { 0 },
                history: arguments.next_arg::<*const History>().as_ref(),
                nodes: TextList::from_ptr(arguments.next_arg()),
                sections: arguments.next_arg(),
                options: arguments.next_arg(),
                spacer: arguments.next_arg::<c_int>() != 0,
            }
        }
    }

    /// Returns whether the nodes include an operation's target.
    fn has_target_of(&self, operation: &History) -> bool {
        let target = operation.target.get().unwrap_or_default().to_bytes();
        let mut names = self.nodes.items().map(|name| name.get().unwrap_or_default());
        names.any(|name| name == c"*" || name.to_bytes().eq_ignore_ascii_case(target))
    }

    /// Returns the operations to print. For pending ones, the history must be sorted, because then they come first.
    fn select_operations(&self) -> Vec<&'a History> {
        let all = elements(self.history).filter(|operation| self.has_target_of(operation));
        let state = |operation: &History| State::of(operation.state);
        match self.kind {
            Kind::Failed => all.filter(|operation| state(operation) == State::Failed).collect(),
            Kind::Others => all.filter(|operation| state(operation) != State::Failed).collect(),
            Kind::All => all.collect(),
            Kind::Pending => all.take_while(|operation| !state(operation).has_ended()).collect(),
        }
    }

    /// Prints the selected operations as a list with a title. Returns [`NO_OUTPUT`] if there are none. For the full history in
    /// XML, prints only the status if its request failed.
    fn print(&self, out: Printer) -> c_int {
        if self.code != 0 && out.format() == c"xml" {
            out.add_element(c"fence_history", &[("status", Some(&self.code.to_string()))]);
            return 0;
        }
        let selected = self.select_operations();
        let (Some(message), false) = (out.message_function(), selected.is_empty()) else { return NO_OUTPUT };

        let title = match self.kind {
            Kind::Failed => c"Failed Fencing Actions",
            Kind::Others | Kind::All => c"Fencing History",
            Kind::Pending => c"Pending Fencing Actions",
        };
        let is_full = c_int::from(self.sections & ALL_SECTIONS == ALL_SECTIONS);
        let print_operation = |operation: &History| {
            let later = later_success(operation, self.history).as_ptr();
            let operation = ptr::from_ref(operation);
            // SAFETY: the object's own function, with the arguments of `stonith-event` as `event` reads them
            call(|| unsafe {
                message(out.as_ptr(), c"stonith-event".as_ptr(), operation, is_full, 0, later, self.options)
            });
            out.count_item();
        };

        if self.spacer {
            out.print_spacer();
        }
        out.list(title, || selected.into_iter().for_each(print_operation));
        0
    }
}

/// Prints a line, in a block of its own in HTML.
fn print_line(out: Printer, line: &str) {
    if out.format() == c"html" {
        out.add_block(line);
    } else {
        out.print_indented(&format!("{line}\n"));
    }
}

/// Returns the date and time in the C library's form, without its line end.
fn format_ctime(time: libc::time_t) -> String {
    let mut buffer = [0; 26];
    // SAFETY: ctime_r(3): a time and 26 bytes; null or a string in the buffer
    let formatted = unsafe { Text::from_ptr(libc::ctime_r(&raw const time, buffer.as_mut_ptr())) };
    formatted.decoded().unwrap_or_default().trim_end().to_owned()
}

/// Prints `failed-fencing-list`.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn failed_list(out: Printer, arguments: VaList<'_>) -> c_int {
    // SAFETY: `failed-fencing-list` has the arguments of a list, without a code
    unsafe { ListArguments::read(Kind::Failed, arguments) }.print(out)
}

/// Prints `fencing-list`.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn others_list(out: Printer, arguments: VaList<'_>) -> c_int {
    // SAFETY: `fencing-list` has the arguments of a list, without a code
    unsafe { ListArguments::read(Kind::Others, arguments) }.print(out)
}

/// Prints `full-fencing-list`.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn full_list(out: Printer, arguments: VaList<'_>) -> c_int {
    // SAFETY: `full-fencing-list` has the arguments of a list, with a code
    unsafe { ListArguments::read(Kind::All, arguments) }.print(out)
}

/// Prints `pending-fencing-list`.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn pending_list(out: Printer, arguments: VaList<'_>) -> c_int {
    // SAFETY: `pending-fencing-list` has the arguments of a list, without a code
    unsafe { ListArguments::read(Kind::Pending, arguments) }.print(out)
}

/// Prints one fencing operation in the object's format. With `only_time`, text output has only the completion time
/// in seconds since 1970.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn event(out: Printer, mut arguments: VaList<'_>) -> c_int {
    // SAFETY: `stonith-event` has an operation, two bools that C passes as ints, null or a string, and the options
    let (event, is_full, only_time, later, options) = unsafe {
        (
            &*arguments.next_arg::<*const History>(),
            arguments.next_arg::<c_int>() != 0,
            arguments.next_arg::<c_int>() != 0,
            Text::from_ptr(arguments.next_arg()),
            arguments.next_arg::<u32>(),
        )
    };
    let described = || describe(event, is_full, later.decoded().as_deref(), options);

    if out.format() == c"xml" {
        let attributes = to_entry(event).attributes(&format_time(event.completed));
        out.add_element(c"fence_event", &attributes.each_ref().map(|(name, value)| (*name, value.as_deref())));
    } else if out.format() == c"html" {
        let class = match State::of(event.state) {
            State::Done => c"successful-stonith-event",
            State::Failed => c"failed-stonith-event",
            _ => c"pending-stonith-event",
        };
        out.item(Some(class), &c_text(&described()));
    } else if only_time {
        out.print(&format!("{}\n", event.completed));
    } else {
        print_line(out, &described());
    }
    0
}

/// Prints when a node was last fenced. `when` is 0 for never; then XML and HTML get nothing and [`NO_OUTPUT`] is
/// returned.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn last_fenced(out: Printer, mut arguments: VaList<'_>) -> c_int {
    // SAFETY: `last-fenced` has null or a string for the node, and a `time_t`
    let (target, when) = unsafe { (Text::from_ptr(arguments.next_arg()), arguments.next_arg::<libc::time_t>()) };
    let target = target.decoded().unwrap_or_default();

    let format = out.format();
    let is_text = format != c"xml" && format != c"html";
    if when == 0 && !is_text {
        return NO_OUTPUT;
    }

    if when == 0 {
        print_line(out, &format!("Node {target} has never been fenced"));
    } else if format == c"xml" {
        out.add_element(c"last-fenced", &[("target", Some(&target)), ("when", Some(&format_time(when)))]);
    } else {
        // in HTML, the line end is part of the text
        let end = if is_text { "" } else { "\n" };
        print_line(out, &format!("Node {target} last fenced at: {}{end}", format_ctime(when)));
    }
    0
}

/// Prints the result and the output of an agent's validation. Returns `code`, which is 0 for a success.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn validation(out: Printer, mut arguments: VaList<'_>) -> c_int {
    // SAFETY: `validate` begins with four arguments that are null or strings
    let [agent, device, stdout, stderr] = std::array::from_fn(|_| unsafe { Text::from_ptr(arguments.next_arg()) });
    // SAFETY: and it ends with an int
    let code: c_int = unsafe { arguments.next_arg() };
    let agent = agent.decoded().unwrap_or_default();
    let device = device.decoded();

    if out.format() == c"xml" {
        let valid = if code == 0 { "true" } else { "false" };
        out.enter_element(
            c"validate",
            &[("agent", Some(&agent)), ("valid", Some(valid)), ("device", device.as_deref())],
        );
        out.print_program_output(code, stdout, stderr);
        out.leave_element();
        return code;
    }

    let device = device.map_or_else(String::new, |device| format!(" on {device}"));
    let result = if code == 0 { "succeeded" } else { "failed" };
    print_line(out, &format!("Validation of {agent}{device} {result}"));
    out.print_program_output(code, stdout, stderr);
    code
}

/// Registers this library's messages with an output object.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__register_messages(out: Option<Printer>) {
    let Some(out) = out else { return };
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

    // SAFETY: each function reads the arguments that lib/fencing/st_output.c declares for its message
    unsafe { out.register_messages(&messages) };
}

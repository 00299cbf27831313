//! Prints through the output objects of pacemaker's tools (`pcmk__output_t`), which format text, XML or HTML.
//!
//! Only the reference's libcrmcommon creates such objects. Its internal functions for them are looked up at each call, so that
//! the libraries also load without them.

use super::c_text;
use crate::{call, optional_function};
use std::ffi::{CStr, CString, VaList, c_char, c_int, c_void};
use std::ptr::{null, null_mut};

/// A string, or null.
type Text = *const c_char;

/// `pcmk__output_t` with the layout of `crm/common/output_internal.h` (2.1.5). Fields that are not used here have no type.
#[repr(C)]
#[derive(Debug)]
pub struct OutputObject {
    fmt_name: *const c_char,
    quiet: bool,
    request: *mut c_char,
    dest: *mut c_void,
    messages: *mut c_void,
    private: *mut c_void,
    before: [*mut c_void; 5],
    /// Formats a message that is registered with the object. The second parameter is its name.
    pub message: Option<unsafe extern "C-unwind" fn(*mut OutputObject, *const c_char, ...) -> c_int>,
    subprocess_output: Option<unsafe extern "C-unwind" fn(*mut OutputObject, c_int, *const c_char, *const c_char)>,
    version: *mut c_void,
    info: Option<unsafe extern "C-unwind" fn(*mut OutputObject, *const c_char, ...) -> c_int>,
    err: Option<unsafe extern "C-unwind" fn(*mut OutputObject, *const c_char, ...)>,
    output_xml: *mut c_void,
    begin_list:
        Option<unsafe extern "C-unwind" fn(*mut OutputObject, *const c_char, *const c_char, *const c_char, ...)>,
    list_item: Option<unsafe extern "C-unwind" fn(*mut OutputObject, *const c_char, *const c_char, ...)>,
    increment_list: Option<unsafe extern "C-unwind" fn(*mut OutputObject)>,
    end_list: Option<unsafe extern "C-unwind" fn(*mut OutputObject)>,
    is_quiet: *mut c_void,
    spacer: Option<unsafe extern "C-unwind" fn(*mut OutputObject)>,
    progress: *mut c_void,
    prompt: Option<unsafe extern "C-unwind" fn(*const c_char, bool, *mut *mut c_char)>,
}

/// Formats a message with the arguments of a call of [`OutputObject::message`].
type Formatter = unsafe extern "C-unwind" fn(*mut OutputObject, VaList<'_>) -> c_int;

/// An entry of a table for [`OutputObject::register_messages`].
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct OutputMessage {
    name: Text,
    format: Text,
    function: Option<Formatter>,
}

impl OutputMessage {
    /// The entry after a table's last message.
    const END: OutputMessage = OutputMessage { name: null(), format: null(), function: None };

    /// Returns the entry for a message in one output format. `default` stands for all that have no entry of their own.
    #[must_use]
    pub const fn new(name: &'static CStr, format: &'static CStr, function: Formatter) -> OutputMessage {
        OutputMessage { name: name.as_ptr(), format: format.as_ptr(), function: Some(function) }
    }
}

/// The destination of messages.
#[derive(Clone, Copy, Debug)]
pub enum Output {
    /// An output object of a tool.
    Object(*mut OutputObject),
    /// Standard output and standard error.
    Console,
    /// The log.
    Log,
}

impl OutputObject {
    /// Returns the name of the object's format, such as `text`.
    ///
    /// # Safety
    /// `object` is live.
    #[must_use]
    pub unsafe fn format<'a>(object: *mut OutputObject) -> &'a CStr {
        // SAFETY: live, by the caller's contract; the name is a constant of libcrmcommon
        unsafe { CStr::from_ptr((*object).fmt_name) }
    }

    /// Prints a list with a title.
    ///
    /// # Safety
    /// `object` is live.
    pub unsafe fn list<'a>(object: *mut OutputObject, title: &CStr, items: impl Iterator<Item = &'a CStr>) {
        // SAFETY: the caller's contract, passed on
        unsafe {
            OutputObject::begin_list(object, title);
            items.for_each(|text| OutputObject::item(object, None, text));
            OutputObject::end_list(object);
        }
    }

    /// Begins a list with a title.
    ///
    /// # Safety
    /// `object` is live.
    pub unsafe fn begin_list(object: *mut OutputObject, title: &CStr) {
        let none = null();
        // SAFETY: live, by the caller's contract
        if let Some(begin) = unsafe { (*object).begin_list } {
            // SAFETY: the object's own function; the format takes one string
            call(|| unsafe { begin(object, none, none, c"%s".as_ptr(), title.as_ptr()) });
        }
    }

    /// Adds an item to a list. `name` is the item's class in HTML.
    ///
    /// # Safety
    /// `object` is live.
    pub unsafe fn item(object: *mut OutputObject, name: Option<&CStr>, text: &CStr) {
        let name = name.map_or(null(), CStr::as_ptr);
        // SAFETY: live, by the caller's contract
        if let Some(item) = unsafe { (*object).list_item } {
            // SAFETY: the object's own function; the format takes one string
            call(|| unsafe { item(object, name, c"%s".as_ptr(), text.as_ptr()) });
        }
    }

    /// Counts an item that was added to a list in another way.
    ///
    /// # Safety
    /// `object` is live.
    pub unsafe fn count_item(object: *mut OutputObject) {
        // SAFETY: live, by the caller's contract
        if let Some(increment) = unsafe { (*object).increment_list } {
            // SAFETY: the object's own function
            call(|| unsafe { increment(object) });
        }
    }

    /// Ends a list.
    ///
    /// # Safety
    /// `object` is live.
    pub unsafe fn end_list(object: *mut OutputObject) {
        // SAFETY: live, by the caller's contract
        if let Some(end) = unsafe { (*object).end_list } {
            // SAFETY: the object's own function
            call(|| unsafe { end(object) });
        }
    }

    /// Separates two parts of the output.
    ///
    /// # Safety
    /// `object` is live.
    pub unsafe fn print_spacer(object: *mut OutputObject) {
        // SAFETY: live, by the caller's contract
        if let Some(spacer) = unsafe { (*object).spacer } {
            // SAFETY: the object's own function
            call(|| unsafe { spacer(object) });
        }
    }

    /// Prints the result of a program: its exit status, standard output and standard error.
    ///
    /// # Safety
    /// `object` is live. The texts are null or strings.
    pub unsafe fn print_program_output(
        object: *mut OutputObject,
        status: c_int,
        stdout: *const c_char,
        stderr: *const c_char,
    ) {
        // SAFETY: live, by the caller's contract
        if let Some(print) = unsafe { (*object).subprocess_output } {
            // SAFETY: the object's own function; null or strings
            call(|| unsafe { print(object, status, stdout, stderr) });
        }
    }

    /// Adds messages to an object.
    ///
    /// # Safety
    /// `object` is live.
    pub unsafe fn register_messages(object: *mut OutputObject, messages: &[OutputMessage]) {
        let table = [messages, &[OutputMessage::END]].concat();
        // SAFETY: the type in crm/common/output_internal.h; the function keeps no pointer to the table; the caller's contract
        unsafe {
            let register = optional_function!(c"pcmk__register_messages", fn(*mut Self, *const OutputMessage));
            if let Some(register) = register {
                register(object, table.as_ptr());
            }
        }
    }

    /// Prints text as it is.
    ///
    /// # Safety
    /// `object` is live.
    pub unsafe fn print(object: *mut OutputObject, text: &CStr) {
        // SAFETY: the caller's contract, passed on
        unsafe { OutputObject::print_with(c"pcmk__formatted_printf", object, text) };
    }

    /// Prints text with the indentation of the current list.
    ///
    /// # Safety
    /// `object` is live.
    pub unsafe fn print_indented(object: *mut OutputObject, text: &CStr) {
        // SAFETY: the caller's contract, passed on
        unsafe { OutputObject::print_with(c"pcmk__indented_printf", object, text) };
    }

    /// # Safety
    /// `object` is live. `function` names a function that takes an object and the arguments of printf(3).
    unsafe fn print_with(function: &CStr, object: *mut OutputObject, text: &CStr) {
        // SAFETY: the caller's contract; the format takes one string
        unsafe {
            if let Some(print) = optional_function!(function, fn(*mut Self, Text, ...)) {
                print(object, c"%s".as_ptr(), text.as_ptr());
            }
        }
    }

    /// Adds a `div` with a text to HTML output.
    ///
    /// # Safety
    /// `object` is live.
    pub unsafe fn add_block(object: *mut OutputObject, text: &CStr) {
        // SAFETY: the type in crm/common/output_internal.h, in which id and class may be null; the caller's contract
        unsafe {
            let add = optional_function!(
                c"pcmk__output_create_html_node",
                fn(*mut Self, Text, Text, Text, Text) -> *mut c_void
            );
            if let Some(add) = add {
                add(object, c"div".as_ptr(), null(), null(), text.as_ptr());
            }
        }
    }

    /// Adds an element with an optional text to XML output. Returns its `xmlNode`, or null without the reference's libcrmcommon.
    ///
    /// # Safety
    /// `object` is live.
    pub unsafe fn add_element(object: *mut OutputObject, name: &CStr, text: Option<&CStr>) -> *mut c_void {
        // SAFETY: the types in crm/common/output_internal.h; null ends the attributes; the caller's contract
        let added = unsafe {
            match text {
                Some(text) => {
                    optional_function!(c"pcmk__output_create_xml_text_node", fn(*mut Self, Text, Text) -> *mut c_void)
                        .map(|add| add(object, name.as_ptr(), text.as_ptr()))
                }
                None => optional_function!(c"pcmk__output_create_xml_node", fn(*mut Self, Text, ...) -> *mut c_void)
                    .map(|add| add(object, name.as_ptr(), null::<c_char>())),
            }
        };
        added.unwrap_or(null_mut())
    }

    /// Makes an element the parent of the following ones.
    ///
    /// # Safety
    /// `object` is live. `element` is a result of [`OutputObject::add_element`] for it.
    pub unsafe fn enter_element(object: *mut OutputObject, element: *mut c_void) {
        // SAFETY: the type in crm/common/output_internal.h; the caller's contract
        unsafe {
            if let Some(push) = optional_function!(c"pcmk__output_xml_push_parent", fn(*mut Self, *mut c_void)) {
                push(object, element);
            }
        }
    }

    /// Undoes the last [`OutputObject::enter_element`].
    ///
    /// # Safety
    /// `object` is live.
    pub unsafe fn leave_element(object: *mut OutputObject) {
        // SAFETY: the type in crm/common/output_internal.h; the caller's contract
        unsafe {
            if let Some(pop) = optional_function!(c"pcmk__output_xml_pop_parent", fn(*mut Self)) {
                pop(object);
            }
        }
    }
}

impl Output {
    /// Prints a message. `function` is the reference's function name for the log.
    ///
    /// # Safety
    /// An output object is live or null. Nothing is printed for null.
    pub unsafe fn info(self, function: &CStr, text: &str) {
        match self {
            Output::Object(object) => {
                // SAFETY: null or live, by the caller's contract
                if let Some(info) = unsafe { object.as_ref() }.and_then(|object| object.info) {
                    let text = c_text(text);
                    // SAFETY: the object's own function; the format takes one string
                    call(|| unsafe { info(object, c"%s".as_ptr(), text.as_ptr()) });
                }
            }
            // SAFETY: puts(3): a string that ends with NUL; the C program's own output uses the same buffer
            Output::Console => drop(unsafe { libc::puts(c_text(text).as_ptr()) }),
            Output::Log => crate::log!(Info, function, "{text}"),
        }
    }

    /// Prints an error message.
    ///
    /// # Safety
    /// As for [`Output::info`].
    pub unsafe fn error(self, function: &CStr, text: &str) {
        match self {
            Output::Object(object) => {
                // SAFETY: null or live, by the caller's contract
                if let Some(err) = unsafe { object.as_ref() }.and_then(|object| object.err) {
                    let text = c_text(text);
                    // SAFETY: the object's own function; the format takes one string
                    call(|| unsafe { err(object, c"%s".as_ptr(), text.as_ptr()) });
                }
            }
            Output::Console => sys_os::print_error(format_args!("{text}\n")),
            Output::Log => crate::log!(Error, function, "{text}"),
        }
    }

    /// Prompts the user for a secret, which is not shown. Returns `None` without an answer, and for the log.
    ///
    /// # Safety
    /// As for [`Output::info`].
    pub unsafe fn prompt_secret(self, question: &str) -> Option<CString> {
        let object = match self {
            Output::Object(object) => object,
            Output::Console => return sys_os::prompt_secret(question).as_deref().map(c_text),
            Output::Log => return None,
        };
        // SAFETY: null or live, by the caller's contract
        let prompt = unsafe { object.as_ref() }.and_then(|object| object.prompt)?;
        let (question, mut answer) = (c_text(question), null_mut());
        let place = &raw mut answer;
        // SAFETY: the object's own function, which returns a string allocated with malloc(3) or nothing
        call(|| unsafe { prompt(question.as_ptr(), false, place) });
        if answer.is_null() {
            return None;
        }
        // SAFETY: a string that ends with NUL
        let copied = unsafe { CStr::from_ptr(answer) }.to_owned();
        // SAFETY: allocated with malloc(3), and not used any more
        unsafe { libc::free(answer.cast()) };
        Some(copied)
    }
}

//! Prints through the output objects of pacemaker's tools (`pcmk__output_t`), which format text, XML or HTML.
//!
//! Only the reference's libcrmcommon creates such objects. Its internal functions for them are looked up at each call, so that
//! the libraries also load without them.

use super::c_text;
use crate::{call, optional_function};
use core_xml::relayable;
use std::ffi::{CStr, CString, VaList, c_char, c_int, c_void};
use std::marker::PhantomData;
use std::ptr::{NonNull, null, null_mut};

/// A string, or null.
type Text = *const c_char;
/// An `xmlNode *`, which this module only passes on.
type XmlNode = Option<NonNull<c_void>>;
/// The type of [`Printer::message_function`].
type MessageFunction = unsafe extern "C-unwind" fn(*mut OutputObject, *const c_char, ...) -> c_int;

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
    message: Option<MessageFunction>,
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

/// Formats a message with the arguments of a call of [`Printer::message_function`].
type Formatter = unsafe extern "C-unwind" fn(Printer, VaList<'_>) -> c_int;

/// An entry of a table for [`Printer::register_messages`].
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

/// An output object of libcrmcommon that lives as long as `'a`. `Option<Printer>` is a `pcmk__output_t *`.
///
/// Only C callers create one. libcrmcommon ignores a call that does not suit the object's format.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub struct Printer<'a>(NonNull<OutputObject>, PhantomData<&'a OutputObject>);

impl<'a> Printer<'a> {
    /// Returns a copy of a field. No reference outlives this, because the object's functions may change it.
    fn field<F>(self, read: fn(&OutputObject) -> F) -> F {
        // SAFETY: a living object, by the type's invariant
        read(unsafe { self.0.as_ref() })
    }

    /// Returns the pointer.
    #[must_use]
    pub fn as_ptr(self) -> *mut OutputObject {
        self.0.as_ptr()
    }

    /// Returns the name of the object's format, such as `text`.
    #[must_use]
    pub fn format(self) -> &'a CStr {
        // SAFETY: libcrmcommon's constructors set the name to a constant
        unsafe { CStr::from_ptr(self.field(|object| object.fmt_name)) }
    }

    /// Returns the function that formats a registered message. Its second parameter is the message's name.
    #[must_use]
    pub fn message_function(self) -> Option<MessageFunction> {
        self.field(|object| object.message)
    }

    /// Adds messages to the object.
    ///
    /// # Safety
    /// Each function reads the arguments that upstream's programs pass for a message of its name.
    pub unsafe fn register_messages(self, messages: &[OutputMessage]) {
        let table = [messages, &[OutputMessage::END]].concat();
        // SAFETY: the type in crm/common/output_internal.h; the function keeps no pointer to the table
        unsafe {
            if let Some(register) = optional_function!(c"pcmk__register_messages", fn(Self, *const OutputMessage)) {
                register(self, table.as_ptr());
            }
        }
    }

    /// Prints a list with a title. `add_items` prints its items.
    pub fn list(self, title: &CStr, add_items: impl FnOnce()) {
        if let Some(begin) = self.field(|object| object.begin_list) {
            // SAFETY: the object's own function; the nouns may be null, and the format takes one string
            call(|| unsafe { begin(self.as_ptr(), null(), null(), c"%s".as_ptr(), title.as_ptr()) });
        }
        add_items();
        self.invoke(|object| object.end_list);
    }

    /// Adds an item to a list. `name` is the item's class in HTML.
    pub fn item(self, name: Option<&CStr>, text: &CStr) {
        let name = name.map_or(null(), CStr::as_ptr);
        if let Some(item) = self.field(|object| object.list_item) {
            // SAFETY: the object's own function; the name may be null, and the format takes one string
            call(|| unsafe { item(self.as_ptr(), name, c"%s".as_ptr(), text.as_ptr()) });
        }
    }

    /// Counts an item that was added to a list in another way.
    pub fn count_item(self) {
        self.invoke(|object| object.increment_list);
    }

    /// Separates two parts of the output.
    pub fn print_spacer(self) {
        self.invoke(|object| object.spacer);
    }

    /// Calls one of the object's functions that have no further parameters.
    fn invoke(self, select: fn(&OutputObject) -> Option<unsafe extern "C-unwind" fn(*mut OutputObject)>) {
        if let Some(function) = self.field(select) {
            // SAFETY: the object's own function, as all callers select a field
            call(|| unsafe { function(self.as_ptr()) });
        }
    }

    /// Prints the result of a program: its exit status, standard output and standard error.
    pub fn print_program_output(self, status: c_int, stdout: crate::Text, stderr: crate::Text) {
        if let Some(print) = self.field(|object| object.subprocess_output) {
            // SAFETY: the object's own function, whose texts may be null
            call(|| unsafe { print(self.as_ptr(), status, stdout.as_ptr(), stderr.as_ptr()) });
        }
    }

    /// Prints text as it is.
    pub fn print(self, text: &str) {
        // SAFETY: its type in crm/common/output_internal.h is that of printf(3), after the object
        unsafe { self.print_with(c"pcmk__formatted_printf", text) };
    }

    /// Prints text with the indentation of the current list.
    pub fn print_indented(self, text: &str) {
        // SAFETY: its type in crm/common/output_internal.h is that of printf(3), after the object
        unsafe { self.print_with(c"pcmk__indented_printf", text) };
    }

    /// # Safety
    /// `function` names a function that takes an object and the arguments of printf(3).
    unsafe fn print_with(self, function: &CStr, text: &str) {
        // SAFETY: the type that this function requires; the format takes one string
        unsafe {
            if let Some(print) = optional_function!(function, fn(Self, Text, ...)) {
                print(self, c"%s".as_ptr(), c_text(text).as_ptr());
            }
        }
    }

    /// Adds a `div` with a text to HTML output.
    pub fn add_block(self, text: &str) {
        // SAFETY: the type in crm/common/output_internal.h, in which id and class may be null
        unsafe {
            let add = optional_function!(c"pcmk__output_create_html_node", fn(Self, Text, Text, Text, Text) -> XmlNode);
            if let Some(add) = add {
                add(self, c"div".as_ptr(), null(), null(), c_text(text).as_ptr());
            }
        }
    }

    /// Adds an element with a text to XML output.
    pub fn add_text_element(self, name: &CStr, text: &CStr) {
        // SAFETY: the type in crm/common/output_internal.h
        unsafe {
            let add = optional_function!(c"pcmk__output_create_xml_text_node", fn(Self, Text, Text) -> XmlNode);
            if let Some(add) = add {
                add(self, name.as_ptr(), text.as_ptr());
            }
        }
    }

    /// Adds an element to XML output. Leaves out attributes without a value.
    pub fn add_element(self, name: &CStr, attributes: &[(&str, Option<&str>)]) {
        self.create_element(name, attributes);
    }

    /// Does the same, and makes the element the parent of the following ones.
    pub fn enter_element(self, name: &CStr, attributes: &[(&str, Option<&str>)]) {
        let Some(element) = self.create_element(name, attributes) else { return };
        // SAFETY: the type in crm/common/output_internal.h; an element of this object
        unsafe {
            if let Some(push) = optional_function!(c"pcmk__output_xml_push_parent", fn(Self, NonNull<c_void>)) {
                push(self, element);
            }
        }
    }

    /// Undoes the last [`Printer::enter_element`].
    pub fn leave_element(self) {
        // SAFETY: the type in crm/common/output_internal.h
        unsafe {
            if let Some(pop) = optional_function!(c"pcmk__output_xml_pop_parent", fn(Self)) {
                pop(self);
            }
        }
    }

    /// Returns the new `xmlNode`, or `None` for a format without elements.
    fn create_element(self, name: &CStr, attributes: &[(&str, Option<&str>)]) -> XmlNode {
        // SAFETY: the type in crm/common/output_internal.h, in which null ends the attributes
        let element = unsafe {
            let create = optional_function!(c"pcmk__output_create_xml_node", fn(Self, Text, ...) -> XmlNode)?;
            create(self, name.as_ptr(), null::<c_char>())?
        };

        // SAFETY: the type in crm/common/nvpair.h
        let set = unsafe { optional_function!(c"crm_xml_add", fn(NonNull<c_void>, Text, Text) -> Text) }?;
        for (name, value) in attributes {
            if let Some(value) = value {
                // SAFETY: crm_xml_add(): the new element, and strings that it copies
                unsafe { set(element, c_text(name).as_ptr(), c_text(&relayable(value)).as_ptr()) };
            }
        }
        Some(element)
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

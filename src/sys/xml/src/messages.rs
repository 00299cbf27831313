//! Captures the messages of libxml2 and libxslt while they run.

use crate::ffi;
use core_cib::schema::{MESSAGES_MAX, Message, Place, Severity};
use std::ffi::{CStr, VaList, c_char, c_int, c_void};

unsafe extern "C" {
    fn vsnprintf(text: *mut c_char, size: usize, format: *const c_char, arguments: VaList<'_>) -> c_int;
}

/// Maximum length of a message, in bytes.
const LENGTH_MAX: usize = 4096;

/// Appends a message, unless there are [`MESSAGES_MAX`] already.
fn push_limited(messages: &mut Vec<Message>, message: Message) {
    if messages.len() < MESSAGES_MAX {
        messages.push(message);
    }
}

/// Copies a text of libxml2, cut to [`LENGTH_MAX`]. Returns `None` for null.
///
/// # Safety
/// `text` is null or points to bytes that end with NUL.
unsafe fn text(text: *const c_char) -> Option<String> {
    if text.is_null() {
        return None;
    }
    // SAFETY: the caller's promise
    let bytes = unsafe { CStr::from_ptr(text) }.to_bytes();
    Some(String::from_utf8_lossy(&bytes[..bytes.len().min(LENGTH_MAX)]).into_owned())
}

/// The pointer that an error handler gets, which is const since libxml2 2.12.
pub(crate) trait ErrorPointer {
    fn into_const(self) -> *const ffi::xmlError;
}

impl ErrorPointer for *const ffi::xmlError {
    fn into_const(self) -> *const ffi::xmlError {
        self
    }
}

impl ErrorPointer for *mut ffi::xmlError {
    fn into_const(self) -> *const ffi::xmlError {
        self
    }
}

/// Adds an error of libxml2 to the `Vec<Message>` at `context`, with its file, line and element if known. This is a
/// `xmlStructuredErrorFunc`.
pub(crate) extern "C" fn store_error(context: *mut c_void, error: impl ErrorPointer) {
    // SAFETY: xmlRelaxNGSet...StructuredErrors(): the context is the one given there, where it is borrowed mutably for as
    // long as the validator runs
    let Some(messages) = (unsafe { context.cast::<Vec<Message>>().as_mut() }) else { return };
    // SAFETY: xmlStructuredErrorFunc: the error is good for the call
    let Some(error) = (unsafe { error.into_const().as_ref() }) else { return };
    let severity = if error.level == ffi::xmlErrorLevel_XML_ERR_WARNING { Severity::Warning } else { Severity::Error };
    // SAFETY: xmlError: the name of the file, null or with a NUL at its end
    let file = unsafe { text(error.file) };
    // SAFETY: xmlError: the message, likewise
    let message = unsafe { text(error.message) }.unwrap_or_default();
    let (line, message) = (u32::try_from(error.line).unwrap_or(0), message.trim_end());
    let rules = match error.domain.cast_unsigned() {
        ffi::xmlErrorDomain_XML_FROM_RELAXNGV => "Relax-NG validity",
        ffi::xmlErrorDomain_XML_FROM_VALID => "validity",
        _ => {
            let place = file.map_or(String::new(), |file| format!("{file}:{line}: "));
            return push_limited(messages, Message::new(severity, format!("{place}{message}")));
        }
    };
    // SAFETY: xmlError: null, or the node of the document that is validated
    let node = unsafe { error.node.cast::<ffi::xmlNode>().as_ref() };
    let element = node.filter(|node| node.type_ == ffi::xmlElementType_XML_ELEMENT_NODE).and_then(|node| {
        // SAFETY: xmlNode: an element's name ends with NUL
        unsafe { text(node.name.cast()) }
    });
    push_limited(
        messages,
        Message { severity, place: Some(Place { rules, file, line, element }), text: message.to_owned() },
    );
}

/// Captures what libxml2 reports only to this thread's default handler, while it exists: its parser's errors in the files of a
/// schema, and references to ids that don't exist.
pub(crate) struct ErrorCapture {
    function: ffi::xmlStructuredErrorFunc,
    context: *mut c_void,
}

impl ErrorCapture {
    /// Makes libxml2 add this thread's errors to `messages`. The previous handler is restored when this is dropped.
    ///
    /// # Safety
    /// `messages` outlives this and is not used by others meanwhile.
    pub(crate) unsafe fn new(messages: *mut Vec<Message>) -> ErrorCapture {
        // SAFETY: globals.h: the place of this thread's variable, which is there as long as the thread
        let (function, context) = unsafe { (*ffi::__xmlStructuredError(), *ffi::__xmlStructuredErrorContext()) };
        // SAFETY: xmlSetStructuredErrorFunc(): the caller's promise about the context
        unsafe { ffi::xmlSetStructuredErrorFunc(messages.cast(), Some(store_error)) };
        ErrorCapture { function, context }
    }
}

impl Drop for ErrorCapture {
    fn drop(&mut self) {
        // SAFETY: xmlSetStructuredErrorFunc(): both were in use before
        unsafe { ffi::xmlSetStructuredErrorFunc(self.context, self.function) };
    }
}

/// The messages of a stylesheet.
pub(crate) struct Sink {
    /// A line whose end has not arrived yet.
    line: String,
    messages: Vec<Message>,
}

impl Sink {
    pub(crate) fn new() -> Sink {
        Sink { line: String::new(), messages: Vec::new() }
    }

    /// Returns the messages, including a last line without a newline.
    pub(crate) fn into_messages(mut self) -> Vec<Message> {
        self.end_line();
        self.messages
    }

    /// Stores the collected line as a message, unless it is empty, and starts a new one.
    fn end_line(&mut self) {
        let line = std::mem::take(&mut self.line);
        if !line.is_empty() {
            push_limited(&mut self.messages, Message::of_stylesheet(&line));
        }
    }

    /// Adds text to the current line, which is cut at about [`LENGTH_MAX`]. A newline at the text's end completes the
    /// line.
    fn append(&mut self, text: &str) {
        let room = LENGTH_MAX.saturating_sub(self.line.len());
        self.line.extend(text.trim_end_matches('\n').chars().take(room));
        if text.ends_with('\n') {
            self.end_line();
        }
    }
}

/// Formats a text of libxslt, cut to [`LENGTH_MAX`], and adds it to a sink. This is a `xmlGenericErrorFunc`.
///
/// # Safety
/// `sink` is null or a [`Sink`] that nothing else uses meanwhile. The format and its arguments are as for printf(3).
pub(crate) unsafe extern "C" fn append_to_sink(sink: *mut c_void, format: *const c_char, arguments: ...) {
    // SAFETY: the caller's promise
    let Some(sink) = (unsafe { sink.cast::<Sink>().as_mut() }) else { return };

    let mut buffer = [0; LENGTH_MAX];
    // SAFETY: vsnprintf(3): a buffer of this size; the caller's promise
    if unsafe { vsnprintf(buffer.as_mut_ptr(), buffer.len(), format, arguments) } < 0 {
        return;
    }
    // SAFETY: vsnprintf(3) ends the text with NUL
    sink.append(&unsafe { text(buffer.as_ptr()) }.unwrap_or_default());
}

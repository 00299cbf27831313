//! Logs trees, tracked changes and patchsets, in the name of the caller's function.

#[cfg(pacemaker_3)]
mod newer;
#[cfg(not(pacemaker_3))]
mod older;

use capi_ffi::pacemaker::c_text;
use core_xml::{Document, NodeId};
use std::ffi::{CStr, c_char, c_int};
use sys_xml::live::Node;

/// The levels that stand for standard output, and for no output at all (crm/common/logging.h).
const LOG_STDOUT: u8 = 254;
const LOG_NEVER: u8 = 255;

#[link(name = "qb")]
unsafe extern "C" {
    fn qb_log_from_external_source(
        function: *const c_char,
        filename: *const c_char,
        format: *const c_char,
        priority: u8,
        lineno: u32,
        tags: u32,
        ...
    );
}

/// Where lines go, and where they seem to come from.
#[derive(Clone, Copy, Debug)]
pub(super) struct Logger<'a> {
    level: u8,
    function: &'a CStr,
    file: &'a CStr,
    line: u32,
    tags: u32,
}

impl<'a> Logger<'a> {
    /// Returns a logger for a caller's level, or `None` if that stands for no output.
    pub(super) fn at(level: c_int, function: &'a CStr) -> Option<Logger<'a>> {
        let level = u8::try_from(level).ok().filter(|level| *level != LOG_NEVER)?;
        // libqb keeps one function for each file and line
        let line = function.to_bytes().iter().fold(0, |line, byte| (line * 31 + u32::from(*byte)) % 4096);
        Some(Logger { level, function, file: c"xml.c", line, tags: 0 })
    }

    pub(super) fn write(self, text: &str) {
        let Logger { level, function, file, line, tags } = self;
        let text = c_text(text);
        // SAFETY: strings, and formats that take one; libqb copies what it keeps
        unsafe {
            if level == LOG_STDOUT {
                libc::puts(text.as_ptr());
            } else {
                qb_log_from_external_source(
                    function.as_ptr(),
                    file.as_ptr(),
                    c"%s".as_ptr(),
                    level,
                    line,
                    tags,
                    text.as_ptr(),
                );
            }
        }
    }
}

/// Returns a document with a copy of an element or comment, and that copy.
fn copy_of(node: Node) -> Option<(Document, NodeId)> {
    if let Some(comment) = node.comment() {
        let mut holder = Document::new("holder");
        let copy = holder.append_comment(holder.root(), &super::decode(comment));
        return Some((holder, copy));
    }
    let document = node.read()?;
    let root = document.root();
    Some((document, root))
}

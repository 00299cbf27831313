//! The parsers and writers of pacemaker 2.1.

use super::write;
use crate::xml::escapes;
use capi_ffi::Text;
use capi_ffi::pacemaker::{entry, log, malloc_bytes, malloc_text};
use core_types::text::to_path;
use core_xml::Form;
use glib_sys::gboolean;
use std::{
    ffi::{c_char, c_int},
    fs::File,
    io,
    os::fd::FromRawFd,
    ptr::null_mut,
};
use sys_xml::live::{self, Node, Parsed};

unsafe extern "C" {
    static stdin: *mut libc::FILE;
}

/// Reads the rest of C's standard input, of which the program may have buffered a part.
fn read_standard_input() -> Vec<u8> {
    let (mut content, mut part) = (Vec::new(), [0_u8; 4096]);
    loop {
        // SAFETY: fread(3): a buffer with its size, and libc's stream
        match unsafe { libc::fread(part.as_mut_ptr().cast(), 1, part.len(), stdin) } {
            0 => return content,
            length => content.extend_from_slice(&part[..length]),
        }
    }
}

/// Returns what a parser has recovered from a text, and logs its error. `source` describes the text.
fn root_of(parsed: Parsed, source: &str) -> Option<Node> {
    if parsed.error.is_some() || parsed.root.is_none() {
        let (how, error) = (parsed.root.map_or("", |_| " fully"), parsed.error.unwrap_or_default());
        log!(Error, c"string2xml", "Couldn't{how} parse {source} {error}");
    }
    parsed.root
}

/// Converts the result of writing a file to its size or a negative errno.
fn size_or_errno(written: io::Result<usize>, name: Text) -> c_int {
    match written {
        Ok(size) => c_int::try_from(size).unwrap_or(c_int::MAX),
        Err(error) => {
            let name = name.decoded().unwrap_or_default();
            log!(Error, c"write_xml_stream", "Could not write {name}: {}", sys_cib::os_error(&error));
            -error.raw_os_error().unwrap_or(libc::EIO)
        }
    }
}

/// Parses a string.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn string2xml(text: Text) -> Option<Node> {
    root_of(live::parse(text.get()?.to_bytes(), None), "a string")
}

/// Parses standard input.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stdin2xml() -> Option<Node> {
    root_of(live::parse(&read_standard_input(), None), "standard input")
}

/// Parses a file, which may be compressed, and drops its text. Null and `-` stand for standard input.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn filename2xml(name: Text) -> Option<Node> {
    let source = name.decoded().unwrap_or("-".into());
    let content = sys_cib::read_content(&to_path(&source))
        .inspect_err(|error| log!(Error, c"filename2xml", "Could not read {source}: {}", sys_cib::os_error(error)))
        .ok()?;
    root_of(live::parse_without_text(&content, name.get()), &source)
}

/// Returns a tree in one line, for free(3).
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn dump_xml_unformatted(node: Option<Node>) -> *mut c_char {
    malloc_text(&node.map_or_default(|node| node.dump(Form::Compact, escapes())))
}

/// Returns a tree with one line for each tag, for free(3).
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn dump_xml_formatted(node: Option<Node>) -> *mut c_char {
    malloc_text(&node.map_or_default(|node| node.dump(Form::Formatted, escapes())))
}

/// Returns a tree with its text as libxml2 writes it, for free(3).
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn dump_xml_formatted_with_text(node: Option<Node>) -> *mut c_char {
    malloc_bytes(&node.map_or_default(|node| [node.to_text(), vec![b'\n']].concat()))
}

/// Returns a value with the escapes of pacemaker 2.1.5, for free(3).
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_xml_escape(text: Text) -> *mut c_char {
    text.decoded().map_or(null_mut(), |text| malloc_text(&core_xml::escaped(&text)))
}

/// Writes a tree to a file. Returns the file's size or a negative errno.
#[entry(on_panic = -libc::EIO)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn write_xml_file(node: Option<Node>, name: Text, compress: gboolean) -> c_int {
    let Some((node, path)) = node.zip(name.decoded()) else { return -libc::EINVAL };
    size_or_errno(File::create(to_path(&path)).and_then(|file| write(node, file, compress != 0)), name)
}

/// Does the same with a descriptor, and closes it.
#[entry(on_panic = -libc::EIO)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn write_xml_fd(
    node: Option<Node>,
    name: Text,
    descriptor: c_int,
    compress: gboolean,
) -> c_int {
    let Some(node) = node.filter(|_| descriptor > 0) else { return -libc::EINVAL };

    // SAFETY: fcntl(2) accepts any number. The caller gives up a descriptor that is open for writing, by the header's contract.
    let file = unsafe {
        match libc::fcntl(descriptor, libc::F_GETFL) {
            ..0 => return -libc::EBADF,
            flags if flags & libc::O_ACCMODE == libc::O_RDONLY => return -libc::EINVAL,
            _ => File::from_raw_fd(descriptor),
        }
    };
    size_or_errno(write(node, file, compress != 0), name)
}

//! Converts trees to and from text and files. Pacemaker 3.0 has only `save_xml_to_file()`.

#[cfg(not(pacemaker_3))]
mod text;

use super::{Text, escapes};
use capi_ffi::pacemaker::{entry, log};
use core_types::text::to_path;
use core_xml::Form;
use std::{fs::File, io, os::unix::fs::OpenOptionsExt};
use sys_xml::live::Node;

/// Writes a tree to a file. Returns the number of bytes.
fn write(node: Node, file: File, compress: bool) -> io::Result<usize> {
    sys_cib::write_content(file, &core_types::text::to_bytes(&node.dump(Form::Formatted, escapes())), compress)
}

/// Writes a tree to a file for debugging. Without a name, creates a temporary file that only this user can read.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn save_xml_to_file(node: Option<Node>, description: Text, name: Text) {
    let Some(node) = node else { return };
    let (path, file) = if let Some(path) = name.decoded().as_deref().map(to_path) {
        let file = File::create(&path);
        (path, file)
    } else {
        let path = sys_cib::temporary_folder().join(sys_os::uuid().unwrap_or_default());
        let file = File::options().write(true).create_new(true).mode(0o600).open(&path);
        (path, file)
    };
    let (description, path) = (description.decoded().unwrap_or_default(), path.display());
    log!(Info, c"save_xml_to_file", "Saving {description} to {path}");
    if let Err(error) = file.and_then(|file| write(node, file, false)) {
        log!(Error, c"save_xml_to_file", "Could not write {path}: {}", sys_cib::os_error(&error));
    }
}

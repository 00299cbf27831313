//! Reads and writes the cluster's own CIB file with its digest.

use crate::codes::EINVAL;
use crate::xml::{XmlOut, read, to_node};
use capi_ffi::Text;
use capi_ffi::pacemaker::entry;
use core_cib::Cib;
use core_types::LogLine;
use std::ffi::{CStr, c_int};
use std::path::{Path, PathBuf};
use sys_cib::{Failed, ReadError, digest_path, read_and_verify};
use sys_xml::live::Node;

/// `pcmk_err_cib_corrupt`, `pcmk_err_cib_modified`, `pcmk_err_cib_save`.
const CORRUPT: c_int = 212;
const MODIFIED: c_int = Failed::Modified.code();
const SAVE: c_int = Failed::Save.code();

pub(crate) const SOURCE: &CStr = c"cib_file.c";

/// Writes collected lines to the log, as if they came from the reference's source file `source`.
pub(crate) fn log_lines(lines: &[LogLine], source: &CStr) {
    for line in lines {
        capi_ffi::pacemaker::log_line_of(line.level, line.function, source, &line.text);
    }
}

/// Backs up the old CIB and writes the new one with its digest to `directory/name`. An error is a positive
/// `pcmk_err_cib_*` code.
fn write_with_digest(directory: &Path, name: &str, cib: &Cib) -> Result<(), c_int> {
    let (mut lines, now) = (Vec::new(), sys_os::local_time().text());
    let stored = core_cib::stored::store(cib, &now, core_xml::Escapes::of_release(pacemaker_client::nearest_release()));
    let written = sys_cib::write((directory, name), &stored, None, &mut None, &mut lines);
    log_lines(&lines, SOURCE);
    written.map_err(Failed::code)
}

/// Reads a CIB and checks its digest. `digest` is the digest's file; null stands for the default one.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_file_read_and_verify(path: Text, digest: Text, root: XmlOut) -> c_int {
    let root = root.map(|place| place.write(None));
    let Some(path) = path.owned().map(PathBuf::from) else { return EINVAL };
    let digest = digest.owned().map_or_else(|| digest_path(&path), PathBuf::from);

    let mut lines = Vec::new();
    let verified = read_and_verify(&path, &digest, &mut lines);
    log_lines(&lines, SOURCE);

    match verified {
        Ok(document) => {
            if let Some(root) = root {
                *root = to_node(&document);
            }
            0
        }
        Err(ReadError::Io(error)) => -error.raw_os_error().unwrap_or(libc::EIO),
        Err(ReadError::Content(core_cib::stored::LoadError::Modified)) => -MODIFIED,
        Err(ReadError::Content(_)) => -CORRUPT,
    }
}

/// Backs up the old CIB and writes the new one with its digest. Does not change the node.
#[entry(on_panic = SAVE, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_file_write_with_digest(root: Option<Node>, directory: Text, name: Text) -> c_int {
    let (Some(directory), Some(name)) = (directory.owned(), name.owned()) else { return SAVE };
    let Some(Ok(cib)) = read(root).map(Cib::new) else { return SAVE };
    write_with_digest(Path::new(&directory), &name, &cib).err().unwrap_or(0)
}

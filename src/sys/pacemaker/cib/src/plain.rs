//! CIB files with any name and without a digest, for command line tools.

use crate::{SIZE_MAX, read};
use bzip2::{Compression, read::BzDecoder, write::BzEncoder};
use core_xml::{Document, Form, Limits, ParseError};
use std::{
    fs::File,
    io::{self, Read, Write},
    path::Path,
};

/// The reason why a file could not be read.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    /// The file can't be read.
    #[error("{0}")]
    Io(#[from] io::Error),
    /// The content is not XML.
    #[error("{0}")]
    Xml(#[from] ParseError),
}

/// Errors of fsync(2) for files that can't be synced.
const EROFS: i32 = nix::libc::EROFS;
const EINVAL: i32 = nix::libc::EINVAL;

/// Returns whether a file's name ends with `.bz2`. The content is not checked.
fn is_compressed(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "bz2")
}

/// Reads a document (`filename2xml()`). `-` is standard input. Files whose names end with `.bz2` are decompressed.
///
/// # Errors
/// The file can't be read or is not XML.
pub fn read_plain(path: &Path) -> Result<Document, FileError> {
    let mut content = Vec::new();
    if path == Path::new("-") {
        io::stdin().take(SIZE_MAX).read_to_end(&mut content)?;
    } else if is_compressed(path) {
        BzDecoder::new(File::open(path)?).take(SIZE_MAX).read_to_end(&mut content)?;
    } else {
        content = read(path)?;
    }
    Ok(Document::parse_file(content, Limits::default())?)
}

/// Writes a document (`write_xml_file()`), compressed if the name ends with `.bz2`. It is on disk when this returns.
///
/// # Errors
/// The document was not written. The file may be empty then, as with the reference.
pub fn write_plain(path: &Path, document: &Document) -> io::Result<()> {
    let text = document.text(document.root(), Form::Formatted);
    let mut file = File::create(path)?;
    if is_compressed(path) {
        let mut encoder = BzEncoder::new(&mut file, Compression::new(5));
        encoder.write_all(text.as_bytes())?;
        encoder.finish()?;
    } else {
        file.write_all(text.as_bytes())?;
    }
    match file.sync_all() {
        // some files can't be synced
        Err(error) if !matches!(error.raw_os_error(), Some(EROFS | EINVAL)) => Err(error),
        _ => Ok(()),
    }
}

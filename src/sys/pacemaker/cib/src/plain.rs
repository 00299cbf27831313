//! CIB files with any name and without a digest, for command line tools.

use crate::{read_limited, read_xml};
use bzip2::{
    Compression,
    read::{BzDecoder, BzEncoder},
};
use core_xml::{Document, Escapes, Form, Limits, ParseError};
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

/// Reads a document (`filename2xml()`). `-` is standard input. Files whose names end with `.bz2` are decompressed, and
/// so are all files in the formats gzip and xz.
///
/// # Errors
/// The file can't be read or is not XML.
pub fn read_plain(path: &Path) -> Result<Document, FileError> {
    Ok(Document::parse_file(read_content(path)?, Limits::default())?)
}

/// Does the same as [`read_plain`] without parsing the content.
///
/// # Errors
/// The file can't be read.
pub fn read_content(path: &Path) -> io::Result<Vec<u8>> {
    if path == Path::new("-") {
        read_limited(io::stdin())
    } else if is_compressed(path) {
        read_limited(BzDecoder::new(File::open(path)?))
    } else {
        read_xml(path)
    }
}

/// Writes a document (`write_xml_file()`), compressed if the name ends with `.bz2`. It is on disk when this returns.
///
/// # Errors
/// The document was not written. The file may be empty then, as with the reference.
pub fn write_plain(path: &Path, document: &Document) -> io::Result<()> {
    let text = formatted(document);
    write_content(File::create(path)?, text.as_bytes(), is_compressed(path)).map(drop)
}

/// Writes a document with bzip2's smallest blocks. For a CIB of 1 MB, that takes a quarter less time than [`write_plain`], and
/// the file is two thirds larger.
///
/// # Errors
/// The document was not written.
pub fn write_quickly(path: &Path, document: &Document) -> io::Result<()> {
    let content = compressed(formatted(document).as_bytes(), Compression::fast())?;
    write_content(File::create(path)?, &content, false).map(drop)
}

fn formatted(document: &Document) -> String {
    document.text_with(document.root(), Form::Formatted, Escapes::of_cib(document))
}

fn compressed(content: &[u8], level: Compression) -> io::Result<Vec<u8>> {
    let mut result = Vec::new();
    BzEncoder::new(content, level).read_to_end(&mut result)?;
    Ok(result)
}

/// Writes to a file, with bzip2 if `compress` is set, and syncs it. Returns the number of bytes that the file got.
///
/// # Errors
/// The content was not written completely.
pub fn write_content(mut file: File, content: &[u8], compress: bool) -> io::Result<usize> {
    let content = if compress { &compressed(content, Compression::new(5))? } else { content };
    file.write_all(content)?;
    match file.sync_all() {
        // some files can't be synced
        Err(error) if !matches!(error.raw_os_error(), Some(EROFS | EINVAL)) => Err(error),
        _ => Ok(content.len()),
    }
}

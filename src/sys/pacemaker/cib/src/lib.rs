//! Reads and writes the files of a CIB with their digests. After a crash there is either the old or the new CIB. Also provides
//! the time for rules.
//!
//! Counterpart: `lib/cib/cib_file.c` (2.1.5). [`core_cib::stored`] decides on the names and content of the files.
#![forbid(unsafe_code)]

mod clock;
mod file;
mod plain;
mod shadow;
mod write;

pub use clock::{local, now, to_date_time};
pub use file::{CibFile, Fingerprint, Outcome, SaveError};
pub use plain::{FileError, read_content, read_plain, write_content, write_plain, write_quickly};
pub use shadow::{selected_file, selected_shadow, shadow_file, temporary_folder};
pub use write::{Failed, FileStamps, Owner, write};

use core_cib::stored::{self, Digest, LoadError};
use core_types::{Level, LogLine};
use core_xml::Document;
use flate2::read::MultiGzDecoder;
use liblzma::read::XzDecoder;
use std::{
    fs::{self, File, Permissions},
    io::{self, Read, Write},
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

/// Maximum length of a file, in bytes. XML documents have the same limit.
const SIZE_MAX: u64 = 256 << 20;

/// The reason why a file can't be used.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The file does not exist or can't be read.
    #[error("{0}")]
    Io(#[from] io::Error),
    /// The content is invalid.
    #[error("{0}")]
    Content(#[from] LoadError),
}

/// Returns the path of a CIB file's digest: the same path with `.sig` appended.
#[must_use]
pub fn digest_path(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(".sig");
    name.into()
}

/// Reads a CIB and compares it with its digest.
///
/// # Errors
/// The CIB can't be used. `lines` has details.
pub fn read_and_verify(path: &Path, digest: &Path, lines: &mut Vec<LogLine>) -> Result<Document, ReadError> {
    const FUNCTION: &str = "cib_file_read_and_verify";
    let name = path.display();
    let content = read_xml(path).inspect_err(|error| {
        let reason = os_error(error);
        lines.push(LogLine::new(
            Level::Warning,
            FUNCTION,
            format!("Could not verify cluster configuration file {name}: {reason}"),
        ));
    })?;
    let expected = read(digest);
    let verified = stored::verify(content, to_stored_digest(&expected, digest, lines));
    match &verified {
        Err(LoadError::Modified) => {
            let text = format!("Digest comparison failed: {name} does not match {}", digest.display());
            lines.push(LogLine::new(Level::Error, "pcmk__verify_digest", text));
        }
        Err(error) => {
            lines.push(LogLine::new(Level::Warning, FUNCTION, format!("Cluster configuration file {name} {error}")));
        }
        Ok(_) => {}
    }
    Ok(verified?)
}

/// Converts the result of reading the digest file at `path`. Adds a log line to `lines` if the file is missing or can't
/// be read.
fn to_stored_digest<'a>(content: &'a io::Result<Vec<u8>>, path: &Path, lines: &mut Vec<LogLine>) -> Digest<'a> {
    const FUNCTION: &str = "cib_file_verify_digest";
    let name = path.display();
    match content {
        Ok(bytes) => std::str::from_utf8(bytes).map_or(Digest::Unreadable, Digest::Of),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            lines.push(LogLine::new(Level::Warning, FUNCTION, format!("No on-disk digest present at {name}")));
            Digest::Missing
        }
        Err(error) => {
            lines.push(LogLine::new(
                Level::Error,
                FUNCTION,
                format!("Could not read on-disk digest from {name}: {error}"),
            ));
            Digest::Unreadable
        }
    }
}

/// Reads a file with [`read_limited`].
fn read(path: &Path) -> io::Result<Vec<u8>> {
    read_limited(File::open(path)?)
}

/// Reads at most one byte more than [`SIZE_MAX`], so that the parser refuses a longer stream and names the limit.
fn read_limited(stream: impl Read) -> io::Result<Vec<u8>> {
    let mut content = Vec::new();
    stream.take(SIZE_MAX + 1).read_to_end(&mut content)?;
    Ok(content)
}

/// Reads a file like [`read`]. Decompresses gzip and xz whatever the file's name is, as libxml2 does for the reference.
/// Damaged data are returned as they are, so that they count as invalid XML.
fn read_xml(path: &Path) -> io::Result<Vec<u8>> {
    let content = read(path)?;
    let decompressed = match content.as_slice() {
        packed @ [0x1f, 0x8b, ..] => read_limited(MultiGzDecoder::new(packed)).ok(),
        packed @ [0xfd, b'7', b'z', b'X', b'Z', 0, ..] => read_limited(XzDecoder::new(packed)).ok(),
        _ => None,
    };
    Ok(decompressed.unwrap_or(content))
}

/// Returns an error's text as strerror(3) does, with its number.
#[must_use]
pub fn os_error(error: &io::Error) -> String {
    match error.raw_os_error() {
        Some(number) => format!("{} ({number})", nix::errno::Errno::from_raw(number).desc()),
        None => error.to_string(),
    }
}

/// Writes a new file with a unique name (`cib.XXXXXX`) and mode 0600 to a directory, and returns its path. The file is
/// on disk when this returns, or removed after an error.
fn write_new(directory: &Path, content: &str, owner: Option<Owner>) -> io::Result<PathBuf> {
    let (fd, path) = nix::unistd::mkstemp(&directory.join("cib.XXXXXX"))?;
    let mut file = File::from(fd);
    let written = file
        .set_permissions(Permissions::from_mode(0o600))
        .and_then(|()| {
            owner.map_or(Ok(()), |owner| std::os::unix::fs::fchown(&file, Some(owner.user), Some(owner.group)))
        })
        .and_then(|()| file.write_all(content.as_bytes()))
        .and_then(|()| file.sync_all());
    match written {
        Ok(()) => Ok(path),
        Err(error) => {
            let _ignored = fs::remove_file(&path); // the first error is returned
            Err(error)
        }
    }
}

/// Writes a directory's renamed and linked files to disk. A failure is only logged: the files are in place.
fn sync_directory(directory: &Path, lines: &mut Vec<LogLine>) {
    if let Err(error) = File::open(directory).and_then(|opened| opened.sync_all()) {
        let text = format!("Could not sync {}: {}", directory.display(), os_error(&error));
        lines.push(LogLine::new(Level::Error, "pcmk__sync_directory", text));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_beyond_the_limit_is_refused_and_not_truncated() {
        let content = read_limited(b"<cib/>".chain(io::repeat(b' '))).unwrap();
        let error = Document::parse(str::from_utf8(&content).unwrap(), core_xml::Limits::default()).unwrap_err();
        assert!(error.to_string().contains("exceed the limit of 268435456"), "{error}");
    }
}

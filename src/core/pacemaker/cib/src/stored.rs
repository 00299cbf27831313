//! The CIB on disk: file content, its digest, and names of the files.
//!
//! Replaces `lib/cib/cib_file.c`, `based_io.c` and the series functions of `lib/common/io.c` (2.1.5). `cib.xml.sig` holds the
//! digest of `cib.xml`. Earlier versions are kept as `cib-N.raw`, and `cib.last` holds the next N.

use crate::Cib;
use core_xml::{Document, Escapes, Form, Limits, Touched, disk_digest, is_disk_digest};
use std::iter::successors;

/// Name of the CIB's file.
pub const LIVE: &str = "cib.xml";
/// Name of the file that holds the CIB's digest.
pub const DIGEST: &str = "cib.xml.sig";
/// Name of the file that holds the number of the next backup.
pub const LAST: &str = "cib.last";
/// Maximum number of backups.
const BACKUPS: u32 = 100;
/// The attributes of the root that administrators set. The daemons set the others again after each start.
const ROOT_SETTINGS: [&str; 3] = ["validate-with", "remote-tls-port", "remote-clear-port"];

/// A CIB as written to disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stored {
    /// The file's content.
    pub text: String,
    /// Digest of the CIB: the content of `cib.xml.sig`.
    pub digest: String,
    /// Version of the CIB: `admin_epoch.epoch.0`.
    pub version: String,
}

/// The reason why a CIB file cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LoadError {
    /// The file is empty.
    #[error("is corrupt (size is zero)")]
    Empty,
    /// The file is not valid XML.
    #[error("is corrupt (unparseable as XML)")]
    Xml,
    /// The file does not match its digest, because it was edited.
    #[error("does not match its digest")]
    Modified,
}

/// The content of a CIB file's digest file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Digest<'a> {
    /// There is no digest file. The CIB file is accepted without a check.
    Missing,
    /// The digest file cannot be read.
    Unreadable,
    /// The text of the digest file.
    Of(&'a str),
}

/// Converts a CIB for the disk. Drops the status, which a start does not restore. `escapes` are those of the host's
/// pacemaker, whose CIB manager must be able to start with the files.
#[must_use]
pub fn store(cib: &Cib, now: &str, escapes: Escapes) -> Stored {
    let whole = cib.document();
    let status = whole.child(whole.root(), Some("status"));
    let mut document = status.map_or_else(|| whole.clone(), |status| whole.extract_without(whole.root(), status));
    let root = document.root();
    document.set_attribute(root, "num_updates", "0");
    document.set_attribute(root, "cib-last-written", now);
    if let Some(status) = document.child(root, Some("status")) {
        document.remove(status);
    }
    let part = |name| document.attribute(root, name).unwrap_or("0");
    Stored {
        text: document.text_with(root, Form::Formatted, escapes),
        digest: disk_digest(&document, root, escapes),
        version: format!("{}.{}.0", part("admin_epoch"), part("epoch")),
    }
}

/// Returns whether tracked changes include one to the stored part of a CIB that upstream does not count as such. `before` has
/// the root's old attributes.
pub(crate) fn has_uncounted_change(cib: &Document, before: &Document) -> bool {
    let status = cib.child(cib.root(), Some("status"));
    let is_stored = |node| successors(Some(node), |node| cib.parent(*node)).all(|node| Some(node) != status);
    differ(cib, before, &ROOT_SETTINGS)
        || cib.touched().into_iter().any(|touched| matches!(touched, Touched::Created(node) if is_stored(node)))
}

/// Returns whether a CIB has another epoch or admin epoch than the root `before`.
pub(crate) fn has_new_epoch(cib: &Document, before: &Document) -> bool {
    differ(cib, before, &["admin_epoch", "epoch"])
}

/// Returns whether two roots differ in one of these attributes.
fn differ(one: &Document, other: &Document, names: &[&str]) -> bool {
    names.iter().any(|name| one.attribute(one.root(), name) != other.attribute(other.root(), name))
}

/// Reads a file's content and compares it with its digest.
///
/// # Errors
/// [`LoadError`] with the reason.
pub fn verify(content: Vec<u8>, digest: Digest<'_>) -> Result<Document, LoadError> {
    if content.is_empty() {
        return Err(LoadError::Empty);
    }
    let document = Document::parse_file(content, Limits::default()).map_err(|_| LoadError::Xml)?;
    match digest {
        Digest::Missing => Ok(document),
        Digest::Of(digest) if is_disk_digest(&document, document.root(), digest.trim_end()) => Ok(document),
        _ => Err(LoadError::Modified),
    }
}

/// Returns the file name of a backup.
#[must_use]
pub fn backup(number: u32) -> String {
    format!("cib-{number}.raw")
}

/// Returns the number of the next backup from `cib.last`, by default 0.
#[must_use]
pub fn next_backup(last: Option<&str>) -> u32 {
    let digits = |text: &str| text.trim_start().chars().take_while(char::is_ascii_digit).collect::<String>();
    last.and_then(|text| digits(text).parse().ok()).unwrap_or(0)
}

/// Returns the content of `cib.last` after the backup with this number: the next number, or 0 after the last one.
#[must_use]
pub fn after_backup(number: u32) -> String {
    let next = number.saturating_add(1);
    (if next >= BACKUPS { 0 } else { next }).to_string()
}

/// Returns the number of backups that were made after the one with this file name, by the content of `cib.last`. Returns
/// `None` for a file that no CIB manager has numbered, or if `last` is no number.
#[must_use]
pub fn backup_age(name: &str, last: &str) -> Option<u32> {
    let parse = |text: &str| text.parse().ok().filter(|number: &u32| *number < BACKUPS);
    let number = parse(name.strip_prefix("cib-")?.strip_suffix(".raw")?)?;
    Some((parse(last.trim())? + BACKUPS - 1 - number) % BACKUPS)
}

/// Returns whether a file name is that of a backup that a cluster can start with.
#[must_use]
pub fn is_backup(name: &str) -> bool {
    name.starts_with("cib-") && !name.ends_with(".sig")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cib() -> Cib {
        let mut cib = Cib::empty("none", 3, core_types::Release::OLDEST);
        let root = cib.document.root();
        cib.document.set_attribute(root, "num_updates", "7");
        cib
    }

    #[test]
    fn unchanged_files_are_accepted_and_edited_files_are_refused() {
        let stored = store(&cib(), "Mon Nov 23 03:27:16 2026", Escapes::Legacy);
        assert!(stored.text.ends_with("</cib>\n") && !stored.text.contains("status"));
        assert_eq!(stored.version, "0.3.0");
        let read = |content: &str| verify(content.into(), Digest::Of(&stored.digest)).map(drop);
        assert_eq!(read(&stored.text), Ok(()));
        assert_eq!(read(&stored.text.replace("epoch=\"3\"", "epoch=\"4\"")), Err(LoadError::Modified));
        assert_eq!(read(""), Err(LoadError::Empty));
        assert_eq!(read(&stored.text[..40]), Err(LoadError::Xml));
        assert_eq!(verify(stored.text.clone().into(), Digest::Unreadable).map(drop), Err(LoadError::Modified));
        assert_eq!(verify(stored.text.clone().into(), Digest::Missing).map(drop), Ok(()));
    }

    #[test]
    fn digests_of_unescaped_text_are_accepted() {
        let content = "<cib a=\"ü &quot;b&quot; &amp; &lt;c>\"/>";
        assert_eq!(verify(content.into(), Digest::Of("f5accada18f73ab7438f7baf386b4e1f")).map(drop), Ok(()));
    }

    #[test]
    fn files_in_latin_1_are_read() {
        let latin_1 =
            b"<?xml version='1.0' encoding='ISO-8859-1'?><!DOCTYPE cib SYSTEM 'crm-1.0.dtd'><cib d='f\xfcr'/>";
        let document = verify(latin_1.to_vec(), Digest::Missing).unwrap();
        assert_eq!(document.attribute(document.root(), "d"), Some("für"));
        assert_eq!(verify(b"<cib d='f\xfcr'/>".to_vec(), Digest::Missing).map(drop), Ok(()));
    }

    #[test]
    fn backup_numbers_wrap_after_99() {
        assert_eq!(next_backup(None), 0);
        assert_eq!(next_backup(Some("7")), 7);
        assert_eq!(next_backup(Some("x")), 0);
        assert_eq!(after_backup(7), "8");
        assert_eq!(after_backup(99), "0");
        assert!(is_backup("cib-1.raw") && !is_backup("cib-1.raw.sig") && !is_backup("cib.xml"));
    }
}

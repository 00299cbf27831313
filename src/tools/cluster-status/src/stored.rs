//! The small files through which the service and the commands share the known defects and the latest check.

use core_diagnosis::{Risks, Survey};
use core_xml::Document;
use serde::{Deserialize, Serialize};
use std::{
    fs::Permissions,
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher},
    io::{self, Write},
    os::unix::fs::PermissionsExt,
    path::Path,
};
use sys_os::read_untrusted_file;

/// The file with the service's latest check, beside its journal.
const CHECK: &str = "check";

/// Replaces a file unless it has that content. It follows no link, and its directory decides who may read it.
pub(crate) fn write(directory: &Path, name: &str, content: &[u8]) -> io::Result<()> {
    if read_untrusted_file(&directory.join(name)).is_ok_and(|old| old == content) {
        return Ok(());
    }
    let mut file = tempfile::NamedTempFile::new_in(directory)?;
    file.write_all(content)?;
    file.as_file().set_permissions(Permissions::from_mode(0o644))?;
    file.as_file().sync_data()?;
    file.persist(directory.join(name))?;
    Ok(())
}

/// The result of the service's latest check.
#[derive(Serialize, Deserialize)]
#[serde(bound(deserialize = "'de: 'static"))]
pub(crate) struct LatestCheck {
    /// When it began, in seconds since 1970.
    pub(crate) at: i64,
    /// See [`checksum`].
    pub(crate) checksum: u64,
    pub(crate) risks: Risks,
}

/// Returns a number that changes with all that a check of the running cluster depends on, except for agents and sbd.
pub(crate) fn checksum(cib: &Document, survey: &Survey) -> u64 {
    let known = survey.surroundings();
    let state = (crate::cibs::version(cib), &known.corosync, &known.reports, &known.fencing, &known.accepted);
    BuildHasherDefault::<DefaultHasher>::default().hash_one(format!("{state:?}"))
}

impl LatestCheck {
    /// Reads the file once in the life of a command: its findings keep referring to the content.
    pub(crate) fn read(directory: &Path) -> Option<LatestCheck> {
        serde_json::from_slice(read_untrusted_file(&directory.join(CHECK)).ok()?.leak()).ok()
    }

    pub(crate) fn write(&self, directory: &Path) -> io::Result<()> {
        write(directory, CHECK, &serde_json::to_vec(self)?)
    }
}

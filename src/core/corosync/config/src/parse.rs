//! Parses all files of a configuration into a map.

use crate::error::Error;
use crate::items::MainFileSink;
use crate::map::Map;
use crate::sources::Sources;
use crate::system_info::SystemInfo;
use crate::uidgid::Uidgid;
use crate::{language, slips};

/// The files of a configuration. Each has a name, which messages contain.
#[derive(Clone, Debug, Default)]
pub struct Files {
    /// The main file, corosync.conf.
    pub main: (String, Vec<u8>),
    /// The readable regular files of `uidgid.d` beside it, in the directory's order.
    pub uidgid: Vec<(String, Vec<u8>)>,
}

/// Parses a configuration into a map (`coroparse_configparse`). Keys that were set before an error stay set.
pub fn parse(files: &Files, system: &dyn SystemInfo, map: &mut Map) -> Result<Sources, Error> {
    let mut sources = Sources::default();
    let (name, contents) = &files.main;
    language::read(name, contents, &mut MainFileSink::new(name, map, system, &mut sources))?;
    for (name, contents) in &files.uidgid {
        language::read(name, contents, &mut Uidgid { map, system })?;
    }

    let all = std::iter::once(&files.main).chain(&files.uidgid);
    sources.slips = all.flat_map(|(name, contents)| slips::find(name, contents)).collect();
    Ok(sources)
}

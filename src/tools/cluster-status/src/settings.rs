//! Reads the settings of this node's daemons.

use core_diagnosis::{Variables, verify::PACEMAKER_SETTINGS};
use std::fs;

/// Returns the variables that Pacemaker's daemons get from their files.
pub(crate) fn pacemaker_settings() -> Variables {
    Variables::parse(PACEMAKER_SETTINGS.iter().filter_map(|path| fs::read(path).ok()))
}

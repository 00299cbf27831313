//! Who may see everything.

use core_messages::is_privileged;
use core_types::paths;
use std::path::Path;

/// Returns whether a user may see only what the ACLs allow. Requests of the daemons themselves name no user.
#[must_use]
pub fn is_restricted(user: &str) -> bool {
    !user.is_empty() && !is_privileged(user)
}

/// Returns the directories with copies or parts of the CIB. No ACL applies to a file, so a cluster with ACLs closes them to
/// restricted users. Unlike the mode of new files, that also covers rotated logs, and files from before the ACLs.
pub fn private_directories() -> impl Iterator<Item = &'static Path> {
    let state = [paths::CIB, paths::SCHEDULER_INPUTS, paths::CORES, paths::BLACKBOXES].map(Path::new);
    state.into_iter().chain(Path::new(paths::LOG).parent())
}

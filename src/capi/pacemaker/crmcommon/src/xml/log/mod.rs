//! Logs trees, tracked changes and patchsets, in the name of the caller's function.

mod newer;
#[cfg(not(pacemaker_3))]
mod older;

//! Reads Corosync's configuration on this host. The daemon and `cluster-status preflight` share it; `core_corosync_config` has the rules.
#![forbid(unsafe_code)]

mod dry_run;
mod machine;
mod release;

pub use dry_run::dry_run;
pub use machine::{Machine, error_with_errno, error_without_errno, parse, read_files, read_totem};
pub use release::{find_release, nearest_release};

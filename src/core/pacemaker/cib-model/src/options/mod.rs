//! The cluster options: names, types, defaults, first releases and help, in one table.
//!
//! Replaces the tables in `lib/pengine/common.c`, `lib/cib/cib_utils.c` and `controld_control.c` (2.1.5), which upstream has
//! joined in `lib/common/options.c` (3.0.0). All code uses an option's name in 2.1.5, even where a later release has renamed it.
//!
//! Left to others: what an option does, and which of several sets in the CIB applies ([`crate::rules`]).

mod metadata;
mod option;
mod table;

pub use metadata::{Description, format_metadata, metadata};
pub use option::{ClusterOption, Daemon};
pub use table::{ENABLE_ACL, IPC_LIMIT, SAFEGUARDS, all, find, of, old_names_in, preferred_name, resolve_new_names};

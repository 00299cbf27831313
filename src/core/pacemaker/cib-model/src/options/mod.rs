//! The cluster options: names, types, defaults, first releases and help, in one table.
//!
//! Replaces the tables in `lib/pengine/common.c`, `lib/cib/cib_utils.c` and `controld_control.c` (2.1.5), which upstream has
//! joined in `lib/common/options.c` (3.0.0). All code uses an option's name in 2.1.5, even where a later release has renamed it.
//!
//! Each row is a typed key, such as [`FENCING_TIMEOUT`], and [`ClusterOptions::get`] returns its value. No other code parses one.
//!
//! Left to others: what an option does, and which of several sets in the CIB applies ([`crate::rules`]).

mod key;
mod metadata;
mod option;
mod syntax;
mod table;
mod values;

pub use key::OptionKey;
pub use metadata::{Description, format_metadata, metadata};
pub use option::{ClusterOption, Daemon};
pub use syntax::{FenceReaction, HealthStrategy, NoQuorumPolicy, PlacementStrategy, SeriesLimit};
pub use table::*;
pub use values::{ClusterOptions, Setting};

//! Shared parts of the seven AIS libraries.
//!
//! A library has a static [`Library`], which keeps its handles and implements `Initialize`, `SelectionObjectGet`, `Dispatch`
//! and `Finalize`. Its functions check pointers, flags and callbacks, and leave all else to aisd. Errors are `CsError`s,
//! which have the numbers of `SaAisErrorT`.
//!
//! The headers and manual pages are generated from each crate's `types.rs` and entry points, so their comments are
//! written for C programmers. See `tests/conventions/tests/ais_headers.rs`. The contract of all functions is that of
//! ais_overview(3): a pointer is null or valid for the size that goes with it, and callbacks are callable.

mod arguments;
mod buffers;
mod library;
mod remote;
mod source;
mod table;
mod tracking;
pub mod types;

pub use arguments::{OK, check_flags, code_of, read_name, required, to_array};
pub use buffers::{allocate, fill, free, read_bytes, read_list};
pub use library::{Library, Session};
pub use remote::{Remote, convert_error, wait_for};
pub use source::Source;
pub use table::Table;
pub use tracking::{MemberBuffer, Tracking};

//! Shared parts of the C libraries: exported functions, the panic boundary, calls of users' functions, handles and raw pointers.
//!
//! An exported function checks its arguments, converts them, and calls a safe function.
//!
//! The module `pacemaker` serves only pacemaker's libraries. A build of the whole workspace compiles it for corosync's, too, but
//! the linker leaves it out there, with the libraries that it needs.

mod arguments;
mod boundary;
mod dispatch;
mod entry;
mod handle_state;
mod handles;
mod memory;
mod object;
#[cfg(feature = "pacemaker")]
pub mod pacemaker;
mod pointers;
mod ring;
mod thread;

pub use arguments::{Enum, In, InOut, Out, Text, write_optional, write_with};
pub use boundary::{call, is_unwinding, protect};
pub use capi_entry::{entry, symbol_version};
pub use dispatch::{Events, Frame, Lists, dispatch};
pub use entry::{guard, guarded};
pub use handle_state::HandleState;
pub use handles::Handles;
pub use memory::check_memory;
pub use object::{Backlink, Handle, Object, Share};
pub use pointers::{bytes, c_str, input, output, set, set_required};
pub use ring::CRingId;
pub use sys_lock::{Guard, Lock, Spare, Turn, Turns};
pub use thread::start_thread;

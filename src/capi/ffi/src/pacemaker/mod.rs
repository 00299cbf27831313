//! Shared parts of pacemaker's C libraries: the process's log, the output objects of the tools, connections to local and remote
//! daemons, result codes, exported functions, and structures that several libraries use.
//!
//! Counterparts: parts of `lib/common` (2.1.5). Objects that exist once per process, such as the log, are those of libqb, which
//! the reference's libraries use, too.

mod action;
mod collections;
mod containers;
mod convert;
mod counted;
mod entry;
mod ipc;
mod lists;
mod log;
mod mainloop;
mod optional;
mod output;
mod owned;
mod tables;
mod watch;

pub use crate::{c_callback, call, guarded, is_unwinding, log, optional_function};
pub use action::{ActionCallback, ActionResult, CText, Observer, OwnedAction, ResultRecipient, ServiceAction};
pub use capi_entry::entry;
pub use collections::{OwnedList, OwnedMap, Pointer};
pub use containers::{List, SinglyLinked, Table};
pub use convert::{c_string, c_text, formatted, malloc_bytes, malloc_formatted, malloc_text, parse, text};
pub use core_ipc::{Flags as IpcFlags, HEADER_SIZE};
pub use core_messages::results;
pub use counted::Counted;
pub use ipc::{Ipc, dispatch_events};
pub use lists::{Chain, KeyValue, Link, TextArray, TextList, elements, to_glist};
pub use log::{Logger, log_level, log_line, log_line_of, log_remote};
pub use mainloop::{Priority, Source};
pub use optional::find_symbol;
pub use output::{Output, OutputMessage, OutputObject, Printer};
pub use owned::{Owned, OwnedTable, OwnedText, allocate, copy, free, hand_over};
pub use pacemaker_client::{Remote, RemoteError, Security};
pub use tables::{entries, insert, table};
pub use watch::{Watch, Watched};

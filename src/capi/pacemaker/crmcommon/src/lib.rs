//! libcrmcommon: what all C programs of pacemaker share. It has the public functions of `lib/common` (2.1.5 to 2.1.9, and 3.0.0), and no
//! internal ones.
//!
//! What exists once in a process, such as the log's level, signals and children, belongs to this library. As in the reference, only
//! one thread at a time may use it.

mod runtime;
mod scheduler;
mod values;
mod xml;

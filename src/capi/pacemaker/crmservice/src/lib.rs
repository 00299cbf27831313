//! `libcrmservice.so.28` and `libcrmservice.so.53`: runs resource agents for C programs and lists them.
//!
//! Counterpart: `lib/services` (2.1.5 and 3.0.0). A caller runs an action (`svc_action_t`) and waits for its end, or runs it beside the
//! GLib main loop and gets a callback when it has ended. An action can recur until it is cancelled. Only one action at a time
//! runs on a resource.
//!
//! libcrmcommon isn't needed: the program's GLib main loop watches the descriptors of child processes. As in the reference, only
//! one thread at a time may use the library.

mod agents;
mod metadata;
mod new;
mod results;
mod run;
mod schedule;
mod types;
mod units;

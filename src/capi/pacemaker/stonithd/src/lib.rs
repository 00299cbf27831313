//! `libstonithd.so.26` and `libstonithd.so.56`: the client library of the fencer, for C programs.
//!
//! Counterpart: `lib/fencing` (2.1.5 and 3.0.0). The protocol is `pacemaker_client::fencer`, and `capi_ffi::pacemaker` moves its
//! messages. libcrmcommon formats the tools' output, libcrmservice runs fence agents for metadata and validation, and libstonith, if
//! it is installed, knows the Linux-HA plugins.
//!
//! As in the reference, only one thread at a time may use the library. A callback may delete the connection that its event
//! belongs to.

mod action;
mod agents;
mod callbacks;
mod client;
mod descriptions;
mod devices;
mod fence;
mod foreign;
mod history;
mod levels;
mod lists;
#[cfg(not(pacemaker_3))]
mod messages;
mod metadata;
mod new;
mod notifications;
#[cfg(not(pacemaker_3))]
mod output;
mod plugins;
mod registrations;
mod results;
mod single;
mod types;
mod validate;

//! `liblrmd.so.28` and `liblrmd.so.52`: the client library of the executor, for C programs.
//!
//! Counterpart: `lib/lrmd` (2.1.5 and 3.0.0). The protocol is in `pacemaker_client::executor`. This crate moves its messages to the
//! local executor and, over TLS, to remote ones (pacemaker-remoted), with or without GLib's main loop. libcrmcommon relays
//! connections and formats the tools' output. libcrmservice and libstonithd list this host's agents.
//!
//! As in the reference, only one thread at a time may use the library. A callback may delete the connection that its event
//! belongs to.

mod agents;
#[cfg(not(pacemaker_3))]
mod alerts;
mod connecting;
mod connection;
mod events;
mod foreign;
mod key;
mod lists;
mod local;
mod metadata;
mod new;
mod operations;
#[cfg(not(pacemaker_3))]
mod output;
#[cfg(not(pacemaker_3))]
mod proxy;
mod remote;
mod resources;
#[cfg(not(pacemaker_3))]
mod tls;
mod types;
#[cfg(pacemaker_3)]
mod versions;
mod xml;

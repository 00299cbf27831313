//! `liblrmd.so.28`: the client library of the executor, for C programs.
//!
//! Counterpart: `lib/lrmd` (2.1.5). Requests and notifications are documents of `core_xml`. `capi_ffi::pacemaker` connects to the local
//! executor and, over TLS, to remote ones (pacemaker-remoted). Pacemaker's other libraries are used, too. libcrmcommon relays
//! connections and formats the tools' output. libcrmservice and libstonithd list this host's agents.
//!
//! As in the reference, only one thread at a time may use the library. A callback may delete the connection that its event
//! belongs to.

mod agents;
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
mod output;
mod proxy;
mod remote;
mod resources;
mod tls;
mod types;

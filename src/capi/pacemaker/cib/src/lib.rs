//! `libcib.so.27` and `libcib.so.54`: reads and changes the cluster's configuration and status for C programs.
//!
//! Counterpart: `lib/cib` (2.1.5 and 3.0.0). The functions use nodes of libxml2 and types of GLib. Internally, a CIB is a document of
//! `core_xml`, and `core_cib` carries out the requests to files. `pacemaker_client::cib` speaks to the CIB manager.
//! libcrmcommon isn't needed. The log is libqb's, callers pass the output
//! objects of the tools, and libxml2 has the registrations for the nodes' private data.
//!
//! # Safety
//! All entry points have one contract: each argument is what its type says, and only one thread at a time uses the library.

#[cfg(not(pacemaker_3))]
mod aliases;
mod attributes;
mod codes;
mod connection;
mod disk;
mod file;
mod methods;
mod native;
mod new;
mod nodes;
mod notifications;
#[cfg(not(pacemaker_3))]
mod options;
mod perform;
mod printer;
mod process;
mod remote;
mod replies;
mod requests;
mod schemas;
mod session;
mod subscribers;
mod transaction;
mod types;
mod util;
mod watch;
mod xml;

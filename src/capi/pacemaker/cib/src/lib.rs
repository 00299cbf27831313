//! `libcib.so.27` and `libcib.so.54`: reads and changes the cluster's configuration and status for C programs.
//!
//! Counterpart: `lib/cib` (2.1.5 and 3.0.0). The functions use nodes of libxml2 and types of GLib. Internally, a CIB is a document of
//! `core_xml`, and `core_cib` carries out the requests to files. `pacemaker_client::cib` speaks to the CIB manager.
//! libcrmcommon isn't needed. The log is libqb's, callers pass the output
//! objects of the tools, and libxml2 has the registrations for the nodes' private data.
//!
//! As in the reference, only one thread at a time may use the library.

mod attributes;
mod callbacks;
mod convert;
mod disk;
mod file;
mod native;
mod new;
mod nodes;
mod object;
#[cfg(not(pacemaker_3))]
mod options;
mod perform;
mod process;
mod remote;
mod requests;
mod schemas;
mod session;
mod transaction;
mod types;
mod util;
mod watch;

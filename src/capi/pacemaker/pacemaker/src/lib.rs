//! libpacemaker: what the command-line tools do, as C functions. It has the public API of `lib/pacemaker` in 2.1 and 3.0.
//!
//! The commands themselves are in `core-admin` and `pacemaker-admin`, which the tools use too. This crate converts arguments, reports and
//! result codes. The library of 2.1 also has the functions that 2.1.6 to 2.1.8 added. Upstream builds those for fencing only since 3.0.

mod catalogue;
mod cluster;
mod configuration;
#[cfg(pacemaker_3)]
mod fencing;
mod report;
mod simulation;
mod tickets;

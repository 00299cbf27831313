//! Tests of aisd's state machine on the model of corosync.

mod limits;
mod locks;
mod partitions;
mod promises;
mod seeds;
mod setup;

//! Tests of aisd's state machine on the model of corosync.

mod limits;
mod partitions;
mod seeds;
mod setup;

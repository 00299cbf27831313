//! Rings of real corosync daemons, the reference's and Systole's: faults, traffic, a judge, and measurements.

pub mod check;
pub mod faults;
pub mod log;
pub mod measure;
pub mod repair;
pub mod sick;
pub mod trials;
pub mod witnessed;

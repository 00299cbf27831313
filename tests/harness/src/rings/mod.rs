//! Rings of real corosync daemons, the reference's and Systole's: faults, traffic, and measurements.

pub mod description;
pub mod faults;
pub mod measure;
pub mod repair;
pub mod sick;
pub mod trials;
pub mod witnessed;

//! Clusters of real daemons on virtual hosts, the reference's and Systole's in one ring: faults, traffic and a judge.

pub mod check;
pub mod conf;
pub mod faults;
pub mod log;
pub mod measure;
pub mod ring;
pub mod sick;
pub mod trials;

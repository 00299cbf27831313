//! Whole clusters of real daemons, the packages, and long runs of the simulators. The programs in `tests` start them.
#![forbid(unsafe_code)]

pub mod clusters;
pub mod kernels;
pub mod packages;
pub mod scenarios;
pub mod simulations;
pub mod status;

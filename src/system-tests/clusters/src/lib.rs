//! What the tests of whole clusters need beside `testkit`.
#![forbid(unsafe_code)]

pub mod kernels;

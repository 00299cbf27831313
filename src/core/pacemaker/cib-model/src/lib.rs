//! What the contents of a CIB mean, for all daemons, tools and libraries.
#![forbid(unsafe_code)]

pub mod rules;
pub mod values;

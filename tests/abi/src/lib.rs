//! Compares Systole's headers, symbols and manual pages with upstream's.
#![forbid(unsafe_code)]

pub mod headers;
pub mod heartbeat_api;
pub mod pages;
pub mod public_api;

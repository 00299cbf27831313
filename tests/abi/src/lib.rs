//! Compares Systole's headers, symbols and manual pages with upstream's, and its libraries' types with its headers. Also checks that
//! the LGPL crates have no text from upstream's GPL files.
#![forbid(unsafe_code)]

pub mod facts;
pub mod gaps;
pub mod headers;
pub mod heartbeat_api;
pub mod licences;
pub mod pages;
pub mod prototypes;
pub mod public_api;
pub mod releases;
mod workspace;

//! Tests of the cmap service on a fake host.

mod common;
mod config_version;
mod hostile;
mod keys;
mod tracking;
mod vectors;

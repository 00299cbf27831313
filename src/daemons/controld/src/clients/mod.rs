//! Sessions of `pacemaker_client` that take the controller's actions and return its inputs.

mod executor;
mod fencer;
mod input;

pub use executor::{RemoteSession, executor_settings};
pub use fencer::FencerSession;
pub use input::Input;

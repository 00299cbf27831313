//! Drives a [`Session`](crate::session::Session) in a tokio runtime, and has the transports for that.

mod connection;
mod driver;
mod remote;

pub use connection::Connection;
pub use driver::Driver;
pub use futures_util::{Stream, StreamExt};
pub use remote::{Ended, RemoteLink};

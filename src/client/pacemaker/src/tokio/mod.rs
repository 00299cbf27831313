//! What the async clients share. The runtime needs its I/O and time drivers.
//!
//! # Order
//! The requests of a client and its clones reach the daemon in the order in which their futures were first polled. A request waits
//! until the calls before it have their replies. That wait counts towards its timeout.
//!
//! # Cancellation
//! You may drop any future, for example with `tokio::time::timeout` or `select!`, and the client stays usable. A timeout of the
//! client has the same effect.
//!
//! | state of the request | after the future is dropped |
//! |---|---|
//! | not sent yet | it is never sent |
//! | sent | the daemon carries it out, and later requests wait for its reply, for two minutes or its timeout if that is longer |
//! | long, and partly sent to a local daemon | it is completed, and counts as sent |
//! | partly sent to another host | all later requests fail with [`Error::Disconnected`](crate::Error::Disconnected) |
//!
//! An abandoned write thus never overwrites a later one of the same client. To learn whether it has happened, query. Requests to
//! another host keep their order, too, but do not wait for the reply to a cancelled one.
//!
//! # Threads
//! A local daemon announces replies with a semaphore, which no event loop can wait for. So each local connection has at most one
//! thread, however many requests wait. It is not one of the runtime's, does not keep the program from exiting, and ends with the
//! connection.

mod connection;
mod driver;
mod remote;

pub use connection::Connection;
pub use driver::Driver;
pub use futures_util::{Stream, StreamExt};
pub use remote::{Ended, RemoteLink};

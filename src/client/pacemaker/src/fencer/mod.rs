//! The client of this host's fencer: fences nodes, lists devices and the history, and follows fencing.
//!
//! [`Client`] blocks. `AsyncClient`, with the feature `tokio`, offers the same to asynchronous programs. Both drive a
//! [`Session`], as does libstonithd. The program must run as root or in the group `haclient`.
//!
//! Fence a node:
//! ```no_run
//! use pacemaker_client::fencer::{Client, Error, Order};
//!
//! let mut fencer = Client::connect("my-program")?;
//! for device in fencer.devices(Some("node2"))? {
//!     println!("{} can fence node2", device.id);
//! }
//!
//! match fencer.fence(&Order::reboot("node2")) {
//!     Ok(_) => println!("node2 was fenced"),
//!     Err(Error::Failed(outcome)) => println!("node2 was not fenced: {outcome:?}"),
//!     Err(error) => println!("the result is unknown: {error}"),
//! }
//! # Ok::<(), Error>(())
//! ```
//!
//! Follow all fencing in the cluster:
//! ```no_run
//! use pacemaker_client::fencer::{Client, Error, Event, Topic};
//!
//! let mut fencer = Client::connect("my-program")?;
//! fencer.subscribe(Topic::Fence)?;
//!
//! for event in fencer.events() {
//!     if let Event::Notification { topic: Topic::Fence, details } = event? {
//!         println!("{:?} of {:?} succeeded: {}", details.action, details.target, details.result.is_success());
//!     }
//! }
//! # Ok::<(), Error>(())
//! ```
//!
//! Counterpart: the connection in `lib/fencing/st_client.c` (2.1.5). The messages are in `core_messages::fencer`.

#[cfg(feature = "tokio")]
mod async_client;
mod client;
mod error;
mod reply;
mod requests;
mod session;
#[cfg(test)]
mod tests;
mod wait;

#[cfg(feature = "tokio")]
pub use async_client::AsyncClient;
pub use client::{Client, forget_node};
pub use core_agents::{ExecStatus, Outcome};
pub use core_cib_model::values::NodeName;
pub use core_messages::fencer::{
    Call, Details, Device, Event as Topic, FenceResult, HistoryEntry, Level, Offer, Options, Request, State, Target,
};
pub use error::Error;
pub use reply::Reply;
pub use requests::Order;
pub use session::{Event, Fencing, Session};
pub use wait::{Updates, Wait, with_grace};

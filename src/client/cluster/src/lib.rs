//! A Pacemaker cluster as typed data: its [`Status`], its changes, and the administrator's operations. It works with upstream's
//! daemons and with Systole's. The program must run on a node, as root or in the group `haclient`.
//!
//! ```no_run
//! use cluster_client::{Cluster, Error};
//!
//! # async fn drain() -> Result<(), Error> {
//! let cluster = Cluster::connect().await?;
//! cluster.node("n2").standby().await?;
//! let status = cluster.wait_until_idle().await?;
//! println!("{:?}", status.resource("db")?.promoted_on);
//!
//! let mut changes = cluster.watch();
//! while let Some(status) = changes.next().await {
//!     match status {
//!         Ok(status) => println!("the DC is {:?}, and {} operations have failed", status.dc, status.failures.len()),
//!         Err(error) => println!("the status is unknown until further notice: {error}"),
//!     }
//! }
//! # Ok(())
//! # }
//! ```
//!
//! [`Cluster`] works with tokio or any other runtime. [`blocking::Cluster`] offers the same without one, and
//! [`Status::from_file`] needs no cluster. The status is what `crm_mon` shows, and the operations are those of `crm_resource` and
//! `crm_attribute`: the tools run the same code.
//!
//! An operation returns when the cluster has accepted it. [`Cluster::wait_until_idle`] waits for its effects.
//!
//! # Cancellation
//! The operations of a [`Cluster`] and its clones run one after another, in the order in which their futures were first polled.
//! You may drop any future. An operation that has not sent a change by then never sends one. One that has is completed while the
//! cluster's handle exists, and before all later ones.
//!
//! A handle has at most one thread, and so has each [`Watch`] and each wait. They do not keep the program from exiting.
//!
//! # Features
//! With `serde`, the status implements `Serialize` and `Deserialize`.
#![forbid(unsafe_code)]

mod asynchronous;
pub mod blocking;
mod error;
#[doc(hidden)]
pub mod shared;
pub mod status;

pub use asynchronous::{Cluster, NodeHandle, ResourceHandle, Watch};
pub use blocking::Lifetime;
pub use error::Error;
pub use pacemaker_client::cib::Section;
pub use status::Status;

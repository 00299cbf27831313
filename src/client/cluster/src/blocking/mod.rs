//! The same as the crate's async types, for programs without a runtime.
//!
//! ```no_run
//! use cluster_client::{Error, blocking::Cluster};
//!
//! let cluster = Cluster::connect()?;
//! cluster.resource("web").move_to("n2")?;
//! assert_eq!(cluster.wait_until_idle()?.resource("web")?.running_on, ["n2"]);
//! cluster.resource("web").clear()?;
//! # Ok::<(), Error>(())
//! ```

mod cluster;
mod manager;
mod node;
mod resource;
mod watch;

pub use cluster::Cluster;
pub use node::{Lifetime, NodeHandle};
pub use resource::ResourceHandle;
pub use watch::Watch;

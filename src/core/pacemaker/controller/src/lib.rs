//! The controller: elects the DC with its peers, has executors run operations on its node and on remote nodes, and on the DC, lets
//! nodes join and runs transitions.
//!
//! Replaces `daemons/controld` (2.1.5). The reference's table of 14 states and 31 inputs is a [`State`] and a set of parts here.
//! Each part is a type that owns its state: the DC role (`leadership`), both sides of the join (`join`), the request to the
//! scheduler (`plan`), the transition, fencing, the executors, remote nodes and the shutdown (`stop`). A step of a part gets a
//! `Context` and leaves a list of `Decision`s. [`Controller`] passes inputs to the parts and carries out their decisions. It never
//! blocks.
//!
//! A controller that is lost while its node stays has some time to return before the DC fences the node: pacemakerd starts it
//! again.
//!
//! The DC plans from the CIB, and it is faster than the other daemons. It therefore checks the scheduler's input against what it
//! knows about the nodes (`node_entries`) and their attributes (`attributes`). It also tells the scheduler where a resource may be
//! active although its history does not show that (`evidence`), and what is still under way (`in_flight`). It changes neither
//! histories in the scheduler's input nor the graph. `docs/development/controller.md` explains this safety model.
//!
//! Left to others: connections, clocks and agents' meta-data (`daemons/controld`), and the content of a transition
//! (`core_scheduler`).
#![forbid(unsafe_code)]

mod attributes;
mod cause;
mod cib;
mod context;
mod controller;
mod decision;
mod diff;
mod evidence;
mod executor;
mod fencing;
mod graph;
mod history;
mod in_flight;
mod interface;
mod join;
mod leadership;
mod load;
mod membership;
mod message;
mod node_entries;
mod operation;
mod options;
mod peers;
mod plan;
mod properties;
mod quorum;
mod remote;
mod remote_nodes;
mod report;
mod requests;
mod retirement;
mod route;
mod start_state;
mod state;
mod stop;
mod term;
mod timers;
mod transition;

pub use controller::Controller;
pub use core_types::Now;
pub use interface::{
    Action, Alert, ConnectFailure, FencerPurpose, Greeting, NoResult, RemoteAction, SessionRequest, Settings,
};
pub use load::Load;
pub use operation::Agent;
pub use options::replaced_timeouts;
pub use state::State;

//! Random administration and faults for a pacemaker cluster, and the rules that the cluster must keep.
//!
//! A seed chooses a [`Scenario`]: a [`Configuration`] and [`Step`]s. `make drill` carries it out on real daemons, and `make sim`
//! on their state machines. `make moments` disturbs each [`Story`] at each of its moments. All report to a [`Judge`] what agents and the power switch see.
//!
//! Left to them: hosts, agents, tools and the clock.
#![forbid(unsafe_code)]

mod activity;
mod agent;
mod causes;
mod configuration;
mod generator;
mod judge;
mod names;
mod rule;
mod runs;
mod step;
mod story;

pub use agent::{Action, Misbehaviour, Pace, Role};
pub use configuration::{Configuration, Site};
pub use generator::{FIRST_WIDE_SEED, Scenario};
pub use judge::{Judge, STEP_TIMEOUT, Snapshot, WATCH};
pub use names::{Daemon, Host, Resource};
pub use rule::Rule;
pub use step::{Command, Section, Step, banned_by};
pub use story::{Cast, History, Main, Story};

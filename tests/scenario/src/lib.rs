//! The scenario language, random scenarios, and the rules that a pacemaker cluster must keep.
//!
//! A [`Scenario`] comes from a file or a seed, and has a configuration and [`Step`]s. `make chaos` carries it out on real daemons, and `make sim`
//! on their state machines. `make sim ONLY=fault-points` disturbs each [`Story`] at each of its moments. All report to a [`Judge`] what agents and the power switch see.
//!
//! Left to them: hosts, agents, tools and the clock.
#![forbid(unsafe_code)]

mod activity;
mod agent;
mod causes;
mod configuration;
mod custom;
mod definition;
mod file;
mod generator;
mod judge;
mod names;
mod pattern;
mod rule;
mod runs;
mod shrink;
mod step;
mod storm;
mod story;
mod syntax;
mod variety;

pub use agent::{Action, Misbehaviour, Pace, Role};
pub use configuration::{Configuration, Site};
pub use file::{Feature, Scenario, files_in};
pub use judge::{Judge, STEP_TIMEOUT, Snapshot, WATCH};
pub use names::{Daemon, Host, Resource};
pub use pattern::Pattern;
pub use rule::{Flaw, Rule, Verdict};
pub use step::{Command, Section, Step};
pub use story::{Cast, History, Main, Story};
pub use syntax::Text;
pub use variety::Venue;

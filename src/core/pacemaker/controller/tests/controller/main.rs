//! Clusters of controllers without other daemons. Each test brings about one exact order of events.

mod busy;
mod cluster;
mod evidence;
mod fencing;
mod nodes;
mod operations;
mod plans;
mod races;
mod releases;
mod remote;
mod safeguards;
mod safety;
mod starts;
mod waits;

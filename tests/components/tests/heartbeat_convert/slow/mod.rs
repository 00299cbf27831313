//! The two ways from Heartbeat to pacemaker, on virtual hosts.

mod handover;
mod hosts;
mod pacemaker_on;

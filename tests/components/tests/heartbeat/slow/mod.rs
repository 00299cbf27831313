//! Pairs of real daemons on virtual hosts. `r` is a node with Debian's Heartbeat, and `o` one with Systole's.

mod daemon;
mod media;
mod pair;
mod resources;

//! System tests of `src/daemons/execd`.

mod peer;
mod remoted;
mod slow;

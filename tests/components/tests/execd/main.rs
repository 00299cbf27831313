//! System tests of `src/daemons/execd`.

mod examples;
mod peer;
mod remoted;
mod slow;

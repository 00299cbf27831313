//! System tests of `src/capi/pacemaker/pacemaker`.

mod common;
mod files;
mod slow;

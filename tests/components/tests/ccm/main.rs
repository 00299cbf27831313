//! System tests of `src/daemons/ccm`.

mod libraries;
mod slow;

//! System tests of `src/capi/pacemaker/crmcluster`.

mod common;
mod sbd;
mod slow;

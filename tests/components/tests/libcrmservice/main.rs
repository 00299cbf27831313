//! System tests of `src/capi/pacemaker/crmservice`.

mod common;
mod slow;
mod systemd;
mod tools;

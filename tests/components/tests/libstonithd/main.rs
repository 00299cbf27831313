//! System tests of `src/capi/pacemaker/stonithd`.

mod slow;
mod tools;

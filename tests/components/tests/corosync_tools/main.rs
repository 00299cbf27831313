//! System tests of `src/tools/corosync`.

mod slow;

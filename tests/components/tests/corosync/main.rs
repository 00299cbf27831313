//! System tests of `src/daemons/corosync`.

mod slow;

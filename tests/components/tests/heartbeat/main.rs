//! System tests of `src/daemons/heartbeat`.

mod slow;

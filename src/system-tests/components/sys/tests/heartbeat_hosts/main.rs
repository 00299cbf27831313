//! System tests of `src/testkit/heartbeat`.

mod slow;

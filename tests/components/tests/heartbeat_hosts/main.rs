//! System tests of `testkit::heartbeat`.

mod slow;

//! System tests of `src/capi/heartbeat/hbclient`.

mod slow;

//! System tests of `src/tools/heartbeat-convert`.

mod conversion;
mod slow;

//! System tests of `src/sys/xml`.

mod changes;
mod folders;
mod slow;

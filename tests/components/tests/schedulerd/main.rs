//! System tests of `src/daemons/schedulerd`.

mod slow;

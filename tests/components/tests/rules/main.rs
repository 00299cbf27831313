//! System tests of `src/core/pacemaker/rules`.

mod slow;

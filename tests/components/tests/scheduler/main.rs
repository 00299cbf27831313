//! The tests of `src/core/pacemaker/scheduler` that take minutes.

mod slow;

//! System tests of `src/core/pacemaker/cib-model/src/rules`.

mod slow;

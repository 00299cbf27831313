//! System tests of `src/capi/pacemaker/lrmd`.

mod common;
mod texts;

mod slow {
    mod pacemaker_3;
    mod remote;
    mod session;
}

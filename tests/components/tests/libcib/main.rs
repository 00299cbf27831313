//! System tests of `src/capi/pacemaker/cib`.

mod common;
mod native;
mod texts;

mod slow {
    mod file;
    mod pacemaker_3;
    mod remote;
}

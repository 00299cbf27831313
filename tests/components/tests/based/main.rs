//! System tests of `src/daemons/based`.

mod slow {
    mod based;
    mod remote;
}

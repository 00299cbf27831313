//! System tests of `src/testkit/ais`.

mod libraries;

mod slow {
    mod cluster;
    mod guide;
}

//! System tests of `testkit::ais`.

mod libraries;

mod slow {
    mod cluster;
    mod guide;
}

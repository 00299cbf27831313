//! Sets the library's SONAME, version nodes and dependencies.
fn main() {
    capi_build::corosync_client("libquorum.so.5", &["COROSYNC_QUORUM_1.0"]);
}

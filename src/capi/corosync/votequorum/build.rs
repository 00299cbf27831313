//! Sets the library's SONAME, version nodes and dependencies.
fn main() {
    capi_build::corosync_client("libvotequorum.so.8", &["COROSYNC_VOTEQUORUM_1.0", "COROSYNC_VOTEQUORUM_1.1"]);
}

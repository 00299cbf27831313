//! Sets the library's SONAME, version nodes and dependencies.
fn main() {
    capi_build::corosync_client("libcpg.so.4", &["COROSYNC_CPG_1.0"]);
}

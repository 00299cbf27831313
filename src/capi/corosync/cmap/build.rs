//! Sets the library's SONAME, version nodes and dependencies.
fn main() {
    capi_build::corosync_client("libcmap.so.4", &["COROSYNC_CMAP_1.0"]);
}

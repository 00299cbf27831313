//! Sets the library's SONAME, version nodes and dependencies.
fn main() {
    capi_build::corosync_client("libcfg.so.7", &["COROSYNC_CFG_0.82"]);
}

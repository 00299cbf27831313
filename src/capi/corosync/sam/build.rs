//! Sets the library's SONAME, version nodes and dependencies.
fn main() {
    capi_build::shared_library("libsam.so.4", &["COROSYNC_SAM_1.0"]);
    capi_build::needs_siblings(&["libquorum.so.5", "libcmap.so.4"]);
}

//! Sets the library's SONAME and dependencies.
fn main() {
    capi_build::shared_library("libclm.so.1", &[]);
    capi_build::needs_siblings(&["libccmclient.so.1"]);
    capi_build::needs_installed("glib-2.0");
    capi_build::needs_soname("libplumb.so.2");
}

//! Sets the library's SONAME.
fn main() {
    capi_build::shared_library("libccmclient.so.1", &[]);
}

//! Sets the library's SONAME.
fn main() {
    capi_build::shared_library("libclm.so.1", &[]);
}

//! Sets the library's SONAME and version node.
fn main() {
    capi_build::shared_library("libSaTmr.so.3", &["OPENAIS_TMR_A.01.01"]);
}

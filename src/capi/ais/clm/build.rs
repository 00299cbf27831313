//! Sets the library's SONAME and version node.
fn main() {
    capi_build::shared_library("libSaClm.so.3", &["OPENAIS_CLM_B.01.01"]);
}

//! Sets the library's SONAME and version node.
fn main() {
    capi_build::shared_library("libSaAmf.so.3", &["OPENAIS_AMF_B.01.01"]);
}

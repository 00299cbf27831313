//! Sets the library's SONAME and version node.
fn main() {
    capi_build::shared_library("libSaLck.so.3", &["OPENAIS_LCK_B.01.01"]);
}

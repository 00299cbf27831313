//! Sets the library's SONAME and version node.
fn main() {
    capi_build::shared_library("libSaMsg.so.4", &["OPENAIS_MSG_B.01.01"]);
}

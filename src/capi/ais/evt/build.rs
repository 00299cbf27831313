//! Sets the library's SONAME and version node.
fn main() {
    capi_build::shared_library("libSaEvt.so.3", &["OPENAIS_EVT_B.01.01"]);
}

//! Sets the library's SONAME and version node.
fn main() {
    capi_build::shared_library("libSaCkpt.so.3", &["OPENAIS_CKPT_B.01.01"]);
}

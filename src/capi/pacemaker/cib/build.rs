//! Sets the library's SONAME.
fn main() {
    let _library = capi_build::Pacemaker::library("cib");
}

//! Sets the library's SONAME and dependencies.
fn main() {
    let _library = capi_build::Pacemaker::library("crmservice");
}

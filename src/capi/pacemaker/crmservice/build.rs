//! Sets the library's SONAME and compiles its variadic function.
fn main() {
    let library = capi_build::Pacemaker::library("crmservice");
    cc::Build::new().file(library.source("src/format.c")).compile("systole_services_format");
}

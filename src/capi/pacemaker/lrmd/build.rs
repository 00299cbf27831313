//! Sets the library's SONAME and the libraries that it needs, and compiles the variadic functions.
fn main() {
    let library = capi_build::Pacemaker::library("lrmd");
    cc::Build::new().file(library.source("src/variable.c")).compile("systole_lrmd_variable");
}

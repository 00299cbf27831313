//! Sets the library's SONAME, and the libraries that it needs.

fn main() {
    let library = capi_build::Pacemaker::library("crmcluster");
    library.needs("crmcommon");
    capi_build::needs_soname("libcpg.so.4");
}

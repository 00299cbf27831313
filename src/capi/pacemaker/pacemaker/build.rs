//! Sets the library's SONAME, and makes it load the libraries that own schedulers, times and XML.
fn main() {
    let library = capi_build::Pacemaker::library("pacemaker");
    library.needs("pe_status");
    library.needs("crmcommon");
}

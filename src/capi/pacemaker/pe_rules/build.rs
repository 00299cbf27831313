//! Sets the library's SONAME, and makes it load libcrmcommon.
fn main() {
    capi_build::Pacemaker::library("pe_rules").needs("crmcommon");
}

//! Sets the library's SONAME, and makes it load libplumb. The building system need not have that.

fn main() {
    capi_build::shared_library("libhbclient.so.1", &[]);
    capi_build::needs_soname("libplumb.so.2");
}

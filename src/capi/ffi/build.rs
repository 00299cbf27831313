//! Compiles the C frames that exceptions of user functions may unwind.

use sys_prerequisites as _; // its build script checks for the development packages

fn main() {
    println!("cargo:rerun-if-changed=src/callback.c");
    println!("cargo:rerun-if-changed=src/frame.c");
    let mut c = cc::Build::new();
    c.file("src/callback.c").file("src/frame.c").flag("-fexceptions").flag_if_supported("-fno-stack-clash-protection");
    c.compile("systole_frame");
}

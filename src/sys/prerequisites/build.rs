//! Names all missing development packages in one error, before other build scripts each miss one.

mod packages;

use packages::{ALREADY_CHECKED, APT, BUILD, missing_packages};

fn main() {
    println!("cargo::rerun-if-env-changed=PKG_CONFIG_PATH");
    if std::env::var_os(ALREADY_CHECKED).is_some() {
        return;
    }

    // On other systems, and below a private prefix, the files have other places.
    let uses_debians = missing_packages(&[APT]).is_empty() && std::env::var_os("PKG_CONFIG_PATH").is_none();
    let missing = missing_packages(&BUILD).join(" ");
    if uses_debians && !missing.is_empty() {
        println!("cargo::error=development packages are missing; as root, run: apt-get install {missing}");
    }
}

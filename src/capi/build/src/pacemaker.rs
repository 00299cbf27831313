//! The two generations of pacemaker's libraries. The crates in `capi/pacemaker-3` build the sources in `capi/pacemaker` again,
//! with the option `pacemaker_3`.

use std::{env, path::PathBuf};

/// Each library with the numbers of its SONAMEs in pacemaker 2.1 and 3.0.
const MAJORS: [(&str, u32, u32); 9] = [
    ("cib", 27, 54),
    ("crmcluster", 29, 53),
    ("crmcommon", 34, 68),
    ("crmservice", 28, 53),
    ("lrmd", 28, 52),
    ("pacemaker", 1, 30),
    ("pe_rules", 26, 51),
    ("pe_status", 28, 56),
    ("stonithd", 26, 56),
];

/// The library of pacemaker that is being built.
#[derive(Debug)]
pub struct Pacemaker {
    name: &'static str,
    is_3: bool,
    /// The folder `capi`.
    capi: PathBuf,
}

impl Pacemaker {
    /// Sets the SONAME and RUNPATH of the library with this name, and `pacemaker_3` for the newer generation.
    #[must_use]
    pub fn library(name: &'static str) -> Pacemaker {
        let folder = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("cargo sets it"));
        let family = folder.parent().expect("crates are in a family's folder");
        let library = Pacemaker { name, is_3: family.ends_with("pacemaker-3"), capi: family.with_file_name("") };
        println!("cargo:rustc-check-cfg=cfg(pacemaker_3)");
        if library.is_3 {
            println!("cargo:rustc-cfg=pacemaker_3");
        }
        let _watched = library.source("build.rs");
        println!("cargo:rustc-cdylib-link-arg=-Wl,-soname,{}", library.soname(name));
        println!("cargo:rustc-cdylib-link-arg=-Wl,--enable-new-dtags,-rpath,{}", library.run_path());
        library
    }

    /// Returns where the library finds those that it needs. The loader applies a program's RUNPATH only to the program's direct
    /// dependencies, so below a private prefix it would mix the system's libraries with ours.
    fn run_path(&self) -> &'static str {
        match self.name {
            // `make install` puts these one directory above the others, if they also work with the system's daemons.
            "cib" | "crmservice" | "lrmd" | "stonithd" => "$ORIGIN:$ORIGIN/systole-standalone",
            "crmcommon" | "pe_rules" | "pe_status" => "$ORIGIN",
            _ => "$ORIGIN:$ORIGIN/..",
        }
    }

    fn soname(&self, name: &str) -> String {
        let (_, older, newer) = MAJORS.iter().find(|row| row.0 == name).expect("one of pacemaker's libraries");
        format!("lib{name}.so.{}", if self.is_3 { newer } else { older })
    }

    /// Returns the path of one of the library's files, and has a change of it repeat the build.
    #[must_use]
    pub fn source(&self, path: &str) -> PathBuf {
        let path = self.capi.join("pacemaker").join(self.name).join(path);
        println!("cargo:rerun-if-changed={}", path.display());
        path
    }

    /// Returns the folder with this generation's headers.
    #[must_use]
    pub fn headers(&self) -> PathBuf {
        self.capi.join("../../include").join(if self.is_3 { "pacemaker-3" } else { "pacemaker" })
    }

    /// Makes the loader load another of pacemaker's libraries with this one.
    pub fn needs(&self, name: &str) {
        crate::needs_soname(&self.soname(name));
    }
}

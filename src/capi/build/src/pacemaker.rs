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
}

impl Pacemaker {
    /// Sets the SONAME, RUNPATH and dependencies of the library with this name, and `pacemaker_3` for the newer generation.
    #[must_use]
    pub fn library(name: &'static str) -> Pacemaker {
        let folder = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("cargo sets it"));
        let family = folder.parent().expect("crates are in a family's folder");
        let library = Pacemaker { name, is_3: family.ends_with("pacemaker-3") };
        println!("cargo:rustc-check-cfg=cfg(pacemaker_3)");
        if library.is_3 {
            println!("cargo:rustc-cfg=pacemaker_3");
        }
        println!("cargo:rerun-if-changed={}", family.with_file_name("pacemaker").join(name).join("build.rs").display());
        println!("cargo:rustc-cdylib-link-arg=-Wl,-soname,{}", library.soname(name));
        crate::set_run_path(library.run_path());
        library.add_dependencies();
        library
    }

    /// Returns where the library finds those that it needs.
    fn run_path(&self) -> &'static str {
        match self.name {
            // `make install` puts these four one directory above the others, if they also work with the system's daemons. Two of
            // them work with any libcrmcommon, and must not bring ours into a program that has the system's libpe_status.
            "cib" | "crmservice" => "$ORIGIN",
            "lrmd" | "stonithd" => "$ORIGIN:$ORIGIN/systole-standalone",
            "crmcommon" | "pe_rules" | "pe_status" => "$ORIGIN",
            _ => "$ORIGIN:$ORIGIN/..",
        }
    }

    /// Makes the loader load what it does for upstream's library, except libcib's libpe_rules and cluster-glue's libpils, which
    /// not every system has.
    fn add_dependencies(&self) {
        // The system's libbz2 has another SONAME on each distribution, and its link for the linker need not be installed.
        const BZIP2: &str = ":libbz2.so.1";

        let (own, installed): (&[&str], &[&str]) = match self.name {
            // libpe_rules only works with the libcrmcommon of its own stack, and libcib cannot know which one a program has.
            "cib" => (&["crmcommon"], &["gnutls", "xml2"]),
            "crmcluster" if self.is_3 => (&["crmcommon"], &[BZIP2]),
            "crmcluster" => (&["crmcommon", "stonithd"], &[BZIP2]),
            "crmcommon" => (&[], &["gnutls", BZIP2, "xslt", ":libuuid.so.1", "xml2"]),
            "crmservice" if self.is_3 => (&["crmcommon"], &["dbus-1"]),
            "crmservice" => (&["crmcommon"], &["dbus-1", "xml2"]),
            "lrmd" => (&["crmcommon", "crmservice", "stonithd"], &["gnutls"]),
            "pacemaker" => (&["pe_status", "cib", "lrmd", "stonithd", "crmcommon"], &["xslt", "xml2"]),
            "pe_rules" => (&["crmcommon"], &[]),
            "pe_status" => (&["crmcommon"], &["xml2"]),
            "stonithd" => (&["crmcommon", "crmservice"], &["xml2"]),
            other => panic!("lib{other} is none of pacemaker's libraries"),
        };
        own.iter().for_each(|name| crate::needs_soname(&self.soname(name)));
        if self.name == "crmcluster" {
            let corosync = ["libcpg.so.4", "libcmap.so.4", "libquorum.so.5", "libcorosync_common.so.4"];
            corosync.into_iter().for_each(crate::needs_soname);
        }
        installed.iter().copied().chain(["qb", "glib-2.0"]).for_each(crate::needs_installed);
    }

    fn soname(&self, name: &str) -> String {
        let (_, older, newer) = MAJORS.iter().find(|row| row.0 == name).expect("one of pacemaker's libraries");
        format!("lib{name}.so.{}", if self.is_3 { newer } else { older })
    }
}

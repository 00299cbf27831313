//! The two generations of pacemaker's libraries, and which of them the system has.

use core_types::Release;
use std::{process::Command, sync::LazyLock};

/// Pacemaker's libraries with one set of SONAMEs, and the Debian release that has them.
#[derive(Debug, PartialEq, Eq)]
pub struct Generation {
    /// The number and the name of Debian's release.
    pub debian: (u8, &'static str),
    /// Its versions of pacemaker and corosync.
    pub pacemaker: &'static str,
    pub(crate) corosync: &'static str,
    /// Each library's name and the version in its file's name. `OVER_DEBIANS` come first.
    pub libraries: [(&'static str, &'static str); 9],
}

/// The number of libraries that, for 2.1.5, also have the internal symbols that Debian's daemons and tools need.
const OVER_DEBIANS: usize = 4;

/// That of Debian 12.
pub const OLDER: Generation = Generation {
    debian: (12, "bookworm"),
    pacemaker: "2.1.5",
    corosync: "3.1.7",
    libraries: [
        ("cib", "27.3.1"),
        ("crmservice", "28.3.1"),
        ("lrmd", "28.1.5"),
        ("stonithd", "26.8.2"),
        ("crmcommon", "34.10.0"),
        ("crmcluster", "29.0.10"),
        ("pe_rules", "26.3.3"),
        ("pe_status", "28.5.1"),
        ("pacemaker", "1.5.0"),
    ],
};

/// That of Debian 13.
pub const NEWER: Generation = Generation {
    debian: (13, "trixie"),
    pacemaker: "3.0.0",
    corosync: "3.1.9",
    libraries: [
        ("cib", "54.0.0"),
        ("crmservice", "53.0.0"),
        ("lrmd", "52.0.0"),
        ("stonithd", "56.0.0"),
        ("crmcommon", "68.0.0"),
        ("crmcluster", "53.0.0"),
        ("pe_rules", "51.0.0"),
        ("pe_status", "56.0.0"),
        ("pacemaker", "30.0.0"),
    ],
};

/// The system's version of pacemaker: that of its headers, of its daemon, or else of its Debian release.
static VERSION: LazyLock<String> = LazyLock::new(|| {
    let word = |program: &str, arguments: &[&str], index| {
        let output = Command::new(program).args(arguments).output().ok().filter(|output| output.status.success())?;
        String::from_utf8_lossy(&output.stdout).split_whitespace().nth(index).map(str::to_owned)
    };
    let debian = std::fs::read_to_string("/etc/debian_version").unwrap_or_default();
    let of_debian = if debian.starts_with(&OLDER.debian.0.to_string()) { OLDER.pacemaker } else { NEWER.pacemaker };
    word("pkg-config", &["--modversion", "pacemaker-lrmd"], 0)
        .or_else(|| word("/usr/sbin/pacemakerd", &["--version"], 1))
        .unwrap_or_else(|| of_debian.to_owned())
});

impl Generation {
    /// Returns the generation of this machine's Pacemaker.
    pub fn of_system() -> &'static Generation {
        if VERSION.starts_with("2.") { &OLDER } else { &NEWER }
    }

    /// Returns the generations that this system builds. What is built on Debian 12 also runs on 13.
    pub fn built() -> &'static [Generation] {
        if *Generation::of_system() == OLDER { &[OLDER, NEWER] } else { &[NEWER] }
    }

    /// Returns the libraries that also work below the system's own daemons and tools of pacemaker.
    pub fn over_systems(&self) -> &[(&'static str, &'static str)] {
        let fits = *self == OLDER && *VERSION == Release::OLDEST.version().to_string();
        &self.libraries[..if fits { OVER_DEBIANS } else { 0 }]
    }

    /// Returns the name of the folders with packages for its Debian release.
    pub fn folder(&self) -> String {
        format!("debian-{}", self.debian.0)
    }

    /// Returns the other libraries, which only have the public API.
    pub fn standalone(&self) -> &[(&'static str, &'static str)] {
        &self.libraries[self.over_systems().len()..]
    }

    /// Returns the name under which cargo builds a library.
    pub fn product(&self, (name, version): (&str, &str)) -> String {
        if *self == OLDER { name.to_owned() } else { format!("{name}{}", major(version)) }
    }
}

/// Returns the names under which cargo builds the libraries that only have the public API.
pub(crate) fn standalone_products() -> Vec<String> {
    let of =
        |generation: &'static Generation| generation.standalone().iter().map(|library| generation.product(*library));
    Generation::built().iter().flat_map(of).collect()
}

/// Returns the first number of a library's version, which is that of its SONAME.
pub fn major(version: &str) -> &str {
    version.split('.').next().unwrap_or(version)
}

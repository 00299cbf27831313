//! The two generations of pacemaker's libraries, and which of them the system has.

use crate::{Result, settings};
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

/// The name of Debian testing, which also has the [`NEWER`] generation.
pub(crate) const TESTING: &str = "forky";

/// Returns whether this machine runs Debian testing.
#[must_use]
pub fn is_debian_testing() -> bool {
    std::fs::read_to_string("/etc/debian_version").is_ok_and(|version| version.starts_with(TESTING))
}

/// The setting that chooses a generation.
const SETTING: &str = "PACEMAKER_ABI";

/// The version of pacemaker that the libraries are built for, and the reason for it.
static VERSION: LazyLock<(String, &str)> = LazyLock::new(|| choose_version(&settings::text(SETTING), find_version()));

/// Returns the system's version of pacemaker: that of its headers, of its daemon, or else of its Debian release.
fn find_version() -> Option<String> {
    let word = |program: &str, arguments: &[&str], index| {
        let output = Command::new(program).args(arguments).output().ok().filter(|output| output.status.success())?;
        String::from_utf8_lossy(&output.stdout).split_whitespace().nth(index).map(str::to_owned)
    };
    let debian = std::fs::read_to_string("/etc/debian_version").unwrap_or_default();
    let of_debian = [OLDER, NEWER].into_iter().find(|generation| debian.starts_with(&generation.debian.0.to_string()));
    word("pkg-config", &["--modversion", "pacemaker-lrmd"], 0)
        .or_else(|| word("/usr/sbin/pacemakerd", &["--version"], 1))
        .or_else(|| of_debian.map(|generation| generation.pacemaker.to_owned()))
}

/// Returns the version for a value of [`SETTING`] and the system's version, with the reason.
fn choose_version(setting: &str, system: Option<String>) -> (String, &'static str) {
    match (Generation::with_abi(setting), system) {
        // The exact version decides which libraries work below the system's daemons.
        (Some(chosen), Some(version)) if chosen == Generation::of_version(&version) => (version, "as requested"),
        (Some(chosen), _) => (chosen.pacemaker.to_owned(), "as requested"),
        (None, Some(version)) => (version, "as on this system"),
        (None, None) => (NEWER.pacemaker.to_owned(), "by default, because this system has no Pacemaker"),
    }
}

/// Returns the version of pacemaker that the libraries are built for.
#[must_use]
pub fn system_version() -> &'static str {
    &VERSION.0
}

/// Fails if the setting names no generation.
pub fn check_setting() -> Result<()> {
    let setting = settings::text(SETTING);
    if setting.is_empty() || Generation::with_abi(&setting).is_some() {
        return Ok(());
    }
    Err(format!("{SETTING}={setting}: choose {} or {}", OLDER.abi(), NEWER.abi()))
}

/// Returns a line that says which generation the build is for, why, and how to get the other one.
pub(crate) fn describe_choice() -> String {
    let chosen = Generation::of_system();
    let other = if *chosen == OLDER { NEWER } else { OLDER };
    format!("Pacemaker's ABI is {}, {}; {SETTING}={} selects the other", chosen.abi(), VERSION.1, other.abi())
}

impl Generation {
    /// Returns the generation that `PACEMAKER_ABI` names, or else that of this machine's Pacemaker.
    pub fn of_system() -> &'static Generation {
        Generation::of_version(&VERSION.0)
    }

    /// Returns the generation of a version of pacemaker, such as `2.1.11`.
    pub fn of_version(version: &str) -> &'static Generation {
        if version.starts_with("2.") { &OLDER } else { &NEWER }
    }

    fn with_abi(abi: &str) -> Option<&'static Generation> {
        [&OLDER, &NEWER].into_iter().find(|generation| generation.abi() == abi)
    }

    /// Returns its name for users, such as `2.1`.
    pub fn abi(&self) -> &'static str {
        self.pacemaker.rsplit_once('.').map_or(self.pacemaker, |(abi, _)| abi)
    }

    /// Returns the generations that this system builds. What is built on Debian 12 also runs on 13.
    pub fn built() -> &'static [Generation] {
        if *Generation::of_system() == OLDER { &[OLDER, NEWER] } else { &[NEWER] }
    }

    /// Returns the libraries that also work below the system's own daemons and tools of pacemaker.
    pub fn over_systems(&self) -> &[(&'static str, &'static str)] {
        let fits = *self == OLDER && VERSION.0 == Release::OLDEST.version().to_string();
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

#[cfg(test)]
mod tests {
    use super::choose_version;

    #[test]
    fn the_setting_overrides_the_system_only_if_it_names_the_other_generation() {
        let version = |setting, system: Option<&str>| choose_version(setting, system.map(str::to_owned)).0;
        assert_eq!(version("", Some("2.1.8")), "2.1.8");
        assert_eq!(version("2.1", Some("2.1.8")), "2.1.8");
        assert_eq!(version("3.0", Some("2.1.8")), "3.0.0");
        assert_eq!(version("2.1", Some("3.0.1")), "2.1.5");
        assert_eq!(version("2.1", None), "2.1.5");
        assert_eq!(version("", None), "3.0.0");
    }
}

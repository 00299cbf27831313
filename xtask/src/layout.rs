//! The project's folders, and the folders to install into.

pub use crate::generation::major;
use crate::{
    Result, families,
    generation::{Generation, NEWER, OLDER},
};
use clap::Args;
use core_types::COROSYNC_VERSION;
use std::path::{Path, PathBuf};

/// The folder of Systole's libraries within one that also has Debian's.
pub const LIBRARY_FOLDER: &str = "systole";

/// A prefix whose libraries and units the system uses before Debian's.
const SEARCHED_FIRST: &str = "/usr/local";

/// corosync's C libraries: the name, and the version in the file's name, whose first number is that of the SONAME.
pub const LIBRARIES: [(&str, &str); 7] = [
    ("cpg", "4.1.0"),
    ("cfg", "7.3.0"),
    ("cmap", "4.1.0"),
    ("quorum", "5.1.0"),
    ("votequorum", "8.1.0"),
    ("sam", "4.4.0"),
    ("corosync_common", "4.0.0"),
];

/// The folder, within that of the libraries, of those that would break the system's own daemons and tools.
pub(crate) const STANDALONE_FOLDER: &str = "systole-standalone";

/// Returns the C libraries of pacemaker that work below the system's daemons and tools. Only 2.1.5 has any.
pub(crate) fn pacemaker_libraries() -> &'static [(&'static str, &'static str)] {
    Generation::of_system().over_systems()
}

/// Returns the pkg-config name of one of pacemaker's libraries.
pub(crate) fn pacemaker_module(library: &str) -> String {
    match library {
        "crmcommon" => "pacemaker".to_owned(),
        "pacemaker" => "libpacemaker".to_owned(),
        "stonithd" => "pacemaker-fencing".to_owned(),
        _ => format!("pacemaker-{}", library.strip_prefix("crm").unwrap_or(library)),
    }
}

/// Returns all C libraries that work below the system's daemons and tools.
pub fn libraries() -> impl Iterator<Item = (&'static str, &'static str)> {
    LIBRARIES.into_iter().chain(pacemaker_libraries().iter().copied())
}

/// Returns the names of a library's file and of the links for the loader and the linker: `libcpg.so.4.1.0`, `libcpg.so.4` and
/// `libcpg.so`.
pub fn library_files((name, version): (&str, &str)) -> [String; 3] {
    let short = format!("lib{name}.so");
    [format!("{short}.{version}"), format!("{short}.{}", major(version)), short]
}

/// The daemons, by the name of their executable.
pub const DAEMONS: [&str; 8] = [
    "corosync",
    "pacemakerd",
    "pacemaker-based",
    "pacemaker-execd",
    "pacemaker-fenced",
    "pacemaker-schedulerd",
    "pacemaker-attrd",
    "pacemaker-controld",
];

/// The daemon of remote nodes.
pub const REMOTE_DAEMON: &str = "pacemaker-remoted";

/// The optional daemon that reports corosync's events.
pub(crate) const NOTIFIER: &str = "corosync-notifyd";

/// The command-line programs that replace Debian's.
pub const TOOLS: [&str; 3] = ["corosync-tools", "crm_simulate", "pacemaker-tools"];

/// Returns the tools that are symbolic links to a program, in its folder.
pub fn links(program: &str) -> &'static [&'static str] {
    match program {
        "corosync-tools" => {
            &["corosync-cfgtool", "corosync-cmapctl", "corosync-cpgtool", "corosync-keygen", "corosync-quorumtool"]
        }
        "pacemaker-tools" => &[
            "attrd_updater",
            "cibadmin",
            "crm_attribute",
            "crm_diff",
            "crm_error",
            "crm_failcount",
            "crm_master",
            "crm_mon",
            "crm_node",
            "crm_resource",
            "crm_rule",
            "crm_shadow",
            "crm_standby",
            "crm_ticket",
            "crm_verify",
            "crmadmin",
            "iso8601",
            "stonith_admin",
        ],
        _ => &[],
    }
}

/// Returns the tools whose command lines a program completes.
pub(crate) fn completed(program: &str) -> &'static [&'static str] {
    match program {
        "crm_simulate" => &["crm_simulate"],
        VIEWER => &[VIEWER],
        _ => links(program),
    }
}

/// Returns the name of a program, and those of the links to it. Each has a manual page.
pub fn names(program: &'static str) -> impl Iterator<Item = &'static str> {
    std::iter::once(program).chain(links(program).iter().copied())
}

/// A program that replaces nothing. It has a unit and a manual page with its name.
pub const VIEWER: &str = "cluster-status";

/// The program that runs a command in a throw-away cluster. It needs no root, so it is installed in `bin`.
pub const SANDBOX: &str = "systole-sandbox";

/// Returns all programs for corosync and pacemaker, daemons first.
pub fn programs() -> impl Iterator<Item = &'static str> {
    DAEMONS.into_iter().chain([REMOTE_DAEMON, NOTIFIER]).chain(TOOLS).chain([VIEWER, SANDBOX])
}

/// Folders to install into, with GNU's names. Unset ones follow from the prefix, as on Debian.
#[derive(Args, Clone, Debug, Default)]
pub struct Layout {
    /// Folder to put before every path, for packaging.
    #[arg(long, default_value = "")]
    pub destdir: String,
    #[arg(long, default_value = "")]
    prefix: String,
    #[arg(long, default_value = "")]
    libdir: String,
    #[arg(long, default_value = "")]
    sbindir: String,
    #[arg(long, default_value = "")]
    includedir: String,
    #[arg(long, default_value = "")]
    sysconfdir: String,
    #[arg(long, default_value = "")]
    localstatedir: String,
    #[arg(long, default_value = "")]
    mandir: String,
    #[arg(long, default_value = "")]
    unitdir: String,
    /// Folder of pacemaker's daemons. `pacemakerd` looks in `/usr/lib/pacemaker` and `/usr/libexec/pacemaker`.
    #[arg(long, default_value = "")]
    daemondir: String,
    /// Whether the libraries have a folder of their own, whatever the prefix is.
    #[arg(skip)]
    has_own_libdir: bool,
}

/// Returns the directory in which the Debian system at `root` has this architecture's libraries.
#[must_use]
pub fn debian_libraries(root: impl AsRef<Path>) -> PathBuf {
    root.as_ref().join("usr/lib").join(crate::requirements::multiarch())
}

/// Returns where a system keeps its libraries below the prefix `usr`: as Debian, as Red Hat and SUSE, or else in `lib`.
fn library_directory(usr: &Path) -> String {
    let multiarch = format!("lib/{}", crate::requirements::multiarch());
    if usr.join(&multiarch).is_dir() {
        multiarch
    } else if usr.join("lib64").symlink_metadata().is_ok_and(|found| found.is_dir()) {
        "lib64".to_owned()
    } else {
        "lib".to_owned()
    }
}

/// Returns the value of an option, or the result of `otherwise` if the option is empty.
fn given_or(given: &str, otherwise: impl FnOnce() -> String) -> String {
    if given.is_empty() { otherwise() } else { given.to_owned() }
}

impl Layout {
    /// Returns the default layout below `destdir`.
    pub fn below(destdir: &Path) -> Layout {
        Layout { destdir: destdir.display().to_string(), ..Layout::default() }
    }
    /// Returns the layout with another prefix.
    #[must_use]
    pub fn with_prefix(self, prefix: &str) -> Layout {
        Layout { prefix: prefix.to_owned(), ..self }
    }
    /// Returns the layout with `/usr/local` as its default prefix, where it replaces none of the system's files.
    #[must_use]
    pub fn local_by_default(self) -> Layout {
        let prefix = given_or(&self.prefix, || SEARCHED_FIRST.to_owned());
        Layout { prefix, ..self }
    }
    /// Returns the layout with the libraries beside Debian's, in a folder of their own.
    pub(crate) fn with_own_libdir(self) -> Layout {
        Layout { has_own_libdir: true, ..self }
    }
    /// Returns `--prefix`, by default `/usr`.
    pub fn prefix(&self) -> String {
        given_or(&self.prefix, || "/usr".to_owned())
    }
    /// Returns `given`, or `PREFIX/folder` if `given` is empty.
    fn below_prefix(&self, given: &str, folder: &str) -> String {
        given_or(given, || format!("{}/{folder}", self.prefix()))
    }
    /// Returns whether the system would use libraries and units of this prefix instead of Debian's, without being asked.
    pub(crate) fn is_searched_first(&self) -> bool {
        self.prefix().trim_end_matches('/') == SEARCHED_FIRST
    }
    /// Returns the folder with `pkgconfig`. By default it has the same name as the system's, such as Debian's multiarch folder.
    fn multiarch(&self) -> String {
        self.below_prefix(&self.libdir, &library_directory(Path::new("/usr")))
    }
    /// Returns the libraries' folder. By default it is not one that the loader searches before Debian's.
    pub fn libdir(&self) -> String {
        let folder = self.multiarch();
        let is_own = self.has_own_libdir || self.libdir.is_empty() && self.is_searched_first();
        if is_own { format!("{folder}/{LIBRARY_FOLDER}") } else { folder }
    }
    /// Returns the folder of the libraries that only have the public API.
    pub fn standalone_libdir(&self) -> String {
        format!("{}/{STANDALONE_FOLDER}", self.libdir())
    }
    /// Returns whether the installation takes the place of the system's packages.
    pub(crate) fn is_system(&self) -> bool {
        self.prefix().trim_end_matches('/') == "/usr"
    }
    /// Returns the layout with a Debian release's folder for units.
    pub(crate) fn of_debian(self, generation: &Generation) -> Layout {
        if *generation == OLDER { self } else { Layout { unitdir: "/usr/lib/systemd/system".to_owned(), ..self } }
    }
    /// Returns the folder of the `.pc` files. It stays in the multiarch folder even if the libraries have their own.
    pub fn pkgconfigdir(&self) -> String {
        format!("{}/pkgconfig", self.multiarch())
    }
    /// Returns `--sbindir`, by default `PREFIX/sbin`.
    pub(crate) fn sbindir(&self) -> String {
        self.below_prefix(&self.sbindir, "sbin")
    }
    /// Returns the folder of pacemaker's daemons, which only `pacemakerd` starts.
    pub fn pacemaker_daemons(&self) -> String {
        self.below_prefix(&self.daemondir, "lib/pacemaker")
    }
    /// Returns the folder of Heartbeat's daemons.
    pub(crate) fn heartbeat_daemons(&self) -> String {
        format!("{}/libexec/heartbeat", self.prefix())
    }
    /// Returns the path of a daemon or command-line program.
    pub fn program(&self, name: &str) -> String {
        let is_daemon = name.starts_with("pacemaker-") && DAEMONS.contains(&name);
        let folder = if is_daemon {
            self.pacemaker_daemons()
        } else if name == SANDBOX {
            format!("{}/bin", self.prefix())
        } else if families::is_replacement(name) {
            self.heartbeat_daemons()
        } else {
            self.sbindir()
        };
        format!("{folder}/{name}")
    }
    /// Returns `--includedir`, by default `PREFIX/include`.
    pub fn includedir(&self) -> String {
        self.below_prefix(&self.includedir, "include")
    }
    /// Returns `--mandir`, by default `PREFIX/share/man`.
    pub(crate) fn mandir(&self) -> String {
        self.below_prefix(&self.mandir, "share/man")
    }
    /// Returns `--sysconfdir`, by default `/etc` for the prefix `/usr` and `PREFIX/etc` for others.
    pub(crate) fn sysconfdir(&self) -> String {
        given_or(&self.sysconfdir, || self.system_folder("etc"))
    }
    /// Returns `--localstatedir`, by default `/var` for the prefix `/usr` and `PREFIX/var` for others.
    pub(crate) fn localstatedir(&self) -> String {
        given_or(&self.localstatedir, || self.system_folder("var"))
    }
    /// Returns the path of corosync's unit. By default it does not have the name of Debian's if systemd would prefer it.
    pub fn unit(&self) -> String {
        let folder = given_or(&self.unitdir, || self.system_folder("lib/systemd/system"));
        let is_own = self.unitdir.is_empty() && self.is_searched_first();
        format!("{folder}/{}corosync.service", if is_own { "systole-" } else { "" })
    }
    /// Returns the path of another unit.
    pub(crate) fn unit_of(&self, name: &str) -> String {
        let folder = given_or(&self.unitdir, || self.system_folder("lib/systemd/system"));
        format!("{folder}/{name}.service")
    }
    /// Returns `/folder` for the prefix `/usr`, and `PREFIX/folder` for others.
    fn system_folder(&self, folder: &str) -> String {
        if self.prefix() == "/usr" { format!("/{folder}") } else { format!("{}/{folder}", self.prefix()) }
    }
    /// Returns where a path is installed: below DESTDIR, if it is set.
    pub fn with_destdir(&self, path: &str) -> PathBuf {
        PathBuf::from(format!("{}{path}", self.destdir))
    }
    /// Fills in a template's variables, such as `@prefix@`.
    pub fn fill(&self, template: &str) -> String {
        let variables = [
            ("@prefix@", self.prefix()),
            ("@libdir@", self.libdir()),
            ("@sbindir@", self.sbindir()),
            ("@includedir@", self.includedir()),
            ("@sysconfdir@", self.sysconfdir()),
            ("@localstatedir@", self.localstatedir()),
            ("@version@", COROSYNC_VERSION.to_owned()),
        ];
        variables.iter().fold(template.to_owned(), |text, (word, value)| text.replace(word, value))
    }
}

/// Returns the project's folder.
pub fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().map_or_default(Path::to_owned)
}

/// Returns all files in and below a folder, sorted.
pub fn list_files(folder: &Path) -> Result<Vec<PathBuf>> {
    let entries = std::fs::read_dir(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    let mut found = Vec::new();
    for path in entries.flatten().map(|entry| entry.path()) {
        if path.is_dir() { found.extend(list_files(&path)?) } else { found.push(path) }
    }
    found.sort();
    Ok(found)
}

/// Returns the path of this program.
pub fn program() -> Result<PathBuf> {
    std::env::current_exe().map_err(|error| format!("can't find this program's path: {error}"))
}

/// Returns the folder of the program's own profile in cargo's target folder. `cargo build` puts Systole's programs and C libraries there.
#[must_use]
pub fn profile_folder() -> PathBuf {
    let program = std::env::current_exe().expect("a program has a path");
    let folder = program.parent().expect("cargo puts programs in folders");

    // A test is in `build/PACKAGE/HASH/out` below it.
    let build = folder.ancestors().nth(3).filter(|build| folder.ends_with("out") && build.ends_with("build"));
    build.and_then(Path::parent).unwrap_or(folder).to_owned()
}

/// Returns cargo's target folder, in which this program was built.
pub fn target() -> Result<PathBuf> {
    profile_folder().parent().map(Path::to_owned).ok_or_else(|| "no target folder".to_owned())
}

impl Generation {
    /// Returns the path in the project of a module's template for pkg-config. Most serve both generations.
    pub(crate) fn pkgconfig_template(&self, module: &str) -> String {
        let newer = format!("pkgconfig/pacemaker-3/{module}.pc.in");
        if *self == NEWER && root().join(&newer).exists() { newer } else { format!("pkgconfig/{module}.pc.in") }
    }

    /// Returns the folder with Systole's headers.
    pub fn headers(&self) -> PathBuf {
        root().join(if *self == OLDER { "include/pacemaker" } else { "include/pacemaker-3" })
    }
}

#[cfg(test)]
mod tests {
    use super::{Layout, library_directory};
    use std::{fs, os::unix::fs::symlink, path::Path};

    #[test]
    fn the_libraries_directory_is_named_as_the_systems() {
        let usr = tempfile::tempdir().unwrap();
        symlink(".", usr.path().join("lib64")).unwrap();
        assert_eq!(library_directory(usr.path()), "lib");

        fs::remove_file(usr.path().join("lib64")).unwrap();
        fs::create_dir(usr.path().join("lib64")).unwrap();
        assert_eq!(library_directory(usr.path()), "lib64");

        let multiarch = format!("lib/{}", crate::requirements::multiarch());
        fs::create_dir_all(usr.path().join(&multiarch)).unwrap();
        assert_eq!(library_directory(usr.path()), multiarch);
    }

    #[test]
    fn only_the_prefix_that_the_system_searches_first_has_names_of_its_own() {
        let places = |layout: Layout| (layout.libdir(), layout.pkgconfigdir(), layout.unit());
        let of = |libdir: &str, pkgconfigdir: &str, unit: &str| {
            let folder = library_directory(Path::new("/usr"));
            (libdir.replace("lib/@", &folder), pkgconfigdir.replace("lib/@", &folder), unit.to_owned())
        };
        assert_eq!(
            places(Layout::default()),
            of("/usr/lib/@", "/usr/lib/@/pkgconfig", "/lib/systemd/system/corosync.service"),
        );
        assert_eq!(
            places(Layout::default().with_prefix("/opt/ha")),
            of("/opt/ha/lib/@", "/opt/ha/lib/@/pkgconfig", "/opt/ha/lib/systemd/system/corosync.service"),
        );
        assert_eq!(
            places(Layout::default().with_prefix("/usr/local")),
            of(
                "/usr/local/lib/@/systole",
                "/usr/local/lib/@/pkgconfig",
                "/usr/local/lib/systemd/system/systole-corosync.service",
            ),
        );
        let given = Layout { libdir: "/l".to_owned(), unitdir: "/u".to_owned(), ..Layout::default() };
        assert_eq!(places(given.with_prefix("/usr/local")), of("/l", "/l/pkgconfig", "/u/corosync.service"));
    }
}

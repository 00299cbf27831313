//! The built daemon and libraries, and C programs that are compiled against them through pkg-config.

use crate::{
    host::Outcome,
    library::{self, Folder},
};
use std::{
    fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::Command,
};

/// The libraries' names, and the numbers in their SONAMEs.
pub const LIBRARIES: [(&str, u32); 7] =
    [("SaAmf", 3), ("SaCkpt", 3), ("SaClm", 3), ("SaEvt", 3), ("SaLck", 3), ("SaMsg", 4), ("SaTmr", 3)];

/// Returns the full path of a file of the project.
#[must_use]
pub fn project_file(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}

/// aisd, and a temporary folder with the libraries, their pkg-config files and compiled programs.
#[derive(Debug)]
pub struct Build {
    aisd: PathBuf,
    folder: Folder,
}

impl Build {
    /// Uses what was built in the test's own profile.
    #[must_use]
    pub fn for_tests() -> Build {
        Build::in_folder(&library::program("aisd").with_file_name(""))
    }

    /// Uses what cargo has built in a folder such as `target/release`. Libraries that no program uses may be missing.
    #[must_use]
    pub fn in_folder(built: &Path) -> Build {
        let folder = Folder::new("ais-build");
        for (name, major) in LIBRARIES {
            let file = format!("lib{name}.so");
            for link in [&file, &format!("{file}.{major}")] {
                symlink(built.join(&file), folder.0.join(link)).expect("a link");
            }
            let description = fs::read_to_string(project_file(&format!("pkgconfig/lib{name}.pc.in")))
                .expect("a template for pkg-config")
                .replace("@libdir@", &folder.0.to_string_lossy())
                .replace("@includedir@", &project_file("include").to_string_lossy());
            fs::write(folder.0.join(format!("lib{name}.pc")), description).expect("a temporary file");
        }
        Build { aisd: built.join("aisd"), folder }
    }

    /// Returns the daemon's path.
    #[must_use]
    pub fn aisd(&self) -> &Path {
        &self.aisd
    }

    /// Returns the temporary folder. Virtual hosts have it at the same path.
    #[must_use]
    pub fn folder(&self) -> &Path {
        &self.folder.0
    }

    /// Runs a shell script in the folder, where pkg-config finds the libraries. So do the programs that it links.
    /// Returns its output.
    pub fn shell(&self, script: &str, arguments: &[&Path]) -> String {
        let mut shell = Command::new("sh");
        shell.args(["-ec", script, "sh"]).args(arguments).current_dir(self.folder());
        shell.env("PKG_CONFIG_PATH", self.folder()).env("LD_RUN_PATH", self.folder());
        let outcome = Outcome::of(&shell.output().expect("sh runs"));
        assert!(outcome.success(), "{script}: {}", outcome.stderr);
        outcome.stdout
    }

    /// Compiles a C or C++ file, which may use libcpg and the headers of `capi-tests`, too. Returns the program.
    #[must_use]
    pub fn compile(&self, source: &Path) -> PathBuf {
        let program = self.folder().join(source.file_stem().expect("a file"));
        let compiler = if source.extension().is_some_and(|extension| extension == "cc") { "c++" } else { "cc" };
        let packages = LIBRARIES.iter().map(|(name, _)| format!("lib{name}"));
        let is_built = |package: &String| self.folder().join(package).with_extension("so").exists();
        let packages = packages.filter(is_built).collect::<Vec<_>>().join(" ");
        let script = format!(
            r#"{compiler} -Wall -Werror -pthread "$1" -o "$2" -I "$3" -Wl,--as-needed $(pkg-config --cflags --libs {packages}) -lcpg"#
        );
        self.shell(&script, &[source, &program, &project_file("capi-tests")]);
        program
    }
}

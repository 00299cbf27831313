//! The stage: an installation in the target folder, which demo, check and bench use.

use crate::{
    Result, build, install,
    layout::{self, LIBRARIES, Layout},
    settings,
};
use std::{
    fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
};

/// The variable in which the runner names the build that it has staged: `release`, or else that of the suites.
pub(crate) const STAGED_BUILD: &str = "SYSTOLE_STAGED_BUILD";

/// A staged installation with prefix `/usr`.
#[derive(Debug, Clone)]
pub struct Stage {
    /// The folder that stands for `/`.
    pub root: PathBuf,
    /// The shared libraries' folder.
    pub libdir: PathBuf,
    /// The folder above `corosync/`.
    pub includedir: PathBuf,
    /// The folder that cargo has built the files in.
    pub built: PathBuf,
}

impl Stage {
    /// Returns what a system test runs: the installation that `TREE` names, or the one that the runner has staged. Under plain
    /// cargo, stages the files that were built with the test.
    pub fn under_test() -> Result<Stage> {
        match settings::text(STAGED_BUILD).as_str() {
            _ if settings::is_set("TREE") => Stage::in_target(&settings::text("TREE"), "release"),
            "release" => Stage::for_release(),
            "" => fill(Stage { built: layout::profile_folder(), ..Stage::in_target("stage-for-cargo", "")? }),
            _ => Stage::for_tests(),
        }
    }

    /// Returns the stage of the release build, even if it is empty.
    pub(crate) fn for_release() -> Result<Stage> {
        Stage::in_target("stage", "release")
    }

    /// Returns the stage of what was built for the tests, even if it is empty.
    pub(crate) fn for_tests() -> Result<Stage> {
        Stage::in_target("stage-for-tests", build::SUITES)
    }

    /// Returns the paths of the stage in the target folder's subfolder `name`. Creates nothing.
    pub fn in_target(name: &str, built: &str) -> Result<Stage> {
        let root = layout::target()?.join(name);
        let layout = Layout::below(&root);
        Ok(Stage {
            libdir: layout.with_destdir(&layout.libdir()),
            includedir: layout.with_destdir(&layout.includedir()),
            built: layout::target()?.join(built),
            root,
        })
    }

    /// Returns the path of a staged daemon or command-line program.
    pub fn program(&self, name: &str) -> PathBuf {
        let layout = Layout::below(&self.root);
        layout.with_destdir(&layout.program(name))
    }

    /// Returns a folder with corosync's libraries only, for programs that need pacemaker's from Debian.
    pub fn corosync_libraries(&self) -> Result<PathBuf> {
        let folder = self.root.join("corosync-libraries");
        if folder.exists() { Ok(folder) } else { Err(format!("{} is missing: make", folder.display())) }
    }

    /// Creates the folder that [`Stage::corosync_libraries`] returns, with a link to each of corosync's staged
    /// libraries.
    fn link_corosync_libraries(&self) -> std::io::Result<()> {
        let folder = self.root.join("corosync-libraries");
        fs::create_dir(&folder)?;
        LIBRARIES.iter().try_for_each(|(name, version)| {
            let major = version.split('.').next().unwrap_or(version);
            let name = format!("lib{name}.so.{major}");
            symlink(self.libdir.join(&name), folder.join(name))
        })
    }
}

/// Builds everything for release and fills the stage again.
pub fn build_and_stage() -> Result<Stage> {
    build::build()?;
    fill(Stage::for_release()?)
}

/// Fills a stage of its own with the libraries and daemons that were built for the tests.
pub(crate) fn stage_for_tests() -> Result<Stage> {
    fill(Stage::for_tests()?)
}

/// Fills a stage with all that was built for it.
pub fn fill(stage: Stage) -> Result<Stage> {
    reinstall(stage, install::install_from)
}

/// Builds what the demo runs and fills a stage of its own.
pub fn build_and_stage_for_demo() -> Result<Stage> {
    build::build_for_demo()?;
    reinstall(Stage::in_target("stage-for-demo", "demo")?, install::install_built)
}

/// Builds what the playground runs and fills a stage of its own.
pub fn build_and_stage_for_playground() -> Result<Stage> {
    build::build_for_playground()?;
    reinstall(Stage::in_target("stage-for-playground", "demo")?, install::install_built)
}

/// Empties a stage and fills it with `install`, which takes the libraries and programs from [`Stage::built`].
fn reinstall(stage: Stage, install: fn(&Layout, &Path) -> Result<usize>) -> Result<Stage> {
    if stage.root.exists() {
        fs::remove_dir_all(&stage.root).map_err(|error| format!("{}: {error}", stage.root.display()))?;
    }
    install(&Layout::below(&stage.root), &stage.built)?;
    stage.link_corosync_libraries().map_err(|error| format!("{}: {error}", stage.root.display()))?;
    Ok(stage)
}

//! Chooses the programs that the nodes run: those beside this one, or the distribution's.

use crate::{Result, options::Options};
use core_types::paths::{DAEMON_PROGRAMS, SCHEMAS};
use std::{
    env, fs,
    path::{Path, PathBuf},
    process::Command,
};

const SBIN: &str = "/usr/sbin";

/// The ending of Debian's programs where Systole's packages have taken their place.
const DIVERTED: &str = "debian";

/// What the nodes have in place of the system's files.
#[derive(Debug, Default)]
pub(crate) struct Installation {
    /// The paths of programs on the nodes, each with the machine's file.
    pub(crate) programs: Vec<(PathBuf, PathBuf)>,
    /// The directory of Pacemaker's daemons, if they are not the system's.
    pub(crate) daemons: Option<PathBuf>,
    /// The directories that must look empty.
    pub(crate) hidden: Vec<PathBuf>,
    prefix: PathBuf,
}

impl Installation {
    /// Looks at the machine's files.
    pub(crate) fn find(is_upstream: bool) -> Result<Installation> {
        let program = env::current_exe().map_err(|error| format!("this program's path: {error}"))?;
        let prefix = program.ancestors().nth(2).unwrap_or(Path::new("/usr")).to_owned();
        let mut installation = Installation { prefix, ..Installation::default() };

        if is_upstream {
            installation.undo_packages();
        } else if installation.prefix != Path::new("/usr") {
            installation.add_prefix();
        }
        installation.programs.push((Path::new(SBIN).join("systole-sandbox"), program));
        Ok(installation)
    }

    fn add_prefix(&mut self) {
        for file in list(&self.prefix.join("sbin")) {
            self.programs.push((Path::new(SBIN).join(file.file_name().unwrap_or_default()), file));
        }
        let daemons = ["lib/pacemaker", "libexec/pacemaker"].map(|directory| self.prefix.join(directory));
        self.daemons = daemons.into_iter().find(|directory| directory.join("pacemaker-based").exists());
    }

    /// Brings back the programs and libraries that Systole's Debian packages have replaced.
    fn undo_packages(&mut self) {
        let files =
            [SBIN, "/usr/bin"].into_iter().chain(DAEMON_PROGRAMS).flat_map(|directory| list(Path::new(directory)));
        for file in files.filter(|file| file.extension().is_some_and(|ending| ending == DIVERTED)) {
            self.programs.push((file.with_extension(""), file));
        }

        // The loader then goes on to the system's directories.
        let directories = list(Path::new("/usr/lib")).into_iter().chain(["/usr/lib64".into()]);
        self.hidden = directories.map(|directory| directory.join("systole")).filter(|path| path.is_dir()).collect();
    }

    /// Fails with advice if a node would lack something. This process must be in its view.
    pub(crate) fn check(&self, options: &Options) -> Result<()> {
        let advice = if options.corosync_only { "" } else { ", or use --corosync-only" };
        let lacks = |what: &str| {
            if options.upstream {
                format!(
                    "/usr has no {what}; --upstream needs the distribution's corosync and pacemaker, with its tools{advice}"
                )
            } else {
                format!("{} has no {what}; install Systole's daemons and tools there{advice}", self.prefix.display())
            }
        };

        let mut programs = vec!["corosync", "corosync-quorumtool"];
        if !options.corosync_only {
            programs.extend(["pacemakerd", "cibadmin", "crm_resource"]);
        }
        if let Some(missing) = programs.into_iter().find(|name| !is_installed(name)) {
            return Err(lacks(&format!("sbin/{missing}")));
        }
        if options.qdevice && !["corosync-qdevice", "corosync-qnetd"].into_iter().all(is_installed) {
            return Err("--qdevice needs the packages corosync-qdevice and corosync-qnetd".to_owned());
        }
        if options.remotes > 0 && !is_installed("pacemaker-remoted") {
            return Err(format!(
                "--remotes needs {SBIN}/pacemaker-remoted, from Systole or the package pacemaker-remote"
            ));
        }

        if options.upstream {
            require_upstream("corosync", "-v")?;
        }
        if options.corosync_only {
            return Ok(());
        }
        if options.upstream {
            require_upstream("pacemakerd", "--version")?;
        }

        if !DAEMON_PROGRAMS.iter().any(|directory| Path::new(directory).join("pacemaker-based").exists()) {
            return Err(lacks("lib/pacemaker"));
        }
        if !Path::new(SCHEMAS).join("pacemaker-3.9.rng").exists() {
            return Err(format!(
                "{SCHEMAS} lacks Pacemaker's schemas; install pacemaker-common (Debian) or pacemaker-schemas (Red Hat){advice}"
            ));
        }
        Ok(())
    }
}

fn list(directory: &Path) -> Vec<PathBuf> {
    fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
}

fn is_installed(program: &str) -> bool {
    [SBIN, "/usr/bin"].iter().any(|directory| Path::new(directory).join(program).exists())
}

/// Fails if a daemon is Systole's, as after the installation of packages that take the place of the distribution's.
fn require_upstream(daemon: &str, option: &str) -> Result<()> {
    let outcome = Command::new(daemon).arg(option).output().map_err(|error| format!("{daemon}: {error}"))?;
    if String::from_utf8_lossy(&outcome.stdout).contains("Systole") {
        return Err(format!("{SBIN}/{daemon} is Systole's, and --upstream needs the distribution's package"));
    }
    Ok(())
}

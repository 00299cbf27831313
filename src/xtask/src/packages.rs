//! Installs the Debian packages that building and testing need.

use crate::requirements::{
    APT, ARM64, BUILD, CHECK, CLUSTER_SOFTWARE, DEB, DEBOOTSTRAP, DRILL, FENCING, LAB, MACHINES, Requirement, STACK,
    UNPACKED, missing_packages,
};
use crate::{Result, layout, run};
use std::{path::PathBuf, process::Command};
use testkit::scheduler_cases::DEBIAN;

/// Checks that all packages for a build are installed. Installs missing ones as root; otherwise the error names them.
pub(crate) fn for_build() -> Result<()> {
    ensure_installed(&BUILD)
}

/// Installs the missing packages for building Debian packages; see [`ensure_installed`].
pub(crate) fn for_deb() -> Result<()> {
    ensure_installed(&BUILD)?;
    ensure_installed(&DEB)
}

/// Installs the missing packages for the demo; see [`ensure_installed`].
pub(crate) fn for_demo() -> Result<()> {
    ensure_installed(&BUILD)?;
    ensure_installed(&STACK)
}

/// Installs the missing packages for clusters with pacemaker and other software; see [`ensure_installed`]. Also unpacks
/// `pacemaker-remoted`.
pub(crate) fn for_pacemaker() -> Result<()> {
    for_demo()?;
    ensure_installed(&CLUSTER_SOFTWARE)?;
    unpack(&UNPACKED)
}

/// Installs the missing packages for the drill; see [`ensure_installed`]. Also unpacks `pacemaker-remoted`.
pub(crate) fn for_drill() -> Result<()> {
    for_demo()?;
    ensure_installed(&DRILL)?;
    unpack(&UNPACKED)
}

/// Installs the missing packages for pacemaker's tests of its fencer; see [`ensure_installed`].
pub(crate) fn for_fencing() -> Result<()> {
    for_build()?;
    ensure_installed(&FENCING)
}

/// Installs the missing packages for pacemaker's lab; see [`ensure_installed`]. Also unpacks `pacemaker-remoted`.
pub(crate) fn for_lab() -> Result<()> {
    for_demo()?;
    ensure_installed(&LAB)?;
    unpack(&UNPACKED)
}

/// Installs the missing packages for making a Debian system; see [`ensure_installed`].
pub(crate) fn for_debootstrap() -> Result<()> {
    ensure_installed(&DEBOOTSTRAP)
}

/// Installs the missing packages for a build for arm64; see [`ensure_installed`].
pub(crate) fn for_arm64() -> Result<()> {
    ensure_installed(&BUILD)?;
    ensure_installed(&ARM64)
}

/// Installs the missing packages for emulated machines; see [`ensure_installed`].
pub(crate) fn for_machines() -> Result<()> {
    for_deb()?;
    ensure_installed(&MACHINES)
}

/// Installs the missing packages for tests and benchmarks; see [`ensure_installed`]. Also unpacks `pacemaker-remoted`.
pub(crate) fn for_check() -> Result<()> {
    for_deb()?;
    ensure_installed(&CHECK)?;
    unpack(&UNPACKED)
}

/// Downloads a package and unpacks it as the target folder's `debian`, unless the required file is there.
fn unpack(requirement: &Requirement) -> Result<()> {
    let folder = layout::target()?.join("debian");
    if folder.join(requirement.file).exists() {
        return Ok(());
    }
    println!("unpacking: {}", requirement.package);
    let fresh = layout::target()?.join("debian.new");
    let script = "rm -rf \"$1\" && mkdir \"$1\" && cd \"$1\" && apt-get download -q \"$2\" && dpkg -x ./*.deb . && rm ./*.deb \
                  && rm -rf \"$3\" && mv \"$1\" \"$3\"";
    let mut command = Command::new("sh");
    command.args(["-ec", script, "sh"]).arg(fresh).arg(requirement.package).arg(folder);
    run::run(&mut command)
}

/// Returns the folder with the sources of the pacemaker that this machine has installed. See [`pacemaker_source_of`].
pub(crate) fn pacemaker_source() -> Result<PathBuf> {
    let installed =
        run::output(Command::new("dpkg-query").args(["--show", "--showformat=${Version}", "pacemaker-common"]))?;
    let found = DEBIAN.into_iter().find(|(version, _)| installed.starts_with(version));
    pacemaker_source_of(found.ok_or_else(|| format!("pacemaker {installed} is not that of Debian 12 or 13"))?)
}

/// Returns the folder with the sources and schemas of a version that is in one of Debian's suites. Downloads them the first time.
pub(crate) fn pacemaker_source_of((version, suite): (&str, &str)) -> Result<PathBuf> {
    let folder = layout::target()?.join(format!("pacemaker-{version}"));
    if !folder.exists() {
        println!("downloading: the sources of pacemaker {version}");
        run::output(
            Command::new("sh").args(["-ec", include_str!("download-pacemaker.sh"), "sh"]).arg(&folder).arg(suite),
        )?;
    }
    Ok(folder)
}

/// Runs `$0 $@` so that packages can't start their daemons: the tools that they use for this do nothing.
const WITHOUT_DAEMON_STARTS: &str = include_str!("scripts/packages-without-daemon-starts.sh");

/// Installs missing packages with apt, without starting their daemons. Without root, returns an error that names them.
/// Without apt, only prints a note.
fn ensure_installed(requirements: &[Requirement]) -> Result<()> {
    let packages = missing_packages(requirements);
    if packages.is_empty() {
        return Ok(());
    }
    if !missing_packages(&[APT]).is_empty() {
        println!("note: the build needs what these packages of Debian have: {}", packages.join(" "));
        return Ok(());
    }
    let install = format!("apt-get install {}", packages.join(" "));
    println!("missing: {}", packages.join(" "));
    if run::output(Command::new("id").arg("-u"))?.trim() != "0" {
        return Err(format!("packages are missing; as root: {install}"));
    }
    println!("installing: {install}");
    run::run(Command::new("apt-get").args(["update", "-q"]))?;
    let mut command = Command::new("unshare");
    command.args([
        "--mount",
        "sh",
        "-c",
        WITHOUT_DAEMON_STARTS,
        "apt-get",
        "install",
        "-qy",
        "--no-install-recommends",
    ]);
    command.env("DEBIAN_FRONTEND", "noninteractive").args(&packages);
    run::run(&mut command).map_err(|error| format!("{error}; by hand: {install}"))?;
    match missing_packages(requirements) {
        still if still.is_empty() => Ok(()),
        still => Err(format!("still missing after installing: {}", still.join(" "))),
    }
}

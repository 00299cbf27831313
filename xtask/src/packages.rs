//! Installs the Debian packages that building and testing need.

use crate::requirements::{
    APT, ARM64, BUILD, C_PROGRAMS, CHECK, CLUSTER_SOFTWARE, DEB, DEBOOTSTRAP, DRILL, FENCING, LAB, LINT, MACHINES,
    PLAYGROUND, Requirement, STACK, UNPACKED, missing_packages,
};
use crate::{Result, generation, layout, run};
use std::{path::PathBuf, process::Command};

/// The releases of pacemaker that Debian has, with its suites.
pub const DEBIAN: [(&str, &str); 2] = [("2.1.5", "bookworm"), ("3.0.0", "trixie")];

/// Checks that all packages for a build are installed. Installs missing ones as root; otherwise the error names them.
pub fn for_build() -> Result<()> {
    ensure_installed(&BUILD)
}

/// Installs the missing packages for building Debian packages.
pub(crate) fn for_deb() -> Result<()> {
    ensure_installed(&BUILD)?;
    ensure_installed(&DEB)
}

/// Installs the missing packages for building RPM packages.
pub fn for_rpm() -> Result<()> {
    ensure_installed(&crate::requirements::RPM)
}

/// Installs the missing packages for building and running a sandbox with Corosync.
pub fn for_sandbox() -> Result<()> {
    ensure_installed(&[&BUILD[..], &crate::requirements::SANDBOX].concat())
}

/// Installs the missing packages for the tests of the sandbox.
pub fn for_sandbox_tests() -> Result<()> {
    for_check()?;
    ensure_installed(&crate::requirements::SANDBOX_USERS)
}

/// Installs the missing packages for the tests of real services in a sandbox.
pub fn for_sandbox_services() -> Result<()> {
    for_sandbox_tests()?;
    ensure_installed(&crate::requirements::SANDBOX_SERVICES)
}

/// Installs the missing packages for the demo.
pub fn for_demo() -> Result<()> {
    ensure_installed(&[&BUILD[..], &STACK].concat())
}

/// Installs the missing packages for the playground.
pub fn for_playground() -> Result<()> {
    ensure_installed(&[&BUILD[..], &STACK, &PLAYGROUND].concat())
}

/// Installs the missing packages for the linters.
pub(crate) fn for_lint() -> Result<()> {
    ensure_installed(&[&BUILD[..], &LINT].concat())
}

/// Installs the missing packages for clusters with pacemaker and other software. Also unpacks
/// `pacemaker-remoted`.
pub fn for_pacemaker() -> Result<()> {
    if generation::is_debian_testing() {
        return for_debian_testing();
    }
    for_playground()?;
    ensure_installed(&CLUSTER_SOFTWARE)?;
    unpack(&UNPACKED)
}

/// Installs the missing packages for the tests of the web page.
pub fn for_browser() -> Result<()> {
    for_pacemaker()?;
    ensure_installed(&crate::requirements::BROWSER)
}

/// Installs the missing packages for the tests of the web page's layout.
pub(crate) fn for_layout() -> Result<()> {
    ensure_installed(&crate::requirements::WEBDRIVER)
}

/// Installs the missing packages for the drill. Also unpacks `pacemaker-remoted`.
pub fn for_drill() -> Result<()> {
    for_demo()?;
    ensure_installed(&DRILL)?;
    unpack(&UNPACKED)
}

/// Installs the missing packages for pacemaker's tests of its fencer.
pub fn for_fencing() -> Result<()> {
    for_build()?;
    ensure_installed(&FENCING)
}

/// Installs the missing packages for pacemaker's lab. Also unpacks `pacemaker-remoted`.
pub fn for_lab() -> Result<()> {
    for_demo()?;
    ensure_installed(&LAB)?;
    unpack(&UNPACKED)
}

/// Installs the missing packages for making a Debian system.
pub(crate) fn for_debootstrap() -> Result<()> {
    ensure_installed(&DEBOOTSTRAP)
}

/// Installs the missing packages for a build for arm64.
pub fn for_arm64() -> Result<()> {
    ensure_installed(&BUILD)?;
    ensure_installed(&ARM64)
}

/// Installs the missing packages for members with their own kernels.
pub fn for_machines() -> Result<()> {
    for_deb()?;
    ensure_installed(&[&STACK[..], &MACHINES].concat())
}

/// Installs the missing packages for tests and benchmarks. Also unpacks `pacemaker-remoted`, and downloads pacemaker's sources.
pub fn for_check() -> Result<()> {
    if generation::is_debian_testing() {
        return for_debian_testing();
    }
    ensure_installed(&[&BUILD[..], &DEB, &LINT, &C_PROGRAMS, &CHECK, &STACK, &DRILL].concat())?;
    unpack(&UNPACKED)?;
    DEBIAN.into_iter().try_for_each(|release| pacemaker_source_of(release).map(drop))
}

/// Installs the missing packages for the tests that run on Debian testing, which lacks some that the others need. Also unpacks
/// `pacemaker-remoted`.
pub(crate) fn for_debian_testing() -> Result<()> {
    ensure_installed(&[&BUILD[..], &STACK, &DRILL, &C_PROGRAMS].concat())?;
    unpack(&UNPACKED)
}

/// Installs the missing packages for building the C examples in every way.
pub fn for_examples() -> Result<()> {
    for_check()?;
    ensure_installed(&crate::requirements::EXAMPLES)
}

/// Downloads a package and unpacks it as the target folder's `debian`, unless the required file is there.
fn unpack(requirement: &Requirement) -> Result<()> {
    let _lock = run::lock("unpacking")?;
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
    run::output(&mut command).map(drop)
}

/// Returns the folder with the sources of the pacemaker that this machine has installed. See [`pacemaker_source_of`].
pub fn pacemaker_source() -> Result<PathBuf> {
    let installed =
        run::output(Command::new("dpkg-query").args(["--show", "--showformat=${Version}", "pacemaker-common"]))?;
    let found = DEBIAN.into_iter().find(|(version, _)| installed.starts_with(version));
    pacemaker_source_of(found.ok_or_else(|| format!("pacemaker {installed} is not that of Debian 12 or 13"))?)
}

/// Returns the folder with the sources and schemas of a version that is in one of Debian's suites. Downloads them the first time.
pub fn pacemaker_source_of((version, suite): (&str, &str)) -> Result<PathBuf> {
    let folder = layout::target()?.join(format!("pacemaker-{version}"));
    let _lock = run::lock("downloading")?;
    if !folder.exists() {
        println!("downloading: the sources of pacemaker {version}");
        run::output(
            Command::new("sh").args(["-ec", include_str!("download-pacemaker.sh"), "sh"]).arg(&folder).arg(suite),
        )?;
    }
    Ok(folder)
}

/// The tools with which packages enable and start their services.
const SERVICE_TOOLS: [&str; 6] =
    ["deb-systemd-helper", "deb-systemd-invoke", "invoke-rc.d", "service", "systemctl", "update-rc.d"];

/// Returns the command that installs packages without enabling or starting a service, and without removing a package.
///
/// Their scripts find replacements for the service tools first in `PATH`. Unlike a mount, that needs no privilege, and unlike a
/// `policy-rc.d`, it leaves nothing on the system if it is interrupted.
pub fn apt_install(packages: &[&str]) -> Result<Command> {
    let tools = layout::target()?.join("service-tools");
    for name in SERVICE_TOOLS {
        let script = include_str!("scripts/packages-service-tool.sh");
        virtual_hosts::cluster::power::install_script(&tools, name, script)
            .map_err(|error| format!("{}: {error}", tools.display()))?;
    }

    let mut command = Command::new("apt-get");
    command.args(["install", "-qy", "--no-install-recommends", "--no-remove", "-o", "DPkg::Lock::Timeout=300", "-o"]);
    command.arg(format!("DPkg::Path={}:/usr/sbin:/usr/bin:/sbin:/bin", tools.display())).args(packages);
    // needrestart would restart the services whose libraries were upgraded.
    command.env("DEBIAN_FRONTEND", "noninteractive").env("NEEDRESTART_SUSPEND", "1");
    Ok(command)
}

/// Lists the missing packages, and installs them with [`apt_install`]. Without root, returns an error that names them.
/// Without apt, only prints a note.
pub(crate) fn ensure_installed(requirements: &[Requirement]) -> Result<()> {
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

    let _lock = run::lock("installing")?;
    run::output(Command::new("apt-get").args(["update", "-q"]))?;
    let plan = run::output(apt_install(&packages)?.arg("--simulate"))
        .map_err(|error| format!("{error}; by hand: {install}"))?;
    let all: Vec<&str> = plan.lines().filter_map(|line| line.strip_prefix("Inst ")?.split(' ').next()).collect();
    println!("Installing {} packages, without enabling or starting any service: {}", all.len(), all.join(" "));

    run::logged("installing", &mut apt_install(&packages)?).map_err(|error| format!("{error}; by hand: {install}"))?;
    match missing_packages(requirements) {
        still if still.is_empty() => Ok(()),
        still => Err(format!("still missing after installing: {}", still.join(" "))),
    }
}

//! Tests the apt repository that `make deb` has written: a running cluster upgrades to it from the last release and keeps its
//! data, and the debug symbols make a core dump readable.

use super::migration::{START, await_online, compare_losses, copy_folder, retry_until_ok, run_on, with_debian_cluster};
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use testkit::machine::Machine;
use xtask::deb::repository;
use xtask::{
    Result,
    generation::OLDER,
    layout, run,
    version::{CHANGED, Version},
};

/// The commit of the release from which users upgrade.
const LAST_RELEASE: &str = "d489aea6";

/// Where the guide puts the repository on a node.
const ON_NODE: &str = "/srv/systole";

/// The steps on a node. `$0` selects one.
const STEPS: &str = include_str!("scripts/release-steps.sh");

pub(crate) fn upgrade() -> Result<()> {
    let version = Version::read()?.name;
    let new = repository::path(&layout::target()?.join("deb"), &OLDER);
    let index = fs::read_to_string(new.join("Packages")).unwrap_or_default();
    if version.ends_with(CHANGED) || !index.contains(&format!("Version: {version}\n")) {
        xtask::deb::deb("")?;
    }
    let old = build_last_release()?;
    let step = |machine: &Machine, name: &str| run_on(machine, STEPS, &[name.into(), version.as_str().into()]);
    let apt = |machine: &Machine, name, repository: &Path| {
        run_on(machine, "rm -rf $0; mkdir -p $0", &[ON_NODE.into()])?;
        copy_folder(repository, machine, ON_NODE)?;
        step(machine, name).map(drop)
    };

    with_debian_cluster("release-upgrade", |cluster| {
        let reference = cluster.restart_each(LAST_RELEASE, |machine| apt(machine, "install", &old))?;
        step(&cluster.machines[0], "use")?;
        for machine in &cluster.machines {
            retry_until_ok(|| step(machine, "remember"))?;
        }

        let lost = cluster.restart_each(&version, |machine| apt(machine, "upgrade", &new))?;
        compare_losses(lost, reference)?;

        // So far, each node could get the CIB from a peer. Now only the files that the last release wrote have it.
        for machine in &cluster.machines {
            step(machine, "stop")?;
        }
        for machine in &cluster.machines {
            run_on(machine, START, &[])?;
        }
        await_online(&cluster.machines)?;
        let replayed = cluster.machines.iter().map(|machine| step(machine, "compare")).collect::<Result<String>>()?;
        if !replayed.contains("replayed") {
            return Err(format!("{LAST_RELEASE} has saved no scheduler input"));
        }

        println!("{}", step(&cluster.machines[0], "backtrace")?);
        Ok(())
    })
}

/// Returns the repository of [`LAST_RELEASE`]. Builds it from this clone the first time.
fn build_last_release() -> Result<PathBuf> {
    let packages = layout::target()?.join(format!("deb-{LAST_RELEASE}"));
    if !packages.exists() {
        println!("building the packages of {LAST_RELEASE}");
        let mut shell = Command::new("sh");
        shell.args(["-ec", include_str!("scripts/release-build.sh"), LAST_RELEASE]).arg(&packages);
        run::run(shell.current_dir(layout::root()))?;
    }
    Ok(repository::path(&packages, &OLDER))
}

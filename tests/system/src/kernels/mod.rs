//! `make kernels`: runs the trials whose members have their own kernels, systemd and packages, and makes their images.

use harness::{
    Test,
    trials::{self, Trial, kernel_trials},
};
use std::{
    path::{Path, PathBuf},
    process::Command,
};
use testkit::cluster::{Build, Cluster, Member, Members, describe, kernel, power::install_script};
use xtask::{
    Result,
    deb::{self, Audience},
    debootstrap,
    generation::{Generation, NEWER, OLDER},
    layout, packages, run, settings,
    stage::Stage,
};

/// Returns the trials that the words of `ONLY` select, or all.
pub fn tests() -> Result<Vec<Test>> {
    Ok(selected()?.iter().map(|(trial, members)| trials::test(trial, members, start)).collect())
}

fn selected() -> Result<Vec<(Trial, Members)>> {
    Ok(settings::text("ONLY").split(' ').map(select).collect::<Result<Vec<_>>>()?.concat())
}

/// Packs the staged files, and makes the images of the selected members and of their controls.
pub fn set_up() -> Result<()> {
    testkit::lan::require_rights()?;
    packages::for_machines()?;

    let folder = layout::target()?.join("machines");
    let packages = folder.join("packages");
    deb::pack_overlays(harness::stage()?, &packages, Audience::Tests)?;
    deb::pack_standalone(harness::stage()?, &packages, Audience::Tests)?;

    let members = selected()?.into_iter().flat_map(|(_, members)| members.0);
    let mut kinds: Vec<Member> = members.flat_map(|member| [member, member.with_upstream()]).collect();
    kinds.sort_by_key(Member::to_string);
    kinds.dedup();
    kinds.into_iter().try_for_each(|member| make_images(&folder, member, &packages))
}

fn start(name: &str, trial: &Trial, members: &Members, _: &Stage) -> Result<Cluster> {
    let folder = layout::target()?.join("machines");
    let build = |&member| Build { member, images: Some(images(&folder, member)), ..Build::debian() };
    let builds: Vec<Build> = members.iter().map(build).collect();
    Cluster::start(&builds, trial.settings, trial.quorum, &folder.join(name))
}

/// Returns the trials whose names, with their members, contain a word. Texts after slashes select steps in the same way; the first
/// step sets the cluster up, and always runs.
fn select(word: &str) -> Result<Vec<(Trial, Members)>> {
    let mut parts = word.split('/');
    let name = parts.next().unwrap_or_default();
    let steps: Vec<&str> = parts.collect();

    let mut selected = Vec::new();
    for mut trial in kernel_trials() {
        if !steps.iter().all(|text| trial.steps.iter().any(|step| step.name.contains(text))) {
            continue;
        }
        if !steps.is_empty() {
            let first = trial.steps[0].name;
            trial.steps.retain(|step| step.name == first || steps.iter().any(|text| step.name.contains(text)));
        }
        let is_wanted = |members: &&Vec<Member>| format!("{}-{}", trial.name, describe(members)).contains(name);
        selected.extend(trial.clusters.iter().filter(is_wanted).map(|all| (trial.clone(), Members(all.clone()))));
    }

    if selected.is_empty() {
        return Err(format!("no trial's name contains `{word}`; docs/development/testing.md lists them"));
    }
    Ok(selected)
}

/// Returns the directory with the kernel and the disk images of a kind of member.
fn images(folder: &Path, member: Member) -> PathBuf {
    folder.join("images").join(member.to_string())
}

fn make_images(folder: &Path, member: Member, packages: &Path) -> Result<()> {
    let programs = folder.join("programs");
    for (name, text) in kernel::PROGRAMS {
        install_script(&programs, name, text).map_err(|error| format!("{}: {error}", programs.display()))?;
    }

    // Debian 12's kernel takes almost twice as long to start a program.
    let with_kernel = make_system(folder, &NEWER)?;
    let system = make_system(folder, if member.is_debian_13 { &NEWER } else { &OLDER })?;

    let mut command = Command::new("unshare");
    command.args(["--mount", "--net", "--pid", "--fork", "sh", "-ec", include_str!("images.sh"), "sh"]);
    command.args([images(folder, member), system, with_kernel, programs]).arg(packages);
    command.arg(member.is_systole().to_string());
    run::output(&mut command).map(drop).map_err(|reason| format!("no images for {member}: {reason}"))
}

/// Makes a system with upstream's packages, unless it exists. Returns its directory.
fn make_system(folder: &Path, generation: &Generation) -> Result<PathBuf> {
    let root = folder.join(generation.folder());
    debootstrap::make(&root, generation.debian.1, &[], include_str!("prepare.sh"))?;
    Ok(root)
}

#[cfg(test)]
mod tests {
    use super::select;

    #[test]
    fn a_word_selects_trials_members_and_steps() {
        for word in ["", "systemd", "watchdog", "disks", "handlers", "heartbeat", "standalone", "standalone-13"] {
            assert!(select(word).is_ok(), "{word}");
        }

        let selected = select("sick-systole/swapping").expect("a trial");
        assert_eq!(selected.len(), 1);
        assert_eq!(selected[0].0.steps.len(), 2);
        assert!(select("sick/nothing").is_err());
    }
}

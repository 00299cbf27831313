//! Tests the packages: each build gives the same bytes, lintian reports nothing, and on a virtual host they replace Debian's
//! files, work, and give them back.

use core_types::paths::PACEMAKER_FEATURES;
use std::{
    fs, io,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    slice, thread,
};
use testkit::{
    host::Host,
    pacemaker::{self, Running},
};
use xtask::deb::{
    Audience, pack_overlays, pack_standalone,
    repository::{self, SigningKey},
    run_script,
};
use xtask::{
    Result, debian_13, families,
    generation::{Generation, NEWER},
    layout::{self, LIBRARY_FOLDER, Layout},
    pages::ProgramPage,
    run,
    stage::Stage,
    tally::Tally,
    version::Version,
};

/// The folders that packages change.
const CHANGED: [&str; 3] = ["/etc", "/usr", "/var"];

/// Keeps changes of these folders in memory, so that this machine's do not change.
const OVERLAY: &str = include_str!("scripts/check-overlay.sh");

/// Files that may differ after the packages were installed and removed: those of dpkg, apt and the loader's cache, and those of
/// the cluster that ran.
const MAY_CHANGE: [&str; 9] = [
    "/etc/corosync",
    "/etc/ld.so.cache",
    "/var/cache",
    "/var/lib/apt",
    "/var/lib/cluster-status",
    "/var/lib/corosync",
    "/var/lib/dpkg",
    "/var/lib/pacemaker",
    "/var/log",
];

/// Prints what dpkg finds wrong with the reference's packages and Systole's. Conffiles may be changed.
const FAULTS: &str = include_str!("scripts/check-faults.sh");

/// Prints the packages, diversions and libraries of the host.
const STATE: &str = include_str!("scripts/check-state.sh");

/// Installs packages. The host has no network.
const INSTALL: &str = "apt-get install -qy -o DPkg::Options::=--path-include='*' \"$0\" \"$@\"";

/// Replaces installed packages.
const REPLACE: &str = "dpkg --install \"$0\" \"$@\"";

/// Writes the packages `$@` with a higher version to the folder `$0`.
const RAISE_VERSION: &str = include_str!("scripts/check-raise-version.sh");

/// Tries to install a daemon's package without its end. dpkg fails after the package's first script.
const INSTALL_DAMAGED: &str = include_str!("scripts/check-install-damaged.sh");

/// Uses corosync and the CIB, and prints where the loader finds libraries.
const TOOLS: &str = include_str!("scripts/check-tools.sh");

/// Removes all of Systole's packages. Fails if one of the programs `$0` and `$@` is missing at any moment, or if the journal stays.
const PURGE: &str = include_str!("scripts/check-purge.sh");

/// Makes the removal of the tools fail after their script has put back Debian's. Systole's must be in place afterwards.
const ABORT_REMOVAL: &str = include_str!("scripts/check-abort-removal.sh");

/// Fails unless the files exist that the guides name.
const HAS_NAMED_FILES: &str = "
zgrep -q 'MIGRATION BACK' /usr/share/man/man7/systole-migration.7.gz
grep -q CLUSTER_STATUS_OPTIONS /etc/default/cluster-status";

/// Fails unless the standalone packages in the folder `$0` have what `corosync-blackbox` needs, and the library that DLM loads.
const STANDALONE_IS_COMPLETE: &str = include_str!("scripts/check-standalone-is-complete.sh");

/// Packs the staged files twice. The packages must have the same bytes, pass lintian, and work on a virtual host.
pub(crate) fn check(tally: &mut Tally, stage: &Stage) {
    if let Err(reason) = Version::read() {
        return tally.skip(&format!("packages: no version: {reason}"));
    }
    let folder = match layout::target() {
        Ok(target) => target.join("deb-check"),
        Err(reason) => return tally.fail(&reason),
    };
    let packages = match pack_overlays(stage, &folder.join("first"), Audience::Tests) {
        Ok(packages) => packages,
        Err(reason) => return tally.fail(&format!("packages: {reason}")),
    };
    let standalone = pack_standalone(stage, &folder.join("first"), Audience::Tests).unwrap_or_else(|reason| {
        tally.fail(&format!("standalone packages: {reason}"));
        Vec::new()
    });
    let newer = [folder.join("first").join(NEWER.folder())];
    let is_complete = run_script(Command::new("sh"), STANDALONE_IS_COMPLETE, &newer).map(drop);
    tally.record("standalone packages have what their scripts and DLM need", is_complete);
    for generation in Generation::built() {
        let written = repository::write(
            &folder.join("first"),
            generation,
            &[&packages[..], &standalone].concat(),
            Audience::Tests,
        );
        let name = format!("apt finds `systole` and all that it needs on Debian {}", generation.debian.0);
        match testkit::needs::missing_for_namespaces() {
            Some(reason) => tally.skip(&format!("{name}: {reason}")),
            None => tally.record(&name, written.and_then(|repository| check_repository(repository, generation))),
        }
    }
    let mut lintian = Command::new("lintian");
    lintian.args(["--allow-root", "--fail-on", "error,warning", "--tag-display-limit", "0"]).args(&packages);
    // this system's lintian judges the packages for its own release
    lintian.args(standalone.iter().take(xtask::deb::standalone::NAMES.len()));
    thread::scope(|scope| {
        let others = scope.spawn(|| (pack_again(stage, &folder.join("second"), &packages), run::run(&mut lintian)));
        check_on_new_host(tally, &packages);
        let crashed = |_| (Err("the test ended early".to_owned()), Ok(()));
        let (same, clean) = others.join().unwrap_or_else(crashed);
        tally.record("packages have the same bytes in each build", same);
        tally.record("lintian", clean);
    });
}

/// Signs a repository with a new key, and lets the apt of a Debian release plan the installation from it.
fn check_repository(repository: PathBuf, generation: &Generation) -> Result<()> {
    let home = testkit::library::Folder::new("keys");
    let create = "gpg --homedir \"$0\" --batch --passphrase '' --quick-generate-key test@example.org ed25519";
    run_script(Command::new("sh"), create, slice::from_ref(&home.0))?;
    SigningKey::find("test@example.org", Some(&home.0))?.sign(&repository)?;

    let system = (generation != Generation::of_system()).then(debian_13::system).transpose()?;
    let host =
        Host::boot("repository", system.as_ref(), &["/dev/shm", "/run"], None).map_err(|error| error.to_string())?;
    run_on(&host, include_str!("scripts/check-repository.sh"), &[repository]).map(drop)
}

/// Packs the staged files again. The packages must have the same bytes.
fn pack_again(stage: &Stage, folder: &Path, packages: &[PathBuf]) -> Result<()> {
    for (first, second) in packages.iter().zip(pack_overlays(stage, folder, Audience::Tests)?) {
        if read(first)? != read(&second)? {
            return Err(format!("{} and {} differ", first.display(), second.display()));
        }
    }
    Ok(())
}

/// Boots a host whose file changes stay in memory and runs [`check_installed`] on it. Skips the test without the
/// rights for that.
fn check_on_new_host(tally: &mut Tally, packages: &[PathBuf]) {
    if let Some(reason) = testkit::needs::missing_for_namespaces() {
        return tally.skip(&format!("installed packages: {reason}"));
    }
    let host = Host::boot("packages", None, &["/dev/shm", "/run"], None).map_err(|error| error.to_string());
    let host = match host.and_then(|host| run_on(&host, OVERLAY, &[]).map(|_| host)) {
        Ok(host) => host,
        Err(reason) => return tally.fail(&format!("installed packages: {reason}")),
    };
    if let Err(reason) = check_installed(tally, &host, packages) {
        tally.fail(&reason);
    }
}

/// Installs, uses, replaces and removes the packages on a host. The error is that of the first step that failed.
fn check_installed(tally: &mut Tally, host: &Host, packages: &[PathBuf]) -> Result<()> {
    let (state, faults) = (run_on(host, STATE, &[])?, run_on(host, FAULTS, &[])?);
    let verify = || match run_on(host, FAULTS, &[])? {
        found if found == faults => Ok(()),
        found => Err(format!("dpkg finds faults:\n{found}")),
    };

    run_on(host, INSTALL, packages)?;
    verify()?;
    tally.pass("packages install over Debian's");
    for program in layout::programs().flat_map(layout::names).chain(families::programs()) {
        let page = ProgramPage::find(program)?;
        if run_on(host, "zcat \"$0.gz\"", &[page.installed_path("").into()])? != page.read()? {
            return Err(format!("the installed manual page of {program} is not Systole's"));
        }
    }
    tally.pass("each program's package has its manual page");
    run_on(host, HAS_NAMED_FILES, &[])?;
    tally.pass("the packages have the files that the guides name");
    run_on(host, include_str!("scripts/check-completion.sh"), &[])?;
    tally.pass("bash, fish and zsh complete options and names");
    run_on(host, "pacemakerd.debian --features | cmp - \"$0\"", &[PACEMAKER_FEATURES.into()])?;
    tally.pass("the packages record the release of Debian's pacemaker");
    let mut daemons = start_daemons(host).map_err(|error| format!("installed daemons: {error}"))?;
    use_tools(host)?;
    tally.pass("installed daemons and Debian's tools work together");
    run_on(host, include_str!("families.sh"), &[])?;
    tally.pass("programs build with the installed files of Heartbeat and AIS, and reach the installed daemons");

    let folder = PathBuf::from("/run/higher");
    run_on(host, RAISE_VERSION, &[slice::from_ref(&folder), packages].concat())?;
    let higher: Vec<PathBuf> = packages.iter().filter_map(|path| Some(folder.join(path.file_name()?))).collect();
    run_on(host, REPLACE, &higher)?;
    verify()?;
    run_on(host, REPLACE, packages)?;
    verify()?;
    if !daemons.iter_mut().all(Running::is_running) {
        return Err("replacing the packages by another version ended a daemon".to_owned());
    }
    use_tools(host)?;
    tally.pass("packages replace a lower and a higher version while the daemons run");

    run_on(host, ABORT_REMOVAL, &[])?;
    verify()?;
    tally.pass("a removal that fails leaves Systole's programs in place");

    let programs = layout::programs().flat_map(layout::names).map(|name| Layout::default().program(name));
    // Debian's are the ones that have to stay
    let replaced: Vec<PathBuf> = programs.map(PathBuf::from).filter(|path| path.exists()).collect();
    run_on(host, PURGE, &replaced)?;
    verify()?;
    compare_state(host, &state)?;
    tally.pass("removed packages leave Debian's files as they were, and no program is ever missing");

    run_on(host, INSTALL_DAMAGED, packages)?;
    verify()?;
    compare_state(host, &state)?;
    tally.pass("packages that can't be unpacked change nothing");
    Ok(())
}

/// Runs a shell script on a host and returns its output. The first argument is `$0`.
fn run_on(host: &Host, script: &str, arguments: &[PathBuf]) -> Result<String> {
    run_script(host.command("sh"), script, arguments)
}

/// Starts the installed corosync, CIB manager and executor.
fn start_daemons(host: &Host) -> io::Result<[Running; 3]> {
    let layout = Layout::default();
    Ok([
        pacemaker::corosync(host, &layout.program("corosync"))?,
        pacemaker::cib_manager(host, &layout.program("pacemaker-based"), Stdio::null())?,
        pacemaker::executor(host, &layout.program("pacemaker-execd"))?,
    ])
}

/// Runs Debian's tools. The loader must find Systole's libraries before Debian's.
fn use_tools(host: &Host) -> Result<()> {
    let cache = run_on(host, TOOLS, &[])?;
    for (name, _) in layout::libraries() {
        let first = cache.lines().find(|line| line.contains(&format!("lib{name}.so."))).unwrap_or_default();
        if !first.contains(&format!("/{LIBRARY_FOLDER}/")) {
            return Err(format!("the loader does not use Systole's lib{name}: {first}"));
        }
    }
    Ok(())
}

/// Checks that packages, diversions, libraries and files are as before.
fn compare_state(host: &Host, before: &str) -> Result<()> {
    let now = run_on(host, STATE, &[])?;
    let difference =
        before.lines().find(|line| !now.contains(line)).or_else(|| now.lines().find(|line| !before.contains(line)));
    if let Some(line) = difference {
        return Err(format!("not as before: {line}"));
    }
    for folder in CHANGED {
        compare_files(&host.path(&format!("/run/overlay{folder}/changes")), Path::new(folder))?;
    }
    Ok(())
}

/// Checks that what was written below a folder of this machine has the same type, owner, mode and content as before. `changes`
/// has the new files, and devices with number 0 for removed ones.
fn compare_files(changes: &Path, folder: &Path) -> Result<()> {
    let entries = fs::read_dir(changes).map_err(|error| format!("{}: {error}", changes.display()))?;
    for entry in entries.flatten() {
        let (new, old) = (entry.path(), folder.join(entry.file_name()));
        if MAY_CHANGE.iter().any(|path| old == Path::new(path)) {
            continue;
        }
        let kind = |path: &Path| fs::symlink_metadata(path).map(|found| (found.mode(), found.uid(), found.gid())).ok();
        let is_same = match kind(&old) {
            None => false,
            before if before != kind(&new) => false,
            _ if new.is_symlink() => fs::read_link(&new).ok() == fs::read_link(&old).ok(),
            _ if new.is_dir() => compare_files(&new, &old).map(|()| true)?,
            _ => read(&new)? == read(&old)?,
        };
        if !is_same {
            return Err(format!("not as before: {}", old.display()));
        }
    }
    Ok(())
}

/// Returns a file's content. The error names the path.
fn read(path: &Path) -> Result<Vec<u8>> {
    fs::read(path).map_err(|error| format!("{}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::compare_files;
    use std::fs;

    #[test]
    fn files_that_stay_or_differ_after_a_removal_are_found() {
        let temporary = tempfile::tempdir().expect("a temporary directory");
        let root = temporary.path().join("changes");
        let (changes, folder) = (root.join("changes"), root.join("folder"));
        for path in [&changes, &folder] {
            fs::create_dir_all(path.join("sbin")).expect("a folder");
            fs::write(path.join("sbin/corosync"), "same").expect("a file");
        }
        assert_eq!(compare_files(&changes, &folder), Ok(()));
        fs::write(changes.join("sbin/corosync"), "another").expect("a file");
        assert!(compare_files(&changes, &folder).is_err());
        fs::remove_file(changes.join("sbin/corosync")).expect("a file");
        fs::write(changes.join("sbin/corosync.debian"), "left").expect("a file");
        assert!(compare_files(&changes, &folder).is_err());
    }
}

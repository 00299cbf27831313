//! Runs Debian's tools and a C program on a cluster of one virtual host, with Debian's or Systole's libcib and CIB manager, and
//! with Debian's manager on Systole's libcib. The output must be the same. Skipped, with a message, without root or if a needed
//! package isn't installed.

use crate::common;
use common::{
    Folder,
    cluster::{CALLS, COROSYNC, MANAGER, cluster, compile, shell},
    systole_library,
};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use testkit::library::{self, assert_same_lines};
use testkit::pacemaker::{AS_CLUSTER_USER, IN_CLUSTER};

/// A session with the command line tools.
const TOOLS: &str = concat!(include_str!("session_tools.sh"), include_str!("session_native.sh"));
/// A C program whose manager dies.
const LOST: &str = include_str!("lost.c");
/// A C program that makes changes over a connection for queries.
const READ_ONLY: &str = include_str!("read_only.c");
/// A session with the shells crm and pcs.
const SHELLS: &str = include_str!("session_shells.sh");

/// Returns the output of a script on its own cluster. `libraries` takes precedence over Debian's libraries, and `manager`
/// replaces Debian's manager.
fn run(name: &str, script: &str, libraries: Option<&Path>, manager: Option<&Path>) -> Option<String> {
    let host = cluster(|_| Ok(()), manager)?;
    let folder = Folder::new(name);
    let mut command = shell(&host, &format!("exec 2>&1\n{script}"));
    command.arg(&folder.0).env_remove("LD_LIBRARY_PATH");
    if let Some(libraries) = libraries {
        command.env("LD_LIBRARY_PATH", libraries);
    }
    let output = command.output().expect("nsenter runs");
    Some(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Returns a script that starts Debian's manager with Systole's library.
fn reference_manager_on_systole(folder: &Folder, library: &Folder) -> PathBuf {
    let (copy, start) = (folder.0.join("pacemaker-based"), folder.0.join("start"));
    fs::copy(MANAGER, &copy).expect("a temporary file");
    let (library, copy) = (library.0.display(), copy.display());
    // without read permission, the manager would silently load Debian's library
    let text = format!("#!/bin/sh\n[ -r {library}/libcib.so.27 ] && LD_LIBRARY_PATH={library} exec {copy} \"$@\"\n");
    fs::write(&start, text).expect("a temporary file");
    fs::set_permissions(&start, Permissions::from_mode(0o755)).expect("a temporary file");
    start
}

/// Runs a script with each combination of libraries and managers. Fails if the output differs from that of Debian's alone, or if
/// that has no more than `lines` lines.
fn compare(name: &str, script: &str, lines: usize) {
    let (library, manager) = (systole_library(), library::program("pacemaker-based"));
    let folder = Folder::new(&format!("{name}-mixed-manager"));
    let mixed_manager = reference_manager_on_systole(&folder, &library);
    let (library, manager) = (Some(library.0.as_path()), Some(manager.as_path()));
    let Some(reference) = run(&format!("{name}-reference"), script, None, None) else { return };
    assert!(reference.lines().count() > lines, "{reference}");
    let others = [
        ("library", library, None),
        ("manager", None, manager),
        ("both", library, manager),
        ("library-of-the-manager", None, Some(mixed_manager.as_path())),
    ];
    for (which, library, manager) in others {
        let Some(printed) = run(&format!("{name}-{which}"), script, library, manager) else { return };
        println!("{name}, Systole's: {which}");
        assert_same_lines(&reference, &printed);
    }
}

/// Returns whether the test can run on this machine. Prints the reason if not.
fn can_run(needed: &[&str]) -> bool {
    let needed = [needed, &[MANAGER, COROSYNC]].concat();
    testkit::needs::has_namespaces_and(&needed, "pacemaker pacemaker-cli-utils pacemaker-dev crmsh pcs")
}

#[test]
fn tools_and_a_program_print_the_same_in_all_combinations() {
    if !can_run(&["/usr/sbin/cibadmin", "/usr/include/pacemaker/crm/cib.h"]) {
        return;
    }
    let folder = Folder::new("program");
    let program = compile(&folder.0, CALLS);
    compare("tools", &format!("{}\n{TOOLS}", program.display()), 400);
}

/// Returns a script that creates `$1/restart`, which starts another manager and waits until it makes changes.
fn restart() -> String {
    let start = [&AS_CLUSTER_USER[..], &IN_CLUSTER, &[MANAGER]].concat().join(" ");
    format!(
        "cat >$1/restart <<'end'
{start} >/dev/null 2>&1 &
until timeout 20 cibadmin --bump >/dev/null 2>&1; do sleep 0.1; done
end
"
    )
}

#[test]
fn manager_death_looks_the_same_in_all_combinations() {
    if !can_run(&["/usr/sbin/cibadmin", "/usr/include/pacemaker/crm/cib.h"]) {
        return;
    }
    let folder = Folder::new("lost");
    let program = compile(&folder.0, LOST);
    compare("lost", &format!("{}{} \"sh $1/restart\"", restart(), program.display()), 30);
}

/// cib_overview(3) describes this difference.
#[test]
fn only_systoles_manager_denies_changes_over_a_connection_for_queries() {
    if !can_run(&["/usr/sbin/cibadmin", "/usr/include/pacemaker/crm/cib.h"]) {
        return;
    }
    let folder = Folder::new("read-only");
    let script = compile(&folder.0, READ_ONLY).display().to_string();

    let Some(upstream) = run("read-only-reference", &script, None, None) else { return };
    assert_eq!(upstream, "signon 0, dry run 0, create 0, query 0, erase 0\n");

    let library = systole_library();
    let manager = library::program("pacemaker-based");
    let Some(systole) = run("read-only-both", &script, Some(&library.0), Some(&manager)) else { return };
    assert_eq!(systole, "signon 0, dry run 0, create -13, query -6, erase -13\n");
}

#[test]
#[ignore = "takes minutes: make components ONLY=shells"]
fn crm_and_pcs_print_the_same_in_all_combinations() {
    if can_run(&["/usr/sbin/cibadmin", "/usr/sbin/crm", "/usr/sbin/pcs"]) {
        compare("shells", SHELLS, 200);
    }
}

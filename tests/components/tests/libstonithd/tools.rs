//! Runs Debian's tools with Debian's libstonithd, with Systole's, and with Systole's other libraries in addition. The output and the
//! exit status must be the same. The tests are skipped, with a message, without root or if a needed package isn't installed.

use std::{ffi::OsStr, os::unix::fs::symlink, path::Path, process::Stdio, thread};
use testkit::{
    cluster::{CIB_MANAGER_PATH, FENCER_PATH},
    host::Host,
    library::{Folder, assert_same_lines, compile, folder_with_library},
    pacemaker::{self, Running},
};

const SESSION: &str = include_str!("session.sh");
const TOOLS: [&str; 5] =
    ["/usr/sbin/stonith_admin", "/usr/sbin/crm_mon", "/usr/sbin/corosync", CIB_MANAGER_PATH, FENCER_PATH];
/// Adds fence agents to a host.
const AGENTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../capi-tests/stonithd/host.sh");

/// A host with a fencer and what it needs.
struct FencerHost {
    host: Host,
    _daemons: [Running; 3],
}

/// Starts a host, or returns `None` with a message if this machine cannot run one.
fn cluster(test: &str) -> Option<FencerHost> {
    let host = pacemaker::host(test, &TOOLS, &[])?;
    pacemaker::prepare(&host, &format!("sh {AGENTS}")).expect("agents");
    let corosync = pacemaker::corosync(&host, "/usr/sbin/corosync").expect("corosync");
    let manager = pacemaker::cib_manager(&host, CIB_MANAGER_PATH, Stdio::null()).expect("a CIB manager");
    pacemaker::await_changes(&host).expect("changes of the CIB");
    let fencer = pacemaker::fencer(&host, FENCER_PATH, &[]).expect("a fencer");
    Some(FencerHost { host, _daemons: [corosync, manager, fencer] })
}

fn run(host: &Host, libraries: Option<&Folder>, command: &[&str]) -> String {
    let command: Vec<&OsStr> = command.iter().map(OsStr::new).collect();
    host.run(libraries.map(|folder| folder.0.as_path()), 500, &command).expect("nsenter runs").stdout
}

#[test]
fn tools_print_the_same_with_all_libraries() {
    if cluster("tools").is_none() {
        return;
    }
    let library = folder_with_library("stonithd", 26);
    let all = folder_with_library("stonithd", 26);
    for (name, major) in [("lrmd", 28), ("crmservice", 28)] {
        let file = format!("lib{name}.so.{major}");
        symlink(folder_with_library(name, major).0.join(&file).canonicalize().expect("a library"), all.0.join(&file))
            .expect("a link");
    }
    let output = |libraries: Option<&Folder>| {
        let cluster = cluster("tools").expect("a host, as before");
        run(&cluster.host, libraries, &["bash", "-c", SESSION])
    };
    let (reference, systole, together) = thread::scope(|scope| {
        let [one, other] = [None, Some(&library)].map(|libraries| scope.spawn(move || output(libraries)));
        let together = output(Some(&all));
        (one.join().expect("no panic"), other.join().expect("no panic"), together)
    });
    assert!(reference.lines().count() > 1000, "{reference}");
    assert_same_lines(&reference, &systole);
    assert_same_lines(&reference, &together);
}

#[test]
fn nodes_with_a_watchdog_are_known() {
    let Some(cluster) = cluster("watchdog") else { return };
    let (folder, library) = (Folder::new("watchdog"), folder_with_library("stonithd", 26));
    let program = compile(&folder.0, include_str!("watchdog.c"), &["libstonithd.so.26"]);
    let ask = || run(&cluster.host, Some(&library), &[path(&program), "n1", "N1", "n2"]);
    assert_eq!(ask(), "n1: 0\nN1: 0\nn2: 0\n");
    // the fencer learns of the change a bit later
    let set = "crm_attribute -n stonith-watchdog-timeout -v 10 && until stonith_admin -Q watchdog; do sleep 0.1; done";
    pacemaker::prepare(&cluster.host, set).expect("a watchdog");
    assert_eq!(ask(), "n1: 1\nN1: 1\nn2: 1\n", "without a list, all nodes fence themselves");
}

#[test]
fn misuse_neither_kills_the_fencer_nor_hangs() {
    let Some(cluster) = cluster("misuse") else { return };
    let (folder, library) = (Folder::new("misuse"), folder_with_library("stonithd", 26));
    let program = compile(&folder.0, include_str!("misuse.c"), &["libstonithd.so.26"]);
    let output = run(&cluster.host, Some(&library), &[path(&program)]);
    let results: Vec<&str> = output.lines().filter_map(|line| Some(line.rsplit_once(": ")?.1)).collect();
    assert_eq!(results, ["0", "-22", "-22", "-22", "-22", "-19", "1", "1", "0", "1", "0", "0", "-107"], "{output}");
}

fn path(program: &Path) -> &str {
    program.to_str().expect("a readable path")
}

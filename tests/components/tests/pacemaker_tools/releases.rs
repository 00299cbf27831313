//! Holds the tools to the output of releases that no supported distribution has.
//!
//! Each text file in `releases` is what `commands.sh` printed on a system with upstream's release of that name. That of 3.0.4 is
//! from its first release candidate.

use std::{fs, path::Path, process::Command};
use testkit::{
    library,
    pacemaker::{self, RELEASE_VARIABLE, Running, shell},
    scheduler_cases::{MISSING, Sources},
};

/// Compares the output as `release`. The schemas of Debian's release `base` are enough for the commands.
fn compare(release: &str, base: &str) {
    let Some(sources) = Sources::find(env!("CARGO_TARGET_TMPDIR"), base) else {
        return library::skipped(&format!("the tools as {release}: {MISSING}"));
    };
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/pacemaker_tools/releases");
    let tools = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("tools-as-{release}"));
    let _ignored = fs::remove_dir_all(&tools); // it only exists after an earlier run
    fs::create_dir_all(&tools).expect("a directory");
    for name in xtask::layout::links("pacemaker-tools") {
        std::os::unix::fs::symlink(library::path_of("pacemaker-tools"), tools.join(name)).expect("a link");
    }
    std::os::unix::fs::symlink(library::path_of("crm_simulate"), tools.join("crm_simulate")).expect("a link");

    let output = Command::new("bash")
        .arg(fixtures.join("commands.sh"))
        .env("PATH", format!("{}:/usr/bin:/bin", tools.display()))
        .env(RELEASE_VARIABLE, format!("{release}-exact"))
        .env("PCMK_schema_directory", sources.schemas())
        .output()
        .expect("bash runs");
    assert!(output.status.success(), "{output:?}");

    let found = String::from_utf8_lossy(&output.stdout);
    let expected = fs::read_to_string(fixtures.join(format!("{release}.txt"))).expect("a fixture");
    for (found, expected) in found.split("\n\n").zip(expected.split("\n\n")) {
        assert!(found == expected, "expected:\n{expected}\n\nfound:\n{found}");
    }
    assert_eq!(found.len(), expected.len());
}

#[test]
fn tools_behave_as_2_1_11() {
    compare("2.1.11", "2.1.5");
}

#[test]
fn tools_behave_as_3_0_3() {
    compare("3.0.3", "3.0.0");
}

#[test]
fn tools_behave_as_3_0_4() {
    compare("3.0.4", "3.0.0");
}

#[test]
fn status_updates_come_from_a_client_that_the_dc_trusts() {
    let manager = library::path_of("pacemaker-based");
    let Some(host) = pacemaker::host("cibadmin --update-status", &[], &[]) else { return };
    pacemaker::prepare(&host, &format!("ln -s {} /run/cibadmin", library::path_of("pacemaker-tools"))).expect("a link");
    let release = format!("{RELEASE_VARIABLE}=3.0.3");
    let mut manager = Running::start(&host, "env", &[&release, manager, "--stand-alone"]);
    manager.await_socket(&host, "cib_rw");

    // The CIB records the client of each change of its configuration.
    for (id, release, options, client) in [
        (1, "3.0.3", "", "cibadmin"),
        (2, "3.0.3", "--update-status", "cibadmin_status"),
        (3, "3.0.2", "--update-status", "crm_resource"),
    ] {
        let change =
            format!("/run/cibadmin {options} --create --scope nodes --xml-text '<node id=\"{id}\" uname=\"n{id}\"/>'");
        let root = shell(
            &host,
            &format!("export {RELEASE_VARIABLE}={release}; {change} && /run/cibadmin --query --no-children"),
        )
        .stdout;
        assert!(root.contains(&format!("update-client=\"{client}\"")), "{root}");
    }
}

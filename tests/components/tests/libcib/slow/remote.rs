//! Runs Debian's tools and a C program on another host's CIB manager over TLS, with the right and with a wrong password, and with
//! Debian's or Systole's libcib and manager. The output must be the same. Without TLS, only Systole's manager is tested, because
//! the reference's loses messages there (`session_remote.sh`). Skipped, with a message, without root or if a needed package isn't
//! installed.

use crate::common;
use common::{
    Folder,
    cluster::{CALLS, COROSYNC, MANAGER, cluster, compile, shell},
    systole_library,
};
use std::path::Path;
use testkit::library::skipped;
use testkit::{
    host::Host,
    library::{self, assert_same_lines},
    pacemaker,
};

const SESSION: &str = include_str!("../session_remote.sh");
/// The settings for the manager's ports, with and without TLS.
const TLS: [(&str, &str); 2] = [("CIB_port", "1235"), ("CIB_encrypted", "true")];
const CLEAR: [(&str, &str); 2] = [("CIB_port", "1234"), ("CIB_encrypted", "false")];

/// Changes hacluster's password to "süß" in Latin-1. The file is mounted, so that it must not be replaced.
const LATIN_1_PASSWORD: &str = include_str!("../scripts/remote-latin-1-password.sh");
/// Logs in with this password and with a part of it.
const LOGINS: &str = include_str!("../scripts/remote-logins.sh");

/// Returns the output of the session and the program on their own cluster. `libraries` takes precedence over Debian's libraries,
/// and `manager` replaces Debian's manager.
fn run(program: &Path, libraries: Option<&Path>, manager: Option<&Path>, port: [(&str, &str); 2]) -> Option<String> {
    let host = cluster(pacemaker::enable_remote_cib_login, manager)?;
    let folder = Folder::new("remote");
    let mut command = shell(&host, &format!("exec 2>&1\n{SESSION}"));
    command.arg(&folder.0).arg(program).env_remove("LD_LIBRARY_PATH").envs(port);
    if let Some(libraries) = libraries {
        command.env("LD_LIBRARY_PATH", libraries);
    }
    let output = command.output().expect("nsenter runs");
    Some(String::from_utf8_lossy(&output.stdout).into_owned())
}

#[test]
fn tools_and_a_program_print_the_same_on_a_remote_manager() {
    let needed = ["/usr/sbin/cibadmin", "/usr/include/pacemaker/crm/cib.h", MANAGER, COROSYNC];
    if let Some(missing) = needed.into_iter().find(|path| !Path::new(path).exists()) {
        return skipped(&format!("{missing} is missing: apt-get install pacemaker pacemaker-cli-utils pacemaker-dev"));
    }
    if !nix::unistd::geteuid().is_root() {
        return skipped("needs root");
    }
    let (folder, library, manager) =
        (Folder::new("remote-program"), systole_library(), library::program("pacemaker-based"));
    let (library, manager) = (Some(library.0.as_path()), Some(manager.as_path()));
    let program = compile(&folder.0, CALLS);
    let combinations = if sys_tls::has_anonymous_dh("NORMAL") {
        vec![
            ("none", None, None, TLS),
            ("library", library, None, TLS),
            ("manager", None, manager, TLS),
            ("both", library, manager, TLS),
            ("both, clear", library, manager, CLEAR),
        ]
    } else {
        testkit::library::forbidden_here(&format!(
            "all but Systole's library on Systole's manager: {}",
            pacemaker::NO_ANONYMOUS_DH
        ));
        vec![("both", library, manager, TLS), ("both, clear", library, manager, CLEAR)]
    };
    let mut expected = None;
    for (which, library, manager, port) in combinations {
        let Some(printed) = run(&program, library, manager, port) else { return };
        println!("Systole's: {which}");
        let expected = expected.get_or_insert_with(|| printed.clone());
        assert!(expected.contains("wrong password\n") && expected.lines().count() > 120, "{expected}");
        assert_same_lines(expected, &printed);
    }
}

#[test]
fn passwords_that_are_not_utf8_are_accepted() {
    let needed = ["/usr/sbin/cibadmin", MANAGER, COROSYNC];
    if !nix::unistd::geteuid().is_root() || needed.iter().any(|path| !Path::new(path).exists()) {
        return skipped("needs root, and Debian's pacemaker and pacemaker-cli-utils");
    }
    let (library, manager) = (systole_library(), library::program("pacemaker-based"));
    let prepare = |host: &Host| {
        pacemaker::enable_remote_cib_login(host)?;
        pacemaker::prepare(host, LATIN_1_PASSWORD)
    };
    let Some(host) = cluster(prepare, Some(&manager)) else { return };
    let output = shell(&host, LOGINS).env("LD_LIBRARY_PATH", &library.0).output().expect("nsenter runs");
    let printed = String::from_utf8_lossy(&output.stdout);
    let results: Vec<&str> = printed.lines().filter(|line| ["accepted", "refused"].contains(line)).collect();
    assert_eq!(results, ["accepted", "refused"], "{printed}");
}

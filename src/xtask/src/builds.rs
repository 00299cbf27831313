//! The builds of corosync that virtual hosts run. A cluster is written as a text with a letter for each host.

use crate::{Result, combinations::REFERENCE_DAEMON, debian_13, stage::Stage};
use testkit::cluster::ring::{Build, DEBIAN_13, REFERENCE, SYSTOLE};
use testkit::stack::trials::{
    ATTRIBUTE_DAEMON_PATH, CIB_MANAGER_PATH, CONTROLLER_PATH, EXECUTOR_PATH, FENCER_PATH, LAUNCHER_PATH, SCHEDULER_PATH,
};

/// Systole's daemons of pacemaker: the letter of hosts that run it, its name, and the path of Debian's.
pub(crate) const DAEMONS: [(char, &str, &str); 7] = [
    ('p', "pacemakerd", LAUNCHER_PATH),
    ('b', "pacemaker-based", CIB_MANAGER_PATH),
    ('e', "pacemaker-execd", EXECUTOR_PATH),
    ('f', "pacemaker-fenced", FENCER_PATH),
    ('n', "pacemaker-attrd", ATTRIBUTE_DAEMON_PATH),
    ('s', "pacemaker-schedulerd", SCHEDULER_PATH),
    ('c', "pacemaker-controld", CONTROLLER_PATH),
];

/// Returns whether a host runs Debian 13. `t` has only its parts. A capital letter has the same
/// parts of Systole as the small one.
fn is_debian_13(letter: char) -> bool {
    matches!(letter, 't' | 'A'..='Z')
}

/// Returns the build in this machine's packages.
pub(crate) fn reference() -> Build {
    Build { name: REFERENCE, daemon: REFERENCE_DAEMON.into(), libraries: None, system: None }
}

/// Returns the staged build, with the reference's libraries of pacemaker.
pub(crate) fn systole(stage: &Stage) -> Result<Build> {
    let libraries = Some(stage.corosync_libraries()?);
    Ok(Build { name: SYSTOLE, daemon: stage.program("corosync"), libraries, system: None })
}

/// Returns the build in Debian 13's packages.
fn debian_13() -> Result<Build> {
    let system = Some(debian_13::system()?);
    Ok(Build { name: DEBIAN_13, daemon: REFERENCE_DAEMON.into(), libraries: None, system })
}

/// Returns the build of each host: Systole for `o` and `a`, or else the reference, on the system that the letter says.
pub(crate) fn for_hosts(hosts: &str, stage: &Stage) -> Result<Vec<Build>> {
    let of = |letter| match letter {
        'o' | 'a' => systole(stage),
        'O' | 'A' => Ok(Build { name: DEBIAN_13, system: Some(debian_13::system()?), ..systole(stage)? }),
        letter if is_debian_13(letter) => debian_13(),
        _ => Ok(reference()),
    };
    hosts.chars().map(of).collect()
}

/// Returns why clusters with these hosts can't run, or `None` if they can. Makes the Debian 13 system if it is needed.
pub(crate) fn skip_reason(hosts: &str) -> Option<String> {
    if hosts.contains(is_debian_13) { debian_13::system().err() } else { None }
}

//! Shared parts of the tests: a host with agents and executors, and programs that use the library.

use std::{
    ffi::OsStr,
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use testkit::host::{Host, Outcome};
use testkit::library::Folder;
use testkit::pacemaker::shell;

pub(crate) const REFERENCE: &str = "/usr/lib/pacemaker/pacemaker-execd";
/// The setting for the key that remote executors and their clients share.
pub(crate) const AUTHKEY: &str = "PCMK_authkey_location=/run/authkey";
const HEADERS: &str = "/usr/include/pacemaker/crm/lrmd.h";
const AGENTS: &str = "/usr/lib/ocf/resource.d";
const SCRIPTS: &str = "/etc/init.d";
const AGENT: &str = include_str!("../../execd/agent.sh");
const SESSION: &str = include_str!("../session.h");
/// Prepares good and bad agents, the pipes that they wait for, and an alert agent that writes its variables to a pipe.
const PREPARE: &str = include_str!("scripts/prepare.sh");

/// Returns a host with agents, or `None` with a message if this machine cannot run one.
pub(crate) fn host(test: &str) -> Option<Host> {
    let host = testkit::pacemaker::host(test, &[REFERENCE, HEADERS], &[AGENTS, SCRIPTS])?;
    fs::create_dir(host.path(&format!("{AGENTS}/test"))).expect("a folder of the host");
    host.write(&format!("{AGENTS}/test/Agent"), AGENT).expect("a file of the host");
    let prepared = shell(&host, PREPARE);
    assert!(prepared.success(), "{prepared:?}");
    Some(host)
}

/// The folder with the headers that the session shares with the programs of capi-tests.
const SHARED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../capi-tests");

/// Compiles a program against Debian's headers and library.
pub(crate) fn compile(folder: &Folder, name: &str, source: &str) -> PathBuf {
    let (file, program) = (folder.0.join(format!("{name}.c")), folder.0.join(name));
    fs::write(folder.0.join("session.h"), SESSION).expect("a temporary file");
    fs::write(&file, source).expect("a temporary file");
    let mut find = Command::new("pkg-config");
    find.args(["--cflags", "--libs", "pacemaker-lrmd", "pacemaker", "glib-2.0", "libxml-2.0"]);
    let flags = Outcome::of(&find.output().expect("pkg-config runs"));
    let mut cc = Command::new("cc");
    cc.args(["-Wall", "-Werror", "-I", SHARED, "-o"]).arg(&program).arg(&file).args(flags.stdout.split_whitespace());
    assert!(cc.status().expect("cc runs").success(), "{cc:?}");
    program
}

/// Runs a program on a host and returns its output.
pub(crate) fn run(host: &Host, library: Option<&Folder>, program: &Path, arguments: &[&str]) -> String {
    let library = library.map(|library| library.0.as_path());
    let command = ["env", AUTHKEY].iter().map(OsStr::new).chain([program.as_os_str()]);
    let command: Vec<&OsStr> = command.chain(arguments.iter().map(OsStr::new)).collect();
    let outcome = host.run(library, 300, &command).expect("nsenter runs");
    assert!(outcome.success(), "{}\n{}", outcome.stdout, outcome.stderr);
    outcome.stdout
}

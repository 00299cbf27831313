//! The C programs beside this file print the same with Debian's libraries and headers as with Systole's.

use std::{path::Path, process::Command};
use testkit::{
    heartbeat::{HeartbeatHosts, Origin},
    library::assert_same_lines,
    needs,
};

/// Compiles the program of a library, and returns its path.
fn compile(cluster: &HeartbeatHosts, library: &str, headers: Origin) -> String {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    let program = cluster.shared().join(format!("{library}-{headers:?}"));
    let mut cc = Command::new("cc");
    if headers == Origin::Systole {
        cc.arg("-I").arg(package.join("../../include"));
    }
    cc.args(["-Wall", "-Werror", "-pthread", "-o"]).arg(&program);
    cc.arg(package.join(format!("tests/ccm/libraries/{library}.c"))).arg(format!("-l{library}"));
    assert!(cc.status().expect("cc runs").success());
    program.display().to_string()
}

/// Compares the outputs of a library's program. Debian's must contain `expected`.
fn compare(library: &str, expected: &str) {
    if !needs::has_files(&["/usr/include/ocf/oc_event.h"], "libheartbeat2-dev") {
        return;
    }
    let Some(cluster) = HeartbeatHosts::boot(1, 1) else { return };
    let programs = [Origin::Debian, Origin::Systole].map(|headers| compile(&cluster, library, headers));
    let reference = cluster.output(0, &programs[0]);
    assert!(reference.contains(expected), "{reference}");
    cluster.select_library(0, library, Origin::Systole);
    for program in programs {
        assert_same_lines(&reference, &cluster.output(0, &format!("{program} systole")));
    }
}

#[test]
fn libccmclient_behaves_like_debians() {
    compare("ccmclient", "members at 0: birch/1/1/1 cedar/2/6/0 ash/0/7/0\n");
}

#[test]
fn libclm_behaves_like_debians() {
    compare("clm", "change 3  node 3 'douglas-fir.with-a-long-domain.' (31), member 0");
}

//! Programs for the latest releases compile with our headers, link with our libraries, and print what they do on upstream's.

use std::{fs, os::unix::fs::symlink, process::Command};
use xtask::{
    Result,
    generation::{Generation, NEWER, OLDER},
    layout, run,
    stage::Stage,
};

pub(crate) fn check_2_1(stage: &Stage) -> Result<()> {
    assert_eq!(output_of(stage, &OLDER, "2.1.11.c", &[], "2.1.11")?, include_str!("../../releases/2.1.11.txt"));
    Ok(())
}

pub(crate) fn check_3_0(stage: &Stage) -> Result<()> {
    let expected = include_str!("../../releases/3.0.4.txt");
    let older_host = include_str!("../../releases/3.0.0.txt");
    let output = |options: &[&str], release| output_of(stage, &NEWER, "3.0.4.c", options, release);

    // Either callback works on any host, if our macro has named it. Otherwise, the host's release decides.
    for options in [&[][..], &["-xc++"], &["-DWITH_PID"], &["-xc++", "-DWITH_PID", "-DSYSTOLE_PACEMAKER_API=30004"]] {
        assert_eq!(output(options, "3.0.4")?, expected, "{options:?}");
        assert_eq!(output(options, "3.0.0")?, older_host, "{options:?}");
    }
    assert_eq!(output(&["-DUPSTREAMS_CALL", "-DSYSTOLE_PACEMAKER_API=30004"], "3.0.4")?, expected);
    assert_eq!(output(&["-DUPSTREAMS_CALL", "-DWITH_PID"], "3.0.0")?, older_host);
    Ok(())
}

/// Builds a program with the compiler's `options`, and returns what it prints on a host with `release`.
fn output_of(stage: &Stage, generation: &Generation, source: &str, options: &[&str], release: &str) -> Result<String> {
    let sources = layout::root().join("tests/abi/releases");
    let directory = tempfile::tempdir().expect("a temporary directory");
    let program = directory.path().join("program");

    let mut cc = Command::new("cc");
    cc.args(["-Wall", "-Werror", "-o"]).arg(&program).arg("-I").arg(generation.headers());
    cc.args(options).arg(sources.join(source)).arg("-xnone");
    for library in generation.libraries {
        let [_, soname, _] = layout::library_files(library);
        let link = directory.path().join(soname);
        symlink(stage.built.join(format!("lib{}.so", generation.product(library))), &link)
            .expect("the directory is ours");
        cc.arg(link);
    }
    let flags =
        run::output(Command::new("pkg-config").args(["--cflags", "--libs", "glib-2.0", "libxml-2.0", "libqb"]))?;
    run::output(cc.args(flags.split_whitespace()).arg("-lstdc++").env("LD_LIBRARY_PATH", directory.path()))?;

    let cib = directory.path().join("cib.xml");
    fs::copy(sources.join("cluster.xml"), &cib).expect("the directory is ours");
    let mut command = Command::new(program);
    command.env("LD_LIBRARY_PATH", directory.path()).env("SYSTOLE_PACEMAKER_RELEASE", release).env("TZ", "UTC");
    run::output(command.arg(cib))
}

//! The list of gaps names each kind of them, and never takes what it could not read for complete.

use std::{
    fs,
    os::unix::fs::{PermissionsExt, symlink},
    path::Path,
    process::Command,
};
use system_abi::{
    facts::{self, Checker},
    gaps::Upstream,
};
use xtask::{Result, run, stage::Stage};

const HEADER: &str = "#include <stdio.h>
#define TEXT \"a\"
#define BELL \"\\a\"
#define TWICE(x) (2 * (x))
enum colour { red, green };
typedef struct { int first; union { long number; char *text; } data; } reply_t;
int paint(const reply_t *reply, void (*done)(int, int));
extern int level;
";

fn write(path: &Path, text: &str) {
    fs::write(path, text).expect("the directory is ours");
}

/// Each change of a header gives the gap that it causes, and an added `const` gives none.
pub(crate) fn check_changed_headers(_: &Stage) -> Result<()> {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let header = directory.path().join("a.h");
    write(&header, HEADER);
    let facts = facts::read(directory.path())?;

    for (old, new, expected) in [
        ("void (*done)", "void (*const done)", ""),
        ("#include <stdio.h>", "", "a.h: alone, it lacks stdio.h"),
        ("\"a\"", "\"b\"", "a.h: constant TEXT = \"a\""),
        ("TWICE(x)", "TWICE(x, y)", "a.h: macro TWICE = (1)"),
        ("green", "green = 2", "a.h: constant green = 1"),
        ("enum colour", "enum hue", "a.h: type enum colour"),
        ("long number", "int number", "a.h: field reply_t.data.number = 8 long"),
        ("int first;", "int before, first;", "a.h: field reply_t.first = 0 int"),
        ("const reply_t", "reply_t", "a.h: function paint = int (const reply_t *, void (*)(int, int))"),
        ("int paint", "long paint", "a.h: function paint = int (const reply_t *, void (*)(int, int))"),
        ("int level", "long level", "a.h: variable level = int"),
    ] {
        write(&header, &HEADER.replace(old, new));
        assert_eq!(Checker::new(directory.path())?.find_gaps(&facts)?.join("\n"), expected, "with `{new}`");
    }

    fs::remove_file(header).expect("the file is ours");
    assert!(Checker::new(directory.path())?.find_gaps(&facts)?.contains(&"a.h: header".to_owned()));
    Ok(())
}

/// A Systole from which things were taken lacks those beside this machine's upstream. One that cannot answer is an error.
pub(crate) fn check_incomplete_stage(stage: &Stage) -> Result<()> {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let copy = Stage { root: directory.path().join("root"), built: directory.path().join("built"), ..stage.clone() };
    run::output(Command::new("cp").arg("-rs").arg(&stage.root).arg(&copy.root))?;
    fs::create_dir(&copy.built).expect("the directory is ours");
    for entry in fs::read_dir(&stage.built).expect("the build exists").flatten() {
        let name = entry.file_name();
        let target = if name == "libcpg.so" { stage.built.join("libcmap.so") } else { entry.path() };
        symlink(target, copy.built.join(name)).expect("the directory is ours");
    }

    let replace = |name, script: &str| {
        fs::remove_file(copy.program(name)).expect("the link is ours");
        write(&copy.program(name), &format!("#!/bin/sh\n{script}\n"));
        fs::set_permissions(copy.program(name), fs::Permissions::from_mode(0o755)).expect("the file is ours");
    };
    let real = stage.program("crm_attribute");
    // It lacks one option, and only hides another.
    let filter = "grep -v -e --lifetime -e --quiet -e '\"batch-limit\"'";
    let script = format!(
        "case $1 in --lifetime) exit 64;; --help*|--list*) ;; *) exec '{0}' \"$@\";; esac\n'{0}' \"$@\" | {filter}",
        real.display()
    );
    replace("crm_attribute", &script);
    fs::remove_file(copy.program("crm_error")).expect("the link is ours");

    let upstream = Upstream::at(Path::new("/"))?;
    let gaps = upstream.find_gaps(&copy)?;
    for expected in [
        "libcpg: SONAME libcpg.so.4",
        "libcpg: function cpg_join@@COROSYNC_CPG_1.0",
        "crm_error: program",
        "crm_attribute: option --lifetime",
        "cluster option batch-limit",
    ] {
        assert!(gaps.iter().any(|gap| gap == expected), "`{expected}` is not in {gaps:#?}");
    }
    for present in ["libcib:", "crm_attribute: option --quiet", "cluster option stonith-enabled"] {
        assert!(!gaps.iter().any(|gap| gap.starts_with(present)), "`{present}` is in {gaps:#?}");
    }

    replace("cibadmin", "exit 1");
    let error = upstream.find_gaps(&copy).expect_err("cibadmin has no help");
    assert!(error.contains("our cibadmin has no options"), "{error}");
    Ok(())
}

/// The command fails for a system without upstream, and lists nothing.
pub(crate) fn check_empty_system(_: &Stage) -> Result<()> {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let output = Command::new(env!("CARGO_BIN_EXE_gaps")).arg(directory.path()).output().expect("the command starts");
    assert!(!output.status.success(), "{output:?}");
    assert!(output.stdout.is_empty(), "{output:?}");
    assert!(String::from_utf8_lossy(&output.stderr).contains("cannot compare with"), "{output:?}");
    Ok(())
}

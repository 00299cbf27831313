//! Calls libpacemaker on CIB files, with upstream's libraries and with Systole's.

use crate::common;
use common::{assert_has, compile};
use std::process::Command;
use testkit::{generation::Generation, host::Outcome, library::Folder};

const CIB: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../capi-tests/pacemaker/cluster.xml");

#[test]
fn reports_and_codes_equal_upstreams() {
    for generation in Generation::all() {
        let folder = Folder::new("libpacemaker");
        let output = compile(&generation).assert_same(&["file", CIB, &folder.0.to_string_lossy()]);

        assert_has(
            &output,
            &["<ban> id=ban", "pcmk_rc_within_range", "fake=2", "n2 has online=0", "unsaved: pcmk_rc_dot_error"],
        );
        if generation.is_3() {
            assert_has(
                &output,
                &["<parameter> name=dc-deadtime", "colour=red granted=true", "cib.xml has 4 of <primitive"],
            );
        }
    }
}

#[test]
fn bad_arguments_are_refused() {
    for generation in Generation::all() {
        let folder = Folder::new("libpacemaker");
        let program = compile(&generation);
        let run = Command::new("env").args(program.words(true)).args(["own", CIB]).arg(&folder.0).output();

        let outcome = Outcome::of(&run.expect("the program starts"));
        assert_eq!(outcome.stdout.matches(" = EINVAL\n").count(), if generation.is_3() { 7 } else { 2 }, "{outcome:?}");

        let unreadable = outcome.stdout.lines().find(|line| line.starts_with("without a CIB: ")).expect("a result");
        assert!(!unreadable.contains("pcmk_rc_ok"), "{unreadable}");
        assert!(!unreadable.ends_with("status 0"), "{unreadable}");
    }
}

#[test]
fn the_program_calls_every_function_of_the_header() {
    let header = include_str!("../../../../include/pacemaker-3/pacemaker.h");
    let functions: Vec<&str> = header
        .lines()
        .filter(|line| ["int ", "void ", "static inline "].iter().any(|start| line.starts_with(start)))
        .filter_map(|line| line.split_inclusive('(').next()?.rsplit(' ').next())
        .collect();

    assert_eq!(functions.len(), 40);
    assert_has(include_str!("../../../../capi-tests/pacemaker/calls.c"), &functions);
}

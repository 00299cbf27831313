//! Runs C programs for result codes, strings, operations and times on the reference's library and on Systole's, for both generations.

use std::{path::Path, process::Command};
use testkit::{
    generation::{Generation, Program},
    host::Outcome,
};

/// Compares a program's output on both libraries, which must contain the `expected` texts. Returns the program of each generation.
#[track_caller]
fn compare(name: &str, expected: &[&str]) -> Vec<Program> {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../capi-tests/crmcommon").join(name);
    let programs: Vec<_> =
        Generation::all().iter().map(|generation| generation.compile(&source, &["crmcommon"])).collect();
    for program in &programs {
        let output = program.assert_same(&[]);
        for text in expected {
            assert!(output.contains(text), "{text} is missing in {output}");
        }
        program.assert_no_memory_errors(&[]);
    }
    programs
}

#[test]
fn all_result_codes_have_the_same_names_texts_and_conversions() {
    compare(
        "results.c",
        &["-1017: pcmk_rc_no_quorum; Operation requires quorum;", "CRM_EX_NOSUCH; No such object", "still valid: Op"],
    );
}

#[test]
fn strings_are_read_and_written_in_the_same_way() {
    let expected =
        ["[On] boolean=1,1,1", "msec=1500 ", "interval=90000,0", "[formatted -1 2.50", "uuid 1 1", "[master-own]"];
    for program in compare("strings.c", &expected) {
        for (setting, port) in [("4000", 4000), (" 17x", 17), ("0", 3121), ("65536", 3121), ("x", 3121)] {
            assert_eq!(program.assert_same(&[setting]), format!("port {port}\n"));
        }
    }
}

#[test]
fn agents_and_operations_are_the_same() {
    compare(
        "operations.c",
        &["[ocf] [heartbeat] [Dummy]", "[my_db] [post_notify_promote] 0", "[short] 2 1 3 3", "timeout=20s"],
    );
}

#[test]
fn times_are_the_same_except_for_the_mistakes_of_the_reference() {
    let expected = [
        "2009-W53-7 [2010-01-03 00:00:00Z]",
        "local: 2024-03-31 03:00:00 +02:00",
        "from now 7200",
        "[   2 years 32 days",
    ];
    for program in compare("times.c", &expected) {
        let words = program.words(true);
        let output = Command::new(&words[0]).args(&words[1..]).arg("mistakes").output().expect("env runs");
        assert_eq!(Outcome::of(&output).stdout, "zone 3:30\nbetween [91 days ]\n");
    }
}

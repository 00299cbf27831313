//! Evaluates rules with the reference's libraries and with Systole's.

use std::path::Path;
use testkit::generation::Generation;

/// Runs the program on a library that has the functions for rules.
fn compare(library: &str) {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../capi-tests/pe_rules/rules.c");
    for generation in Generation::all() {
        let program = generation.compile(&source, &[library, "crmcommon"]);
        let output = program.assert_same(&[]);
        let own: &[&str] = if generation.is_3() {
            &["value='BERLIN'/>: 1 0 -1021", "role 4: Promoted 4"]
        } else {
            &["value='BERLIN'/>: 1 type=2 1", "expanded 1: load-7", "option no-quorum-policy: stop freeze"]
        };
        for expected in
            own.iter().chain(&["[2024-06-01 01:00:00 -05:00]", "a=first b=equal c=timed d=local e=old far=1"])
        {
            assert!(output.contains(expected), "{expected} is missing in:\n{output}");
        }
        program.assert_no_memory_errors(&[]);
    }
}

#[test]
fn libpe_rules_evaluates_as_the_reference() {
    compare("pe_rules");
}

#[test]
fn libpe_status_evaluates_as_the_reference() {
    compare("pe_status");
}

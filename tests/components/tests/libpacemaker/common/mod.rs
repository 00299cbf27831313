//! The C program that both tests run.

use std::path::Path;
use testkit::generation::{Generation, Program};

/// Compiles the program with Systole's headers, because Debian 12 does not install `pacemaker.h`.
pub(crate) fn compile(generation: &Generation) -> Program {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../capi-tests/pacemaker/calls.c");
    generation.compile_with_own_headers(&source, &["pacemaker", "pe_status", "crmcommon"])
}

#[track_caller]
pub(crate) fn assert_has(output: &str, expected: &[&str]) {
    let missing: Vec<_> = expected.iter().filter(|text| !output.contains(*text)).collect();
    assert!(missing.is_empty(), "{missing:?} in:\n{output}");
}

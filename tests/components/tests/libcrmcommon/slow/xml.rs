//! Validation and upgrades give the same results as the reference's, in both generations.

use std::path::Path;
use testkit::generation::Generation;

#[test]
fn schemas() {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../capi-tests/crmcommon/xml_schemas.c");
    for generation in Generation::all() {
        let program = generation.compile(&source, &["crmcommon"]);
        let output = program.assert_same(&[]);
        // the upgrade has moved an operation's `requires` to the resource
        assert!(output.contains("name='requires' value='nothing'"), "{output}");
        assert!(output.contains("index % 2) = 0"), "{output}");
        program.assert_no_memory_errors(&["few"]);
    }
}

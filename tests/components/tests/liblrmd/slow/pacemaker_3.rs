//! Runs the programs in `capi-tests/lrmd` and in `programs` on Debian 13, with the libraries of pacemaker 3.0.

use testkit::client_programs::{ClientPrograms, own_program};

#[test]
fn programs_print_the_same_as_with_the_reference() {
    let more = ["key", "certificates"]
        .map(|variant| own_program(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/liblrmd"), "lrmd", "remote", variant));
    let Some(programs) =
        ClientPrograms::for_pacemaker_3("lrmd", &["lrmd", "stonithd", "crmservice", "crmcommon"], &more)
    else {
        return;
    };
    let printed = programs.assert_same();
    assert!(printed["lrmd/exec"].contains("event exec_complete"), "{printed:?}");
    for program in &more {
        let text = &printed[&program.name];
        assert!(text.contains("event exec_complete rsc='r'") && text.contains("node='n2'"), "{text}");
    }
}

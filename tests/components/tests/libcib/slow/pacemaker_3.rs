//! Runs the programs in `capi-tests/cib` and in `programs` on Debian 13, with the libraries of pacemaker 3.0.

use testkit::{
    client_programs::{ClientPrograms, own_program},
    generation::Generation,
    library::assert_same_lines,
};

#[test]
fn programs_print_the_same_as_with_the_reference() {
    let program =
        |name, variant| own_program(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/libcib"), "cib", name, variant);
    let mut more = ["file", "native", "clear", "tls"].map(|variant| program("transactions", variant)).to_vec();
    more.push(program("watcher", "native"));
    let Some(programs) = ClientPrograms::for_pacemaker_3("cib", &["cib", "crmcommon"], &more) else { return };
    let printed = programs.assert_same();
    for (name, text) in [
        ("cib/transactions file", r#"<node id="3" uname="n3" type="member"/>"#),
        ("cib/transactions native", "schema pacemaker-4.0"),
        ("cib/transactions tls", "ids: 36, same 0"),
        ("cib/watcher native", "cib_diff_notify: 0"),
        ("cib/watcher native", "lost: state 2"),
    ] {
        assert!(printed[name].contains(text), "{}", printed[name]);
    }

    // libcib.so.27 has these methods, too. Only the schemas differ.
    let older = Generation::all().into_iter().find(|generation| !generation.is_3());
    let Some(older) =
        older.and_then(|older| ClientPrograms::new(older, "cib", &["cib", "crmcommon"], more[..2].to_vec()))
    else {
        return;
    };
    let without_schemas =
        |text: &str| text.lines().filter(|line| !line.contains("schema")).collect::<Vec<_>>().join("\n");
    for (program, found) in more.iter().zip(older.run_on_systole()) {
        assert_same_lines(&without_schemas(&printed[&program.name]), &without_schemas(&found));
    }
}

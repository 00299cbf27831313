//! The XML functions give the same results as the reference's, in both generations.

use std::path::{Path, PathBuf};
use testkit::{generation::Generation, library::Folder};

fn source(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../../capi-tests/crmcommon/xml_{name}.c"))
}

/// Runs a program with both libraries. Its output must contain all of `expected`, and also `older` with pacemaker 2.1.
fn compare(name: &str, libraries: &[&str], arguments: &[&str], expected: &[&str], older: &[&str]) {
    for generation in Generation::all() {
        let program = generation.compile(&source(name), libraries);
        let output = program.assert_same(arguments);
        for part in expected.iter().chain(older.iter().filter(|_| !generation.is_3())) {
            assert!(output.contains(part), "{}: {part} is missing in:\n{output}", generation.version);
        }
        program.assert_no_memory_errors(arguments);
    }
}

#[test]
fn attributes_pairs_and_digests() {
    let expected = ["'12abc': int 0 12, ll 0 12,", "id='r.7.0.5-a-b-c-d'", "CRM_meta_on_fail -> x", "B=2 m=4 m=3"];
    compare("attributes", &["crmcommon"], &[], &expected, &["flag='true'"]);
}

#[test]
fn searches_and_log_lines() {
    let expected =
        ["Too many matches for //node", "//cib/configuration/acls in /cib/configuration", "secret=\"*****\""];
    compare("search", &["crmcommon"], &[], &expected, &["++ <a hidden"]);
}

#[test]
fn trees_text_and_files() {
    let folder = Folder::new("xml");
    let older = ["<a id='1' v='X' n='6' w='w++'>", "/r[@id='r']/a[@id='3']/ref", "read = stdin2xml() = <r id='r'>"];
    compare("trees", &["crmcommon"], &[&folder.0.to_string_lossy()], &["saved.xml: <a x="], &older);
}

#[test]
fn changes_patchsets_and_access_rules() {
    let expected = [
        "<change operation='move'",
        "0.1.2 to 0.2.0",
        "applied = 100",
        "patchset 3: -206",
        "denied 1 and 1",
        "denied 0 and 0",
    ];
    compare("changes", &["crmcommon"], &[], &expected, &["__crm_diff_marker__='added:top'", "@z=added"]);
}

#[test]
fn forbidden_changes_are_refused() {
    let expected = [
        "crm_xml_add(b, \"x\", \"new\") = NULL",
        "crm_xml_add(b, \"x\", \"new\") = new",
        "at the end: denied 1, checked 0",
        "at the end: denied 0, checked 0",
        "<change operation='delete'",
    ];
    compare("refusals", &["crmcommon"], &[], &expected, &["<change-attr name='z' operation='unset'/>"]);
}

#[test]
fn libcib_patches_a_copy() {
    let expected = ["<nodes><node id='1' uname='<ü'/></nodes>", "event 1: 0", "event 2: -207", "event 4: -206"];
    compare("event", &["cib", "crmcommon"], &[], &expected, &[]);
}

#[test]
fn intended_differences() {
    for generation in Generation::all().iter().filter(|generation| !generation.is_3()) {
        generation.compile(&source("own"), &["crmcommon"]).assert_no_memory_errors(&[]);
    }
}

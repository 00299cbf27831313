//! Runs the programs in `capi-tests/crmservice` on Debian 13, with the libraries of pacemaker 3.0.

use testkit::client_programs::ClientPrograms;

#[test]
fn programs_print_the_same_as_with_the_reference() {
    let Some(programs) = ClientPrograms::for_pacemaker_3("crmservice", &["crmservice", "crmcommon"], &[]) else {
        return;
    };
    let printed = programs.assert_same();
    assert!(printed["crmservice/resources_list_standards"].contains("ocf service lsb"), "{printed:?}");
}

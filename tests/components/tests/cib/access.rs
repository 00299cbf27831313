//! Compares the effect of random access rules on random requests with the reference (`CIB_user=joe CIB_file=... cibadmin`).
//! Skipped if cibadmin is missing.

use core_cib::{Access, CallOptions, Cib, CibError, Failure, Operation, Origin, Request, Versioning};
use core_xml::{Document, Form, Limits};
use proptest::{
    collection::vec,
    prelude::{Just, Strategy, prop_oneof},
    strategy::ValueTree,
    test_runner::TestRunner,
};
use std::{fs, path::Path, process::Command};
use test_doubles::AnySchema;

/// Number of random sets of rules.
const RULES: usize = 20;
/// Requests per set of rules.
const REQUESTS: usize = 5;

/// Creates a CIB with these permissions for the user `joe`.
fn cib(permissions: &[String]) -> String {
    let (direct, by_role) = permissions.split_at(permissions.len() / 2);
    format!(
        "<cib crm_feature_set=\"3.16.1\" validate-with=\"none\" admin_epoch=\"0\" epoch=\"5\" num_updates=\"2\">\
         <configuration><crm_config><cluster_property_set id=\"cib\"><nvpair id=\"acl\" name=\"enable-acl\" value=\"true\"/>\
         <nvpair id=\"n1\" name=\"a\" value=\"1\"/></cluster_property_set></crm_config><nodes><node id=\"1\" uname=\"one\"/></nodes>\
         <resources><primitive id=\"a\" class=\"ocf\"><meta_attributes id=\"am\"><nvpair id=\"n2\" name=\"target-role\" \
         value=\"Stopped\"/></meta_attributes></primitive><group id=\"g\"><primitive id=\"b\" class=\"ocf\" type=\"Dummy\"/>\
         <primitive id=\"c\" class=\"lsb\"/></group></resources><constraints/><acls><acl_target id=\"joe\"><role id=\"r\"/>\
         <role id=\"none\"/></acl_target><acl_target id=\"ann\"><role id=\"other\"/></acl_target><acl_role id=\"r\">{}\
         <role id=\"r2\"/></acl_role><acl_role id=\"r2\">{}</acl_role><acl_role id=\"other\"><acl_permission id=\"o\" \
         kind=\"write\" xpath=\"/cib\"/></acl_role></acls></configuration><status><node_state id=\"1\" uname=\"one\" \
         crmd=\"online\"/></status></cib>",
        direct.concat(),
        by_role.concat()
    )
}

fn permission() -> impl Strategy<Value = String> {
    let kind = prop_oneof![3 => Just("read"), 3 => Just("write"), 2 => Just("deny")];
    let what = prop_oneof![
        Just("xpath=\"/cib\""),
        Just("xpath=\"//resources\""),
        Just("xpath=\"//primitive[@class='ocf']\""),
        Just("xpath=\"//nvpair[@name='target-role']\""),
        Just("xpath=\"//@class\""),
        Just("xpath=\"//group/*[1]\""),
        Just("xpath=\"//primitive[\""),
        Just("object-type=\"primitive\""),
        Just("object-type=\"node_state\""),
        Just("object-type=\"meta_attributes\""),
        Just("reference=\"g\""),
        Just("reference=\"a\""),
        Just("object-type=\"primitive\" reference=\"b\""),
        Just("object-type=\"nvpair\" attribute=\"value\""),
        Just("object-type=\"status\""),
        Just("object-type=\"crm_config\""),
    ];
    (kind, what, 0..1_000_000_u32)
        .prop_filter("only upstream ignores an invalid denial", |(kind, what, _)| {
            *kind != "deny" || !what.ends_with("[\"")
        })
        .prop_map(|(kind, what, id)| format!("<acl_permission id=\"p{id}\" kind=\"{kind}\" {what}/>"))
}

#[derive(Clone, Debug)]
struct TestRequest {
    operation: Operation,
    option: &'static str,
    section: &'static str,
    data: &'static str,
}

fn random_request() -> impl Strategy<Value = TestRequest> {
    let operation = prop_oneof![
        Just((Operation::Modify, "--modify")),
        Just((Operation::Create, "--create")),
        Just((Operation::Replace, "--replace")),
        Just((Operation::Delete, "--delete")),
    ];
    let data = prop_oneof![
        Just(("resources", "<primitive id=\"a\" class=\"lsb\"/>")),
        Just(("resources", "<primitive id=\"b\" class=\"ocf\" type=\"Dummy\"/>")),
        Just(("resources", "<primitive id=\"b\" description=\"new\"/>")),
        Just(("resources", "<primitive id=\"new\" class=\"ocf\"/>")),
        Just(("resources", "<primitive id=\"new\"/>")),
        Just(("resources", "<nvpair id=\"n2\" name=\"target-role\" value=\"Started\"/>")),
        Just(("resources", "<nvpair id=\"n2\"/>")),
        Just(("resources", "<group id=\"g\"><primitive id=\"c\" class=\"ocf\"/></group>")),
        Just(("resources", "<group id=\"g\"><primitive id=\"d\" class=\"ocf\"/></group>")),
        Just(("resources", "<group id=\"g\"/>")),
        Just(("resources", "<primitive id=\"c\"/>")),
        Just(("crm_config", "<nvpair id=\"n1\" name=\"a\" value=\"2\"/>")),
        Just(("nodes", "<node id=\"1\" uname=\"two\"/>")),
        Just(("nodes", "<node id=\"2\" uname=\"two\"/>")),
        Just(("status", "<node_state id=\"1\" crmd=\"offline\"/>")),
        Just(("acls", "<acl_role id=\"new\"/>")),
        Just(("acls", "<acl_target id=\"joe\"/>")),
    ];
    (operation, data).prop_map(|((operation, option), (section, data))| TestRequest {
        operation,
        option,
        section,
        data,
    })
}

fn apply(cib: &mut Cib, access: &Access, test_request: &TestRequest) -> Result<(), Failure> {
    let data = Document::parse(test_request.data, Limits::default()).expect("a document");
    let request = Request {
        operation: test_request.operation,
        section: Some(test_request.section),
        options: CallOptions::NO_MTIME,
        data: Some((&data, data.root())),
        digest: None,
        origin: Origin::default(),
        access: Some(access),
        newest_schema: None,
    };
    cib.change(&request, Versioning::Managed, &AnySchema).map(|_| ())
}

fn cibadmin(file: &Path) -> Command {
    let mut command = Command::new("cibadmin");
    command.env("CIB_file", file).env("CIB_user", "joe").arg("--force");
    command
}

fn text(cib: &Cib) -> String {
    cib.document().text(cib.document().root(), Form::Formatted)
}

#[test]
fn users_can_read_and_change_the_same_as_in_the_reference() {
    if !testkit::needs::has_upstream_tools() {
        return;
    }
    let temporary = tempfile::tempdir().expect("a temporary directory");
    let file = temporary.path().join("access.xml");
    let mut runner = TestRunner::deterministic();
    let (mut partly, mut allowed, mut denied, mut with_failed_update) = (0, 0, 0, 0);
    for _ in 0..RULES {
        let permissions = vec(permission(), 0..5).new_tree(&mut runner).expect("rules").current();
        let start = cib(&permissions);
        let start_cib = Cib::new(Document::parse(&start, Limits::default()).expect("a document")).expect("a CIB");
        let access = Access::of(start_cib.document(), "joe", &|_| false);

        fs::write(&file, &start).expect("a temporary file");
        let query = cibadmin(&file).arg("--query").output().expect("a program that is there");
        let readable = start_cib.readable_by(&access).expect("rules that cost little");
        let reference = String::from_utf8(query.stdout).expect("UTF-8");
        assert_eq!(readable.as_ref().map_or_default(text), reference, "{permissions:#?}");
        partly += usize::from(!reference.is_empty() && reference != text(&start_cib));

        for _ in 0..REQUESTS {
            let test_request = random_request().new_tree(&mut runner).expect("a request").current();
            fs::write(&file, &start).expect("a temporary file");
            let mut command = cibadmin(&file);
            command.args([test_request.option, "--scope", test_request.section, "--xml-text", test_request.data]);
            let reference = command.output().expect("a program that is there");
            let mut changed = start_cib.clone();
            let outcome = apply(&mut changed, &access, &test_request);
            let output = String::from_utf8_lossy(&reference.stderr);
            let status = match outcome.as_ref().map_err(|failure| failure.error) {
                Ok(()) => 0,
                Err(CibError::Denied) => 4,
                Err(CibError::NotFound) => 105,
                Err(CibError::Exists) => 108,
                Err(_) => 1,
            };
            let answer = outcome.as_ref().err().and_then(|failure| failure.answer.as_ref());
            let answer = answer.map_or_default(|answer| answer.text(answer.root(), Form::Formatted));
            assert_eq!(answer, String::from_utf8_lossy(&reference.stdout), "{test_request:?}\n{permissions:#?}");
            with_failed_update += usize::from(!answer.is_empty() && status == 4);
            assert_eq!(
                Some(status),
                reference.status.code(),
                "{test_request:?}: {outcome:?}, {output}\n{permissions:#?}"
            );
            if outcome.is_ok() {
                assert_eq!(
                    text(&changed),
                    fs::read_to_string(&file).expect("the file"),
                    "{test_request:?}\n{permissions:#?}"
                );
                allowed += 1;
            } else {
                denied += 1;
            }
        }
    }
    assert!(partly > RULES / 5 && allowed > 10 && denied > 10, "partly {partly}, allowed {allowed}, denied {denied}");
    assert!(with_failed_update > 0, "no reply contained an element that a user without rules could not create");
}

#[test]
fn a_denial_is_applied_or_denies_everything() {
    let read = |xpath: &str| {
        let permission = |kind, xpath| format!("<acl_permission id='{kind}' kind='{kind}' xpath=\"{xpath}\"/>");
        let start = cib(&[permission("read", "/cib"), permission("deny", xpath)]);
        let start = Cib::new(Document::parse(&start, Limits::default()).unwrap()).unwrap();
        let readable = start.readable_by(&Access::of(start.document(), "joe", &|_| false))?;
        Ok(text(&readable.unwrap()).contains("target-role"))
    };
    assert_eq!(read("//primitive[@id='x']"), Ok(true));
    assert_eq!(read(&format!("//primitive[{}@id='a']", "@id='x' or ".repeat(600))), Ok(false));

    let deep = format!("{}//primitive{}", "(".repeat(128), ")".repeat(128));
    for xpath in ["//primitive[", "//primitive[count(1)]", &deep] {
        assert_eq!(read(xpath), Err(CibError::Denied), "{xpath}");
    }
}

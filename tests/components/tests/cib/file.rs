//! Sends random requests to a [`Cib`] and to the reference's file backend (`CIB_file=... cibadmin`). After each request, the exit
//! status and every byte of the CIB must be equal. Skipped if cibadmin is missing.

use core_cib::{CallOptions, Cib, CibError, Operation, Origin, Request, Versioning};
use core_xml::{Document, Form, Limits};
use proptest::{
    collection::vec,
    option,
    prelude::{Just, Strategy, prop_oneof},
    strategy::ValueTree,
    test_runner::TestRunner,
};
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use test_doubles::AnySchema;

/// Number of runs. Each starts with a new CIB.
const RUNS: usize = 12;
/// Requests per run.
const REQUESTS: usize = 30;

const START: &str = "<cib crm_feature_set=\"3.16.1\" validate-with=\"none\" admin_epoch=\"0\" epoch=\"5\" num_updates=\"2\">\
<configuration><crm_config><cluster_property_set id=\"cib\"><nvpair id=\"n1\" name=\"a\" value=\"1\"/></cluster_property_set>\
</crm_config><nodes/><!--resources of all--><resources><primitive id=\"a\" class=\"ocf\"/><group id=\"g\">\
<primitive id=\"b\" class=\"ocf\" type=\"Dummy\"/></group></resources><constraints/></configuration><status/></cib>";

#[derive(Clone, Debug)]
struct TestRequest {
    operation: Operation,
    section: Option<&'static str>,
    xpath: Option<&'static str>,
    options: CallOptions,
    data: Option<String>,
}

fn data() -> impl Strategy<Value = String> + Clone {
    let id = prop_oneof![Just("a"), Just("b"), Just("c"), Just("g")];
    let value = prop_oneof![
        Just(""),
        Just(" class=\"ocf\""),
        Just(" class=\"lsb\" type=\"x\""),
        Just(" score=\"score++\""),
        Just(" score=\"score+=5\""),
        Just(" score=\"-INFINITY\""),
        Just(" __delete__=\"true\""),
    ];
    let child = prop_oneof![
        3 => Just(""),
        1 => Just("<meta_attributes id=\"m\"><nvpair id=\"m1\" name=\"x\" value=\"y\"/></meta_attributes>"),
        1 => Just("<meta_attributes id=\"m\"><nvpair id=\"m1\" value=\"value++\"/></meta_attributes>"),
        1 => Just("<operations><op id=\"o1\"/><op id=\"o2\" interval=\"10\"/></operations>"),
    ];
    let primitive =
        (id, value, child).prop_map(|(id, value, child)| format!("<primitive id=\"{id}\"{value}>{child}</primitive>"));
    let primitive = primitive.boxed();
    let inside = primitive.clone();
    prop_oneof![
        5 => primitive,
        2 => vec(inside.clone(), 0..3).prop_map(|inside| format!("<group id=\"g\">{}</group>", inside.concat())),
        2 => vec(inside, 0..3).prop_map(|inside| format!("<resources>{}</resources>", inside.concat())),
        1 => Just("<nvpair id=\"n1\" value=\"2\"/>".to_owned()),
        1 => Just("<node id=\"1\" uname=\"one\"/>".to_owned()),
        1 => Just("<node_state id=\"1\" uname=\"one\" crmd=\"online\"/>".to_owned()),
        1 => Just("<acl_role id=\"r\"/>".to_owned()),
    ]
    .boxed()
}

fn random_request() -> impl Strategy<Value = TestRequest> {
    let operation = prop_oneof![
        4 => Just(Operation::Modify), 4 => Just(Operation::Create), 3 => Just(Operation::Replace),
        3 => Just(Operation::Delete), 1 => Just(Operation::Bump), 1 => Just(Operation::Erase),
    ];
    let section = option::weighted(
        0.8,
        prop_oneof![
            6 => Just("resources"), 1 => Just("crm_config"), 1 => Just("nodes"), 1 => Just("status"), 1 => Just("acls"),
            1 => Just("configuration"), 1 => Just("unknown"),
        ],
    );
    let xpath = option::weighted(
        0.3,
        prop_oneof![
            Just("//primitive"),
            Just("//primitive[@id='a']"),
            Just("//group"),
            Just("//resources"),
            Just("//nvpair"),
            Just("//@class"),
            Just("//none"),
            Just("/cib"),
        ],
    );
    let options = vec(
        prop_oneof![Just(CallOptions::CAN_CREATE), Just(CallOptions::MULTIPLE), Just(CallOptions::MIXED_UPDATE)],
        0..2,
    );
    (operation, section, xpath, options, data()).prop_map(|(operation, section, xpath, options, data)| TestRequest {
        operation,
        section,
        xpath: if matches!(operation, Operation::Bump | Operation::Erase) { None } else { xpath },
        options: options.into_iter().fold(CallOptions::empty(), |all, one| all | one),
        data: (!matches!(operation, Operation::Bump | Operation::Erase)).then_some(data),
    })
}

/// Returns the `cibadmin` command for a request, if possible.
fn cibadmin(file: &Path, test_request: &TestRequest) -> Option<Command> {
    let mut command = Command::new("cibadmin");
    command.env("CIB_file", file).arg("--force");
    let all = test_request.options.contains(CallOptions::MULTIPLE);
    command.arg(match test_request.operation {
        Operation::Modify => "--modify",
        Operation::Create => "--create",
        Operation::Replace => "--replace",
        Operation::Delete if all => "--delete-all",
        Operation::Delete => "--delete",
        Operation::Bump => "--bump",
        Operation::Erase => "--erase",
        _ => return None,
    });
    if all && test_request.operation != Operation::Delete {
        return None;
    }
    if let Some(xpath) = test_request.xpath {
        command.args(["--xpath", xpath]);
    } else if let Some(section) = test_request.section {
        command.args(["--scope", section]);
    }
    if test_request.options.contains(CallOptions::CAN_CREATE) {
        command.arg("--allow-create");
    }
    // cibadmin has no option for mixed updates, and crashes when `/cib` is replaced.
    let kills = test_request.operation == Operation::Replace && test_request.xpath == Some("/cib");
    if test_request.options.contains(CallOptions::MIXED_UPDATE) || kills {
        return None;
    }
    if let Some(data) = &test_request.data {
        command.args(["--xml-text", data]);
    }
    Some(command)
}

fn apply(cib: &mut Cib, test_request: &TestRequest) -> Result<(), CibError> {
    let data = test_request.data.as_deref().map(|data| Document::parse(data, Limits::default()).expect("a document"));
    let xpath = if test_request.xpath.is_some() { CallOptions::XPATH } else { CallOptions::empty() };
    let request = Request {
        operation: test_request.operation,
        section: test_request.xpath.or(test_request.section),
        options: test_request.options | xpath | CallOptions::NO_MTIME,
        data: data.as_ref().map(|data| (data, data.root())),
        digest: None,
        origin: Origin::default(),
        access: None,
        newest_schema: None,
    };
    cib.change(&request, Versioning::Managed, &AnySchema).map(|_| ()).map_err(|failure| failure.error)
}

/// Returns cibadmin's exit status for a result.
fn exit_status(outcome: Result<(), CibError>) -> i32 {
    match outcome {
        Ok(()) => 0,
        Err(CibError::NotFound) => 105,
        Err(CibError::Exists) => 108,
        Err(CibError::Invalid) => 70,
        Err(CibError::Schema) => 78,
        Err(CibError::OldData) => 103,
        Err(_) => 1,
    }
}

#[test]
fn requests_have_the_same_result_as_in_the_reference() {
    if !testkit::needs::has_upstream_tools() {
        return;
    }
    let temporary = tempfile::tempdir().expect("a temporary directory");
    let file: PathBuf = temporary.path().join("file.xml");
    let mut runner = TestRunner::deterministic();
    let (mut done, mut refused) = (0, 0);
    for _ in 0..RUNS {
        fs::write(&file, START).expect("a temporary file");
        let document = Document::parse(START, Limits::default()).expect("a document");
        let mut cib = Cib::new(document).expect("a CIB");
        for _ in 0..REQUESTS {
            let test_request = random_request().new_tree(&mut runner).expect("a request").current();
            let Some(mut command) = cibadmin(&file, &test_request) else { continue };
            let before = cib.document().text(cib.document().root(), Form::Compact);
            let reference = command.output().expect("a program that is there");
            let outcome = apply(&mut cib, &test_request);
            let output = String::from_utf8_lossy(&reference.stderr);
            assert_eq!(
                Some(exit_status(outcome)),
                reference.status.code(),
                "{test_request:?}: {outcome:?}, {output}\nof {before}"
            );
            let text = cib.document().text(cib.document().root(), Form::Formatted);
            let expected = fs::read_to_string(&file).expect("the file");
            if reference.status.success() {
                assert_eq!(text, expected, "{test_request:?}\nof {before}");
                done += 1;
            } else {
                refused += 1;
            }
        }
    }
    assert!(done > 50 && refused > 10, "only {done} requests were done and {refused} refused");
}

fn cib() -> Cib {
    Cib::new(Document::parse(START, Limits::default()).expect("a document")).expect("a CIB")
}

fn create(data: &str) -> TestRequest {
    TestRequest {
        operation: Operation::Create,
        section: Some("resources"),
        xpath: None,
        options: CallOptions::empty(),
        data: Some(data.to_owned()),
    }
}

#[test]
fn a_refused_request_changes_nothing() {
    let mut cib = cib();
    let data = "<resources><primitive id=\"new\"/><primitive id=\"a\"/></resources>";
    assert_eq!(apply(&mut cib, &create(data)), Err(CibError::Exists));
    assert_eq!(cib.document().text(cib.document().root(), Form::Compact), START);
}

/// These requests crash the reference's tools.
#[test]
fn requests_that_crash_the_reference_succeed_or_are_refused() {
    let mut cib = cib();
    assert_eq!(apply(&mut cib, &create("<primitive id=\"new\" replace=\"operations,none\"/>")), Ok(()));
    let whole = TestRequest { operation: Operation::Replace, xpath: Some("/cib"), ..create("<primitive id=\"c\"/>") };
    assert_eq!(apply(&mut cib, &whole), Err(CibError::Invalid));
}

#[test]
fn marked_elements_are_deleted_by_a_mixed_update() {
    let mut cib = cib();
    let mixed = TestRequest {
        operation: Operation::Modify,
        options: CallOptions::MIXED_UPDATE,
        ..create("<group id=\"g\" __delete__=\"true\"><primitive id=\"b\" __delete__=\"true\"/></group>")
    };
    assert_eq!(apply(&mut cib, &mixed), Ok(()));
    let text = cib.document().text(cib.document().root(), Form::Compact);
    assert!(text.contains("<resources><primitive id=\"a\" class=\"ocf\"/></resources>"), "{text}");
}

#[test]
fn a_newer_feature_set_and_an_older_version_are_refused() {
    let mut cib = cib();
    let replace = |attributes: &str| TestRequest {
        operation: Operation::Replace,
        section: None,
        ..create(&format!("<cib {attributes}><configuration/><status/></cib>"))
    };
    let newer = "admin_epoch=\"1\" epoch=\"0\" num_updates=\"0\"";
    assert_eq!(apply(&mut cib, &replace("admin_epoch=\"0\" epoch=\"4\" num_updates=\"9\"")), Err(CibError::OldData));
    assert_eq!(apply(&mut cib, &replace(&format!("crm_feature_set=\"99.0\" {newer}"))), Err(CibError::FeatureSet));
    assert_eq!(cib.document().text(cib.document().root(), Form::Compact), START);
    assert_eq!(apply(&mut cib, &replace(newer)), Ok(()));
}

#[test]
fn a_patch_without_data_changes_nothing() {
    let mut cib = cib();
    let nothing = TestRequest { operation: Operation::ApplyPatch, section: None, data: None, ..create("") };
    assert_eq!(apply(&mut cib, &nothing), Ok(()));
    assert_eq!(cib.document().text(cib.document().root(), Form::Compact), START);
}

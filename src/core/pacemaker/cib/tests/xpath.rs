//! Requests for an attribute, a comment or an unknown section. Each node must get the result that upstream's release gets.

use core_cib::{Access, Answer, CallOptions, Cib, CibError, Operation, Origin, Request, Versioning, refusal_reason};
use core_xml::{Document, Form, Limits};
use test_doubles::AnySchemaOf;

const RESOURCES: &str = r#"<resources><!--note--><primitive id="db" description="old"/><primitive id="web" description="new"/></resources>"#;
const ACLS: &str = "<acls><acl_role id='web'><acl_permission id='p' kind='write' reference='web'/></acl_role>\
    <acl_target id='joe'><role id='web'/></acl_target></acls>";

fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).unwrap()
}

fn cib() -> Cib {
    let root = "crm_feature_set='3.16.1' validate-with='none' admin_epoch='0' epoch='1' num_updates='0'";
    Cib::new(parse(&format!("<cib {root}><configuration>{RESOURCES}{ACLS}</configuration><status/></cib>"))).unwrap()
}

fn request<'a>(operation: Operation, xpath: &'a str, data: Option<&'a Document>) -> Request<'a> {
    Request {
        operation,
        section: Some(xpath),
        options: CallOptions::XPATH | CallOptions::NO_MTIME,
        data: data.map(|data| (data, data.root())),
        digest: None,
        origin: Origin::default(),
        access: None,
        newest_schema: None,
    }
}

fn query(cib: &Cib, xpath: &str, release: &str) -> String {
    match cib.query(Some(xpath), CallOptions::XPATH, release.parse().unwrap()).unwrap() {
        Answer::Element(element) => cib.document().text(element, Form::Compact),
        Answer::Made(made) => made.text(made.root(), Form::Compact),
    }
}

/// Performs a request as a peer does, and returns the resources. Checks that subscribers get the same CIB from the patch.
fn perform(request: &Request<'_>, release: &str) -> Result<String, CibError> {
    let mut cib = cib();
    let mut copy = cib.document().clone();
    let change = cib
        .change(request, Versioning::Managed, &AnySchemaOf(release.parse().unwrap()))
        .map_err(|failure| failure.error)?;

    copy.apply(&change.patch.expect("a change"), true).expect("the patch fits");
    assert_eq!(copy.text(copy.root(), Form::Compact), query(&cib, "/cib", release));
    assert!(change.configuration);
    Ok(query(&cib, "//resources", release))
}

#[test]
fn a_query_shows_an_attribute_from_3_0_1_on() {
    let xpath = "//primitive[@id='db']/@description";
    assert_eq!(query(&cib(), xpath, "3.0.1"), r#"<xpath-query description="old"/>"#);
    assert_eq!(query(&cib(), xpath, "3.0.0"), r#"<primitive id="db" description="old"/>"#);
}

#[test]
fn a_deletion_removes_only_what_it_selects() {
    let one = request(Operation::Delete, "//primitive/@description", None);
    let without_old = RESOURCES.replace(r#" description="old""#, "");
    assert_eq!(perform(&one, "3.0.1"), Ok(without_old.clone()));

    let all = Request { options: one.options | CallOptions::MULTIPLE, ..one };
    assert_eq!(perform(&all, "3.0.1"), Ok(without_old.replace(r#" description="new""#, "")));

    let nested = Request { section: Some("//primitive | //primitive/@* | //comment()"), ..all };
    assert_eq!(perform(&nested, "3.0.1").as_deref(), Ok("<resources/>"));

    let comment = request(Operation::Delete, "//comment()", None);
    assert_eq!(perform(&comment, "3.0.1"), Ok(RESOURCES.replace("<!--note-->", "")));
}

#[test]
fn an_attribute_is_no_target_of_a_modification_and_a_replacement_keeps_its_element() {
    let (xpath, data) = ("//primitive[@id='db']/@description", parse("<primitive id='db' type='x'/>"));
    assert_eq!(perform(&request(Operation::Modify, xpath, Some(&data)), "3.0.1"), Err(CibError::NotFound));

    let replaced = perform(&request(Operation::Replace, xpath, Some(&parse("<operations/>"))), "3.0.1");
    assert_eq!(replaced, Ok(RESOURCES.replace(r#" description="old"/>"#, "><operations/></primitive>")));
}

#[test]
fn access_rules_protect_attributes_and_comments() {
    let access = Access::of(cib().document(), "joe", &|_| false);
    let delete =
        |xpath| perform(&Request { access: Some(&access), ..request(Operation::Delete, xpath, None) }, "3.0.1");
    assert_eq!(delete("//primitive[@id='db']/@description"), Err(CibError::Denied));
    assert_eq!(delete("//comment()"), Err(CibError::Denied));
    assert!(delete("//primitive[@id='web']/@description").is_ok());
}

#[test]
fn an_older_release_refuses_what_would_lose_the_element() {
    let is_refused = |request: &Request<'_>, release: &str| {
        let failure = cib().admit(request, release.parse().unwrap()).err();
        failure.is_some_and(|failure| refusal_reason(&failure.answer.unwrap()).unwrap().contains("whole element"))
    };
    let other = parse("<template id='t'/>");
    for xpath in
        ["//primitive/@description", "//comment()", "//resources/node()", "(//@description)[1]", "//a|//@description/."]
    {
        for request in [request(Operation::Delete, xpath, None), request(Operation::Replace, xpath, Some(&other))] {
            let refusals = ["2.1.5", "3.0.0", "3.0.1"].map(|release| is_refused(&request, release));
            assert_eq!(refusals, [true, true, false], "{xpath}");
        }
    }

    for xpath in ["//primitive/@description/..", "//primitive[@description]", "//primitive/@absent"] {
        assert!(!is_refused(&request(Operation::Delete, xpath, None), "2.1.5"), "{xpath}");
    }
    let renewed = parse("<primitive id='db'/>");
    assert!(!is_refused(&request(Operation::Replace, "//primitive/@id", Some(&renewed)), "2.1.5"));
}

#[test]
fn an_older_release_follows_an_upstream_peer_that_deletes_the_element() {
    let deleted = perform(&request(Operation::Delete, "//primitive/@description", None), "3.0.0");
    assert_eq!(deleted, Ok(RESOURCES.replace(r#"<primitive id="db" description="old"/>"#, "")));
}

#[test]
fn an_unknown_section_is_the_whole_cib_only_before_3_0_1() {
    let data = parse("<primitive id='db'/>");
    let has_changed = |operation, section, release: &str| {
        let request = Request { options: CallOptions::NO_MTIME, ..request(operation, section, Some(&data)) };
        let change = cib().change(&request, Versioning::Managed, &AnySchemaOf(release.parse().unwrap()));
        change.map(|change| change.patch.is_some()).map_err(|failure| failure.error)
    };
    let is_found =
        |section, release: &str| cib().query(Some(section), CallOptions::NO_MTIME, release.parse().unwrap()).is_ok();

    for operation in [Operation::Create, Operation::Modify, Operation::Replace] {
        assert!(has_changed(operation, "no-such", "3.0.0").is_ok());
        assert_eq!(has_changed(operation, "no-such", "3.0.1"), Err(CibError::Invalid));
    }
    assert_eq!(has_changed(Operation::Delete, "no-such", "3.0.0"), Ok(true));
    assert_eq!(has_changed(Operation::Delete, "no-such", "3.0.1"), Ok(false));
    assert_eq!(has_changed(Operation::Replace, "primitive", "3.0.1"), Ok(true));
    assert!(is_found("no-such", "3.0.0") && !is_found("no-such", "3.0.1") && is_found("all", "3.0.1"));
}

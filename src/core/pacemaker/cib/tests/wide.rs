//! Requests with very many children or attributes. With quadratic cost, each test would take minutes.

use core_cib::{CallOptions, Cib, CibError, Operation, Origin, Request, Versioning};
use core_xml::{Document, Form, Limits};
use std::time::Duration;
use test_doubles::AnySchema;

const CHILDREN: usize = 100_000;
/// Processor time for one request and its patch. It is far above the linear cost.
const LIMIT: Duration = Duration::from_secs(20);

/// Returns this thread's time in user mode, which does not depend on how busy the machine is.
fn processor_time() -> Duration {
    let status = std::fs::read_to_string("/proc/thread-self/stat").unwrap();
    let ticks: u64 = status.rsplit_once(") ").unwrap().1.split(' ').nth(11).unwrap().parse().unwrap();
    Duration::from_millis(ticks * 10)
}

fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).unwrap()
}

/// Performs a request for the section `nodes` with these children. Checks its time, and that its patch has the same effect.
fn change(cib: &mut Cib, operation: Operation, children: impl Iterator<Item = String>) -> Result<(), CibError> {
    let data = parse(&format!("<nodes>{}</nodes>", children.collect::<String>()));
    let request = Request {
        operation,
        section: Some("nodes"),
        options: CallOptions::NO_MTIME,
        data: Some((&data, data.root())),
        digest: None,
        origin: Origin::default(),
        access: None,
        newest_schema: None,
    };
    let mut copy = cib.document().clone();
    let begin = processor_time();
    let change = cib.change(&request, Versioning::Managed, &AnySchema).map_err(|failure| failure.error)?;
    copy.apply(&change.patch.expect("a change"), true).expect("the patch fits");
    assert!(processor_time() - begin < LIMIT, "{operation:?}: {:?}", processor_time() - begin);
    let text = |document: &Document| document.text(document.root(), Form::Compact);
    assert!(text(&copy) == text(cib.document()), "{operation:?}");
    Ok(())
}

#[test]
fn many_children_are_created_modified_moved_and_deleted() {
    let mut cib = Cib::empty("none", 1, core_types::Release::OLDEST);
    let node = |number: usize| format!("<node id='{number}' uname='n{number}'/>");
    change(&mut cib, Operation::Create, (0..CHILDREN / 2).map(node)).unwrap();
    change(&mut cib, Operation::Modify, (0..CHILDREN).map(|number| format!("<node id='{number}' a='1'/>"))).unwrap();
    change(&mut cib, Operation::Replace, (0..CHILDREN).rev().map(node)).unwrap();
    change(&mut cib, Operation::Delete, (1..CHILDREN).map(|number| format!("<node uname='N{number}'/>"))).unwrap();
    let nodes = cib.section(Some("nodes")).unwrap();
    assert_eq!(cib.document().text(nodes, Form::Compact), "<nodes><node id=\"0\" uname=\"n0\"/></nodes>");
}

#[test]
fn many_children_are_merged_into_one() {
    let children = (0..CHILDREN).map(|number| format!("<node><a id='{number}'/><!--{number}--></node>"));
    change(&mut Cib::empty("none", 1, core_types::Release::OLDEST), Operation::Modify, children).unwrap();
}

#[test]
fn merges_cannot_give_an_element_more_attributes_than_can_be_read_again() {
    let children = (0..CHILDREN).map(|number| format!("<node a{number}=''/>"));
    assert_eq!(
        change(&mut Cib::empty("none", 1, core_types::Release::OLDEST), Operation::Modify, children),
        Err(CibError::TooLong)
    );
}

#[test]
fn wide_text_that_needs_repair_is_read_or_refused_at_once() {
    let begin = processor_time();
    let attributes: String = (0..3 * CHILDREN).map(|number| format!(" a{number}=''")).collect();
    assert!(Document::parse(&format!("<a{attributes}/>"), Limits::default()).is_err());
    let children = "<b c=\"ü & d\"/>text".repeat(CHILDREN);
    assert!(Document::parse(&format!("<a>{children}</a>"), Limits::default()).is_ok());
    assert!(processor_time() - begin < LIMIT, "{:?}", processor_time() - begin);
}

//! Tests upgrades with an engine whose results are set by attributes of the document.

use core_cib::schema::{
    Acceptance, Catalogue, Engine, Message, Refusal, Schemas, Severity, Subject, UpgradeMode, Verdict,
};
use core_cib::{CibError, Schemas as _};
use core_xml::{Document, Form, Limits};
use std::cell::{Cell, RefCell};

thread_local! {
    /// Number of stylesheets that this test has applied.
    static TRANSFORMATIONS: Cell<usize> = const { Cell::new(0) };
}

/// An engine for tests. `fits` lists a document's schemas, `becomes` those after the main stylesheet.
#[derive(Default)]
struct TestEngine {
    calls: RefCell<Vec<String>>,
}

impl Engine for TestEngine {
    fn validate(&self, subject: Subject<'_>, schema: &str) -> Verdict {
        let Subject::Tree(document) = subject else { panic!("a tree") };
        self.calls.borrow_mut().push(schema.to_owned());
        let fits = document.attribute(document.root(), "fits").unwrap_or_default();
        let valid = fits.split(' ').any(|fits| schema == format!("pacemaker-{fits}"));
        let messages = if valid { Vec::new() } else { vec![Message::new(Severity::Error, format!("not {schema}"))] };
        Verdict { valid, messages }
    }

    fn source(&self, _: &str, file: &str) -> Option<String> {
        let refers = match file {
            "pacemaker-3.0.rng" => "<grammar><externalRef href='a.rng'/><include href='../b.rng'/></grammar>",
            "upgrade-2.1.xsl" => "<xsl:stylesheet xmlns:xsl='x'><xsl:include href='common.xsl'/></xsl:stylesheet>",
            "missing.rng" => return None,
            _ => "<grammar><include href='a.rng'/><include href='missing.rng'/></grammar>",
        };
        Some(refers.to_owned())
    }

    fn transform(&self, document: &Document, stylesheet: &str) -> (Option<Document>, Vec<Message>) {
        self.calls.borrow_mut().push(stylesheet.to_owned());
        TRANSFORMATIONS.set(TRANSFORMATIONS.get() + 1);
        let root = document.root();
        let fails = document.attribute(root, "fails").is_some_and(|fails| stylesheet.ends_with(fails));
        if fails {
            return (None, vec![Message::new(Severity::Warning, "it failed")]);
        }
        let mut result = document.clone();
        result.set_attribute(root, stylesheet, "1");
        if let Some(becomes) = document.attribute(root, "becomes").filter(|_| stylesheet == "upgrade-2.1") {
            result.set_attribute(root, "fits", becomes);
        }
        (Some(result), Vec::new())
    }
}

const FILES: [&str; 7] = [
    "pacemaker-1.0.rng",
    "pacemaker-2.1.rng",
    "pacemaker-3.0.rng",
    "pacemaker-3.1.rng",
    "upgrade-1.0.xsl",
    "upgrade-2.1.xsl",
    "upgrade-2.1-enter.xsl",
];

fn schemas() -> Schemas<TestEngine> {
    let files = FILES.into_iter().chain(["upgrade-2.1-leave.xsl"]);
    Schemas::new(Catalogue::from_files(files), TestEngine::default())
}

fn cib(attributes: &str) -> Document {
    Document::parse(&format!("<cib {attributes}/>"), Limits::default()).expect("XML")
}

/// Upgrades a CIB with these attributes. Returns the schema's name, its index and the outcome.
fn upgraded(attributes: &str, newest: Option<usize>) -> (Option<String>, Option<usize>, Result<(), CibError>) {
    let update = schemas().update(&cib(attributes), newest, UpgradeMode::Transform);
    (update.schema, update.best, update.outcome)
}

fn named(name: &str) -> Option<String> {
    Some(format!("pacemaker-{name}"))
}

#[test]
fn cibs_that_match_the_next_schema_are_not_transformed() {
    let schemas = schemas();
    let original = cib("validate-with='pacemaker-2.1' fits='2.1 3.0 3.1'");
    let update = schemas.update(&original, None, UpgradeMode::Transform);
    assert!(update.transformed.is_none());
    assert_eq!(update.best, Some(3));
    assert_eq!(update.outcome, Ok(()));
    assert_eq!(update.schema, named("3.1"));
    let info = Message::new(Severity::Info, "Transformed the configuration from pacemaker-2.1 to pacemaker-3.1");
    assert_eq!(schemas.take_messages(), [info]);
    assert_eq!(schemas.take_messages(), []);
}

#[test]
fn other_cibs_are_transformed_by_all_stylesheets() {
    let schemas = schemas();
    let original = cib("validate-with='pacemaker-2.1' fits='2.1' becomes='3.0 3.1'");
    let update = schemas.update(&original, None, UpgradeMode::Transform);
    assert_eq!(update.best, Some(3));
    let now = update.applied_to(&original);
    let has = |name: &str| now.attribute(now.root(), name).is_some();
    assert!(has("upgrade-2.1-enter") && has("upgrade-2.1") && has("upgrade-2.1-leave"));
    assert_eq!(now.attribute(now.root(), "validate-with"), Some("pacemaker-3.1"));
}

#[test]
fn only_failures_of_the_main_stylesheet_end_an_upgrade() {
    let original =
        |fails: &str| cib(&format!("validate-with='pacemaker-2.1' fits='2.1' becomes='3.0' fails='{fails}'"));
    let result = |fails: &str| {
        let original = original(fails);
        let update = schemas().update(&original, None, UpgradeMode::Transform);
        let (best, outcome, now) = (update.best, update.outcome, update.applied_to(&original));
        let ran: Vec<bool> = ["-enter", "", "-leave"]
            .map(|phase| now.attribute(now.root(), &format!("upgrade-2.1{phase}")).is_some())
            .to_vec();
        (best, outcome, ran)
    };
    assert_eq!(result("-enter"), (Some(2), Ok(()), vec![false, true, false]));
    assert_eq!(result("-leave"), (Some(2), Ok(()), vec![true, true, false]));
    assert_eq!(result("2.1"), (Some(1), Err(CibError::Transform), vec![false, false, false]));
}

#[test]
fn invalid_results_of_stylesheets_are_dropped() {
    let schemas = schemas();
    let original = cib("validate-with='pacemaker-2.1' fits='2.1' becomes='1.0'");
    let update = schemas.update(&original, None, UpgradeMode::Transform);
    assert_eq!(update.best, Some(1));
    assert_eq!(update.outcome, Err(CibError::Schema));
    assert!(update.transformed.is_none() && update.schema.is_none());
    assert_eq!(schemas.upgrade(&original, None).err(), Some(CibError::Schema));
}

#[test]
fn upgrades_stop_at_the_limit_unless_it_is_the_first_schema() {
    let attributes = "validate-with='pacemaker-1.0' fits='1.0 2.1 3.0 3.1'";
    assert_eq!(upgraded(attributes, Some(2)), (named("3.0"), Some(2), Ok(())));
    assert_eq!(upgraded(attributes, Some(1)), (named("2.1"), Some(1), Ok(())));
    assert_eq!(upgraded(attributes, Some(0)), (named("3.1"), Some(3), Ok(())));
    let upgrade = schemas().upgrade(&cib(attributes), Some("pacemaker-3.0")).expect("no error").expect("an upgrade");
    assert_eq!(upgrade.schema, named("3.0"));
    let unknown = schemas().upgrade(&cib(attributes), Some("pacemaker-9.9")).expect("no error").expect("an upgrade");
    assert_eq!(unknown.schema, named("3.1"));
}

#[test]
fn cibs_without_schema_start_with_the_first_one_they_match() {
    assert_eq!(upgraded("fits='2.1 3.0'", None), (named("3.0"), Some(2), Ok(())));
    assert_eq!(upgraded("fits=''", None), (None, Some(0), Err(CibError::Schema)));
    assert_eq!(upgraded("validate-with='pacemaker-9.9' fits='3.0 3.1'", None), (named("3.1"), Some(3), Ok(())));
    // The CIB need not match the schema that it names, if it matches a newer one.
    assert_eq!(upgraded("validate-with='pacemaker-1.0' fits='3.0'", None), (named("3.0"), Some(2), Ok(())));
}

#[test]
fn cibs_with_the_newest_schema_are_not_checked() {
    for name in ["pacemaker-3.1", "PACEMAKER-3.1", "pacemaker-next", "none", "None"] {
        let schemas = schemas();
        let original = cib(&format!("validate-with='{name}'"));
        let update = schemas.update(&original, None, UpgradeMode::Transform);
        assert!(update.schema.is_none() && update.transformed.is_none() && update.outcome.is_ok());
        assert!(schemas.upgrade(&original, None).expect("no error").is_none());
        assert!(schemas.take_messages().is_empty());
    }
}

#[test]
fn without_transformation_the_newest_matching_schema_is_selected() {
    let update = |attributes: &str| {
        let update = schemas().update(&cib(attributes), None, UpgradeMode::AsItIs);
        assert!(update.transformed.is_none());
        (update.schema, update.best)
    };
    assert_eq!(update("fits='2.1 3.0'"), (named("3.0"), Some(2)));
    assert_eq!(update("validate-with='pacemaker-2.1' fits='3.0'"), (named("3.0"), Some(2)));
    assert_eq!(update("validate-with='pacemaker-2.1' fits='3.1'"), (None, Some(1)));
    assert_eq!(update("validate-with='pacemaker-3.0' fits=''"), (None, Some(2)));
}

#[test]
fn without_schemas_there_is_no_upgrade() {
    let schemas = Schemas::new(Catalogue::from_files([]), TestEngine::default());
    let original = cib("validate-with='pacemaker-3.1' fits='3.1'");
    assert!(schemas.upgrade(&original, None).expect("no error").is_none());
    assert!(!schemas.is_valid(&original));
    assert!(schemas.is_valid(&cib("validate-with='none'")));
}

#[test]
fn old_cibs_are_upgraded_or_refused() {
    let schemas = schemas();
    let accept = |attributes: &str| schemas.accept(&cib(attributes));
    assert!(matches!(accept("validate-with='pacemaker-3.0' fits=''"), Ok(Acceptance::AsItIs)));
    assert!(matches!(accept("validate-with='none'"), Ok(Acceptance::Unchecked)));
    assert!(matches!(accept("fits=''"), Ok(Acceptance::Unchecked)));
    let Ok(Acceptance::Upgraded(upgraded)) = accept("validate-with='pacemaker-1.0' fits='1.0 2.1 3.0'") else {
        panic!("no upgraded CIB");
    };
    assert_eq!(upgraded.attribute(upgraded.root(), "validate-with"), Some("pacemaker-3.0"));
    let message = schemas.take_messages().pop().expect("a message");
    assert_eq!(message.severity, Severity::Warning);
    assert!(message.text.ends_with("acceptable (but not most recent) pacemaker-3.0"), "{message}");
    assert_eq!(
        accept("validate-with='pacemaker-1.0' fits='1.0 2.1'").expect_err("too old").to_string(),
        "Cannot upgrade configuration (claiming schema pacemaker-1.0) to at least pacemaker-3.0 because it would not \
         upgrade past pacemaker-2.1"
    );
    let refusal = accept("validate-with='pacemaker-0.7' fits=''").expect_err("fits nothing");
    assert!(matches!(refusal, Refusal::Invalid { .. }));
    assert_eq!(
        refusal.to_string(),
        "Cannot upgrade configuration (claiming schema pacemaker-0.7) to at least pacemaker-3.0 because it does not \
         validate with any schema from unknown to pacemaker-3.1"
    );
}

#[test]
fn newer_schemas_come_with_the_files_that_they_need() {
    let files = |than: &str| -> Vec<String> {
        let newer = schemas().files_newer_than(than);
        let files = newer.walk(newer.root()).nodes().filter(|node| newer.name(*node) == Some("file"));
        files.map(|file| newer.attribute(file, "path").expect("a path").to_owned()).collect()
    };
    assert_eq!(files("pacemaker-3.0"), ["pacemaker-3.1.rng", "a.rng"]);
    assert_eq!(files("pacemaker-2.9.rng"), ["pacemaker-3.0.rng", "a.rng", "pacemaker-3.1.rng"]);
    let all = files("pacemaker-1.0");
    assert!(all.contains(&"upgrade-2.1.xsl".to_owned()) && all.contains(&"common.xsl".to_owned()), "{all:?}");
    assert_eq!(files("pacemaker-9.9"), [""; 0]);
    assert_eq!(files("none"), [""; 0]);
}

#[test]
fn an_upgrade_is_repeated_only_if_more_than_the_histories_has_changed() {
    let schemas = schemas();
    let accept = |option: &str, number: u32| {
        let text = format!(
            "<cib validate-with='pacemaker-2.1' fits='2.1' becomes='3.0 3.1' num_updates='{number}'><configuration a='{option}'/>\
             <status><node_state id='1'/><node_state id='2'><lrm><result call='{number}'/></lrm></node_state></status></cib>"
        );
        let cib = Document::parse(&text, Limits::default()).unwrap();
        let before = TRANSFORMATIONS.get();
        let Ok(Acceptance::Upgraded(found)) = schemas.accept(&cib) else { panic!("an upgrade") };
        let (has_transformed, messages) = (TRANSFORMATIONS.get() > before, schemas.take_messages());
        let expected = schemas.update(&cib, None, UpgradeMode::Transform).applied_to(&cib);
        assert_eq!(found.text(found.root(), Form::Formatted), expected.text(expected.root(), Form::Formatted));
        assert_eq!(messages[..messages.len() - 1], schemas.take_messages());
        has_transformed
    };
    assert_eq!([accept("old", 1), accept("old", 2), accept("new", 3), accept("new", 4)], [true, false, true, false]);
}

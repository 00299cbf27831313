//! Compares CIBs under the installed schemas with the reference's tools. Each CIB of `tests/schemas/cibs` is tried with the names of
//! many schemas: whether it is read at all, the validator's messages, and the result of an upgrade, byte for byte.
//! `SYSTOLE_CIBS=folder:folder` adds the CIBs of other folders, under the schemas that they name (those of pacemaker's source,
//! for example). Skipped with a message if the schemas or the tools are missing.

use core_cib::schema::{Schemas, numbered};
use core_cib::{CallOptions, Cib, CibError, Operation, Origin, Request, Versioning};
use core_types::paths::SCHEMAS;
use core_xml::{Document, Form, Limits};
use std::{
    fs,
    path::{Path, PathBuf},
    process::{Command, Output},
};
use sys_xml::Folder;

/// Each CIB is tried with one in this many schemas, and the next CIB with others.
const STEP: usize = 3;
/// The exit status for an invalid CIB (`CRM_EX_CONFIG`).
const DOES_NOT_FIT: i32 = 78;

fn schemas() -> Option<Schemas<Folder>> {
    let schemas = Folder::open(Path::new(SCHEMAS)).ok().filter(|schemas| schemas.catalogue().latest().is_some());
    if schemas.is_none() {
        testkit::library::skipped(&format!("no schemas in {SCHEMAS}: apt-get install pacemaker-common"));
    }
    let tool = Command::new("crm_verify").arg("--version").output().is_ok();
    if !tool {
        testkit::library::skipped("crm_verify is missing: apt-get install pacemaker-cli-utils");
    }
    schemas.filter(|_| tool)
}

fn own() -> Vec<(String, String)> {
    samples(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/schemas/cibs"))
}

/// Returns CIBs that are not part of the project.
fn external_cibs() -> Vec<(String, String)> {
    let folders = std::env::var_os("SYSTOLE_CIBS").unwrap_or_default();
    std::env::split_paths(&folders).filter(|folder| folder.is_dir()).flat_map(|folder| samples(&folder)).collect()
}

fn samples(folder: &Path) -> Vec<(String, String)> {
    let mut files: Vec<PathBuf> = fs::read_dir(folder)
        .unwrap_or_else(|error| panic!("{}: {error}", folder.display()))
        .map(|entry| entry.expect("an entry").path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "xml"))
        .collect();
    files.sort();
    let read = |path: PathBuf| Some((path.display().to_string(), fs::read_to_string(&path).ok()?));
    files.into_iter().filter_map(read).collect()
}

/// A test's folder, removed when this is dropped.
struct Scratch(tempfile::TempDir);

impl Scratch {
    fn new() -> Scratch {
        Scratch(tempfile::tempdir().expect("a temporary directory"))
    }

    fn file(&self, text: &str) -> PathBuf {
        let file = self.0.path().join("cib.xml");
        fs::write(&file, text).expect("a temporary file");
        file
    }
}

fn cibadmin(file: &Path, arguments: &[&str]) -> Output {
    let mut command = Command::new("cibadmin");
    command.env("CIB_file", file).arg("--force").args(arguments);
    command.output().expect("cibadmin")
}

/// Loads a CIB as the file backend does (`load_file_cib()`).
fn load(schemas: &Schemas<Folder>, mut document: Document) -> Result<Cib, CibError> {
    let root = document.root();
    if document.child(root, Some("status")).is_none() {
        document.append_element(root, "status");
    }
    if !schemas.is_valid(&document) {
        return Err(CibError::Schema);
    }
    if document.attribute(root, "validate-with").is_none() {
        document.set_attribute(root, "validate-with", "none");
    }
    Cib::new(document)
}

fn request<'a>(operation: Operation, section: Option<&'a str>, data: Option<&'a Document>) -> Request<'a> {
    Request {
        operation,
        section,
        options: CallOptions::NO_MTIME,
        data: data.map(|data| (data, data.root())),
        digest: None,
        origin: Origin::default(),
        access: None,
        newest_schema: None,
    }
}

fn exit_status(outcome: &Result<(), CibError>) -> i32 {
    match outcome {
        Ok(()) => 0,
        Err(CibError::Schema | CibError::Transform) => DOES_NOT_FIT,
        Err(CibError::NotFound) => 105,
        Err(CibError::Exists) => 108,
        Err(_) => 1,
    }
}

/// Returns the messages of libxml2's validator from a tool's output.
fn validator_lines(text: &str) -> Vec<&str> {
    text.lines().filter(|line| line.contains("validity error :")).collect()
}

/// Numbers of cases with the same result.
#[derive(Debug, Default)]
struct Agreed {
    fit: usize,
    not: usize,
    lines: usize,
    upgraded: usize,
}

/// Compares one CIB with the tools. The error describes the difference.
fn compare(schemas: &Schemas<Folder>, scratch: &Scratch, text: &str, agreed: &mut Agreed) -> Result<(), String> {
    // The reference repairs broken XML, which is refused here.
    let Ok(document) = Document::parse(text, Limits::default()) else { return Ok(()) };
    if document.name(document.root()) != Some("cib") {
        return Ok(());
    }
    let loaded = load(schemas, document.clone());
    let file = scratch.file(text);
    let reference = cibadmin(&file, &["--upgrade"]);
    let messages = String::from_utf8_lossy(&reference.stderr);
    if messages.contains("Could not connect to the CIB") != loaded.is_err() {
        return Err(format!(
            "loads differently: {messages}, Systole: {:?}, {:?}",
            loaded.err(),
            schemas.take_messages()
        ));
    }
    schemas.take_messages();
    let Ok(mut cib) = loaded else {
        agreed.not += 1;
        return compare_lines(schemas, &file, &document, text, agreed);
    };
    agreed.fit += 1;
    let systole = cib.change(&request(Operation::Upgrade, None, None), Versioning::Managed, schemas);
    let systole = systole.map(|_| ()).map_err(|failure| failure.error);
    if reference.status.code() != Some(exit_status(&systole)) {
        return Err(format!(
            "ends with {:?}, Systole: {systole:?}, {messages}, {:?}",
            reference.status,
            schemas.take_messages()
        ));
    }
    let upgraded = cib.document().text(cib.document().root(), Form::Formatted);
    let expected = fs::read_to_string(&file).expect("the file");
    let untouched = expected == text;
    if systole.is_ok() && !untouched && upgraded != expected {
        let messages = schemas.take_messages();
        return Err(format!("is upgraded to\n{upgraded}\ninstead of\n{expected}: {messages:#?}"));
    }
    agreed.upgraded += usize::from(!untouched);
    schemas.take_messages();
    Ok(())
}

/// Compares the messages about an invalid CIB with those of `crm_verify`.
fn compare_lines(
    schemas: &Schemas<Folder>,
    file: &Path,
    document: &Document,
    text: &str,
    agreed: &mut Agreed,
) -> Result<(), String> {
    let output = Command::new("crm_verify").arg("--xml-file").arg(file).output().expect("crm_verify");
    if output.status.code() != Some(DOES_NOT_FIT) {
        return Err(format!("crm_verify ends with {:?}", output.status));
    }
    // crm_verify adds a status before it validates.
    if document.child(document.root(), Some("status")).is_none() {
        return Ok(());
    }
    let expected = String::from_utf8_lossy(&output.stderr);
    if schemas.is_text_valid(document, &file.display().to_string(), text) {
        return Err("is valid as a text".to_owned());
    }
    let messages = schemas.take_messages();
    let systole: Vec<String> =
        messages.iter().filter(|message| message.place.is_some()).map(ToString::to_string).collect();
    if systole != validator_lines(&expected) {
        return Err(format!("reports\n{}\ninstead of\n{expected}", systole.join("\n")));
    }
    agreed.lines += systole.len();
    Ok(())
}

#[test]
fn schemas_and_upgrades_match_the_reference() {
    let Some(schemas) = schemas() else { return };
    let scratch = Scratch::new();
    let mut names: Vec<String> = schemas.catalogue().schemas().iter().map(|schema| schema.name.clone()).collect();
    names.extend(["PACEMAKER-2.10", "None", "pacemaker-0.6", "transitional-0.6", ""].map(str::to_owned));
    let mut agreed = Agreed::default();
    for ((file, text), offset) in own().into_iter().zip(0..) {
        for name in names.iter().skip(offset % STEP).step_by(STEP) {
            let text = text.replace('@', name);
            if let Err(difference) = compare(&schemas, &scratch, &text, &mut agreed) {
                panic!("{file} with {name:?} {difference}");
            }
        }
        let text = text.replace(" validate-with=\"@\"", "");
        if let Err(difference) = compare(&schemas, &scratch, &text, &mut agreed) {
            panic!("{file} without a schema {difference}");
        }
    }
    for (file, text) in external_cibs() {
        if let Err(difference) = compare(&schemas, &scratch, &text, &mut agreed) {
            panic!("{file} {difference}");
        }
    }
    println!("{agreed:?}");
    assert!(agreed.fit > 50 && agreed.not > 50 && agreed.lines > 100 && agreed.upgraded > 30, "{agreed:?}");
}

/// Requests that are carried out only if their result is valid.
const EDITS: [(&str, Operation, &str, &str); 9] = [
    ("--create", Operation::Create, "resources", "<primitive id=\"n\" class=\"ocf\" provider=\"p\" type=\"t\"/>"),
    ("--create", Operation::Create, "resources", "<primitive id=\"o\" class=\"ocf\"/>"),
    ("--create", Operation::Create, "resources", "<primitive id=\"1 o\" class=\"lsb\" type=\"t\"/>"),
    ("--create", Operation::Create, "constraints", "<rsc_location id=\"l\" rsc=\"n\" node=\"x\" score=\"7\"/>"),
    ("--create", Operation::Create, "constraints", "<rsc_location id=\"k\" rsc=\"n\" node=\"x\" score=\"seven\"/>"),
    ("--modify", Operation::Modify, "resources", "<primitive id=\"n\" class=\"made-up\"/>"),
    ("--modify", Operation::Modify, "resources", "<primitive id=\"n\" colour=\"blue\"/>"),
    ("--create", Operation::Create, "status", "<node_state id=\"1\" what=\"ever\"/>"),
    ("--delete", Operation::Delete, "configuration", "<constraints/>"),
];

#[test]
fn invalid_results_are_refused() {
    let Some(schemas) = schemas() else { return };
    let scratch = Scratch::new();
    let (_, empty) = own().into_iter().find(|(file, _)| file.ends_with("/empty.xml")).expect("an empty CIB");
    let names: Vec<&str> = schemas.catalogue().schemas().iter().map(|schema| schema.name.as_str()).collect();
    let (mut done, mut refused) = (0, 0);
    for name in names.into_iter().rev().step_by(3) {
        let text = empty.replace('@', name);
        let file = scratch.file(&text);
        let mut cib = load(&schemas, Document::parse(&text, Limits::default()).expect("XML")).expect("fits");
        for (option, operation, section, data) in EDITS {
            let reference = cibadmin(&file, &[option, "--scope", section, "--xml-text", data]);
            let data = Document::parse(data, Limits::default()).expect("XML");
            let systole = cib.change(&request(operation, Some(section), Some(&data)), Versioning::Managed, &schemas);
            let rejected = systole
                .as_ref()
                .err()
                .and_then(|failure| failure.rejected.as_ref())
                .map(|cib| cib.text(cib.root(), Form::Formatted));
            let systole = systole.map(|_| ()).map_err(|failure| failure.error);
            let messages = schemas.take_messages();
            assert_eq!(
                reference.status.code(),
                Some(exit_status(&systole)),
                "{name}: {data:?}: {systole:?}, {messages:?}"
            );
            // The reference increments another part of the version if it takes a new object for a status.
            let body = |text: &str| text.split_once('\n').map_or(String::new(), |(_, body)| body.to_owned());
            if let Some(rejected) = rejected {
                let shown = numbered(&rejected) + "Call failed: Update does not conform to the configured schema\n";
                assert_eq!(body(&shown), body(&String::from_utf8_lossy(&reference.stderr)), "{name}");
            }
            let expected = fs::read_to_string(&file).expect("the file");
            if systole.is_ok() {
                assert_eq!(
                    body(&cib.document().text(cib.document().root(), Form::Formatted)),
                    body(&expected),
                    "{name}"
                );
                done += 1;
            } else {
                refused += 1;
            }
        }
    }
    assert!(done > 10 && refused > 10, "{done} done, {refused} refused");
}

#[test]
fn cibs_without_a_schema_name_none_after_a_change() {
    let Some(schemas) = schemas() else { return };
    let scratch = Scratch::new();
    let text = "<cib crm_feature_set=\"3.16.1\" validate-with=\"pacemaker-3.0\" admin_epoch=\"1\" epoch=\"1\" num_updates=\"1\">\
                <configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>";
    let replacement = "<cib crm_feature_set=\"3.16.1\" admin_epoch=\"1\" epoch=\"9\" num_updates=\"1\"><configuration>\
                <crm_config/><nodes/><resources><odd/></resources><constraints/></configuration><status/></cib>";
    let file = scratch.file(text);
    assert_eq!(cibadmin(&file, &["--replace", "--xml-text", replacement]).status.code(), Some(0));
    let mut cib = load(&schemas, Document::parse(text, Limits::default()).expect("XML")).expect("fits");
    let data = Document::parse(replacement, Limits::default()).expect("XML");
    cib.change(&request(Operation::Replace, None, Some(&data)), Versioning::Managed, &schemas).expect("done");
    let expected = fs::read_to_string(&file).expect("the file");
    assert_eq!(cib.document().text(cib.document().root(), Form::Formatted), expected);
}

/// The reference accepts every CIB then.
#[test]
fn no_cib_is_valid_under_a_broken_schema() {
    let scratch = Scratch::new();
    let folder = scratch.0.path().join("schemas");
    fs::create_dir_all(&folder).expect("a folder");
    fs::write(folder.join("pacemaker-3.9.rng"), "<grammar").expect("a file");
    let schemas = Folder::open(&folder).expect("a folder of schemas");
    let text = "<cib validate-with=\"pacemaker-3.9\"><what/></cib>";
    let document = Document::parse(text, Limits::default()).expect("XML");
    for _ in 0..2 {
        assert!(!schemas.is_valid(&document));
        let messages = schemas.take_messages();
        assert!(messages.iter().any(|message| message.text.starts_with("Could not find/parse")), "{messages:?}");
    }
    if schemas_are_read_by_tools() {
        let file = scratch.file(text);
        let mut command = Command::new("cibadmin");
        command.env("CIB_file", file).env("PCMK_schema_directory", &folder).arg("--query");
        assert_eq!(command.output().expect("cibadmin").status.code(), Some(0));
    }
}

fn schemas_are_read_by_tools() -> bool {
    let there = Command::new("cibadmin").arg("--version").output().is_ok();
    if !there {
        testkit::library::skipped("cibadmin is missing: apt-get install pacemaker-cli-utils");
    }
    there
}

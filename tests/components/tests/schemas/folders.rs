//! Compares Systole with the reference's tools on unusual folders of schemas and stylesheets, most of them with errors. The
//! tools read them by `PCMK_schema_directory`. Skipped with a message if the tools are missing.

use core_cib::schema::Acceptance;
use core_cib::{CallOptions, Cib, Operation, Origin, Request, Versioning};
use core_xml::{Document, Form, Limits};
use std::{fs, path::Path, process::Command};
use sys_xml::Folder;

const ANYTHING: &str = "<grammar xmlns='http://relaxng.org/ns/structure/1.0'><start><ref name='any'/></start><define name='any'>\
    <element><anyName/><zeroOrMore><choice><attribute><anyName/></attribute><text/><ref name='any'/></choice></zeroOrMore>\
    </element></define></grammar>";
const NOTHING: &str = "<grammar xmlns='http://relaxng.org/ns/structure/1.0'><start><element name='never'><empty/></element></start></grammar>";
const CIB: &str = "<cib crm_feature_set=\"3.16.1\" validate-with=\"pacemaker-1.1\" admin_epoch=\"0\" epoch=\"7\" \
    num_updates=\"3\"><configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>";

/// Returns a stylesheet that executes `before` and then copies its input.
fn copies(before: &str) -> String {
    format!(
        "<xsl:stylesheet version='1.0' xmlns:xsl='http://www.w3.org/1999/XSL/Transform'><xsl:template match='/'>{before}\
         <xsl:apply-templates/></xsl:template><xsl:template match='@*|node()'><xsl:copy><xsl:apply-templates \
         select='@*|node()'/></xsl:copy></xsl:template></xsl:stylesheet>"
    )
}

/// Returns a stylesheet that adds an attribute to the root.
fn marking_stylesheet(mark: &str) -> String {
    copies("").replace(
        "</xsl:stylesheet>",
        &format!(
            "<xsl:template match='cib'><xsl:copy><xsl:apply-templates select='@*'/><xsl:attribute name='{mark}'>1\
             </xsl:attribute><xsl:apply-templates select='node()'/></xsl:copy></xsl:template></xsl:stylesheet>"
        ),
    )
}

/// Returns a schema that requires an attribute of the root.
fn schema_requiring(mark: &str) -> String {
    let attribute = format!("<attribute name='{mark}'/>");
    let cib = format!("<element name='cib'>{attribute}<ref name='inside'/></element>");
    ANYTHING.replace("<ref name='any'/></start>", &format!("{cib}</start><define name='inside'>{{}}</define>")).replace(
        "{}",
        &format!(
            "<zeroOrMore><choice><attribute><anyName><except><name>{mark}</name></except></anyName>\
            </attribute><text/><ref name='any'/></choice></zeroOrMore>"
        ),
    )
}

/// Returns the test cases: the files of each folder, and what happens to a CIB with them.
fn folders() -> Vec<(&'static str, Vec<(&'static str, String)>)> {
    let schema = |text: &str| text.to_owned();
    let main = "upgrade-1.1.xsl";
    let base = |newest: String, more: Vec<(&'static str, String)>| {
        let schemas = [("pacemaker-1.0.rng", schema(ANYTHING)), ("pacemaker-1.1.rng", schema(ANYTHING))];
        schemas.into_iter().chain([("pacemaker-2.0.rng", newest)]).chain(more).collect::<Vec<_>>()
    };
    let around = |enter: &str, leave: &str| {
        vec![
            (main, marking_stylesheet("main")),
            ("upgrade-1.1-enter.xsl", enter.to_owned()),
            ("upgrade-1.1-leave.xsl", leave.to_owned()),
        ]
    };
    let printing_stylesheet =
        |attributes: &str| copies(&format!("<xsl:message {attributes}>WARNING: so</xsl:message>"));
    vec![
        ("is valid without changes", base(schema(ANYTHING), vec![(main, marking_stylesheet("main"))])),
        ("is transformed", base(schema_requiring("main"), vec![(main, marking_stylesheet("main"))])),
        (
            "is transformed, before and after, too",
            base(schema_requiring("main"), around(&marking_stylesheet("enter"), &marking_stylesheet("leave"))),
        ),
        ("fails before", base(schema_requiring("main"), around("<broken", &marking_stylesheet("leave")))),
        ("fails after", base(schema_requiring("main"), around(&marking_stylesheet("enter"), "<broken"))),
        ("is not transformed enough", base(schema_requiring("main"), vec![(main, copies(""))])),
        ("is valid for no newer schema", base(schema(NOTHING), vec![(main, marking_stylesheet("main"))])),
        ("has no stylesheet", base(schema_requiring("main"), vec![])),
        ("has a broken stylesheet", base(schema_requiring("main"), vec![(main, schema("<broken"))])),
        ("has another XML file as its stylesheet", base(schema_requiring("main"), vec![(main, schema(NOTHING))])),
        ("prints a message", base(schema_requiring("main"), vec![(main, printing_stylesheet(""))])),
        (
            "prints a message and ends",
            base(schema_requiring("main"), vec![(main, printing_stylesheet("terminate='yes'"))]),
        ),
        (
            "becomes a text",
            base(schema_requiring("main"), vec![(main, copies("").replace("<xsl:apply-templates/>", "text"))]),
        ),
        (
            "becomes empty",
            base(schema_requiring("main"), vec![(main, copies("").replace("<xsl:apply-templates/>", ""))]),
        ),
        ("never ends", base(schema_requiring("main"), vec![(main, copies("").replace("'@*|node()'/>", "'.'/>"))])),
        ("has nothing newer", vec![("pacemaker-1.1.rng", schema(ANYTHING))]),
        ("names none", vec![]),
    ]
}

fn tool(name: &str, schemas: &Path) -> Command {
    let mut command = Command::new(name);
    command.env("PCMK_schema_directory", schemas);
    command
}

fn upgrade<'a>() -> Request<'a> {
    Request {
        operation: Operation::Upgrade,
        section: None,
        options: CallOptions::NO_MTIME,
        data: None,
        digest: None,
        origin: Origin::default(),
        access: None,
        newest_schema: None,
    }
}

#[test]
fn unusual_folders_have_the_same_results_as_in_the_reference() {
    if Command::new("cibadmin").arg("--version").output().is_err() {
        testkit::library::skipped("cibadmin is missing: apt-get install pacemaker-cli-utils");
        return;
    }
    let scratch = tempfile::tempdir().expect("a temporary directory");
    let (mut refusals, mut failures, mut transformed) = (0, 0, 0);
    for (what, files) in folders() {
        let folder = scratch.path().join(what);
        fs::create_dir_all(&folder).expect("a temporary folder");
        for (name, text) in files {
            fs::write(folder.join(name), text).expect("a file");
        }
        let file = scratch.path().join("cib.xml");
        fs::write(&file, CIB).expect("a file");
        let schemas = Folder::open(&folder).expect("a folder");
        let document = Document::parse(CIB, Limits::default()).expect("XML");

        let verified = tool("crm_verify", &folder).arg("--xml-file").arg(&file).output().expect("crm_verify");
        let verified = String::from_utf8_lossy(&verified.stderr).into_owned();
        let refused = verified.lines().find(|line| line.starts_with("Cannot upgrade"));
        if schemas.is_valid(&document) {
            let systole = schemas.accept(&document).map_err(|refusal| refusal.to_string());
            assert_eq!(systole.as_ref().err().map(String::as_str), refused, "{what}: {verified}");
            assert!(!matches!(systole, Ok(Acceptance::Unchecked)));
            refusals += usize::from(systole.is_err());
        }

        let reference = tool("cibadmin", &folder).args(["--force", "--upgrade"]).env("CIB_file", &file).output();
        let reference = reference.expect("cibadmin");
        let output = String::from_utf8_lossy(&reference.stderr);
        let mut cib = Cib::new(document.clone()).expect("a CIB");
        let systole = if schemas.is_valid(&document) {
            cib.change(&upgrade(), Versioning::Managed, &schemas).map(|_| ()).map_err(|failure| failure.error)
        } else {
            assert!(output.contains("Could not connect"), "{what}: {output}");
            continue;
        };
        let messages = schemas.take_messages();
        assert_eq!(
            reference.status.code(),
            Some(if systole.is_ok() { 0 } else { 78 }),
            "{what}: {systole:?}, {output}, {messages:?}"
        );
        let expected = fs::read_to_string(&file).expect("the file");
        if systole.is_ok() && expected != CIB {
            let text = cib.document().text(cib.document().root(), Form::Formatted);
            assert_eq!(text, expected, "{what}: {messages:?}");
            transformed += usize::from(text.contains("main=\"1\""));
        }
        failures += usize::from(systole.is_err());
    }
    assert!(refusals > 3 && failures > 3 && transformed > 3, "{refusals}, {failures}, {transformed}");
}

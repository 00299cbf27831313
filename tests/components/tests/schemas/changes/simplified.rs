//! A schema whose files are compiled only once each reports the same messages as libxml2 does with the original files.

use crate::changes::{
    edits::{Edit, edit, edits},
    installed, sorted_messages,
};
use core_cib::schema::{NONE, simplified};
use core_types::paths;
use core_xml::{Document, Limits};
use proptest::{prelude::*, sample::Index};
use std::{
    fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
};
use sys_xml::Folder;

/// A namespace that the simplification does not know: such a schema is left to libxml2.
const LEFT: (&str, &str) = ("<grammar ", "<grammar xmlns:left=\"left\" left:name=\"\" ");

/// Two folders with the installed schemas, removed when this is dropped.
struct Folders {
    top: tempfile::TempDir,
}

impl Folders {
    fn new(schemas: &[String]) -> Folders {
        let top = tempfile::tempdir().expect("a temporary directory");
        let folders = Folders { top };
        fs::create_dir_all(folders.of_files()).expect("a temporary folder");
        fs::create_dir_all(folders.simplified()).expect("a temporary folder");
        for entry in fs::read_dir(paths::SCHEMAS).expect("the schemas' folder") {
            let path = entry.expect("an entry").path();
            let name = path.file_name().expect("a name");
            symlink(&path, folders.of_files().join(name)).expect("a link");
            // without these, other schemas are not found
            if path.extension().is_some_and(|extension| extension == "xsl") {
                symlink(&path, folders.simplified().join(name)).expect("a link");
            }
        }
        for schema in schemas {
            let file = format!("{schema}.rng");
            let read = |file: &str| fs::read_to_string(Path::new(paths::SCHEMAS).join(file)).ok();
            let text = simplified(schema, &read).unwrap_or_else(|| panic!("{schema} is left as it is"));
            fs::write(folders.simplified().join(&file), text).expect("a temporary file");
            let text = read(&file).expect("a schema").replacen(LEFT.0, LEFT.1, 1);
            fs::remove_file(folders.of_files().join(&file)).expect("a link");
            fs::write(folders.of_files().join(&file), text).expect("a temporary file");
        }
        folders
    }

    /// Returns the folder of the original schemas, which libxml2 reads itself.
    fn of_files(&self) -> PathBuf {
        self.top.path().join("files")
    }

    /// Returns the folder of the simplified schemas, each in one file that refers to no other.
    fn simplified(&self) -> PathBuf {
        self.top.path().join("simplified")
    }
}

fn samples() -> Vec<String> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/schemas/cibs");
    let files = fs::read_dir(folder).expect("the samples");
    files.map(|file| fs::read_to_string(file.expect("a sample").path()).expect("a text")).collect()
}

/// Returns a sample with a schema's name and some changes.
fn changed(text: &str, schema: &str, changes: &[Edit]) -> Document {
    let mut document = Document::parse(&text.replace('@', schema), Limits::default()).expect("XML");
    document.strip_text(document.root());
    changes.iter().for_each(|one| edit(&mut document, one));
    let root = document.root();
    document.set_attribute(root, "validate-with", schema);
    document
}

#[test]
fn simplified_schemas_report_the_same_messages() {
    let Some(schemas) = installed() else { return };
    let names = schemas.catalogue().schemas().iter().map(|schema| schema.name.clone());
    let names: Vec<String> = names.filter(|name| name != NONE).collect();
    let folders = Folders::new(&names);
    let [files, simplified] =
        [folders.of_files(), folders.simplified()].map(|folder| Folder::open(&folder).expect("a folder"));
    let samples = samples();
    let mut runner = proptest::test_runner::TestRunner::new(ProptestConfig::with_cases(4000));
    let cases = (any::<Index>(), any::<Index>(), edits());
    let outcome = runner.run(&cases, |(sample, name, changes)| {
        let (text, name): (&String, &String) = (sample.get(&samples), name.get(&names));
        let document = changed(text, name, &changes);
        let one = (simplified.is_valid(&document), sorted_messages(&simplified));
        prop_assert_eq!(one, (files.is_valid(&document), sorted_messages(&files)), "{:?}", document);
        Ok(())
    });
    outcome.unwrap_or_else(|error| panic!("{error}"));
}

#[test]
fn the_first_document_gets_the_verdict_of_the_whole_schema() {
    let Some(whole) = installed() else { return };
    let names: Vec<&str> = whole.catalogue().schemas().iter().map(|schema| schema.name.as_str()).collect();
    let samples = samples();
    let mut runner = proptest::test_runner::TestRunner::new(ProptestConfig::with_cases(400));
    let outcome = runner.run(&(any::<Index>(), any::<Index>(), edits()), |(sample, name, changes)| {
        let fresh = Folder::open(Path::new(paths::SCHEMAS)).expect("a folder");
        let (text, name): (&String, &&str) = (sample.get(&samples), name.get(&names));
        // The second one may have elements that the first one lacks.
        for document in [changed(text, name, &changes), changed(text, name, &[])] {
            let one = (fresh.is_valid(&document), sorted_messages(&fresh));
            prop_assert_eq!(one, (whole.is_valid(&document), sorted_messages(&whole)), "{:?}", document);
        }
        Ok(())
    });
    outcome.unwrap_or_else(|error| panic!("{error}"));
}

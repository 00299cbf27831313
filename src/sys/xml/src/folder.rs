//! The folder of schemas and stylesheets.

use crate::{schema::Schema, stylesheet, tree::Tree};
use core_cib::schema::{Catalogue, Engine, Message, Schemas, Severity, Subject, Verdict};
use core_types::paths::{FETCHED_SCHEMAS, SCHEMAS};
use core_xml::Document;
use std::{
    cell::{OnceCell, RefCell},
    collections::{BTreeSet, HashMap, hash_map::Entry},
    ffi::OsString,
    fs, io,
    path::{Path, PathBuf},
};

/// Returns the folder that the environment names (`PCMK_schema_directory`), or else [`SCHEMAS`].
#[must_use]
pub fn schema_folder() -> PathBuf {
    named_by("PCMK_schema_directory", SCHEMAS)
}

/// Returns the folder for the schemas that a remote node gets from its cluster (`PCMK_remote_schema_directory`).
#[must_use]
pub fn fetched_schema_folder() -> PathBuf {
    named_by("PCMK_remote_schema_directory", FETCHED_SCHEMAS)
}

fn named_by(variable: &str, default: &str) -> PathBuf {
    std::env::var_os(variable).filter(|named| !named.is_empty()).unwrap_or_else(|| default.into()).into()
}

/// Returns the names of a folder's files.
fn names_in(path: &Path) -> io::Result<Vec<OsString>> {
    fs::read_dir(path)?.map(|entry| entry.map(|entry| entry.file_name())).collect()
}

fn texts_of(names: &[OsString]) -> impl Iterator<Item = &str> {
    names.iter().filter_map(|name| name.to_str())
}

/// A folder of schemas (`.rng`) and stylesheets (`.xsl`).
#[derive(Debug)]
pub struct Folder {
    path: PathBuf,
    /// The folder with the newer schemas that a remote node has fetched.
    fetched: PathBuf,
    /// The schemas that were compiled so far. One that can't be compiled is tried again, because its files may return.
    schemas: RefCell<HashMap<String, Schema>>,
    /// A tool validates one CIB, and compiling a whole schema would take half of its time.
    first: OnceCell<Option<PartialSchema>>,
}

/// The part of a schema that one document needs.
#[derive(Debug)]
struct PartialSchema {
    name: String,
    /// The names of the elements whose content it describes.
    elements: BTreeSet<String>,
    compiled: Schema,
}

fn element_names(document: &Document) -> BTreeSet<&str> {
    let mut names = BTreeSet::new();
    names.extend(document.walk(document.root()).nodes().filter_map(|node| document.name(node)));
    names
}

impl Folder {
    /// Opens the schemas of a folder, and those in [`fetched_schema_folder`].
    ///
    /// # Errors
    /// The folder can't be read.
    pub fn open(path: &Path) -> io::Result<Schemas<Folder>> {
        Folder::at(path).into_schemas()
    }

    /// Lists the installed and the fetched schemas.
    fn into_schemas(self) -> io::Result<Schemas<Folder>> {
        let installed = names_in(&self.path)?;
        // only remote nodes have that folder
        let fetched = names_in(&self.fetched).unwrap_or_default();
        Ok(Schemas::new(Catalogue::with_fetched(texts_of(&installed), texts_of(&fetched)), self))
    }

    /// Returns the schemas of a folder alone.
    ///
    /// # Errors
    /// The folder can't be read.
    pub fn installed(path: &Path) -> io::Result<Catalogue> {
        Ok(Catalogue::from_files(texts_of(&names_in(path)?)))
    }

    /// Opens the schemas in [`schema_folder`]. If it can't be read, `report` gets the reason, and the only schema is `none`.
    pub fn of_host(report: impl FnOnce(String)) -> Schemas<Folder> {
        let path = schema_folder();
        Folder::open(&path).unwrap_or_else(|error| {
            report(format!("Could not load schemas from {}: {error}", path.display()));
            Schemas::new(Catalogue::from_files([]), Folder::at(&path))
        })
    }

    /// Returns a folder without compiled schemas. Does not access the file system.
    fn at(path: &Path) -> Folder {
        Folder {
            path: path.to_owned(),
            fetched: fetched_schema_folder(),
            schemas: RefCell::default(),
            first: OnceCell::new(),
        }
    }

    /// Validates a document with the part of a schema that the first one needed. `None` if only the whole schema can decide.
    fn accept_quickly(&self, document: &Document, schema: &str) -> Option<Verdict> {
        let names = element_names(document);
        let compile = || {
            let text = core_cib::schema::simplified_for(&|name| names.contains(name), schema, &|file| {
                self.source(schema, file)
            })?;
            let elements = names.iter().map(|name| (*name).to_owned()).collect();
            Some(PartialSchema { name: schema.to_owned(), elements, compiled: Schema::parse(&text).ok()? })
        };
        let partial = self.first.get_or_init(compile).as_ref()?;
        if partial.name != schema || names.iter().any(|name| !partial.elements.contains(*name)) {
            return None;
        }

        let (valid, messages) = partial.compiled.validate(&mut Tree::build(document)?);
        (valid? && messages.is_empty()).then_some(Verdict { valid: true, messages })
    }

    /// Compiles a whole schema. The error has the reasons.
    fn compile(&self, schema: &str) -> Result<Schema, Vec<Message>> {
        let file = self.folder_of(schema).join(format!("{schema}.rng"));
        let simplified = core_cib::schema::simplified(schema, &|file| self.source(schema, file));
        // errors in a schema are reported for its files
        let compiled = simplified.and_then(|text| Schema::parse(&text).ok());
        compiled.map_or_else(|| Schema::load(&file), Ok).map_err(|mut messages| {
            messages.push(error_message(format!("Could not find/parse {}", file.display())));
            messages
        })
    }

    /// Returns the folder with all files of a schema. Both have a `versions.rng`, and the installed one lacks the fetched names.
    fn folder_of(&self, schema: &str) -> &Path {
        let is_in = |folder: &Path| folder.join(format!("{schema}.rng")).exists();
        if is_in(&self.fetched) && !is_in(&self.path) { &self.fetched } else { &self.path }
    }
}

fn error_message(text: String) -> Message {
    Message::new(Severity::Error, text)
}

const TOO_DEEP: &str = "a document nests deeper than libxml2 goes";

impl Engine for Folder {
    /// Compiles a schema at its first use and validates a document with it. If the schema can't be compiled or libxml2
    /// fails, the document counts as invalid, with an error message.
    fn validate(&self, subject: Subject<'_>, schema: &str) -> Verdict {
        let mut schemas = self.schemas.borrow_mut();
        if let Subject::Tree(document) = subject
            && schemas.is_empty()
            && let Some(verdict) = self.accept_quickly(document, schema)
        {
            return verdict;
        }

        let compiled = match schemas.entry(schema.to_owned()) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(place) => match self.compile(schema) {
                Ok(compiled) => place.insert(compiled),
                Err(messages) => return Verdict { valid: false, messages },
            },
        };
        let tree = match subject {
            Subject::Tree(document) => Tree::build(document),
            Subject::Text { name, text } => Tree::parse(name, text),
        };
        let Some(mut tree) = tree else {
            return Verdict { valid: false, messages: vec![error_message(TOO_DEEP.to_owned())] };
        };
        let (valid, mut messages) = compiled.validate(&mut tree);
        if valid.is_none() {
            messages.push(error_message("Internal libxml error during validation".to_owned()));
        }
        Verdict { valid: valid.unwrap_or(false), messages }
    }

    fn source(&self, schema: &str, file: &str) -> Option<String> {
        fs::read_to_string(self.folder_of(schema).join(file)).ok()
    }

    fn transform(&self, document: &Document, stylesheet: &str) -> (Option<Document>, Vec<Message>) {
        match Tree::build(document) {
            Some(tree) => stylesheet::transform(&self.path.join(format!("{stylesheet}.xsl")), tree),
            None => (None, vec![error_message(TOO_DEEP.to_owned())]),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    /// Writes schemas that refer to one `versions.rng`, which allows the names of all of them.
    fn write_schemas(folder: &Path, versions: &[&str]) {
        let write = |name: &str, start: &str| {
            let text =
                format!(r#"<grammar xmlns="http://relaxng.org/ns/structure/1.0"><start>{start}</start></grammar>"#);
            fs::write(folder.join(name), text).unwrap();
        };

        let mut values = String::new();
        for version in versions {
            write(
                &format!("pacemaker-{version}.rng"),
                "<element name='cib'><externalRef href='versions.rng'/></element>",
            );
            values += &format!("<value>pacemaker-{version}</value>");
        }
        write("versions.rng", &format!("<attribute name='validate-with'><choice>{values}</choice></attribute>"));
    }

    #[test]
    fn no_cib_is_valid_until_the_files_of_its_schema_are_back() {
        let folder = tempfile::tempdir().unwrap();
        let cib = Document::parse("<cib validate-with='pacemaker-3.9'/>", Limits::default()).unwrap();

        for name in ["pacemaker-3.9.rng", "versions.rng"] {
            write_schemas(folder.path(), &["3.9"]);
            let schemas = Folder::open(folder.path()).unwrap();

            fs::write(folder.path().join(name), "<broken").unwrap();
            assert!(!schemas.is_valid(&cib), "{name} is broken");
            fs::remove_file(folder.path().join(name)).unwrap();
            assert!(!schemas.is_valid(&cib), "{name} is missing");
            assert!(schemas.take_messages().iter().any(|message| message.text.starts_with("Could not find/parse")));

            write_schemas(folder.path(), &["3.9"]);
            assert!(schemas.is_valid(&cib), "{name} is back");
        }
    }

    #[test]
    fn fetched_schemas_validate_with_their_own_files() {
        let (installed, fetched) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        write_schemas(installed.path(), &["2.9", "2.10", "3.9"]);
        fs::write(installed.path().join("upgrade-2.10.xsl"), "").unwrap();
        write_schemas(fetched.path(), &["3.10", "4.0"]);

        for version in ["3.9", "3.10", "4.0"] {
            let folder = Folder { fetched: fetched.path().to_owned(), ..Folder::at(installed.path()) };
            let schemas = folder.into_schemas().unwrap();
            let cib = |content: &str| {
                let text = format!("<cib validate-with='pacemaker-{version}'>{content}</cib>");
                Document::parse(&text, Limits::default()).unwrap()
            };

            assert!(schemas.is_valid(&cib("")), "{version}: {:?}", schemas.take_messages());
            assert!(schemas.accept(&cib("")).is_ok(), "{version}");
            assert!(!schemas.is_valid(&cib("<unknown/>")), "{version}");
        }
    }
}

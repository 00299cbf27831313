//! Validation and upgrades of CIBs with the available schemas.

use crate::schema::{
    Catalogue, Engine, Line, MESSAGES_MAX, Message, NONE, Severity, Subject, UpgradeMode, message::DOCUMENT_LOG,
    parts::Parts, remembered::Remembered,
};
use crate::{CibError, Upgraded};
use core_types::Release;
use core_xml::Document;
use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    sync::Arc,
};

/// Number of attributes in status sections that take as long to validate as it takes to find out what the schema allows there.
const STATUS_MIN: usize = 5000;

/// A catalogue of schemas with the engine that applies them.
#[derive(Debug)]
pub struct Schemas<E> {
    catalogue: Catalogue,
    engine: E,
    release: Release,
    lines: RefCell<Vec<Line>>,
    /// Independent parts by schema, if known.
    parts: RefCell<BTreeMap<String, Option<Arc<Parts>>>>,
    /// How many more attributes of status sections are validated before they are skipped.
    status_budget: Cell<usize>,
    pub(crate) remembered: RefCell<Option<Remembered>>,
}

impl<E: Engine> Schemas<E> {
    /// Creates schemas from a catalogue and an engine.
    #[must_use]
    pub fn new(catalogue: Catalogue, engine: E) -> Schemas<E> {
        Schemas {
            catalogue,
            engine,
            release: Release::OLDEST,
            lines: RefCell::default(),
            parts: RefCell::default(),
            status_budget: Cell::new(STATUS_MIN),
            remembered: RefCell::default(),
        }
    }

    /// Sets the release by whose rules a CIB with these schemas changes. The default is the oldest one.
    #[must_use]
    pub fn for_release(self, release: Release) -> Schemas<E> {
        Schemas { release, ..self }
    }

    /// Returns the catalogue.
    #[must_use]
    pub fn catalogue(&self) -> &Catalogue {
        &self.catalogue
    }

    pub(crate) fn engine(&self) -> &E {
        &self.engine
    }

    /// Returns and clears the messages for a log or standard error, at most [`MESSAGES_MAX`]: why a CIB is invalid, and what an
    /// upgrade did. Leaves out the steps of upgrades.
    pub fn take_messages(&self) -> Vec<Message> {
        self.take_lines().into_iter().filter(|line| !line.is_step()).map(|line| line.message).collect()
    }

    /// Returns and clears all messages, with the reference's functions that log them.
    pub fn take_lines(&self) -> Vec<Line> {
        self.lines.take()
    }

    /// Queues a message for [`Schemas::take_messages`] as one of the validator or a stylesheet.
    pub(crate) fn add_message(&self, message: Message) {
        self.add_message_as(DOCUMENT_LOG, message);
    }

    /// Queues a message with the name of the reference's function that logs it. Drops it if [`MESSAGES_MAX`] are
    /// queued; the steps of upgrades do not count and are never dropped.
    pub(crate) fn add_message_as(&self, function: &'static str, message: Message) {
        let mut lines = self.lines.borrow_mut();
        let line = Line { function, message };
        // the few steps of upgrades do not count
        if lines.len() < MESSAGES_MAX
            || line.is_step()
            || lines.iter().filter(|line| !line.is_step()).count() < MESSAGES_MAX
        {
            lines.push(line);
        }
    }

    /// Validates a document against every schema and returns all messages. The reference prints them for a CIB that
    /// names no schema.
    #[must_use]
    pub fn validate_against_all(&self, subject: Subject<'_>) -> Vec<Message> {
        let names = self.catalogue.schemas().iter().map(|schema| schema.name.as_str()).filter(|name| *name != NONE);
        names.flat_map(|name| self.engine.validate(subject, name).messages).collect()
    }

    /// Returns whether a CIB matches the schema that it names (`validate_xml()`). A CIB that names none is valid. A CIB that
    /// names an unknown schema is invalid.
    #[must_use]
    pub fn is_valid(&self, document: &Document) -> bool {
        let short = self.without_status(document);
        self.matches_named_schema(document, Subject::Tree(short.as_ref().unwrap_or(document)))
    }

    /// Returns a copy of a CIB without the content of its status section, if the schema allows anything there. Returns `None`
    /// until the sections so far had [`STATUS_MIN`] attributes.
    fn without_status(&self, document: &Document) -> Option<Document> {
        let root = document.root();
        let status = document.child(root, Some("status"))?;
        document.first_child(status)?;

        let budget = self.status_budget.get();
        let left = budget - document.attributes_within(status).take(budget).count();
        self.status_budget.set(left);
        if left > 0 {
            return None;
        }

        let place = self.catalogue.index_of(document.attribute(root, "validate-with"))?;
        self.parts(self.catalogue.name(Some(place)))?;
        Some(document.extract_without(root, status))
    }

    /// Returns [`Schemas::is_valid`] for a CIB that matched its schema before the changes that its document tracks.
    /// Skips unchanged parts if they cannot affect the result.
    #[must_use]
    pub fn is_still_valid(&self, document: &Document) -> bool {
        self.is_changed_part_valid(document).unwrap_or(false) || self.is_valid(document)
    }

    /// Validates only the changes; `None` if that is not enough.
    fn is_changed_part_valid(&self, document: &Document) -> Option<bool> {
        let place = self.catalogue.index_of(document.attribute(document.root(), "validate-with"))?;
        let name = self.catalogue.name(Some(place));
        let parts = self.parts(name)?;
        let valid = parts.only_allowed_values_changed(document, &|file| self.engine.source(name, file))
            || self.engine.validate(Subject::Tree(&parts.excerpt(document)?), name).valid;
        if valid {
            self.warn_if_deprecated(name);
        }
        Some(valid)
    }

    /// Queues a warning if the schema is `pacemaker-next`.
    fn warn_if_deprecated(&self, name: &str) {
        if name == "pacemaker-next" {
            let text = "The pacemaker-next schema is deprecated and will be removed in a future release.";
            self.add_message(Message::new(Severity::Warning, text));
        }
    }

    /// Returns the independent parts of a schema, or `None` if they cannot be determined. Reads each schema only once.
    fn parts(&self, schema: &str) -> Option<Arc<Parts>> {
        let mut known = self.parts.borrow_mut();
        let read = || Parts::of(schema, &|file| self.engine.source(schema, file)).map(Arc::new);
        known.entry(schema.to_owned()).or_insert_with(read).clone()
    }

    /// Returns the same as [`Schemas::is_valid`] for a CIB from a file. Messages contain line numbers.
    #[must_use]
    pub fn is_text_valid(&self, document: &Document, name: &str, text: &str) -> bool {
        self.matches_named_schema(document, Subject::Text { name, text })
    }

    /// Validates `subject` against the schema in the `validate-with` of `document`. Returns true without that
    /// attribute, and false if it names an unknown schema.
    fn matches_named_schema(&self, document: &Document, subject: Subject<'_>) -> bool {
        let Some(name) = document.attribute(document.root(), "validate-with") else { return true };
        self.catalogue.index_of(Some(name)).is_some_and(|place| self.matches_schema(subject, place))
    }

    /// Validates `subject` against the schema at an index of the catalogue and queues the validator's messages.
    /// Everything matches the schema `none`.
    #[must_use]
    pub fn matches_schema(&self, subject: Subject<'_>, place: usize) -> bool {
        let name = self.catalogue.name(Some(place));
        if name == NONE {
            return true;
        }
        self.warn_if_deprecated(name);
        let verdict = self.engine.validate(subject, name);
        verdict.messages.into_iter().for_each(|message| self.add_message(message));
        verdict.valid
    }
}

impl<E: Engine> crate::Schemas for Schemas<E> {
    fn is_valid(&self, cib: &Document) -> bool {
        Schemas::is_valid(self, cib)
    }

    fn is_still_valid(&self, cib: &Document) -> bool {
        Schemas::is_still_valid(self, cib)
    }

    fn allows_change_origin(&self, schema: &str) -> bool {
        self.catalogue.allows_change_origin(schema)
    }

    fn release(&self) -> Release {
        self.release
    }

    fn upgrade(&self, cib: &Document, newest: Option<&str>) -> Result<Option<Upgraded>, CibError> {
        let newest = newest.and_then(|newest| self.catalogue.index_of(Some(newest)));
        let current =
            cib.attribute(cib.root(), "validate-with").map_or(Some(0), |name| self.catalogue.index_of(Some(name)));
        let update = self.update(cib, newest, UpgradeMode::Transform);
        if update.best > current {
            return Ok(Some(Upgraded { transformed: update.transformed, schema: update.schema }));
        }
        update.outcome.map(|()| None)
    }
}

//! Upgrades a CIB to a newer schema (`update_validation()`).

use crate::CibError;
use crate::schema::{Catalogue, Engine, Message, Schemas, Severity, Subject};
use core_xml::Document;
use std::borrow::Cow;

/// The reference's function that logs the steps of an upgrade.
const UPDATE: &str = "update_validation";
/// See [`UPDATE`]; for stylesheets.
const APPLY: &str = "apply_upgrade";

/// The way in which a newer schema is selected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpgradeMode {
    /// Use only schemas that the unchanged CIB matches.
    AsItIs,
    /// Transform the CIB with stylesheets if necessary.
    Transform,
}

/// The result of an upgrade.
#[derive(Clone, Debug)]
pub struct Update {
    /// The transformed CIB; `None` if no transformation was necessary. It may be set even if a later step failed.
    pub transformed: Option<Document>,
    /// New value for the CIB's `validate-with`; `None` if it stays the same.
    pub schema: Option<String>,
    /// Index of the newest schema that was reached. 0 is the first schema, or none at all.
    pub best: Option<usize>,
    /// The reason why the upgrade stopped: [`CibError::Schema`] or [`CibError::Transform`]. `Ok` if there is no newer schema.
    pub outcome: Result<(), CibError>,
}

impl Update {
    /// Returns the transformed CIB, or else a copy of the original `document`, with the new `validate-with`.
    #[must_use]
    pub fn applied_to(self, document: &Document) -> Document {
        let mut document = self.transformed.unwrap_or_else(|| document.clone());
        if let Some(schema) = self.schema {
            document.set_attribute(document.root(), "validate-with", &schema);
        }
        document
    }
}

impl<E: Engine> Schemas<E> {
    /// Upgrades a CIB to the newest schema that it matches, if necessary after transformations, but not beyond `newest`. Starts
    /// from the schema that it names, or else the first that it matches.
    #[must_use]
    pub fn update(&self, document: &Document, newest: Option<usize>, mode: UpgradeMode) -> Update {
        let named = document.attribute(document.root(), "validate-with");
        let start = named.and_then(|name| self.catalogue().index_of(Some(name)));
        let Some(latest) = self.catalogue().latest().filter(|latest| start < Some(*latest)) else {
            return Update { transformed: None, schema: None, best: start, outcome: Ok(()) };
        };
        // The first schema means "no limit", as in the reference.
        let newest = newest.filter(|newest| *newest > 0);
        let mut upgrader = Upgrader { schemas: self, given: document, transformed: None, best: 0, outcome: Ok(()) };
        let first = match (start, mode) {
            (Some(start), UpgradeMode::AsItIs) => {
                upgrader.best = start;
                start + 1
            }
            (start, _) => start.unwrap_or(0),
        };
        upgrader.run(first, latest, newest, mode);
        let Upgrader { transformed, best, outcome, .. } = upgrader;
        let schema = (best > 0 && Some(best) > start).then(|| {
            let (from, to) = (named.unwrap_or("<none>"), self.catalogue().name(Some(best)));
            let done = if mode == UpgradeMode::Transform { "Transformed" } else { "Upgraded" };
            let text = format!("{done} the configuration from {from} to {to}");
            self.add_message_as(UPDATE, Message::new(Severity::Info, text));
            to.to_owned()
        });
        Update { transformed, schema, best: Some(best), outcome }
    }
}

/// A single upgrade of a CIB.
struct Upgrader<'a, E> {
    schemas: &'a Schemas<E>,
    given: &'a Document,
    transformed: Option<Document>,
    best: usize,
    outcome: Result<(), CibError>,
}

impl<'a, E: Engine> Upgrader<'a, E> {
    fn catalogue(&self) -> &Catalogue {
        self.schemas.catalogue()
    }

    fn schema_name(&self, place: usize) -> &'a str {
        self.schemas.catalogue().name(Some(place))
    }

    /// Returns the CIB after the last successful transformation, or else the original one.
    fn document(&self) -> &Document {
        self.transformed.as_ref().unwrap_or(self.given)
    }

    /// Goes through the schemas from index `first` to `latest`, and sets `best` and `outcome`. Tries each one until one
    /// matches. After that, stops at the first that does not match, or at the limit `newest`.
    fn run(&mut self, first: usize, latest: usize, newest: Option<usize>, mode: UpgradeMode) {
        let mut at = first;
        // whether the CIB went unchanged from the previous schema to this one
        let mut is_unchanged = false;
        while at <= latest {
            let name = self.schema_name(at);
            self.log(Severity::Debug, format!("Testing '{name}' validation ({at} of {latest})"));
            let is_valid = self.is_valid(self.document(), at);
            match (is_valid, std::mem::take(&mut is_unchanged)) {
                (true, true) => self.log(Severity::Debug, format!("Configuration valid for schema: {name}")),
                (true, false) => {}
                (false, true) => self.log(Severity::Info, format!("Configuration not valid for schema: {name}")),
                (false, false) => self.log(Severity::Trace, format!("{name} validation failed")),
            }
            if !is_valid {
                if self.best > 0 {
                    break;
                }
                self.outcome = Err(CibError::Schema);
                at += 1;
                continue;
            }
            self.outcome = Ok(());
            self.best = at;
            if mode == UpgradeMode::AsItIs {
                at += 1;
                continue;
            }
            let Some(next) = self.catalogue().schemas()[at].next else {
                self.log(Severity::Trace, format!("Stopping at {name}"));
                break;
            };
            if let Some(newest) = newest.filter(|newest| at == *newest || next > *newest) {
                let text = format!("Upgrade limit reached at {name} (lpc={at}, next={next}, max={newest})");
                self.log(Severity::Trace, text);
                break;
            }
            at = match self.upgrade_to_next(at, next) {
                Ok(unchanged) => {
                    is_unchanged = unchanged;
                    next
                }
                Err(error) => {
                    self.outcome = Err(error);
                    at + 1
                }
            };
        }
    }

    /// Transforms a CIB from one schema to the next if necessary. Returns true if the CIB may match the next schema unchanged.
    fn upgrade_to_next(&mut self, at: usize, next: usize) -> Result<bool, CibError> {
        let (schemas, engine) = (self.schemas, self.schemas.engine());
        let (name, next_name) = (self.schema_name(at), self.schema_name(next));
        let is_valid = || engine.validate(Subject::Tree(self.document()), next_name).valid;
        let Some(upgrade) = schemas.catalogue().schemas()[at].upgrade.as_ref().filter(|_| !is_valid()) else {
            self.log(Severity::Debug, format!("{name}-style configuration is also valid for {next_name}"));
            return Ok(true);
        };
        let files: Vec<String> = upgrade.main.iter().map(|stylesheet| format!("{stylesheet}.xsl")).collect();
        let files = files.join(", ");
        let text = format!("Upgrading {name}-style configuration to {next_name} with {files}");
        self.log(Severity::Debug, text);
        let phase = |phase: &str, stylesheet: &str| {
            let text = format!("Upgrading {name}-style configuration, {phase} phase with {stylesheet}.xsl");
            schemas.add_message_as(APPLY, Message::new(Severity::Debug, text));
        };
        let before_main = upgrade.enter.as_ref().and_then(|enter| {
            phase("pre-upgrade", enter);
            self.transform_optionally("enter", enter, self.document())
        });
        let leave = upgrade.leave.as_ref().filter(|_| before_main.is_some());
        let mut upgraded = Cow::Borrowed(before_main.as_ref().unwrap_or(self.document()));
        for stylesheet in &upgrade.main {
            phase("main", stylesheet);
            let Some(transformed) = self.transform(&upgraded, stylesheet) else {
                self.log(Severity::Error, format!("Transformation {stylesheet}.xsl failed"));
                return Err(CibError::Transform);
            };
            upgraded = Cow::Owned(transformed);
        }
        let after_main = leave.and_then(|leave| {
            phase("post-upgrade", leave);
            self.transform_optionally("leave", leave, &upgraded)
        });
        let upgraded = after_main.unwrap_or(upgraded.into_owned());
        if !self.is_valid(&upgraded, next) {
            self.log(Severity::Error, format!("Transformation {files} did not produce a valid configuration"));
            return Err(CibError::Schema);
        }
        self.log(Severity::Info, format!("Transformation {files} successful"));
        self.transformed = Some(upgraded);
        self.best = next;
        Ok(false)
    }

    /// Applies a stylesheet that may fail without ending the upgrade. Queues a warning and returns `None` if it fails.
    fn transform_optionally(&self, phase: &str, stylesheet: &str, document: &Document) -> Option<Document> {
        let transformed = self.transform(document, stylesheet);
        if transformed.is_none() {
            let text = format!("Upgrade-{phase} transformation {stylesheet}.xsl failed");
            self.schemas.add_message_as(APPLY, Message::new(Severity::Warning, text));
        }
        transformed
    }

    /// Applies a stylesheet and queues its messages. Returns `None` if it fails.
    fn transform(&self, document: &Document, stylesheet: &str) -> Option<Document> {
        let (transformed, messages) = self.schemas.engine().transform(document, stylesheet);
        messages.into_iter().for_each(|message| self.schemas.add_message(message));
        transformed
    }

    /// Validates a CIB against the schema at an index of the catalogue, and queues the validator's messages.
    fn is_valid(&self, document: &Document, place: usize) -> bool {
        self.schemas.matches_schema(Subject::Tree(document), place)
    }

    /// Queues a message as one of the reference's `update_validation()`.
    fn log(&self, severity: Severity, text: String) {
        self.schemas.add_message_as(UPDATE, Message::new(severity, text));
    }
}

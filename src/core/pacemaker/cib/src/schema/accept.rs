//! Checks whether a CIB's schema is new enough to work with (`cli_config_update()`).

use crate::schema::{Engine, Message, NONE, Schemas, Severity};
use core_xml::Document;

/// The decision about a CIB that a program wants to use.
#[derive(Clone, Debug)]
pub enum Acceptance {
    /// Use the CIB as it is.
    AsItIs,
    /// Use the CIB as it is. It may be invalid, because it names no schema.
    Unchecked,
    /// Use this upgraded CIB.
    Upgraded(Document),
}

/// The reason why a CIB cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The CIB matches neither the schema that it names nor a later one.
    #[error(
        "Cannot upgrade configuration (claiming schema {claimed}) to at least {minimum} because it does not validate \
         with any schema from {first} to {latest}"
    )]
    Invalid {
        /// Schema that the CIB names.
        claimed: String,
        /// Oldest accepted schema.
        minimum: String,
        /// First schema that was tried; `unknown` if the CIB names an unknown one.
        first: String,
        /// Last schema that was tried.
        latest: String,
    },
    /// The CIB could not be upgraded far enough.
    #[error(
        "Cannot upgrade configuration (claiming schema {claimed}) to at least {minimum} because it would not upgrade \
         past {reached}"
    )]
    Stuck {
        /// Schema that the CIB names.
        claimed: String,
        /// Oldest accepted schema.
        minimum: String,
        /// Newest schema that the upgrade reached.
        reached: String,
    },
}

impl<E: Engine> Schemas<E> {
    /// Checks a CIB by the index of the schema that it names. Returns `None` if it needs an upgrade.
    #[must_use]
    pub fn accept_schema(&self, place: Option<usize>) -> Option<Acceptance> {
        let catalogue = self.catalogue();
        if place < catalogue.minimum() {
            return None;
        }
        Some(if catalogue.name(place) == NONE { Acceptance::Unchecked } else { Acceptance::AsItIs })
    }

    /// Checks a CIB, and upgrades it if necessary.
    ///
    /// # Errors
    /// [`Refusal`] if the schema is too old and the CIB cannot be upgraded.
    pub fn accept(&self, document: &Document) -> Result<Acceptance, Refusal> {
        let catalogue = self.catalogue();
        let named = document.attribute(document.root(), "validate-with");
        let (place, minimum) = (catalogue.index_of(named), catalogue.minimum());
        if let Some(acceptance) = self.accept_schema(place) {
            return Ok(acceptance);
        }
        let claimed = named.unwrap_or("(none)").to_owned();
        let update = self.update_fully(document);
        let text = |text: &str| text.to_owned();
        if update.best < minimum {
            let (minimum, latest) = (text(catalogue.name(minimum)), text(catalogue.latest_name()));
            return Err(if update.best < place || place.is_none() {
                Refusal::Invalid { claimed, minimum, first: text(catalogue.name(place)), latest }
            } else {
                let reached = update.schema.as_deref().or(named).unwrap_or("unspecified version");
                Refusal::Stuck { claimed, minimum, reached: text(reached) }
            });
        }
        let reached = catalogue.name(update.best);
        let message = format!("Configuration with schema {claimed} was internally upgraded to");
        self.add_message(if update.best < catalogue.latest() {
            Message::new(Severity::Warning, format!("{message} acceptable (but not most recent) {reached}"))
        } else {
            Message::new(Severity::Info, format!("{message} latest version {reached}"))
        });
        Ok(Acceptance::Upgraded(update.applied_to(document)))
    }
}

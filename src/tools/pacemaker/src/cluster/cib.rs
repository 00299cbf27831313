//! The CIB that the environment selects, with the tools' messages and exit codes.

use crate::base::{Explain, Failure, Outcome, Output};
use core_messages::exit;
use core_status::Status;
use core_types::{Change, Release};
use core_xml::Document;

pub(crate) use pacemaker_admin::cib::{Cib, NO_CIB, empty, schemas, selected_file};

/// The reason why a command needs `--force`, if it has no better one.
pub(crate) const DANGEROUS: &str = "The supplied command is considered dangerous.";

/// Does the work of the tool `name` with the CIB. A file changes only if all of it succeeds.
pub(crate) fn with(
    name: &str,
    output: &mut Output,
    release: Release,
    work: impl FnOnce(&mut Cib, &mut Output) -> Outcome,
) -> Outcome {
    let mut cib = Cib::open(selected_file(), name, output.log(), release).or_fail(NO_CIB)?;
    let outcome = work(&mut cib, output);
    if let (Err(_), Cib::File(_, schemas)) = (&outcome, &cib) {
        schemas.take_messages().iter().for_each(|message| output.error(message));
    }
    outcome.and_then(|()| save(cib, release))
}

/// Writes a file if it has changed.
pub(crate) fn save(cib: Cib, release: Release) -> Outcome {
    cib.save(release).map_err(|reason| Failure::new(exit::IO, reason))
}

/// Returns the whole CIB that the environment selects. The reason of a failure begins with `label`.
pub(crate) fn read(name: &str, label: &str, output: &Output, release: Release) -> Outcome<Document> {
    let whole = Cib::open(selected_file(), name, output.log(), release).and_then(|cib| Ok(cib.into_whole()?));
    whole.or_fail(label).map_err(|failure| {
        if release.has(Change::UnreadCibHasItsCause) { failure } else { Failure { code: exit::NO_INPUT, ..failure } }
    })
}

/// Reads the cluster's current state from a CIB, which is upgraded if its schema is old.
pub(crate) fn status_of(cib: Document, release: Release) -> Outcome<Status> {
    pacemaker_admin::cib::status_of(cib, release).map_err(|refusal| Failure::new(exit::CONFIGURATION, refusal))
}

/// Returns the word before the errors of `cibadmin` or `crm_shadow`.
pub(crate) fn error_prefix(name: &'static str, release: Release) -> &'static str {
    if release.has(Change::CibToolsNameThemselves) { name } else { "" }
}

/// Returns the sentence that demands `--force`.
pub(crate) fn force_hint(victim: &str) -> String {
    format!("To prevent accidental destruction of the {victim}, the --force flag is required in order to proceed.")
}

//! Checks a configuration against its schema and with the scheduler, for `crm_verify` and `pcmk_verify()`.

use crate::{cib, input::Origin};
use core_scheduler::{Constraints, Settings, errors_and_warnings, schedule};
use core_schema::Message;
use core_types::{Level, LogLine, Release};
use core_xml::Document;

/// The problem of a CIB that violates its schema.
pub const INVALID: &str = "CIB did not pass schema validation";

/// Returns the errors and warnings. A CIB with an origin is validated first, and what violates the schema goes to `show`
/// at once.
pub fn problems_in(
    mut cib: Document,
    origin: Option<Origin>,
    show: impl FnMut(&Message),
    release: Release,
) -> Vec<LogLine> {
    let has_status = cib.child(cib.root(), Some("status")).is_some();
    if !has_status {
        cib.append_element(cib.root(), "status");
    }
    if let Some(Err(faults)) = origin.map(|origin| origin.validate(&cib, &cib::schemas(release))) {
        faults.iter().for_each(show);
        return vec![LogLine::new(Level::Error, "main", INVALID)];
    }
    match cib::status_of(cib, release) {
        Ok(status) if has_status => errors_and_warnings(schedule(status, Settings::default()).status(), true),
        // crmsh checks a bare configuration, for which a plan would fence all nodes
        Ok(status) => errors_and_warnings(&Constraints::read(status).status, false),
        Err(refusal) => vec![LogLine::new(Level::Error, "main", refusal.to_string())],
    }
}

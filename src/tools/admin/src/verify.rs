//! Checks a configuration against its schema and with the scheduler, for `crm_verify` and `pcmk_verify()`.

use crate::{cib, input::Origin};
use core_admin::slips;
use core_cib::schema::Message;
use core_cib_model::options::{self, Daemon, Description};
use core_scheduler::{Constraints, Settings, errors_and_warnings, ignored_settings, schedule};
use core_status::{Input, Status};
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

/// Returns a warning for each value that Pacemaker accepts, but probably not as it was meant. Each starts with its place in
/// the origin, if that is known. Warnings about Systole's own settings that have no effect follow.
pub fn slips_in(cib: &Document, origin: &Origin, release: Release) -> Vec<String> {
    let options = options::of(Daemon::Controller, release).chain(options::of(Daemon::Scheduler, release));
    let options = options.flat_map(|option| Description::of(option).spellings(release));
    let options: Vec<_> = options.map(|(option, _)| (option.name, option.kind)).collect();

    let text = origin.text();
    let mut warnings = Vec::new();
    for (line, character) in slips::invisible_in_tags(&text) {
        warnings.push(format!("{}: a tag contains {character}. Replace it with a plain space", origin.place(line)));
    }
    for slip in slips::find(cib, &options, &sys_cib::now().for_release(release)) {
        let place = slips::line_of(&text, &slip.id).map(|line| origin.place(line) + ": ");
        warnings.push(format!("{}{slip}", place.unwrap_or_default()));
    }

    warnings.extend(ignored_settings(&Status::read(Input::new(cib.clone(), sys_cib::now(), release))));
    warnings
}

//! Keeps a temporary move away from nodes on which `cluster-status verify` has found a defect.

use crate::cluster::attributes::Attributes;
use core_admin::pin::{Pin, replaced_by};
use core_diagnosis::{NodeReport, Silence, Source, Survey, Unanswered, find_known_defects, merge_reports};
use core_status::Status;
use core_types::paths;
use std::{fs, io::ErrorKind, path::Path};

/// Returns why the cluster must not follow some pins: a known defect, or a source of defects that does not answer.
pub(super) fn find_objection(status: &Status, pins: &[Pin<'_>]) -> Option<String> {
    let values = Attributes::connect().and_then(|mut daemon| daemon.query(NodeReport::ATTRIBUTE, None));
    let values = values.map_err(|error| Unanswered(Source::Attributes, Silence::Failed(error.to_string())));
    let stored =
        [paths::JOURNAL, paths::STATE].map(|directory| match fs::read(Path::new(directory).join(Survey::DEFECTS)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
            content => content.map_err(|error| Unanswered(Source::Defects, Silence::Failed(error.to_string()))),
        });
    let (reports, unanswered) = merge_reports(values, stored);

    let mut cib = status.input.cib.clone();
    let section = status.input.section("constraints")?;
    for old in replaced_by(status, pins) {
        status.input.cib.with_id(&old.id()).iter().for_each(|element| cib.remove(*element));
    }
    for constraint in pins.iter().map(|pin| pin.constraint("Promoted")) {
        cib.insert_copy(section, None, &constraint, constraint.root());
    }
    let defect = find_known_defects(&status.input, cib, reports).into_iter().next();
    defect.or(unanswered.first().map(ToString::to_string))
}

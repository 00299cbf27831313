//! Keeps a temporary move away from nodes on which `cluster-status verify` has found a defect.

use crate::cluster::attributes::Attributes;
use core_admin::pin::{Pin, with_pins};
use core_diagnosis::{NodeReport, Silence, Source, Survey, Unanswered, find_known_defects, merge_reports};
use core_status::Status;
use core_types::paths;
use std::path::Path;

/// Returns why the cluster must not follow some pins: a known defect, or something that keeps this user from finding out.
pub(super) fn find_objection(status: &Status, pins: &[Pin<'_>]) -> Option<String> {
    let cib = match with_pins(status, pins) {
        Ok(cib) => cib,
        Err(reason) => return Some(reason.to_owned()),
    };

    let values = Attributes::connect().and_then(|mut daemon| daemon.query(NodeReport::ATTRIBUTE, None));
    let values = values.map_err(|error| Unanswered(Source::Attributes, Silence::Failed(error.to_string())));
    let stored = Survey::read_defects(Path::new(paths::JOURNAL), sys_os::read_untrusted_file);
    let (reports, unanswered) = merge_reports(values, stored);

    let defect = find_known_defects(&status.input, cib, reports).into_iter().next();
    defect.or(unanswered.first().map(ToString::to_string))
}

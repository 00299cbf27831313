//! Judges the number of Corosync's links.
//!
//! DLM has connections of its own, and relies on Corosync to exclude a node that it cannot reach. Over TCP, it only uses the first
//! link. If a second one keeps that node in the cluster, nobody is fenced, and the locks wait for ever.

use super::DlmProtocol;
use crate::{
    Finding, Severity,
    readiness::subjects::{agent_name, configured},
};
use core_status::Status;

/// Returns whether a resource runs DLM or needs it.
fn needs_dlm(status: &Status) -> bool {
    configured(status).into_iter().any(|rsc| match agent_name(status, rsc).trim_end_matches(".service") {
        "Filesystem" => status.parameters(rsc, None).get("fstype").is_some_and(|kind| kind == "gfs2"),
        agent => ["controld", "dlm", "lvmlockd", "clvm"].contains(&agent),
    })
}

/// Finds a single link, or several of which DLM only uses one.
pub(super) fn find(status: &Status, links: usize, dlm: Option<DlmProtocol>) -> Option<Finding> {
    let may_use_tcp = dlm.map_or_else(|| needs_dlm(status), |protocol| protocol == DlmProtocol::Tcp);

    if links == 1 {
        let text = "Corosync has a single link: one broken network gets nodes fenced";
        let advice = if may_use_tcp {
            "Make the link a bond. Add no second link while DLM uses TCP: its locks would hang when the first one fails"
        } else {
            "Give each node a ring1_addr on another network in corosync.conf, unless the link is a bond"
        };
        // The link may be a bond already.
        return Some(Finding::new(Severity::Ok, "single-link", "", text).advise(advice));
    }

    (links > 1 && may_use_tcp).then(|| {
        // Where DLM does not run, its protocol is only a guess.
        let severity = if dlm.is_some() { Severity::Warning } else { Severity::Ok };
        let text = "DLM over TCP only uses Corosync's first link: if that fails, no node is fenced, and shared file systems hang";
        Finding::new(severity, "dlm-link", "", text).advise("Give Corosync a single link, on a bond of the networks")
    })
}

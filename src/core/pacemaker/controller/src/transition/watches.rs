//! Tells the administrator that a changed `monitor-on-exit` does not reach the monitors that already run. Upstream has no counterpart.

use crate::{context::Context, diff::Found};
use core_agents::MonitorOnExit;
use core_cib_model::patchset::Change;
use core_types::Level;
use core_xml::Document;

/// Returns whether a change sets or deletes `monitor-on-exit`, other than together with a new resource.
fn changes_setting(document: &Document, change: Change<'_>) -> bool {
    if !change.path.starts_with("/cib/configuration") {
        return false;
    }
    let content = || document.walk(change.element()).nodes();
    let has_pair = content().any(|element| document.attribute(element, "name") == Some(MonitorOnExit::NAME));
    let has_resource = content().any(|element| document.is_named(element, "primitive"));

    // A deletion shows only the id, which the usual tools end with the name.
    (has_pair && !has_resource) || change.path.contains(MonitorOnExit::NAME)
}

/// Logs a notice if the patchset in which something was `found` changes `monitor-on-exit`.
pub(super) fn log_late_setting(notification: &Document, found: &[Found], context: &mut Context) {
    let Some(patchset) = found.first().and_then(|found| notification.parent(found.change)) else { return };

    if Change::all_in(notification, patchset).any(|change| changes_setting(notification, change)) {
        let text = "A change of monitor-on-exit applies when the monitor is next started. To apply it now, run: crm_resource --refresh";
        context.log(Level::Notice, "monitor_on_exit", text);
    }
}

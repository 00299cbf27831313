//! Live migrations that have begun. Until `migrate_from`, only the source's history shows them, and fencing deletes that.
//!
//! Each controller keeps track of them: the owner of a remote target's connection may be lost, too, and any member may become the DC.

use super::state::{Executor, Route};
use crate::{cib::descendants, context::Context};
use core_agents::ExecStatus;
use core_status::{Task, operation_key, split_operation_key};
use core_xml::{Document, XPath};
use std::collections::BTreeMap;

/// XPath condition for a result that shows its resource as inactive.
const IS_STOPPED: &str = "(@operation='stop' and @rc-code='0') or (@operation='monitor' and @rc-code='7')";

impl Executor {
    /// Records the migrations that begin in a change of the CIB.
    pub(crate) fn expect_arrivals(&mut self, notification: &Document) {
        for entry in descendants(notification, notification.root(), "lrm_rsc_op") {
            let text = |name| notification.attribute(entry, name);
            if let (Some(target), Some(source)) = (text("migrate_target"), text("migrate_source"))
                && let Some((resource, task, _)) = text("operation_key").and_then(split_operation_key)
                && Task::of(task) == Task::MigrateTo
                && notification.integer(entry, "op-status") == Some(ExecStatus::Pending as i32)
            {
                self.routes.insert(resource.to_owned(), Route { source: source.into(), target: target.into() });
            }
        }
    }

    /// Empties the histories that show a resource as inactive although it may have arrived from a fenced node. It is then probed.
    pub(crate) fn forget_arrivals(&mut self, source: &str, context: &mut Context) {
        let is_from_there = |(_, route): &(String, Route)| route.source == source;
        let routes: BTreeMap<_, _>;
        (routes, self.routes) = std::mem::take(&mut self.routes).into_iter().partition(is_from_there);
        for (resource, Route { target, .. }) in routes {
            if self.history(&target, &resource).map_or(context.leads, |history| !history.is_active()) {
                let last = XPath::literal(&operation_key(&resource, "last", 0));
                self.empty_history(&target, &resource, &format!("[lrm_rsc_op[@id={last}][{IS_STOPPED}]]"), context);
            }
        }
    }
}

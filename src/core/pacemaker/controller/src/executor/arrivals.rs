//! Live migrations to this controller's nodes. Until `migrate_from`, only the source's history tells of them, and fencing deletes that.

use super::{Executor, deletion::delete_history};
use crate::{Context, cib::descendants};
use core_agents::ExecStatus;
use core_messages::cib::CallOptions;
use core_status::split_operation_key;
use core_xml::Document;

impl Executor {
    /// Marks the histories of the resources whose migration begins in a change of the CIB. The next result there removes the mark.
    pub(crate) fn expect_arrivals(&mut self, notification: &Document) {
        for entry in descendants(notification, notification.root(), "lrm_rsc_op") {
            let text = |name| notification.attribute(entry, name);
            if let (Some(target), Some(source)) = (text("migrate_target"), text("migrate_source"))
                && let Some((resource, "migrate_to", _)) = text("operation_key").and_then(split_operation_key)
                && notification.integer(entry, "op-status") == Some(ExecStatus::Pending as i32)
                && let Some(history) = self.history_mut(target, resource)
            {
                history.expected_from = Some(source.to_owned());
            }
        }
    }

    /// Empties the histories of the resources that may have arrived from a fenced node, so that they are probed.
    pub(crate) fn forget_arrivals(&mut self, source: &str, context: &mut Context) {
        for (node, histories) in &mut self.histories {
            histories.retain(|resource, history| {
                let has_arrived =
                    history.expected_from.as_deref().is_some_and(|from| from.eq_ignore_ascii_case(source));
                if has_arrived {
                    let path = format!("{}/lrm_rsc_op", context.history_path(node, resource));
                    delete_history(format!("the history of {resource}"), path, CallOptions::empty(), context);
                }
                !has_arrived
            });
        }
    }
}

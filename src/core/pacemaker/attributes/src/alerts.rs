//! Decides when alerts about attributes are sent (`send_alert_attributes_value()`).
//!
//! Upstream writes an attribute as a whole, and each write sends an alert for every node that has an entry. The same alerts are sent
//! here, although only the differences are written.

use crate::{Action, Attributes, ValueChange};

impl Attributes {
    /// Queues the alerts for all attributes, as after an election, a refresh or a replaced status.
    pub(crate) fn queue_all_alerts(&mut self) {
        self.alerts.extend(self.table.names("").cloned());
    }

    /// Sends the queued alerts. An attribute whose dampening runs is queued again at its end.
    pub(crate) fn send_alerts(&mut self) {
        let mut changes = Vec::new();
        for name in std::mem::take(&mut self.alerts) {
            let Some(attribute) = self.table.attribute(&name) else { continue };
            if attribute.is_private || attribute.is_held() {
                continue;
            }

            for entry in attribute.values() {
                let Some(id) = self.nodes.id_of(&entry.host, entry.is_remote) else { continue };
                let value = entry.current().map(str::to_owned);
                changes.push(ValueChange { host: entry.host.clone(), id, name: name.clone(), value });
            }
        }
        changes.into_iter().for_each(|change| self.add_action(Action::Alert(change)));
    }
}

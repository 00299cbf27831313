//! Checks `totem.config_version`. Every node multicasts its version at each sync and after changes. A new node leaves
//! if another node has a higher version.

use crate::cmap::exec::{Item, MULTICAST, Multicast, number_in, reason};
use crate::service::{Guarantee, Host, Request, SyncStep, log};
use core_corosync_config::map::{Change, Value};
use core_types::mar::{MarName, RequestHeader};
use core_types::{CsError, NodeId};
use zerocopy::IntoBytes;

pub(crate) const KEY: &str = "totem.config_version";

#[derive(Debug, Default)]
pub(crate) struct ConfigVersion {
    local: u64,
    highest: u64,
    /// The number of members that came from the same ring, including this node. 0 in the first ring of a single node.
    transitional: usize,
    synced_before: bool,
}

impl ConfigVersion {
    /// Multicasts a change of the key. The reference reads the key while it is deleted, so the old value is used until
    /// the next sync.
    pub(crate) fn handle_key_change(&mut self, host: &mut dyn Host, change: &Change) {
        let value = change.new.as_ref().or(change.old.as_ref());
        self.local = version_in(value);
        if multicast_version(host, reason::NEW_CONFIG_VERSION, value).is_err() {
            log!(host, "CMAP", Error, "Can't inform other nodes about new config version");
        }
    }

    /// Reads the local version from the map and forgets those of other nodes. `transitional` is the number of members
    /// of the transitional configuration.
    pub(crate) fn sync_start(&mut self, host: &mut dyn Host, transitional: usize) {
        self.transitional = transitional;
        self.local = version_in(host.map().get(KEY));
        self.highest = self.local;
    }

    /// Multicasts the local version. Returns `Again` if totem does not accept the message.
    pub(crate) fn sync_process(&mut self, host: &mut dyn Host) -> SyncStep {
        let value = host.map().get(KEY).cloned();
        match multicast_version(host, reason::SYNC, value.as_ref()) {
            Ok(()) => SyncStep::Done,
            Err(_) => SyncStep::Again,
        }
    }

    /// Shuts the daemon down if another node has a higher version. Checks only in the first sync with a transitional
    /// configuration that is not empty, and not if the local version is 0.
    pub(crate) fn sync_activate(&mut self, host: &mut dyn Host) {
        if self.transitional == 0 {
            log!(host, "CMAP", Debug, "Single node sync -> no action");
        } else if std::mem::replace(&mut self.synced_before, true) {
            log!(host, "CMAP", Debug, "Not first sync -> no action");
        } else if self.local == 0 {
            log!(host, "CMAP", Debug, "My config version is 0 -> no action");
        } else if self.highest != self.local {
            let (received, local) = (self.highest, self.local);
            log!(
                host,
                "CMAP",
                Error,
                "Received config version ({received}) is different than my config version ({local})! Exiting"
            );
            host.request(Request::Shutdown);
        }
    }

    /// Publishes the sender's version in `runtime.members.ID.config_version`, and records the highest one of other
    /// nodes. A message without a valid version counts as version 0.
    pub(crate) fn deliver(&mut self, host: &mut dyn Host, message: &[u8], from: NodeId, swapped: bool) {
        let Some(body) = message.get(size_of::<RequestHeader>()..) else { return };
        if !matches!(body.first(), Some(&(reason::SYNC | reason::NEW_CONFIG_VERSION))) {
            return;
        }
        let version = number_in(body, KEY, swapped).unwrap_or(0);
        if from != host.nodeid() && version > self.highest {
            self.highest = version;
        }
        let _ignored = host.map().set(&format!("runtime.members.{from}.config_version"), version); // the name is valid
    }
}

/// Returns the version that a value holds, or 0 if it is missing or not a `u64`.
fn version_in(value: Option<&Value>) -> u64 {
    if let Some(Value::U64(version)) = value { *version } else { 0 }
}

/// Multicasts the value of [`KEY`], or an empty item of type 0 for `None`. Fails if totem has no room.
fn multicast_version(host: &mut dyn Host, reason: u8, value: Option<&Value>) -> Result<(), CsError> {
    let (kind, value) = match value {
        Some(value) => {
            let mut bytes = value.with_bytes(<[u8]>::to_vec);
            bytes.resize(value.client_len(), 0);
            (value.kind().number(), bytes)
        }
        None => (0, Vec::new()),
    };
    let key = MarName::new(KEY.as_bytes()).ok_or(CsError::NameTooLong)?;
    let item = Item::new(key, kind, &value);
    let padding = &[0u8; 7][..value.len().next_multiple_of(8) - value.len()];
    let head = Multicast::new(reason, 1);
    let parts = [head.as_bytes(), item.as_bytes(), &value, padding];
    host.multicast(MULTICAST, Guarantee::Agreed, &parts)
}

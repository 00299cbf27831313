//! Follows the fencer's pending requests, so that a node that is switched off on request is not taken for a lost one.

use super::{
    Sign,
    fencing::{manual_client, name_requester},
};
use core_messages::fencer::{HistoryEntry, State};

/// The requests that were pending in the fencer's last history.
#[derive(Clone, Debug, Default)]
pub(super) struct Requests(Vec<Sign>);

impl Requests {
    /// Takes the fencer's history, and returns the requests that are new in it.
    pub(super) fn update(&mut self, history: &[HistoryEntry]) -> Vec<Sign> {
        let is_pending =
            |entry: &&HistoryEntry| matches!(entry.state, State::Query | State::Running) && !entry.is_unfencing();
        let describe = |entry: &HistoryEntry| {
            let client = manual_client(entry.client_name.as_deref());
            let requester = name_requester(client.as_deref(), entry.origin.as_deref());
            Sign::FenceRequest { target: entry.target.clone().into(), requester, is_manual: client.is_some() }
        };

        let old = std::mem::replace(&mut self.0, history.iter().filter(is_pending).map(describe).collect());
        self.0.iter().filter(|request| !old.contains(request)).cloned().collect()
    }
}

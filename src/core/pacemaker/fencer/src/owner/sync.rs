//! Requests for the history, and its synchronization between fencers.
//!
//! A fencer sends its whole history. The others add what they lacked, and send what the first one lacks. So all of them have the same
//! operations in the end.

use super::op::{EndTime, Operation, Stage, for_history};
use super::request::has_valid_names;
use super::work::Conclusion;
use super::{Owner, is_presumed, presumed_failure};
use crate::{Action, Now};
use core_cib_model::values::FenceAction;
use core_messages::fencer::{
    self as messages, Event, FenceResult, Fencing, HistoryEntry, Options, Request, State, add_history,
    history_broadcast, history_in, is_differential, notification, reply_to,
};
use core_types::Level;
use core_xml::Document;
use std::collections::BTreeMap;
use std::time::Duration;

/// Returns whether an operation is sent to other fencers. Merged and forwarded requests are not, because peers would
/// never learn their end.
fn is_synchronized(operation: &Operation) -> bool {
    !matches!(operation.stage, Stage::Duplicate { .. } | Stage::Forwarded { .. })
}

/// Returns whether a result is known, not only presumed.
fn is_certain(entry: &HistoryEntry) -> bool {
    entry.state.has_ended() && !is_presumed(&entry.result)
}

/// Ranks an entry: 0 without a certain result, 1 for a failure, 2 for a success. A success wins because nodes that lost
/// contact may only know of their own failure.
fn certainty(entry: &HistoryEntry) -> u8 {
    match entry.state {
        _ if !is_certain(entry) => 0,
        State::Done => 2,
        _ => 1,
    }
}

/// Returns when an entry's operation ended. Invalid seconds or nanoseconds count as 0.
fn end_time(entry: &HistoryEntry, now: Now) -> EndTime {
    let nanoseconds = u32::try_from(entry.ended.1).ok().filter(|nanoseconds| *nanoseconds < 1_000_000_000);
    EndTime::from_history(Duration::new(u64::try_from(entry.ended.0).unwrap_or(0), nanoseconds.unwrap_or(0)), now)
}

impl Owner {
    /// Returns the history entries of the operations that match `is_wanted`, in the order in which this fencer learned
    /// of them.
    fn entries(&self, is_wanted: impl Fn(&Operation) -> bool, now: Now) -> Vec<HistoryEntry> {
        let ids = self.history.ids(is_wanted);
        ids.iter().filter_map(|id| self.history.get(id)).map(|operation| operation.entry(now)).collect()
    }

    /// Handles a client's request to list, delete or synchronize the history.
    pub(super) fn handle_history_request(&mut self, request: &Document, target: Option<String>, now: Now) {
        let options = messages::options_in(request);
        let target = if options.contains(Options::NODE_ID) {
            target.map(|id| self.node_name(&id).unwrap_or(id))
        } else {
            target
        };
        let mut reply = reply_to(request, &FenceResult::success());
        if options.contains(Options::CLEANUP) {
            self.output.send(None, history_broadcast(Options::CLEANUP, target.as_deref(), &[], false));
        } else if options.contains(Options::BROADCAST) {
            self.notify_synchronized();
            let entries = self.entries(is_synchronized, now);
            self.output.send(None, history_broadcast(Options::BROADCAST, None, &entries, false));
        } else {
            let is_meant = |operation: &Operation| {
                !matches!(operation.stage, Stage::Forwarded { .. })
                    && target.as_ref().is_none_or(|target| operation.has_target(target))
            };
            let entries: Vec<_> =
                self.entries(is_meant, now).into_iter().map(|entry| HistoryEntry { id: None, ..entry }).collect();
            if !entries.is_empty() {
                add_history(&mut reply, &entries);
            }
        }
        if let Some(client) = messages::client_of(request).filter(|_| !options.contains(Options::DISCARD_REPLY)) {
            self.output.push(Action::Reply { client: client.to_owned(), options, message: reply });
        }
    }

    /// Notifies subscribed clients that the history is synchronized.
    fn notify_synchronized(&mut self) {
        let event = Event::HistorySynchronized;
        self.output.push(Action::Notify(event, notification(event, &FenceResult::success(), None)));
    }

    /// Removes ended operations if a fencer requests a cleanup, or merges its history into the local one. Answers a
    /// complete history with the entries that it lacks.
    pub(super) fn handle_history_broadcast(&mut self, peer: &str, message: &Document, now: Now) {
        let options = messages::options_in(message);
        if options.contains(Options::CLEANUP) {
            let Some(Request::History { target }) = Request::of(message) else { return };
            self.history.remove_ended(target.as_deref());
            self.notify_history();
        } else if options.contains(Options::BROADCAST) && !self.cluster.is_local(peer) {
            self.notify_synchronized();
            let entries = history_in(message);
            if !is_differential(message) {
                self.send_difference(&entries, now);
                self.fail_unlisted(peer, &entries, now);
            }
            for entry in entries {
                self.add_entry(entry, now);
            }
            self.notify_history();
        }
    }

    /// Sends the operations that another fencer's history lacks, or has without their results.
    fn send_difference(&mut self, peer_entries: &[HistoryEntry], now: Now) {
        let peer_entries: BTreeMap<_, _> = peer_entries.iter().map(|entry| (entry.id.as_deref(), entry)).collect();
        let mut difference = self.entries(is_synchronized, now);
        difference.retain(|own| match peer_entries.get(&own.id.as_deref()) {
            None => true,
            Some(entry) => certainty(own) > certainty(entry),
        });
        if !difference.is_empty() {
            self.output.send(None, history_broadcast(Options::BROADCAST, None, &difference, true));
        }
    }

    /// Presumes that the running operations of `owner` have failed if its complete history, `listed`, lacks them.
    fn fail_unlisted(&mut self, owner: &str, listed: &[HistoryEntry], now: Now) {
        let is_unlisted = |operation: &Operation| {
            matches!(operation.stage, Stage::Remote)
                && operation.has_owner(owner)
                && !listed.iter().any(|entry| entry.id.as_ref() == Some(&operation.fencing.id))
        };
        for id in self.history.ids(is_unlisted) {
            self.presume_failed(&id, now);
        }
    }

    /// Adds an operation of another fencer's history, or the result that this fencer lacks.
    fn add_entry(&mut self, entry: HistoryEntry, now: Now) {
        let Some(id) = entry.id.clone().filter(|id| !id.is_empty()) else { return };
        let end = Conclusion { delegate: entry.delegate.clone(), result: entry.result.clone(), is_old: true };
        match self.history.get(&id) {
            None => self.add_unknown(&id, entry, end, now),
            Some(_) if !is_certain(&entry) => {}
            Some(known) => match &known.stage {
                Stage::Remote => self.finalize_operation(&id, &end, end_time(&entry, now), false),
                Stage::Ended if is_presumed(&known.result) => {
                    self.finalize_operation(&id, &end, end_time(&entry, now), false);
                }
                // clients have got the failure
                Stage::Ended if end.result.is_success() && !known.result.is_success() => {
                    self.finalize_operation(&id, &end, end_time(&entry, now), false);
                }
                // a delegate that lost contact to this owner has told others that it succeeded
                Stage::Active(_) if end.result.is_success() => self.send_end(&id, end, now),
                _ => {}
            },
        }
    }

    /// Adds an operation that this fencer only knows from a peer's history. A running one is presumed failed if its
    /// owner is this node or is gone. Skips invalid entries and other nodes' duplicates, and all if the history is
    /// full.
    fn add_unknown(&mut self, id: &str, entry: HistoryEntry, end: Conclusion, now: Now) {
        let ended = end_time(&entry, now);
        let HistoryEntry { target, action, origin, client_name, state, .. } = entry;
        let origin_name = origin.clone().unwrap_or_default();
        let action = FenceAction::of(&action);
        let fencing = Fencing { id: id.to_owned(), target, action, origin, client_name, ..Fencing::default() };
        if !has_valid_names(&fencing) || self.history.is_full() {
            return;
        }
        let is_own = self.cluster.is_local(&origin_name);
        if state == State::Duplicate && !is_own {
            return;
        }
        let operation = self.history.add(fencing);
        operation.missed_start = true;
        if state.has_ended() {
            operation.stage = Stage::Ended;
            operation.delegate = end.delegate;
            operation.result = for_history(&end.result);
            operation.ended = ended;
        } else if is_own {
            let text = format!("Failing pending operation {id:.8} originated by us but known only from peer history");
            self.output.log(Level::Warning, "stonith_local_history_diff_and_merge", text);
            self.send_end(id, Conclusion { delegate: None, result: presumed_failure(), is_old: false }, now);
        } else if !self.cluster.is_member(&origin_name) {
            self.presume_failed(id, now);
        }
    }
}

//! Checks T11 at the sync barrier: no message of an application crosses it, and a host that passes it has the state of all
//! members.

use super::view::View;
use super::{BrokenGuarantee, Instance, broken};
use crate::event_log::{Event, HostEvent};

/// Fails (T11) if a message or the join of a process is delivered during a sync, or if the barrier is passed without
/// exactly one state from each member. `view` must not include the event yet.
pub(super) fn check_event(view: &View, instance: Instance, seen: &HostEvent) -> Result<(), BrokenGuarantee> {
    let Some(place) = view.places.get(&instance.0) else { return Ok(()) };
    let syncing = place.is_syncing();
    match seen {
        HostEvent::Delivered { from, .. } if syncing => {
            Err(broken!("T11", "{instance:?} got a message of {from} before its sync ended"))
        }
        HostEvent::Cpg(process, Event::Delivered { from, .. }) if syncing => {
            Err(broken!("T11", "{process:?} got a message of {from:?} before the sync ended"))
        }
        HostEvent::Cpg(process, Event::Changed(change)) if syncing && change.newcomers().next().is_some() => {
            Err(broken!("T11", "{process:?} received a join before the sync ended: {change:?}"))
        }
        HostEvent::Activated { senders } => {
            let mut senders = senders.clone();
            senders.sort_unstable();
            if senders == place.members {
                return Ok(());
            }
            Err(broken!("T11", "{instance:?} passed the barrier of {:?} with the states of {senders:?}", place.members))
        }
        _ => Ok(()),
    }
}

//! The events that arrive while a client waits for one operation's result.

use super::{Error, Event, Report};
use crate::CallId;
use std::collections::VecDeque;

/// Maximum number of kept events.
const KEPT_MAX: usize = 10_000;

/// Events that the user has not fetched yet, oldest first.
#[derive(Debug, Default)]
pub(super) struct Kept(VecDeque<Event>);

impl Kept {
    /// Fails if another event could not be kept. Clients check this before they read one, so that none is ever dropped.
    pub(super) fn check_room(&self) -> Result<(), Error> {
        if self.0.len() < KEPT_MAX { Ok(()) } else { Err(crate::Error::Busy.into()) }
    }

    /// Returns the event if it is the result of `call`, and otherwise keeps it.
    pub(super) fn sift(&mut self, event: Event, call: CallId) -> Option<Report> {
        match event {
            Event::Finished(report) if report.call() == call => Some(report),
            other => {
                self.0.push_back(other);
                None
            }
        }
    }

    pub(super) fn pop(&mut self) -> Option<Event> {
        self.0.pop_front()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_messages::executor::new_client;

    #[test]
    fn a_full_queue_has_room_again_once_an_event_is_fetched() {
        let mut kept = Kept::default();
        for _ in 0..KEPT_MAX {
            kept.check_room().unwrap();
            assert!(kept.sift(Event::read(new_client()).unwrap(), CallId(1)).is_none());
        }
        assert_eq!(kept.check_room(), Err(crate::Error::Busy.into()));

        assert!(matches!(kept.pop(), Some(Event::NewClient(_))));
        assert_eq!(kept.check_room(), Ok(()));
    }
}

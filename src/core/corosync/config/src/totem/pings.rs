//! Finds ping timers with which knet's links fail.
//!
//! corosync 3.1.8 and later do not start with a ping timeout below 200 ms, if their libknet refuses it. corosync 3.1.7
//! starts, and some of these clusters work. So only timers that break the ring with every version are an error.

use super::{Link, TotemConfig, TransportKind};
use crate::error::Error;

/// The shortest ping timeout that libknet 1.31 accepts, in milliseconds.
const LIBKNET_TIMEOUT_MIN: u32 = 200;

impl Link {
    /// Returns whether the ping timeout expires between two pings. knet ignores a timeout of 0.
    pub(super) fn times_out_between_pings(&self) -> bool {
        (1..=self.ping_interval).contains(&self.ping_timeout)
    }

    /// Returns whether libknet refuses the timers, and the link would fail again and again for most of `token`
    /// milliseconds. A link that failed needs `pong_count` pings to return.
    fn breaks_ring(&self, token: u32) -> bool {
        let returns_late = self.ping_interval >= token / self.pong_count.saturating_mul(2).max(1);
        self.ping_timeout < LIBKNET_TIMEOUT_MIN && self.times_out_between_pings() && returns_late
    }
}

impl TotemConfig {
    /// Returns an error if there are other nodes, and the ping timers of every link break the ring.
    pub(crate) fn validate_pings(&self) -> Result<(), Error> {
        let mut links = self.links.iter().enumerate().filter(|(_, link)| link.configured).peekable();
        let Some(&(number, first)) = links.peek() else { return Ok(()) };
        let has_peers = self.transport == TransportKind::Knet && first.members.len() > 1;
        if !has_peers || !links.all(|(_, link)| link.breaks_ring(self.timers.token)) {
            return Ok(());
        }
        let (timeout, interval) = (first.ping_timeout, first.ping_interval);
        let reason = format!(
            "Invalid ping timers for link {number}: the timeout ({timeout} ms) must be longer than the interval \
             ({interval} ms)"
        );
        let key = format!("totem.interface.{number}.knet_ping_timeout");
        Err(Error::at_key(key, reason).derived_from(&["totem.token"]))
    }

    /// Copies the ping timers and pong counts of the links that `running` has.
    pub(crate) fn keep_pings_of(&mut self, running: &TotemConfig) {
        for (link, old) in self.links.iter_mut().zip(&running.links).filter(|(_, old)| old.configured) {
            link.ping_interval = old.ping_interval;
            link.ping_timeout = old.ping_timeout;
            link.pong_count = old.pong_count;
        }
    }
}

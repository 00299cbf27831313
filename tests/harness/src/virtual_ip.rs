//! A virtual IP that a cluster's client pings.

use std::time::{Duration, SystemTime};
use testkit::cluster::Cluster;
use xtask::Result;

/// The cluster's virtual address.
pub const ADDRESS: &str = "10.77.0.100";

/// Waits for the first reply to the client's ping after `after` and returns its time. `timeout` is in seconds.
pub fn await_ping_reply(cluster: &Cluster, after: SystemTime, timeout: u64) -> Result<SystemTime> {
    let client = cluster.client();
    let answers =
        |cluster: &Cluster| cluster.output(client, "ping").lines().filter_map(parse_reply_time).find(|at| *at > after);
    let text = format!("an answer from {ADDRESS} to the client: the address did not come back");
    cluster.wait_until(timeout, &text, |cluster| answers(cluster).is_some())?;
    answers(cluster).ok_or(text)
}

/// Returns the time of an answer such as `[1795402550.232118] 64 bytes from ...`. `None` for other lines.
fn parse_reply_time(line: &str) -> Option<SystemTime> {
    let (time, rest) = line.strip_prefix('[')?.split_once("] ")?;
    let seconds: f64 = rest.contains("bytes from").then_some(time)?.parse().ok()?;
    Some(SystemTime::UNIX_EPOCH + Duration::try_from_secs_f64(seconds).ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(seconds: u64) -> SystemTime {
        SystemTime::UNIX_EPOCH + Duration::from_secs(seconds)
    }

    #[test]
    fn only_replies_to_pings_count_as_answers() {
        assert_eq!(
            parse_reply_time("[100.5] 64 bytes from 10.77.0.100: icmp_seq=1"),
            Some(at(100) + Duration::from_millis(500))
        );
        assert_eq!(parse_reply_time("[100.5] From 10.77.0.3 icmp_seq=1 Destination Host Unreachable"), None);
    }
}

//! Waits for real programs.

use std::time::{Duration, Instant};

/// A limit that a busy machine does not reach.
pub const TIMEOUT: Duration = Duration::from_secs(120);

/// Calls `find` until it has a result, ever less often. Returns `None` after `timeout`.
pub fn poll<T>(timeout: Duration, mut find: impl FnMut() -> Option<T>) -> Option<T> {
    let begin = Instant::now();
    loop {
        let found = find();
        if found.is_some() || begin.elapsed() > timeout {
            return found;
        }
        std::thread::sleep((begin.elapsed() / 8).clamp(Duration::from_millis(1), Duration::from_millis(250)));
    }
}

/// Waits for a condition, which `what` states. Fails the test after [`TIMEOUT`].
#[track_caller]
pub fn wait_until(what: &str, mut holds: impl FnMut() -> bool) {
    assert!(poll(TIMEOUT, || holds().then_some(())).is_some(), "not within {TIMEOUT:?}: {what}");
}

/// Returns the last lines of a log, indented for an error message.
#[must_use]
pub fn tail(log: &str, count: usize) -> String {
    let lines: Vec<&str> = log.lines().collect();
    lines[lines.len().saturating_sub(count)..].iter().flat_map(|line| ["    ", line, "\n"]).collect()
}

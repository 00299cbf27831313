//! Times in the executor's messages, which are milliseconds in a C `int`.

use core_cib_model::values::to_millis;
use std::time::Duration;

/// Converts a time in a message. Negative ones are 0.
#[must_use]
pub fn decode_time(millis: i32) -> Duration {
    Duration::from_millis(u64::try_from(millis).unwrap_or(0))
}

/// Converts a timeout in a message. Returns `None` if there is no limit.
#[must_use]
pub fn decode_timeout(millis: i32) -> Option<Duration> {
    (millis > 0).then(|| decode_time(millis))
}

/// Converts a time for a message, limited to about 24 days.
#[must_use]
pub fn encode_time(time: Duration) -> i32 {
    i32::try_from(time.as_millis()).unwrap_or(i32::MAX)
}

/// Converts a timeout for a message. `None` means no limit.
#[must_use]
pub fn encode_timeout(timeout: Option<Duration>) -> i32 {
    timeout.map_or(0, encode_time)
}

/// Converts a time in a request as upstream's executor does, whose timers are unsigned: a negative one is 24 days or more. Returns
/// `None` for 0, which sets no timer.
#[must_use]
pub fn decode_timer(millis: i32) -> Option<Duration> {
    (millis != 0).then(|| Duration::from_millis(millis.cast_unsigned().into()))
}

/// Reverses [`decode_timer`], so that a result repeats the numbers of its request.
#[must_use]
pub fn encode_timer(time: Option<Duration>) -> i32 {
    time.map_or(0, to_millis).cast_signed()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timers_keep_their_numbers() {
        for millis in [i32::MIN, -1, 0, 1, i32::MAX] {
            assert_eq!(encode_timer(decode_timer(millis)), millis);
        }
    }
}

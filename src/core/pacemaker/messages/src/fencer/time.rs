//! Times in the fencer's messages, which are whole seconds in a C `int`.

use std::time::Duration;

/// Converts a time in a message. Negative ones are 0.
#[must_use]
pub fn decode_time(seconds: i32) -> Duration {
    Duration::from_secs(u64::try_from(seconds).unwrap_or(0))
}

/// Converts a timeout in a message. Returns `None` if the sender has set none.
#[must_use]
pub fn decode_timeout(seconds: i32) -> Option<Duration> {
    (seconds > 0).then(|| decode_time(seconds))
}

/// Converts a time for a message. Drops the fraction of a second.
#[must_use]
pub fn encode_time(time: Duration) -> i32 {
    i32::try_from(time.as_secs()).unwrap_or(i32::MAX)
}

/// What a request says about the delay before a device runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Delay {
    /// Only the devices' own delays apply.
    #[default]
    OfDevices,
    /// The first device waits this long, in addition to its own delay.
    Extra(Duration),
    /// No device waits, whatever is configured.
    Disabled,
}

impl Delay {
    /// Converts the number in a message.
    #[must_use]
    pub fn from_seconds(seconds: i32) -> Delay {
        match seconds {
            ..0 => Delay::Disabled,
            0 => Delay::OfDevices,
            1.. => Delay::Extra(decode_time(seconds)),
        }
    }

    /// Returns the number for a message.
    pub(super) fn to_seconds(self) -> i32 {
        if self == Delay::Disabled { -1 } else { encode_time(self.requested()) }
    }

    /// Returns the time that the request adds to the delays of devices.
    #[must_use]
    pub fn requested(self) -> Duration {
        match self {
            Delay::Extra(time) => time,
            Delay::OfDevices | Delay::Disabled => Duration::ZERO,
        }
    }

    /// Returns what applies to the devices after the first one.
    #[must_use]
    pub fn for_later_devices(self) -> Delay {
        match self {
            Delay::Extra(_) => Delay::OfDevices,
            Delay::OfDevices | Delay::Disabled => self,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delays_keep_their_numbers() {
        for seconds in [-1, 0, 1, i32::MAX] {
            assert_eq!(Delay::from_seconds(seconds).to_seconds(), seconds);
        }
        assert_eq!(Delay::from_seconds(-7), Delay::Disabled);
    }
}

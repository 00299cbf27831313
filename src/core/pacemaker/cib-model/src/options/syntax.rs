//! The types of cluster options' values, each with its parser.

use super::option::Kind;
use crate::values::{FenceAction, WatchdogTimeout, parse_boolean, parse_interval, parse_score, whole_seconds};
use core_types::{Release, leading_integer};
use std::{num::NonZeroU32, time::Duration};

/// How the text of an option becomes a `T`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Syntax<T> {
    /// Which texts are valid, and what the metadata calls them.
    pub(super) kind: Kind,
    /// Converts a valid text. With `None`, the default applies without a complaint, as for `INFINITY` in place of a count.
    pub(super) parse: fn(&str, Release) -> Option<T>,
}

pub(super) const TEXT: Syntax<String> = Syntax { kind: Kind::Text, parse: |text, _| Some(text.to_owned()) };
pub(super) const VERSION: Syntax<String> = Syntax { kind: Kind::Version, parse: TEXT.parse };
pub(super) const BOOLEAN: Syntax<bool> = Syntax { kind: Kind::Boolean, parse: |text, _| parse_boolean(text) };
pub(super) const SCORE: Syntax<i32> = Syntax { kind: Kind::Score, parse: |text, _| Some(parse_score(text)) };
pub(super) const DURATION: Syntax<Duration> = Syntax { kind: Kind::Duration, parse: parse_interval };

/// A time that 0 turns off.
pub(super) const OPTIONAL_DURATION: Syntax<Option<Duration>> = Syntax {
    kind: Kind::Duration,
    parse: |text, release| parse_interval(text, release).map(|time| if time.is_zero() { None } else { Some(time) }),
};

/// A time in whole seconds that 0 turns off.
pub(super) const OPTIONAL_SECONDS: Syntax<Option<Duration>> =
    Syntax { kind: Kind::Duration, parse: |text, release| parse_interval(text, release).map(whole_seconds) };

pub(super) const WATCHDOG: Syntax<WatchdogTimeout> =
    Syntax { kind: Kind::WatchdogTimeout, parse: |text, _| Some(WatchdogTimeout::parse(text)) };

/// A maximum that 0 and negative numbers turn off.
pub(super) const LIMIT: Syntax<Option<NonZeroU32>> =
    Syntax { kind: Kind::Integer, parse: |text, _| Some(to_limit(leading_integer(text)?.0)) };

pub(super) const POSITIVE_INTEGER: Syntax<u32> =
    Syntax { kind: Kind::PositiveInteger, parse: |text, _| leading_integer(text)?.0.try_into().ok() };

pub(super) const POSITIVE_SCORE: Syntax<u32> =
    Syntax { kind: Kind::PositiveScore, parse: |text, _| Some(parse_score(text).unsigned_abs()) };

/// A percentage, as a fraction.
pub(super) const PERCENTAGE: Syntax<f64> = Syntax {
    kind: Kind::Percentage,
    parse: |text, _| {
        let percent = u32::try_from(leading_integer(text)?.0).unwrap_or(u32::MAX);
        Some(f64::from(percent) / 100.0)
    },
};

pub(super) const SERIES: Syntax<SeriesLimit> = Syntax {
    kind: Kind::Integer,
    parse: |text, _| match leading_integer(text)?.0 {
        0 => Some(SeriesLimit::Nothing),
        number => Some(to_limit(number).map_or(SeriesLimit::All, SeriesLimit::Files)),
    },
};

pub(super) const FENCE_ACTION: Syntax<FenceAction> = Syntax {
    kind: Kind::ExactSelect(&["reboot", "off", "poweroff"]),
    parse: |text, _| match FenceAction::of(text) {
        FenceAction::PowerOff => Some(FenceAction::Off),
        action => Some(action),
    },
};

/// Creates the syntax of a choice among words, whose case is ignored. Words after `;` are only valid in later releases.
macro_rules! choice {
    ($kind:ident: $($word:literal => $value:expr),* $(; $later:literal => $later_value:expr)?) => {
        Syntax {
            kind: Kind::$kind(&[$($word),*]),
            parse: |text, _| match text.to_ascii_lowercase().as_str() {
                $($word => Some($value),)*
                $($later => Some($later_value),)?
                _ => None,
            },
        }
    };
}

pub(super) const REACTION: Syntax<FenceReaction> = choice!(Keyword:
    "stop" => FenceReaction::Stop,
    "panic" => FenceReaction::Panic
);

pub(super) const QUORUM_POLICY: Syntax<NoQuorumPolicy> = choice!(Select:
    "stop" => NoQuorumPolicy::Stop,
    "freeze" => NoQuorumPolicy::Freeze,
    "ignore" => NoQuorumPolicy::Ignore,
    "demote" => NoQuorumPolicy::Demote,
    "suicide" => NoQuorumPolicy::Suicide;
    "fence" => NoQuorumPolicy::Suicide
);

pub(super) const PLACEMENT: Syntax<PlacementStrategy> = choice!(Select:
    "default" => PlacementStrategy::Default,
    "utilization" => PlacementStrategy::Utilization,
    "minimal" => PlacementStrategy::Minimal,
    "balanced" => PlacementStrategy::Balanced
);

pub(super) const HEALTH: Syntax<HealthStrategy> = choice!(Select:
    "none" => HealthStrategy::None,
    "migrate-on-red" => HealthStrategy::MigrateOnRed,
    "only-green" => HealthStrategy::OnlyGreen,
    "progressive" => HealthStrategy::Progressive,
    "custom" => HealthStrategy::Custom
);

/// Returns a positive number, at most `u32::MAX`.
fn to_limit(number: i64) -> Option<NonZeroU32> {
    NonZeroU32::new(u32::try_from(number.max(0)).unwrap_or(u32::MAX))
}

/// How many of its inputs the scheduler saves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SeriesLimit {
    /// None.
    Nothing,
    /// This many. After that, the oldest ones are overwritten.
    Files(NonZeroU32),
    /// All.
    All,
}

/// What a node does when it hears that it was fenced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FenceReaction {
    /// It stops Pacemaker.
    Stop,
    /// It resets itself.
    Panic,
}

/// What resources do in a partition without quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoQuorumPolicy {
    /// Active resources stay as they are, and none is started.
    Freeze,
    /// All resources stop.
    Stop,
    /// The partition acts as if it had quorum.
    Ignore,
    /// All nodes of the partition are fenced.
    Suicide,
    /// Promoted instances are demoted, and all other resources stop.
    Demote,
}

/// How resources are distributed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlacementStrategy {
    /// Evenly by number, without regard to utilization.
    Default,
    /// Evenly by number, where capacity suffices.
    Utilization,
    /// On nodes with the most free capacity.
    Balanced,
    /// On as few nodes as possible.
    Minimal,
}

/// How health attributes of a node affect its resources.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HealthStrategy {
    /// Not at all.
    None,
    /// Resources leave nodes with a red attribute.
    MigrateOnRed,
    /// Resources only run on nodes whose attributes are all green.
    OnlyGreen,
    /// Scores of attributes are added to the base score.
    Progressive,
    /// Scores of attributes are added.
    Custom,
}

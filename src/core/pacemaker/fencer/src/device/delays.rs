//! The time for which a device waits before it fences a node: `pcmk_delay_base` and `pcmk_delay_max`.

use core_cib_model::values::parse_interval;
use core_types::{Change, Release};
use std::{cmp::Reverse, time::Duration};

/// What separates the entries of `pcmk_delay_base`.
const SEPARATORS: [char; 3] = [';', ' ', '\t'];

/// The configured delays for one target, in whole seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Delays {
    /// The fixed delay.
    pub(crate) base: Duration,
    /// The limit of the delay with its random part; `None` if there is no such part.
    pub(crate) max: Option<Duration>,
}

impl Delays {
    /// Returns the shortest delay. The limit also applies to the fixed part.
    pub(crate) fn shortest(self) -> Duration {
        self.base.min(self.longest())
    }

    /// Returns the longest delay.
    pub(crate) fn longest(self) -> Duration {
        self.max.unwrap_or(self.base)
    }
}

/// A value of `pcmk_delay_base`, such as `5` or `n1:5;n2:3`.
#[derive(Clone, Debug)]
pub(crate) struct DelayBase {
    /// Names with their delays, in their order.
    entries: Vec<(String, Duration)>,
    /// The delay of nodes without an entry.
    default: Duration,
    /// Whether an entry also applies to all names that begin with its own.
    matches_prefixes: bool,
    /// Whether all words have a valid time. An invalid one counts as 0.
    is_readable: bool,
}

impl DelayBase {
    pub(super) fn parse(text: &str, release: Release) -> DelayBase {
        let time = |text: &str| parse_interval(text, release).map(|time| Duration::from_secs(time.as_secs()));
        let words = || text.split(SEPARATORS).filter(|word| !word.is_empty());

        let pairs = words().filter_map(|word| word.split_once(':'));
        let complete = pairs.filter(|(name, delay)| !name.is_empty() && !delay.is_empty());
        let entries = complete.map(|(name, delay)| (name.to_owned(), time(delay).unwrap_or_default())).collect();

        // Earlier releases take the first word for the default, and later ones the whole text.
        let matches_prefixes = !release.has(Change::DelaysNeedWholeNames);
        let default =
            if matches_prefixes { words().next().filter(|word| !word.contains(':')) } else { Some(text.trim()) };

        DelayBase {
            entries,
            default: default.and_then(time).unwrap_or_default(),
            matches_prefixes,
            is_readable: words().all(|word| time(word.split_once(':').map_or(word, |(_, delay)| delay)).is_some()),
        }
    }

    pub(super) fn is_readable(&self) -> bool {
        self.is_readable
    }

    /// Returns the delay for a target.
    pub(crate) fn of(&self, target: &str) -> Duration {
        // `n1` is also the start of `n10`, so the longest name wins, and the first among equal ones.
        let best = self.matching(target).min_by_key(|(name, _)| Reverse(name.len()));
        best.map_or(self.default, |(_, delay)| *delay)
    }

    /// Returns the delay in the first entry that matches a target, which is the one that upstream uses.
    pub(crate) fn first_of(&self, target: &str) -> Option<Duration> {
        self.matching(target).next().map(|(_, delay)| *delay)
    }

    fn matching(&self, target: &str) -> impl Iterator<Item = &(String, Duration)> {
        self.entries.iter().filter(move |(name, _)| {
            let compared = if self.matches_prefixes { target.get(..name.len()) } else { Some(target) };
            compared.is_some_and(|compared| compared.eq_ignore_ascii_case(name))
        })
    }
}

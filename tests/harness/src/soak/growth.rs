//! Decides from a series of samples whether a figure such as a daemon's memory levels off or leaks.

/// A figure that is sampled at regular intervals, and how much it may still grow.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Series {
    /// What is measured, with its unit, such as `n1 corosync: resident KiB`.
    pub name: String,
    /// Maximum growth from the middle third to the last third of a run, in the figure's unit.
    pub tolerance: u64,
    /// The samples, oldest first.
    pub samples: Vec<u64>,
}

/// The medians of a run's first, middle and last third. A median hides short peaks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Thirds {
    /// While caches and buffers fill. Growth after this third is not part of the start.
    pub first: u64,
    /// What the last third is compared with.
    pub middle: u64,
    /// The end of the run.
    pub last: u64,
}

impl Series {
    /// Returns a series without samples.
    #[must_use]
    pub fn new(name: String, tolerance: u64) -> Series {
        Series { name, tolerance, samples: Vec::new() }
    }

    /// Returns the medians of the three thirds. `None` with fewer than three samples.
    #[must_use]
    pub fn thirds(&self) -> Option<Thirds> {
        let (count, at) = (self.samples.len(), |third: usize| self.samples.len() * third / 3);
        (count >= 3).then(|| Thirds {
            first: median(&self.samples[..at(1)]),
            middle: median(&self.samples[at(1)..at(2)]),
            last: median(&self.samples[at(2)..]),
        })
    }

    /// Returns whether the figure leaks: the last third's median exceeds the middle third's by more than the tolerance.
    /// Too few samples for a decision count as a leak.
    #[must_use]
    pub fn is_leak(&self) -> bool {
        self.thirds().is_none_or(|thirds| thirds.last > thirds.middle.saturating_add(self.tolerance))
    }
}

/// Returns the upper median. The samples are not empty.
fn median(samples: &[u64]) -> u64 {
    let mut sorted = samples.to_vec();
    sorted.sort_unstable();
    sorted.get(sorted.len() / 2).copied().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::{Series, Thirds};

    fn series(tolerance: u64, samples: impl IntoIterator<Item = u64>) -> Series {
        Series { samples: samples.into_iter().collect(), ..Series::new("memory".to_owned(), tolerance) }
    }

    #[test]
    fn a_constant_figure_is_level_without_tolerance() {
        assert!(!series(0, [7; 30]).is_leak());
    }

    #[test]
    fn growth_that_ends_in_the_first_third_is_level() {
        assert!(!series(0, (0..300).map(|at: u64| at.min(99))).is_leak());
    }

    #[test]
    fn steady_growth_is_a_leak_when_a_third_of_it_exceeds_the_tolerance() {
        let growing = || 0..300;
        assert_eq!(series(0, growing()).thirds(), Some(Thirds { first: 50, middle: 150, last: 250 }));
        assert!(series(99, growing()).is_leak());
        assert!(!series(100, growing()).is_leak());
    }

    #[test]
    fn growth_that_begins_late_is_a_leak() {
        assert!(series(10, (0..300).map(|at: u64| at.max(200))).is_leak());
    }

    #[test]
    fn short_peaks_are_ignored() {
        assert!(!series(0, (0..300).map(|at| if at % 3 == 0 { 900 } else { 5 })).is_leak());
    }

    #[test]
    fn a_figure_that_falls_is_level() {
        assert!(!series(0, (0..300).rev()).is_leak());
    }

    #[test]
    fn too_few_samples_count_as_a_leak() {
        assert!(series(u64::MAX, [1, 1]).is_leak());
        assert_eq!(series(0, [1, 2, 3]).thirds(), Some(Thirds { first: 1, middle: 2, last: 3 }));
    }
}

//! The first time at which a rule or a timeout changes the cluster's state without any event.

use crate::Input;
use core_cib_model::{rules::Context, values::DateTime};
use core_types::Change;
use std::cell::Cell;

/// The earliest of the future times that were reported. All times are in seconds since 1970.
#[derive(Clone, Debug)]
pub struct Recheck {
    now: i64,
    timeout: Option<i64>,
    /// Rules write this while they are evaluated.
    rules: Cell<Option<DateTime>>,
    /// The resources with a failure that expires as soon as it is recovered.
    pub overdue: Vec<crate::RscId>,
}

impl Recheck {
    pub(crate) fn after(now: i64) -> Recheck {
        Recheck { now, timeout: None, rules: Cell::new(None), overdue: Vec::new() }
    }

    /// Returns a context whose rules report when their results change.
    pub(crate) fn rule_context<'a>(&'a self, input: &'a Input) -> Context<'a> {
        let is_strict = input.release.has(Change::StrictRulesInSets);
        Context { is_strict, next_change: Some(&self.rules), ..Context::at(&input.now) }
    }

    /// Reports a time at which the state may change. Ignores times that have passed.
    pub fn add(&mut self, time: i64) {
        if time > self.now {
            self.timeout = Some(self.timeout.map_or(time, |known| known.min(time)));
        }
    }

    /// Returns the first time at which the state may change.
    #[must_use]
    pub fn earliest(&self) -> Option<i64> {
        let rules = self.rules.get().map(|time| time.timestamp()).filter(|time| *time > self.now);
        self.timeout.into_iter().chain(rules).min()
    }
}

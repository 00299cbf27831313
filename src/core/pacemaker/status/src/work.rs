//! Counts the work that a CIB causes. A bad configuration can therefore keep a program busy for a limited time only.
//!
//! The reference has no such limit: a few dozen colocations can keep it busy for years, and long chains use up its stack.

use crate::{RscId, Status};
use core_types::Level;
use std::cell::{Cell, OnceCell};

/// Default of [`crate::Input::steps_max`]. Most steps take 5 to 20 ns. What needs memory counts as more steps.
pub(crate) const STEPS_MAX: u64 = 2_000_000_000;

/// The work for a CIB so far.
#[derive(Clone, Debug, Default)]
pub(crate) struct Work {
    steps: Cell<u64>,
    /// The id of the resource for which the limit was exceeded, if it was for one.
    culprit: OnceCell<Option<String>>,
    is_reported: bool,
}

impl Status {
    /// Adds steps to the work for this CIB. Returns false if the total exceeds [`crate::Input::steps_max`], and records
    /// `rsc` as the cause the first time. The caller must then return at once; its result will not be used.
    #[must_use]
    pub fn count_steps(&self, rsc: impl Into<Option<RscId>>, steps: usize) -> bool {
        let total = self.work.steps.get().saturating_add(steps as u64);
        self.work.steps.set(total);
        if total <= self.input.steps_max {
            return true;
        }
        self.work.culprit.get_or_init(|| rsc.into().map(|rsc| self.resources.definition(rsc).id.clone()));
        false
    }

    /// Returns whether the CIB needed too many steps.
    #[must_use]
    pub fn is_too_complex(&self) -> bool {
        self.work.culprit.get().is_some()
    }

    /// Reports once that the CIB needed too many steps.
    pub fn report_complexity(&mut self) {
        let Some(culprit) = self.work.culprit.get().filter(|_| !self.work.is_reported) else { return };
        let place = culprit.as_ref().map_or_else(String::new, |id| format!(" at resource {id}"));
        let text = format!(
            "The configuration is too complex: gave up{place}. Reduce its constraints, instances or operations"
        );
        self.work.is_reported = true;
        self.log.report(Level::Error, "pcmk__schedule_actions", text);
    }
}

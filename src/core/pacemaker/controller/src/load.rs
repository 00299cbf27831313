//! How many operations run at the same time (`controld_throttle.c`, 2.1.5). Busy nodes get fewer ones.

use crate::{context::Context, interface::Settings, message::Message, state::State};
use core_cib_model::values::parse_count;
use core_messages::controller::{JOBS_MAX, LOAD, task};
use core_types::Level;
use core_xml::Document;
use std::{collections::BTreeMap, num::NonZeroU32};

/// The load of a node.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Load {
    /// Average number of processes that want to run.
    pub average: f64,
    /// Part of a processor that the CIB manager uses.
    pub cib: f64,
}

/// Levels of load, as numbers in messages.
mod level {
    pub(super) const NONE: i32 = 0;
    pub(super) const LOW: i32 = 0x1;
    pub(super) const MEDIUM: i32 = 0x10;
    pub(super) const HIGH: i32 = 0x100;
    pub(super) const EXTREME: i32 = 0x1000;
}

/// Factors of the threshold from which on the load of the processors is low, medium and high.
const PROCESSOR_FACTORS: [(f64, i32); 3] = [(2.0, level::HIGH), (1.6, level::MEDIUM), (1.2, level::LOW)];
/// The same for the CIB manager's part of a processor.
const CIB_FACTORS: [(f64, i32); 4] =
    [(1.5, level::EXTREME), (1.0, level::HIGH), (0.9, level::MEDIUM), (0.8, level::LOW)];
/// Maximum part of a processor for the CIB manager, with one processor and with several.
const CIB_MAX: (f64, f64) = (0.4, 0.95);

/// What a node reports about its load.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Throttle {
    /// One of [`level`].
    level: i32,
    /// Maximum number of operations at the same time, without load.
    max: u32,
}

impl Throttle {
    /// Reads a report. Missing and invalid numbers are 0.
    pub(crate) fn read(message: &Document) -> Throttle {
        let number = |name| message.integer(message.root(), name).unwrap_or(0);
        Throttle { level: number(LOAD), max: u32::try_from(number(JOBS_MAX)).unwrap_or(0) }
    }

    /// Creates the report for all controllers.
    fn message(self) -> Message {
        Message::to_all(task::THROTTLE).with(LOAD, self.level).with(JOBS_MAX, self.max)
    }
}

/// The limits of all nodes.
#[derive(Clone, Debug)]
pub(crate) struct Jobs {
    cores: u32,
    /// Maximum from the environment.
    own_max: Option<u32>,
    /// This node's last load. Until the first one is reported, the DC takes the node for slightly busy.
    load: Option<Load>,
    /// Level of this node's load and its maximum, as others know them.
    reported: Option<Throttle>,
    /// Level and maximum by name of the node, in lower case.
    nodes: BTreeMap<String, Throttle>,
}

impl Jobs {
    pub(crate) fn new(settings: &Settings) -> Jobs {
        let own_max = settings.jobs_max.as_deref().map(parse_count);
        Jobs { cores: settings.cores.max(1), own_max, load: None, reported: None, nodes: BTreeMap::new() }
    }

    /// Forgets the load of a node that has left, unless it had none: it then gets all its jobs as soon as it returns.
    pub(crate) fn forget_node(&mut self, name: &str) {
        self.nodes.retain(|known, throttle| throttle.level == level::NONE || !known.eq_ignore_ascii_case(name));
    }

    /// Makes the next report go out even if nothing has changed. A new DC may have missed the last one.
    pub(crate) fn forget_report(&mut self) {
        self.reported = None;
    }

    /// Returns the maximum number of operations at the same time on this node. `option` is the cluster's option.
    fn own_max(&self, option: Option<NonZeroU32>) -> u32 {
        let wanted = self.own_max.map_or(option, NonZeroU32::new);
        wanted.map_or(2 * self.cores, NonZeroU32::get)
    }

    /// Returns the throttle level for a load: the higher one of CIB manager and processors. `threshold` is
    /// `load-threshold` as a fraction; with 0, only the CIB manager counts.
    fn level(&self, load: Load, threshold: f64) -> i32 {
        let highest = |value: f64, limit: f64, factors: &[(f64, i32)]| {
            factors.iter().find(|(factor, _)| value > limit * factor).map_or(level::NONE, |(_, level)| *level)
        };
        let cib_max = if self.cores == 1 { CIB_MAX.0 } else { CIB_MAX.1 };
        let cib_max = if threshold > 0.0 { threshold.min(cib_max) } else { cib_max };
        let of_cib = highest(load.cib, cib_max, &CIB_FACTORS);
        let capacity = if self.cores == 1 { 0.6 } else { f64::from(self.cores) };
        let of_processors = highest(load.average, threshold * capacity, &PROCESSOR_FACTORS);
        if threshold > 0.0 { of_cib.max(of_processors) } else { of_cib }
    }

    /// Stores this node's load, and reports it to the other controllers if that changes its limit.
    pub(crate) fn set_load(&mut self, load: Load, context: &mut Context) {
        self.load = Some(load);
        self.report_load(context);
    }

    /// Sends this node's throttle level and job limit to all controllers if they have changed. Both depend on the options.
    pub(crate) fn report_load(&mut self, context: &mut Context) {
        let Some(load) = self.load else { return };
        let level = self.level(load, context.options.load_threshold);
        let max = self.own_max(context.options.jobs_max);
        let throttle = Throttle { level, max };
        if context.state == State::Starting || self.reported.replace(throttle) == Some(throttle) {
            return;
        }
        context.log(Level::Info, "throttle_send_command", format!("New throttle mode: {level:#x}"));
        context.send(throttle.message());
    }

    /// Stores the throttle level and the job limit that a node reports.
    pub(crate) fn handle_throttle(&mut self, from: &str, throttle: Throttle) {
        self.nodes.insert(from.to_ascii_lowercase(), throttle);
    }

    /// Returns how many operations may run at the same time on a node.
    pub(crate) fn jobs_max(&self, host: &str, context: &Context) -> usize {
        let unknown = Throttle { level: level::LOW, max: self.own_max(context.options.jobs_max) };
        let Throttle { level: load, max } = self.nodes.get(&host.to_ascii_lowercase()).copied().unwrap_or(unknown);
        let allowed = match load {
            level::NONE => max,
            level::LOW => max / 2,
            level::MEDIUM => max / 4,
            _ => 1,
        };
        allowed.max(1) as usize
    }

    /// Returns how many operations may run at the same time in the cluster; `None` for any number. `limit` is `batch-limit`.
    /// One overloaded node slows the whole cluster down, because its CIB manager has to apply each result.
    pub(crate) fn total_jobs_max(&self, limit: Option<usize>, context: &Context) -> Option<usize> {
        let nodes_per_job = match self.nodes.values().map(|throttle| throttle.level).max() {
            Some(level::EXTREME) => 4,
            Some(level::HIGH) => 2,
            _ => return limit,
        };

        let reduced = (context.peers.active_count() / nodes_per_job).max(1);
        Some(limit.map_or(reduced, |limit| limit.min(reduced)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_load_counts_for_each_processor() {
        let jobs = Jobs::new(&Settings { cores: 4, ..Settings::default() });
        let level = |average, cib| jobs.level(Load { average, cib }, 0.8);
        assert_eq!([1.0, 4.0, 5.2, 6.5].map(|average| level(average, 0.0)), [0, 0x1, 0x10, 0x100]);
        assert_eq!([0.5, 0.7, 0.75, 0.9, 1.3].map(|cib| level(0.0, cib)), [0, 0x1, 0x10, 0x100, 0x1000]);
        assert_eq!(jobs.own_max(None), 8);
        assert_eq!(jobs.own_max(NonZeroU32::new(3)), 3);
    }

    #[test]
    fn only_a_busy_node_is_forgotten_when_it_leaves() {
        for (level, is_kept) in [(level::NONE, true), (level::HIGH, false)] {
            let mut jobs = Jobs::new(&Settings::default());
            jobs.handle_throttle("N2", Throttle { level, max: 4 });
            jobs.forget_node("N2");
            assert_eq!(jobs.nodes.contains_key("n2"), is_kept);
        }
    }

    #[test]
    fn the_environment_overrides_the_option_also_with_a_value_that_means_the_default() {
        for (text, max) in [("5", 5), ("0", 8), ("-1", 8), ("many", 8)] {
            let jobs = Jobs::new(&Settings { cores: 4, jobs_max: Some(text.to_owned()), ..Settings::default() });
            assert_eq!(jobs.own_max(NonZeroU32::new(3)), max, "{text}");
        }
    }
}

//! The report of a seed that violated a guarantee: the last events, and the command that repeats the run.

use super::check::{BrokenGuarantee, Instance};
use super::event_log::{Event, Fragment, HostEvent};
use super::plan::{Plan, SECOND};
use core_types::{Nanos, NodeId};
use std::collections::{BTreeMap, VecDeque};
use std::fmt;

/// Events that are kept for each host.
const LINES: usize = 16;

/// The violations of a seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The seed.
    pub seed: u64,
    /// The violated guarantees.
    pub broken: Vec<BrokenGuarantee>,
    /// The full report.
    pub report: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.report)
    }
}

/// The last events of each host.
#[derive(Debug, Default)]
pub struct History {
    lines: BTreeMap<NodeId, VecDeque<String>>,
    trace: bool,
}

/// A point in time of a run.
#[derive(Clone, Copy, Debug)]
pub struct Moment {
    /// The virtual time.
    pub now: Nanos,
    /// Number of the event that is being handled.
    pub step: u64,
}

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:9.4} s step {}", self.now as f64 / SECOND as f64, self.step)
    }
}

impl History {
    /// Returns an empty history. With `trace` it also prints each event.
    pub fn new(trace: bool) -> History {
        History { lines: BTreeMap::new(), trace }
    }

    /// Returns whether it prints each event.
    pub fn is_tracing(&self) -> bool {
        self.trace
    }

    /// Adds an event to its host's history as text. Leaves out frequent events, such as messages, unless tracing is on.
    pub fn record_event(&mut self, moment: Moment, instance: Instance, seen: &HostEvent) {
        let text = match seen {
            HostEvent::Delivered { from, message } => {
                if !self.trace {
                    return;
                }
                format!("delivered {:?} of {from}, {} bytes", super::Id::of(message), message.len())
            }
            HostEvent::Accepted { .. } | HostEvent::Refused(_) | HostEvent::Stored(_) if !self.trace => return,
            HostEvent::Cpg(_, Event::Sending { .. } | Event::Delivered { .. }) | HostEvent::Fragment(..)
                if !self.trace =>
            {
                return;
            }
            HostEvent::Fragment(process, Fragment { from, is_first, is_last, bytes }) => {
                format!("{process:?} got a fragment of {from:?}: {is_first} {is_last}, {} bytes", bytes.len())
            }
            HostEvent::Configured { ring, members, transitional } => {
                let members: Vec<u32> = members.iter().map(|node| node.0).collect();
                format!("{} {ring} {members:?}", if *transitional { "transitional to" } else { "configured" })
            }
            other => format!("{other:?}"),
        };
        self.record_line(moment, instance.0, text);
    }

    /// Adds a line to a host's history and drops the oldest if that is full. Prints the line if tracing is on.
    pub fn record_line(&mut self, moment: Moment, node: NodeId, text: String) {
        if self.trace {
            println!("{moment} {node}: {text}");
        }
        let lines = self.lines.entry(node).or_default();
        if lines.len() == LINES {
            lines.pop_front();
        }
        lines.push_back(format!("{moment}: {text}"));
    }

    /// Returns the report of a failed run: the violated guarantees, the plan, the last events of each host, and the
    /// command that repeats it.
    pub fn report(&self, plan: &Plan, moment: Moment, broken: Vec<BrokenGuarantee>) -> Violation {
        let mut report = format!("seed {} violated a guarantee at {moment}\n", plan.seed);
        for BrokenGuarantee { rule, text } in &broken {
            report += &format!("  {rule}: {text}\n");
        }
        report += &format!("  {plan:?}\n");
        for (node, lines) in &self.lines {
            report += &format!("  last events of host {node}:\n");
            for line in lines {
                report += &format!("    {line}\n");
            }
        }
        report += &format!("  to repeat: make sim SEEDS=1 FROM={} TRACE=1\n", plan.seed);
        Violation { seed: plan.seed, broken, report }
    }
}

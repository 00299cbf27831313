//! How a run has ended.

use crate::Cluster;
use core_xml::Form;
use scenario::{Flaw, Rule};
use std::{
    fmt,
    panic::{AssertUnwindSafe, catch_unwind},
    time::Duration,
};

/// The result of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// Hash of all log lines.
    pub digest: u64,
    /// Number of starts of resources.
    pub starts: usize,
    /// Number of times that a node was fenced.
    pub fencings: usize,
    /// Time after the faults until everything was well.
    pub recovery: Duration,
}

/// Something that users rely on, and that did not hold.
#[derive(Clone, Debug)]
pub struct Violation {
    /// The seed.
    pub seed: u64,
    /// Time since the start of the run.
    pub at: Duration,
    /// What did not hold.
    pub rule: Rule,
    /// What happened instead.
    pub text: String,
}

impl Violation {
    /// Returns what violations with the same cause have in common: the rule, and the text without its numbers.
    #[must_use]
    pub fn symptom(&self) -> String {
        format!("{:?}: {}", self.rule, self.text.replace(|letter: char| letter.is_ascii_digit(), ""))
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Violation { seed, at, rule, text } = self;
        write!(to, "seed {seed} violates {rule:?} after {:.3} s: {text}", at.as_secs_f64())
    }
}

/// Calls `run`, which returns the time for the recovery. A panic is a violation, and after one, a trace ends with the CIBs.
pub(crate) fn observe(
    cluster: &mut Cluster,
    seed: u64,
    run: impl FnOnce(&mut Cluster) -> Result<Duration, Flaw>,
) -> Result<Outcome, Violation> {
    let result = catch_unwind(AssertUnwindSafe(|| run(cluster)));
    let result = result.unwrap_or_else(|_| Err((Rule::Panic, "a daemon panicked".to_owned())));
    let lack = cluster.observer.lack_of_evidence.take().map(|text| (Rule::Evidence, text));
    match result.and_then(|recovery| lack.map_or(Ok(recovery), Err)) {
        Ok(recovery) => Ok(Outcome {
            digest: cluster.digest,
            starts: cluster.observer.starts,
            fencings: cluster.observer.fencings,
            recovery,
        }),
        Err((rule, text)) => {
            for node in cluster.nodes.iter().filter(|_| cluster.is_traced) {
                let cib = node.current_cib().map(|cib| cib.text(cib.root(), Form::Compact));
                cluster.trace(&format!("CIB of {}: {}", node.name, cib.as_ref().map_or("none", |text| text.as_str())));
            }
            Err(Violation { seed, at: cluster.queue.now, rule, text })
        }
    }
}

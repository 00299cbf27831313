//! Finds out what would change if Systole replaced upstream's Corosync and Pacemaker on a node.
//!
//! | module | question |
//! |---|---|
//! | [`start`] | Would Systole start here? |
//! | [`replay`] | Would it have decided the same? |
//! | [`programs`] | Will my programs still run? |
//! | [`safeguards`] | Which safeguards concern this configuration? |
//!
//! A critical finding must be fixed before a migration. A warning is a change in behaviour, and anything less is a remark. No
//! finding quotes a parameter's value or another program's output.

mod graphs;
pub mod programs;
pub mod replay;
pub mod safeguards;
pub mod start;

use crate::{Finding, Severity, abridge};

/// Returns the finding for something that could not be examined. `severity` says how much the answer suffers from that.
pub fn unexamined(severity: Severity, subject: &str, text: impl Into<String>, advice: &str) -> Finding {
    Finding::new(severity, "unexamined", subject, text).advise(advice)
}

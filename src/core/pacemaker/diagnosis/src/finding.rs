//! Something that an administrator should know, and what to do about it.

use crate::null_if_empty;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// How bad something is, from the least to the worst.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// Nothing is wrong, but the state may be a special one that somebody has chosen.
    #[default]
    Ok,
    /// The services run, but something needs attention.
    Warning,
    /// A source has not answered.
    Unknown,
    /// A service is down, or data is at risk. That is certain even if something else is unknown.
    Critical,
}

impl Severity {
    /// Returns the exit status of a monitoring plugin.
    #[must_use]
    pub fn code(self) -> u8 {
        [0, 1, 3, 2][self as usize]
    }

    /// Returns the worst severity of some findings.
    #[must_use]
    pub fn of(findings: &[Finding]) -> Severity {
        findings.iter().map(|finding| finding.severity).max().unwrap_or_default()
    }
}

/// A problem, or a special state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Finding {
    /// The name by which an administrator can accept it, such as `no-monitor:web`. It stays while the matter is the same.
    pub id: String,
    /// How bad it is.
    pub severity: Severity,
    /// Its kind as a name for programs, such as `no-fencing`.
    pub kind: &'static str,
    /// The node, resource, constraint or option that it is about. None for the whole cluster.
    #[serde(with = "null_if_empty")]
    #[schemars(with = "Option<String>")]
    pub subject: String,
    /// The resources that suffer from it.
    pub resources: Vec<String>,
    /// The description.
    pub text: String,
    /// What to do, if anything.
    #[serde(with = "null_if_empty")]
    #[schemars(with = "Option<String>")]
    pub advice: String,
}

impl Finding {
    /// Creates a finding without advice.
    pub fn new(severity: Severity, kind: &'static str, subject: &str, text: impl Into<String>) -> Finding {
        let name = subject.split_whitespace().collect::<Vec<_>>().join("-");
        Finding {
            id: if name.is_empty() { kind.to_owned() } else { format!("{kind}:{name}") },
            severity,
            kind,
            subject: subject.to_owned(),
            resources: Vec::new(),
            text: text.into(),
            advice: String::new(),
        }
    }

    /// Sets what to do.
    #[must_use]
    pub fn advise(self, advice: impl Into<String>) -> Finding {
        Finding { advice: advice.into(), ..self }
    }

    /// Returns whether `earlier` has no finding about the same matter that is as bad.
    #[must_use]
    pub fn is_worse_than(&self, earlier: &[Finding]) -> bool {
        let same: Vec<_> =
            earlier.iter().filter(|other| other.id == self.id && other.severity >= self.severity).collect();
        let is_known = |resource: &String| same.iter().any(|other| other.resources.contains(resource));
        self.severity > Severity::Ok && (same.is_empty() || !self.resources.iter().all(is_known))
    }
}

//! What `verify` has found on one node, in the form that the attribute daemons carry to all nodes.
//!
//! The daemons log the value, and each member of `haclient` can read it. It has no value of a parameter.

use super::Certainty;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Maximum size of the results in an encoded report, in bytes. Results beyond it count as not tested.
const RESULTS_MAX: usize = 32 << 10;
/// Maximum length of a reason in characters. Readers keep a copy for each test.
const REASON_MAX: usize = 500;
/// Bytes of JSON around the reason and the keys of a group.
const GROUP_OVERHEAD: usize = 80;
/// Maximum number of warnings, and of facts.
const ENTRIES_MAX: usize = 100;
/// Maximum number of dates, of addresses, of first hops and of broken subjects.
const DATES_MAX: usize = 1000;
/// Age in seconds after which a passed test no longer counts.
const AGE_MAX: u64 = 24 * 3600;

/// The beginning of the reason for a failed validation.
pub(crate) const INVALID: &str = "validation fails";
/// The end of that reason if the failure does not keep the resource from running.
pub(crate) const ALSO_WHERE_ACTIVE: &str = ", but also where the resource works";
/// The beginning of a fact that is a checksum, which tells a user nothing.
pub(crate) const CHECKSUM_MARK: char = '#';

/// The result of one test.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Tested {
    pub(crate) certainty: Certainty,
    pub(crate) reason: String,
    /// Whether the same result of a start would stop the resource on all nodes.
    pub(crate) is_fatal: bool,
    /// Whether the test could not run this time, so that an earlier defect stands.
    #[serde(skip)]
    pub(crate) is_skipped: bool,
}

impl Tested {
    pub(crate) const PASSED: Tested =
        Tested { certainty: Certainty::NoDefect, reason: String::new(), is_fatal: false, is_skipped: false };

    pub(crate) fn untested(reason: impl Into<String>) -> Tested {
        Tested {
            certainty: Certainty::NotTested,
            reason: reason.into().chars().take(REASON_MAX).collect(),
            ..Tested::PASSED
        }
    }

    pub(crate) fn skipped(reason: impl Into<String>) -> Tested {
        Tested { is_skipped: true, ..Tested::untested(reason) }
    }

    pub(crate) fn broken(reason: impl Into<String>) -> Tested {
        Tested { certainty: Certainty::Broken, ..Tested::untested(reason) }
    }
}

/// A risky setting of a host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Warning {
    pub(crate) subject: String,
    pub(crate) text: String,
    pub(crate) advice: String,
}

/// The results of one run of `verify`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeReport {
    /// When it began, in seconds since 1970.
    pub(crate) at: i64,
    /// The version of the configuration.
    pub(crate) epoch: String,
    /// What should be equal on all nodes, by its description: a version or a short checksum.
    pub(crate) facts: BTreeMap<String, String>,
    pub(crate) warnings: Vec<Warning>,
    /// When something has last really worked, in seconds since 1970, by the keys of the module `dates`.
    #[serde(default)]
    pub(crate) dates: BTreeMap<String, i64>,
    /// The checksums of the node's addresses.
    #[serde(default)]
    pub(crate) addresses: Vec<String>,
    /// The checksum of the first address on the way to each fence device, by the key of its test.
    #[serde(default)]
    pub(crate) first_hops: BTreeMap<String, String>,
    /// The subjects that are broken. Unlike the keys of their tests, they outlast a change of parameters or of the role.
    #[serde(default)]
    pub(crate) failed: Vec<String>,
    /// The results by the keys of their tests.
    #[serde(skip)]
    pub(crate) results: BTreeMap<String, Tested>,
}

/// A report in which tests with the same result share an entry.
#[derive(Serialize, Deserialize)]
struct Encoded {
    report: NodeReport,
    groups: Vec<(Tested, String)>,
}

impl NodeReport {
    /// Name of the private node attribute. An incompatible format needs another name.
    pub const ATTRIBUTE: &str = "cluster-status-verify";

    /// Returns whether passed tests no longer count at `now`. Neither do those of a clock that is far ahead.
    #[must_use]
    pub fn is_expired(&self, now: i64) -> bool {
        self.at.abs_diff(now) > AGE_MAX
    }

    /// Returns whether nothing is left of it but its time.
    pub(crate) fn is_empty(&self) -> bool {
        self.epoch.is_empty() && self.results.is_empty() && self.warnings.is_empty()
    }

    /// Returns what still holds after its node has left: the defects and the warnings.
    pub(crate) fn without_passed(&self) -> NodeReport {
        let NodeReport { at, warnings, failed, mut results, .. } = self.clone();
        results.retain(|_, tested| tested.certainty == Certainty::Broken);
        NodeReport { at, warnings, failed, results, ..NodeReport::default() }
    }

    /// Returns the value of the attribute. If it gets too long, passed tests are left out first.
    #[must_use]
    pub fn encode(&self) -> String {
        let mut results: Vec<(&Tested, &String)> = self.results.iter().map(|(key, tested)| (tested, key)).collect();
        results.sort();

        let mut groups: BTreeMap<Tested, String> = BTreeMap::new();
        let mut size = 0;
        for (tested, key) in results.into_iter().rev() {
            size += key.len() + 1;
            if !groups.contains_key(tested) {
                size += tested.reason.len() + GROUP_OVERHEAD;
            }
            if size > RESULTS_MAX {
                break;
            }
            groups.entry(tested.clone()).or_default().extend([key, " "]);
        }

        let mut report = self.clone();
        report.warnings.truncate(ENTRIES_MAX);
        report.failed.truncate(DATES_MAX);
        report.facts = report.facts.into_iter().take(ENTRIES_MAX).collect();
        report.dates = report.dates.into_iter().take(DATES_MAX).collect();
        report.first_hops = report.first_hops.into_iter().take(DATES_MAX).collect();
        report.addresses.truncate(DATES_MAX);
        let json = serde_json::to_string(&Encoded { report, groups: groups.into_iter().collect() }).unwrap_or_default();

        // Only printable ASCII passes through the XML of all releases unchanged.
        let escape = |unit: u16| match u8::try_from(unit) {
            Ok(byte @ b' '..=b'~') => char::from(byte).to_string(),
            _ => format!("\\u{unit:04x}"),
        };
        json.encode_utf16().map(escape).collect()
    }

    /// Reads the value of the attribute. `None` if it is no report.
    #[must_use]
    pub fn decode(value: &str) -> Option<NodeReport> {
        let Encoded { mut report, groups } = serde_json::from_str(value).ok()?;
        let size: usize = groups.iter().map(|(tested, keys)| tested.reason.len() + keys.len()).sum();
        let has_long_reason = groups.iter().any(|(tested, _)| tested.reason.chars().count() > REASON_MAX);
        if has_long_reason || size > RESULTS_MAX || report.warnings.len().max(report.facts.len()) > ENTRIES_MAX {
            return None;
        }
        let lengths = [report.dates.len(), report.addresses.len(), report.first_hops.len(), report.failed.len()];
        if lengths.iter().any(|length| *length > DATES_MAX) {
            return None;
        }

        for (tested, keys) in groups {
            report.results.extend(keys.split_whitespace().map(|key| (key.to_owned(), tested.clone())));
        }
        Some(report)
    }
}

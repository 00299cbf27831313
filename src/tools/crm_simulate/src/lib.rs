//! Shows what a cluster does, and what it would do after events.
//!
//! Replaces `tools/crm_simulate.c` and `pcmk__simulate()` in `lib/pacemaker/pcmk_simulate.c` (2.1.5). The program is thin: it reads
//! files, and core/pacemaker/scheduler decides. It is a library as well, so that tests can plan many transitions in one process.
#![forbid(unsafe_code)]

mod arguments;
mod input;
mod output;
mod profile;
mod simulate;

pub use arguments::{Command, Depth, Format, Options, Refusal, Sections, Source, parse};
pub use core_messages::exit;
pub use input::{InputError, Reader};
pub use output::{Output, Text, version};
pub use profile::profile;
pub use simulate::{Report, report};

use core_scheduler::{Plan, Settings, schedule};
use core_status::{Input, Status};
use core_types::{Release, leading_integer};
use core_values::DateTime;
use core_xml::Document;

/// What a simulation takes from the host that it runs on.
#[derive(Clone, Copy, Debug)]
pub struct Host {
    /// The current time.
    pub clock: DateTime,
    /// The host's release of pacemaker. A CIB from a newer cluster gets the rules of that cluster's.
    pub release: Release,
}

impl Host {
    /// Returns the scheduler's input for a CIB, and whether its time is from the CIB. A `date` that the user gives comes first.
    fn input(&self, cib: Document, date: Option<&str>) -> (Input, bool) {
        let recorded = cib.attribute(cib.root(), "execution-date").and_then(leading_integer);
        let recorded = recorded.filter(|(time, _)| *time != 0).map(|(time, _)| DateTime::from_timestamp(time));
        let (now, is_recorded) = match date.and_then(|date| DateTime::parse(date, &self.clock)) {
            Some(date) => (date, false),
            None => (recorded.unwrap_or(self.clock), recorded.is_some()),
        };
        let release = self.release_for(&cib);
        (Input::new(cib, now, release), is_recorded)
    }

    fn release_for(&self, cib: &Document) -> Release {
        self.release.for_feature_set(cib.attribute(cib.root(), "crm_feature_set").unwrap_or_default())
    }
}

/// Plans the transition for a CIB in the newest schema. Without a time, that of the CIB counts, or else the current one.
#[must_use]
pub fn plan(cib: Document, date: Option<&str>, host: &Host, show_scores: bool) -> Plan {
    // files do not contain private parameters
    let settings = Settings { show_scores, ignore_private_changes: true, ..Settings::default() };
    plan_status(Status::read(host.input(cib, date).0), settings)
}

/// Does the same as [`plan`], and records what scores consist of.
#[must_use]
pub fn plan_explained(cib: Document, date: Option<&str>, host: &Host) -> Plan {
    let settings = Settings { show_scores: true, explain: true, ignore_private_changes: true, ..Settings::default() };
    plan_status(Status::read(host.input(cib, date).0), settings)
}

/// Runs the scheduler with nodes sorted by name, so that the output is reproducible.
fn plan_status(status: Status, settings: Settings) -> Plan {
    schedule(status, Settings { sort_names: true, ..settings })
}

//! `crm_diff`: makes and applies patchsets.

use crate::base::{Explain, Failure, Outcome, Output, Tool, Xml};
use clap::Args;
use core_cib::{Checks, difference, patch_error};
use core_messages::{exit, results::Code};
use core_types::{Change, Release};
use core_xml::Document;

/// Shows the patchset between two CIBs, or applies one. Exits with 1 if the CIBs differ
#[derive(Args)]
pub(crate) struct Arguments {
    /// The old CIB
    #[arg(short, long, value_name = "FILE")]
    original: Option<String>,
    /// The old CIB as text
    #[arg(short = 'O', long, value_name = "XML")]
    original_string: Option<String>,
    /// The new CIB
    #[arg(short, long, value_name = "FILE")]
    new: Option<String>,
    /// The new CIB as text
    #[arg(short = 'N', long, value_name = "XML")]
    new_string: Option<String>,
    /// Show the old CIB with this patchset applied
    #[arg(short, long, value_name = "FILE")]
    patch: Option<String>,
    /// Add a digest to a new patchset; check the version before one is applied
    #[arg(short, long)]
    cib: bool,
    /// Read what is not given otherwise from standard input
    #[arg(short, long)]
    stdin: bool,
    /// Leave the versions out, so that the patchset also fits a CIB that has changed meanwhile
    #[arg(short = 'u', long)]
    no_version: bool,
}

impl Tool for Arguments {
    const NAME: &str = "crm_diff";

    fn error_prefix(release: Release) -> &'static str {
        if release.has(Change::CibToolsAreReworked) { Self::NAME } else { "" }
    }

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        let is_reworked = release.has(Change::CibToolsAreReworked);
        let checks = match (self.cib, self.no_version) {
            (true, true) if self.patch.is_none() || is_reworked => {
                let label = if is_reworked { "" } else { "error: " };
                return Err(Failure::usage(format_args!("{label}-u/--no-version incompatible with -c/--cib")));
            }
            (true, _) => Checks::Digest,
            (false, true) => Checks::None,
            (false, false) => Checks::Version,
        };
        if is_reworked && self.no_version && self.patch.is_some() {
            output.error("Warning: -u/--no-version ignored with -p/--patch");
        }

        let [mut old, other] = self.read_both(release)?;
        if self.patch.is_some() {
            old.apply(&other, self.cib)
                .map_err(|error| Code::from(patch_error(error, release)))
                .or_fail("Could not apply patch")?;
            output.document("updated", &old);
            return Ok(());
        }
        let Some(patchset) = difference(&old, other, checks, release) else { return Ok(()) };
        output.document("patchset", &patchset);
        Err(Failure::silent(exit::ERROR))
    }
}

impl Arguments {
    /// Reads the old CIB, and the new one or the patchset.
    fn read_both(&self, release: Release) -> Outcome<[Document; 2]> {
        let first = Xml::first(self.original.as_deref(), self.original_string.as_deref(), self.stdin);
        let second = Xml::first(self.patch.as_deref().or(self.new.as_deref()), self.new_string.as_deref(), self.stdin);
        if !release.has(Change::CibToolsAreReworked) {
            let read = |place, which| read(place, &format!("Could not parse the {which} XML fragment"));
            return Ok([read(first, "first")?, read(second, "second")?]);
        }

        if first.is_none() {
            return Err(Failure::usage("Either --original or --original-string must be specified"));
        }
        if second.is_none() {
            return Err(Failure::usage("Either --new, --new-string, or --patch must be specified"));
        }
        let read = |place, which| read(place, &format!("Failed to parse {which} XML"));
        Ok([read(first, "original")?, read(second, if self.patch.is_some() { "patch" } else { "new" })?])
    }
}

/// Reads a document. The reason of a failure has `label` as its first line.
fn read(place: Option<Xml<'_>>, label: &str) -> Outcome<Document> {
    let place = place.ok_or_else(|| "It is missing; see --help".to_owned());
    place.and_then(Xml::read).map_err(|cause| Failure::new(exit::DATA, format_args!("{label}\n{cause}")))
}

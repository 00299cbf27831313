//! `crm_diff`: makes and applies patchsets.

use crate::base::{Explain, Failure, Outcome, Output, Tool, Xml};
use clap::Args;
use core_cib::{Checks, CibError, difference};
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

    fn error_prefix(_: Release) -> &'static str {
        ""
    }

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        let checks = match (self.cib, self.no_version) {
            (true, true) if self.patch.is_none() || release.has(Change::CibToolsAreReworked) => {
                return Err(Failure::usage("error: -u/--no-version incompatible with -c/--cib"));
            }
            (true, _) => Checks::Digest,
            (false, true) => Checks::None,
            (false, false) => Checks::Version,
        };
        let mut old = self.read("first", self.original.as_deref(), self.original_string.as_deref())?;
        let other = self.read("second", self.patch.as_deref().or(self.new.as_deref()), self.new_string.as_deref())?;
        if self.patch.is_some() {
            old.apply(&other, self.cib)
                .map_err(|error| Code::from(CibError::from(error)))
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
    fn read(&self, which: &str, file: Option<&str>, text: Option<&str>) -> Outcome<Document> {
        let place = Xml::first(file, text, self.stdin).ok_or_else(|| "It is missing; see --help".to_owned());
        place.and_then(Xml::read).map_err(|cause| {
            Failure::new(exit::DATA, format_args!("Could not parse the {which} XML fragment\n{cause}"))
        })
    }
}

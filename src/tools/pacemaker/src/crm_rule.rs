//! `crm_rule`: tells whether a rule with a date is in effect.

use crate::{
    base::{Failure, Outcome, Output, Tool, Xml},
    cluster::cib,
};
use clap::Args;
use core_admin::rule::Verdict;
use core_cib_model::values::DateTime;
use core_messages::exit;
use core_types::Release;

/// Tells whether a rule with a date is in effect, has expired, or is yet to begin
#[derive(Args)]
pub(crate) struct Arguments {
    /// Check the rules
    #[arg(short, long)]
    check: bool,
    /// A rule to check; may be repeated
    #[arg(short, long, value_name = "ID")]
    rule: Vec<String>,
    /// Check for this time instead of now
    #[arg(short, long, value_name = "DATE")]
    date: Option<String>,
    /// Use this CIB instead of the cluster's; - reads it from standard input
    #[arg(short = 'X', long, value_name = "XML")]
    xml_text: Option<String>,
}

impl Tool for Arguments {
    const NAME: &str = "crm_rule";

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        if !self.check || self.rule.is_empty() {
            return Err(Failure::usage(if self.check {
                "--check requires use of --rule="
            } else {
                "No mode operation given"
            }));
        }
        let mut now = sys_cib::now().for_release(release);
        if let Some(date) = self.date {
            now = DateTime::parse(&date, &now)
                .ok_or_else(|| Failure::new(exit::DATA, format_args!("Invalid date specified: '{date}'")))?;
        }
        let cib = match self.xml_text.as_deref() {
            Some(text) => (if text == "-" { Xml::File(text) } else { Xml::Text(text) })
                .read()
                .map_err(|cause| Failure::new(exit::DATA, cause))?,
            None => cib::read(Self::NAME, "CIB query failed", output, release)
                .map_err(|failure| output.refuse(failure.code, failure.reason))?,
        };
        let mut outcome = Ok(());
        for id in &self.rule {
            let verdict = Verdict::of(&cib, id, &now, release);
            match &verdict.sentence {
                Ok(sentence) => output.line(sentence),
                Err(reason) => output.error(reason),
            }
            output.xml(|markup| verdict.write(markup));
            if verdict.exit != exit::OK {
                outcome = Err(Failure::silent(verdict.exit));
            }
        }
        outcome
    }
}

//! `crm_rule`: tells whether a rule with a date is in effect.

use crate::{
    base::{Failure, Outcome, Output, Tool, Xml},
    cluster::cib,
};
use clap::Args;
use core_messages::exit;
use core_rules::{Context, Timing};
use core_types::{Change::MoonIsUnmentioned, Release};
use core_values::DateTime;
use core_xml::Document;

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
            let (code, verdict) = check(&cib, id, &now, release);
            match verdict {
                Ok(words) => output.line(format_args!("Rule {id} {words}")),
                Err(reason) => {
                    output.error(format_args!("Could not determine whether rule {id} is in effect: {reason}"));
                }
            }
            output.xml(|markup| markup.begin("rule-check").attribute("rule-id", id).attribute("rc", code).end());
            if code != exit::OK {
                outcome = Err(Failure::silent(code));
            }
        }
        outcome
    }
}

/// Returns the exit code for a rule, with a verdict or the reason why there is none.
fn check(cib: &Document, id: &str, now: &DateTime, release: Release) -> (u8, Result<&'static str, &'static str>) {
    let rule = match cib.with_id(id).iter().filter(|rule| cib.is_named(**rule, "rule")).collect::<Vec<_>>()[..] {
        [] => return (exit::NO_SUCH_OBJECT, Err("Rule not found")),
        [rule] => *rule,
        _ => return (exit::MULTIPLE, Err("Found more than one rule with matching ID")),
    };
    let expression =
        match cib.walk(rule).nodes().filter(|part| cib.is_named(*part, "date_expression")).collect::<Vec<_>>()[..] {
            [] => return (exit::UNIMPLEMENTED, Err("Rule does not have a date expression")),
            [expression] => expression,
            _ => return (exit::UNIMPLEMENTED, Err("Rule has more than one date expression")),
        };
    // without years, it never ends
    let repeats = |spec| cib.attribute(spec, "years").is_none() || cib.attribute(spec, "moon").is_some();
    if cib.child(expression, Some("date_spec")).is_some_and(repeats) {
        let reason = "Rule must either not use date_spec, or use date_spec with years= but not moon=";
        return (
            exit::UNIMPLEMENTED,
            Err(if release.has(MoonIsUnmentioned) { reason.trim_end_matches(" but not moon=") } else { reason }),
        );
    }
    match Timing::of(cib, expression, &Context::at(now)) {
        Timing::Before => (exit::NOT_YET, Ok("has not yet taken effect")),
        Timing::Within => (exit::OK, Ok("is still in effect")),
        Timing::Matching => (exit::OK, Ok("satisfies conditions")),
        Timing::After => (exit::EXPIRED, Ok("is expired")),
        Timing::Unknown => (exit::INDETERMINATE, Err("Error parsing rule")),
    }
}

//! Tells whether a rule with a date is in effect, for `crm_rule` and `pcmk_check_rules()`.

use core_cib_model::{
    rules::{Context, Timing},
    values::DateTime,
};
use core_messages::results::{
    RC_AFTER_RANGE, RC_BEFORE_RANGE, RC_DUPLICATE_ID, RC_UNDETERMINED, RC_WITHIN_RANGE, exit_code,
};
use core_status::Markup;
use core_types::{Change::MoonIsUnmentioned, Release};
use core_xml::Document;

/// The result for one rule.
#[derive(Debug)]
pub struct Verdict<'a> {
    id: &'a str,
    /// The standard code.
    pub code: i32,
    /// The exit code.
    pub exit: u8,
    /// The result as a sentence, or the reason why there is none.
    pub sentence: Result<String, String>,
}

impl Verdict<'_> {
    /// Checks the rule with an id.
    #[must_use]
    pub fn of<'a>(cib: &Document, id: &'a str, now: &DateTime, release: Release) -> Verdict<'a> {
        let (code, words) = check(cib, id, now, release);
        let sentence = match words {
            Ok(words) => Ok(format!("Rule {id} {words}")),
            Err(reason) => Err(format!("Could not determine whether rule {id} is in effect: {reason}")),
        };

        Verdict { id, code, exit: exit_code(code, release), sentence }
    }

    /// Adds the result to a document.
    pub fn write(&self, markup: &mut Markup) {
        markup.begin("rule-check").attribute("rule-id", self.id).attribute("rc", self.exit).end();
    }
}

/// Returns the standard code for a rule, with a verdict or the reason why there is none.
fn check(cib: &Document, id: &str, now: &DateTime, release: Release) -> (i32, Result<&'static str, &'static str>) {
    let rule = match cib.with_id(id).iter().filter(|rule| cib.is_named(**rule, "rule")).collect::<Vec<_>>()[..] {
        [] => return (libc::ENXIO, Err("Rule not found")),
        [rule] => *rule,
        _ => return (RC_DUPLICATE_ID, Err("Found more than one rule with matching ID")),
    };
    let expression =
        match cib.walk(rule).nodes().filter(|part| cib.is_named(*part, "date_expression")).collect::<Vec<_>>()[..] {
            [] => return (libc::EOPNOTSUPP, Err("Rule does not have a date expression")),
            [expression] => expression,
            _ => return (libc::EOPNOTSUPP, Err("Rule has more than one date expression")),
        };
    // without years, it never ends
    let repeats = |spec| cib.attribute(spec, "years").is_none() || cib.attribute(spec, "moon").is_some();
    if cib.child(expression, Some("date_spec")).is_some_and(repeats) {
        let reason = "Rule must either not use date_spec, or use date_spec with years= but not moon=";
        return (
            libc::EOPNOTSUPP,
            Err(if release.has(MoonIsUnmentioned) { reason.trim_end_matches(" but not moon=") } else { reason }),
        );
    }
    match Timing::of(cib, expression, &Context::at(now)) {
        Timing::Before => (RC_BEFORE_RANGE, Ok("has not yet taken effect")),
        Timing::Within => (RC_WITHIN_RANGE, Ok("is still in effect")),
        Timing::Matching => (0, Ok("satisfies conditions")),
        Timing::After => (RC_AFTER_RANGE, Ok("is expired")),
        Timing::Unknown => (RC_UNDETERMINED, Err("Error parsing rule")),
    }
}

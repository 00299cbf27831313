//! Removes secrets from the facts of earlier releases, which stored the words of agents and the values of attributes as they were.

use super::{Fact, Observation, Sign, fact::shorten};
use core_agents::{ExecStatus, ocf};
use core_secrets::{HIDDEN, Quoter, is_secret};

/// What a reason has before the words of an agent.
const OPENING: &str = ": '";

impl Fact {
    /// Returns whether it can have the words of an agent.
    #[must_use]
    pub fn has_quotation(&self) -> bool {
        match self {
            Fact::End { failure, .. } => failure.is_some(),
            Fact::RoleLoss(loss) => loss.cause.chain.iter().any(|link| link.reason.contains(OPENING)),
            Fact::RoleGain { reason: Some(reason), .. } => reason.contains(OPENING),
            Fact::Observation(Observation { sign: Sign::FenceAgent { error, .. }, .. }) => error.is_some(),
            _ => false,
        }
    }

    /// Hides what may be secret in a fact that was stored without masking.
    pub(super) fn mask(&mut self, quoter: &Quoter<'_>) {
        match self {
            Fact::End { place, failure: Some(words), .. } => *words = mask_words(&place.resource, words, quoter),
            Fact::RoleLoss(loss) => {
                for link in &mut loss.cause.chain {
                    mask_reason(&link.resource, &mut link.reason, quoter);
                }
                if let Some(trigger) = &mut loss.cause.trigger {
                    mask_change(&mut trigger.change);
                }
            }
            Fact::RoleGain { place, reason: Some(reason), .. } => mask_reason(&place.resource, reason, quoter),
            Fact::Observation(Observation { sign: Sign::FenceAgent { device, error: Some(words), .. }, .. }) => {
                *words = mask_words(device, words, quoter);
            }
            _ => {}
        }
    }

    /// Hides a fence agent's error from a peer's bulletin if its device uses `cibsecret`. Only an earlier release quotes that.
    pub fn mask_bulletin_item(&mut self, quoter: &Quoter<'_>) {
        if let Fact::Observation(Observation { sign: Sign::FenceAgent { device, error: Some(words), .. }, .. }) = self
            && !is_from_pacemaker(words)
            && quoter.quote(device, words).is_none()
        {
            HIDDEN.clone_into(words);
        }
    }
}

/// Returns whether a text only describes a result, as it does if the agent has said nothing.
fn is_from_pacemaker(words: &str) -> bool {
    let is_description = |code| ocf::describe(code) == words || ExecStatus::of(code).name().eq_ignore_ascii_case(words);
    let is_exit_code = words.strip_prefix("returned ").is_some_and(|code| code.parse::<i32>().is_ok());
    is_exit_code || words.starts_with("Resource agent did not complete within ") || (0..=255).any(is_description)
}

fn mask_words(resource: &str, words: &str, quoter: &Quoter<'_>) -> String {
    if is_from_pacemaker(words) {
        return words.to_owned();
    }
    quoter.quote_earlier(resource, words).map_or_else(|| HIDDEN.to_owned(), |quoted| shorten(&quoted))
}

/// Masks a reason such as `its start failed on n1: 'no login'` or `location l kept it from n1, where token was x`.
fn mask_reason(resource: &str, reason: &mut String, quoter: &Quoter<'_>) {
    // The words can have quotes of their own, so they reach to the end.
    if let Some((head, words)) = reason.split_once(OPENING) {
        let words = mask_words(resource, words.strip_suffix('\'').unwrap_or(words), quoter);
        *reason = format!("{head}{OPENING}{words}'");
    }

    let Some(start) = reason.find(", where ") else { return };
    let secret = reason.match_indices(" was ").filter(|(at, _)| *at > start).find_map(|(at, verb)| {
        let (name, value) = (reason[..at].rsplit(' ').next()?, &reason[at + verb.len()..]);
        (!value.starts_with("not set") && has_secret(name, value)).then_some(at + verb.len())
    });
    if let Some(value) = secret {
        reason.replace_range(value.., HIDDEN);
    }
}

/// Masks a trigger such as `attribute token of n1 was set to x`.
fn mask_change(change: &mut String) {
    let Some((head, rest)) = change.split_once("attribute ") else { return };
    let [name, "of", node, values] = rest.splitn(4, ' ').collect::<Vec<_>>()[..] else { return };
    if values != "was deleted" && has_secret(name, values) {
        *change = format!("{head}attribute {name} of {node} changed");
    }
}

/// Returns whether a text with an attribute's value shows a secret.
fn has_secret(name: &str, text: &str) -> bool {
    // Promotion scores and fail counts are numbers, whatever their resource is called.
    let is_score = text.split(' ').any(|word| !is_secret(name, word) && word.parse::<i32>().is_ok());
    let is_named_secret = !is_score && is_secret(name, text);
    !text.contains(HIDDEN) && (is_named_secret || is_secret("", text))
}

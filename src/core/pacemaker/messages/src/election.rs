//! Votes in the elections of a DC and of an attribute writer (`lib/cluster/election.c`, 2.1.5).

use crate::{
    controller::{
        self,
        task::{NO_VOTE, VOTE},
    },
    envelope::{Request, TASK},
    set_root_attributes,
};
use core_types::Release;
use core_xml::Document;
use std::time::Duration;

const OWNER: &str = "election-owner";
const ROUND: &str = "election-id";
const SECONDS: &str = "election-age-sec";
/// Despite its name, this attribute contains microseconds.
const MICROSECONDS: &str = "election-age-nano-sec";

/// A vote or no-vote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vote {
    /// Id of the node that called the election.
    pub owner: String,
    /// Number of the owner's votes so far.
    pub round: i32,
    /// Age of the sender, in whole microseconds. `None` for a no-vote, with which the sender gives its vote to the owner.
    pub age: Option<Duration>,
    /// Feature set of the sender.
    pub version: String,
}

impl Vote {
    /// Creates a vote of a node for itself, with its age.
    #[must_use]
    pub fn new(owner: u32, round: i32, age: Duration, release: Release) -> Vote {
        Vote { owner: owner.to_string(), round, age: Some(age), version: release.feature_set().to_string() }
    }

    /// Creates the no-vote with which this node concedes to the owner of this vote.
    #[must_use]
    pub fn concession(&self, release: Release) -> Vote {
        Vote { age: None, version: release.feature_set().to_string(), ..self.clone() }
    }

    /// Reads a message. Returns `None` if it is not a valid vote.
    #[must_use]
    pub fn of(message: &Document) -> Option<Vote> {
        let root = message.root();
        let attribute = |name| message.attribute(root, name).map(str::to_owned);
        let number = |name| message.integer(root, name).and_then(|number| u64::try_from(number).ok());
        let age = match message.attribute(root, TASK)? {
            VOTE => Some(Duration::from_secs(number(SECONDS)?) + Duration::from_micros(number(MICROSECONDS)?)),
            NO_VOTE => None,
            _ => return None,
        };
        let round = message.integer(root, ROUND).filter(|round| *round >= 0)?;
        Some(Vote { owner: attribute(OWNER)?, round, age, version: attribute("version")? })
    }

    /// Creates the message for a node, or for all nodes with `None`.
    #[must_use]
    pub fn document(&self, to: Option<&str>, release: Release) -> Document {
        let (task, origin) = if self.age.is_some() { (VOTE, "election_vote") } else { (NO_VOTE, "send_no_vote") };
        // attribute daemons send their votes in the controller's name, too
        let reference = format!("{task}-{}-{}-{}", controller::NAME, self.owner, self.round);
        let request = Request { task, to: controller::NAME, from: controller::NAME, host: to, reference: &reference };
        let mut message = request.document(origin, release);
        let round = self.round.to_string();
        let age = self.age.map(|age| (age.as_secs().to_string(), age.subsec_micros().to_string()));
        let attributes = [
            (OWNER, Some(&*self.owner)),
            (ROUND, Some(&round)),
            (SECONDS, age.as_ref().map(|age| &*age.0)),
            (MICROSECONDS, age.as_ref().map(|age| &*age.1)),
        ];
        set_root_attributes(&mut message, &attributes);
        message
    }
}

/// Returns whether a message between attribute daemons belongs to an election.
#[must_use]
pub fn is_election(message: &Document) -> bool {
    message.attribute(message.root(), TASK).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::{Form, Limits};

    #[test]
    fn votes_are_read_as_they_were_sent() {
        let release = "3.0.0".parse().unwrap();
        let vote = Vote::new(2, 7, Duration::from_micros(3_000_015), release);
        let message = vote.document(None, release);
        let text = message.text(message.root(), Form::Compact);
        let end = "crm_task=\"vote\" crm_sys_to=\"crmd\" crm_sys_from=\"crmd\" election-owner=\"2\" election-id=\"7\" \
                   election-age-sec=\"3\" election-age-nano-sec=\"15\"/>";
        assert!(text.contains("version=\"3.20.0\"") && text.ends_with(end), "{text}");
        assert_eq!(Vote::of(&message), Some(vote.clone()));
        let message = vote.concession(release).document(Some("n2"), release);
        assert_eq!(Vote::of(&message), Some(Vote { age: None, ..vote }));
        assert!(is_election(&message));
    }

    #[test]
    fn incomplete_votes_are_refused() {
        let parse = |text: &str| Vote::of(&Document::parse(text, Limits::default()).unwrap());
        let good = "<m version='3.16.1' crm_task='no-vote' election-owner='1' election-id='1'/>";
        assert!(parse(good).is_some());
        for (word, other) in [("no-vote", "vote"), ("no-vote", "x"), ("election-owner", "x"), ("id='1'", "id='-1'")] {
            assert_eq!(parse(&good.replace(word, other)), None, "{word}");
        }
    }
}

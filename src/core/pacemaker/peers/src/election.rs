//! Elections between the members of a group. They decide which controller is the DC and which attribute daemon writes to the CIB.
//!
//! Replaces `lib/cluster/election.c` (2.1.5). A member that wants to win sends its vote to all. A member that is better sends its
//! own vote, the others give theirs to the sender. The member that has the votes of all members wins.
//!
//! The best member has the lowest feature set, then the greatest age, then the name that sorts first. A member's age does not
//! change during an election. Otherwise, two members could beat each other for ever.

use crate::Host;
use core_messages::election::Vote;
use core_types::{Now, Release};
use core_xml::compare_versions;
use std::{cmp::Ordering, collections::BTreeSet, time::Duration};

/// Default time after which a member that voted wins without the missing votes.
const TIMEOUT: Duration = Duration::from_secs(120);
/// Time after a loss in which a member does not stand again: the better member will win.
const LOSS_DAMPENING: Duration = Duration::from_secs(2);
/// Time without votes after which a member's age is read again.
const AGE_LIFETIME: Duration = Duration::from_secs(2);
/// Interval in which a member answers only a limited number of votes with its own.
const STORM_INTERVAL: Duration = Duration::from_secs(2);

/// The local node's position in the last election. The numbers are part of attribute daemons' messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// There was no election yet.
    None = 0,
    /// It waits for votes.
    Voting = 1,
    /// It gave its vote to another member.
    Lost = 2,
    /// It won.
    Won = 3,
}

/// The result of an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Send this vote to all members, including the local one.
    Vote(Vote),
    /// Send this no-vote to a member.
    Concede(Host, Vote),
    /// The local node has won.
    Won,
}

/// The state machine of one member.
///
/// The calls, in order:
/// 1. [`Election::new`], and [`Election::set_members`] now and at each change of the group.
/// 2. [`Election::start`] when the group needs a leader.
/// 3. [`Election::receive`] for each vote and no-vote, and [`Election::tick`] at [`Election::deadline`].
///
/// Carry out the [`Step`] that a call returns. A vote goes to all members, including its sender.
///
/// # Example
/// The member with more CPU time is older, and wins.
/// ```
/// use core_peers::{Host, election::{Election, Step}};
/// use core_types::{Now, Release};
/// use std::time::Duration;
///
/// let hosts = [1, 2].map(|node| Host { node, name: format!("n{node}").into() });
/// let [old, young] = [9, 1].map(|seconds| Now { cpu_time: Duration::from_secs(seconds), ..Now::default() });
/// let [mut first, mut second] = hosts.clone().map(|host| Election::new(host, Release::OLDEST));
/// first.set_members(&hosts, old);
/// second.set_members(&hosts, young);
///
/// let Step::Vote(vote) = first.start(old) else { panic!("no vote") };
/// first.receive("n1", &vote, old);
/// let Some(Step::Concede(_, no_vote)) = second.receive("n1", &vote, young) else { panic!("no concession") };
/// assert_eq!(first.receive("n2", &no_vote, old), Some(Step::Won));
/// ```
#[derive(Clone, Debug)]
pub struct Election {
    own: Host,
    release: Release,
    members: Vec<Host>,
    standing: Standing,
    round: i32,
    /// Ids of the members that voted for the local node in this round.
    voters: BTreeSet<u32>,
    deadline: Option<Duration>,
    /// Age for all votes, and when it was last used.
    age: Option<(Duration, Duration)>,
    /// When the local node last met a better member, and this member.
    loss: Option<(Duration, Host)>,
    /// Beginning of the interval that limits votes, and the number of votes in it.
    storm: (Duration, usize),
    /// When to send a vote that exceeded the limit.
    postponed: Option<Duration>,
    can_win: bool,
    /// Time after which the local node wins without the missing votes.
    timeout: Duration,
}

impl Election {
    /// Creates the state machine of a node that is the only member.
    #[must_use]
    pub fn new(own: Host, release: Release) -> Election {
        Election {
            members: vec![own.clone()],
            own,
            release,
            standing: Standing::None,
            round: 0,
            voters: BTreeSet::new(),
            deadline: None,
            age: None,
            loss: None,
            storm: (Duration::ZERO, 0),
            postponed: None,
            can_win: true,
            timeout: TIMEOUT,
        }
    }

    /// Returns the local node's position.
    #[must_use]
    pub fn standing(&self) -> Standing {
        self.standing
    }

    /// Returns the member that the local node has lost to. It is the winner, or knows a better one.
    #[must_use]
    pub fn better_member(&self) -> Option<&Host> {
        self.loss.as_ref().map(|(_, host)| host)
    }

    /// Returns when to call [`Election::tick`].
    #[must_use]
    pub fn deadline(&self) -> Option<Duration> {
        self.deadline.into_iter().chain(self.postponed).min()
    }

    /// Sets whether the local node may win. It may not while it starts or stops.
    pub fn set_can_win(&mut self, can_win: bool) {
        self.can_win = can_win;
    }

    /// Sets the time after which later rounds end without the missing votes.
    pub fn set_timeout(&mut self, timeout: Duration) {
        self.timeout = timeout;
    }

    /// Starts a new round of the election. Returns the local node's vote.
    pub fn start(&mut self, now: Now) -> Step {
        let age = self.own_age(now);
        self.round = self.round.checked_add(1).unwrap_or(1);
        self.standing = Standing::Voting;
        self.voters.clear();
        self.deadline = Some(now.monotonic + self.timeout);
        (self.loss, self.postponed) = (None, None);
        Step::Vote(Vote::new(self.own.node, self.round, age, self.release))
    }

    /// Sets the group's members. Votes of members that left no longer count, nor does a loss against one. A new member
    /// has missed the local node's vote, so an election in progress starts again.
    pub fn set_members(&mut self, members: &[Host], now: Now) -> Option<Step> {
        let has_new = members.iter().any(|member| self.members.iter().all(|known| known.node != member.node));
        members.clone_into(&mut self.members);
        let is_member = |node: u32| members.iter().any(|member| member.node == node);
        self.voters.retain(|voter| is_member(*voter));
        self.loss = self.loss.take().filter(|(_, winner)| is_member(winner.node));
        if has_new && self.standing == Standing::Voting { Some(self.start(now)) } else { self.win_if_all_voted() }
    }

    /// Sends a postponed vote, or ends an election that takes too long: the local node wins.
    pub fn tick(&mut self, now: Now) -> Option<Step> {
        let is_due = |time: Option<Duration>| time.is_some_and(|time| time <= now.monotonic);
        if is_due(self.postponed) {
            return Some(self.start(now));
        }
        if is_due(self.deadline) { self.win() } else { None }
    }

    /// Handles a vote or no-vote. Returns a new vote if the local node beats the sender, a no-vote if it loses or has
    /// just lost, and `Won` once it has all votes. Ignores unknown members.
    pub fn receive(&mut self, from: &str, vote: &Vote, now: Now) -> Option<Step> {
        let voter = self.members.iter().find(|member| member.name == from)?.clone();
        if voter.node == self.own.node || vote.age.is_none() {
            let is_current = vote.round == self.round && vote.owner == self.own.node.to_string();
            if self.standing != Standing::Voting || !is_current {
                return None;
            }
            self.voters.insert(voter.node);
            return self.win_if_all_voted();
        }
        if self.can_win && self.beats(&voter, vote, now) {
            let is_dampened = self.loss.as_ref().is_some_and(|(since, _)| now.monotonic < *since + LOSS_DAMPENING);
            if !is_dampened {
                if self.is_vote_under_way() {
                    return None;
                }
                self.postponed = self.limit_vote_rate(now.monotonic);
                return if self.postponed.is_some() { None } else { Some(self.start(now)) };
            }
        } else {
            self.loss = Some((now.monotonic, voter.clone()));
        }
        self.standing = Standing::Lost;
        self.voters.clear();
        (self.deadline, self.postponed) = (None, None);
        Some(Step::Concede(voter, vote.concession(self.release)))
    }

    /// Returns whether the local node's last vote has not come back yet. All members receive messages in the same order: the senders
    /// of votes that arrive before it will answer it.
    fn is_vote_under_way(&self) -> bool {
        self.standing == Standing::Voting && !self.voters.contains(&self.own.node)
    }

    /// Wins if all members have voted for the local node.
    fn win_if_all_voted(&mut self) -> Option<Step> {
        let has_all = self.members.iter().all(|member| self.voters.contains(&member.node));
        if self.standing == Standing::Voting && has_all { self.win() } else { None }
    }

    /// Ends the election with the local node as the winner. Always returns `Step::Won`.
    fn win(&mut self) -> Option<Step> {
        self.standing = Standing::Won;
        self.voters.clear();
        self.deadline = None;
        Some(Step::Won)
    }

    /// Returns whether the local node is better than the sender of a vote.
    fn beats(&mut self, voter: &Host, vote: &Vote, now: Now) -> bool {
        let age = self.own_age(now);
        let by_name = || voter.name.to_ascii_lowercase().cmp(&self.own.name.to_ascii_lowercase());
        let order = compare_versions(&vote.version, &self.release.feature_set().to_string())
            .then(Some(age).cmp(&vote.age))
            .then_with(by_name);
        order == Ordering::Greater
    }

    /// Returns the age for a vote. It stays the same until the end of an election.
    fn own_age(&mut self, Now { monotonic: now, cpu_time: age, .. }: Now) -> Duration {
        let is_kept = |used: Duration| self.standing == Standing::Voting || now <= used + AGE_LIFETIME;
        let age = match self.age {
            Some((kept, used)) if is_kept(used) => kept,
            // messages contain microseconds
            _ => Duration::new(age.as_secs(), age.subsec_micros() * 1000),
        };
        self.age = Some((age, now));
        age
    }

    /// Counts a vote of the local node. If the interval already has too many, the square of the members, returns when
    /// the node may vote again.
    fn limit_vote_rate(&mut self, now: Duration) -> Option<Duration> {
        if now >= self.storm.0 + STORM_INTERVAL {
            self.storm = (now, 0);
        }
        self.storm.1 += 1;
        (self.storm.1 > self.members.len() * self.members.len()).then(|| self.storm.0 + STORM_INTERVAL)
    }
}

//! Elections between several members in one process, with a virtual clock. The group delivers all messages to all members in one
//! order, but to each at its own pace.

use core_messages::election::Vote;
use core_peers::{
    Host,
    election::{Election, Standing, Step},
};
use core_types::{Now, Release};
use proptest::prelude::*;
use std::{collections::VecDeque, time::Duration};

#[derive(Clone, Debug)]
enum Event {
    Members(Vec<Host>),
    Vote(String, Vote),
}

struct Member {
    host: Host,
    election: Election,
    inbox: VecDeque<Event>,
    /// Age at the start. It grows with the clock.
    age: Duration,
}

struct Group {
    members: Vec<Member>,
    now: Duration,
    random: u64,
    votes: usize,
    /// Whether processes grow older.
    is_aging: bool,
}

impl Group {
    fn new(ages: &[u64], random: u64) -> Group {
        let host = |index: usize| Host { node: index as u32 + 1, name: format!("n{}", index + 1).into() };
        let member = |(index, age): (usize, &u64)| Member {
            host: host(index),
            election: Election::new(host(index), Release::OLDEST),
            inbox: VecDeque::new(),
            age: Duration::from_millis(*age),
        };
        let members = ages.iter().enumerate().map(member).collect();
        let mut group = Group { members, now: Duration::from_secs(10), random: random | 1, votes: 0, is_aging: true };
        group.announce_members();
        group.run_until_idle();
        group
    }

    fn announce_members(&mut self) {
        let hosts: Vec<Host> = self.members.iter().map(|member| member.host.clone()).collect();
        self.members.iter_mut().for_each(|member| member.inbox.push_back(Event::Members(hosts.clone())));
    }

    fn choose(&mut self, count: usize) -> usize {
        self.random ^= self.random << 13;
        self.random ^= self.random >> 7;
        self.random ^= self.random << 17;
        (self.random % count as u64) as usize
    }

    fn now(&self, index: usize) -> Now {
        let growth = if self.is_aging { self.now / 100 } else { Duration::ZERO };
        Now { cpu_time: self.members[index].age + growth, ..Now::at(self.now) }
    }

    fn send(&mut self, index: usize, step: Option<Step>) {
        let from = self.members[index].host.name.clone();
        match step {
            Some(Step::Vote(vote)) => {
                self.votes += 1;
                for member in &mut self.members {
                    member.inbox.push_back(Event::Vote(from.to_string(), vote.clone()));
                }
            }
            Some(Step::Concede(to, vote)) => {
                let receiver = self.members.iter_mut().find(|member| member.host == to);
                receiver
                    .into_iter()
                    .for_each(|member| member.inbox.push_back(Event::Vote(from.to_string(), vote.clone())));
            }
            Some(Step::Won) | None => {}
        }
    }

    /// Starts an election, as a member does if it knows no winner.
    fn start(&mut self, index: usize) {
        let now = self.now(index);
        let step = self.members[index].election.start(now);
        self.send(index, Some(step));
    }

    fn lose(&mut self, index: usize) {
        self.members.remove(index);
        self.announce_members();
    }

    /// Delivers one event to a random member. Returns whether there was one.
    fn step(&mut self) -> bool {
        let waiting: Vec<usize> =
            (0..self.members.len()).filter(|index| !self.members[*index].inbox.is_empty()).collect();
        if waiting.is_empty() {
            return false;
        }
        let index = waiting[self.choose(waiting.len())];
        let pause = self.choose(20) as u64;
        self.now += Duration::from_millis(pause);
        let now = self.now(index);
        let member = &mut self.members[index];
        let step = match member.inbox.pop_front().expect("an event") {
            Event::Members(hosts) => {
                let winner = member.election.better_member().cloned();
                let step = member.election.set_members(&hosts, now);
                let has_left = winner.is_some_and(|winner| !hosts.contains(&winner));
                if has_left { Some(member.election.start(now)) } else { step }
            }
            Event::Vote(from, vote) => member.election.receive(&from, &vote, now),
        };
        self.send(index, step);
        true
    }

    /// Delivers all events, then lets time pass until no member has sent a vote for a while.
    fn run_until_idle(&mut self) {
        for _ in 0..5 {
            let mut steps = 0;
            while self.step() {
                steps += 1;
                assert!(steps < 10_000, "the election does not end");
            }
            self.now += Duration::from_secs(1);
            for index in 0..self.members.len() {
                let now = self.now(index);
                let step = self.members[index].election.tick(now);
                self.send(index, step);
            }
        }
    }

    /// Returns the name of the only winner.
    fn winner(&self) -> &str {
        let winners: Vec<&str> = self
            .members
            .iter()
            .filter(|member| member.election.standing() == Standing::Won)
            .map(|member| member.host.name.as_str())
            .collect();
        assert_eq!(winners.len(), 1, "{winners:?}");
        winners[0]
    }
}

#[test]
fn the_oldest_process_wins_then_the_first_name() {
    for (ages, winner) in [(&[5, 9, 7][..], "n2"), (&[5, 5, 5], "n1"), (&[3], "n1")] {
        let mut group = Group::new(ages, 1);
        group.is_aging = false;
        group.start(ages.len() - 1);
        group.run_until_idle();
        assert_eq!(group.winner(), winner, "{ages:?}");
    }
}

#[test]
fn a_lower_feature_set_beats_age() {
    let mut group = Group::new(&[500, 1], 1);
    let vote = Vote { version: "3.9.0".to_owned(), ..Vote::new(2, 1, Duration::ZERO, Release::OLDEST) };
    let step =
        group.members[0].election.receive("n2", &vote, Now { cpu_time: Duration::from_secs(9), ..Now::at(group.now) });
    assert!(matches!(step, Some(Step::Concede(to, _)) if to.node == 2));
}

#[test]
fn members_that_lost_do_not_stand_again_at_once() {
    let mut group = Group::new(&[5, 1, 3], 1);
    let at = |seconds: u64| Now { cpu_time: Duration::from_millis(3), ..Now::at(Duration::from_secs(100 + seconds)) };
    let election = &mut group.members[2].election;
    let vote = |owner, age| Vote::new(owner, 1, Duration::from_millis(age), Release::OLDEST);
    assert!(matches!(election.receive("n1", &vote(1, 5), at(0)), Some(Step::Concede(..))));
    assert!(matches!(election.receive("n2", &vote(2, 1), at(1)), Some(Step::Concede(..))));
    assert!(matches!(election.receive("n2", &vote(2, 1), at(4)), Some(Step::Vote(_))));
}

#[test]
fn a_missing_vote_delays_the_result_until_the_timeout() {
    let mut group = Group::new(&[5, 1], 1);
    group.start(0);
    group.members[1].inbox.clear();
    group.run_until_idle();
    let now = group.now(0);
    let election = &mut group.members[0].election;
    let deadline = election.deadline().expect("a timeout");
    assert_eq!(election.tick(Now { monotonic: deadline - Duration::from_millis(1), ..now }), None);
    assert_eq!(election.tick(Now { monotonic: deadline, ..now }), Some(Step::Won));
    assert_eq!(election.deadline(), None);
}

#[test]
fn a_member_that_joins_during_an_election_gets_a_vote_to_answer() {
    let mut group = Group::new(&[5, 1, 3], 1);
    let late = group.members.pop().expect("three members");
    group.announce_members();
    group.run_until_idle();
    group.start(0);
    group.members[1].inbox.clear();
    group.members.push(late);
    group.announce_members();
    group.run_until_idle();
    assert_eq!(group.winner(), "n1");
}

#[test]
fn a_node_that_may_not_win_gives_its_vote_away() {
    let mut group = Group::new(&[5, 1], 1);
    group.members[0].election.set_can_win(false);
    group.start(1);
    group.run_until_idle();
    assert_eq!(group.winner(), "n2");
}

#[test]
fn one_vote_answers_all_that_arrive_before_it() {
    let mut group = Group::new(&[5, 1, 1], 1);
    let now = group.now(0);
    let election = &mut group.members[0].election;
    let Step::Vote(own) = election.start(now) else { panic!("no vote") };
    for other in [2, 3] {
        let vote = Vote::new(other, 1, Duration::ZERO, Release::OLDEST);
        assert_eq!(election.receive(&format!("n{other}"), &vote, now), None);
    }
    assert_eq!(election.receive("n1", &own, now), None);
    assert!(matches!(
        election.receive("n2", &Vote::new(2, 2, Duration::ZERO, Release::OLDEST), now),
        Some(Step::Vote(_))
    ));
}

#[test]
fn a_peer_that_always_votes_again_is_answered_less_often() {
    let mut group = Group::new(&[5, 1], 1);
    let now = group.now(0);
    let election = &mut group.members[0].election;
    let vote = Vote::new(2, 1, Duration::ZERO, Release::OLDEST);
    let mut answer = || match election.receive("n2", &vote, now) {
        Some(Step::Vote(own)) => election.receive("n1", &own, now).is_none(),
        _ => false,
    };
    assert_eq!((1..100).take_while(|_| answer()).count(), 4);
    let later = Now { monotonic: election.deadline().expect("a postponed vote"), ..now };
    assert!(later.monotonic <= now.monotonic + Duration::from_secs(2));
    assert!(matches!(election.tick(later), Some(Step::Vote(_))));
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn there_is_always_exactly_one_winner(
        ages in proptest::collection::vec(0u64..8, 1..7),
        starters in proptest::collection::vec(any::<prop::sample::Index>(), 1..10),
        progress in 0usize..30,
        random in any::<u64>(),
    ) {
        let mut group = Group::new(&ages, random);
        let starters_count = starters.len();
        for starter in starters {
            group.start(starter.index(ages.len()));
            (0..progress).take_while(|_| group.step()).for_each(drop);
        }
        group.run_until_idle();
        let winner = group.winner().to_owned();
        let votes_max = starters_count * ages.len() * (ages.len() + 1) / 2;
        prop_assert!(group.votes <= votes_max, "{} votes", group.votes);
        if ages.len() > 1 {
            // the winner leaves at once, and another member during the election
            let index = group.members.iter().position(|member| member.host.name == winner).unwrap();
            group.lose(index);
            (0..progress).take_while(|_| group.step()).for_each(drop);
            if group.members.len() > 1 {
                group.lose(0);
            }
            group.run_until_idle();
            group.winner();
        }
    }
}

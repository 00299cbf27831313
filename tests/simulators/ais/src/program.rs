//! The programs of a simulated cluster. Each makes one call at a time, and reports to the judge what it learns.

use crate::judge::{Fact, Rule, Violation};
use crate::network::SECOND;
use crate::requests::{self, EXCLUSIVE, HANDLE, ROOMY};
use core_ais_messages::lck::{Mode, Status, Wish};
use core_ais_messages::{Error, Outcome, Reply, Request, TIME_END};
use std::collections::VecDeque;
use virtual_hosts::random::Random;

/// The name of the checkpoint, the lock resource and the queue that the judge watches.
pub(crate) const SHARED: &str = "shared";

/// What a call is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    Open,
    Establish(Fact),
    Receive,
    /// It only changes the state that replicas must agree on.
    Stir,
}

/// What follows from an answer.
pub(crate) enum Lesson {
    Fact(Fact),
    Nothing,
    GiveUp,
}

pub(crate) fn open_checkpoint() -> Request {
    requests::open_checkpoint(SHARED, Some(ROOMY))
}

pub(crate) fn open_queue() -> Request {
    requests::open_queue(HANDLE, SHARED, 1 << 20, TIME_END)
}

/// Returns the number in a message or a section.
pub(crate) fn number_in(data: &[u8]) -> u64 {
    data.try_into().map_or(0, u64::from_le_bytes)
}

/// Returns the calls of a random program.
pub(crate) fn script(random: &mut Random) -> VecDeque<(Purpose, Request)> {
    let numbers: Vec<u64> = (0..=random.below(6)).map(|_| random.draw()).collect();
    let numbers = numbers.into_iter();
    let establish = |fact, request| (Purpose::Establish(fact), request);
    let write = |number: u64| {
        establish(Fact::Written(number), requests::create_section(&number.to_string(), number.to_le_bytes()))
    };
    let send = |number: u64| establish(Fact::Sent(number), requests::send(SHARED, number.to_le_bytes()));
    let hold = |number: u64| {
        let mode = if number.is_multiple_of(3) { Mode::Shared } else { Mode::Exclusive };
        [
            establish(Fact::Granted(number, mode), requests::lock(number, Wish { mode, ..EXCLUSIVE })),
            establish(Fact::Released(number), requests::unlock(number)),
        ]
    };
    let after = |open| std::iter::once((Purpose::Open, open));
    match random.below(6) {
        0 => after(open_checkpoint()).chain(numbers.map(write)).collect(),
        1 => numbers.map(send).collect(),
        2 => after(open_queue()).chain(numbers.map(|_| (Purpose::Receive, requests::get()))).collect(),
        3 | 4 => after(requests::open_resource(HANDLE, SHARED)).chain(numbers.flat_map(hold)).collect(),
        _ => {
            let tours = requests::tours(random.choose(&[0, SECOND, 9 * SECOND]));
            let tour = &tours[random.below(tours.len() as u64) as usize];
            tour.iter().filter(|_| random.permille(750)).map(|request| (Purpose::Stir, request.clone())).collect()
        }
    }
}

/// Interprets an answer.
pub(crate) fn learn(purpose: Purpose, outcome: Outcome) -> Result<Lesson, Violation> {
    use Purpose::{Establish, Open, Receive, Stir};
    Ok(match (purpose, outcome) {
        (Stir, _) | (Open, Ok(Reply::Done)) => Lesson::Nothing,
        (Establish(fact), Ok(Reply::Done | Reply::SectionId(_) | Reply::Lock(Status::Granted))) => Lesson::Fact(fact),
        (Receive, Ok(Reply::Message(received))) => Lesson::Fact(Fact::Received(number_in(&received.message.data))),
        (_, Err(Error::Timeout))
        | (Open, Err(Error::Busy | Error::TryAgain))
        | (Receive, Err(Error::BadHandle | Error::TryAgain))
        | (Establish(Fact::Sent(_)), Err(Error::NotExist | Error::TryAgain))
        | (Establish(Fact::Granted(..) | Fact::Written(_)), Err(Error::TryAgain))
        | (Establish(Fact::Released(_)), Err(Error::BadHandle)) => Lesson::GiveUp,
        (_, outcome) => return Err(Violation(Rule::Answers, format!("{purpose:?} got {outcome:?}"))),
    })
}

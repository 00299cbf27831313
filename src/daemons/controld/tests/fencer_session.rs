//! The controller's session with the fencer, without a fencer.

use core_controller::{FencerPurpose, NoResult};
use core_messages::fencer::{FenceResult, Options, reply_to, total_timeout, welcome};
use pacemaker_client::{
    fencer::{self, Call},
    session::{Request, Session},
};
use pacemaker_controld::{FencerSession, Input};
use std::time::{Duration, Instant};

const FENCE: FencerPurpose = FencerPurpose::Fence(7);

fn registered() -> FencerSession {
    let mut session = fencer::Session::new(Duration::from_secs(1));
    session.handle_welcome(&welcome("id")).unwrap();
    FencerSession::new(session)
}

/// Returns a reboot with a timeout of 20 seconds.
fn reboot(delay: i32) -> Call {
    let request = fencer::Request::Fence { target: "n3".into(), action: "reboot".to_owned(), tolerance: 0, delay };
    Call { request, options: Options::empty(), timeout: 20 }
}

fn query() -> Call {
    Call { request: fencer::Request::History { target: None }, options: Options::empty(), timeout: 5 }
}

fn answer(session: &mut FencerSession, request: &Request) -> Option<Input> {
    session.handle_message(reply_to(&request.message, &FenceResult::success()), Instant::now())
}

#[test]
fn a_fencing_gets_its_timeout_its_delay_and_a_minute() {
    let start = Instant::now();
    for (delay, limit) in [(-1, 80), (0, 80), (15, 95)] {
        let mut session = registered();
        session.post(Some(FENCE), reboot(delay), start).unwrap();
        assert_eq!(session.deadline(), Some(start + Duration::from_secs(limit)));
    }
}

#[test]
fn a_fencing_without_an_answer_fails_once_after_the_time_that_the_fencer_names() {
    let start = Instant::now();
    let after = |seconds| start + Duration::from_secs(seconds);
    let mut session = registered();
    let request = session.post(Some(FENCE), reboot(0), start).unwrap();
    session.handle_message(total_timeout(request.call.0, Duration::from_secs(200)), start);

    assert!(session.tick(after(259)).is_none());
    assert!(matches!(session.tick(after(260)), Some(Input::FencerResult(FENCE, Err(NoResult::TimedOut)))));
    assert!(answer(&mut session, &request).is_none());
}

#[test]
fn only_the_latest_query_with_a_purpose_is_answered() {
    let mut session = registered();
    let [first, second, history] = [Some(FencerPurpose::Watchdog), Some(FencerPurpose::Watchdog), None]
        .map(|purpose| session.post(purpose, query(), Instant::now()).unwrap());
    assert_eq!(session.deadline(), None);

    assert!(answer(&mut session, &first).is_none());
    assert!(answer(&mut session, &history).is_none());
    assert!(matches!(answer(&mut session, &second), Some(Input::FencerResult(FencerPurpose::Watchdog, Ok(_)))));
}

#[test]
fn open_calls_fail_after_the_loss_even_if_they_were_not_sent() {
    let now = Instant::now();
    let mut session = registered();
    session.post(None, query(), now).unwrap();
    let unsent = session.post(Some(FENCE), reboot(0), now).unwrap();
    session.cancel(unsent.call);
    session.handle_disconnect();
    assert!(session.tick(now).is_none());

    let inputs = session.close(now);
    assert!(
        matches!(inputs[..], [Input::FencerLost, Input::FencerResult(FENCE, Err(NoResult::Disconnected))]),
        "{inputs:?}"
    );
    assert!(session.post(Some(FENCE), reboot(0), now).is_none());
}

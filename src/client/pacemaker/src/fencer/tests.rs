//! The session on a virtual clock.

use super::*;
use crate::{
    error::Error as Failure,
    session::{CallId, Session as _},
};
use core_messages::fencer::{self, Notification, code};
use core_xml::{Document, Limits};
use std::time::{Duration, Instant};

const STEP_TIMEOUT: Duration = Duration::from_secs(18);

/// A registered session, and the time at which its clock starts.
struct Bench {
    session: Session,
    start: Instant,
}

impl Bench {
    fn new() -> Bench {
        let mut session = Session::new(STEP_TIMEOUT);
        assert_eq!(session.handle_welcome(&fencer::welcome("token")), Ok("token"));
        Bench { session, start: Instant::now() }
    }

    fn at(&self, seconds: u64) -> Instant {
        self.start + Duration::from_secs(seconds)
    }

    fn start(&mut self, wait: Wait) -> CallId {
        self.session.start(monitor(), wait, self.start).unwrap().call
    }

    fn fence(&mut self, order: &Order) -> CallId {
        self.session.fence(order, self.start).unwrap().request.call
    }

    fn receive(&mut self, message: Document) -> Option<Event> {
        self.session.handle_message(message, self.start)
    }

    /// Announces a timeout at second 10, and returns the second of the next deadline.
    fn announce(&mut self, call: CallId, seconds: i32) -> Option<u64> {
        let (before, now) = (self.session.deadline(), self.at(10));
        let event = self.session.handle_message(fencer::total_timeout(call.0, fencer::decode_time(seconds)), now);

        let after = self.session.deadline();
        let limit = after.filter(|_| after != before).map(|deadline| deadline - now);
        assert_eq!(event, Some(Event::TimeoutUpdate { call, seconds, limit }));
        after.map(|deadline| (deadline - self.start).as_secs())
    }

    /// Passes the notification that a fencing has succeeded.
    fn notify(&mut self, topic: Topic, target: &str, action: &str) -> Event {
        let (target, action) = (Some(target.into()), Some(action.to_owned()));
        let details = Box::new(Details { target, action, ..Details::new(FenceResult::success()) });
        self.session.handle_notification(Notification::Event(topic.name().to_owned(), details), self.start)
    }
}

fn monitor() -> Call {
    let request = Request::Execute { device: "ipmi".to_owned(), action: "monitor".to_owned(), target: None };
    Call { request, options: Options::empty(), timeout: 20 }
}

fn failure() -> FenceResult {
    Outcome::with_reason(code::ERROR, ExecStatus::Done, "no power").into()
}

fn result_of(call: CallId, result: &FenceResult) -> Document {
    let text = format!("<st-reply t='stonith-ng' st_callid='{call}'/>");
    let mut message = Document::parse(&text, Limits::default()).unwrap();
    let root = message.root();
    result.write(&mut message, root);
    message
}

#[test]
fn no_call_is_made_before_a_valid_welcome() {
    let mut session = Session::new(STEP_TIMEOUT);
    assert!(matches!(session.handle_welcome(&Document::new("nack")), Err(Failure::Invalid(_))));

    assert_eq!(session.call(monitor()).err(), Some(Failure::Disconnected));
    assert_eq!(session.fence(&Order::off("n2"), Instant::now()).err(), Some(Failure::Disconnected));
    assert_eq!(session.deadline(), None);
}

#[test]
fn requests_have_the_token_a_new_id_and_their_timeout() {
    let Bench { mut session, start } = Bench::new();
    let synchronous = Call { options: Options::SYNCHRONOUS, ..monitor() };

    let first = session.call(monitor()).unwrap();
    assert_eq!(first.message.direct_text(), synchronous.document("token", 2).direct_text());
    assert_eq!(first.timeout, Duration::from_secs(80));

    let second = session.start(synchronous, Wait::default(), start).unwrap();
    assert_eq!(second.message.direct_text(), monitor().document("token", 3).direct_text());
    assert_eq!(second.timeout, STEP_TIMEOUT);
}

#[test]
fn a_reply_counts_only_for_the_call_that_it_names() {
    let (wanted, other) = (CallId(2), CallId(3));
    let read = |message| Reply::read(wanted, message).and_then(Reply::successful).map(|reply| reply.result);
    let success = FenceResult::success();

    assert_eq!(read(result_of(wanted, &success)), Ok(success.clone()));
    assert_eq!(read(result_of(wanted, &failure())), Err(Error::Failed(failure().outcome)));
    assert_eq!(read(result_of(other, &success)), Err(Error::WrongReply { wanted, found: Some(other) }));
    assert_eq!(read(Document::new("nack")), Err(Error::WrongReply { wanted, found: None }));
}

#[test]
fn results_in_any_order_end_their_own_calls_once() {
    let mut bench = Bench::new();
    let first = bench.start(Wait::for_timeout(20, Updates::Ignore));
    let second = bench.start(Wait::for_timeout(20, Updates::Ignore));

    for (call, result) in [(second, failure()), (first, FenceResult::success())] {
        let message = result_of(call, &result);
        assert_eq!(bench.receive(message.clone()), Some(Event::Finished { call, result: Ok(result.clone()) }));
        assert_eq!(bench.receive(message), Some(Event::OtherResult { call, result }));
    }
    assert_eq!(bench.session.deadline(), None);
}

#[test]
fn a_call_times_out_a_minute_after_its_timeout_and_a_late_result_does_not_end_it_again() {
    let mut bench = Bench::new();
    let call = bench.start(Wait::for_timeout(20, Updates::Ignore));

    assert_eq!(bench.session.tick(bench.at(79)), None);
    assert_eq!(bench.session.tick(bench.at(80)), Some(Event::Finished { call, result: Err(Failure::TimedOut) }));
    assert_eq!(bench.session.tick(bench.at(80)), None);

    let result = FenceResult::success();
    assert_eq!(bench.receive(result_of(call, &result)), Some(Event::OtherResult { call, result }));
}

#[test]
fn an_announced_timeout_changes_the_limit_as_the_caller_has_chosen() {
    for (timeout, updates, announced, deadline) in [
        (100, Updates::Ignore, 500, Some(160)),
        (100, Updates::Replace, 500, Some(570)),
        (100, Updates::Replace, 5, Some(75)),
        (100, Updates::Replace, 0, Some(160)),
        (0, Updates::Replace, 5, Some(75)),
        (100, Updates::Extend, 500, Some(570)),
        (100, Updates::Extend, 5, Some(160)),
        (0, Updates::Extend, 5, None),
        (-1, Updates::Ignore, 5, None),
    ] {
        let mut bench = Bench::new();
        let call = bench.start(Wait::for_timeout(timeout, updates));
        assert_eq!(bench.announce(call, announced), deadline, "{timeout} s, {updates:?}, then {announced} s");
    }
}

#[test]
fn an_announced_timeout_of_another_call_changes_nothing() {
    let mut bench = Bench::new();
    let call = bench.start(Wait::for_timeout(100, Updates::Replace));
    assert_eq!(bench.announce(call.next(), 5), Some(160));
}

#[test]
fn the_limit_of_an_order_covers_its_delay() {
    for (delay_seconds, deadline) in [(300, 480), (-1, 180)] {
        let mut bench = Bench::new();
        let call = bench.fence(&Order { delay_seconds, ..Order::off("n2") });
        assert_eq!(bench.announce(call, 30), Some(deadline));

        let end = bench.session.tick(bench.at(deadline)).unwrap();
        assert_eq!(end.into_end_of(call), Some(Err(Error::NoResult)));
    }
}

#[test]
fn only_a_notification_of_the_same_fencing_ends_an_order() {
    let mut bench = Bench::new();
    let call = bench.fence(&Order::reboot("n2"));

    for (topic, target, action) in
        [(Topic::Fence, "n3", "reboot"), (Topic::Fence, "n2", "on"), (Topic::History, "n2", "reboot")]
    {
        let event = bench.notify(topic, target, action);
        assert!(matches!(event, Event::Notification { .. }), "{event:?}");
    }

    let result = FenceResult::success();
    assert_eq!(bench.notify(Topic::Fence, "N2", "reboot"), Event::Finished { call, result: Ok(result.clone()) });
    assert_eq!(bench.receive(result_of(call, &result)), Some(Event::OtherResult { call, result }));
}

#[test]
fn a_notification_does_not_end_an_order_that_has_its_reply() {
    let mut bench = Bench::new();
    let call = bench.fence(&Order::off("n2"));

    let end = bench.receive(result_of(call, &failure())).unwrap();
    assert_eq!(end.clone().into_end_of(call.next()), None);
    assert_eq!(end.into_end_of(call), Some(Err(Error::Failed(failure().outcome))));
    assert!(matches!(bench.notify(Topic::Fence, "n2", "off"), Event::Notification { .. }));
}

#[test]
fn a_notification_of_an_older_subscription_ends_no_order() {
    let mut bench = Bench::new();
    bench.session.subscription(Topic::Fence.name(), true);
    bench.session.subscription(Topic::Fence.name(), false);

    assert!(bench.session.fence(&Order::off("n2"), bench.start).unwrap().subscription.is_none());
    assert!(matches!(bench.notify(Topic::Fence, "n2", "off"), Event::Notification { .. }));
}

#[test]
fn the_end_of_the_connection_ends_all_calls_that_were_not_cancelled() {
    let mut bench = Bench::new();
    let calls = [bench.start(Wait::default()), bench.fence(&Order::on("n2"))];
    let cancelled = bench.start(Wait::default());
    bench.session.cancel(cancelled);

    bench.session.handle_disconnect();
    for call in calls {
        assert_eq!(bench.session.tick(bench.start), Some(Event::Finished { call, result: Err(Failure::Disconnected) }));
    }
    assert_eq!(bench.session.tick(bench.start), None);
    assert_eq!(bench.session.call(monitor()).err(), Some(Failure::Disconnected));
}

#[test]
fn a_notification_of_an_unknown_topic_keeps_its_name() {
    let message = Document::parse("<notify t='st_notify' subt='st_level_add'/>", Limits::default()).unwrap();
    let event = Bench::new().receive(message);
    assert!(matches!(&event, Some(Event::OtherNotification { name, .. }) if name == "st_level_add"), "{event:?}");
}

#[test]
fn unknown_messages_are_no_events() {
    let mut bench = Bench::new();
    for text in ["<ack/>", "<st-reply t='stonith-ng'/>"] {
        assert_eq!(bench.receive(Document::parse(text, Limits::default()).unwrap()), None, "{text}");
    }
}

use super::*;
use crate::{
    executor::{ExecStatus, Timeouts},
    session::{OPEN_CALLS_MAX, Session as _},
};
use core_messages::executor::{
    self as messages, ClientMessage, ProxyMessage, REMOTE_ID, ResultNotice, describe_node, mark_remote, signed_on,
};
use core_types::Release;
use std::collections::BTreeMap;

const SECOND: Duration = Duration::from_secs(1);

fn settings() -> Settings {
    Settings { release: Release::OLDEST, ..Settings::new("test") }
}

fn welcome(result: i32) -> Document {
    signed_on(result, 1, "token", Release::OLDEST)
}

fn registered(mut session: Session) -> Session {
    session.register();
    session.read_welcome(&welcome(0)).unwrap();
    session
}

/// Returns a message as another host sends it.
fn from_remote(mut message: Document, reply_to: Option<CallId>) -> Document {
    mark_remote(&mut message, reply_to.map(|call| call.0));
    message
}

fn reply_to(call: CallId) -> Document {
    from_remote(messages::reply("test", 0, 77), Some(call))
}

#[test]
fn the_registration_has_the_settings_and_returns_the_greeting() {
    let mut session = Session::remote(Settings { is_proxy: true, wants_inheritance: true, ..settings() });
    let hello = session.register();
    let read = messages::Request::new(&hello.message);
    assert_eq!(read.client_name(), Some("test"));
    assert!(read.is_provider());
    assert!(read.asks_for_inheritance());

    let mut reply = from_remote(welcome(0), Some(hello.call));
    describe_node(&mut reply, 5, Some("standby"));
    mark_inheritance(&mut reply);
    assert!(session.is_reply(hello.call, &reply));

    let greeting = Greeting { has_inheritance: true, uptime: Some(SECOND * 5), start_state: Some("standby".into()) };
    assert_eq!(session.read_welcome(&reply), Ok(greeting));
}

#[test]
fn a_client_that_is_refused_can_make_no_request() {
    let mut without_token = welcome(0);
    without_token.remove_attribute(without_token.root(), "lrmd_clientid");
    let incompatible = RegistrationError::Incompatible { client: "1.1", server: Some("1.1".to_owned()) };

    for (reply, error) in [
        (welcome(-(Errno::EPROTO as i32)), incompatible),
        (Document::new("nack"), RegistrationError::OtherOperation(None)),
        (without_token, RegistrationError::NoToken),
    ] {
        let mut session = Session::local(settings());
        assert_eq!(session.read_welcome(&reply), Err(error));
        assert_eq!(session.request(&Command::poke()).err(), Some(Error::Disconnected));
    }
}

#[test]
fn a_proxy_that_is_refused_as_such_is_still_registered() {
    let mut session = Session::local(Settings { is_proxy: true, ..settings() });
    assert!(session.read_welcome(&welcome(-(Errno::EACCES as i32))).is_ok());
}

#[test]
fn only_requests_to_other_hosts_have_their_number_in_the_xml() {
    for (session, expected) in [(Session::local(settings()), None), (Session::remote(settings()), Some(2))] {
        let Request { call, message, .. } = registered(session).request(&Command::poke()).unwrap();
        assert_eq!(call, CallId(2));
        assert_eq!(message.integer(message.root(), REMOTE_ID), expected);
        assert_eq!(message.attribute(message.root(), "lrmd_async_id"), Some("token"));
    }
}

#[test]
fn each_rule_gives_requests_their_timeouts() {
    // for the registration, and for requests with a timeout of -1 s, none, 2 s and 30 s
    let unlimited = Duration::MAX.as_secs();
    for (timeouts, expected) in [
        (Timeouts::Fixed(SECOND * 7), [7, 7, 7, 7, 7]),
        (Timeouts::Extended(SECOND * 100), [100, 101, 100, 102, 130]),
        (Timeouts::LibraryLocal, [unlimited, unlimited, 5, 2, 30]),
        (Timeouts::LibraryRemote, [10, 10, 10, 2, 10]),
    ] {
        let mut session = registered(Session::local(Settings { timeouts, ..settings() }));
        let mut found = vec![session.register().timeout.as_secs()];
        for own in [-1000, 0, 2000, 30_000] {
            found.push(session.request(&Command::poke().with_timeout(own)).unwrap().timeout.as_secs());
        }
        assert_eq!(found, expected, "{timeouts:?}");
    }
}

#[test]
fn a_posted_request_gets_its_reply_once_however_late() {
    let mut session = registered(Session::remote(settings()));
    let call = session.post(&Command::poke().with_timeout(1000)).unwrap().call;

    let next_year = Instant::now() + SECOND * 365 * 24 * 3600;
    assert_eq!(session.deadline(), None);
    assert!(session.tick(next_year).is_none());

    let first = session.handle_message(reply_to(call), next_year);
    assert!(matches!(first, Some(Incoming::Reply(found, _)) if found == call), "{first:?}");
    let second = session.handle_message(reply_to(call), next_year);
    assert!(matches!(second, Some(Incoming::Outdated { id, call: CallId(77) }) if id == call), "{second:?}");
}

#[test]
fn only_a_reply_with_its_number_answers_a_request() {
    let mut session = registered(Session::remote(settings()));
    let abandoned = session.request(&Command::poke()).unwrap().call;
    let call = session.request(&Command::poke()).unwrap();

    assert!(session.is_reply(call.call, &reply_to(call.call)));
    assert!(!session.is_reply(call.call, &reply_to(abandoned)));
    assert!(!session.is_reply(call.call, &call.message));

    let now = Instant::now();
    assert!(matches!(session.handle_message(reply_to(abandoned), now), Some(Incoming::Outdated { .. })));
    assert!(matches!(session.handle_message(call.message, now), Some(Incoming::Unknown(Some(_)))));
}

#[test]
fn a_disconnection_ends_the_calls_that_still_expect_a_reply_in_their_order() {
    let now = Instant::now();
    let mut session = registered(Session::remote(settings()));
    let [first, answered, unsent] = [(); 3].map(|()| session.post(&Command::poke()).unwrap().call);
    session.post(&Command::check(None)).unwrap();
    let relayed = session.relay(ProxyMessage::ShutdownAccepted.document()).call;
    session.handle_message(reply_to(answered), now);
    session.cancel(unsent);

    session.handle_disconnect();
    let ended = std::iter::from_fn(|| session.tick(now)).map(|incoming| match incoming {
        Incoming::Unanswered(call) => call,
        other => panic!("{other:?}"),
    });
    assert_eq!(ended.collect::<Vec<_>>(), [first, relayed]);
    assert_eq!(session.post(&Command::poke()).err(), Some(Error::Disconnected));
}

#[test]
fn too_many_missing_replies_stop_requests_but_not_relayed_messages() {
    let mut session = registered(Session::remote(settings()));
    let command = Command::recurring(None);
    for _ in 0..OPEN_CALLS_MAX {
        session.post(&command).unwrap();
    }
    assert_eq!(session.post(&command).err(), Some(Error::Busy));

    let call = session.relay(ProxyMessage::ShutdownAccepted.document()).call;
    assert!(matches!(session.handle_message(reply_to(call), Instant::now()), Some(Incoming::Outdated { .. })));
}

#[test]
fn notifications_become_typed_events() {
    let mut session = registered(Session::local(settings()));
    let mut read = |message| match session.handle_message(message, Instant::now()) {
        Some(Incoming::Event(event)) => Some(event),
        None => None,
        Some(other) => panic!("{other:?}"),
    };
    let done = |operation: Operation| messages::request_done(0, 3, operation.name(), Some("web"));

    assert!(matches!(read(done(Operation::Register)), Some(Event::Registered(it)) if it.resource() == Some("web")));
    assert!(matches!(read(done(Operation::Unregister)), Some(Event::Unregistered(it)) if it.call() == CallId(3)));
    assert!(matches!(read(done(Operation::Poke)), Some(Event::Poked(_))));
    assert!(matches!(read(ClientMessage::Shutdown.document("0")), Some(Event::Relayed(_))));
    assert!(read(done(Operation::Cancel)).is_none());

    // a cancelled operation has the exit code of a success
    let fields = ResultNotice {
        resource: Some("web"),
        action: Some("monitor"),
        interval: 1000,
        status: ExecStatus::Cancelled as i32,
        reason: Some("why"),
        ..ResultNotice::default()
    };
    let Some(Event::Finished(report)) = read(messages::result(&fields, &BTreeMap::new())) else { panic!("no report") };
    assert_eq!(report.to_string(), "web monitor: Cancelled (why)");
    assert_eq!(report.interval(), Some(SECOND));
    assert!(!report.is_success());
}

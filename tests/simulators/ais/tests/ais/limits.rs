//! Each limit can be reached, and gives its error beyond that.

use crate::setup::{cluster, has_warned, regroup};
use ais_sim::requests::*;
use ais_sim::{Client, Network, SECOND};
use core_ais_engine::Action;
use core_ais_messages::Error::{NoResources, QueueFull, TooBig, TryAgain};
use core_ais_messages::limits::*;
use core_ais_messages::{Error, Event, Mode, Reply, Request, Track, amf, ckpt, clm, evt, lck, msg};

/// Asserts that `count` numbered requests succeed, and that the next one fails.
#[track_caller]
fn fill(network: &mut Network, client: Client, count: usize, error: Error, request: impl Fn(u64) -> Request) {
    let failure = (0..=count as u64).find_map(|number| Some((number, network.call(client, request(number)).err()?)));
    assert_eq!(failure, Some((count as u64, error)));
}

#[test]
fn a_request_one_beyond_its_size_is_refused() {
    type Sized = fn(usize) -> Request;
    let (mut network, [client]) = cluster(&[open_checkpoint("c", Some(ROOMY)), open_channel("e")]);
    let cases: [(usize, Error, Sized); 11] = [
        (SECTION_MAX, NoResources, |size| create_section("s", vec![0; size])),
        (SECTION_MAX, NoResources, |size| overwrite("s", vec![0; size])),
        (VECTOR_MAX, TooBig, |count| {
            query(ckpt::Query::Read(vec![ckpt::Read { id: "s".into(), offset: 0, size: Some(1) }; count]))
        }),
        (VECTOR_MAX, TooBig, |count| {
            update(ckpt::Update::Write(vec![ckpt::Write { id: "s".into(), offset: 0, data: vec![1] }; count]))
        }),
        (EVENT_DATA_MAX, TooBig, |size| publish(vec![0; size], Vec::new(), 0)),
        (PATTERNS_MAX, TooBig, |count| publish("", vec![Vec::new(); count], 0)),
        (PATTERN_MAX, TooBig, |size| publish("", vec![vec![0; size]], 0)),
        (PATTERNS_MAX, TooBig, |count| subscribe(1, vec![evt::Filter::PassAll; count])),
        (PATTERN_MAX, TooBig, |size| subscribe(2, vec![evt::Filter::Exact(vec![0; size])])),
        (PRIORITY_AREA_MAX, TooBig, |size| open_queue(HANDLE, "q", size, 0)),
        (MESSAGE_MAX, TooBig, |size| send("q", vec![0; size])),
    ];
    for (index, (limit, error, request)) in cases.into_iter().enumerate() {
        assert_eq!(
            [limit + 1, limit].map(|size| network.call(client, request(size)).err()),
            [Some(error), None],
            "case {index}"
        );
    }
    let twice = query(ckpt::Query::Read(vec![ckpt::Read { id: "s".into(), offset: 0, size: None }; 2]));
    assert!(matches!(network.call(client, twice), Ok(Reply::Vector { failure: Some((1, TooBig)), .. })));
    assert_eq!(network.call(client, define("a", "x".repeat(AMF_REQUEST_MAX), SECOND)), Err(TooBig));
}

#[test]
fn a_reply_one_byte_beyond_its_size_is_refused() {
    let (mut network, [client]) = cluster(&[]);
    // a reply that fits gets as far as the search for its sender
    for (size, error) in [(MESSAGE_MAX, Error::NotExist), (MESSAGE_MAX + 1, TooBig)] {
        let message = msg::Message { data: vec![0; size], ..msg::Message::default() };
        assert_eq!(network.call(client, Request::Msg(msg::Request::Reply { sender: 1, message })), Err(error));
    }
}

#[test]
fn a_read_one_byte_beyond_its_size_is_refused() {
    let (mut network, [client]) = cluster(&[open_checkpoint("c", Some(ROOMY)), create_section("s", vec![0; 1 << 20])]);
    let count = SECTION_MAX >> 20;
    let mut elements = vec![ckpt::Read { id: "s".into(), offset: 0, size: None }; count];
    elements.push(ckpt::Read { id: "s".into(), offset: 0, size: Some(1) });

    let reply = network.call(client, query(ckpt::Query::Read(elements)));
    assert!(matches!(reply, Ok(Reply::Vector { failure: Some((index, TooBig)), .. }) if index as usize == count));
}

#[test]
fn full_checkpoints_have_room_again_after_a_section_shrinks() {
    let (mut network, [client]) = cluster(&[open_checkpoint("c", Some(ROOMY))]);
    let section = |number| create_section(&format!("{number:03}"), vec![0; (1 << 20) - OVERHEAD - 3]);
    fill(&mut network, client, CHECKPOINT_BYTES_MAX >> 20, NoResources, section);
    assert_eq!(network.call(client, overwrite("001", vec![0; 1 << 20])), Err(NoResources));
    network.call(client, overwrite("000", "")).unwrap();
    network.call(client, overwrite("001", vec![0; 1 << 20])).unwrap();
}

#[test]
fn retained_events_and_subscriptions_are_limited() {
    let (mut network, [client]) = cluster(&[open_channel("e")]);
    let event = |_| publish(vec![0; EVENT_DATA_MAX - OVERHEAD], Vec::new(), SECOND);
    fill(&mut network, client, EVENT_BYTES_MAX / EVENT_DATA_MAX, NoResources, event);
    network.advance(SECOND);
    network.call(client, event(0)).unwrap();
    let count = EVENT_BYTES_MAX / (OVERHEAD + PATTERNS_MAX * (PATTERN_MAX + size_of::<evt::Filter>()));
    fill(&mut network, client, count, NoResources, |id| {
        subscribe(id as u32, vec![evt::Filter::Exact(vec![0; PATTERN_MAX]); PATTERNS_MAX])
    });
}

#[test]
fn a_slow_subscriber_gets_one_report_and_the_oldest_events() {
    let (mut network, [client]) = cluster(&[open_channel("e"), subscribe(1, Vec::new())]);
    let published: Vec<_> =
        (0..2 * DELIVERIES_MAX).map(|_| network.call(client, publish("", Vec::new(), 0)).unwrap()).collect();
    let id = |event| if let Event::Delivered { event, .. } = event { Reply::Published(event.id) } else { Reply::Done };
    let delivered: Vec<_> = network.events(client).into_iter().map(id).collect();
    assert_eq!(delivered, [&[Reply::Published(evt::LOST_ID)], &published[..DELIVERIES_MAX]].concat());
}

#[test]
fn objects_handles_and_locks_are_limited_also_in_a_merge() {
    let (mut network, [client, loser]) = cluster(&[]);
    regroup(&mut network, &[0, 1]);
    fill(&mut network, client, OBJECTS_MAX, NoResources, |number| open_resource(number, &number.to_string()));
    fill(&mut network, client, HANDLES_MAX - OBJECTS_MAX, NoResources, |number| open_resource(u64::MAX - number, "0"));
    network.call(loser, open_resource(HANDLE, "more")).unwrap();
    regroup(&mut network, &[0, 0]);
    assert!(has_warned(&network, "'more' of the losing side is dropped"));
    assert_eq!(network.call(loser, lock(0, EXCLUSIVE)), Err(Error::BadHandle));
    for number in 0..=LOCKS_MAX {
        let status = if number < LOCKS_MAX { lck::Status::Granted } else { lck::Status::NoMore };
        assert_eq!(
            network.call(client, lock(number as u64, lck::Wish { mode: lck::Mode::Shared, ..EXCLUSIVE })),
            Ok(Reply::Lock(status))
        );
    }
}

#[test]
fn queues_and_groups_are_limited() {
    let queues: Vec<_> =
        (0..=GROUP_MEMBERS_MAX as u64).map(|number| open_queue(number, &format!("q{number}"), 1 << 20, 0)).collect();
    let (mut network, [client]) = cluster(&queues);
    fill(&mut network, client, GROUPS_MAX, NoResources, |number| {
        group(&number.to_string(), msg::GroupRequest::Create(msg::Policy::RoundRobin))
    });
    fill(&mut network, client, GROUP_MEMBERS_MAX, NoResources, |number| {
        group("0", msg::GroupRequest::Insert(name(&format!("q{number}"))))
    });
    let large = |to| send(to, vec![0; (1 << 20) - OVERHEAD]);
    fill(&mut network, client, 1, QueueFull, |_| large("q1"));
    fill(&mut network, client, (MESSAGE_BYTES_MAX >> 20) - 1, NoResources, |_| large("0"));
    network.call(client, get()).unwrap();
    network.call(client, large("0")).unwrap();
}

#[test]
fn components_health_checks_and_watched_processes_are_limited() {
    let (mut network, [client]) = cluster(&[]);
    let check = |number: u64| amf::Operation::StartHealthcheck {
        key: name(&number.to_string()),
        invoker: amf::Invoker::Component,
    };
    fill(&mut network, client, AMF_ITEMS_MAX, NoResources, |number| define(&number.to_string(), String::new(), SECOND));
    fill(&mut network, client, AMF_ITEMS_MAX, NoResources, |pid| {
        component("0", amf::Operation::WatchProcess { pid, depth: 0, errors: 1 })
    });
    fill(&mut network, client, AMF_ITEMS_MAX, NoResources, |number| component("0", check(number)));
}

#[test]
fn sessions_and_their_unfinished_calls_are_limited() {
    let (mut network, [client]) = cluster(&[]);
    assert_eq!(std::iter::from_fn(|| network.server(0).open_session().ok()).count(), SESSIONS_MAX - 1);
    for _ in 0..CALLS_MAX {
        network.begin(client, Mode::Callback, read("s"));
    }
    assert_eq!(network.call(client, open_channel("e")), Err(TryAgain));
    assert_eq!(network.events(client).len(), CALLS_MAX);
    network.call(client, open_channel("e")).unwrap();
}

#[test]
fn requests_beyond_the_backlog_must_be_tried_again() {
    let (mut network, [client]) = cluster(&[open_checkpoint("c", Some(ROOMY)), create_section("s", "")]);
    let calls: Vec<_> =
        (0..=BACKLOG_MAX >> 20).map(|_| network.begin(client, Mode::Wait, overwrite("s", vec![0; 1 << 20]))).collect();
    let errors: Vec<_> = calls.into_iter().filter_map(|call| network.finish(call).unwrap().err()).collect();
    assert_eq!(errors, [TryAgain]);
}

#[test]
fn a_session_that_never_dispatches_is_ended_except_for_hints() {
    let (mut network, [client]) = cluster(&[open_queue(HANDLE, "q", 0, 0)]);
    let many = CALLBACK_BYTES_MAX / OVERHEAD;
    assert!((0..many).all(|_| network.call(client, send("q", "")).is_ok()));
    let track = Request::Clm(clm::Request::Track(Track { current_as_event: true, updates: None }));
    for _ in 0..many / 2 {
        network.begin(client, Mode::Wait, track.clone());
    }
    assert!(network.log.contains(&Action::Evict(client.session)));
}

#[test]
fn too_many_large_reads_at_once_must_be_tried_again() {
    let (mut network, [client]) = cluster(&[open_checkpoint("c", Some(ROOMY)), create_section("s", vec![0; 1 << 20])]);
    let calls: Vec<_> = (0..BACKLOG_MAX >> 19).map(|_| network.begin(client, Mode::Wait, read("s"))).collect();
    let first = calls.into_iter().position(|call| network.finish(call) == Some(Err(TryAgain)));
    assert!(first >= Some(BACKLOG_MAX >> 20));
    network.call(client, read("s")).unwrap();
}

#[test]
fn tracked_protection_groups_are_limited() {
    let (mut network, [client]) = cluster(&[]);
    for number in 0..=AMF_ITEMS_MAX {
        let csi = name(&number.to_string());
        let track = Request::Amf(amf::Request::Cluster(amf::ClusterRequest::Track(csi.clone(), CHANGES)));
        let definition = amf::Definition { csi, attributes: Vec::new(), healthcheck_period: 1, healthcheck_timeout: 1 };
        network.call(client, component("a", amf::Operation::Define(definition))).unwrap();
        assert_eq!(network.call(client, track).err(), (number == AMF_ITEMS_MAX).then_some(NoResources));
    }
}

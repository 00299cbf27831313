//! Replies, events and access.

use super::*;
use core_messages::fencer::{code, registration, subscription};

const UNPRIVILEGED: ClientId = ClientId(3);

#[test]
fn every_request_gets_a_reply() {
    let mut sim = Simulation::new();
    let ask = |sim: &mut Simulation, id, message: Document| {
        sim.fencer.receive(ONE, (id, Flags::CLIENT_RESPONSE), message, sim.now());
        sim.run_actions();
        let reply = sim.received.iter().find(|received| received.request == Some(id)).map(Received::text);
        reply.expect("a reply")
    };
    let welcome = ask(&mut sim, 1001, registration(Some("x")));
    assert_eq!(welcome, "<reply st_op=\"register\" st_clientid=\"uuid-1\"/>");
    assert!(ask(&mut sim, 1002, subscription("st_notify_fence", true)).starts_with("<ack "));
    assert!(ask(&mut sim, 1003, subscription("nonsense", true)).starts_with("<ack "));
    assert!(ask(&mut sim, 1004, Document::new("nonsense")).starts_with("<ack "), "the result is an event");
    let synchronous = Document::parse("<m st_op='st_fence' st_callopt='4096'/>", core_xml::Limits::default()).unwrap();
    assert!(ask(&mut sim, 1005, synchronous).contains("rc-code=\"76\""));
    sim.fencer.reject(ONE, (1006, Flags::CLIENT_RESPONSE));
    sim.run_actions();
    assert!(sim.received.last().unwrap().text().starts_with("<nack "));
}

#[test]
fn results_are_replies_only_for_clients_that_wait() {
    let mut sim = Simulation::new();
    sim.add("a", &[]);
    let request = Request::Fence { target: "n1".into(), action: "off".into(), tolerance: 0, delay: 0 };
    let (waits, goes_on) =
        (sim.send(ONE, request.clone(), Options::SYNCHRONOUS, 20), sim.send(ONE, request, Options::empty(), 20));
    sim.received.clear();
    sim.end("a", 0);
    sim.end("a", 0);
    let requests: Vec<_> = sim.received.iter().map(|received| received.request).collect();
    assert_eq!(requests, [Some(waits), None]);
    assert!(sim.result(goes_on).is_some());
}

#[test]
fn clients_receive_the_events_that_they_want() {
    let mut sim = Simulation::new();
    let subscribe = |sim: &mut Simulation, event, is_wanted| {
        sim.fencer.receive(OTHER, (0, Flags::empty()), subscription(event, is_wanted), sim.now());
        sim.run_actions();
        sim.received.clear();
    };
    subscribe(&mut sim, "st_device_register", true);
    sim.add("a", &[]);
    let events: Vec<_> = sim.received.iter().filter(|received| received.client == OTHER).map(Received::text).collect();
    assert_eq!(events.len(), 1);
    assert!(events[0].contains("<st_device_register st_device_id=\"a\" st_active=\"1\"/>"), "{events:?}");
    subscribe(&mut sim, "st_device_register", false);
    sim.add("b", &[]);
    assert!(sim.received.iter().all(|received| received.client == ONE));
}

#[test]
fn only_privileged_clients_change_devices() {
    let mut sim = Simulation::new();
    sim.add("a", &[]);
    let identity = ClientIdentity { uuid: "uuid-3".to_owned(), pid: 9, is_privileged: false };
    sim.fencer.connect(UNPRIVILEGED, identity);
    let call = sim.send(UNPRIVILEGED, Request::RemoveDevice("a".to_owned()), Options::SYNCHRONOUS, 0);
    assert_eq!(sim.result(call).unwrap().outcome.code, code::DENIED);
    let request = Request::Fence { target: "n1".into(), action: "off".into(), tolerance: 0, delay: 0 };
    sim.send(UNPRIVILEGED, request, Options::empty(), 20);
    assert_eq!(sim.running(), [("a", "off")], "but they can fence");
}

#[test]
fn clients_cannot_claim_another_identity() {
    let mut sim = Simulation::new();
    sim.add("a", &[]);
    let request = Request::Fence { target: "n1".into(), action: "off".into(), tolerance: 0, delay: 0 };
    let mut message = Call { request, options: Options::empty(), timeout: 20 }.document("token", 99);
    message.set_attribute(message.root(), "st_clientid", "uuid-2");
    sim.fencer.receive(ONE, (99, Flags::empty()), message, sim.now());
    sim.run_actions();
    sim.received.clear();
    sim.end("a", 0);
    assert!(sim.received.iter().all(|received| received.client == ONE) && sim.result(99).is_some());
}

#[test]
fn requests_of_lost_clients_continue() {
    let mut sim = Simulation::new();
    sim.add("a", &[]);
    let call = sim.fence(OTHER, "n1", "off");
    sim.fencer.disconnect(OTHER);
    sim.end("a", 0);
    assert_eq!(sim.result(call), None);
    let last = (0..2000).map(|number| sim.fence(ONE, &format!("n{number}"), "off")).max().unwrap();
    assert!(sim.result(last).is_some_and(|result| !result.is_success()), "too many requests are refused");
}

#[test]
fn two_waiting_requests_of_one_client_get_their_own_replies() {
    let mut sim = Simulation::new();
    sim.add("a", &[]);
    sim.received.clear();
    let request = Request::Fence { target: "n1".into(), action: "off".into(), tolerance: 0, delay: 0 };
    let slow = sim.send(ONE, request, Options::SYNCHRONOUS, 20);
    let quick = sim.send(ONE, Request::Query { target: Some("n2".into()) }, Options::SYNCHRONOUS, 20);
    sim.end("a", 0);
    let requests: Vec<_> = sim.received.iter().map(|received| received.request).collect();
    assert_eq!(requests, [Some(quick), Some(slow)]);
}

#[test]
fn the_list_of_devices_has_no_parameters() {
    let mut sim = Simulation::new();
    sim.add("power", &[("login", "hidden")]);
    sim.send(ONE, Request::Query { target: None }, Options::SYNCHRONOUS, 20);

    let list = sim.received.last().expect("a reply").text();
    assert!(list.contains("id=\"power\""), "{list}");
    assert!(!list.contains("hidden"), "{list}");
}

//! A client on a pair of sockets. libhbclient's tests run it with real daemons.

use crate::{Client, Stream, Transport, client::UNREAD_MAX};
use core_heartbeat_messages::{Message, NodeName, api::Request, encode, field, frame, kind};
use std::{
    io::{ErrorKind, Write},
    os::unix::net::UnixStream,
    thread,
    time::Duration,
};

fn reply(request: &str) -> Message {
    Message::new(kind::REPLY).with(field::REQUEST, request).with(field::RESULT, "OK")
}

fn write(mut daemon: &UnixStream, message: &Message, copies: usize) {
    daemon.write_all(&frame::wrap(&encode(message)).unwrap().repeat(copies)).unwrap();
}

/// Returns a client and the daemon's end.
fn sign_on() -> (Client, UnixStream) {
    let (near, daemon) = UnixStream::pair().unwrap();
    write(&daemon, &reply("signon").with(field::NODE, "n1").with(field::KEEPALIVE, "c8").with(field::DEADTIME, 1), 1);
    (Client::sign_on_over(Stream::new(near).unwrap(), Some("test")).unwrap(), daemon)
}

#[test]
fn message_before_a_reply_is_kept_and_comes_before_the_end() {
    let (mut client, daemon) = sign_on();
    write(&daemon, &Message::new("news"), 1);
    write(&daemon, &reply("numnodes"), 1);
    assert_eq!(client.request(&Request::NodeCount).unwrap(), reply("numnodes"));
    drop(daemon);
    assert_eq!(client.receive().unwrap(), Some(Message::new("news")));
    assert_eq!(client.receive().unwrap_err().kind(), ErrorKind::UnexpectedEof);
}

#[test]
fn overdue_status_does_not_answer_the_next_query() {
    let (mut client, daemon) = sign_on();
    let mut query = |name| client.client_status(NodeName::new("n1"), name, Some(Duration::ZERO));
    assert_eq!(query("first").unwrap_err().kind(), ErrorKind::TimedOut);
    let status = |text| reply("clientstatus").with(field::CLIENT_STATUS, text);
    for message in [status("online"), reply("numnodes"), status("offline")] {
        write(&daemon, &message, 1);
    }
    assert_eq!(query("second").unwrap(), "offline");
}

#[test]
fn request_fails_when_too_many_messages_are_unread() {
    let (mut client, daemon) = sign_on();
    thread::scope(|scope| {
        scope.spawn(|| write(&daemon, &Message::new("news"), UNREAD_MAX));
        assert!(client.request(&Request::NodeCount).unwrap_err().to_string().contains("has not read"));
    });
}

#[test]
fn full_stream_refuses_a_payload_and_delivers_the_others() {
    let [mut near, mut far] = <[_; 2]>::from(UnixStream::pair().unwrap()).map(|end| Stream::new(end).unwrap());
    let payload = |number: u8| vec![number; 200_000];
    let refused = (0..=u8::MAX).find(|number| near.send(&payload(*number)).is_err()).expect("a limit");
    let mut next = 0;
    while next < refused {
        near.flush().unwrap();
        if let Some(received) = far.receive().unwrap() {
            assert!(received == payload(next));
            next += 1;
        }
    }
    assert!(refused > 0 && !near.has_unsent());
    assert_eq!(far.receive().unwrap(), None);
}

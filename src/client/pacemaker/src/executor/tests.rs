//! Tests both clients with a scripted executor on a local TCP port.

use super::*;
use crate::{Remote, Security};
use core_ipc::{StreamDecoder, encode_remote};
use core_messages::executor::{self as messages, REMOTE_ID, ResultNotice, mark_remote};
use core_types::Release;
use core_xml::{Document, Limits};
use std::{
    collections::BTreeMap,
    io::{Read, Write},
    net::{TcpListener, TcpStream},
    thread,
};

/// The executor's number for the client's operation.
const CALL: i32 = 7;

/// Waits for a request, and returns its id.
fn receive(stream: &mut TcpStream) -> i32 {
    let mut incoming = StreamDecoder::default();
    loop {
        if let Some(text) = incoming.next_text().unwrap() {
            let request = Document::parse(&text, Limits::default()).unwrap();
            return request.integer(request.root(), REMOTE_ID).unwrap();
        }

        let mut buffer = [0; 4096];
        let count = stream.read(&mut buffer).unwrap();
        assert_ne!(count, 0, "the client has gone");
        incoming.push(&buffer[..count]);
    }
}

fn send(stream: &mut TcpStream, mut message: Document, reply_to: Option<i32>) {
    mark_remote(&mut message, reply_to);
    stream.write_all(&encode_remote(message.direct_text(), 1)).unwrap();
}

fn result_of(resource: &str, call: i32) -> Document {
    let fields = ResultNotice { resource: Some(resource), action: Some("start"), call, ..ResultNotice::default() };
    messages::result(&fields, &BTreeMap::new())
}

/// Connects to an executor that runs one operation amid other messages, and then disconnects.
fn connect() -> TcpStream {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    let (mut stream, _) = listener.accept().unwrap();

    thread::spawn(move || {
        let id = receive(&mut stream);
        send(&mut stream, result_of("first", 1), None);
        send(&mut stream, messages::signed_on(0, 2, "token", Release::OLDEST), Some(id));

        let id = receive(&mut stream);
        send(&mut stream, messages::reply("outdated", 99, 99), Some(id - 1));
        send(&mut stream, messages::reply("test", CALL, CALL), Some(id));
        for (resource, call) in [("second", 3), ("web", CALL), ("third", 4)] {
            send(&mut stream, result_of(resource, call), None);
        }
    });
    client
}

fn assert_other_events_remain(events: Vec<Result<Event, Error>>) {
    let resource = |event: Event| event.notice().resource().unwrap().to_owned();
    let found: Vec<_> = events.into_iter().map(|event| event.map(resource)).collect();
    let end = Err(crate::Error::Disconnected.into());
    assert_eq!(found, [Ok("first".to_owned()), Ok("second".to_owned()), Ok("third".to_owned()), end]);
}

#[test]
fn a_blocking_client_finds_its_result_and_keeps_other_events_in_order() {
    let mut client = Client::over(Remote::over(connect(), Security::None, drop).unwrap(), "test").unwrap();
    assert_eq!(client.run(&Operation::new("web", "start")).unwrap().to_string(), "web start: ok");
    assert_other_events_remain(client.events().collect());
}

#[cfg(feature = "tokio")]
mod with_tokio {
    use super::*;
    use crate::tokio::{Driver, RemoteLink, StreamExt};

    fn link() -> RemoteLink {
        let stream = connect();
        stream.set_nonblocking(true).unwrap();
        RemoteLink::clear(tokio::net::TcpStream::from_std(stream).unwrap()).unwrap()
    }

    #[tokio::test]
    async fn a_client_in_a_task_finds_its_result_and_keeps_other_events_in_order() {
        let task = tokio::spawn(async {
            let mut client = AsyncClient::over(link(), "test").await.unwrap();
            assert_eq!(client.run(&Operation::new("web", "start")).await.unwrap().to_string(), "web start: ok");
            assert_other_events_remain(client.events().collect().await);
        });
        task.await.unwrap();
    }

    #[tokio::test]
    async fn a_proxy_gets_replies_in_order_with_events_and_then_the_reason_for_the_loss() {
        let driver = Driver::remote(link(), Session::remote(Settings::new("test")));
        driver.register().await.unwrap();
        let request = driver.with_session(|session| session.post(&Command::poke())).unwrap();
        driver.send(request).await.unwrap();

        let mut order = Vec::new();
        while let Ok(incoming) = driver.next_event().await {
            order.push(match incoming {
                Incoming::Event(event) => event.notice().resource().unwrap().to_owned(),
                Incoming::Reply(call, _) => format!("reply {call}"),
                Incoming::Outdated { id, .. } => format!("outdated {id}"),
                other => panic!("{other:?}"),
            });
        }
        assert_eq!(order, ["first", "outdated 1", "reply 2", "second", "web", "third"]);
        assert_eq!(driver.link_failure(), Some("End of remote data encountered"));
    }
}

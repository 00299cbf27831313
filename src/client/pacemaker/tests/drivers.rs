//! Runs the drivers against a scripted CIB manager on a loopback port.

use core_ipc::{StreamDecoder, encode_remote};
use pacemaker_client::{
    Error,
    cib::{self, Address, CallOptions, Client, Command, Event, Operation},
    xml::Document,
};
use std::{
    io::{Read, Write},
    net::{TcpListener, TcpStream},
    thread::{self, JoinHandle},
    time::Duration,
};

/// Time for what must happen.
const LONG: Duration = Duration::from_secs(60);
/// Time for what must not happen.
const SHORT: Duration = Duration::from_millis(20);

/// The manager's end of a connection.
struct Manager {
    stream: TcpStream,
    incoming: StreamDecoder,
}

impl Manager {
    /// Runs a script for one connection. Returns the port.
    fn start(script: impl FnOnce(&mut Manager) + Send + 'static) -> (u16, JoinHandle<()>) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        let serve = move || {
            let (stream, _) = listener.accept().unwrap();
            script(&mut Manager { stream, incoming: StreamDecoder::default() });
        };
        (port, thread::spawn(serve))
    }

    /// Waits for a request, and returns its call id.
    fn receive(&mut self) -> i32 {
        let mut buffer = [0; 4096];
        loop {
            if let Some(text) = self.incoming.next_text().unwrap() {
                let request: Document = text.parse().unwrap();
                return request.integer(request.root(), "cib_callid").unwrap_or(0);
            }
            let count = self.stream.read(&mut buffer).unwrap();
            assert_ne!(count, 0, "the client has gone");
            self.incoming.push(&buffer[..count]);
        }
    }

    fn send(&mut self, text: &str) {
        self.stream.write_all(&encode_remote(text, 1)).unwrap();
    }

    fn reply(&mut self, call: i32) {
        self.send(&format!("<reply t='cib' cib_callid='{call}' cib_rc='0'/>"));
    }

    /// Reports a change that some client has made with this call id.
    fn notify(&mut self, call: i32, epoch: i32) {
        self.send(&format!(
            "<notify t='cib_notify' subt='cib_diff_notify' cib_callid='{call}' cib_rc='0'><cib_update_result>\
             <diff format='2'><version><target epoch='{epoch}'/></version></diff></cib_update_result></notify>"
        ));
    }
}

/// Connects a blocking client to a manager that accepts its login and then follows a script.
fn connect(script: impl FnOnce(&mut Manager) + Send + 'static) -> (Client, JoinHandle<()>) {
    let (port, manager) = Manager::start(|manager| {
        manager.receive();
        manager.send("<cib_result cib_op='register' cib_clientid='id'/>");
        manager.receive();
        script(manager);
    });
    (Client::connect_to(&address(port), "test", drop).unwrap(), manager)
}

fn address(port: u16) -> Address {
    let text = |text: &str| Some(text.to_owned());
    Address { server: text("127.0.0.1"), user: text("u"), password: text("p"), port: port.into(), encrypted: false }
}

fn bump() -> Command {
    Command::new(Operation::Bump, CallOptions::empty())
}

#[test]
fn a_refused_login_names_the_user() {
    let (port, manager) = Manager::start(|manager| _ = manager.receive());
    let error = Client::connect_to(&address(port), "test", drop).unwrap_err();
    assert_eq!(error, cib::Error::Login("u".to_owned()));
    manager.join().unwrap();
}

#[test]
fn changes_during_a_call_are_kept_and_come_before_the_end() {
    let (mut client, manager) = connect(|manager| {
        let call = manager.receive();
        manager.notify(call, 7);
        manager.reply(call);
        manager.receive();
        manager.notify(call, 8);
    });

    let reply = client.call(bump()).unwrap();
    assert_eq!(reply.message().name(reply.message().root()), Some("reply"));

    let epochs: Vec<_> = client.watch().unwrap().map(|change| change.map(|change| change.version().epoch)).collect();
    assert_eq!(epochs, [Ok(7), Ok(8), Err(Error::Disconnected.into())]);
    manager.join().unwrap();
}

#[test]
fn a_late_reply_does_not_answer_the_next_call() {
    let (mut client, manager) = connect(|manager| {
        let calls = [manager.receive(), manager.receive()];
        calls.into_iter().for_each(|call| manager.reply(call));
    });

    assert!(client.next_event(Some(SHORT)).unwrap().is_none());
    client.set_timeout(SHORT);
    assert_eq!(client.call(bump()).unwrap_err(), Error::TimedOut.into());

    client.set_timeout(LONG);
    assert_eq!(client.call(bump()).unwrap().call().map(|call| call.0), Some(3));
    assert!(matches!(client.next_event(Some(LONG)), Ok(Some(Event::Unclaimed(_)))));
    manager.join().unwrap();
}

#[test]
fn too_many_unfetched_changes_end_the_connection_without_a_gap() {
    const KEPT: i32 = 10_000;
    let (mut client, manager) = connect(|manager| {
        manager.receive();
        (0..=KEPT).for_each(|epoch| manager.notify(0, epoch));
    });

    assert_eq!(client.call(bump()).unwrap_err(), Error::Busy.into());
    for epoch in 0..KEPT {
        let Ok(Some(Event::Changed(change))) = client.next_event(None) else { panic!("change {epoch} is missing") };
        assert_eq!(change.version().epoch, epoch);
    }
    assert_eq!(client.next_event(None).unwrap_err(), Error::Busy.into());
    manager.join().unwrap();
}

#[cfg(feature = "tokio")]
mod with_tokio {
    use super::*;
    use pacemaker_client::{
        cib::{Channel, Session},
        tokio::{Driver, RemoteLink},
    };
    use std::{sync::Arc, time::Instant};

    async fn drive(port: u16) -> Arc<Driver<Session>> {
        let stream = tokio::net::TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        Arc::new(Driver::remote(RemoteLink::clear(stream).unwrap(), Session::new(Channel::Remote)))
    }

    /// Starts a task that waits for an event, and lets it begin.
    async fn listen(driver: &Arc<Driver<Session>>) -> tokio::task::JoinHandle<Result<Event, Error>> {
        let driver = driver.clone();
        let task = tokio::spawn(async move { tokio::time::timeout(LONG, driver.next_event()).await.unwrap() });
        tokio::task::yield_now().await;
        task
    }

    #[tokio::test]
    async fn a_call_gets_its_reply_while_another_task_reads_events() {
        let (port, manager) = Manager::start(|manager| {
            let call = manager.receive();
            manager.reply(call);
            manager.notify(call, 7);
        });
        let driver = drive(port).await;
        let listener = listen(&driver).await;

        let reply = driver.call(driver.with_session(|session| session.call(bump()))).await.unwrap();
        assert_eq!(reply.name(reply.root()), Some("reply"));
        assert!(matches!(listener.await.unwrap(), Ok(Event::Changed(_))));
        manager.join().unwrap();
    }

    #[tokio::test]
    async fn posted_requests_end_by_their_timer_or_with_the_connection() {
        let (port, manager) = Manager::start(|manager| _ = [manager.receive(), manager.receive()]);
        let driver = drive(port).await;
        let post = |tag, deadline| driver.with_session(|session| session.post(tag, bump(), deadline)).unwrap();

        // the listener began without a timer
        let listener = listen(&driver).await;
        driver.send(post(1, Some(Instant::now() + SHORT))).await.unwrap();
        assert!(matches!(listener.await.unwrap(), Ok(Event::Answer(1, Err(Error::TimedOut)))));

        driver.send(post(2, None)).await.unwrap();
        assert!(matches!(driver.next_event().await, Ok(Event::Answer(2, Err(Error::Disconnected)))));
        assert_eq!(driver.next_event().await.unwrap_err(), Error::Disconnected);
        manager.join().unwrap();
    }

    #[tokio::test]
    async fn a_cancelled_request_is_forgotten_and_never_sent() {
        let (report_calls, calls) = std::sync::mpsc::channel();
        let (port, manager) =
            Manager::start(move |manager| report_calls.send([manager.receive(), manager.receive()]).unwrap());
        let driver = drive(port).await;
        let post = || driver.with_session(|session| session.post(1, bump(), None)).unwrap();

        // The manager never answers this call, so the others wait behind it.
        let unanswered = driver.with_session(|session| session.call(bump()));
        let first = unanswered.call;
        let mut call = Box::pin(driver.call(unanswered));
        assert!(tokio::time::timeout(SHORT, &mut call).await.is_err());

        drop(driver.send(post()));
        assert!(tokio::time::timeout(SHORT, driver.send(post())).await.is_err());
        assert!(driver.with_session(|session| session.is_idle()));

        drop(call);
        let request = post();
        let last = request.call;
        driver.send(request).await.unwrap();
        assert_eq!(calls.recv().unwrap(), [first.0, last.0]);
        manager.join().unwrap();
    }
}

//! Accepts HTTP connections, and limits their number and their idle time.
//!
//! Each connection carries one request, so it is either silent or being answered. A full listener closes an old connection instead
//! of refusing the new one: otherwise, a client that keeps opening silent connections would lock out all others.

use axum::{Router, serve::Listener};
use hyper::{
    server::conn::http1,
    service::{Service, service_fn},
};
use hyper_util::{
    rt::{TokioIo, TokioTimer},
    service::TowerToHyperService,
};
use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    task::JoinHandle,
};
use tokio_io_timeout::TimeoutWriter;

/// Maximum size of a request's header, in bytes.
const HEADER_MAX: usize = 64 << 10;

/// The limits of one listener.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    connections: usize,
    /// Time in which the whole header of the request must arrive.
    request_timeout: Duration,
    /// Time for which a client may read nothing while data waits for it.
    write_timeout: Duration,
}

// Together, both listeners leave a quarter of a service's 1,024 descriptors for the journal and the cluster's daemons.
impl Limits {
    pub(crate) const METRICS: Limits =
        Limits { connections: 128, request_timeout: Duration::from_secs(10), write_timeout: Duration::from_secs(60) };
    pub(crate) const PAGE: Limits = Limits { connections: 640, ..Limits::METRICS };
}

struct Connection {
    task: JoinHandle<()>,
    has_request: Arc<AtomicBool>,
}

impl Connection {
    fn start(stream: impl AsyncRead + AsyncWrite + Send + 'static, routes: Router, limits: Limits) -> Connection {
        let mut stream = TimeoutWriter::new(stream);
        stream.set_timeout(Some(limits.write_timeout));

        let has_request = Arc::new(AtomicBool::new(false));
        let flag = has_request.clone();
        let routes = TowerToHyperService::new(routes);
        let service = service_fn(move |request| {
            flag.store(true, Ordering::Relaxed);
            routes.call(request)
        });

        let exchange = http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(limits.request_timeout)
            .max_buf_size(HEADER_MAX)
            .keep_alive(false)
            .serve_connection(TokioIo::new(Box::pin(stream)), service);
        let task = tokio::spawn(async {
            let _ignored = exchange.await; // an error concerns only this client, which must not be able to fill the log
        });
        Connection { task, has_request }
    }

    /// Closes the connection, and waits until its descriptor is free.
    async fn close(self) {
        self.task.abort();
        let _ignored = self.task.await; // it reports the cancellation
    }
}

/// Answers requests for ever.
pub(crate) async fn serve(mut listener: impl Listener, routes: Router, limits: Limits) {
    let mut open: Vec<Connection> = Vec::new();
    loop {
        let (stream, _) = listener.accept().await;

        open.retain(|connection| !connection.task.is_finished());
        if open.len() >= limits.connections {
            let oldest_silent = open.iter().position(|connection| !connection.has_request.load(Ordering::Relaxed));
            open.remove(oldest_silent.unwrap_or(0)).close().await;
        }

        open.push(Connection::start(stream, routes.clone(), limits));
        // In a burst of connections, this one must get to read its request before it counts as silent.
        tokio::task::yield_now().await;
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use axum::{body::Body, routing::get};
    use std::{
        convert::Infallible,
        io::{Read, Write},
        net::{SocketAddr, TcpStream},
        sync::mpsc,
        thread,
    };
    use tokio_stream::StreamExt;
    use virtual_hosts::waiting::wait_until;

    const HOUR: Duration = Duration::from_secs(3600);
    const MOMENT: Duration = Duration::from_millis(50);
    const PATIENT: Limits = Limits { request_timeout: HOUR, write_timeout: HOUR, ..Limits::METRICS };

    /// Serves routes on a free port of the loopback address until the tests end.
    pub(crate) fn start(routes: Router, limits: Limits) -> SocketAddr {
        let (sender, address) = mpsc::channel();
        thread::spawn(move || {
            tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(async {
                let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
                sender.send(listener.local_addr().unwrap()).unwrap();
                serve(listener, routes, limits).await;
            });
        });
        address.recv().unwrap()
    }

    fn send(address: SocketAddr, text: &str) -> TcpStream {
        let mut stream = TcpStream::connect(address).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(120))).unwrap();
        stream.write_all(text.as_bytes()).unwrap();
        stream
    }

    fn read_status(stream: &mut TcpStream) -> String {
        let mut line = [0; 12];
        stream.read_exact(&mut line).unwrap();
        String::from_utf8_lossy(&line[9..]).into_owned()
    }

    /// Starts a server whose answers have so many chunks, and never end. Also returns a function that counts the open answers.
    fn start_streams(chunks: usize, limits: Limits) -> (SocketAddr, impl Fn() -> usize) {
        let answers = Arc::new(());
        let weak = Arc::downgrade(&answers);
        let answer = move || async move {
            let counted = weak.upgrade();
            Body::from_stream(tokio_stream::iter(0..chunks).chain(tokio_stream::pending()).map(move |_| {
                let _ = &counted;
                Ok::<_, Infallible>(vec![0; 10_000])
            }))
        };
        (start(Router::new().route("/", get(answer)), limits), move || Arc::strong_count(&answers) - 1)
    }

    fn request(address: SocketAddr) -> TcpStream {
        let mut stream = send(address, "GET / HTTP/1.1\r\n\r\n");
        assert_eq!(read_status(&mut stream), "200");
        stream
    }

    #[test]
    fn a_connection_beyond_the_limit_replaces_the_oldest_silent_one() {
        let (address, count_answers) = start_streams(1, PATIENT);
        let _viewer = request(address);
        let mut silent: Vec<_> = (1..PATIENT.connections).map(|_| send(address, "")).collect();

        let _scraper = request(address);
        assert_eq!(count_answers(), 2);
        assert_eq!(silent[0].read(&mut [0]).unwrap(), 0);

        silent[1].write_all(b"GET / HTTP/1.1\r\n\r\n").unwrap();
        assert_eq!(read_status(&mut silent[1]), "200");
    }

    #[test]
    fn answers_are_limited_too_and_end_when_their_clients_leave() {
        let (address, count_answers) = start_streams(1, Limits { connections: 2, ..PATIENT });
        let clients = [(); 3].map(|()| request(address));
        assert_eq!(count_answers(), 2);

        drop(clients);
        wait_until("the answers have ended", || count_answers() == 0);
    }

    #[test]
    fn a_client_without_a_complete_request_is_disconnected() {
        let address = start(Router::new(), Limits { request_timeout: MOMENT, ..PATIENT });
        for text in ["", "GET / HTTP/1.1\r\nHost: loc"] {
            assert_eq!(send(address, text).read(&mut [0]).unwrap(), 0, "{text}");
        }
    }

    #[test]
    fn a_client_that_does_not_read_is_disconnected() {
        let (address, count_answers) = start_streams(usize::MAX, Limits { write_timeout: MOMENT, ..PATIENT });
        let _stalled = request(address);
        wait_until("the answer has ended", || count_answers() == 0);
    }

    #[test]
    fn a_header_that_does_not_end_within_the_limit_is_refused() {
        let address = start(Router::new(), PATIENT);
        let begin = "GET / HTTP/1.1\r\nCookie: ";
        for (end, status) in [("\r\n\r\n", "404"), ("\r\n\r", "431")] {
            let header = [begin, &"x".repeat(HEADER_MAX - begin.len() - end.len()), end].concat();
            assert_eq!(read_status(&mut send(address, &header)), status);
        }
    }
}

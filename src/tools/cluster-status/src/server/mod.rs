//! Serves the page, events and metrics by HTTP. It only reads.

mod answers;
pub(crate) mod listener;

pub(crate) use listener::{Limits, serve};

use crate::{events::Notice, json, metrics::metrics, page, watcher::Viewer};
use axum::{
    Router,
    body::{Body, Bytes},
    extract::{RawQuery, Request, State},
    http::{HeaderMap, HeaderValue, StatusCode, header},
    middleware::{self, Next},
    response::{IntoResponse, Response},
    routing::get,
};
use std::{
    convert::Infallible,
    fs, io,
    net::SocketAddr,
    os::unix::{fs::FileTypeExt, net::UnixStream},
    sync::Arc,
    time::Duration,
};
use tokio::{net::UnixListener, sync::Semaphore};
use tokio_stream::{
    StreamExt,
    wrappers::{BroadcastStream, errors::BroadcastStreamRecvError},
};

/// Maximum number of viewers that get events.
const VIEWERS_MAX: usize = 500;
/// Time for which a question waits for the earlier ones.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(10);

/// What the page may load: nothing from other servers.
const POLICY: &str = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; base-uri 'none'; \
                      form-action 'none'; frame-ancestors 'none'";

/// What all requests share.
#[derive(Clone)]
struct Shared {
    viewer: Viewer,
    slots: Arc<Semaphore>,
    /// Held while a question is being answered, so that viewers use two cores at most. `why` reads files, and has its own.
    turn: Arc<Semaphore>,
    why_turn: Arc<Semaphore>,
    queue_timeout: Duration,
}

impl Shared {
    fn new(viewer: Viewer) -> Shared {
        let slots = Arc::new(Semaphore::new(VIEWERS_MAX));
        let [turn, why_turn] = [1; 2].map(|permits| Arc::new(Semaphore::new(permits)));
        Shared { viewer, slots, turn, why_turn, queue_timeout: QUEUE_TIMEOUT }
    }
}

/// Returns the routes for the page, events and metrics. They accept only requests that name the local host.
pub(crate) fn pages(viewer: Viewer) -> Router {
    let file = |kind: &'static str, text: &'static str| get(([(header::CONTENT_TYPE, kind)], text));
    Router::new()
        .route("/", get(serve_overview))
        .merge(answers::routes())
        .route("/events", get(stream_events))
        .route("/style.css", file("text/css", include_str!("../page/style.css")))
        .route("/script.js", file("text/javascript", include_str!("../page/script.js")))
        .with_state(Shared::new(viewer.clone()))
        .merge(only_metrics(viewer))
        .fallback(|| async { (StatusCode::NOT_FOUND, "There is no such page.\n") })
        .layer(middleware::from_fn(answers::frame_refusal))
        .layer(middleware::from_fn(check_host))
}

/// Returns the route `/metrics` for an address. On loopback, it accepts only requests that name the local host.
pub(crate) fn metrics_on(address: SocketAddr, viewer: Viewer) -> Router {
    let router = only_metrics(viewer);
    if address.ip().is_loopback() { router.layer(middleware::from_fn(check_host)) } else { router }
}

fn only_metrics(viewer: Viewer) -> Router {
    let answer = |State(viewer): State<Viewer>| async move {
        let view = viewer.view();
        let checked = view.checked.as_deref();
        let disks = viewer.disks.state().await;
        let text = metrics(&view.report, checked, &disks, &viewer.journal.lock(), sys_cib::now().timestamp());
        ([(header::CONTENT_TYPE, "text/plain; version=0.0.4")], text)
    };
    Router::new().route("/metrics", get(answer)).with_state(viewer)
}

/// Refuses requests for other names than this host's own: a foreign web page could otherwise read the state through a browser.
async fn check_host(request: Request, next: Next) -> Response {
    let host = request.headers().get(header::HOST).and_then(|host| host.to_str().ok());
    if !host.is_none_or(is_local) {
        return (StatusCode::FORBIDDEN, "Use the address localhost.\n").into_response();
    }
    let mut response = next.run(request).await;
    response.headers_mut().insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY));
    // A copy from the browser's cache would look new.
    response.headers_mut().insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

/// Returns whether the name in a request means this host.
fn is_local(host: &str) -> bool {
    let name = match host.rsplit_once(':') {
        Some((name, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) => name,
        _ => host,
    };
    let address = name.trim_start_matches('[').trim_end_matches(']').parse::<std::net::IpAddr>();
    name.eq_ignore_ascii_case("localhost") || address.is_ok_and(|address| address.is_loopback())
}

/// Responds with the main page, or with the state as JSON.
async fn serve_overview(State(shared): State<Shared>, query: RawQuery, request: HeaderMap) -> Response {
    let view = shared.viewer.view();
    if answers::wants_json(&query) {
        return answers::json_response(&json::state(&view.report));
    }
    let title = if view.report.name.is_empty() { "Cluster" } else { &view.report.name };
    let content = || maud::Html::from_already_escaped(page::content(&view).to_owned());
    answers::live_response(&request, &view, || answers::page_response(Some("/"), title, &content()))
}

/// Sends each event as a line of JSON.
async fn stream_events(State(shared): State<Shared>) -> Response {
    let Ok(slot) = shared.slots.clone().try_acquire_owned() else {
        return (StatusCode::SERVICE_UNAVAILABLE, "Too many programs read the events.\n").into_response();
    };
    let lines = BroadcastStream::new(shared.viewer.events()).map(move |event| {
        let _held = &slot;
        Ok::<_, Infallible>(Bytes::from(match event {
            Ok(notice) => json::line(&*notice),
            Err(BroadcastStreamRecvError::Lagged(count)) => json::line(&Notice::missed(count)),
        }))
    });
    ([(header::CONTENT_TYPE, "application/x-ndjson")], Body::from_stream(lines)).into_response()
}

/// Listens on a Unix socket. Replaces a socket that an earlier run has left. Fails if another kind of file has that
/// path, or if another program listens there.
pub(crate) fn bind_socket(path: &std::path::Path) -> io::Result<UnixListener> {
    if let Ok(existing) = fs::symlink_metadata(path) {
        if !existing.file_type().is_socket() {
            let text = "exists and is not a socket; choose another path";
            return Err(io::Error::new(io::ErrorKind::AlreadyExists, text));
        }
        if UnixStream::connect(path).is_err_and(|error| error.kind() == io::ErrorKind::ConnectionRefused) {
            fs::remove_file(path)?;
        }
    }
    UnixListener::bind(path)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{cibs::Upgrader, events, journal, watcher::Watcher};

    fn watch() -> (Watcher, Shared) {
        let (watcher, viewer) = Watcher::new(Upgrader::open().expect("the schemas"), journal::Shared::default());
        (watcher, Shared::new(viewer))
    }

    #[tokio::test]
    async fn a_viewer_beyond_the_limit_is_refused_until_another_leaves() {
        let shared = State(watch().1);
        let mut viewers = Vec::new();
        for _ in 0..VIEWERS_MAX {
            viewers.push(stream_events(shared.clone()).await);
        }
        assert!(viewers.iter().all(|viewer| viewer.status() == StatusCode::OK));
        assert_eq!(stream_events(shared.clone()).await.status(), StatusCode::SERVICE_UNAVAILABLE);

        viewers.pop();
        assert_eq!(stream_events(shared).await.status(), StatusCode::OK);
    }

    #[tokio::test]
    async fn a_slow_reader_is_told_of_the_first_event_beyond_the_limit() {
        for (count, expected) in [(1024, "\"connection\"".to_owned()), (1025, json::line(&Notice::missed(1)))] {
            let (watcher, shared) = watch();
            let mut lines = stream_events(State(shared)).await.into_body().into_data_stream();
            watcher.send_events(vec![events::Event::of_connection(true); count]);

            let first = lines.next().await.expect("an event").expect("a line");
            assert!(String::from_utf8_lossy(&first).contains(&expected), "{first:?}");
        }
    }

    #[tokio::test]
    async fn a_question_that_waits_too_long_is_refused() {
        let shared = Shared { queue_timeout: Duration::from_millis(1), ..watch().1 };
        let earlier = shared.await_turn(&shared.turn).await.expect("the first turn");
        assert_eq!(shared.await_turn(&shared.turn).await.unwrap_err().0, StatusCode::SERVICE_UNAVAILABLE);

        drop(earlier);
        assert!(shared.await_turn(&shared.turn).await.is_ok());
    }

    #[test]
    fn only_names_of_this_host_are_accepted() {
        for host in ["localhost", "LOCALHOST:9665", "127.0.0.1:1", "[::1]:80", "[::1]", "127.5.0.1"] {
            assert!(is_local(host), "{host}");
        }
        for host in ["evil.example", "evil.example:9665", "10.0.0.1", "localhost.evil.example", "", "[::2]:80"] {
            assert!(!is_local(host), "{host}");
        }
    }

    #[tokio::test]
    async fn only_a_socket_that_is_no_longer_used_is_replaced() {
        let path = std::env::temp_dir().join(format!("systole-status-{}", std::process::id()));
        fs::write(&path, "notes").expect("a file");
        assert_eq!(bind_socket(&path).err().map(|error| error.kind()), Some(io::ErrorKind::AlreadyExists));
        assert_eq!(fs::read_to_string(&path).expect("the file"), "notes");
        fs::remove_file(&path).expect("the file");
        let first = bind_socket(&path).expect("a new socket");
        assert_eq!(bind_socket(&path).err().map(|error| error.kind()), Some(io::ErrorKind::AddrInUse));
        drop(first);
        bind_socket(&path).expect("the socket of the earlier run is replaced");
        fs::remove_file(&path).expect("the socket");
    }
}

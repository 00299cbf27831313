//! Serves the real routes with a scene in place of a cluster. The browser tests in `tests/browser` start this as a child program,
//! because only the unit tests can reach the program's private types.

use super::{large, pair};
use crate::{
    cibs::Upgrader,
    journal,
    server::{self, Limits, listener},
    watcher::Watcher,
};
use axum::{
    extract::Request,
    http::StatusCode,
    middleware::{self, Next},
    response::IntoResponse,
};
use std::io::stdin;
use tokio::sync::watch;

/// What the tunnel between the browser and the service does with a request.
#[derive(Clone, Copy)]
enum Tunnel {
    Works,
    /// It never answers, and keeps the connection open.
    Silent,
    Fails,
}

/// Carries out one command for each line of the input, and confirms it by printing the site's address.
#[test]
#[ignore = "child program"]
fn serve() {
    let journal = journal::Shared::default();
    assert_eq!(journal.lock().journal.read(include_bytes!("journal.jsonl")), None);
    journal.lock().last_seen = Some(1_700_000_050_000);

    let (_, mut viewer) = Watcher::new(Upgrader::open().unwrap(), journal);
    let views = watch::Sender::new(viewer.view());
    viewer.views = views.subscribe();

    let (tunnel, state) = watch::channel(Tunnel::Works);
    let routes = server::pages(viewer).layer(middleware::from_fn(move |request: Request, next: Next| {
        let state = *state.borrow();
        async move {
            match state {
                Tunnel::Works => next.run(request).await,
                Tunnel::Silent => std::future::pending().await,
                Tunnel::Fails => StatusCode::BAD_GATEWAY.into_response(),
            }
        }
    }));
    let address = listener::tests::start(routes, Limits::PAGE);

    for line in stdin().lines().map(Result::unwrap) {
        match line.split(' ').collect::<Vec<_>>()[..] {
            ["pair", ref results @ ..] => views.send(pair(results).into()).unwrap(),
            ["large"] => views.send(large().into()).unwrap(),
            ["tunnel", "works"] => tunnel.send(Tunnel::Works).unwrap(),
            ["tunnel", "silent"] => tunnel.send(Tunnel::Silent).unwrap(),
            ["tunnel", "fails"] => tunnel.send(Tunnel::Fails).unwrap(),
            _ => panic!("unknown command: {line}"),
        }
        println!("serving at http://{address}");
    }
}
